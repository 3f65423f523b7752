# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Maps a ``ClusterState`` to unit and application statuses.

Blocked means that the operator must act. Waiting means that the problem should resolve by itself.
Maintenance means that an operation is in progress. ops ranks maintenance above waiting, so a
maintenance status is reported only when it would not hide a fault.

A planned change has effects that look like faults. Their rules are marked with ``_effect``, and
give way to its progress while it goes well (``decisions.cluster.planned_changes``).

A departing unit's long-running hook sets its status directly (``waiting_to_leave``).
"""

import re
import time
from collections.abc import Iterator, Sequence

import ops

import constants as c
import messages
from core.state import ClusterState
from core.status_text import compose
from core.triggers import Departure
from core.values.base import Value, replace
from decisions import health, plan
from decisions.clients import (
    client_access,
    external_access,
    primary_service,
    redis_clients,
    valkey_clients,
)
from decisions.cluster import (
    external_replicas,
    failover_quorum,
    forced_failover,
    placement,
    planned_changes,
    redundancy,
)
from decisions.cluster.failover import is_needed
from decisions.data import backup_progress, foreign_data, recovery, restore_tests, standby
from decisions.data.recovery import all_lost, damaged
from decisions.health import is_primary, is_serving
from decisions.security import password_rotation, plain_port, tls_rollout
from decisions.settings import redis_config, restarts, server_setup
from decisions.sizes import disk_space, memory, shortages, sizing
from decisions.upgrades import (
    awaited_options,
    legacy_upgrade,
    refresh_hold,
    start_failure,
    upgrade,
)
from decisions.upgrades.start_failure import MAX_OUTPUT_LENGTH
from decisions.upgrades.versions import rollback_note, unsupported_data
from loop.status_rules import Rule, Rules, Text, parts_of

LEAVING = ops.MaintenanceStatus(messages.LEAVING)


# Blocked


def _image_lacks(state: ClusterState) -> str | None:
    for container, names in state.missing.items():
        return messages.IMAGE_LACKS.format(container=container, names="; no ".join(names))
    return None


def _redis_exits(state: ClusterState) -> str | None:
    words = state.pod.redis.ended
    if words is None:
        return None
    if found := re.search(r"listening on port (\d+)", words):
        return messages.PORT_TAKEN.format(port=found[1])
    return messages.REDIS_EXITS.format(words=words[:MAX_OUTPUT_LENGTH])


def _sentinel_exits(state: ClusterState) -> str | None:
    words = state.pod.sentinel.ended
    if words is None:
        return None
    return messages.SENTINEL_EXITS.format(words=words[:MAX_OUTPUT_LENGTH])


def _departure_handover_failed(state: ClusterState) -> str | None:
    """Report a handover that failed in relation-departed."""
    return _handover_failed(state) if isinstance(state.trigger, Departure) else None


def _handover_failed(state: ClusterState) -> str | None:
    """Report a failed handover, unless an action reports it or another one is under way."""
    is_under_way = state.handing_over or state.failing_over
    if not state.handover_problem or state.ordered is not None or is_under_way:
        return None
    return messages.HANDOVER_FAILED.format(reason=state.with_unit_names(state.handover_problem))


# Waiting


def _no_peers(state: ClusterState) -> str | None:
    return None if state.has_peer_relation else messages.NO_PEERS


def _no_pebble(state: ClusterState) -> str | None:
    awaited = [f"container {name}" for name, view in state.containers.items() if not view.ready]
    return messages.NO_PEBBLE.format(containers=" and ".join(awaited)) if awaited else None


def _no_primary(state: ClusterState) -> str | None:
    waits = state.credentials is None or state.recorded_primary is None or state.migration_pending
    return legacy_upgrade.waiting_status(state) or (messages.NO_PRIMARY if waits else None)


def _first_start(state: ClusterState) -> str | None:
    """Report that the application is starting for the first time.

    The leader does not query any host yet, so no other status rule would apply.
    """
    return None if state.initialised or state.queried_all else messages.FIRST_START


def _no_sentinel(state: ClusterState) -> str | None:
    if state.own_sentinel is not None:
        return None
    if c.SENTINEL not in state.pod.sentinel.running:
        return messages.SENTINEL_STOPPED
    return messages.NO_SENTINEL.format(port=c.SENTINEL_PORT)


def _no_majority(state: ClusterState) -> str | None:
    sentinel = state.own_sentinel
    if sentinel is None or sentinel.has_majority:
        return None
    counted = {state.host, *sentinel.others}
    needed = max(sentinel.quorum, len(counted) // 2 + 1)
    hosts = counted.union(state.planned)
    if state.queried_all and len(hosts & state.sentinels.keys()) < needed:
        return _few_sentinels(state, hosts, needed)
    unit = state.unit(state.host)
    if len(counted) < needed:
        return messages.FEW_DISCOVERED.format(
            unit=unit, met=len(counted), all=len(hosts), needed=needed
        )
    return messages.FEW_REACHABLE.format(unit=unit, all=len(counted), needed=needed)


def _refresh_lacks_majority(state: ClusterState) -> tuple[str, ...]:
    """Show the refresh status, with its rollback command, when Sentinel has no majority.

    This happens, for example, when a refresh breaks one of two units.
    """
    return refresh_hold.unit_note(state) if _no_majority(state) else ()


def _few_sentinels(state: ClusterState, hosts: set[str], needed: int) -> str:
    silent = hosts - state.sentinels.keys()
    status = messages.FEW_SENTINELS.format(
        answer=len(hosts) - len(silent),
        all=len(hosts),
        needed=needed,
        units=health.units_with_replies(state, c.SENTINEL, silent),
    )
    can_force = forced_failover.lost_primary(state) is not None
    return messages.OR_FORCE_FAILOVER.format(status=status) if can_force else status


def _no_redis(state: ClusterState) -> str | None:
    missed = state.own_redis is None and not state.is_loading(state.host)
    return messages.NO_REDIS if missed else None


def _login_rejected(state: ClusterState) -> str | None:
    redis = state.own_redis
    if redis is None or is_serving(redis):
        return None
    return password_rotation.login_rejected_status(state)


def _failing_over(state: ClusterState) -> str | None:
    sentinel = state.own_sentinel
    if sentinel is None or not sentinel.failing_over:
        return None
    return messages.FAILING_OVER.format(unit=state.unit(sentinel.primary_host))


def _primary_down(state: ClusterState) -> str | None:
    sentinel = state.own_sentinel
    if sentinel is None or not sentinel.primary_down_ms:
        return None
    primary = str(sentinel.primary_host)
    redis = state.redis.get(primary)
    if redis and redis.should_accept_writes and not redis.fails_writes:
        unit, own = state.unit(primary), state.unit(state.host)
        return messages.SENTINEL_MISSES_PRIMARY.format(unit=unit, own=own)
    return health.why_primary_is_down(state, primary, sentinel.replicas)


def _no_link(state: ClusterState) -> str | None:
    redis = state.own_redis
    if redis is None or is_serving(redis):
        return None
    return messages.NO_LINK.format(unit=state.unit(redis.primary_host))


def _refuses_writes(state: ClusterState) -> str | None:
    redis = state.own_redis
    if redis is None or not redis.refuses_writes:
        return None
    if redis.is_guarded:
        # A handover fences both primaries. A fence that outlasts its lock is reported.
        return None if state.handing_over else messages.PRIMARY_FENCED
    return messages.TOO_FEW_IN_SYNC.format(
        synced=redis.connected_replicas, needed=redis.write_guard
    )


def _sentinel_mismatch(state: ClusterState) -> str | None:
    """Report the most serious mismatch between the local Sentinel and the planned topology."""
    sentinel = state.own_sentinel
    if sentinel is None:
        return None
    unit = state.unit(state.host)
    if not health.names_current_primary(state, state.host):
        return messages.PRIMARY_MISMATCH.format(
            unit=unit,
            named=state.unit(sentinel.primary_host),
            recorded=state.unit(state.recorded_primary),
        )
    if health.knows_all_units(state, sentinel, state.host):
        return None
    if stale := health.stale_members(state, sentinel, state.host):
        return messages.STALE_UNITS.format(unit=unit, others=state.units(stale))
    replicas = health.known_units(state, sentinel)
    right_others = set(state.planned) - {state.host}
    right_replicas = set(state.planned) - {sentinel.primary_host}
    missing = (right_others - sentinel.others) | (right_replicas - replicas)
    if missing:
        return messages.NOT_DISCOVERED.format(unit=unit, others=state.units(missing))
    return messages.OTHER_QUORUM.format(unit=unit, quorum=sentinel.quorum, needed=state.quorum)


def _no_agreement(state: ClusterState) -> str | None:
    if not state.queried_all or state.agreed_primary is not None:
        return None
    answers = {h: view for h, view in state.sentinels.items() if h in state.planned}
    if len(answers) < state.quorum:
        return _few_sentinels(state, set(state.planned), state.quorum)
    named = state.units(view.primary_host for view in answers.values())
    return messages.NO_AGREEMENT.format(units=named)


def _any_fails_over(state: ClusterState) -> str | None:
    for view in state.sentinels.values():
        if view.failing_over:
            return messages.FAILING_OVER.format(unit=state.unit(view.primary_host))
    return None


def _agreed_primary_down(state: ClusterState) -> str | None:
    primary = state.agreed_primary
    if not state.queried_all or primary is None or is_primary(state, primary):
        return None
    redis = state.redis.get(primary)
    if redis is not None:
        other = state.unit(redis.primary_host)
        return messages.PRIMARY_IS_REPLICA.format(unit=state.unit(primary), other=other)
    views = (view for view in state.sentinels.values() if view.primary_host == primary)
    is_reached = sum(v.reaches_primary and not v.primary_down_ms for v in views) >= state.quorum
    if is_reached and primary not in state.redis_refusals:
        unit, own = state.unit(primary), state.unit(state.host)
        return messages.PRIMARY_UNREACHED.format(unit=unit, own=own)
    known = [each for view in state.sentinels.values() for each in view.replicas]
    return health.why_primary_is_down(state, primary, known)


def _own_primary_not_started(state: ClusterState) -> str | None:
    """Report that the leader hosts the primary, and its new pod has not queried any host yet."""
    is_own = not state.queried_all and state.recorded_primary == state.host
    return _no_redis(state) if is_own else None


def _of_failing_primary(text: Text) -> Text:
    """Apply a rule about the local Redis to the primary, if its writes fail."""

    def applied(state: ClusterState) -> tuple[str, ...]:
        primary = health.failing_primary(state)
        parts = parts_of(text, replace(state, host=primary)) if primary else ()
        if parts and primary not in state.planned:
            # The remedies are options, which do not reach a unit in its last hook.
            return (messages.DEPARTING_PRIMARY_FAILS.format(cause=parts[0].partition(": ")[0]),)
        return parts

    return applied


def _with_refused_size(text: Text) -> Text:
    """Replace a fault's remedy with why ``memory`` or ``volume-size`` is not applied."""

    def applied(state: ClusterState) -> tuple[str, ...]:
        parts, refusal = parts_of(text, state), sizing.blocked_status(state)
        if not (parts and refusal):
            return parts
        return f"{parts[0].partition(': ')[0]}; {refusal}", *parts[1:]

    return applied


