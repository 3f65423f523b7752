# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Finds the Redis servers that need a restart to apply an option.

Redis reads the number of databases, its modules and some settings only when it starts. The leader
stores the desired values in the peer databag, and each Redis that differs needs a restart.

During the rolling restart, a Redis with more databases or modules may become the primary. A
replica that has not restarted would then skip writes, or apply them to the wrong database. To
prevent that, each Redis is first configured to exit on a replicated write that it cannot apply.
A Redis that exits restarts with the new values.
"""

import messages
from core.state import ClusterState
from core.values.nodes import RedisView
from decisions.health import is_primary

ON_ERROR, EXIT = "propagation-error-behavior", "panic-on-replicas"
SETTINGS_READ = frozenset({"databases", ON_ERROR})
"""Settings that the charm reads from Redis to detect a pending restart. The charm also reads the
settings listed in ``redis-conf``."""


def options_of(state: ClusterState, redis: RedisView) -> set[str]:
    """Return the options that this Redis can apply only by restarting."""
    databases, setup = state.config.databases, state.setup.recorded
    settings = state.setup.settings_for(redis.version)
    is_pending = {
        "databases": int(redis.settings.get("databases", databases)) < databases,
        "modules": setup is not None and redis.modules != {*setup.modules},
        "redis-conf": any(each.differs_on(redis) for each in settings if not each.is_live),
    }
    return {option for option, differs in is_pending.items() if differs}


def hosts(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts whose Redis needs a restart, replicas first and the primary last."""
    pending = [h for h in state.planned if h in state.redis and options_of(state, state.redis[h])]
    return tuple(sorted(pending, key=lambda host: is_primary(state, host)))


def unrecorded_options(state: ClusterState) -> set[str]:
    """Return the changed options that the leader has not stored in the peer databag yet.

    The leader stores them once every Redis has ``propagation-error-behavior panic-on-replicas``.
    """
    is_new = {"databases": state.config.more_databases, "modules": state.setup.changes_modules}
    return {option for option, changes in is_new.items() if changes}


def exits_on_errors(redis: RedisView) -> bool:
    """Whether this Redis exits rather than skip a replicated write that it cannot apply."""
    return redis.settings.get(ON_ERROR) == EXIT


def options(state: ClusterState) -> str:
    """Return the comma-separated options that need a restart; empty if there are none."""
    pending = {name for host in hosts(state) for name in options_of(state, state.redis[host])}
    return ", ".join(sorted(pending or unrecorded_options(state)))


def reason(state: ClusterState) -> str:
    return messages.WHY_RESTARTS.format(options=options(state))


def loses_only_copy(state: ClusterState) -> bool:
    """Whether a restart would lose all data."""
    return len(state.planned) == 1 and not state.config.persists
