# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backup and restore actions, schedules and statuses, with a fake job process."""

import json
import logging
import signal
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace
from ops import testing

import constants as c
import messages
from actions.backup_actions import RESULT_LIMIT_BYTES
from backups.listing import Listing
from backups.request import StoreSettings
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import Base, Flush, RecoveryWindow, Segment, Timeline
from core.parsers.schedule import Retention
from core.parsers.timestamps import parse_ms
from core.values.backups import JobState, Report, Work, name_at
from errors import JobError, WorkloadError
from tests.unit.support.juju import CHARM, MODEL, Juju, host
from tests.unit.support.stores import KEYS, NOW_S, S3, STORE, FakeJobs, done, failed, relate
from tests.unit.support.sweeps import sampled
from tests.unit.support.whole_charm import Deploy
from workload import backup_process
from workload.backup_process import JOB, latest_report, save_report
from workload.container import Workload

NAMES = ["2026-07-20T12:30:00Z", "2026-07-19T12:30:00Z"]


@pytest.fixture
def stored(juju: Juju) -> Juju:
    relate(juju, **S3, **KEYS)
    return juju


def app_status(juju: Juju) -> Any:
    return juju.update_status(0).app_status


def test_charm_requests_keys_from_integrator_and_waits(juju: Juju):
    relate(juju)
    after = juju.client_event(0, "created", STORE)
    assert after.app_status == testing.ActiveStatus(messages.STORE_AWAITED)
    asked = json.loads(juju.related[STORE].local_app_data["requested-secrets"])
    assert {"access-key", "secret-key"} <= set(asked)


def test_app_is_active_without_integrator_or_with_ready_one(juju: Juju):
    assert app_status(juju) == testing.ActiveStatus()
    relate(juju, **S3, **KEYS)
    assert app_status(juju) == testing.ActiveStatus()


@pytest.mark.parametrize(
    ("endpoint", "settings", "lacks"),
    [
        ("s3-credentials", S3, "bucket"),
        (
            "azure-credentials",
            {"container": "c", "storage-account": "a"},
            "container and storage-account",
        ),
        ("gcs-credentials", {"bucket": "b"}, "bucket"),
    ],
)
def test_app_is_blocked_only_once_integrator_has_finished_publishing(
    juju: Juju, endpoint, settings, lacks
):
    versioned = {"version": "1"}
    for published in (settings, KEYS, versioned, {**versioned, **settings}):
        relate(juju, endpoint, **published)
        assert app_status(juju) == testing.ActiveStatus(messages.STORE_AWAITED), published
    relate(juju, endpoint, **versioned, **KEYS)
    status = app_status(juju)
    assert status.name == "blocked" and f"set {lacks} on the integrator" in status.message
    relate(juju, endpoint, **versioned, **KEYS, **settings)
    assert app_status(juju) == testing.ActiveStatus()


def test_two_integrators_block_app(juju: Juju):
    relate(juju, **S3)
    relate(juju, "gcs-credentials", STORE + 1, bucket="b", **KEYS)
    assert app_status(juju) == testing.BlockedStatus(messages.MANY_STORES)


@pytest.mark.hooks
def test_backup_packages_are_imported_lazily():
    packages = {"object_storage", "obstore", "botocore", "cronsim"}
    lines = f"import sys, charm; print({packages} & {{*sys.modules}})"
    printed = subprocess.check_output([sys.executable, "-c", lines], cwd=Path(c.__file__).parent)
    assert printed == b"set()\n"


@pytest.fixture
def logged(caplog: pytest.LogCaptureFixture):
    """Return a function that lists the backup log records as (level, message)."""
    caplog.set_level(logging.INFO)
    return lambda: [
        (r.levelname, r.message) for r in caplog.records if r.name == "loop.backup_steps"
    ]


def alarm_in_s(juju: Juju, jobs: FakeJobs, number: int = 0) -> int | None:
    file = juju.path(number, c.REDIS, c.ALARM)
    return int(file.read_text()) - jobs.now_s if file.exists() and file.read_text() else None


NAME = name_at(NOW_S)
TRACEBACK = "Traceback (most recent call last):\nMemoryError"


