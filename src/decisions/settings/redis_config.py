# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The run-time settings that Redis and Sentinel should have.

Settings derived from options are applied to a running Redis once. A manual change stays until the
option changes or Redis restarts, and is reported in the status.
"""

import re

import constants as c
import messages
from core.parsers.options import MIN_CLIENTS
from core.state import ClusterState
from core.steps import SetRedis
from core.values.guarantees import UNKNOWN_VERSION
from core.values.server_setup import Setting
from errors import RefusedError

FAILOVER_TIMEOUT_MS = "4000"
"""Sentinel repeats a failed election or failover after twice this time."""
PARALLEL_SYNCS = "9"
"""High enough for Sentinel to reconfigure all replicas at once after a failover. Doing it one by
one would take an extra second per replica."""
SENTINEL_OPTIONS = {
    "failover-timeout": FAILOVER_TIMEOUT_MS,
    "parallel-syncs": PARALLEL_SYNCS,
    **c.SENTINEL_PERIODS_MS,
}
"""The settings that the charm applies to Sentinel. The pod agent applies ``down-after``."""


def min_replicas(state: ClusterState) -> int:
    """Return how many replicas must be in sync for the primary to accept writes."""
    # The number is just high enough to make a primary in a minority partition reject writes. With
    # two units it is 0, because losing the only replica would otherwise stop all writes.
    return len(state.planned) - state.quorum if len(state.planned) >= 3 else 0


def max_lag_s(state: ClusterState) -> int:
    """Return ``min-replicas-max-lag``."""
    # Never use 1 second. Replicas acknowledge once a second and Redis measures lag in whole
    # seconds, so even a healthy primary would sometimes reject writes.
    return 3 if state.config.down_after_ms >= 5000 else 2


def pause_ms(state: ClusterState) -> int:
    """Return the timeout of the write pause during a restore or demotion."""
    # Stay below down-after-milliseconds, because a paused Redis does not answer Sentinel.
    return min(4000, state.config.down_after_ms - 500)


def start_down_after_ms(state: ClusterState) -> int:
    return max(state.config.down_after_ms, c.START_DOWN_AFTER_MS)


def repl_timeout_s(state: ClusterState) -> int:
    """Return a ``repl-timeout`` that outlasts the stall for which a primary keeps its role."""
    return max(c.REPL_TIMEOUT_S, state.config.down_after_ms // 1000 + 5)


# Settings derived from options

_ALL_EVENTS = "g$lshzxetd"
"""The keyspace event classes that Redis abbreviates as A."""


def wanted(state: ClusterState) -> dict[str, str]:
    """Return the settings that the charm applies. The pod agent applies ``maxmemory``."""
    return {name: value for name, value in state.config.settings if name != "maxmemory"}


def client_memory_overrides(state: ClusterState) -> tuple[str, ...]:
    """Return the names of the pod agent's memory settings that ``redis-conf`` sets."""
    names = (each.name for each in state.setup.in_use.settings if not each.is_removed)
    return tuple(name for name in names if name in (*c.CLIENT_BOUNDS, *c.MEMORY_SETTINGS))


def is_left_to_agent(state: ClusterState, setting: Setting) -> bool:
    """Whether the pod agent, not the server's default, replaces a line that ``redis-conf`` had."""
    client_bounds = () if state.pod.redis.memory_bytes is None else c.CLIENT_BOUNDS
    return setting.is_removed and setting.name in (*client_bounds, *c.MEMORY_SETTINGS)


def _conf_settings(state: ClusterState) -> list[Setting]:
    """Return the settings of ``redis-conf``, except those that the pod agent sets."""
    version = state.own_redis.version if state.own_redis else UNKNOWN_VERSION
    return [s for s in state.setup.settings_for(version) if not is_left_to_agent(state, s)]


