# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What hooks do for continuous backup: keep the recorder on the leader, and make its bases."""

import logging
from dataclasses import replace

import constants as c
from backups import backup_jobs, backup_storage, job, recorder_process
from backups.backup_storage import StoreAwaitedError
from core import schedule
from core.backups import JobState, Work
from core.state import ClusterState
from decisions import backup_progress
from errors import AdapterError, WorkloadError
from model.hook import Hook

logger = logging.getLogger(__name__)

BASE_RETRY_S = 60.0


def _records(state: ClusterState) -> bool:
    leads = state.has_peer_relation and state.is_leader and not state.is_leaving
    return leads and state.config.continuous_backup


def keep_recorder(hook: Hook, state: ClusterState) -> None:
    """Have the recorder run with the present settings, or not at all."""
    if not _records(state):
        if recorder_process.was_wanted():
            _end(hook)
        return
    recorder_process.mark_wanted(True)
    _log_output()
    _begin_lag_metric(hook, state)
    try:
        request = backup_storage.request(hook, Work.BASE)
    except StoreAwaitedError:
        # Juju may only have failed to answer, and one that runs has the keys.
        return
    except AdapterError:
        # The status shows why.
        recorder_process.stop()
        return
    if recorder_process.keep(request.encode()):
        logger.info("Continuous backup started on this unit")


def _begin_lag_metric(hook: Hook, state: ClusterState) -> None:
    """The lag counts from now on, until the recorder knows better; also if it never does."""
    try:
        if not hook.redis.exists(c.STORED_UNTIL):
            hook.redis_agent.set_stored_until(int(state.backups.now_s * 1000))
    except WorkloadError as e:
        logger.debug("The metric of continuous backup begins in a later hook: %s", e)


def _end(hook: Hook) -> None:
    # First, or it would write the metric again.
    recorder_process.stop()
    _log_output()
    try:
        hook.redis.remove(c.STORED_UNTIL)
    except WorkloadError as e:
        logger.debug("The metric of continuous backup ends in a later hook: %s", e)
        return
    recorder_process.mark_wanted(False)
    logger.info("Continuous backup stopped on this unit")


def _log_output() -> None:
    output = recorder_process.take_output()
    if "Traceback (most recent call last)" in output:
        logger.error("Continuous backup: %s", output)
        return
    for line in output.splitlines():
        level, _, text = line.partition(" ")
        if level == "INFO":
            logger.info("Continuous backup: %s", text)
        else:
            logger.warning("Continuous backup: %s", line.removeprefix("WARNING "))


def start_base(hook: Hook, state: ClusterState) -> bool:
    """Start a full backup if the timeline has none; return whether it did.

    The recorder wakes the charm again and again until there is one.
    """
    lacks_base_s = recorder_process.report().lacks_base_s if _records(state) else None
    if lacks_base_s is None:
        return False
    is_busy = job.runs() or not all(each.is_logged for each in job.reports())
    if is_busy or backup_progress.loading(state) or not backup_jobs.has_source(state):
        return False
    now_s = backup_storage.now_s()
    if latest := job.latest(Work.BACKUP):
        has_failed = latest.work is Work.BASE and latest.state is not JobState.DONE
        # The recorder has to look again after each backup.
        if lacks_base_s < latest.ended_s + (BASE_RETRY_S if has_failed else 0):
            return False
    try:
        request = backup_storage.request(hook, Work.BASE)
    except AdapterError:
        # The status shows why.
        return False
    retention = schedule.parse_retention(state.config.accepted["backup-retention"])
    assert retention is not None, "the option is checked"
    backup_jobs.start(hook, replace(request, began_s=now_s, retention=retention))
    return True
