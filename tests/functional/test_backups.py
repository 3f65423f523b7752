# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backup jobs against a real object store, with a fake pod agent."""

import base64
import contextlib
import hashlib
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from msgspec.structs import asdict, replace

from backups import archive, snapshot, worker
from backups.job import CancelledError, Job, Reporter
from backups.listing import Listing
from backups.request import JobRequest, StoreSettings
from backups.restore import run_plan
from backups.restore_plan import make as make_plan
from backups.store import PART_BYTES, Store, StoreError
from backups.store import settings as store_settings
from backups.store.s3_client import S3Client
from core.backup_format.manifests import MANIFEST, Manifest
from core.parsers.schedule import Retention
from core.values.backups import Origin, Report, Work, name_at, time_of
from errors import DumpAbortedError, JobError, NameTakenError
from tests.functional.helpers.addresses import BLOCK
from trials import object_store, processes
from trials.ca import CertificateAuthority
from workload import backup_process
from workload.backup_agent import Measurement, RestoreOrder

NAME = "2026-07-20T12:30:00Z"
OLDER = "2026-07-19T12:30:00Z"
LATER = "2026-07-21T12:30:00Z"
DATA = [bytes([number]) * 300_000 for number in range(72)]
"""Five parts of a multipart upload."""
ORIGIN = Origin("redis-k8s", "prod", "redis-k8s/0", deployment="prod/1")
OTHER_UNIT = replace(ORIGIN, unit="redis-k8s/1")
OTHER_APP = replace(ORIGIN, deployment="prod/2")


HOST = f"{BLOCK}.41"
CA = CertificateAuthority("store CA")


def run_restore(job: Job) -> None:
    run_plan(job, make_plan(job.store, job.request))