# Planned changes


class _Effect(Value):
    """A message function for a fault that a planned change also causes."""

    text: Text

    def __call__(self, state: ClusterState) -> tuple[str, ...]:
        parts = parts_of(self.text, state)
        return () if parts and planned_changes.goes_well(state) else parts


def _effect(text: Text) -> Rule:
    return Rule(ops.WaitingStatus, _Effect(text))


def _unit_progress(state: ClusterState) -> str | None:
    effects = (rule.text for rule in UNIT_RULES.problems if isinstance(rule.text, _Effect))
    return planned_changes.unit_progress(state, any(each.text(state) for each in effects))


def _app_progress(state: ClusterState) -> tuple[str, ...]:
    """Report a planned change, followed by the notes that it does not explain."""
    if not (progress := planned_changes.app_progress(state)):
        return ()
    texts = (restarts.status, *APP_RULES.notes)
    return *progress, *(part for text in texts for part in parts_of(text, state))


def _only_copy(state: ClusterState) -> tuple[str, ...]:
    """Report that one unit has the data, unless all others are new and have never had it."""
    are_new = len(state.planned) - len(planned_changes.added(state)) <= 1
    is_expected = are_new and planned_changes.goes_well(state)
    warning = None if is_expected else redundancy.only_copy_warning(state)
    return (warning.capitalize(), messages.ONE_COPY) if warning else ()


