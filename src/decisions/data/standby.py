# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Turns an application into a standby, and reports its replication status.

A standby is a read-only application that replicates from another Redis, called the source.

1. The leader's pod agent checks that replication from the source is possible.
2. The leader stores a replication request (``Order``) in the peer databag. It also increases the
   standby epoch, a counter. While that counter is odd, all units reject writes.
3. Once the existing data is backed up or may be discarded, the leader marks the request as ready,
   and the pod agents start replicating.
"""

from collections.abc import Iterator

from msgspec.structs import asdict

import constants as c
import messages
from core.acl_policy.acl import keyed_digest
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from core.values.backups import JobState, Report, Work
from core.values.base import replace
from core.values.nodes import RedisView
from core.values.standby import AgentSource, Link, Order, Source, SourceReport, is_read_only_epoch
from decisions.data import backup_progress, backups
from decisions.data.backups import StartBackup
from decisions.health import primary_of
from decisions.upgrades import upgrade


def epoch(state: ClusterState) -> int:
    """Return the standby epoch, which grows when the application is demoted or promoted.

    The epoch is stored in the peer databag and in each Redis. Use the highest value, because a pod
    agent may update a Redis before the leader updates the databag.
    """
    return max([state.standby.epoch, *(view.standby_epoch for view in state.redis.values())])


def is_read_only(state: ClusterState) -> bool:
    return is_read_only_epoch(epoch(state))


def current_order(state: ClusterState) -> Order | None:
    """Return the leader's instruction to replicate from the source, if it still applies.

    A promotion, a demotion or a change of ``replicate-from`` invalidates it.
    """
    view, order = state.standby, state.standby.order
    is_current = order and (order.standby_epoch, order.secret) == (epoch(state), view.secret)
    return order if is_current else None


def follows(state: ClusterState) -> bool:
    order = current_order(state)
    return order is not None and order.is_ready


def has_new_source(state: ClusterState) -> bool:
    """Whether ``replicate-from`` names a source that the leader has not accepted yet."""
    view = state.standby
    return bool(view.secret) and (view.order is None or view.order.secret != view.secret)


def was_promoted(state: ClusterState) -> bool:
    """Whether this application was promoted from standby and ``replicate-from`` is unchanged."""
    view = state.standby
    return bool(view.secret) and not has_new_source(state) and not is_read_only_epoch(view.epoch)


def _source_id(source: Source, seal: str) -> str:
    """Return an HMAC of the connection settings, which cannot reveal the password.

    The pod agent's report on the volume has this ID, so the text must stay as it is.
    """
    servers = (source.address, source.sentinels, source.primary_name, source.replicas)
    logins = (source.user, source.password, source.sentinel_user, source.sentinel_password)
    tls = (source.tls, source.authorities, source.cert, source.key)
    return keyed_digest(seal, repr((*servers, *logins, *tls)))


def agent_source(state: ClusterState) -> AgentSource | None:
    """Return the pod agent's settings for the source, the Redis server in ``replicate-from``."""
    view, order = state.standby, state.standby.order
    if view.source is None or state.credentials is None:
        return None
    source = AgentSource(**asdict(view.source), id=_source_id(view.source, state.credentials.seal))
    is_ordered = order and (order.standby_epoch, order.secret) == (view.epoch, view.secret)
    if order and is_ordered and order.is_ready:
        return replace(source, standby_epoch=order.standby_epoch, confirmed_run_id=order.confirmed)
    if state.is_leader and was_promoted(state):
        # After a promotion, the pod agent only checks whether the former source accepts writes.
        # Use a different ID, so that the result is not mistaken for a passed replication check.
        return replace(source, id=f"former-{source.id}", is_former=True)
    return source if state.is_leader and (is_ordered or has_new_source(state)) else None


def current_report(state: ClusterState) -> SourceReport | None:
    """Return the pod agent's report on the replication source, or None if the report is stale."""
    source, report = agent_source(state), state.standby.report
    if not (source and report and report.id == source.id):
        return None
    return report if report.standby_epoch == source.standby_epoch else None


def primary_view(state: ClusterState) -> RedisView | None:
    host = primary_of(state)
    return state.redis[host] if host else None


def has_data(primary: RedisView | None) -> bool:
    """Whether the primary has keys or functions that a full sync would destroy."""
    return primary is not None and (primary.has_keys or primary.has_functions)


# Steps


class TrackSourceSecret(Step):
    """Make Juju track the latest revision of the ``replicate-from`` secret, once validated.

    The unit keeps using the tracked revision if a later one is invalid.
    """


def unit_steps(state: ClusterState) -> Iterator[Step]:
    if state.standby.has_new_revision:
        yield TrackSourceSecret()