@pytest.fixture(scope="module")
def info(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    folder = tmp_path_factory.mktemp("store")
    with object_store.running(folder, processes.start, HOST, CA) as found:
        yield found


@pytest.fixture
def store(info: dict[str, Any], request: pytest.FixtureRequest) -> Store:
    """Return a store with an empty path for this test."""
    return Store("s3", {**info, "path": f"/{request.node.name}/"}, {})


@pytest.fixture(autouse=True)
def _job_folder(tmp_path, monkeypatch):
    """Redirect the progress reports of slow backups to a temporary folder."""
    monkeypatch.setattr(backup_process, "FOLDER", tmp_path)


class FakeAgent:
    """A fake pod agent that sends ``blocks``, and then fails if ``reason`` is set."""

    def __init__(self, blocks: Iterable[bytes], reason: str = "", keys: int = 5):
        self._blocks, self._reason, self._keys = blocks, reason, keys

    def dump(self, _: str, is_retry: bool):
        self.was_retry = is_retry
        return contextlib.nullcontext(self)

    def receive(self) -> Iterator[bytes]:
        yield from self._blocks
        if self._reason:
            raise JobError(self._reason)

    def result(self) -> str:
        return json.dumps({"keys": self._keys})

    def measure(self) -> Measurement:
        return Measurement(0, 0)

    def notify(self) -> None: ...

    def note_backup(self, name: str) -> None: ...


def request_at(name: str, work: Work, origin: Origin = ORIGIN, **more: Any) -> JobRequest:
    """Return a request with empty store settings; the job gets its store separately."""
    return JobRequest(work, StoreSettings("s3", {}, {}), origin, began_s=time_of(name), **more)


def create(store: Store, agent: Any, name: str, origin: Origin) -> None:
    request = request_at(name, Work.BACKUP, origin)
    snapshot.create(Job(request, store, agent, Reporter(request)))


def test_backup_is_listed_with_all_its_details(store: Store):
    assert archive.listed(store) == []
    assert sum(map(len, DATA)) > 4 * PART_BYTES
    for name in (OLDER, NAME):
        create(store, FakeAgent(DATA), name, ORIGIN)
    assert archive.listed(store) == [NAME, OLDER]
    assert b"".join(store.stream(NAME)) == b"".join(DATA)
    assert archive.read_manifests(store, [NAME]) == [
        Manifest(
            **asdict(ORIGIN),
            backup_id=NAME,
            made_by="create-backup",
            bytes=sum(map(len, DATA)),
            sha256=hashlib.sha256(b"".join(DATA)).hexdigest(),
            keys=5,
        )
    ]


def test_late_backup_failure_leaves_no_object(store: Store):
    agent = FakeAgent(DATA, "the RDB file is corrupt")
    with pytest.raises(JobError, match="^the RDB file is corrupt$"):
        create(store, agent, NAME, ORIGIN)
    assert store.names() == []


def test_backup_that_redis_aborts_is_tried_three_times(store: Store):
    class AbortingAgent(FakeAgent):
        aborts = 5

        def receive(self) -> Iterator[bytes]:
            if self.aborts:
                self.aborts -= 1
                yield from DATA[-20:]
                raise DumpAbortedError("aborted")
            yield from super().receive()

    agent = AbortingAgent(DATA[:2])
    with pytest.raises(JobError, match="^aborted$"):
        create(store, agent, NAME, ORIGIN)
    assert (agent.aborts, agent.was_retry, store.names()) == (2, True, [])
    create(store, agent, NAME, ORIGIN)
    (manifest,) = archive.read_manifests(store, [NAME])
    assert b"".join(store.stream(NAME)) == b"".join(DATA[:2])
    assert manifest.sha256 == hashlib.sha256(b"".join(DATA[:2])).hexdigest()


def test_object_without_manifest_is_not_listed(store: Store):
    store.write(NAME, b"a backup whose process was killed")
    assert archive.listed(store) == []


@pytest.mark.parametrize("about", [ORIGIN, OTHER_UNIT], ids=["same", "other"])
def test_next_backup_removes_only_leftovers_of_killed_backup(store, monkeypatch, about):
    write = store.write

    def die_before_manifest(name, *more):
        if name.endswith(MANIFEST):
            raise SystemExit
        write(name, *more)

    with monkeypatch.context() as patch, pytest.raises(SystemExit):
        patch.setattr(store, "write", die_before_manifest)
        create(store, FakeAgent([b"x"]), NAME, ORIGIN)
    assert NAME in store.names()
    store.write(OLDER, b"of charmed Valkey, which writes no manifest")
    create(store, FakeAgent([b"x"]), LATER, about)
    assert set(store.names()) == {OLDER, LATER, f"{LATER}.json"}


KILLED = """
import json, os, sys
from backups.store import PART_BYTES, Store
def blocks():
    yield from [bytes(PART_BYTES)] * 5
    os._exit(0)
Store("s3", json.loads(sys.argv[1]), {}).write(sys.argv[2], blocks())
"""


def test_next_backup_aborts_only_upload_of_killed_backup(info):
    secure = {"endpoint": f"https://{HOST}:{object_store.TLS_PORT}", "tls-ca-chain": CA.pem}
    settings = {**info, **secure, "path": "killed/on the way"}
    store = Store("s3", settings, {"https": "http://127.0.0.1:1", "no": f"localhost, {HOST}"})

    def uploads() -> list[str]:
        client = S3Client(store_settings.parse("s3", info, {}))
        found = client.call("list_multipart_uploads", Prefix="killed").uploads
        return sorted(each.key.rpartition("way/")[2] for each in found)

    store.write(f"{NAME}.redis-k8s-1{snapshot.UNFINISHED}", json.dumps(asdict(ORIGIN)).encode())
    for name in (NAME, f"{NAME}.other"):
        command = [sys.executable, "-c", KILLED, json.dumps(settings), name]
        subprocess.run(command, cwd=Path(worker.__file__).parents[1], check=True)
    assert uploads() == [NAME, f"{NAME}.other"]
    create(store, FakeAgent([b"x"]), LATER, ORIGIN)
    assert uploads() == [f"{NAME}.other"]
    assert set(store.names()) == {LATER, f"{LATER}.json"}


def test_backup_never_replaces_another(store):
    create(store, FakeAgent([b"first"]), NAME, ORIGIN)
    with pytest.raises(NameTakenError, match="in the same second"):
        create(store, FakeAgent([b"second"]), NAME, ORIGIN)
    assert store.read(NAME) == b"first"


def test_concurrent_backup_in_same_second_fails_without_harming_first(store):
    def blocks() -> Iterator[bytes]:
        with pytest.raises(NameTakenError, match="in the same second"):
            pool.submit(create, store, FakeAgent([b"second"]), NAME, OTHER_UNIT).result()
        yield b"first"

    with ThreadPoolExecutor() as pool:
        create(store, FakeAgent(blocks()), NAME, ORIGIN)
    assert (store.read(NAME), set(store.names())) == (b"first", {NAME, f"{NAME}.json"})


def run_scheduled(
    store: Store, name: str, agent: Any, about=ORIGIN, due: str = "", number=1, days=None
) -> Report:
    retention = Retention(number, days)
    request = request_at(
        name, Work.SCHEDULE, about, due_s=time_of(due or name), retention=retention
    )
    reporter = Reporter(request)
    worker.back_up(Job(request, store, agent, reporter))
    assert reporter.report.warning == ""
    return reporter.report


def test_redeployed_application_keeps_backups_of_previous_deployment(store):
    run_scheduled(store, OLDER, FakeAgent([b"x"]))
    run_scheduled(store, NAME, FakeAgent([b"x"]), OTHER_APP)
    assert archive.listed(store) == [NAME, OLDER]


def test_empty_backups_do_not_displace_last_one_with_data(store):
    run_scheduled(store, OLDER, FakeAgent([b"x"]))
    for name in (NAME, LATER):
        run_scheduled(store, name, FakeAgent([b"x"], keys=0))
    assert archive.listed(store) == [LATER, OLDER]


def test_failed_backup_still_applies_retention(store):
    for name in (OLDER, NAME):
        run_scheduled(store, name, FakeAgent([b"x"]), number=2)
    killed = "2026-07-20T13:00:00Z"
    store.write(f"{killed}.redis-k8s-0{snapshot.UNFINISHED}", json.dumps(asdict(ORIGIN)).encode())
    store.write(killed, b"x")
    with pytest.raises(JobError, match="full"):
        run_scheduled(store, LATER, FakeAgent([b"x"], "full"))
    assert set(store.names()) == {NAME, f"{NAME}.json"}


@pytest.mark.parametrize("content", [b"", b'{"bytes": 1', b"7", b"{}", b"\xff"], ids=range(5))
def test_corrupt_manifest_is_reported_and_does_not_block_other_backups(store, content):
    store.write(OLDER, b"x")
    store.write(f"{OLDER}.json", content)
    run_scheduled(store, NAME, FakeAgent([b"x"]), due=OLDER)
    assert archive.listed(store) == [NAME, OLDER]
    with pytest.raises(JobError, match=f"^{OLDER}.json is corrupt"):
        restore(store, RestoringAgent([]), OLDER, LATER)


def test_own_backups_are_identified_by_manifest(store: Store):
    def found(since_s: int) -> list[str]:
        return [each.backup_id for each in archive.own_backups(store, ORIGIN, since_s)]

    for name in (OLDER, NAME):
        create(store, FakeAgent([b"x"]), name, ORIGIN)
    create(store, FakeAgent([b"x"]), LATER, OTHER_APP)
    for manual in ("dump.rdb", "dump.rdb.json"):
        store.write(manual, b"put there by hand")
    assert found(0) == [NAME, OLDER]
    assert found(time_of(NAME)) == [NAME]
    assert found(time_of(NAME) + 1) == []


def test_backups_past_their_retention_are_deleted(store: Store):
    manual, *names, skipped, last = (f"2026-07-{day:02}T02:03:04Z" for day in range(1, 10))
    store.write("dump.rdb", b"put there by hand")
    create(store, FakeAgent([b"x"]), manual, ORIGIN)
    for name in names:
        assert run_scheduled(store, name, FakeAgent([b"x"]), number=3).stored == name
    # A backup has been made since the due time, so the run is skipped.
    found = run_scheduled(store, skipped, FakeAgent([b"other"]), due=names[-1])
    assert (found.stored, found.stored_bytes) == (names[-1], 1)
    assert archive.listed(store) == [*names[:-4:-1], manual]
    run_scheduled(store, last, FakeAgent([b"x"]), number=None, days=1)
    assert set(store.names()) == {
        "dump.rdb",
        *(f"{n}{e}" for n in (manual, last) for e in ("", ".json")),
    }


def test_store_with_private_ca_is_trusted_through_that_ca(info: dict[str, Any]):
    address = f"https://{HOST}:{object_store.TLS_PORT}"
    secure = {**info, "endpoint": address, "path": "secure"}
    chain = [CA.pem]
    coded = [base64.b64encode(CA.pem.encode()).decode()]
    for given in (json.dumps(chain), json.dumps(coded), CA.pem):
        store = Store("s3", {**secure, "tls-ca-chain": given}, {})
        store.write(NAME, b"content")
        assert store.read(NAME) == b"content"
    with pytest.raises(StoreError, match=f"^{address}: "):
        Store("s3", secure, {}).read(NAME)


def test_proxy_is_used_except_for_no_proxy_hosts(info: dict[str, Any], store: Store):
    dead_proxy = {"http": "http://127.0.0.1:1"}
    store.write(NAME, b"content")
    settings = {**info, "path": store.path}
    with pytest.raises(StoreError):
        Store("s3", settings, dead_proxy, retry_s=0).read(NAME)
    assert Store("s3", settings, {**dead_proxy, "no": HOST}).read(NAME) == b"content"


def test_backups_are_listed_by_separate_process(info: dict[str, Any], store: Store):
    create(store, FakeAgent([b"x"]), NAME, ORIGIN)
    settings = {**info, "path": store.path}
    (manifest,) = list_in_subprocess(settings)
    assert (manifest.backup_id, manifest.application, manifest.keys) == (NAME, "redis-k8s", 5)
    with pytest.raises(JobError, match="SignatureDoesNotMatch"):
        list_in_subprocess({**settings, "secret-key": "another"})


@pytest.mark.extended
def test_listing_reports_closed_port_before_action_times_out(info: dict[str, Any]):
    with socket.socket() as closed, pytest.raises(JobError, match="Connection refused$"):
        closed.bind((HOST, 0))
        list_in_subprocess({**info, "endpoint": f"http://{HOST}:{closed.getsockname()[1]}"})


def list_in_subprocess(info: dict[str, Any]) -> list[Manifest]:
    request = JobRequest(Work.LIST, StoreSettings("s3", info, {}), ORIGIN)
    printed, _ = backup_process.JOB.ask(request.encode(), 60)
    return list(Listing.decode(printed).manifests)


def test_cancelled_backup_leaves_no_objects(store: Store):
    def blocks() -> Iterator[bytes]:
        yield from DATA
        os.kill(os.getpid(), signal.SIGTERM)
        for _ in range(100):
            time.sleep(0.05)
            yield b"more"

    before = signal.signal(signal.SIGTERM, worker.cancel)
    try:
        with pytest.raises(CancelledError, match="^it was cancelled$"):
            create(store, FakeAgent(blocks()), NAME, ORIGIN)
    finally:
        signal.signal(signal.SIGTERM, before)
    assert store.names() == []


class RestoringAgent(FakeAgent):
    """A fake pod agent that records the data it is given to restore."""

    def check_restorable(self, *_: object) -> None: ...

    @contextlib.contextmanager
    def restore(self, _: str, order: RestoreOrder) -> Iterator[SimpleNamespace]:
        blocks: list[bytes] = []
        result = {"keys": 0, "bytes": 0, "failed-commands": 0, "first-failure": ""}
        yield SimpleNamespace(send=blocks.extend, result=lambda: json.dumps(result))
        self.restored = (order.bytes, order.digest, b"".join(blocks))


def restore(store: Store, agent: Any, name: str, saved_as: str, saves: bool = True) -> Report:
    request = request_at(saved_as, Work.RESTORE, restores=name, saves=saves)
    reporter = Reporter(request)
    before = signal.getsignal(signal.SIGTERM)
    try:
        run_restore(Job(request, store, agent, reporter))
    finally:
        signal.signal(signal.SIGTERM, before)
    return reporter.report


def test_backup_of_another_application_is_restored_with_warning(store):
    create(store, FakeAgent([b"x"]), OLDER, Origin("shop", "test", "shop/0", deployment="test/4"))
    create(store, FakeAgent([b"x"]), NAME, OTHER_UNIT)
    store.write("dump.rdb", b"put there by hand")
    names = (OLDER, NAME, "dump.rdb")
    warnings = [
        restore(store, RestoringAgent([]), name, LATER, saves=False).warning for name in names
    ]
    assert warnings == ["the backup is from another application: shop in model test", "", ""]


def test_missing_backup_is_distinguished_from_missing_bucket(info, store):
    with pytest.raises(JobError, match="no such backup"):
        restore(store, RestoringAgent([b"x"]), OLDER, NAME)
    assert store.names() == []
    with pytest.raises(StoreError, match="NoSuchBucket"):
        restore(Store("s3", {**info, "bucket": "missing"}, {}), RestoringAgent([]), OLDER, NAME)


def test_read_only_credentials_can_restore_without_safety_backup(info, store):
    store.write(OLDER, b"content")
    reading = Store("s3", {**info, **object_store.READ_KEYS, "path": store.path}, {})
    agent = RestoringAgent([b"current data"])
    with pytest.raises(StoreError, match="AccessDenied"):
        restore(reading, agent, OLDER, NAME)
    restore(reading, agent, OLDER, NAME, saves=False)
    assert agent.restored == (7, "", b"content")


def test_restore_saves_current_data_and_streams_backup_to_agent(store: Store):
    create(store, FakeAgent(DATA), OLDER, ORIGIN)
    store.write("dump.rdb", b"put there by hand")
    agent = RestoringAgent([b"current data"])
    whole = b"".join(DATA)
    restore(store, agent, OLDER, NAME)
    assert agent.restored == (len(whole), hashlib.sha256(whole).hexdigest(), whole)
    restore(store, agent, "dump.rdb", LATER)
    assert agent.restored == (17, "", b"put there by hand")
    assert store.read(NAME) == b"current data"
    assert archive.listed(store) == [LATER, NAME, OLDER]


class ProxyServer(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, info: dict[str, Any], handler: type[FlakyProxy]):
        super().__init__((HOST, 0), handler)
        self.store = info["endpoint"].partition("//")[2]
        self.endpoint = f"http://{HOST}:{self.server_port}"
        self.count = itertools.count(1)
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class FlakyProxy(BaseHTTPRequestHandler):
    """A forward or reverse proxy for the store that fails every fourth request."""

    protocol_version = "HTTP/1.1"
    server: ProxyServer
    is_flaky = True

    def do_PUT(self) -> None:
        length = int(self.headers.get("Content-Length") or 0)
        body = self.rfile.read(length)
        if self.is_flaky and next(self.server.count) % 4 == 0:
            self._answer(503, b"", [("Content-Length", "0")])
            return
        passed = HTTPConnection(self.server.store)
        # Keep the Host header, which is part of the signature.
        passed.request(
            self.command, re.sub("^http://[^/]*", "", self.path), body, dict(self.headers)
        )
        answer = passed.getresponse()
        content = answer.read()
        headers = {"Content-Length": str(len(content)), **dict(answer.getheaders())}
        headers.pop("Transfer-Encoding", None)
        self._answer(answer.status, content, headers.items())
        passed.close()

    do_GET = do_HEAD = do_POST = do_DELETE = do_PUT

    def _answer(self, status: int, body: bytes, headers: Iterable[tuple[str, str]]) -> None:
        self.send_response(status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None: ...


def test_backup_completes_even_if_every_fourth_request_fails(info: dict[str, Any], store: Store):
    with ProxyServer(info, FlakyProxy) as proxy:
        proxied = Store("s3", {**info, "path": store.path, "endpoint": proxy.endpoint}, {})
        create(proxied, FakeAgent(DATA), NAME, ORIGIN)
        uploading = next(proxy.count)
        assert uploading > 8
        assert b"".join(proxied.stream(NAME)) == b"".join(DATA)
        assert next(proxy.count) > uploading + 5
    assert archive.listed(store) == [NAME]


def test_proxy_reaches_store_whose_name_does_not_resolve_locally(info, store):
    settings = {**info, "path": store.path, "endpoint": "http://store.invalid"}
    with ProxyServer(info, FlakyProxy) as proxy:
        create(Store("s3", settings, {"http": proxy.endpoint}), FakeAgent([b"x"]), NAME, ORIGIN)
    assert archive.listed(store) == [NAME]


class SlowProxy(FlakyProxy):
    """Delays each GET by 0.1 s, so that reading 1000 manifests serially would time out."""

    is_flaky = False

    def do_GET(self) -> None:
        time.sleep(0.1)
        super().do_GET()


@pytest.mark.long
def test_slow_store_lists_thousand_backups_with_their_details(info, store):
    names = [name_at(time_of(NAME) - hour * 3600) for hour in range(1000)]
    files = [name + ending for name in names for ending in ("", ".json")]
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda file: store.write(file, b'{"keys": 3}'), files))
    with ProxyServer(info, SlowProxy) as proxy:
        found = list_in_subprocess({**info, "path": store.path, "endpoint": proxy.endpoint})
    assert [(each.backup_id, each.keys) for each in found] == [(name, 3) for name in names]


