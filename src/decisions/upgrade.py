# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes of the image and of the charm, and restarts of Redis on one unit after the other."""

from collections.abc import Iterator

import constants as c
import messages
from core.nodes import RedisView
from core.state import ClusterState, RolloutView
from core.steps import Requeue, RestartRedis, RewriteLog, SetAppData, SetRedis, SetUnitData, Step
from decisions import password_rotation, server_setup, take_over, tls_rollout
from decisions.health import (
    ENDS,
    ON_ERROR,
    ends_on_errors,
    is_primary,
    lacks_databases,
    needs_restart,
    primary_of,
    sentinel_is_right,
)

_READ_BY_BOTH = "{version} or later, and Valkey"
_READ_BY_ONE = "{version} or later; only {name} can read this data"
_READ_BY_UNKNOWN = "{version}; the data format is unknown, since Redis did not answer"
_LAST_HANDOVER = "the handover from {unit}, which is refreshed last; no limit within one version"
_NO_HANDOVER = "the refresh itself, since there is one unit only; no limit within one version"


def reads(own: int, written: int) -> bool:
    """Whether a server that writes the format ``own`` can load and copy the format ``written``."""
    # The pod agent has the same rule for a server that does not run yet.
    is_common = written <= c.COMMON_FORMAT
    is_own = (own >= c.VALKEY_FORMAT) == (written >= c.VALKEY_FORMAT)
    return written <= own and (is_common or is_own)


def server(version: str) -> str:
    """Return name and version for an operator, from ``RedisView.version``."""
    name, _, number = version.rpartition(" ")
    return f"{(name or 'redis').capitalize()} {number}"


def unsupported_data(state: ClusterState) -> str | None:
    """Return whose data the Redis of this unit cannot read."""
    found = state.volume.unsupported_data
    if found is not None:
        text = messages.OTHER_PRIMARY if found.primary else messages.OTHER_VERSION
        return text.format(own=found.own, theirs=found.theirs, unit=state.unit(found.primary))
    own = state.own_redis
    if own is None or own.is_primary or own.link_up or own.primary_host not in state.redis:
        return None
    primary = str(own.primary_host)
    if _reads(state, state.host, primary):
        return None
    theirs = server(state.redis[primary].version)
    unit = state.unit(primary)
    return messages.OTHER_PRIMARY.format(own=server(own.version), theirs=theirs, unit=unit)


def _reads(state: ClusterState, host: str, other: str) -> bool:
    """Whether one node reads what another writes; yes where a format is not known."""
    own, written = state.formats.get(host), state.formats.get(other)
    return own is None or written is None or reads(own, written)


def hosts_behind_primary(state: ClusterState) -> list[str]:
    """Return the hosts whose version cannot read the data of the primary."""
    primary = primary_of(state)
    return [host for host in state.planned if primary and not _reads(state, host, primary)]


def way_back(state: ClusterState) -> str | None:
    """Return whether a rollback to the former version is possible; None: no version differs."""
    primary = state.agreed_primary
    if primary is None or not is_primary(state, primary):
        return None
    unit, current = state.unit(primary), server(state.redis[primary].version)
    ahead = [h for h in state.planned if not _reads(state, primary, h)]
    if behind := hosts_behind_primary(state):
        old = server(state.redis[behind[0]].version)
        return messages.NO_WAY_BACK.format(unit=unit, new=current, old=old)
    if ahead:
        new = server(state.redis[ahead[0]].version)
        return messages.WAY_BACK.format(unit=unit, new=new, old=current)
    return None


def why_not_now(state: ClusterState) -> str | None:
    return upgrade_blocker(state) or (_why_restarts(state) if needs_restart(state) else None)


def upgrade_blocker(state: ClusterState) -> str | None:
    """Return why no pod or Redis is to restart now; None: one may."""
    primary = state.agreed_primary
    if not state.units_known:
        return messages.WHY_UNITS_UNKNOWN
    if state.leaving:
        return messages.WHY_LEAVES.format(units=state.units(state.leaving))
    if state.failing_over:
        return messages.WHY_FAILING_OVER
    if primary is None or not is_primary(state, primary):
        return messages.WHY_NO_MAJORITY
    if state.handing_over:
        return messages.WHY_ANOTHER
    if found := take_over.why_others_cannot(state, primary):
        return messages.WHY_NOT_ALL_FIT.format(units=found)
    if not all(sentinel_is_right(state, state.sentinels[h], h) for h in state.sentinels):
        return messages.WHY_NOT_COMPLETE
    versions = {server(view.version) for view in state.redis.values()}
    if len(versions) > 1:
        return messages.WHY_MIXED.format(versions=", ".join(sorted(versions)))
    if hosts := hosts_not_refreshed(state):
        return messages.WHY_REFRESHING.format(units=state.units(hosts))
    if state.tls.awaits_issue:
        return messages.WHY_ISSUE
    if tls_rollout.changes(state):
        return messages.WHY_TLS
    return messages.WHY_ROTATING if password_rotation.under_way(state) else None


def outlook(state: ClusterState, written: int | None) -> dict[str, str]:
    """Return the results of ``pre-refresh-check``; ``written`` is the format of the primary."""
    primary = str(state.agreed_primary)
    version = server(state.redis[primary].version)
    if written is None:
        readers = _READ_BY_UNKNOWN
    elif written <= c.COMMON_FORMAT:
        readers = _READ_BY_BOTH
    else:
        name = "Valkey" if written >= c.VALKEY_FORMAT else "Redis"
        readers = _READ_BY_ONE.format(version=version, name=name)
    readers = readers.format(version=version)
    last = _LAST_HANDOVER if len(state.planned) > 1 else _NO_HANDOVER
    last = last.format(unit=state.unit(primary))
    return {
        "primary": state.unit(primary),
        "version": version,
        "compatible-with": readers,
        "rollback-possible-until": last,
        # The names that older scripts read.
        "may-go-to": readers,
        "no-way-back-after": last,
    }