# Departing units


def _leaving_waits(state: ClusterState) -> str | None:
    """Report why a departing unit may not leave yet."""
    reasons = plan.handover_obstacles(state) if is_needed(state) else ()
    return waiting_to_leave(reasons).message if reasons else None


def waiting_to_leave(reasons: Sequence[str]) -> ops.StatusBase:
    """Return the status of a unit whose removal is delayed. Only the first reason is shown."""
    text = messages.LEAVING_WAITS.format(reason=reasons[0]) if reasons else messages.LEAVING
    return ops.WaitingStatus(text)


# Progress


def _tls_changes(state: ClusterState) -> str | None:
    """Report a change of TLS. A unit that joins the others has nothing to turn on or off."""
    late = tls_rollout.changing(state).intersection(state.planned)
    are_joining = late and late != set(state.planned) and not tls_rollout.is_switching(state)
    return None if are_joining else tls_rollout.changes(state)


def _rotating(state: ClusterState) -> str | None:
    if not password_rotation.is_rotating(state):
        return None
    behind = password_rotation.hosts_behind(state)
    if state.credentials and state.credentials.certificate.other:
        units = state.units({*behind, *tls_rollout.changing_client_auth(state)})
        text = messages.REPLACING_CERTIFICATE_WAITS.format(units=units)
        return text if units else messages.REPLACING_CERTIFICATE
    units = state.units(behind)
    text = messages.ROTATING_WAITS.format(units=units) if units else messages.ROTATING
    return client_access.rotating(state) or text


