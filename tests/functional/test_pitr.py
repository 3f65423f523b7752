# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Point-in-time recovery with the worker, the pod agent and a real Redis."""

import contextlib
import gzip
import os
import random
import re
import shutil
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import redis

import constants as c
from backups.store import Store
from core.parsers.timestamps import format_ms
from errors import AdapterError
from lab.client import cache
from lab.images import image
from lab.timeouts import scaled
from tests.functional.helpers.data_types import write_each_type
from tests.functional.helpers.fake_store import FakeStore
from tests.functional.helpers.images import selected_and
from tests.functional.helpers.pod_agent import ClusterFactory, start_single
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, wait_until
from tests.functional.helpers.recording import Recording
from tests.functional.helpers.restore import restore_header, start_on_image
from trials import server_image
from trials.clients import digest
from trials.clients.operations import SHORT_TTL_MS
from trials.clients.raw import Server
from trials.clients.workload import Workload
from trials.processes import has_exited
from workload import backup_process
from workload.backup_agent import Replay

SEED = os.environ.get("PAIRS_SEED") or "1"
LATER_MS = 4102444800_000
ONE_MEMBER = ("MEMBERS", 1, "kept")
OTHER_IMAGES = ("charmed-redis", "redis-7.0", "redis-7.2", "redis-8.8", "valkey-8.1", "valkey-9")


@pytest.fixture
def store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Store]:
    monkeypatch.setattr(backup_process, "FOLDER", tmp_path / "job")
    with FakeStore() as server, server.listening():
        yield Store("s3", server.info, {})


@pytest.fixture
def recording(make_cluster: ClusterFactory, store: Store) -> Recording:
    """Return a continuous backup of three one-key segments; Redis has only the key ``present``."""
    node = start_single(make_cluster(1))
    node.client().set("base", 1)
    made = Recording(node, store)
    for number in range(3):
        node.client().set(f"key:{number}", 1)
        made.cut()
    node.client().flushall()
    node.client().set("present", 1)
    return made


def leftovers(node: Node) -> list[str]:
    names = [path.name for path in node.host_path(c.STORAGE_DIR).glob("restore-*")]
    return [name for name in names if name != "restore-state"]


def restore_error(recording: Recording, moment: str = "latest", **more) -> str:
    """Assert that the restore fails and changes nothing, and return its error."""
    with pytest.raises(AdapterError) as failed:
        recording.restore(moment, **more)
    assert recording.node.client().keys() == ["present"]
    assert leftovers(recording.node) == []
    return str(failed.value)


@pytest.mark.parametrize("name", selected_and(long=("redis-8.0", *OTHER_IMAGES)))
def test_restore_reproduces_dataset_at_target_time(
    make_cluster: ClusterFactory, store: Store, name: str
):
    node, image_root = start_on_image(make_cluster, name)
    client = node.client()
    client.set_response_callback("COMMAND", lambda reply: reply)
    client.set("extended:base", 1, px=600_000)
    has_expiring_members = server_image.version(name).is_at_least(redis=(8, 12))
    client.sadd("members", "kept", "other")
    recording = Recording(node, store, image_root)

    # The original TTLs of these keys expire before the restore.
    expiry_s = time.time() + scaled(2)
    with client.pipeline() as batch:
        batch.set("extended", 1, pxat=int(expiry_s * 1000)).incr("extended")
        batch.pexpireat("extended:base", int(expiry_s * 1000))
        batch.pexpireat("extended", LATER_MS).persist("extended:base")
        if has_expiring_members:
            batch.execute_command("SPEXPIREAT", "members", int(expiry_s * 1000), *ONE_MEMBER)
            batch.execute_command("SPERSIST", "members", *ONE_MEMBER)
        batch.execute()
    reads = [*write_each_type(client), "GET extended", "GET extended:base", "MGET a b"]
    reads.append("SMEMBERS members")

    def data() -> dict[str, object]:
        return {each: client.execute_command(*each.split()) for each in reads}

    recording.cut()
    client.eval("redis.call('INCR', 'a') redis.call('INCR', 'b')", 0)
    before = data()
    client.eval("redis.call('INCR', 'a') redis.call('INCR', 'b')", 0)
    # A restore point inside a transaction, which the real archiver never produces.
    within_script = recording.mark(before=b"*1\r\n$4\r\nEXEC\r\n")
    client.flushall()
    client.set("after", 1)
    end = recording.cut()
    wait_until(lambda: time.time() > expiry_s, "the first expiry has passed")

    recording.restore(within_script)
    assert data() == before
    assert (before["GET extended"], before["MGET a b"]) == ("2", ["1", "1"])
    assert recording.restore("latest").name == end
    assert client.keys() == ["after"]
    assert leftovers(node) == []