class FullStoreProxy(FlakyProxy):
    """Accepts the first part of an upload, then reports a full quota or drops the connection."""

    is_flaky = False
    vanishes = False

    def do_PUT(self) -> None:
        if "partNumber=" not in self.path or "partNumber=1&" in self.path:
            return super().do_PUT()
        self.close_connection = True
        if not self.vanishes:
            self.rfile.read(int(self.headers["Content-Length"]))
            body = b"<Error><Code>QuotaExceeded</Code></Error>"
            self._answer(403, body, [("Content-Length", str(len(body)))])


@pytest.mark.parametrize(
    ("vanishes", "reason"),
    [(False, "QuotaExceeded$"), pytest.param(True, ".", marks=pytest.mark.long)],
    ids=["full", "gone"],
)
def test_store_failure_during_upload_is_reported(info, store, monkeypatch, vanishes, reason):
    monkeypatch.setattr(FullStoreProxy, "vanishes", vanishes)
    with ProxyServer(info, FullStoreProxy) as proxy:
        proxied = Store("s3", {**info, "path": store.path, "endpoint": proxy.endpoint}, {}, 1)
        with pytest.raises(StoreError, match=f"^{proxy.endpoint}: {reason}"):
            create(proxied, FakeAgent(DATA), NAME, ORIGIN)
    assert archive.listed(store) == []
    create(store, FakeAgent([b"x"]), LATER, ORIGIN)
    assert set(store.names()) == {LATER, f"{LATER}.json"}