def leader_steps(state: ClusterState) -> Iterator[Step]:
    view = state.standby
    if not state.is_leader or state.is_leaving:
        return
    if epoch(state) > view.epoch:
        yield SetAppData(c.STANDBY_EPOCH_KEY, str(epoch(state)))
    elif view.order and not view.secret:
        yield SetAppData(c.ORDER_KEY, "")
    elif has_new_source(state):
        yield from _begin_if_empty(state)
    elif (order := current_order(state)) and not order.is_ready:
        yield from _prepare_steps(state, order)
    elif order and order.confirmed and (report := current_report(state)) and report.in_sync_s:
        # ``confirmed`` allows a full sync from the source to overwrite existing data. Clear it
        # after the first sync. Otherwise a unit with a new volume would reuse that permission.
        yield SetAppData(c.ORDER_KEY, replace(order, confirmed="").encode())


def why_not_now(state: ClusterState) -> str | None:
    """Return why the application cannot become a standby now, regardless of the source."""
    if units := state.units(upgrade.hosts_not_refreshed(state)):
        # Becoming a standby involves every pod's agent, so all units must run the same charm.
        return messages.WHY_REFRESHING.format(units=units)
    restores = any(r.work is Work.RESTORE and not r.has_ended for r in state.backups.reports)
    if restores or backup_progress.loading(state):
        return messages.JOB_RUNS
    return messages.WHY_NO_MAJORITY if primary_view(state) is None else None


def begin_steps(
    state: ClusterState, report: SourceReport, replaces_data: bool = False, saves: bool = False
) -> tuple[Step, ...]:
    """Return the steps that make the application read-only and store a replication ``Order``."""
    new_epoch = epoch(state) + (2 if is_read_only(state) else 1)
    order = Order(new_epoch, state.standby.secret, report.run_id, replaces_data, saves)
    return SetAppData(c.STANDBY_EPOCH_KEY, str(new_epoch)), SetAppData(c.ORDER_KEY, order.encode())


def _begin_if_empty(state: ClusterState) -> Iterator[Step]:
    # No requeue is needed: the pod agent checks the source, and triggers a hook on a new result.
    report, primary = current_report(state), primary_view(state)
    if report is None or report.problem or has_data(primary):
        return
    if reason := why_not_now(state):
        yield Requeue(reason)
    else:
        yield from begin_steps(state, report)


def _prepare_steps(state: ClusterState, order: Order) -> Iterator[Step]:
    """Wait until writes and failovers are blocked, back up if asked, then allow replication."""
    primary = primary_view(state)
    sentinels = (view for host, view in state.sentinels.items() if host in state.planned)
    is_guarded = primary and primary.standby_epoch == order.standby_epoch and primary.is_guarded
    if not (primary and is_guarded and all(view.is_failover_suspended for view in sentinels)):
        yield Requeue(messages.WHY_NOT_READ_ONLY)
    elif has_data(primary) and not order.replaces_data:
        # A client wrote data after the application was found empty, but before writes were
        # blocked. The status now asks the operator to confirm that the data may be replaced.
        return
    elif has_data(primary) and order.saves and not _is_saved(state, order):
        yield from _backup_steps(state, order)
    else:
        yield SetAppData(c.ORDER_KEY, replace(order, is_ready=True).encode())


def _backup_steps(state: ClusterState, order: Order) -> Iterator[Step]:
    if not order.fenced_s:
        yield SetAppData(c.ORDER_KEY, replace(order, fenced_s=state.backups.now_s).encode())
    elif _store_problem(state) or state.backups.is_store_awaited:
        return
    elif _backup(state, order) is None and backups.can_start(state):
        # No requeue is needed: a finished job triggers a hook.
        yield StartBackup()


def _store_problem(state: ClusterState) -> str | None:
    """Return why no backup can start. The store may have changed since ``follow`` checked it."""
    return state.backups.problem if state.backups.is_wanted else messages.NO_STORE


def _backup(state: ClusterState, order: Order) -> Report | None:
    """Return the backup that this pod started after writes were fenced."""
    for report in state.backups.reports:
        is_copy = report.work is not Work.RESTORE and report.stored in ("", report.name)
        if is_copy and report.began_s >= order.fenced_s > 0:
            return report
    return None


def _is_saved(state: ClusterState, order: Order) -> bool:
    backup = _backup(state, order)
    return backup is not None and backup.state is JobState.DONE


# Status messages


def _source_name(state: ClusterState) -> str:
    source = state.standby.source
    return source.name if source else "the source"


def _problem(state: ClusterState, report: SourceReport) -> str:
    if report.has_diverged:
        return messages.SOURCE_DIVERGED
    # An open link outlives a change of the source's password.
    as_standby = messages.SOURCE_LOST if report.link is Link.DOWN else messages.SOURCE_AT_RISK
    form = as_standby if report.standby_epoch else messages.SOURCE_REFUSED
    return form.format(source=_source_name(state), reason=report.problem)