# Notes


def _repeated_sync(state: ClusterState) -> tuple[str, ...]:
    """Report why a sync starts over, after a wording of the risk that leaves room for it."""
    risk = messages.ONE_COPY if _only_copy(state) else messages.DEGRADED
    return (risk, cause) if (cause := memory.sync_note(state)) else ()


def _leader_blocked(state: ClusterState) -> str | None:
    """Report the fault that blocks the leader, since it may block every unit."""
    for rule in UNIT_RULES.problems:
        if rule.severity is ops.BlockedStatus and (parts := parts_of(rule.text, state)):
            return messages.LEADER_BLOCKED.format(unit=state.unit(state.host), reason=parts[0])
    return None


def _expires_soon(state: ClusterState) -> str | None:
    """Report the expiry date of this unit's certificate if it is near."""
    expiry_s = tls_rollout.expiry(state)
    if not 0 < expiry_s < time.time() + tls_rollout.WARN_BEFORE_S:
        return None
    date = time.strftime("%Y-%m-%d", time.gmtime(expiry_s))
    return messages.EXPIRES_SOON.format(unit=state.unit(state.host), date=date)


COMMON = (
    Rule(ops.BlockedStatus, _image_lacks),
    Rule(ops.BlockedStatus, lambda state: state.tls.problem),
    Rule(ops.BlockedStatus, lambda state: state.tls.clients.problem),
    Rule(ops.BlockedStatus, lambda state: state.passwords.problem),
    Rule(ops.BlockedStatus, lambda state: state.config.problem),
    Rule(ops.BlockedStatus, lambda state: state.setup.problem),
    Rule(ops.BlockedStatus, all_lost),
    Rule(ops.BlockedStatus, damaged),
    Rule(ops.BlockedStatus, unsupported_data),
    Rule(ops.BlockedStatus, _departure_handover_failed),
    Rule(ops.BlockedStatus, lambda state: state.with_unit_names(state.refused or "")),
)
"""Status rules shared by units and the application."""

