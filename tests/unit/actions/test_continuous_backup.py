# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""How hooks manage the archiver process of continuous backup."""

import json
import subprocess
import sys
from collections.abc import Iterator
from types import SimpleNamespace

import pytest
from ops import hookcmds, testing

import constants as c
import messages
from core.values.backups import ArchiverReport, Work
from tests.unit.support.hook_tools import fails
from tests.unit.support.juju import Juju
from tests.unit.support.stores import KEYS, S3, failed, relate
from workload import backup_process
from workload.agent import PodAgent
from workload.backup_process import ARCHIVER


@pytest.fixture
def archivers(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[subprocess.Popen]]:
    """Enable continuous backup, and yield the started archivers, which are idle stubs."""
    processes: list[subprocess.Popen] = []

    def start(_: list[str], **options) -> subprocess.Popen:
        code = "import sys, time; sys.stdin.read(); time.sleep(600)"
        processes.append(subprocess.Popen([sys.executable, "-Sc", code], **options))
        return processes[-1]

    stub = SimpleNamespace(Popen=start, PIPE=subprocess.PIPE)
    monkeypatch.setattr(backup_process, "subprocess", stub)
    juju.config["continuous-backup"] = True
    relate(juju, **S3, **KEYS)
    yield processes
    for process in processes:
        process.kill()
        process.wait()


def test_archiver_gets_new_credentials_without_restart(juju, archivers, monkeypatch):
    sent = []
    monkeypatch.setattr(ARCHIVER, "send", sent.append)
    juju.update_status(0)
    relate(juju, **dict(reversed({**S3, **KEYS}.items())))
    juju.update_status(0)
    assert sent == []

    relate(juju, **S3, **{**KEYS, "secret-key": "another"})
    for _ in range(2):
        juju.update_status(0)
    assert [json.loads(each)["store"]["info"]["secret-key"] for each in sent] == ["another"]
    assert [each.poll() for each in archivers] == [None]


def test_archiver_starts_in_slow_hook_that_also_writes_files(juju: Juju, archivers, monkeypatch):
    monkeypatch.setattr(c, "HOOK_BUDGET_S", -1.0)
    monkeypatch.setattr(PodAgent, "is_installed", lambda _: True)
    juju.update_status(0)
    assert juju.agent_config(0, c.SENTINEL)["continuousBackup"]
    assert len(archivers) == 1


def test_dead_archiver_is_restarted(juju: Juju, archivers):
    juju.update_status(0)
    archivers[0].kill()
    archivers[0].wait()
    juju.update_status(0)
    assert archivers[1].poll() is None


@pytest.mark.parametrize("change", ["option", "leader"])
def test_archiver_stops_when_disabled_or_leadership_is_lost(juju: Juju, archivers, change):
    juju.update_status(0)
    assert json.loads(juju.path(0, c.REDIS, c.CLUSTER_JSON).read_text())["continuousBackup"]
    assert juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()
    if change == "option":
        juju.config["continuous-backup"] = False
    else:
        juju.leader = 1

    juju.update_status(0)

    assert [each.wait(30) < 0 for each in archivers] == [True]
    assert not juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()


@pytest.mark.parametrize("has_peer_relation", [True, False])
def test_departing_leader_archives_until_its_stop_hook(juju: Juju, archivers, has_peer_relation):
    juju.update_status(0)
    juju.dying.add(0)
    juju.update_status(0)
    juju.related.clear()
    assert juju.update_status(0).app_status != testing.BlockedStatus(messages.NO_STORE)
    assert [each.poll() for each in archivers] == [None]
    assert juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()

    changes = {} if has_peer_relation else {"relations": []}
    juju.run(0, lambda on, _: on.stop(), **changes)
    assert archivers[0].wait(30) < 0

    juju.update_status(0)
    assert len(archivers) == 1


def test_archiver_of_departing_leader_runs_until_stop_even_without_goal_state(
    juju: Juju, archivers, monkeypatch
):
    juju.update_status(0)
    monkeypatch.setattr(hookcmds, "goal_state", fails("goal-state"))
    juju.related.clear()
    juju.update_status(0)
    assert archivers[0].poll() is None
    juju.run(0, lambda on, _: on.stop())
    assert archivers[0].wait(30) < 0


def test_departing_leader_without_archiver_or_store_reports_stall(juju: Juju, archivers):
    juju.dying.add(0)
    juju.related.clear()
    assert messages.WHY_LEADER_DEPARTS in juju.update_status(0).app_status.message
    assert archivers == []


def test_departing_leader_starts_archiver_but_no_base_backup(juju: Juju, archivers, jobs):
    juju.dying.add(0)
    juju.update_status(0)
    backup_process.save_archiver_report(ArchiverReport(lacks_base_s=jobs.now_s - 1))
    juju.update_status(0)

    assert [each.poll() for each in archivers] == [None]
    assert jobs.started == []


def test_archiver_stops_when_store_relation_is_removed(juju: Juju, archivers):
    juju.update_status(0)
    juju.related.clear()
    juju.update_status(0)
    assert archivers[0].wait(30) < 0


def test_missing_store_blocks_and_lag_metric_follows_option(juju: Juju):
    juju.config["continuous-backup"] = True
    assert juju.update_status(0).app_status == testing.BlockedStatus(messages.NO_STORE)
    assert juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()

    juju.config["continuous-backup"] = False
    juju.update_status(0)
    assert not juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()


def test_base_backup_starts_once_per_archiver_request(juju, archivers, jobs):
    juju.update_status(0)
    assert jobs.started == []

    backup_process.save_archiver_report(ArchiverReport(lacks_base_s=jobs.now_s - 1))
    juju.update_status(0)
    jobs.end(lambda report: failed(report, "it is full"))
    for passed_s, count in ((0, 1), (30, 1), (31, 2)):
        jobs.now_s += passed_s
        backup_process.save_archiver_report(ArchiverReport(lacks_base_s=jobs.now_s))
        juju.update_status(0)
        assert [each.work for each in jobs.started] == [Work.BASE] * count

    jobs.now_s += 5
    jobs.end()
    assert "ackup" not in juju.update_status(0).unit_status.message
    assert len(jobs.started) == 2


def test_status_about_archive_gap_expires(juju: Juju, archivers, jobs):
    juju.update_status(0)
    backup_process.save_archiver_report(ArchiverReport(gap_ms=jobs.now_s * 1000))

    shown = "Continuous backup has a gap before 2026-07-20T02:03:04.000Z; see list-backups"
    assert juju.update_status(0).app_status == testing.ActiveStatus(shown)

    jobs.now_s = int(juju.path(0, c.REDIS, c.ALARM).read_text())
    assert juju.update_status(0).app_status == testing.ActiveStatus()


@pytest.mark.parametrize(
    ("days", "options", "advice"),
    [
        (6, {}, ""),
        (7, {}, "set backup-schedule and backup-retention"),
        (9, {"backup-retention": "7d"}, "set backup-schedule"),
        (9, {"backup-schedule": "@daily"}, "set backup-retention"),
        (9, {"backup-schedule": "@daily", "backup-retention": "30d"}, ""),
    ],
)
def test_unbounded_archive_suggests_schedule_and_retention(
    juju, archivers, jobs, days, options, advice
):
    juju.config.update(options)
    juju.update_status(0)
    oldest_ms = (jobs.now_s - days * 24 * 3600) * 1000
    backup_process.save_archiver_report(ArchiverReport(oldest_ms=oldest_ms))

    assert juju.update_status(0).app_status.message.partition("expire: ")[2] == advice
