# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Scheduled restore tests with the real pod agent and a real Redis."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

import constants as c
from backups import archive, process, snapshot, tester
from backups.job import Job, Reporter
from backups.request import JobRequest, StoreSettings
from core.values.backups import Work
from core.values.restore_tests import Outcome, RestoreTest
from errors import NoRoomError
from tests.functional.helpers.fake_store import FakeStore, Reply, error_reply
from tests.functional.helpers.pod_agent import ClusterFactory, start_single
from tests.functional.helpers.real_cluster import Node, wait_until
from tests.functional.helpers.recording import ORIGIN, Recording
from tests.functional.helpers.restore import KEY, OTHER_KEY, restore_leftovers
from workload import backup_process
from workload.backup_agent import Replay, RestoreOrder

pytestmark = pytest.mark.extended


class Application:
    """A Redis with a stored base backup of one key, and three segments that each add a key."""

    def __init__(self, node: Node, server: FakeStore):
        self.node, self.server = node, server
        settings = StoreSettings("s3", server.info, {})
        self.request = JobRequest(
            Work.RESTORE, settings, ORIGIN, began_s=time.time(), is_dry_run=True
        )
        self.store = process.open_store(self.request)
        node.client().set("base", 1)
        self.recording = Recording(node, self.store)
        self.agent, self.base = self.recording.agent, self.recording.base.name
        for number in range(3):
            node.client().set(f"key:{number}", 1)
            self.end = self.recording.cut()
        node.client().set("not archived", 1)

    def back_up(self, **changes) -> str:
        request = replace(self.request, work=Work.BACKUP, began_s=time.time() + 1, **changes)
        snapshot.create(Job(request, self.store, self.agent, Reporter(request)))
        return request.name

    def test(self, **changes) -> RestoreTest:
        result = tester.run(replace(self.request, **changes), self.agent)
        assert (self.node.client().dbsize(), restore_leftovers(self.node)) == (5, set())
        return result

    def reason(self, outcome: Outcome = Outcome.FAILED, **changes) -> str:
        result = self.test(**changes)
        assert result.outcome is outcome, result
        return result.reason

    def slow_dry_run(self) -> RestoreOrder:
        """Return a dry-run request whose base backup takes half an hour to load."""
        replay = Replay("one", 1, f"{self.agent.redis_conf()}\nkey-load-delay 2000000000")
        return RestoreOrder("slow", 1, self.store.size(self.base), "", replay, is_dry_run=True)

    def await_helper(self) -> None:
        wait_until(self.node.host_path(f"{c.LIVE_DIR}/playback").exists, "the helper runs")


@pytest.fixture
def app(make_cluster: ClusterFactory, tmp_path: Path, monkeypatch) -> Iterator[Application]:
    monkeypatch.setattr(backup_process, "FOLDER", tmp_path / "job")
    monkeypatch.setattr(tester, "ARCHIVE_WAIT_S", 0)
    with FakeStore() as server, server.listening():
        made = Application(start_single(make_cluster(1)), server)
        yield made
        made.agent.kill()


def flipped(content: bytes, at: int) -> bytes:
    changed = bytearray(content)
    changed[at] ^= 1
    return bytes(changed)


def test_restore_test_verifies_newest_own_backup_and_stores_result(app: Application):
    app.back_up(origin=replace(ORIGIN, application="other", deployment="prod/2"))
    for to_time, target, keys in (("", app.base, 1), ("latest", app.end, 4)):
        result = app.test(to_time=to_time)
        assert (result.outcome, result.target, result.keys) == (Outcome.PASSED, target, keys)
        assert archive.read_restore_tests(app.store) == [result]
    assert backup_process.latest_report(Work.RESTORE) is None


@pytest.mark.parametrize("keys", ["", KEY], ids=["plain", "encrypted"])
def test_damage_to_newest_backup_is_reported(app: Application, keys: str):
    name = app.back_up(keys=keys)
    intact = app.store.read(name)
    for content, damage in (
        (intact[:-1], "truncated"),
        (b"", "truncated"),
        *((flipped(intact, at), "corrupt") for at in (0, 40, -20)),
    ):
        app.store.write(name, content)
        assert app.reason(keys=keys).startswith(f"object {name} is {damage}: ")
    app.store.write(f"{name}.json", b"{")
    assert app.reason(keys=keys).startswith(f"{name}.json is corrupt")
    app.store.delete(name)
    assert f"backup {name}: the store has no such backup" in app.test(keys=keys).text


def test_damage_to_segment_is_reported(app: Application):
    path = app.recording.segments[1].path
    intact = app.store.read(path)
    for content, cause in ((intact[:-9], "unexpected EOF"), (flipped(intact, -6), "checksum")):
        app.store.write(path, content)
        reason = app.reason(to_time="latest")
        assert reason.startswith("cannot replay a segment: it is damaged")
        assert reason.endswith(f"({path})")
        assert cause in reason
    app.store.delete(path)
    assert "a segment is missing" in app.reason(to_time="latest")


