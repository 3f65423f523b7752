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
from backups import job, recorder_process
from core.backups import RecorderReport, Work
from tests.unit.support.juju import Juju
from tests.unit.support.stores import KEYS, S3, Jobs, relate


@pytest.fixture
def started(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[subprocess.Popen]]:
    """Turn the option on; yield the recorders, which are processes that only wait."""
    processes: list[subprocess.Popen] = []

    def start(_: list[str], **options) -> subprocess.Popen:
        code = "import sys, time; sys.stdin.read(); time.sleep(600)"
        processes.append(subprocess.Popen([sys.executable, "-Sc", code], **options))
        return processes[-1]

    stand_in = SimpleNamespace(Popen=start, PIPE=subprocess.PIPE)
    monkeypatch.setattr(recorder_process, "subprocess", stand_in)
    juju.config["continuous-backup"] = True
    relate(juju, **S3, **KEYS)
    yield processes
    for process in processes:
        process.kill()
        process.wait()


def test_one_recorder_runs_until_the_settings_of_the_store_change(juju: Juju, started):
    juju.update_status(0)
    relate(juju, **dict(reversed({**S3, **KEYS}.items())))
    juju.update_status(0)
    assert [each.poll() for each in started] == [None]

    relate(juju, **S3, **{**KEYS, "secret-key": "another"})
    juju.update_status(0)
    assert started[0].wait(30) < 0
    assert started[1].poll() is None


def test_a_dead_recorder_is_replaced(juju: Juju, started):
    juju.update_status(0)
    started[0].kill()
    started[0].wait()
    juju.update_status(0)
    assert started[1].poll() is None


@pytest.mark.parametrize("change", ["option", "leader"])
def test_the_recorder_and_its_metric_end_with_the_option_or_the_lead(juju: Juju, started, change):
    juju.update_status(0)
    assert json.loads(juju.path(0, c.REDIS, c.CLUSTER_JSON).read_text())["continuousBackup"]
    assert juju.path(0, c.REDIS, c.STORED_UNTIL).exists()
    if change == "option":
        juju.config["continuous-backup"] = False
    else:
        juju.leader = 1

    juju.update_status(0)

    assert [each.wait(30) < 0 for each in started] == [True]
    assert not juju.path(0, c.REDIS, c.STORED_UNTIL).exists()


def test_without_a_store_the_option_blocks_and_the_metric_ends_with_it(juju: Juju):
    juju.config["continuous-backup"] = True
    assert juju.update_status(0).app_status == testing.BlockedStatus(messages.NO_STORE)
    assert juju.path(0, c.REDIS, c.STORED_UNTIL).exists()

    juju.config["continuous-backup"] = False
    juju.update_status(0)
    assert not juju.path(0, c.REDIS, c.STORED_UNTIL).exists()


def test_one_base_is_made_for_each_time_that_the_recorder_has_looked(juju, started, monkeypatch):
    jobs = Jobs(monkeypatch)
    juju.update_status(0)
    assert jobs.started == []

    recorder_process.save(RecorderReport(lacks_base_s=jobs.now_s - 1))
    juju.update_status(0)
    jobs.end(lambda report: job.failed(report, "it is full"))
    for passed_s, count in ((0, 1), (30, 1), (31, 2)):
        jobs.now_s += passed_s
        recorder_process.save(RecorderReport(lacks_base_s=jobs.now_s))
        juju.update_status(0)
        assert [each.work for each in jobs.started] == [Work.BASE] * count

    jobs.now_s += 5
    jobs.end()
    assert "ackup" not in juju.update_status(0).unit_status.message
    assert len(jobs.started) == 2