def test_create_backup_runs_background_job(stored: Juju, jobs: FakeJobs, monkeypatch: Any, logged):
    monkeypatch.setenv("JUJU_CHARM_HTTP_PROXY", "http://proxy:3128")
    assert stored.action(1, "create-backup") == {"backup-id": NAME, "backup-status": "finished"}
    (request,) = jobs.started
    assert request.store == StoreSettings("s3", {**S3, **KEYS}, {"http": "http://proxy:3128"})
    assert (request.origin.unit, request.origin.revision) == ("redis-k8s/1", CHARM)
    assert stored.update_status(1).unit_status == testing.ActiveStatus()
    assert logged() == [
        ("INFO", f"Backup {NAME} started by create-backup"),
        ("INFO", f"Backup {NAME} finished: 7 bytes"),
    ]
    assert alarm_in_s(stored, jobs, 1) is None


def test_running_backup_shows_progress_and_is_polled(stored: Juju, jobs: FakeJobs):
    jobs.finish = None
    after = stored.run(1, lambda on, _: on.action("create-backup"))
    assert stored.context(1).action_results["backup-status"] == "running"
    assert after.unit_status == testing.MaintenanceStatus("Creating database backup...")
    assert alarm_in_s(stored, jobs, 1) == 10
    with pytest.raises(testing.ActionFailed, match=messages.JOB_RUNS):
        stored.action(1, "create-backup")
    save_report(replace(latest_report(Work.BACKUP), text="5 MB"))
    jobs.now_s += 600
    assert stored.update_status(1).unit_status == testing.MaintenanceStatus("5 MB")
    assert alarm_in_s(stored, jobs, 1) == 60


def test_failed_backup_fails_action_and_is_logged_once(stored: Juju, jobs: FakeJobs, logged):
    jobs.finish = lambda report: failed(report, "no such bucket")
    text = f"Backup {NAME} failed: no such bucket"
    with pytest.raises(testing.ActionFailed, match=text) as refusal:
        stored.action(1, "create-backup")
    assert refusal.value.state.unit_status == testing.ActiveStatus(text)
    assert stored.update_status(1).unit_status == testing.ActiveStatus(text)
    assert logged()[1:] == [("WARNING", text)]


def test_crashed_job_is_logged_once_with_output(stored: Juju, jobs: FakeJobs, logged):
    save_report(Report(Work.SCHEDULE, NAME, NOW_S))
    (backup_process.FOLDER / "job.log").write_text(TRACEBACK)
    text = f"Backup {NAME} failed: {messages.JOB_DIED}"
    for _ in range(2):
        assert stored.update_status(1).unit_status == testing.ActiveStatus(text)
    assert logged() == [("ERROR", f"{text}\n{TRACEBACK}")]


def test_backup_lost_with_pod_is_logged_by_new_pod(stored, jobs, logged):
    stored.path(1, c.REDIS, c.BACKUP_STATE).write_text(NAME)
    stored.update_status(1)
    recreate_pod()
    stored.update_status(1)
    assert logged() == [("WARNING", f"Backup {NAME} failed: it did not finish")]


def recreate_pod() -> None:
    for file in backup_process.FOLDER.iterdir():
        file.unlink()


RESTORE = Report(Work.RESTORE, "a.rdb", NOW_S)
NO_PEBBLE = RESTORE.failed("no Pebble", NOW_S)
RESTORED = "Backup a.rdb was restored"


def restore_status(phase: str, began_s: int = NOW_S, **more: str) -> str:
    """Return a restore status in the pod agent's format."""
    return json.dumps({"name": "a.rdb", "began-s": began_s, "phase": phase, **more})


@pytest.mark.parametrize(
    ("process", "status", "shown"),
    [
        (None, restore_status("fetching"), "Backup a.rdb was not restored: it did not finish"),
        (None, restore_status("restored"), RESTORED),
        (None, restore_status("loading"), messages.RESTORE_LOADS),
        (None, restore_status("restored", NOW_S - 25 * 3600), ""),
        (RESTORE, restore_status("loading"), messages.RESTORE_LOADS),
        (
            RESTORE,
            restore_status("failed", cause="no memory"),
            "Backup a.rdb was not restored: no memory",
        ),
        (RESTORE, "", f"Backup a.rdb was not restored: {messages.JOB_DIED}"),
        (NO_PEBBLE, restore_status("fetching"), NO_PEBBLE.text),
        (NO_PEBBLE, restore_status("restored"), RESTORED),
        # An earlier restore of the same backup.
        (NO_PEBBLE, restore_status("restored", NOW_S - 3600), NO_PEBBLE.text),
    ],
)
def test_restore_outcome_is_shown_after_job_process_dies(
    stored: Juju, jobs: FakeJobs, process, status, shown
):
    if process:
        save_report(replace(process, ended_s=NOW_S))
    stored.path(1, c.REDIS, c.RESTORE_STATE).write_text(status)
    for _ in range(2):
        assert stored.update_status(1).unit_status.message == shown