def _live(state: ClusterState) -> dict[str, str]:
    """Return the desired settings that can be applied at run time, including ``redis-conf``."""
    # Redis knows a module's settings only once the module is loaded.
    known = state.own_redis.settings if state.own_redis else {}
    extra = _conf_settings(state)
    live = wanted(state) | {s.name: s.value for s in extra if s.is_live and s.name in known}
    if state.pod.memory.stops_growth:
        # A policy that evicts would drain the data, and the pod agent will restore the former one.
        live.pop("maxmemory-policy", None)
    return live


def due(state: ClusterState) -> dict[str, str]:
    """Return the desired settings that have not been applied to the local Redis yet."""
    return {n: v for n, v in _differing(state).items() if state.applied_settings.get(n) != v}


def applied(state: ClusterState) -> dict[str, str]:
    """Return the settings applied so far, to be stored for the next hook."""
    if not state.pod.redis.ready:
        # The memory limit is unknown, and no file can have changed.
        return dict(state.applied_settings)
    # Forget a value as soon as another is desired. Redis may get the new one unobserved, as in a
    # restart. If the change is then taken back, that would look like a manual change.
    desired = wanted(state) | {s.name: s.value for s in _conf_settings(state)}
    before = dict(state.applied_settings.items() & desired.items())
    if state.own_redis is None:
        return before
    differing = _differing(state)
    return before | {n: v for n, v in _live(state).items() if n not in differing}


def _differing(state: ClusterState) -> dict[str, str]:
    """Return the desired settings whose live value differs."""
    redis = state.own_redis
    found = {} if redis is None else redis.settings
    return {n: v for n, v in _live(state).items() if not _is_same(n, v, found.get(n))}


def _is_same(name: str, value: str, found: str | None) -> bool:
    if found is not None and name == "notify-keyspace-events":
        return set(value.replace("A", _ALL_EVENTS)) == set(found.replace("A", _ALL_EVENTS))
    if (name, value, found) == ("appendfsync", "no", "everysec"):
        # The pod agent causes this difference, not the operator. With ``appendfsync no``, the
        # agent switches briefly to ``everysec`` once a second. If the fsync fails, the agent does
        # not switch back.
        return True
    return value == found


# Status messages


def refusal_status(step: SetRedis, error: RefusedError) -> str:
    """Return why Redis refused a setting. ``maxclients`` includes ``CLIENTS_ROOM`` there."""
    limit = re.search(r"try with (\d+)", error.reply)
    if step.name != "maxclients" or limit is None:
        return messages.REFUSED_SETTING.format(reason=error)
    value, most = (int(each) - c.CLIENTS_ROOM for each in (step.value, limit[1]))
    if most < MIN_CLIENTS:
        return messages.TOO_FEW_FILES
    return messages.TOO_MANY_CLIENTS.format(value=value, most=most)


def client_limit_note(state: ClusterState) -> str | None:
    redis = state.own_redis
    most = 0 if redis is None else int(redis.settings.get("maxclients", 0)) - c.CLIENTS_ROOM
    if redis is None or most <= 0 or redis.clients < most:
        return None
    return messages.MANY_CLIENTS.format(most=most)


def manual_change_status(state: ClusterState) -> str | None:
    """Return the settings that an operator has changed at runtime."""
    redis = state.own_redis
    if redis is None:
        return None
    left = _differing(state).keys() - due(state).keys()
    if state.pod.memory.is_manual:
        left.add("maxmemory")
    settings = ", ".join(f"{name} {redis.settings.get(name)}" for name in sorted(left))
    return messages.BY_HAND.format(settings=settings) if settings else None


def memory_limit_note(state: ClusterState) -> str | None:
    """Return a note if ``maxmemory`` is a percentage but the container has no memory limit."""
    container = state.pod.redis
    is_chosen = state.config.memory_percent not in (None, c.DEFAULT_MEMORY_PERCENT)
    is_unlimited = container.current and container.memory_bytes is None
    return messages.NO_LIMIT if is_chosen and is_unlimited else None