@pytest.mark.extended
@pytest.mark.parametrize("name", selected_and(extended=("redis-8.0",), long=OTHER_IMAGES))
def test_random_workload_is_restored_after_its_ttls_expire(
    make_cluster: ClusterFactory, store: Store, name: str
):
    node, image_root = start_on_image(make_cluster, name)
    server, rng = Server(node.host, CREDENTIALS["default"]), random.Random(f"{SEED} {name}")
    # Redis 8 does not replicate the update of a vector.
    without = ("vector_updates",) if server_image.version(name).is_at_least(redis=(8,)) else ()
    moments = {}
    with contextlib.closing(Workload(server, rng.getrandbits(32), without)) as workload:
        for _ in range(300):
            workload.send()
        recording = Recording(node, store, image_root)
        for _ in range(3):
            for _ in range(rng.randrange(100, 400)):
                workload.send()
            found = digest.take(server)
            moments[recording.cut()] = found
    expiry_s = time.time() + SHORT_TTL_MS[1] / 1000
    wait_until(lambda: time.time() > expiry_s, "the short expiries have passed")

    for moment in rng.sample(sorted(moments), len(moments)):
        recording.restore(moment)
        assert digest.differences(moments[moment], digest.take(server)) == []


@pytest.mark.extended
def test_key_expired_in_base_backup_survives_if_ttl_was_removed_later(node: Node, store: Store):
    client = node.client()
    # The stream selects database 3 before the base backup, and does not repeat the SELECT.
    Recording(node, store)
    time.sleep(1)  # Backup names have a resolution of one second.
    client.execute_command("SELECT", 3)
    expiry_s = time.time() + scaled(6)
    client.set("session", 1, pxat=int(expiry_s * 1000))
    recording = Recording(node, store)
    assert client.persist("session")
    client.incr("session")
    recording.cut()
    wait_until(lambda: time.time() > expiry_s, "the first expiry has passed")
    client.flushall()
    recording.restore("latest")
    assert client.info("keyspace").keys() == {"db3"}
    assert client.get("session") == "2"


@pytest.mark.extended
def test_writes_after_slow_flush_are_restored(make_cluster: ClusterFactory, store: Store):
    """While Redis 8 frees flushed keys in a thread, it reads commands but delays running them."""
    node, image_root = start_on_image(make_cluster, "redis-8.0")
    client = node.client()
    for batch in range(10):
        client.eval("for i = 1, 50000 do redis.call('SET', ARGV[1] .. ':' .. i, i) end", 0, batch)
    recording = Recording(node, store, image_root)
    client.execute_command("FLUSHALL", "SYNC")
    client.set("after", 1)
    recording.cut()
    client.set("not recorded", 1)

    recording.restore("latest")
    assert client.keys() == ["after"]


def changed(old: bytes, new: bytes) -> Callable[[bytes], bytes]:
    return lambda stored: gzip.compress(gzip.decompress(stored).replace(old, new, 1))


def test_missing_damaged_or_foreign_segment_is_reported(recording: Recording):
    store, history = recording.store, recording.base.history.encode()
    first, second, third = recording.segments
    other_history = lambda stored: gzip.compress(  # noqa: E731
        gzip.decompress(stored).replace(history, b"0" * 40)
    )
    for segment, change, reason in (
        (second, lambda stored: stored[:-1], "it is damaged"),
        (third, lambda stored: stored[:-8] + bytes(8), "it is damaged"),
        (second, lambda _: b"", "it is damaged"),
        (second, lambda _: store.read(first.path), "its offsets do not match its name"),
        (second, changed(b'"one"', b'"two"'), "it belongs to another timeline, two"),
        (second, other_history, "it does not continue the segment before it"),
        (first, other_history, "it does not continue the base backup"),
    ):
        intact = store.read(segment.path)
        store.write(segment.path, change(intact))
        error = restore_error(recording)
        assert error.startswith(f"cannot replay a segment: {reason}")
        assert error.endswith(f"({segment.path})")
        store.write(segment.path, intact)

    store.delete(second.path)
    offsets = f"{second.first:016d}-{second.last:016d}"
    assert restore_error(recording).startswith(f"a segment is missing: continuous/one/*/{offsets}")
    store.write(recording.timeline.path, b"{")
    assert "continuous/one.json is corrupt" in restore_error(recording)
    store.write(recording.timeline.path, recording.timeline.encode().encode())
    # Cut the whole checksum: its last byte alone may equal the byte that the agent gets next.
    store.write(recording.base.name, store.read(recording.base.name)[:-8])
    assert restore_error(recording, format_ms(first.until_ms)).startswith("its base backup: ")


