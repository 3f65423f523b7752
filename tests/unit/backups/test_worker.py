# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The backup job process; tests/functional/test_backups.py runs it against a real store."""

import itertools
import json
import signal
import threading
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

import messages
from backups import archive, job, process, snapshot, worker
from backups.request import JobRequest, StoreSettings
from backups.store import StoreError
from core.backup_format.manifests import Manifest
from core.values.backups import JobState, Origin, Work, time_of
from errors import JobError, NameTakenError
from tests.unit.support import archives
from workload import backup_process
from workload.backup_agent import Measurement

DAYS = [f"2026-07-{day:02}T02:00:00Z" for day in range(9, 0, -1)]
SETTINGS = StoreSettings("s3", {"access-key": "who-it-is\n", "secret-key": "the-secret"}, {})
REQUEST = JobRequest(Work.BACKUP, SETTINGS, Origin(unit="redis-k8s/0"), began_s=time_of(DAYS[0]))
STORED_BY_328AF6A = {
    "backup-id": DAYS[0],
    "bytes": 1234,
    "sha256": "ab12",
    "keys": 0,
    "format": "REDIS0010",
    "server": "Redis 7.0.15",
    "host": "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local",
    "encrypted": True,
    "application": "redis-k8s",
    "model": "demo",
    "unit": "redis-k8s/0",
    "revision": "0123456789ab",
    "deployment": "uuid/0",
    "made-by": "schedule",
}


def test_manifest_format_is_backward_compatible():
    later = json.dumps({**STORED_BY_328AF6A, "of-a-later-release": 1})
    no_place = {"key-id": "", "history": "", "offset": None, "database": None, "copied": None}
    assert json.loads(Manifest.decode(later).encode()) == {**STORED_BY_328AF6A, **no_place}
    assert Manifest.decode('{"bytes": "many", "keys": true, "model": 7}') == Manifest()


def test_request_round_trips_and_repr_hides_keys():
    assert JobRequest.decode(REQUEST.encode()) == REQUEST
    assert "the-secret" not in repr(REQUEST)


def test_transfer_reports_size_and_rate(monkeypatch: pytest.MonkeyPatch):
    shown = []
    times = itertools.count(step=4.0)
    monkeypatch.setattr(job.time, "monotonic", lambda: next(times))
    list(job.Transfer([b"x" * 8_000_000] * 2, lambda *figures: shown.append(figures)))
    assert shown == [(8_000_000, 2), (16_000_000, 2)]


def test_progress_comes_from_redis_and_tolerates_errors():
    reporter, shown = job.Reporter(REQUEST), []
    for percent in (0, 7, None, 100):

        def measure(percent=percent):
            if percent is None:
                raise JobError("no answer")
            return Measurement(0, percent)

        snapshot.show_progress(
            job.Job(REQUEST, None, SimpleNamespace(measure=measure), reporter), 2
        )
        shown.append(reporter.report.text.removeprefix("Creating database backup: "))
    assert shown == ["", "7%, 2 MB/s", "7%, 2 MB/s", "99%, 2 MB/s"]


@pytest.mark.parametrize("is_stored", [True, False])
def test_scheduled_job_announces_backup_only_if_store_lacks_it(monkeypatch, is_stored):
    store, shown = archives.Store(), []
    archives.back_up(store, 1 if is_stored else -1, Work.SCHEDULE)
    request = replace(REQUEST, work=Work.SCHEDULE, origin=archives.ORIGIN, due_s=archives.BEGIN_S)
    reporter = job.Reporter(request)
    agent = SimpleNamespace(
        notify=lambda: shown.append(reporter.report.text), note_backup=lambda _: None
    )
    monkeypatch.setattr(snapshot, "create", lambda _: shown.append("created"))

    worker.back_up(job.Job(request, store, agent, reporter))

    assert shown == ([] if is_stored else [messages.BACKUP_BEGINS, "created"])


def test_backups_that_took_the_same_name_are_repeated_soon_and_apart(monkeypatch):
    def collide(_):
        raise NameTakenError(messages.BACKUP_EXISTS)

    monkeypatch.setattr(worker, "back_up", collide)
    monkeypatch.setattr(process, "open_store", lambda _: None)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    delays_s = []
    for _ in range(10):
        worker.run(REQUEST, SimpleNamespace(notify=lambda: None))
        report = backup_process.latest_report(Work.BACKUP)
        delays_s.append(report.retry_s - report.ended_s)
    assert min(delays_s) + 1 < max(delays_s) <= 60


def test_crash_is_reported_with_traceback_and_without_keys(monkeypatch, caplog):
    class Panic(BaseException): ...

    def crash(_, info, *__):
        raise Panic(f"bad header {info}")

    woken = []
    monkeypatch.setattr(process, "Store", crash)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    worker.run(
        REQUEST,
        SimpleNamespace(notify=lambda: woken.append(backup_process.latest_report(Work.BACKUP))),
    )
    (report,) = woken
    assert report.state is JobState.FAILED
    assert "failed: unexpected error, see juju debug-log: Panic: bad header" in report.text
    assert "Traceback" in caplog.text
    assert not any(key in caplog.text + report.text for key in ("who-it-is", "the-secret"))


def test_unreadable_manifests_do_not_hide_others(caplog):
    answers = threading.Event()

    def read(name: str) -> bytes:
        if name.startswith(DAYS[0]):
            answers.wait(60)
        if name.startswith(DAYS[1]):
            raise StoreError("AccessDenied")
        return b'{"keys": 3}'

    found = archive.read_manifests(SimpleNamespace(read=read), DAYS, limit_s=1.0)
    answers.set()
    assert [each.backup_id for each in found] == DAYS
    assert [each.keys for each in found] == [None, None, *[3] * 7]
    assert "2 manifests could not be read" in caplog.text