@pytest.mark.parametrize("then", ["time passes", "new pod", "later failure"])
def test_restored_status_is_temporary(stored, jobs, then):
    save_report(done(RESTORE))
    stored.path(0, c.REDIS, c.RESTORE_STATE).write_text(restore_status("restored"))
    assert stored.update_status(0).unit_status.message == RESTORED
    if then == "later failure":
        jobs.finish = lambda report: failed(report, "it is damaged")
        with pytest.raises(testing.ActionFailed) as refusal:
            stored.action(0, "restore", **{"backup-id": "b.rdb"})
        assert refusal.value.state.unit_status == testing.ActiveStatus()
        return
    if then == "new pod":
        recreate_pod()
    else:
        jobs.now_s += alarm_in_s(stored, jobs)
    assert stored.update_status(0).unit_status == testing.ActiveStatus()
    assert alarm_in_s(stored, jobs) is None


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_mistyped_backup_id_fails_the_action_and_leaves_no_status(stored, jobs, is_dry_run: bool):
    jobs.finish = lambda report: failed(report, messages.NO_SUCH_BACKUP)
    with pytest.raises(testing.ActionFailed, match=messages.NO_SUCH_BACKUP) as refusal:
        stored.action(0, "restore", **{"backup-id": "unknown", "dry-run": is_dry_run})
    assert refusal.value.state.unit_status == testing.ActiveStatus()
    assert stored.update_status(0).unit_status == testing.ActiveStatus()


def test_all_units_show_restore_loading_status(stored: Juju, jobs: FakeJobs):
    loads = testing.MaintenanceStatus(messages.RESTORE_LOADS)
    save_report(replace(RESTORE, state=JobState.LOADS))
    jobs.runs = True
    after = stored.update_status(0)
    assert after.unit_status == after.app_status == loads
    jobs.end(done)
    with pytest.MonkeyPatch.context() as other_pod:
        other_pod.setattr(backup_process, "FOLDER", backup_process.FOLDER / "other")
        assert stored.peers_changed(1, by=0).unit_status == loads
    assert stored.update_status(0).app_status == testing.ActiveStatus()
    recreate_pod()
    assert stored.peers_changed(1, by=0).unit_status == testing.ActiveStatus()


@pytest.mark.parametrize("action", ["create-backup", "list-backups"])
def test_actions_fail_without_valid_store(juju: Juju, jobs: FakeJobs, action: str):
    with pytest.raises(testing.ActionFailed, match="integrate s3-integrator"):
        juju.action(0, action)
    relate(juju, **S3)
    with pytest.raises(testing.ActionFailed, match=messages.STORE_AWAITED):
        juju.action(0, action)
    assert jobs.started == []


@pytest.fixture
def scheduled(stored: Juju, jobs: FakeJobs) -> Juju:
    """Return the application with a schedule that was due three minutes ago."""
    stored.config["backup-schedule"] = "0 2 * * *"
    return stored


def test_leader_starts_due_backup_in_any_hook(scheduled: Juju, jobs: FakeJobs):
    scheduled.config["backup-retention"] = "7, 30d"
    scheduled.update_status(1)
    assert (jobs.started, alarm_in_s(scheduled, jobs, 1)) == ([], None)
    # The job may yet find that the store has the backup, as it does for a new leader.
    assert scheduled.peers_changed(0, by=1).unit_status == testing.ActiveStatus()
    save_report(replace(latest_report(Work.BACKUP), text=messages.BACKUP_BEGINS))
    after = scheduled.update_status(0)
    assert after.unit_status == testing.MaintenanceStatus(messages.BACKUP_BEGINS)
    (request,) = jobs.started
    assert (request.work, request.name) == (Work.SCHEDULE, NAME)
    assert name_at(request.due_s) == "2026-07-20T02:00:00Z"
    assert request.retention == Retention(7, 30)