def why_refused(state: ClusterState) -> str | None:
    """Return the problem with the ``replicate-from`` secret or the source, if any."""
    report = current_report(state)
    has_problem = report is not None and report.problem and not was_promoted(state)
    return state.standby.problem or (_problem(state, report) if report and has_problem else None)


def _lost_data_status(state: ClusterState, report: SourceReport) -> str | None:
    """Return why the application and its source have different data."""
    if report.accepts_writes and not is_read_only(state):
        return messages.SPLIT_BRAIN.format(source=_source_name(state))
    # ``report.failure`` is a replicated command that failed on this standby. Ignore it during a
    # full sync, which repairs the data. Also ignore it if the source has lost writes, since a
    # separate status covers that case.
    if not report.failure or report.link is Link.COPYING or report.has_diverged:
        return None
    remedy = report.warning if report.is_transient or not report.problem else report.problem
    cause = f"{report.failure}; {remedy}" if remedy else report.failure
    return messages.SOURCE_COMMAND_FAILED.format(cause=cause)


def _backup_status(state: ClusterState, order: Order) -> str | None:
    """Return why the backup before the first sync has failed, or cannot start."""
    backup = _backup(state, order)
    if backup and (not backup.has_ended or backup.state is JobState.DONE):
        return None
    # A departing leader leaves the store's relation, although the application keeps it.
    if (problem := _store_problem(state)) and not state.is_leaving:
        # Do not suggest ``follow``: without a store, it replaces the data with no backup.
        return messages.CANNOT_SAVE.format(reason=problem)
    return messages.NOT_SAVED.format(reason=backup.text) if backup else None


def blocked_status(state: ClusterState) -> str | None:
    report, order, primary = current_report(state), current_order(state), primary_view(state)
    if report and (lost := _lost_data_status(state, report)):
        return lost
    is_transient = follows(state) and report is not None and report.is_transient
    if refusal := state.standby.problem or (None if is_transient else why_refused(state)):
        is_only_fenced = is_read_only(state) and not follows(state)
        return messages.ALSO_READ_ONLY.format(problem=refusal) if is_only_fenced else refusal
    lacks_consent = order and not (order.is_ready or order.replaces_data)
    if (has_new_source(state) or lacks_consent) and report and has_data(primary):
        return messages.READ_ONLY_WITH_DATA if is_read_only(state) else messages.HAS_DATA
    if order and order.saves and not order.is_ready:
        return _backup_status(state, order)
    if is_read_only(state) and order is None and not has_new_source(state):
        return messages.READ_ONLY
    return None


def waiting_status(state: ClusterState) -> str | None:
    report = current_report(state)
    if not follows(state) or (report and report.link is not Link.DOWN):
        return None
    return why_refused(state) or messages.SOURCE_NO_LINK.format(source=_source_name(state))


def progress_status(state: ClusterState) -> str | None:
    report = current_report(state)
    if follows(state):
        is_copying = report is not None and report.link is Link.COPYING
        return messages.SOURCE_COPIED.format(source=_source_name(state)) if is_copying else None
    if current_order(state):
        return messages.SOURCE_PREPARED.format(source=_source_name(state))
    if has_new_source(state):
        return messages.SOURCE_CHECKED.format(source=_source_name(state))
    return None


def note(state: ClusterState) -> str | None:
    return messages.FOLLOWS.format(source=_source_name(state)) if follows(state) else None


def warning_note(state: ClusterState) -> str | None:
    report = current_report(state)
    if report and report.problem and was_promoted(state):
        return messages.SOURCE_UNWATCHED.format(reason=report.problem)
    if report and report.warning:
        return messages.SOURCE_WARNING.format(warning=report.warning)
    return None


def relay_note(state: ClusterState) -> str | None:
    """Report a problem with replication from the ``replicate-from`` source.

    Only the primary's unit shows this note. Its pod agent does the replication, so no other unit
    sees sync errors.
    """
    is_primary = state.own_redis is not None and state.own_redis.is_primary
    return why_refused(state) if is_primary and follows(state) else None


def action_results(state: ClusterState, now_s: float) -> dict[str, str]:
    """Return the standby results of the ``status`` action."""
    if not is_read_only(state):
        return {}
    results, report = {"writes": "held"}, current_report(state)
    if follows(state):
        link = report.link if report else Link.DOWN
        results |= {"source": _source_name(state), "source-link": link.value}
    if follows(state) and report:
        if report.link is Link.UP and not (report.problem or report.failure):
            results["source-lag-bytes"] = str(report.lag_bytes)
        if report.in_sync_s:
            results["source-lag-seconds"] = str(max(0, int(now_s) - report.in_sync_s))
        results["source-problem"] = report.problem
        results["source-failed-command"] = report.failure
        results["source-warning"] = report.warning
    return {key: text for key, text in results.items() if text}