@pytest.mark.extended
def test_failed_replayed_command_fails_restore_unless_allowed(recording):
    segment, store = recording.segments[1], recording.store
    intact = store.read(segment.path)
    store.write(segment.path, changed(b"$3\r\nSET\r\n", b"$3\r\nNEW\r\n")(intact))
    assert restore_error(recording) == (
        "a helper Redis cannot apply the writes: unknown command 'NEW'. "
        "If the command failed on the primary too, restore with allow-failed-commands=true"
    )
    store.write(segment.path, changed(b"$3\r\nSET\r\n", b"$3\r\nGET\r\n")(intact))
    assert "wrong number of arguments for 'get'" in restore_error(recording)

    warning = recording.restore("latest", allows_failed_commands=True).warning

    assert warning.startswith("1 replayed commands returned an error, the first: get: wrong")
    assert set(recording.node.client().keys()) == {"base", "key:0", "key:2"}


@pytest.mark.extended
def test_writes_to_missing_database_are_never_replayed_into_another(recording: Recording):
    with recording.node.client() as client:
        client.execute_command("SELECT", 9)
        client.set("present", "of another database")
        client.execute_command("SELECT", 0)
    recording.cut()
    with recording.node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write("databases 4\n")

    assert "raise the option databases" in restore_error(recording, allows_failed_commands=True)


def test_dry_run_replays_writes_and_changes_nothing(recording: Recording):
    report = recording.restore("latest", is_dry_run=True)

    assert (report.keys, report.data_bytes > 0) == (4, True)
    assert recording.node.client().keys() == ["present"]


@pytest.mark.extended
def test_replay_respects_memory_and_volume_limits(node: Node, store: Store):
    recording = Recording(node, store)
    node.client().config_set("rdbcompression", "no")
    with node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write("rdbcompression no\n")
    # SETRANGE creates a large dataset from a short stream.
    for number in range(30):
        node.client().setrange(f"large:{number}", 2_000_000, "x")
    moment = recording.mark()
    node.client().flushall()
    node.client().set("present", 1)
    recording.cut()
    # The restored dataset alone exceeds this limit, so the result does not depend on how much
    # memory Redis has released since FLUSHALL.
    limit = 50_000_000
    recording.agent.before = f"mkdir -p /sys/fs/cgroup && echo {limit} >/sys/fs/cgroup/memory.max"
    assert re.search(r"more than \d+ MiB of memory", restore_error(recording, moment))
    recording.agent.before = f"mount -t tmpfs -o size=150m tmpfs {c.STORAGE_DIR}"
    assert restore_error(recording, moment).startswith("the volume has ")


@pytest.mark.extended
def test_killed_replay_leaves_old_data_and_no_helper_process(
    recording: Recording, monkeypatch: pytest.MonkeyPatch
):
    node, pipe = recording.node, f"{c.CONFIG_DIR}/pipe"
    os.mkfifo(node.host_path(pipe))
    base = recording.store.read(recording.base.name)
    line = restore_header(len(base), point=Replay("one", 1, recording.agent.redis_conf()))
    command = f"exec {c.AGENT} restore <{pipe}"
    process = node.spawn("sh", "-c", command, log="restore")
    socket = node.host_path(f"{c.LIVE_DIR}/playback")
    with node.host_path(pipe).open("wb", buffering=0) as given:
        given.write(line.encode() + base)
        wait_until(socket.exists, "the helper runs")
        # Use a relative path, because a socket path is limited to 107 bytes.
        monkeypatch.chdir(socket.parent)
        helper = redis.Redis(unix_socket_path=socket.name, retry=None)
        wait_until(lambda: helper.info()["master_link_status"] == "up", "the helper is in sync")
        assert helper.info()["tcp_port"] == 0
        pid = helper.info()["process_id"]
        process.send_signal(signal.SIGKILL)
        process.wait()
    wait_until(lambda: has_exited(pid), "the helper exits")
    wait_until(lambda: leftovers(node) == [], "the temporary files are removed")
    assert node.client().keys() == ["present"]


@pytest.mark.long
def test_module_commands_are_replayed(make_cluster: ClusterFactory, store: Store):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    module = f"{c.CONFIG_DIR}/search.so"
    root = Path(image("redis-modules", cache()).root)
    shutil.copy(root / "usr/local/lib/redis/modules/redisearch.so", node.host_path(module))
    with node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write(f"loadmodule {module}\n")
    client = start_single(cluster).client()
    client.execute_command("FT.SUGADD", "words", "hello", 1)
    recording = Recording(node, store)
    client.execute_command("FT.SUGADD", "words", "help", 1)
    recording.cut()
    client.flushall()
    recording.restore("latest")
    assert client.execute_command("FT.SUGLEN", "words") == 2
