# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decides whether a hook talks to Kubernetes. If not, it imports no more of this package."""

import constants as c
from core.state import ClusterState
from core.values.maintenance import ObjectsRecord
from decisions.clients import external_access


def is_needed(state: ClusterState) -> bool:
    """Whether this is the leader, with trust or with an option that needs an object."""
    if not (state.is_leader and state.planned) or state.stopping:
        return False
    is_asked = state.config.volume_bytes or external_access.services(state)
    return bool(state.maintenance.stateful_set or is_asked) or state.objects != ObjectsRecord()


def yields_to_failover(state: ClusterState, first: ClusterState) -> bool:
    """Whether the primary has just failed or is moving, or this hook announces a new one.

    The wait for a primary that stays down is limited, so that a Service can still be closed.
    """
    down_ms = max((view.primary_down_ms for view in state.sentinels.values()), default=0)
    if 0 < down_ms < c.KUBERNETES_YIELD_MS:
        return True
    is_news = first.recorded_primary not in (None, state.recorded_primary)
    return is_news or state.failing_over or state.handing_over or state.ordered is not None