def test_failed_test_ends_recovery_window_until_segment_is_repaired(app: Application):
    def ends() -> list[int]:
        backups = archive.own_backups(app.store, ORIGIN)
        return [each.until_ms for each in archive.survey(app.store, backups).periods]

    first, second, third = app.recording.segments
    intact = app.store.read(second.path)
    app.store.write(second.path, flipped(intact, -6))
    assert "it is damaged" in app.reason(to_time="latest")
    assert ends() == [first.until_ms]
    # Later tests fail too, although no recovery window reaches the present.
    reason = app.reason(to_time="latest", began_s=third.until_ms / 1000)
    assert reason.startswith("a segment is damaged")

    app.store.write(second.path, intact)
    assert ends() == [third.until_ms]
    assert app.test(to_time="latest").has_passed


def test_failed_download_or_missing_key_is_no_damage(app: Application):
    path = app.recording.segments[1].path
    intact, backups = app.store.read(path), archive.own_backups(app.store, ORIGIN)
    whole = archive.survey(app.store, backups)
    for reply, cause in (
        (error_reply(403, "AccessDenied"), "AccessDenied"),
        (Reply(200, flipped(intact, -6)), "it is damaged"),
    ):
        replies = [reply]
        app.server.intercept = lambda r, left=replies: (
            left.pop() if left and r.path.endswith(path) else None
        )
        assert cause in tester.run(replace(app.request, to_time="latest"), app.agent).reason
        wait_until(lambda: not restore_leftovers(app.node), "the dry run has removed its files")
        assert archive.survey(app.store, backups) == whole

    app.store.write(path, app.store.read(app.back_up(keys=KEY)))
    for keys in ("", OTHER_KEY):
        reason = app.reason(to_time="latest", keys=keys, restores=app.base)
        assert "it is encrypted" in reason and reason.endswith(f"({path})")
        assert archive.survey(app.store, backups) == whole


def test_wrong_key_and_write_only_credentials_are_reported(app: Application):
    app.back_up(keys=KEY)
    assert "the backup-key secret does not decrypt it" in app.reason(keys=OTHER_KEY)
    denied = error_reply(403, "AccessDenied")
    app.server.intercept = lambda r: denied if r.method == "GET" and not r.query else None
    for to_time in ("", "latest"):
        reason = app.reason(keys=KEY, to_time=to_time)
        assert reason.startswith("the store cannot be read: ")
        assert "AccessDenied" in reason
    app.server.intercept = lambda _: None
    assert archive.read_restore_tests(app.store)[0].reason == reason


def test_restore_test_is_skipped_without_current_backup_or_resources(app: Application):
    skipped = Outcome.SKIPPED
    assert "has no backup" in app.reason(skipped, origin=replace(ORIGIN, deployment="prod/2"))
    assert "reaches the present" in app.reason(skipped, to_time="latest", began_s=time.time() + 60)
    assert "the volume has" in app.reason(skipped, reserved_bytes=1 << 60)
    for limit in (100_000, 3_000_000):
        app.agent.before = f"mkdir -p /sys/fs/cgroup && echo {limit} >/sys/fs/cgroup/memory.max"
        assert "MiB of memory" in app.reason(skipped, to_time="latest")


def test_dry_run_stops_when_node_runs_short_of_memory(app: Application):
    meminfo, text = f"{c.CONFIG_DIR}/meminfo", "MemTotal: 1024000 kB\nMemAvailable: {} kB\n"
    app.node.host_path(meminfo).write_text(text.format(512000))
    app.agent.before = f"mount --bind {meminfo} /proc/meminfo"
    with app.agent.restore("", app.slow_dry_run()) as exchange:
        exchange.send([app.store.read(app.base)])
        app.await_helper()
        # Overwrite in place. If the file were truncated, the agent could read 0 as available.
        with app.node.host_path(meminfo).open("r+") as file:
            file.write(text.format(" 51200"))
        with pytest.raises(NoRoomError, match="the node has 50 MiB of memory available"):
            exchange.result()
    assert restore_leftovers(app.node) == set()


@pytest.mark.parametrize(
    ("limit_file", "stat_file", "text"),
    [
        ("memory.max", "memory.stat", "anon {}\nfile 1000000000\n"),
        ("memory/memory.limit_in_bytes", "memory/memory.stat", "cache 1000000000\nrss {}\n"),
    ],
    ids=["cgroup-v2", "cgroup-v1"],
)
def test_dry_run_stops_when_other_processes_fill_container(
    app: Application, limit_file: str, stat_file: str, text: str
):
    folder = f"{c.CONFIG_DIR}/cgroup"
    cgroup = app.node.host_path(folder)
    (cgroup / "memory").mkdir(parents=True)
    (cgroup / limit_file).write_text(str(1000 << 20))
    (cgroup / stat_file).write_text(text.format(10 << 20))
    app.agent.before = f"mkdir -p /sys/fs/cgroup && mount --bind {folder} /sys/fs/cgroup"
    with app.agent.restore("", app.slow_dry_run()) as exchange:
        exchange.send([app.store.read(app.base)])
        app.await_helper()
        (cgroup / stat_file).write_text(text.format(950 << 20))
        wait_until(lambda: not restore_leftovers(app.node), "the dry run has removed its files")
        with pytest.raises(NoRoomError, match="uses 950 MiB of memory, and is limited to 1000"):
            exchange.result()


def test_abandoned_dry_run_does_not_block_real_restore(app: Application):
    with app.agent.restore("", app.slow_dry_run()) as exchange:
        exchange.send([app.store.read(app.base)])
        exchange.reader().close()
        app.await_helper()
    app.recording.restore("latest")
    assert app.node.client().dbsize() == 4
