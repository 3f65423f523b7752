# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The status of a unit whose Redis runs, but does not answer."""

import messages
from core.state import ClusterState


def unit_status(state: ClusterState) -> str | None:
    """Return the remedy if both this hook and the local Sentinel got no reply in time.

    One timeout alone is common on a busy node.
    """
    sentinel = state.own_sentinel
    if state.host not in state.redis_timeouts or sentinel is None:
        return None
    if sentinel.primary_host == state.host:
        is_down = sentinel.primary_down_ms > 0
    else:
        is_down = any(each.host == state.host and each.down for each in sentinel.replicas)
    return messages.REDIS_HANGS.format(pod=state.host.partition(".")[0]) if is_down else None