# Restarts
#
# Redis reads the number of databases, its modules and some settings only when it starts. So all
# restart, one after the other and the primary last, after a handover. Meanwhile one that has more
# databases or modules may become primary. A replica that has fewer would put writes into the wrong
# database, or skip them; so it is set to end over such a write instead, and starts again with what
# the primary has.

NAMES = frozenset({"databases", ON_ERROR})
"""The settings of Redis that are read for this."""


def restart_unit_steps(state: ClusterState) -> Iterator[Step]:
    redis = state.own_redis
    if redis is None or state.is_leaving or state.stopping:
        return
    is_behind = state.host in needs_restart(state)
    expects_more = state.config.more_databases or state.setup.changes_modules
    if (is_behind or expects_more) and not ends_on_errors(redis):
        yield SetRedis(state.host, ON_ERROR, ENDS)
    elif is_behind and state.restarting == state.host:
        if not _may_end(state, redis):
            yield Requeue(_why_restarts(state))
            return
        if redis.has_log and server_setup.drops_modules(state, state.host):
            yield RewriteLog()
        yield RestartRedis()


def _adds_databases(state: ClusterState) -> bool:
    have_fewer = any(lacks_databases(state, redis) for redis in state.redis.values())
    return bool(state.config.more_databases) or have_fewer


def _why_restarts(state: ClusterState) -> str:
    return messages.WHY_DATABASES if _adds_databases(state) else messages.WHY_SETUP


def _may_end(state: ClusterState, redis: RedisView) -> bool:
    """Whether the Redis of this unit can end now without loss."""
    if not (state.restart_committed and state.pod.redis.current):
        return False
    if state.failing_over or state.handing_over:
        return False
    if len(state.planned) == 1:
        return state.config.persists and redis.is_logged
    return not redis.is_primary or redis.connected_replicas > 0


def restart_leader_steps(state: ClusterState) -> Iterator[Step]:
    if not (state.is_leader and state.asked_all and state.initialised) or state.is_leaving:
        return
    behind, more = needs_restart(state), state.config.more_databases
    if not (behind or more):
        if state.restarting:
            yield SetAppData(c.REDIS_RESTART_KEY, "")
        return
    if state.stopping or only_copy(state):
        return
    is_held = server_setup.holds_restarts(state)
    if is_held and state.setup.problem:
        # The operator has to act.
        return
    yield Requeue(_why_restarts(state))
    all_down = not (state.redis or state.redis_refusals)
    if more and all_down and state.sentinels.keys() >= {*state.planned}:
        # As when the data need more than there are. Each starts with the new number by itself.
        if not state.config.is_recorded:
            yield SetAppData(c.DATABASES_KEY, str(more))
        return
    if is_held or state.restarting in behind or upgrade_blocker(state) is not None:
        return
    if not all(ends_on_errors(state.redis[h]) for h in behind or state.planned):
        # Each unit sets it on its own Redis first.
        return
    if behind:
        yield SetAppData(c.REDIS_RESTART_KEY, behind[0])
    elif not state.config.is_recorded:
        yield SetAppData(c.DATABASES_KEY, str(more))


def only_copy(state: ClusterState) -> str | None:
    """Return that a restart would lose all data."""
    wants = state.config.more_databases or needs_restart(state)
    if not wants or state.config.persists or len(state.planned) > 1:
        return None
    return messages.DATABASES_ALONE if _adds_databases(state) else messages.RESTART_ALONE


def restart_status(state: ClusterState) -> str | None:
    hosts = needs_restart(state) or (state.planned if state.config.more_databases else ())
    text = messages.DATABASES_COME if _adds_databases(state) else messages.SETUP_COMES
    return text.format(units=state.units(hosts)) if hosts else None


# A refresh of the charm
#
# At a deployment the leader records the charm together with the first primary, and all units run
# it, so none has to publish its own and no hook follows from it.


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish the charm of this unit, if the leader has recorded another."""
    view = state.rollout
    if not view.own or state.is_leaving or _is_new(state, view):
        return
    if view.of(state.host) != view.own:
        yield SetUnitData(c.CHARM_KEY, view.own)


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Record the charm once all units run it."""
    view = state.rollout
    if not (view.own and state.is_leader and state.units_known) or state.is_leaving:
        return
    found = (
        {view.own} if _is_new(state, view) else {view.of(host) for host in _started_hosts(state)}
    )
    if len(found) == 1 and not found <= {"", view.recorded}:
        yield SetAppData(c.CHARM_KEY, *found)


def _is_new(state: ClusterState, view: RolloutView) -> bool:
    """Whether the application is being deployed, by one charm."""
    return not (view.recorded or view.said or state.initialised)


def hosts_not_refreshed(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts that are not refreshed yet; Kubernetes begins with the last."""
    view = state.rollout
    started = _started_hosts(state)
    if not (view.own and started) or _is_new(state, view):
        return ()
    newest = view.of(started[-1])
    return tuple(host for host in started if view.of(host) != newest)


def _started_hosts(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts whose units have started; another starts with the latest charm."""
    return tuple(host for host in state.planned if host not in state.not_joined)


def status(state: ClusterState) -> str | None:
    hosts = hosts_not_refreshed(state)
    return messages.REFRESHING.format(units=state.units(hosts)) if hosts else None
