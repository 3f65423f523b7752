# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The items of the production checklist that the charm can see are unmet."""

import math
from collections.abc import Iterator

import messages
from core.state import ClusterState
from decisions.clients import redis_clients
from decisions.cluster import placement
from decisions.security import plain_port
from decisions.sizes import buffer_limits, disk_space, sizing

_MIN_UNITS = 3
_GIB = 2**30
_MEMORY_PER_DATA = 2.5
"""The ratio of the manual's sizing example."""


def action_results(state: ClusterState, has_store: bool) -> dict[str, str]:
    """Return the ``advice`` of the ``status`` action: one item on each line, with its command."""
    lines = [*_availability(state), *_sizes(state), *buffer_limits.advice(state)]
    lines += [*_backups(state, has_store), *_access(state)]
    return {"advice": "\n".join(lines)} if lines else {}


def _availability(state: ClusterState) -> Iterator[str]:
    if len(state.planned) < _MIN_UNITS:
        yield messages.ADVISE_UNITS.format(app=state.app)
    if note := placement.note(state):
        yield note
    if state.maintenance.is_forbidden:
        yield messages.ADVISE_TRUST.format(app=state.app)
    elif name := state.objects.other_budget:
        yield messages.ADVISE_BUDGET.format(name=name)


def _sizes(state: ClusterState) -> Iterator[str]:
    container, redis = state.pod.redis, state.own_redis
    if redis is None:
        return
    if container.current and container.memory_bytes is None and not state.config.memory_bytes:
        data = max(redis.memory_bytes, int(redis.settings.get("maxmemory", 0)))
        size = _whole_gib(data * _MEMORY_PER_DATA)
        yield messages.ADVISE_MEMORY.format(app=state.app, size=size)
    if state.maintenance.lacks_cpu and not state.config.millicores:
        yield messages.ADVISE_CPU.format(app=state.app)
    if disk_space.too_small_for_maxmemory(state):
        size = _whole_gib(disk_space.needed_for_maxmemory(redis) / sizing.USABLE_SHARE)
        yield messages.ADVISE_VOLUME.format(app=state.app, size=size)


def _whole_gib(size_bytes: float) -> str:
    return f"{max(1, math.ceil(size_bytes / _GIB))}G"


def _backups(state: ClusterState, has_store: bool) -> Iterator[str]:
    options = state.config.accepted
    if not has_store:
        yield messages.ADVISE_STORE.format(app=state.app)
    if not options.get("backup-schedule"):
        yield messages.ADVISE_BACKUPS.format(app=state.app)
    if not options.get("backup-verify-schedule"):
        yield messages.ADVISE_RESTORE_TESTS.format(app=state.app)


def _access(state: ClusterState) -> Iterator[str]:
    yield from plain_port.advice(state)
    if apps := redis_clients.anonymous_apps(state):
        yield messages.ADVISE_PASSWORD.format(app=state.app, apps=", ".join(apps))