@pytest.mark.parametrize(
    ("cron", "fails", "again"),
    [
        ("0 2 * * *", False, "2026-07-21T02:00:00Z"),
        ("0 2 * * *", True, "2026-07-20T03:03:04Z"),
        ("*/2 * * * *", False, "2026-07-20T02:04:00Z"),
        ("*/2 * * * *", True, "2026-07-20T02:04:00Z"),
    ],
)
def test_wake_up_is_scheduled_for_next_backup(scheduled: Juju, jobs: FakeJobs, cron, fails, again):
    scheduled.config["backup-schedule"] = cron
    scheduled.update_status(0)
    jobs.end((lambda report: failed(report, "no")) if fails else None)
    scheduled.update_status(0)
    jobs.now_s += alarm_in_s(scheduled, jobs) - 1
    scheduled.update_status(0)
    jobs.now_s += 1
    scheduled.update_status(0)
    assert [request.name for request in jobs.started] == [NAME, again]


def test_action_waits_for_check_of_store(scheduled: Juju, jobs: FakeJobs):
    scheduled.update_status(0)
    assert scheduled.action(0, "create-backup")["backup-status"] == "finished"
    assert [each.work for each in jobs.started] == [Work.SCHEDULE, Work.BACKUP]


def test_former_leader_cancels_scheduled_wake_up(scheduled: Juju, jobs: FakeJobs):
    scheduled.update_status(0)
    jobs.end()
    scheduled.leader = 1
    scheduled.update_status(0)
    assert alarm_in_s(scheduled, jobs) is None


def test_due_backup_waits_for_running_redis(scheduled: Juju, jobs: FakeJobs):
    for number in range(3):
        scheduled.cluster.kill(host(number), c.REDIS)
    scheduled.update_status(0)
    assert (jobs.started, alarm_in_s(scheduled, jobs)) == ([], 26)


def test_backup_missed_without_store_is_logged_once_and_caught_up(juju, jobs, logged):
    juju.config["backup-schedule"] = "0 2 * * *"
    for _ in range(2):
        assert app_status(juju) == testing.BlockedStatus(messages.NO_STORE)
    assert logged() == [("WARNING", f"Backup {NAME} failed: {messages.NO_STORE}")]
    relate(juju)
    juju.update_status(0)
    assert jobs.started == []
    relate(juju, **S3, **KEYS)
    juju.update_status(0)
    assert len(jobs.started) == 1


COLLECTOR = 41


def backup_metrics(juju: Juju) -> dict[str, str]:
    """Return the backup metrics that the leader publishes as recording rules."""
    juju.update_status(juju.leader)
    rules = json.loads(juju.related[COLLECTOR].local_app_data["alert_rules"])["groups"][-1][
        "rules"
    ]
    return {r["record"]: r["expr"][7:-1] for r in rules if "backup" in r["record"]}


def test_backup_metrics_survive_pod_and_leader_changes(stored: Juju, jobs: FakeJobs):
    relate(stored, c.METRICS_RELATION, COLLECTOR)
    assert backup_metrics(stored) == {"redis_last_backup_failed": "0"}
    stored.action(1, "create-backup")
    recreate_pod()
    good = {
        "redis_last_backup_failed": "0",
        "redis_last_backup_timestamp_seconds": str(NOW_S),
        "redis_last_backup_size_bytes": "7",
    }
    assert backup_metrics(stored) == good
    jobs.now_s += 60
    jobs.finish = lambda report: failed(report, "no")
    with pytest.raises(testing.ActionFailed):
        stored.action(0, "create-backup")
    stored.update_status(0)
    recreate_pod()
    stored.unit_data[1], stored.leader = {}, 2
    assert backup_metrics(stored) == {**good, "redis_last_backup_failed": "1"}
    stored.config["backup-schedule"] = "@daily"
    due = backup_metrics(stored)["redis_next_backup_timestamp_seconds"]
    assert name_at(int(due)) == "2026-07-21T00:00:00Z"
    later = name_at(jobs.now_s + 1)
    jobs.end(lambda report: done(replace(report, stored=later)))
    assert backup_metrics(stored)["redis_last_backup_failed"] == "0"


RETIRED, *AGE_KEYS = ["AGE-SECRET-KEY-1" + letter * 58 for letter in "RAB"]


def set_backup_key(juju: Juju, content: str, **grants: Any) -> None:
    secret = testing.Secret({"key": content}, **grants)
    juju.client_secrets = (secret,)
    juju.config["backup-key"] = secret.id


