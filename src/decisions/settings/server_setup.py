# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Records modules, extra settings and the database count, and selects the modules to load.

``redis_config`` applies the settings that can change at run time. ``restarts`` applies all other
changes by restarting Redis.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import LeaderStep, Requeue, SetAppData, SetUnitData, Step
from core.values.base import Hidden, replace
from core.values.guarantees import violated
from core.values.server_setup import ALL, NEW, NONE, Setup, SetupRequest, module_files, module_name
from decisions.health import is_primary, primary_of
from decisions.settings import pending_restart, redis_config
from decisions.settings.pending_restart import exits_on_errors
from decisions.upgrades import upgrade, versions


class CheckSetup(LeaderStep):
    """Validate ``modules`` and ``redis-conf`` by starting a temporary Redis."""

    needs_next_pass = True
    inputs: Hidden[tuple[object, ...]]
    """The state values that the validation depends on. If any changes, validation runs again."""


def check_step(state: ClusterState) -> CheckSetup:
    view, primary = state.setup, primary_of(state)
    loaded = state.redis[primary].modules if primary else None
    return CheckSetup(
        (view.request, view.recorded, is_new(state), state.initialised, primary, loaded)
    )


def is_new(state: ClusterState) -> bool:
    """Whether the application is being deployed, and its modules are not recorded yet."""
    # Do not test ``state.initialised``: start-empty resets that flag on an existing application.
    has_begun = state.recorded_primary or state.setup.recorded or state.passwords.are_in_databag
    return state.setup.is_marked_new or not has_begun


def holds_first_start(state: ClusterState) -> bool:
    """Whether Redis's first start must wait until ``modules`` and ``redis-conf`` are validated.

    Starting earlier would require a restart to apply them.
    """
    return is_new(state) and state.setup.is_pending


def files_to_load(state: ClusterState, shipped: tuple[str, ...]) -> tuple[str, ...]:
    """Return the image's module files that the local Redis should load."""
    if is_new(state):
        # Load all modules, like the image's entrypoint.
        return shipped
    return module_files(state.setup.in_use.modules, shipped)


def chosen_modules(
    state: ClusterState, request: SetupRequest, shipped: tuple[str, ...]
) -> tuple[str, ...]:
    """Return the module names that ``request`` selects. ``shipped`` lists the image's files."""
    recorded = state.setup.recorded
    if recorded is not None and request.modules in ("", recorded.request.modules):
        # Reuse the stored list even for "all", so that a new image does not change the modules.
        return recorded.modules
    if request.modules == ALL or (not request.modules and is_new(state)):
        return tuple(sorted({module_name(file) for file in shipped}))
    return () if request.modules in ("", NONE) else tuple(request.modules.split(","))


def server_refusal(state: ClusterState, version: str) -> str | None:
    """Return a status if ``redis-conf`` has a setting that is unsafe on this server version."""
    request, persistence = state.setup.request, state.setup.persistence
    for name, value in request.lines if request else ():
        if guarded := violated(persistence, name, value, version):
            server, option = versions.server(version), f"persistence={persistence}"
            reason = f"remove {name}, since on {server} {guarded.harm} despite {option}"
            return messages.NOT_APPLIED.format(option="redis-conf", reasons=reason)
    return None


def running_server_refusal(state: ClusterState) -> str | None:
    """Return ``server_refusal`` for the local Redis; on the leader, for that of any unit."""
    hosts = state.planned if state.is_leader else (state.host,)
    found = (server_refusal(state, state.redis[h].version) for h in hosts if h in state.redis)
    return next(filter(None, found), None)


def drops_modules(state: ClusterState, host: str | None) -> bool:
    """Whether restarting a host's Redis would unload a module."""
    redis, recorded = state.redis.get(host or ""), state.setup.recorded
    return bool(redis and recorded and redis.modules - {*recorded.modules})


def needs_check(state: ClusterState) -> bool:
    """Whether the leader must validate ``modules`` and ``redis-conf`` now.

    Validation runs when either option changes, and before each restart that unloads a module.
    """
    if not state.is_leader or state.is_leaving or state.setup.request is None:
        return False
    # Check again before each restart. Until the primary unloads the module, clients can still
    # create keys that depend on it.
    is_between_restarts = state.restarting not in pending_restart.hosts(state)
    may_unload = is_between_restarts and drops_modules(state, primary_of(state))
    return state.setup.is_pending or may_unload


