# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A fake object storage integrator and fake backup jobs."""

from dataclasses import dataclass

import pytest
from msgspec.structs import replace

from backups.request import JobRequest
from core.values.backups import Report, time_of
from loop import collect_backups
from tests.unit.support.juju import Juju, Related
from workload import backup_process
from workload.backup_process import JOB

S3 = {"bucket": "backups", "endpoint": "http://store:9000", "path": "redis"}
KEYS = {"access-key": "who", "secret-key": "the key"}
"""Older integrators publish the keys in the databag instead of a secret."""
STORE = 31
NOW_S = time_of("2026-07-20T02:03:04Z")


@dataclass
class Integrator(Related):
    endpoint: str = ""  # type: ignore[assignment]


def relate(
    juju: Juju, name: str = "s3-credentials", number: int = STORE, /, **app_data: str
) -> None:
    units: dict[int, dict[str, str]] = {0: {}}
    juju.related[number] = Integrator(
        f"store-{number}", units, remote_app_data=app_data, endpoint=name
    )


def done(report: Report) -> Report:
    return report.done(collect_backups.now_s())


def failed(report: Report, reason: str) -> Report:
    return report.failed(reason, collect_backups.now_s())


class FakeJobs:
    """Replaces a pod's backup job process and clock, and records the started requests."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch):
        self.started: list[JobRequest] = []
        self.runs = False
        self.finish = lambda report: done(replace(report, stored=report.name, stored_bytes=7))
        """A callback that completes the job while an action waits; None leaves it running."""
        self.now_s = NOW_S
        monkeypatch.setattr(collect_backups, "now_s", lambda: self.now_s)
        monkeypatch.setattr(JOB, "start", self._start)
        monkeypatch.setattr(JOB, "runs", lambda: self.runs)
        monkeypatch.setattr(JOB, "wait", lambda _: self.finish and self.end(self.finish))

    def _start(self, request: str) -> None:
        self.started.append(JobRequest.decode(request))
        self.runs = True

    def end(self, change=None) -> None:
        backup_process.save_report((change or self.finish)(backup_process.reports()[-1]))
        self.runs = False