def test_backup_keys_are_passed_to_job(stored: Juju, jobs: FakeJobs):
    stored.action(1, "create-backup")
    set_backup_key(stored, "# created: today\n# {}\n{}\n{}\n".format(RETIRED, *AGE_KEYS))
    stored.action(1, "create-backup")
    assert [request.keys for request in jobs.started] == ["", "\n".join(AGE_KEYS)]


def test_invalid_or_missing_backup_key_prevents_backup(stored: Juju, jobs: FakeJobs):
    set_backup_key(stored, "a password")
    assert app_status(stored) == testing.BlockedStatus(messages.NO_KEY)
    with pytest.raises(testing.ActionFailed, match=messages.NO_KEY):
        stored.action(1, "create-backup")
    stored.client_secrets = ()
    text = messages.SECRET_NOT_THERE.format(option="backup-key")
    assert app_status(stored) == testing.BlockedStatus(text)
    with pytest.raises(testing.ActionFailed, match=text):
        stored.action(1, "create-backup")
    assert jobs.started == []


def test_cancel_fails_without_running_job(juju: Juju):
    with pytest.raises(testing.ActionFailed, match=messages.NO_JOB):
        juju.action(0, "cancel-backup")


@pytest.mark.parametrize(
    ("state", "is_late"),
    [
        (JobState.CANCELLED, False),
        # The job is blocked on the object store.
        (JobState.RUNS, False),
        (JobState.LOADS, True),
        (JobState.DONE, True),
    ],
)
def test_cancel_kills_job_unless_too_late(stored, jobs, monkeypatch, state, is_late):
    sent = []
    monkeypatch.setattr(JOB, "send_signal", lambda by: sent.append(by) or True)
    jobs.finish = None
    save_report(replace(RESTORE, state=state))
    with pytest.raises(testing.ActionFailed, match="Too late") if is_late else nullcontext():
        stored.action(0, "cancel-backup")
    assert (signal.SIGKILL in sent) != is_late
    assert (latest_report(Work.RESTORE).state is JobState.CANCELLED) != is_late


def test_numeric_store_settings_stay_strings(juju: Juju, jobs: FakeJobs):
    info = {"bucket": "2026", "path": "1.10", "access-key": "true", "secret-key": "12345678"}
    relate(juju, **info)
    juju.action(0, "create-backup")
    assert jobs.started[0].store.info == info


OWN = Manifest("redis-k8s", MODEL, backup_id=NAMES[0], bytes=48_200_000, keys=120433)


def stub_listing(monkeypatch: pytest.MonkeyPatch, *manifests: Manifest, periods=()) -> None:
    printed = Listing(manifests, periods).encode()
    monkeypatch.setattr(JOB, "ask", lambda *_: (printed, []))


def test_list_backups_prints_table_or_json(stored: Juju, monkeypatch: Any):
    other = Manifest("shop", "prod", backup_id=NAMES[1], bytes=90, keys=0)
    stub_listing(monkeypatch, OWN, other, Manifest(backup_id="damaged"))
    assert stored.action(2, "list-backups")["backups"].splitlines() == [
        "backup-id            | backup-status | application | size    | keys",
        "-------------------------------------------------------------------",
        "2026-07-20T12:30:00Z | finished      | redis-k8s   | 48.2 MB | 120433",
        "2026-07-19T12:30:00Z | finished      | prod.shop   | 90 B    | 0",
        "damaged              | finished",
    ]
    as_json = json.loads(stored.action(2, "list-backups", output="json")["backups"])
    assert [each.pop("backup-status") for each in as_json] == ["finished"] * 3
    assert as_json == [
        {"backup-id": NAMES[0], "application": "redis-k8s", "size": 48_200_000, "keys": 120433},
        {"backup-id": NAMES[1], "application": "shop", "model": "prod", "size": 90, "keys": 0},
        {"backup-id": "damaged"},
    ]
    stub_listing(monkeypatch)
    assert stored.action(2, "list-backups") == {"backups": "No backups found."}


@pytest.mark.parametrize("output", ["table", "json"])
@pytest.mark.parametrize("count", sampled([1000, 1900, 9000], {1000, 1900}))
def test_long_backup_list_fits_action_result(stored, monkeypatch, output, count):
    stub_listing(monkeypatch, *[OWN] * count)
    results = stored.action(2, "list-backups", output=output)
    text = results["backups"]
    assert len(text) <= RESULT_LIMIT_BYTES
    assert (text.count("finished") == count) == (count < 9000)
    assert ("warning" in results) == (text.count("120433") < count) == (count > 1000)