def holds_restarts(state: ClusterState) -> bool:
    """Whether restarts must wait, because they would unload a module that may still have data."""
    is_cleared = state.setup.checked is not None and not state.setup.is_pending
    return drops_modules(state, primary_of(state)) and not is_cleared


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_leader or state.is_leaving:
        return
    view = state.setup
    if view.is_marked_new and is_primary(state, state.recorded_primary):
        # Store the list of loaded modules, so that the list stays the same with a new image.
        loaded = tuple(sorted(state.redis[str(state.recorded_primary)].modules))
        yield SetAppData(c.SETUP_KEY, Setup(modules=loaded).encode() if loaded else "")
    elif view.is_pending and view.checked and _may_record(state, view.checked):
        yield SetAppData(c.SETUP_KEY, view.checked.encode())
    elif is_new(state) and not view.is_marked_new:
        yield SetAppData(c.SETUP_KEY, NEW)
    elif view.is_pending and view.problem is None:
        yield Requeue(messages.WHY_SETUP)
    elif not view.is_pending and _defaults_are_restored(state):
        # Stop tracking the settings that were removed from ``redis-conf``: every Redis server has
        # reset them.
        kept = tuple(each for each in view.in_use.settings if not each.is_removed)
        yield SetAppData(c.SETUP_KEY, replace(view.in_use, settings=kept).encode())


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Tell the leader which removed settings this unit can no longer give to its Redis."""
    names = _removed_names(state)
    is_due = names != state.seen_removals.get(state.host, "") and state.pod.redis.current
    if is_due and not (state.is_leaving or state.stopping):
        yield SetUnitData(c.REMOVED_SETTINGS_KEY, names)


def _removed_names(state: ClusterState) -> str:
    return ",".join(each.name for each in state.setup.in_use.settings if each.is_removed)


def database_steps(state: ClusterState) -> Iterator[Step]:
    """Store an increased ``databases`` value in the peer databag, once restarts are safe."""
    more = state.config.more_databases
    if not (more and state.is_leader and state.queried_all and state.initialised):
        return
    if state.is_leaving or state.stopping or pending_restart.loses_only_copy(state):
        return
    if holds_restarts(state) and state.setup.problem:
        # Restarts are blocked until the operator fixes the rejected option, so do not requeue.
        return
    yield Requeue(pending_restart.reason(state))
    if not state.config.is_recorded and _may_add_databases(state):
        yield SetAppData(c.DATABASES_KEY, str(more))


def _may_add_databases(state: ClusterState) -> bool:
    if not (state.redis or state.redis_refusals) and state.sentinels.keys() >= {*state.planned}:
        # No Redis is running, perhaps because the data needs more databases. The change is safe,
        # since every Redis will start with the new number.
        return True
    if holds_restarts(state) or pending_restart.hosts(state) or upgrade.upgrade_blocker(state):
        return False
    return all(exits_on_errors(state.redis[host]) for host in state.planned)


def _may_record(state: ClusterState, setup: Setup) -> bool:
    if {*setup.modules} <= {*state.setup.in_use.modules}:
        return True
    # ``setup`` adds a module. A server that restarts with the module could become the primary and
    # replicate commands that the other servers do not know. So wait until every server is set to
    # exit on such a command. Also wait until all servers run the same version, because during a
    # refresh one of the images may lack the module.
    versions = {redis.version for redis in state.redis.values()}
    return len(versions) <= 1 and all(exits_on_errors(redis) for redis in state.redis.values())


def _defaults_are_restored(state: ClusterState) -> bool:
    """Whether settings were removed from ``redis-conf``, and every Redis has reverted them."""
    removed = [each for each in state.setup.in_use.settings if each.is_removed]
    if not removed or not state.redis.keys() >= {*state.planned}:
        return False
    # A Redis that has the default now may still get the old value, from a hook or a file that is
    # behind.
    if any(state.seen_removals.get(host) != _removed_names(state) for host in state.planned):
        return False
    to_reset = [each for each in removed if not redis_config.is_left_to_agent(state, each)]
    return not any(each.differs_on(redis) for each in to_reset for redis in state.redis.values())


def waiting_status(state: ClusterState) -> str | None:
    is_waiting = state.setup.is_pending and state.setup.problem is None
    return messages.SETUP_WAITS if is_waiting else None
