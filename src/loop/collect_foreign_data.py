# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects whose data is on this unit's volume, and what the other units report of theirs."""

import constants as c
from context.hook import Hook
from core.state import ClusterState
from core.values.base import replace
from core.values.foreign_data import Adoption, ForeignDataView, VolumeReport
from core.values.pod import Mark
from workload.pod_files import owner_mark


def foreign_data_view(hook: Hook) -> ForeignDataView:
    peers, first = hook.peers, hook.first_state
    adoption = Adoption.decode(peers.app_data(c.ADOPTION_KEY))
    return ForeignDataView(
        first_units=tuple(peers.app_data(c.FIRST_UNITS_KEY).split()),
        reports={
            h: VolumeReport.decode(text) for h, text in peers.unit_data(c.VOLUME_KEY).items()
        },
        adoption=adoption,
        is_committed=first is None or first.foreign_data.adoption == adoption,
    )


def add_mark(hook: Hook, state: ClusterState) -> ClusterState:
    """Read the volume's mark before the first server starts. Both containers mount the volume."""
    ready = [name for name, view in state.containers.items() if view.ready]
    is_running = any(name in view.running for name, view in state.containers.items())
    if not ready or is_running or state.volume.has_sentinel_conf:
        return state
    agent = hook.agent(ready[0])
    found = agent.owner_mark()
    # The mark differs between units, and a volume may be the clone of another unit's.
    if any(found == owner_mark(replace(state, host=h)) for h in (state.host, *state.planned)):
        return state
    time_s = hook.container(ready[0]).data_time()
    origin = agent.volume_origin() if time_s else ""
    mark = Mark.OTHER if found else Mark.NONE
    return state.with_volume(mark=mark, data_time=time_s, origin=origin)