SERVER_FAULTS = (
    Rule(ops.BlockedStatus, recovery.unusable),
    # These rules precede the login errors: if Redis cannot start, such an error may come from
    # another Redis that occupies its port.
    Rule(ops.BlockedStatus, _redis_exits),
    Rule(ops.BlockedStatus, _sentinel_exits),
    Rule(ops.BlockedStatus, lambda state: health.own_refusal(state, c.REDIS)),
    Rule(ops.BlockedStatus, lambda state: health.own_refusal(state, c.SENTINEL)),
)
UNIT_RULES = Rules(
    problems=(
        *COMMON,
        Rule(ops.BlockedStatus, shortages.unstored_deletes_status),
        Rule(ops.BlockedStatus, disk_space.full),
        Rule(ops.WaitingStatus, recovery.awaits_better_copy),
        *SERVER_FAULTS,
        Rule(ops.BlockedStatus, shortages.memory_status),
        Rule(ops.BlockedStatus, recovery.aof_write_status),
        Rule(ops.BlockedStatus, foreign_data.unit_status),
        Rule(ops.BlockedStatus, upgrade.old_peers_status),
        Rule(ops.BlockedStatus, password_rotation.manual_change_status),
        Rule(ops.WaitingStatus, foreign_data.waiting_status),
        Rule(ops.WaitingStatus, _no_peers),
        Rule(ops.WaitingStatus, _no_pebble),
        Rule(ops.WaitingStatus, password_rotation.secret_unavailable_status),
        Rule(ops.WaitingStatus, _no_primary),
        Rule(ops.WaitingStatus, tls_rollout.cannot_start),
        _effect(_no_sentinel),
        _effect(_refresh_lacks_majority),
        _effect(_no_majority),
        Rule(ops.WaitingStatus, health.hang_status),
        Rule(ops.WaitingStatus, _no_redis),
        Rule(ops.WaitingStatus, external_replicas.promoted_status),
        Rule(ops.WaitingStatus, _login_rejected),
        Rule(ops.WaitingStatus, failover_quorum.unit_status),
        _effect(_failing_over),
        Rule(ops.WaitingStatus, _handover_failed),
        _effect(_primary_down),
        Rule(ops.WaitingStatus, memory.sync_status),
        _effect(_no_link),
        Rule(ops.WaitingStatus, recovery.aof_rewrite_status),
        _effect(_refuses_writes),
        _effect(_sentinel_mismatch),
        Rule(ops.WaitingStatus, tls_rollout.no_certificate),
    ),
    otherwise=(
        Rule(ops.MaintenanceStatus, backup_progress.loading),
        Rule(
            ops.MaintenanceStatus,
            lambda state: messages.LOADING if state.is_loading(state.host) else None,
        ),
        Rule(ops.MaintenanceStatus, _unit_progress),
        Rule(ops.MaintenanceStatus, backup_progress.running),
    ),
    notes=(
        awaited_options.unit_note,
        refresh_hold.unit_note,
        _expires_soon,
        backup_progress.archiver_stalled,
        backup_progress.ended,
        sizing.unit_note,
        lambda state: (
            disk_space.too_small_for_data(state) or disk_space.too_small_for_maxmemory(state)
        ),
        memory.unit_note,
        redis_config.client_limit_note,
        recovery.slow,
        primary_service.stale_note,
        external_replicas.replicaof_note,
        standby.relay_note,
        redis_config.manual_change_status,
    ),
)
LEAVING_UNIT_RULES = Rules(
    problems=(
        *SERVER_FAULTS,
        *COMMON,
        Rule(ops.WaitingStatus, _handover_failed),
        Rule(ops.WaitingStatus, _leaving_waits),
    ),
    otherwise=(Rule(ops.MaintenanceStatus, lambda _: messages.LEAVING),),
)
"""Status rules of a departing unit, for which an incomplete topology is expected.

The remedies for a shortage of memory or disk space are options, which do not reach its last hook.
"""
STOPPING_UNIT_RULES = Rules((Rule(ops.MaintenanceStatus, lambda _: messages.STOPPING),))
"""Status rules of a unit whose pod is restarting: its containers stop while hooks still run."""
NO_UNITS_RULES = Rules((Rule(ops.WaitingStatus, lambda _: messages.NO_UNITS),))
"""Status rules while scaling to zero. This status remains after the last unit is gone."""
APP_RULES = Rules(
    problems=(
        *COMMON,
        Rule(ops.BlockedStatus, foreign_data.app_status),
        Rule(ops.BlockedStatus, sizing.pod_down_status),
        Rule(ops.BlockedStatus, _with_refused_size(start_failure.app_status)),
        Rule(ops.BlockedStatus, failover_quorum.blocked_status),
        Rule(ops.BlockedStatus, _with_refused_size(shortages.unstored_deletes_status)),
        Rule(ops.BlockedStatus, _with_refused_size(_of_failing_primary(shortages.volume_status))),
        Rule(ops.BlockedStatus, _of_failing_primary(recovery.aof_write_status)),
        Rule(ops.BlockedStatus, _with_refused_size(_of_failing_primary(shortages.memory_status))),
        Rule(ops.WaitingStatus, foreign_data.waiting_status),
        Rule(ops.WaitingStatus, failover_quorum.waiting_status),
        Rule(ops.WaitingStatus, _no_peers),
        Rule(ops.WaitingStatus, password_rotation.secret_unavailable_status),
        Rule(ops.WaitingStatus, _no_primary),
        Rule(ops.WaitingStatus, _first_start),
        Rule(ops.WaitingStatus, password_rotation.login_rejected_status),
        _effect(_no_agreement),
        _effect(_any_fails_over),
        Rule(ops.WaitingStatus, _handover_failed),
        Rule(ops.WaitingStatus, external_replicas.promoted_status),
        _effect(_agreed_primary_down),
        _effect(_own_primary_not_started),
        _effect(_of_failing_primary(_refuses_writes)),
    ),
    otherwise=(
        Rule(ops.BlockedStatus, standby.blocked_status),
        Rule(ops.BlockedStatus, plain_port.blocked_status),
        Rule(ops.BlockedStatus, redis_clients.refused_clients),
        Rule(ops.BlockedStatus, external_access.blocked_status),
        Rule(ops.BlockedStatus, lambda state: state.passwords.users_problem),
        Rule(ops.BlockedStatus, backup_progress.problem),
        Rule(ops.BlockedStatus, backup_progress.store_protected),
        Rule(ops.BlockedStatus, refresh_hold.needs_trust),
        Rule(ops.BlockedStatus, refresh_hold.paused),
        Rule(ops.BlockedStatus, sizing.blocked_status),
        Rule(ops.WaitingStatus, standby.waiting_status),
        Rule(ops.WaitingStatus, primary_service.waiting_status),
        Rule(ops.WaitingStatus, redis_clients.awaited_clients),
        Rule(ops.WaitingStatus, external_access.waiting_status),
        Rule(ops.MaintenanceStatus, backup_progress.loading),
        Rule(ops.MaintenanceStatus, standby.progress_status),
        Rule(ops.MaintenanceStatus, _app_progress),
        Rule(ops.MaintenanceStatus, _rotating),
        Rule(ops.MaintenanceStatus, _tls_changes),
        Rule(ops.MaintenanceStatus, plain_port.progress_status),
        Rule(ops.MaintenanceStatus, external_access.progress_status),
        Rule(ops.BlockedStatus, restarts.only_copy_status),
        Rule(ops.MaintenanceStatus, restarts.status),
        Rule(ops.MaintenanceStatus, server_setup.waiting_status),
        Rule(ops.MaintenanceStatus, sizing.progress_status),
    ),
    notes=(
        _repeated_sync,
        _Effect(redundancy.note),
        _leader_blocked,
        forced_failover.note,
        shortages.replica_volume_note,
        _Effect(refresh_hold.status),
        backup_progress.archiver_stalled,
        backup_progress.store_awaited,
        standby.note,
        standby.warning_note,
        _Effect(failover_quorum.note),
        rollback_note,
        _Effect(lambda state: None if state.maintenance.refresh else upgrade.status(state)),
        placement.warning,
        _expires_soon,
        redis_clients.is_open,
        plain_port.note,
        external_access.plain_text_note,
        valkey_clients.refused_request,
        primary_service.pod_host_note,
        restore_tests.note,
        backup_progress.recent_gap,
        backup_progress.unlimited_stream,
        disk_space.too_small_for_maxmemory,
        external_replicas.replicas_note,
        redis_config.memory_limit_note,
    ),
    risk=_only_copy,
)
"""Status rules of the application, evaluated on the leader."""


