# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Takes over the data of revision 41, the published charm.

That charm records the primary now and then, and not when its Sentinels fail over, which they may
do while its pods are replaced. So nothing starts before each unit has published what is on its
volume, and the leader has chosen the primary by that.
"""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict

import constants as c
import messages
from core.pod import LegacyData
from core.state import ClusterState
from core.steps import Requeue, SetAppData, SetUnitData, Step

SKEW_S = 600.0
"""How far the clocks of Kubernetes nodes may differ."""
_POSITION = re.compile(
    rb"\xfa\x07repl-id\x28([0-9a-f]{40})"
    rb"\xfa\x0brepl-offset(?:\xc0(.)|\xc1(..)|\xc2(....)|(?:[\x01-\x14]|\x40.)(\d+))",
    re.DOTALL,
)
"""Two fields at the beginning of a snapshot: each has a name and a text. A number is stored in
one, two or four bytes, a larger one as text."""


def position(snapshot: bytes) -> tuple[str, int] | None:
    """Return the replication ID and the offset of a Redis when it wrote a snapshot."""
    found = _POSITION.search(snapshot)
    if found is None:
        return None
    history, *numbers, text = found.groups()
    offset = int(text) if text else int.from_bytes(next(filter(None, numbers)), "little")
    return history.decode(), offset


def newest_data(legacy_data: Mapping[str, LegacyData], hosts: Sequence[str]) -> str | None:
    """Return the host with the newest data; None: there are none."""
    times = {h: time_s for h in hosts if (time_s := legacy_data[h].time_s)}
    if not times:
        return None
    near = [h for h, time_s in times.items() if max(times.values()) - time_s <= SKEW_S]
    if not all(legacy_data[h].history for h in near):
        # A Redis that was killed has written no offset.
        last = next((legacy_data[h].primary for h in hosts if legacy_data[h].primary), None)
        if last in near:
            return last
        return max(near, key=lambda h: (times[h], -hosts.index(h)))
    # Offsets count within one history, and each failover begins another. Pods are replaced from
    # the highest number down, so the first unit that has data ended last and has the newest.
    latest = legacy_data[near[0]].history
    near = [h for h in near if legacy_data[h].history == latest]
    return max(near, key=lambda h: (legacy_data[h].offset, -hosts.index(h)))


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish what is on this unit's volume, until a primary is chosen."""
    said = state.legacy_data.get(state.host)
    if state.migration_pending:
        if state.volume.legacy_data is not None and state.volume.legacy_data != said:
            found = json.dumps(asdict(state.volume.legacy_data), sort_keys=True)
            yield SetUnitData(c.LEGACY_DATA_KEY, found)
    elif said is not None and not state.passwords.are_in_databag:
        yield SetUnitData(c.LEGACY_DATA_KEY, "")


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Choose the primary, once all units have published."""
    if not state.migration_pending or _unpublished(state) or not state.units_known:
        return
    host = newest_data(state.legacy_data, state.planned)
    if host is not None:
        yield SetAppData(c.PRIMARY_KEY, host)
        yield SetAppData(c.INITIALISED_KEY, "true")
        # Nothing starts on a record that this hook could still take back.
        yield Requeue(messages.WHY_FIRST_RECORD)


def _unpublished(state: ClusterState) -> list[str]:
    return [host for host in state.planned if host not in state.legacy_data]


def waiting_status(state: ClusterState) -> str | None:
    """Return which units have yet to publish; None: none."""
    silent = _unpublished(state) if state.migration_pending else []
    return messages.NO_FIND.format(units=state.units(silent)) if silent else None
