# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Scheduling of restore tests and reporting of their results."""

import json

import pytest
from msgspec.structs import replace

import constants as c
import messages
from backups.listing import Listing
from backups.request import JobRequest
from core.values.backups import name_at, time_of
from core.values.restore_tests import Outcome, RestoreTest
from tests.unit.support.juju import MODEL, Juju
from tests.unit.support.stores import KEYS, NOW_S, S3, FakeJobs, relate
from workload import backup_process
from workload.backup_process import JOB, TESTER

OPTION, BACKUP, NEXT = "backup-verify-schedule", "2026-07-19T02:00:00Z", "2026-07-21T01:00:00Z"
PASSED = RestoreTest("redis-k8s", MODEL, NOW_S, Outcome.PASSED, BACKUP, 2.5, 12, 3400)
DETAILS = f"backup {BACKUP}: 12 keys, 3.4 kB, in 2.5 s"
COLLECTOR = 41


class FakeTester:
    def __init__(self, monkeypatch: pytest.MonkeyPatch):
        self.started: list[JobRequest] = []
        self.runs = False
        monkeypatch.setattr(TESTER, "start", self._start)
        monkeypatch.setattr(TESTER, "runs", lambda: self.runs)
        monkeypatch.setattr(TESTER, "send_signal", lambda _: setattr(self, "runs", False))

    def _start(self, request: str) -> None:
        self.started.append(JobRequest.decode(request))
        self.runs = True

    def end(self, outcome: Outcome, reason: str = "") -> None:
        result = replace(PASSED, began_s=self.started[-1].began_s, outcome=outcome, reason=reason)
        backup_process.save_restore_test(result)
        self.runs = False


@pytest.fixture
def tester(juju: Juju, jobs: FakeJobs, monkeypatch: pytest.MonkeyPatch) -> FakeTester:
    """Set the schedule, which starts the first restore test."""
    made = FakeTester(monkeypatch)
    relate(juju, **S3, **KEYS)
    juju.config[OPTION] = "0 1 * * *"
    juju.update_status(0)
    assert [each.is_dry_run for each in made.started] == [True]
    return made


def restore_metrics(juju: Juju) -> dict[str, float]:
    relate(juju, c.METRICS_RELATION, COLLECTOR)
    juju.update_status(juju.leader)
    rules = json.loads(juju.related[COLLECTOR].local_app_data["alert_rules"])["groups"][-1][
        "rules"
    ]
    return {r["record"]: float(r["expr"][7:-1]) for r in rules if "restore" in r["record"]}


@pytest.mark.parametrize("outcome", Outcome)
def test_scheduled_wake_up_starts_next_restore_test_or_retry(juju, jobs, tester, outcome):
    tester.end(outcome)
    juju.update_status(0)
    alarm_s = int(juju.path(0, c.REDIS, c.ALARM).read_text())
    assert name_at(alarm_s) == (NEXT if outcome is Outcome.PASSED else "2026-07-20T03:03:07Z")
    for now_s in (alarm_s - 1, alarm_s):
        jobs.now_s = now_s
        juju.update_status(0)
    assert [each.began_s for each in tester.started] == [NOW_S, alarm_s]


def test_result_survives_leader_change_until_option_is_cleared(juju, tester):
    assert restore_metrics(juju) == {"redis_next_restore_test_timestamp_seconds": NOW_S}
    tester.end(Outcome.PASSED)
    assert juju.update_status(0).app_status.message == ""
    juju.leader = 1
    assert restore_metrics(juju) == {
        "redis_next_restore_test_timestamp_seconds": time_of(NEXT),
        "redis_last_restore_test_passed": 1,
        "redis_last_restore_test_timestamp_seconds": NOW_S,
        "redis_last_restore_test_duration_seconds": 2.5,
    }
    shown = juju.action(2, "status")["restore-test"]
    assert shown == f"Restore test passed at {name_at(NOW_S)}: {DETAILS}"
    juju.config[OPTION] = ""
    assert restore_metrics(juju) == {}
    assert len(tester.started) == 1


@pytest.mark.parametrize("outcome", [Outcome.FAILED, Outcome.SKIPPED])
def test_failure_is_shown_and_retried_after_backup(juju, jobs, tester, caplog, outcome):
    tester.end(outcome, "why")
    text = f"Restore test {outcome.value} at {name_at(NOW_S)}: backup {BACKUP}: why"
    note = f"Restore test {outcome.value}, see the status action: why"
    assert juju.update_status(0).app_status.message == note
    assert juju.action(0, "status")["restore-test"] == text
    assert restore_metrics(juju)["redis_last_restore_test_passed"] == 0
    assert [r.levelname for r in caplog.records if r.message == text] == ["WARNING"]
    jobs.now_s += 60
    juju.action(0, "create-backup")
    assert tester.runs
    tester.end(outcome)
    juju.update_status(0)
    assert not tester.runs


def test_killed_process_counts_as_failure(juju, tester):
    assert int(juju.path(0, c.REDIS, c.ALARM).read_text()) <= NOW_S + 60
    tester.runs = False
    assert messages.JOB_DIED in juju.update_status(0).app_status.message


@pytest.mark.parametrize("job", ["schedule", "create-backup", "restore"])
def test_backup_job_preempts_restore_test(juju, jobs, tester, job):
    ends, jobs.finish = jobs.finish, None
    if job == "schedule":
        juju.config["backup-schedule"] = "0 2 * * *"
    else:
        juju.action(0, job, **({"backup-id": BACKUP} if job == "restore" else {}))
    juju.update_status(0)
    assert (jobs.runs, tester.runs) == (True, False)
    jobs.end(ends)
    assert juju.update_status(0).app_status.message == ""
    assert tester.runs


@pytest.mark.parametrize(("leader", "cron"), [(1, "0 1 * * *"), (0, "")])
def test_losing_leadership_or_schedule_stops_restore_test(juju, tester, leader, cron):
    juju.leader, juju.config[OPTION] = leader, cron
    juju.update_status(0)
    assert (tester.runs, backup_process.restore_test()) == (False, None)


def test_list_backups_shows_restore_test_results(juju: Juju, monkeypatch):
    relate(juju, **S3, **KEYS)
    printed = Listing(tests=[PASSED]).encode()
    monkeypatch.setattr(JOB, "ask", lambda *_: (printed, []))
    table = juju.action(1, "list-backups")["restore-tests"]
    assert table.splitlines()[-1] == f"{name_at(NOW_S)} | passed | redis-k8s   | {DETAILS}"
    (row,) = json.loads(juju.action(1, "list-backups", output="json")["restore-tests"])
    assert [row[key] for key in ("target", "keys", "size", "duration")] == [BACKUP, 12, 3400, 2.5]


@pytest.mark.parametrize("text", ["", "{}", "[]", replace(PASSED, began_s=1e99).encode()])
def test_corrupt_result_is_ignored(text: str):
    assert RestoreTest.decode(text) is None