def after_leader_stops(state: ClusterState, shown: ops.StatusBase) -> ops.StatusBase | None:
    """Return what replaces the application status when the leader's pod stops.

    Nobody updates it until a leader runs again, and the other pods may be stopping too. Any status
    but active stays: the pod agent has stopped, so a new one could not mention a paused refresh.
    """
    if not isinstance(shown, ops.ActiveStatus):
        return None
    text = messages.LEADER_STOPPING.format(unit=state.unit(state.host))
    return ops.MaintenanceStatus(compose(tuple(filter(None, (text, shown.message))), state.app))


def unit_rules(state: ClusterState) -> Rules:
    if state.is_leaving:
        return LEAVING_UNIT_RULES
    return STOPPING_UNIT_RULES if state.stopping else UNIT_RULES


def app_rules(state: ClusterState) -> Rules:
    all_leave = bool(state.leaving) and not state.planned
    return NO_UNITS_RULES if all_leave else APP_RULES


def unit_statuses(state: ClusterState) -> Iterator[ops.StatusBase]:
    """Yield the unit statuses that apply, or active if none does."""
    return unit_rules(state).statuses(state)


def app_statuses(state: ClusterState) -> Iterator[ops.StatusBase]:
    """Yield the application statuses that apply, or active if none does."""
    return app_rules(state).statuses(state)
