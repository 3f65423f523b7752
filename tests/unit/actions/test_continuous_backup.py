# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What hooks do for continuous backup."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from types import SimpleNamespace

import pytest
from ops import testing

import constants as c
import messages
from core.backups import ArchiverReport, Work
from tests.unit.support.juju import Juju
from tests.unit.support.stores import KEYS, S3, Jobs, failed, relate
from workload import backup_process
from workload.backup_process import ARCHIVER


@pytest.fixture
def started(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[subprocess.Popen]]:
    """Turn the option on; yield the archivers, which are processes that only wait."""
    processes: list[subprocess.Popen] = []

    def start(_: list[str], **options) -> subprocess.Popen:
        code = "import sys, time; sys.stdin.read(); time.sleep(600)"
        processes.append(subprocess.Popen([sys.executable, "-Sc", code], **options))
        return processes[-1]

    stand_in = SimpleNamespace(Popen=start, PIPE=subprocess.PIPE)
    monkeypatch.setattr(backup_process, "subprocess", stand_in)
    juju.config["continuous-backup"] = True
    relate(juju, **S3, **KEYS)
    yield processes
    for process in processes:
        process.kill()
        process.wait()


def test_the_archiver_gets_new_credentials_once_and_is_not_restarted(juju, started, monkeypatch):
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
    assert [each.poll() for each in started] == [None]


def test_a_dead_archiver_is_replaced(juju: Juju, started):
    juju.update_status(0)
    started[0].kill()
    started[0].wait()
    juju.update_status(0)
    assert started[1].poll() is None


@pytest.mark.parametrize("change", ["option", "leader"])
def test_the_archiver_and_its_metric_end_with_the_option_or_the_lead(juju: Juju, started, change):
    juju.update_status(0)
    assert json.loads(juju.path(0, c.REDIS, c.CLUSTER_JSON).read_text())["continuousBackup"]
    assert juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()
    if change == "option":
        juju.config["continuous-backup"] = False
    else:
        juju.leader = 1

    juju.update_status(0)

    assert [each.wait(30) < 0 for each in started] == [True]
    assert not juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()


def test_without_a_store_the_option_blocks_and_the_metric_ends_with_it(juju: Juju):
    juju.config["continuous-backup"] = True
    assert juju.update_status(0).app_status == testing.BlockedStatus(messages.NO_STORE)
    assert juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()

    juju.config["continuous-backup"] = False
    juju.update_status(0)
    assert not juju.path(0, c.REDIS, c.ARCHIVE_PROGRESS).exists()


def test_one_base_is_made_for_each_time_that_the_archiver_has_looked(juju, started, monkeypatch):
    jobs = Jobs(monkeypatch)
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


def test_a_gap_is_shown_for_an_hour(juju: Juju, started, monkeypatch):
    jobs = Jobs(monkeypatch)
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
def test_a_stream_that_nothing_limits_is_shown(juju, started, monkeypatch, days, options, advice):
    jobs = Jobs(monkeypatch)
    juju.config.update(options)
    juju.update_status(0)
    oldest_ms = (jobs.now_s - days * 24 * 3600) * 1000
    backup_process.save_archiver_report(ArchiverReport(oldest_ms=oldest_ms))

    assert juju.update_status(0).app_status.message.partition("expire: ")[2] == advice