def period(
    name: str, from_s: int, until_s: int, *flushes: Flush, model: str = MODEL
) -> RecoveryWindow:
    timeline = Timeline(name, "redis-k8s", model, model, 0, 0, 0, flushes=flushes)
    base = Base("base", "id", 0, (NOW_S + from_s) * 1000, model)
    return RecoveryWindow(timeline, (base,), Segment(name, 0, 1, (NOW_S + until_s) * 1000, "id"))


FLUSH = Flush("FLUSHALL", 1, NOW_S * 1000 + 1250)


def test_list_backups_shows_windows_gaps_and_flushes(
    stored: Juju, jobs: FakeJobs, monkeypatch: Any
):
    periods = [period("one", 0, 2, FLUSH), period("two", 4, 5), period("far", 1, 3, model="prod")]
    stub_listing(monkeypatch, OWN, periods=periods)
    results = stored.action(2, "list-backups")
    assert results["periods"].splitlines()[2:] == [
        "2026-07-20T02:03:08.000Z | 2026-07-20T02:03:09.000Z | two      | redis-k8s",
        "2026-07-20T02:03:06.000Z | 2026-07-20T02:03:08.000Z | hole     | redis-k8s",
        "2026-07-20T02:03:05.000Z | 2026-07-20T02:03:07.000Z | far      | prod.redis-k8s",
        "2026-07-20T02:03:04.000Z | 2026-07-20T02:03:06.000Z | one      | redis-k8s",
    ]
    assert results["flushes"].splitlines()[::2] == [
        "restore-to-time          | before   | timeline | application",
        "2026-07-20T02:03:05.250Z | FLUSHALL | one      | redis-k8s",
    ]
    as_json = stored.action(2, "list-backups", output="json")
    listed = json.loads(as_json["periods"])
    assert [each["restorable"] for each in listed] == [True, False, True, True]
    assert (listed[2]["timeline"], listed[2]["model"]) == ("far", "prod")
    (flush,) = json.loads(as_json["flushes"])
    stored.action(0, "restore", **{"restore-to-time": flush["restore-to-time"]})
    assert parse_ms(jobs.started[0].to_time) == FLUSH.time_ms


def test_long_flush_list_is_truncated(stored: Juju, monkeypatch: Any):
    stub_listing(monkeypatch, periods=[period("t" * 100, 0, 2, *[FLUSH] * 1000, model="m" * 63)])
    results = stored.action(2, "list-backups", output="json")
    assert len(results["flushes"]) <= RESULT_LIMIT_BYTES
    assert results["warning"] == "only 300 of 1000 flushes are listed"


@pytest.mark.parametrize(
    ("typed", "expected"),
    [("2026-07-20 14:30:00+02:00", "2026-07-20T12:30:00.000Z"), (" Latest\n", "latest")],
)
def test_restore_accepts_target_time(stored: Juju, jobs: FakeJobs, typed: str, expected: str):
    results = stored.action(0, "restore", **{"restore-to-time": typed, "timeline": " one "})
    (request,) = jobs.started
    assert (request.to_time, request.timeline, request.restores) == (expected, "one", "")
    assert results == {"restore": f"initiated for {expected}", "saved-as": NAME}
    target = "The latest point in time" if expected == "latest" else f"Point in time {expected}"
    assert stored.update_status(0).unit_status.message == f"{target} was restored"


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({}, messages.NOTHING_TO_RESTORE),
        ({"backup-id": " "}, messages.NOTHING_TO_RESTORE),
        ({"restore-to-time": "yesterday"}, messages.BAD_TIME),
        ({"restore-to-time": "", "backup-id": NAMES[0]}, messages.BAD_TIME),
        ({"timeline": "one", "backup-id": NAMES[0]}, messages.TIMELINE_ALONE),
    ],
)
def test_restore_rejects_missing_or_ambiguous_target(stored: Juju, jobs: FakeJobs, params, text):
    with pytest.raises(testing.ActionFailed) as refusal:
        stored.action(0, "restore", **params)
    assert (refusal.value.message, jobs.started) == (text, [])


