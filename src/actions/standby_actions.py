# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions that turn the application into a standby and promote it."""

import logging
import time

import ops

import constants as c
import messages
from context.hook import Hook
from core.state import ClusterState
from core.steps import SetAppData
from core.triggers import Routine
from core.values.backups import Work
from core.values.base import replace
from core.values.standby import SourceFence, SourceReport, StandbyPromotion
from decisions.data import standby
from errors import ActionError, RefusedError
from loop.reconciler import execute, reconcile
from relations import object_stores

logger = logging.getLogger(__name__)

CHECK_LIMIT_S = 30.0
"""How long the ``follow`` action waits for the pod agent to check the replication source."""

_FENCE_MESSAGES = {
    SourceFence.NONE: messages.SOURCE_NOT_FENCED,
    SourceFence.SELF_FENCED: messages.SOURCE_SELF_FENCED,
    SourceFence.GUARDED: messages.SOURCE_GUARDED,
    SourceFence.PAUSED: messages.SOURCE_PAUSED,
    SourceFence.PARTLY_GUARDED: messages.SOURCE_PARTLY_GUARDED,
    SourceFence.QUIET: messages.SOURCE_QUIET,
}


def follow(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state = reconcile(hook, Routine())
    try:
        return _follow(hook, event, state)
    except ActionError:
        if standby.was_promoted(state) and state.standby.order:
            # This application is a promoted standby. It monitors its former source for writes
            # only while the old replication request is in the peer databag. ``_check_source``
            # removed that request, so put it back.
            execute(hook, SetAppData(c.ORDER_KEY, state.standby.order.encode()), state)
            reconcile(hook, Routine())
        raise


def _follow(hook: Hook, event: ops.ActionEvent, state: ClusterState) -> dict[str, str]:
    replaces_data = bool(event.params.get("replace-data"))
    state, report = _check_source(hook, state)
    if reason := standby.why_not_now(state):
        raise ActionError(messages.NOT_FOLLOWING_NOW.format(reason=reason))
    has_data = standby.has_data(standby.primary_view(state))
    if has_data and not replaces_data:
        raise ActionError(messages.NEEDS_CONSENT)
    saves = has_data and bool(hook.stores) and not event.params.get("skip-backup")
    if saves:
        # Fail now if the backup store is misconfigured, before Redis is made read-only.
        object_stores.request(hook, Work.BACKUP)
    for step in standby.begin_steps(state, report, replaces_data, saves):
        execute(hook, step, state)
    reconcile(hook, Routine())
    assert state.standby.source
    results = {"source": state.standby.source.name, "saves-first": "yes" if saves else "no"}
    return results | ({"warning": report.warning} if report.warning else {})


def _check_source(hook: Hook, state: ClusterState) -> tuple[ClusterState, SourceReport]:
    """Wait until the pod agent has checked the replication source (another Redis deployment).

    Raises ActionError if the check fails or times out.
    """
    if not state.standby.secret:
        raise ActionError(messages.NO_SOURCE)
    if state.standby.order and not standby.current_order(state):
        # The peer databag still has a replication request that no longer applies. Remove the
        # request, so that the pod agent checks the source as if it were newly configured.
        execute(hook, SetAppData(c.ORDER_KEY, ""), state)
        state = reconcile(hook, Routine())
    deadline_s = time.monotonic() + CHECK_LIMIT_S
    while not (state.standby.problem or standby.current_report(state)):
        if time.monotonic() > deadline_s:
            raise ActionError(messages.NOT_CHECKED)
        time.sleep(c.PASS_PAUSE_S)
        view = replace(state.standby, report=hook.redis_agent.source_report())
        state = replace(state, standby=view)
    report = standby.current_report(state)
    is_confirmable = report and report.has_diverged and not state.standby.problem
    if (refusal := standby.why_refused(state)) and not is_confirmable:
        raise ActionError(refusal)
    assert report
    return state, report


def promote_to_primary(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    is_forced, state = bool(event.params.get("force")), reconcile(hook, Routine())
    if not standby.is_read_only(state):
        raise ActionError(messages.SERVES_ALREADY)
    if not (is_forced or standby.follows(state)):
        raise ActionError(messages.NEEDS_FORCE)
    try:
        promotion = hook.any_agent(state).promote_standby(is_forced)
    except RefusedError as e:
        text = messages.STANDBY_NOT_PROMOTED.format(reason=state.with_unit_names(str(e)))
        logger.warning("%s", text)
        raise ActionError(text) from e
    # A promotion must increase the standby epoch, but the primary may report an outdated one.
    epoch = max(promotion.standby_epoch, standby.epoch(state) + 1)
    execute(hook, SetAppData(c.STANDBY_EPOCH_KEY, str(epoch)), state)
    results = _results(state, promotion)
    logger.info("Promoted in standby epoch %d: %s", epoch, results)
    reconcile(hook, Routine())
    return results


def _results(before: ClusterState, promotion: StandbyPromotion) -> dict[str, str]:
    results = {
        "primary": before.unit(before.agreed_primary),
        "source": _FENCE_MESSAGES[promotion.fence],
    }
    if not promotion.accepts_writes:
        results["warning"] = messages.NOT_SERVING_YET
    return results | _lost(before, promotion) if standby.follows(before) else results


def _lost(before: ClusterState, promotion: StandbyPromotion) -> dict[str, str]:
    """Describe the writes that the promotion may have lost.

    The result is "nothing" only if the standby caught up and the source refuses all writes.
    """
    if not promotion.skipped:
        if promotion.fence.stops_all_writes:
            return {"lost": "nothing"}
        return {"lost": messages.LOST_UNFENCED.format(time=_utc(promotion.checked_s))}
    report = before.standby.report
    if report is None or report.standby_epoch != standby.epoch(before):
        return {"lost": messages.LOST_UNKNOWN.format(reason=promotion.skipped)}
    if report.failure:
        return {"lost": messages.LOST_BY_FAILURE.format(cause=report.failure)}
    if not report.in_sync_s:
        return {"lost": messages.LOST_UNKNOWN.format(reason=promotion.skipped)}
    return {
        "lost": messages.LOST_SINCE.format(time=_utc(report.in_sync_s), reason=promotion.skipped),
        "last-write-age-seconds": str(max(0, int(time.time()) - report.in_sync_s)),
    }


def _utc(time_s: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time_s))
