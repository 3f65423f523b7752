# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Advice about ``redis-conf`` lines that replace the pod agent's bounds on output buffers."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from decisions.settings import redis_config


def advice(state: ClusterState) -> Iterator[str]:
    """Yield one item for each such line. Redis's sample ``redis.conf`` has both."""
    replaced = redis_config.client_memory_overrides(state)
    # Without a memory limit, the agent does not bound the buffers of normal clients.
    if c.REPLY_LIMIT_SETTING in replaced and state.pod.redis.memory_bytes is not None:
        yield messages.ADVISE_BUFFER_LIMIT.format(whose="clients'", kind="normal")
    if c.REPLICA_LIMIT in replaced:
        yield messages.ADVISE_BUFFER_LIMIT.format(whose="replicas'", kind="replica")