def test_restore_warns_about_backup_of_other_application(stored: Juju, jobs: FakeJobs, logged):
    jobs.finish = lambda report: done(replace(report, warning="it is of shop"))
    assert stored.action(0, "restore", **{"backup-id": "a.rdb"})["warning"] == "it is of shop"
    assert stored.update_status(0).unit_status.message == f"{RESTORED}; it is of shop"
    assert logged()[-1] == ("WARNING", f"{RESTORED}; it is of shop")


def test_list_backups_fails_on_store_error(stored: Juju, monkeypatch: Any):
    monkeypatch.setattr(JOB, "ask", Mock(side_effect=JobError("http://store:9000: AccessDenied")))
    with pytest.raises(testing.ActionFailed, match="AccessDenied"):
        stored.action(0, "list-backups")


def test_restore_runs_on_leader_and_keeps_primary(stored: Juju, jobs: FakeJobs):
    with pytest.raises(testing.ActionFailed, match=messages.NOT_ON_LEADER):
        stored.action(1, "restore", **{"backup-id": NAMES[0]})
    results = stored.action(0, "restore", **{"backup-id": NAMES[0]})
    (request,) = jobs.started
    assert results == {"restore": f"initiated for {NAMES[0]}", "saved-as": NAME}
    assert (request.work, request.name) == (Work.RESTORE, NAMES[0])
    assert stored.cluster.primary == host(0)


def test_single_unit_can_restore(deploy: Deploy, jobs: FakeJobs):
    juju = deploy(1).form()
    relate(juju, **S3, **KEYS)
    juju.action(0, "restore", **{"backup-id": NAMES[0]})
    assert len(jobs.started) == 1


def test_skip_backup_omits_pre_restore_backup(stored: Juju, jobs: FakeJobs):
    results = stored.action(0, "restore", **{"backup-id": NAMES[0], "skip-backup": True})
    assert (results["saved-as"], jobs.started[0].saves) == ("none", False)


def test_restore_is_rejected_during_refresh(stored: Juju, jobs: FakeJobs):
    stored.charms[0] = "newer"
    stored.update_status(0)
    with pytest.raises(testing.ActionFailed, match="not restored: a refresh is in progress"):
        stored.action(0, "restore", **{"backup-id": NAMES[0]})
    assert jobs.started == []


def test_dry_run_reports_figures_and_saves_nothing(stored: Juju, jobs: FakeJobs):
    jobs.finish = lambda report: replace(report, keys=12, data_bytes=3400).done(NOW_S + 2.5)

    results = stored.action(0, "restore", **{"backup-id": "a.rdb", "dry-run": True})

    figures = {"keys": "12", "size": "3400", "duration": "2.5"}
    assert results == {"dry-run": "passed for a.rdb", **figures}
    assert (jobs.started[0].is_dry_run, jobs.started[0].saves) == (True, False)
    shown = "Dry run of backup a.rdb passed: 12 keys, 3.4 kB, in 2 s"
    assert stored.update_status(0).unit_status == testing.ActiveStatus(shown)


def test_running_dry_run_reports_no_result(stored: Juju, jobs: FakeJobs):
    jobs.finish = None

    results = stored.action(0, "restore", **{"backup-id": "a.rdb", "dry-run": True})

    assert list(results) == ["dry-run"] and results["dry-run"].startswith("running")
    assert stored.update_status(0).unit_status.message.startswith("Dry run, no data changes")


def test_rare_flush_is_listed_among_routine_flushes(stored: Juju, monkeypatch: Any):
    routine = [Flush("FLUSHDB", 2, FLUSH.time_ms + n, database=5) for n in range(1, 700)]
    accident = replace(FLUSH, command="FLUSHDB", database=0)
    stub_listing(monkeypatch, periods=[period("t", 0, 2, accident, *routine)])

    table = stored.action(2, "list-backups")["flushes"].splitlines()

    assert table[0].endswith("| application | database")
    assert table[-1] == "2026-07-20T02:03:05.250Z | FLUSHDB | t        | redis-k8s   | 0"


def test_undeletable_state_file_does_not_stop_scheduled_backup(scheduled, jobs, monkeypatch):
    scheduled.path(0, c.REDIS, c.BACKUP_STATE).write_text(NAMES[1])
    monkeypatch.setattr(Workload, "remove", Mock(side_effect=WorkloadError("read-only")))

    scheduled.update_status(0)

    assert [each.work for each in jobs.started] == [Work.SCHEDULE]
