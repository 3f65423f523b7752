# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Upgrades from the legacy charm (Charmhub revision 41) without losing data.

A failover may happen while the pods are replaced, and the legacy charm would not record the new
primary. So no service starts until every unit has published the state of its volume, and the
leader has chosen the unit with the newest data as the primary.
"""

from collections.abc import Iterator, Mapping, Sequence

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, SetUnitData, Step
from core.values.pod import LegacyData

SKEW_S = 600.0
"""The tolerated clock skew between Kubernetes nodes."""


def newest_data(legacy_data: Mapping[str, LegacyData], hosts: Sequence[str]) -> str | None:
    """Return the host with the newest data, if any. Ties go by the order of ``hosts``."""
    times = {h: time_s for h in hosts if (time_s := legacy_data[h].time_s)}
    if not times:
        return None
    recent = [h for h, time_s in times.items() if max(times.values()) - time_s <= SKEW_S]
    if not all(legacy_data[h].history for h in recent):
        # Some Redis was killed before saving its replication offset, so offsets cannot be
        # compared. Prefer the last known primary, and otherwise the latest write time.
        last = next((legacy_data[h].primary for h in hosts if legacy_data[h].primary), None)
        if last in recent:
            return last
        return max(recent, key=times.__getitem__)
    # Offsets are comparable only within one replication ID, which each failover changes. Pods are
    # replaced in descending order, so the lowest-numbered unit ran last and has the newest ID.
    offsets = {h: legacy_data[h].offset for h in recent}
    same = [h for h in recent if legacy_data[h].history == legacy_data[recent[0]].history]
    best = max(same, key=offsets.__getitem__)
    # Unless it has missed a failover: the primary stopped, and so did its successor before this
    # unit followed. The successor is then between two units with the former ID, and ahead of them.
    # Offset and time must both say so, since a restart resets the one and clocks may differ.
    between = recent[: recent.index(same[-1])]
    ahead = [h for h in between if offsets[h] > offsets[best] and times[h] > times[best]]
    return max(ahead, key=offsets.__getitem__, default=best)


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish the state of this unit's volume until a primary is chosen."""
    published = state.legacy_data.get(state.host)
    if state.migration_pending:
        if state.volume.legacy_data is not None and state.volume.legacy_data != published:
            yield SetUnitData(c.LEGACY_DATA_KEY, state.volume.legacy_data.encode())
        elif published is None and state.pod.redis.ready:
            yield Requeue(messages.WHY_VOLUME_UNREAD)
    elif published is not None and not state.passwords.are_in_databag:
        yield SetUnitData(c.LEGACY_DATA_KEY, "")


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Choose the primary once all units have published the state of their volumes."""
    if not state.migration_pending or _unpublished(state) or not state.units_known:
        return
    host = newest_data(state.legacy_data, state.planned)
    if host is not None:
        yield SetAppData(c.PRIMARY_KEY, host)
        yield SetAppData(c.INITIALISED_KEY, "true")
        # Start services in a later hook, once Juju has committed the choice of primary.
        yield Requeue(messages.WHY_FIRST_RECORD)


def _unpublished(state: ClusterState) -> list[str]:
    return [host for host in state.planned if host not in state.legacy_data]


def waiting_status(state: ClusterState) -> str | None:
    """Return a status naming the units that have not reported their data yet."""
    silent = _unpublished(state) if state.migration_pending else []
    return messages.NO_LEGACY_REPORT.format(units=state.units(silent)) if silent else None
