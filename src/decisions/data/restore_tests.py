# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When a restore test is due, and how its result is recorded and shown.

``decisions.data.backups`` starts the tests, and gives backups priority over them.
"""

import math
from collections.abc import Iterator

import constants as c
import messages
from core.parsers import schedule
from core.state import ClusterState
from core.steps import LeaderStep, SetAppData, Step
from core.values.backups import RETRY_S
from core.values.base import Hidden
from core.values.restore_tests import RestoreTest
from decisions.sizes import disk_space
from decisions.upgrades import upgrade


class StartRestoreTest(LeaderStep):
    reserved_bytes: int
    """The disk space that the test must leave free for Redis."""


class StopRestoreTest(Step):
    """Kill the running restore test without recording a result."""


class LogRestoreTest(Step):
    """Log a test's result and output, then delete both from the pod."""

    result: Hidden[RestoreTest]


def schedule_of(state: ClusterState) -> str:
    return state.config.accepted.get("backup-verify-schedule", "")


def record_steps(state: ClusterState) -> Iterator[Step]:
    """Store and log the result of a finished restore test.

    If ``backup-verify-schedule`` is unset, stop any running test and clear the stored result.
    """
    view, is_on = state.restore_tests, bool(schedule_of(state))
    if view.runs and not (is_on and state.is_active_leader):
        yield StopRestoreTest()
    if state.is_active_leader:
        if is_on != bool(view.enabled_s):
            since = str(int(state.backups.now_s)) if is_on else ""
            yield SetAppData(c.RESTORE_TESTS_SINCE_KEY, since)
        latest = (view.ended or view.latest) if is_on else None
        if latest != view.latest:
            yield SetAppData(c.RESTORE_TEST_KEY, latest.encode() if latest else "")
    if view.ended:
        yield LogRestoreTest(view.ended)


def _due_s(state: ClusterState) -> int:
    view = state.restore_tests
    if view.latest is None:
        return view.enabled_s
    return schedule.next_due_s(schedule_of(state), view.latest.began_s)


def next_start_s(state: ClusterState) -> float:
    """Return the Unix time of this unit's next restore test, or infinity if none is scheduled."""
    view, latest = state.backups, state.restore_tests.latest
    if not (state.is_active_leader and schedule_of(state) and view.is_store_usable):
        return math.inf
    if latest is None or latest.has_passed:
        return _due_s(state)
    backup = view.latest_backup
    if backup and backup.stored == backup.name and backup.began_s > latest.began_s:
        return backup.began_s
    return min(_due_s(state), latest.began_s + latest.duration_s + RETRY_S)


def due_test(state: ClusterState) -> Step | None:
    view = state.restore_tests
    if view.runs or view.ended or state.backups.now_s < next_start_s(state):
        return None
    # The test loads the backup with this unit's Redis version, which during a refresh may be too
    # old to read it.
    if state.own_redis is None or upgrade.hosts_not_refreshed(state):
        return None
    return StartRestoreTest(disk_space.rewrite_bytes(state.own_redis))


def note(state: ClusterState) -> str | None:
    latest = state.restore_tests.latest
    if latest is None or latest.has_passed:
        return None
    return messages.RESTORE_TEST_NOTE.format(outcome=latest.outcome, reason=latest.reason)


def action_results(state: ClusterState) -> dict[str, str]:
    if not schedule_of(state):
        return {}
    latest = state.restore_tests.latest
    return {"restore-test": latest.text if latest else "no result yet"}


def facts(state: ClusterState) -> Iterator[tuple[str, float]]:
    """Yield the restore test metrics.

    They include the next due time, so Prometheus can detect an overdue test even if no hook runs.
    """
    view = state.restore_tests
    if not (schedule_of(state) and view.enabled_s):
        return
    yield "redis_next_restore_test_timestamp_seconds", _due_s(state)
    if view.latest:
        yield "redis_last_restore_test_passed", int(view.latest.has_passed)
        yield "redis_last_restore_test_timestamp_seconds", int(view.latest.began_s)
        if view.latest.has_passed:
            yield "redis_last_restore_test_duration_seconds", view.latest.duration_s
