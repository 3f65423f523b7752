# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Backups in a real store; the pod agent that copies Redis has tests of its own."""

from __future__ import annotations

import base64
import hashlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, build_opener

import pytest

import backups
import job
from backup_store import PART_BYTES, MissingError, Store, StoreError, signed
from job import JobError
from tests.functional.conftest import BLOCK
from trials import object_store
from trials.authority import Authority

Open = Callable[..., Store]
NAME = "2026-07-20T12:30:00Z"
OLDER = "2026-07-19T12:30:00Z"
LATER = "2026-07-21T12:30:00Z"
DATA = [bytes([number]) * 300_000 for number in range(256)]
ABOUT = {"application": "redis-k8s", "unit": "redis-k8s/0", "deployment": "prod/1"}
OTHER_UNIT = {**ABOUT, "unit": "redis-k8s/1"}


HOST = f"{BLOCK}.41"
AUTHORITY = Authority("who signs for the store alone")


@pytest.fixture(scope="module")
def info(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    folder = tmp_path_factory.mktemp("store")
    with object_store.running(folder, subprocess.Popen, HOST, AUTHORITY) as found:
        yield found


@pytest.fixture
def store(info: dict[str, Any], request: pytest.FixtureRequest) -> Store:
    """Return a part of the store where nothing is yet."""
    return Store("s3", {**info, "path": f"/{request.node.name}/"}, {})


@pytest.fixture(autouse=True)
def _job_folder(tmp_path, monkeypatch):
    """Any backup that takes long reports its progress there."""
    monkeypatch.setattr(job, "FOLDER", tmp_path)


class Agent:
    """In place of the pod agent: prints some blocks, and fails for a reason, if there is one."""

    def __init__(self, blocks: Iterable[bytes], reason: str = "", keys: int = 5):
        self._blocks, self._reason, self._keys = blocks, reason, keys

    def run(self, *_: str, end: Callable[[str], None]) -> Iterator[bytes]:
        yield from self._blocks
        if self._reason:
            raise JobError(self._reason)
        end(json.dumps({"keys": self._keys}))

    def measure(self) -> dict[str, int]:
        return {"bytes": 0, "percent": 0}

    def notify(self) -> None: ...

    def note_restore(self, line) -> None: ...


def test_a_backup_is_listed_with_all_that_it_has(store: Store):
    assert backups.listed(store) == []
    assert sum(map(len, DATA)) > 4 * PART_BYTES
    for name in (OLDER, NAME):
        backups.create(store, Agent(DATA), name, ABOUT)  # type: ignore[arg-type]
    assert backups.listed(store) == [NAME, OLDER]
    assert b"".join(store.stream(NAME)) == b"".join(DATA)
    manifest = json.loads(store.read(f"{NAME}.json"))
    assert manifest == {
        "backup-id": NAME,
        "bytes": sum(map(len, DATA)),
        "sha256": hashlib.sha256(b"".join(DATA)).hexdigest(),
        "keys": 5,
        **ABOUT,
    }


def test_of_a_copy_that_fails_at_its_end_nothing_stays(store: Store):
    agent = Agent(DATA, "the copy is damaged")
    with pytest.raises(JobError, match="^the copy is damaged$"):
        backups.create(store, agent, NAME, ABOUT)  # type: ignore[arg-type]
    assert store.names() == []


def test_what_has_no_manifest_is_not_listed(store: Store):
    store.write(NAME, b"a backup whose process was killed")
    assert backups.listed(store) == []


@pytest.mark.parametrize("about", [ABOUT, OTHER_UNIT], ids=["same", "other"])
def test_the_next_backup_removes_what_a_killed_one_has_left_and_nothing_else(
    store, monkeypatch, about
):
    write = store.write

    def dies(name, *more):
        if name.endswith(backups.MANIFEST):
            raise SystemExit
        write(name, *more)

    with monkeypatch.context() as patch, pytest.raises(SystemExit):
        patch.setattr(store, "write", dies)
        backups.create(store, Agent([b"x"]), NAME, ABOUT)
    assert NAME in store.names()
    store.write(OLDER, b"of charmed Valkey, which writes no manifest")
    backups.create(store, Agent([b"x"]), LATER, about)
    assert set(store.names()) == {OLDER, LATER, f"{LATER}.json"}


KILLED = """
import json, os, sys
from backup_store import PART_BYTES, Store
def blocks():
    yield from [bytes(PART_BYTES)] * 5
    os._exit(0)
Store("s3", json.loads(sys.argv[1]), {}).write(sys.argv[2], blocks())
"""


def test_the_next_backup_aborts_the_upload_of_a_killed_one_and_no_other(info):
    secure = {"endpoint": f"https://{HOST}:{object_store.TLS_PORT}", "tls-ca-chain": AUTHORITY.pem}
    where = {**info, **secure, "path": "killed/on the way"}
    store = Store("s3", where, {"https": "http://127.0.0.1:1", "no": f"localhost, {HOST}"})

    def uploads() -> list[str]:
        keys = {"access_key_id": info["access-key"], "secret_access_key": info["secret-key"]}
        address = f"{info['endpoint']}/{info['bucket']}?prefix=killed&uploads="
        request = signed("GET", address, {**keys, "region": "us-east-1"})
        with build_opener(ProxyHandler({})).open(request) as answer:
            return sorted(re.findall("way/(.*?)</Key>", answer.read().decode()))

    store.write(f"{NAME}.redis-k8s-1{backups.UNFINISHED}", json.dumps(ABOUT).encode())
    for name in (NAME, f"{NAME}.other"):
        command = [sys.executable, "-c", KILLED, json.dumps(where), name]
        subprocess.run(command, cwd=Path(backups.__file__).parent, check=True)
    assert uploads() == [NAME, f"{NAME}.other"]
    backups.create(store, Agent([b"x"]), LATER, ABOUT)
    assert uploads() == [f"{NAME}.other"]
    assert set(store.names()) == {LATER, f"{LATER}.json"}


def test_a_backup_never_replaces_another(store):
    backups.create(store, Agent([b"first"]), NAME, ABOUT)
    with pytest.raises(JobError, match="in the same second"):
        backups.create(store, Agent([b"second"]), NAME, ABOUT)
    assert store.read(NAME) == b"first"


def test_a_unit_that_begins_in_the_same_second_leaves_the_first_one_alone(store):
    def blocks() -> Iterator[bytes]:
        with pytest.raises(JobError, match="in the same second"):
            pool.submit(backups.create, store, Agent([b"second"]), NAME, OTHER_UNIT).result()
        yield b"first"

    with ThreadPoolExecutor() as pool:
        backups.create(store, Agent(blocks()), NAME, ABOUT)
    assert (store.read(NAME), set(store.names())) == (b"first", {NAME, f"{NAME}.json"})


def scheduled(store: Store, name: str, agent: Agent, about=ABOUT, number: int = 1) -> str:
    keep = {"number": number}
    request = {"work": "schedule", "name": name, "about": about, "due": name, "keep": keep}
    return backups.moved(store, agent, request)


def test_an_application_that_is_deployed_again_deletes_no_backup_of_the_lost_one(store):
    scheduled(store, OLDER, Agent([b"x"]))
    scheduled(store, NAME, Agent([b"x"]), {**ABOUT, "deployment": "prod/2"})
    assert backups.listed(store) == [NAME, OLDER]


def test_backups_without_keys_do_not_replace_the_last_one_with_keys(store):
    scheduled(store, OLDER, Agent([b"x"]))
    for name in (NAME, LATER):
        scheduled(store, name, Agent([b"x"], keys=0))
    assert backups.listed(store) == [LATER, OLDER]


def test_a_backup_that_fails_makes_room_for_the_next(store):
    for name in (OLDER, NAME):
        scheduled(store, name, Agent([b"x"]), number=2)
    killed = "2026-07-20T13:00:00Z"
    store.write(f"{killed}.redis-k8s-0{backups.UNFINISHED}", json.dumps(ABOUT).encode())
    store.write(killed, b"x")
    with pytest.raises(JobError, match="full"):
        scheduled(store, LATER, Agent([b"x"], "full"))
    assert set(store.names()) == {NAME, f"{NAME}.json"}


@pytest.mark.parametrize("content", [b"", b'{"bytes": 1', b"7", b"{}", b"\xff"], ids=range(5))
def test_a_damaged_manifest_is_named_and_stops_no_other_backup(store, content):
    store.write(OLDER, b"x")
    store.write(f"{OLDER}.json", content)
    request = {"work": "schedule", "name": NAME, "about": ABOUT, "due": "", "keep": {"number": 1}}
    assert backups.moved(store, Agent([b"x"]), request) == ""
    assert backups.listed(store) == [NAME, OLDER]
    with pytest.raises(JobError, match=f"^{OLDER}.json is damaged"):
        backups.check(store, Restoring([]), OLDER)


def test_the_backups_of_this_application_are_known_by_their_manifests(store: Store):
    def found(since: str) -> list[str]:
        return [each["backup-id"] for each in backups.made(store, ABOUT, since)]

    for name in (OLDER, NAME):
        backups.create(store, Agent([b"x"]), name, ABOUT)  # type: ignore[arg-type]
    other = {**ABOUT, "deployment": "prod/2"}
    backups.create(store, Agent([b"x"]), "2026-07-21T12:30:00Z", other)  # type: ignore[arg-type]
    for by_hand in ("dump.rdb", "dump.rdb.json"):
        store.write(by_hand, b"put there by hand")
    assert found("") == [NAME, OLDER]
    assert found(NAME) == [NAME]
    assert found("2026-07-20T12:30:01Z") == []


def test_what_the_schedule_no_longer_keeps_is_deleted(store: Store):
    def run(work: str, day: int, **more: Any) -> str:
        name = f"2026-07-{day:02}T02:03:04Z"
        request = {"work": work, "name": name, "about": ABOUT, **more}
        assert backups.moved(store, Agent([b"x"]), request) == ""  # type: ignore[arg-type]
        return name

    store.write("dump.rdb", b"put there by hand")
    by_hand = run("create-backup", 1)
    names = [
        run("schedule", day, due=f"2026-07-{day:02}", keep={"number": 3}) for day in range(2, 8)
    ]
    # One is there since it was due, so nothing is made.
    run("schedule", 8, due="2026-07-07", keep={"number": 1})
    assert backups.listed(store) == [*names[:-4:-1], by_hand]
    last = run("schedule", 9, due="2026-07-09", keep={"since": "2026-08-01"})
    assert set(store.names()) == {
        "dump.rdb",
        *(f"{n}{e}" for n in (by_hand, last) for e in ("", ".json")),
    }


def test_the_errors_of_the_store_say_where_and_why(info: dict[str, Any], store: Store):
    def error(**changes: str) -> str:
        with pytest.raises(StoreError) as raised:
            Store("s3", {**info, **changes}, {}).write(NAME, iter(DATA))
        return str(raised.value)

    address = info["endpoint"]
    assert error(**{"secret-key": "another"}) == f"{address}: SignatureDoesNotMatch"
    assert error(**{"access-key": "another"}) == f"{address}: InvalidAccessKeyId"
    assert error(bucket="missing") == f"{address}: NoSuchBucket"
    with pytest.raises(MissingError, match="NoSuchKey"):
        store.read(NAME)


def test_a_store_with_an_authority_of_its_own_is_trusted_by_that(info: dict[str, Any]):
    address = f"https://{HOST}:{object_store.TLS_PORT}"
    secure = {**info, "endpoint": address, "path": "secure"}
    chain = [AUTHORITY.pem]
    coded = [base64.b64encode(AUTHORITY.pem.encode()).decode()]
    for given in (json.dumps(chain), json.dumps(coded), AUTHORITY.pem):
        store = Store("s3", {**secure, "tls-ca-chain": given}, {})
        store.write(NAME, b"content")
        assert store.read(NAME) == b"content"
    with pytest.raises(StoreError, match=f"^{address}: "):
        Store("s3", secure, {}).read(NAME)


def test_a_proxy_is_used_but_for_hosts_without_one(info: dict[str, Any], store: Store):
    nobody = {"http": "http://127.0.0.1:1"}
    store.write(NAME, b"content")
    where = {**info, "path": store.path}
    with pytest.raises(StoreError):
        Store("s3", where, nobody).read(NAME)
    assert Store("s3", where, {**nobody, "no": HOST}).read(NAME) == b"content"


def test_a_list_is_asked_for_by_a_process(info: dict[str, Any], store: Store):
    backups.create(store, Agent([b"x"]), NAME, ABOUT)  # type: ignore[arg-type]
    where = {"kind": "s3", "info": {**info, "path": store.path}, "proxies": {}}
    request = {"work": "list", "store": where}
    assert json.loads(job.ask("backups", request, 30)) == [NAME]
    where["info"] |= {"secret-key": "another"}
    with pytest.raises(JobError, match=r": SignatureDoesNotMatch$"):
        job.ask("backups", request, 30)


def test_a_backup_that_is_cancelled_ends_and_nothing_stays(store: Store):
    def blocks() -> Iterator[bytes]:
        yield from DATA
        os.kill(os.getpid(), signal.SIGTERM)
        for _ in range(100):
            time.sleep(0.05)
            yield b"more"

    before = signal.signal(signal.SIGTERM, backups.cancel)
    try:
        with pytest.raises(JobError, match="^it was cancelled$"):
            backups.create(store, Agent(blocks()), NAME, ABOUT)  # type: ignore[arg-type]
    finally:
        signal.signal(signal.SIGTERM, before)
    assert store.names() == []


class Restoring(Agent):
    """Notes what it is to restore."""

    def run(
        self, *words: str, stdin: Iterable[bytes] = (), end: Callable[[str], None]
    ) -> Iterator[bytes]:
        if words == ("dump",):
            yield from super().run(end=end)
        else:
            self.restored = (*words[1:], b"".join(stdin))


def restore(store: Store, agent: Agent, name: str, saved_as: str, saves: bool = True) -> None:
    request = {"name": name, "saved_as": saved_as, "saves": saves, "about": ABOUT}
    before = signal.getsignal(signal.SIGTERM)
    try:
        backups.moved(store, agent, {"work": "restore", **request})
    finally:
        signal.signal(signal.SIGTERM, before)


def test_a_missing_backup_and_a_missing_bucket_are_told_apart(info, store):
    with pytest.raises(JobError, match="no such backup"):
        restore(store, Restoring([b"x"]), OLDER, NAME)
    assert store.names() == []
    with pytest.raises(StoreError, match="NoSuchBucket"):
        restore(Store("s3", {**info, "bucket": "missing"}, {}), Restoring([]), OLDER, NAME)


def test_keys_that_may_only_read_restore_where_nothing_is_to_be_saved(info, store):
    store.write(OLDER, b"content")
    reading = Store("s3", {**info, **object_store.READ_KEYS, "path": store.path}, {})
    agent = Restoring([b"what is there"])
    with pytest.raises(StoreError, match="AccessDenied"):
        restore(reading, agent, OLDER, NAME)
    restore(reading, agent, OLDER, NAME, saves=False)
    assert agent.restored == ("7", "-", b"content")


def test_a_restore_saves_what_is_there_and_passes_the_backup_on(store: Store):
    backups.create(store, Agent(DATA), OLDER, ABOUT)  # type: ignore[arg-type]
    store.write("dump.rdb", b"put there by hand")
    agent = Restoring([b"what is there"])
    whole = b"".join(DATA)
    restore(store, agent, OLDER, NAME)
    assert agent.restored == (str(len(whole)), hashlib.sha256(whole).hexdigest(), whole)
    restore(store, agent, "dump.rdb", LATER)
    assert agent.restored == ("17", "-", b"put there by hand")
    assert store.read(NAME) == b"what is there"
    assert backups.listed(store) == [LATER, NAME, OLDER]


class Unreliable(BaseHTTPRequestHandler):
    """Passes requests on to the store, but for each tenth; also as a proxy."""

    protocol_version = "HTTP/1.1"
    store = ""
    count = itertools.count(1)

    def do_PUT(self) -> None:
        length = int(self.headers.get("Content-Length") or 0)
        body = self.rfile.read(length)
        if next(self.count) % 10 == 0:
            self._answer(503, b"", [("Content-Length", "0")])
            return
        passed = HTTPConnection(self.store)
        # With the host that was signed.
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


def test_a_store_that_fails_each_tenth_request_has_all_in_the_end(
    info: dict[str, Any], store: Store, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(Unreliable, "store", info["endpoint"].partition("//")[2])
    with ThreadingHTTPServer((HOST, 0), Unreliable) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f"http://{HOST}:{server.server_port}"
        through = Store("s3", {**info, "path": store.path, "endpoint": address}, {})
        backups.create(through, Agent(DATA), NAME, ABOUT)  # type: ignore[arg-type]
        assert next(Unreliable.count) > 15
        assert b"".join(through.stream(NAME)) == b"".join(DATA)
        assert next(Unreliable.count) > 35
        server.shutdown()
    assert backups.listed(store) == [NAME]


def test_a_proxy_leads_to_a_store_that_has_no_address_here(info, store, monkeypatch):
    monkeypatch.setattr(Unreliable, "store", info["endpoint"].partition("//")[2])
    where = {**info, "path": store.path, "endpoint": "http://store.invalid"}
    with ThreadingHTTPServer((HOST, 0), Unreliable) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        through = Store("s3", where, {"http": f"http://{HOST}:{server.server_port}"})
        backups.create(through, Agent([b"x"]), NAME, ABOUT)
        server.shutdown()
    assert backups.listed(store) == [NAME]


class Full(Unreliable):
    """Has room for one part of a file; or is gone after that."""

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
def test_a_store_that_fails_in_the_middle_is_named(info, store, monkeypatch, vanishes, reason):
    monkeypatch.setattr(Full, "store", info["endpoint"].partition("//")[2])
    monkeypatch.setattr(Full, "vanishes", vanishes)
    with ThreadingHTTPServer((HOST, 0), Full) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f"http://{HOST}:{server.server_port}"
        through = Store("s3", {**info, "path": store.path, "endpoint": address}, {})
        with pytest.raises(StoreError, match=f"^{address}: {reason}"):
            backups.create(through, Agent(DATA), NAME, ABOUT)
        server.shutdown()
    assert backups.listed(store) == []
    backups.create(store, Agent([b"x"]), LATER, ABOUT)
    assert set(store.names()) == {LATER, f"{LATER}.json"}
