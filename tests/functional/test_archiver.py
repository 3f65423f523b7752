# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The archiver and the pod agent stream a real Redis to a fake object store."""

import hashlib
import itertools
import json
import os
import random
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Self

import pytest
from msgspec.structs import replace

from backups import archive, archiver, process, uploader
from backups.request import JobRequest, StoreSettings
from core.backup_format.timelines import Segment
from core.parsers.timestamps import format_ms
from core.values.backups import Work
from errors import JobError
from tests.functional.helpers.fake_store import BUCKET, FakeStore, error_reply
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    is_writable_primary,
    start_single,
    write_guard,
)
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)
from tests.functional.helpers.recording import ORIGIN, NodeAgent, Recording
from tests.functional.helpers.restore import KEY
from workload import backup_process

MIB = 1 << 20


class RunningArchiver:
    """An in-process archiver for a Redis with a replication backlog of 1 MiB."""

    def __init__(self, node: Node, server: FakeStore):
        self.node, self.server, self.client = node, server, node.client(timeout_s=60)
        self.client.config_set("repl-backlog-size", MIB)
        self.agent = NodeAgent(node)
        settings = StoreSettings("s3", server.info, {})
        self.archiver = archiver.Archiver(JobRequest(Work.BASE, settings, ORIGIN), self.agent)
        self.thread = threading.Thread(target=self.archiver.run, daemon=True)

    def __enter__(self) -> Self:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.archiver.stop()
        self.agent.kill()

    def change(self, **info: str) -> None:
        request = self.archiver.request
        settings = replace(request.store, info={**request.store.info, **info})
        backup_process.ARCHIVER.send(replace(request, store=settings).encode())
        wait_until(lambda: self.archiver.request.store == settings, "the settings are applied")

    def catch_up(self) -> None:
        """Wait until all writes so far are archived."""
        self.client.set("mark", 1)
        now_ms = time.time() * 1000
        wait_until(lambda: self.agent.progress.until_ms > now_ms, "the store has the writes")

    def segments(self) -> list[Segment]:
        """Return the stored segments, asserting that they form one timeline without gaps."""
        store = process.open_store(self.archiver.request)
        (timeline,) = archive.read_timelines(store)
        found = archive.segments(store, timeline, timeline.first_ms, int(time.time() * 1000))
        assert all(a.last == b.first for a, b in itertools.pairwise(found))
        return found


@pytest.fixture
def server(tmp_path: Path, monkeypatch) -> Iterator[FakeStore]:
    monkeypatch.setattr(backup_process, "FOLDER", tmp_path)
    monkeypatch.setattr(archiver, "_PAUSE_S", 0.3)
    monkeypatch.setattr(archiver, "_BASE_PAUSE_S", 0.3)
    with FakeStore() as made, made.listening():
        yield made


def start_archived(node: Node) -> Node:
    """Start a single Redis whose pod agent publishes the time for continuous backup."""
    node.set(continuousBackup=True)
    return start_single(node.cluster)


@pytest.fixture
def running(new_node: Node, server: FakeStore) -> Iterator[RunningArchiver]:
    with RunningArchiver(start_archived(new_node), server) as made:
        made.catch_up()
        yield made


@pytest.fixture
def trio(make_cluster: ClusterFactory) -> RealCluster:
    cluster = make_cluster(3)
    for node in cluster.nodes.values():
        node.config = replace(node.config, continuous_backup=True)
    cluster.form().replicate("first")
    return cluster


def test_failover_with_stale_replica_leaves_no_gap(trio: RealCluster, server: FakeStore):
    old, new, stale = trio.nodes.values()
    stale.client().config_set("masterauth", "wrong")
    stale.client().client_kill_filter(_type="master")
    with RunningArchiver(old, server) as before:
        before.catch_up()
    trio.hand_over(old.host, new.host)
    old.kill()
    stale.client().config_set("masterauth", CREDENTIALS["replication"])
    wait_until(stale.has_stream, "the stale replica is in sync")
    wait_until(
        lambda: write_guard(new) == 1 and is_writable_primary(new), "the write guard is satisfied"
    )
    ends = [each.client().info()["second_repl_offset"] for each in (stale, new)]
    assert 0 < ends[0] < before.segments()[-1].last < ends[1]

    with RunningArchiver(new, server) as after:
        after.catch_up()

        assert len({each.history for each in after.segments()}) == 2
        assert new.client().info()["connected_slaves"] == 1


@pytest.mark.extended
def test_primary_is_polled_while_no_replica_is_reachable(trio: RealCluster, server: FakeStore):
    primary, *replicas = trio.nodes.values()
    for node in replicas:
        # Close the replica's port; its replication link stays up.
        node.client().config_set("port", 0)

    with RunningArchiver(primary, server) as running:
        running.catch_up()
        running.catch_up()

        assert len(running.segments()) > 1
        assert write_guard(primary) == 1


@pytest.mark.extended
def test_stall_is_reported_with_its_cause_and_ends_by_itself(
    running: RunningArchiver, monkeypatch
):
    monkeypatch.setattr(archiver, "_PATIENCE_S", 0.0)
    report = backup_process.archiver_report

    running.node.kill("redis")
    killed_ms = time.time() * 1000
    wait_until(lambda: "is unreachable or restarting" in report().problem, "the cause is reported")
    assert running.agent.progress.until_ms <= killed_ms + 1, (
        "progress must stop, so that the alert fires"
    )

    running.node.start_redis()
    wait_until(lambda: running.agent.progress.gaps == 1, "a new timeline starts")
    wait_until(
        lambda: report().lacks_base_s and not report().problem, "a base backup is requested"
    )


@pytest.mark.extended
def test_agent_acknowledges_stream_while_it_hands_over_huge_segment(new_node: Node):
    """Redis drops a replica that is silent for ``repl-timeout``."""
    client = start_archived(new_node).client(timeout_s=60)
    client.config_set("auto-aof-rewrite-percentage", 0, "repl-timeout", int(TIMEOUT_S))

    def archiver_lag_s() -> int:
        return client.info("replication")["slave0"]["lag"]

    def acknowledgements() -> int:
        return client.info("commandstats")["cmdstat_replconf"]["calls"]

    with NodeAgent(new_node).exchange("record", {"BACKUP_KEYS": ""}) as exchange:
        exchange.send([b'{"timeline": "", "positions": []}\n'])
        with exchange.reader() as output:
            while "Reading from" not in json.loads(output.readline()).get("note", ""):
                pass
            client.set("large", os.urandom(32 * MIB))
            while (size := json.loads(output.readline()).get("bytes", 0)) < 32 * MIB:
                output.read(size)
            # An agent whose output is blocked stays silent, so that Redis buffers no more for it.
            wait_until(lambda: archiver_lag_s() >= 2, "the agent is blocked")
            before = acknowledgements()

            output.read(8 * MIB)

            wait_until(lambda: acknowledgements() > before, "the agent acknowledges")


@pytest.mark.extended
def test_huge_value_is_archived_and_replayed_in_bounded_memory(
    running: RunningArchiver,
):
    client, value = running.client, os.urandom(100 * MIB)
    client.config_set("auto-aof-rewrite-percentage", 0)
    recording = Recording(running.node, process.open_store(running.archiver.request))
    client.set("large", value)
    client.set("next", os.urandom(8 * MIB))
    running.catch_up()
    archiving_bytes = running.agent.peak_bytes

    assert max(each.last - each.first for each in running.segments()) > len(value)
    assert running.agent.progress.gaps == 0

    moment = format_ms(running.agent.progress.until_ms)
    client.delete("large")
    recording.restore(moment)
    replay_bytes = recording.agent.peak_bytes

    print(f"peak memory: archiving {archiving_bytes >> 20} MiB, replay {replay_bytes >> 20} MiB")
    digest = client.eval("return redis.sha1hex(redis.call('GET', KEYS[1]))", 1, "large")
    assert digest == hashlib.sha1(value).hexdigest()
    assert 0 < archiving_bytes < len(value) and 0 < replay_bytes < len(value)


@pytest.mark.long
def test_archiver_sustains_20_mb_per_second_with_high_latency_store(running: RunningArchiver):
    """Verifies the throughput stated in docs/reference/object-stores.md."""
    running.server.intercept = lambda _: time.sleep(0.3)
    running.client.config_set("auto-aof-rewrite-percentage", 0)
    value, begun_s = random.Random(1).randbytes(10**6), time.monotonic()
    for number in range(800):
        running.client.set("page", value)
        time.sleep(max(0.0, begun_s + number / 20 - time.monotonic()))
    took_s, lag_s = time.monotonic() - begun_s, time.time() - running.agent.progress.until_ms / 1e3
    running.catch_up()

    print(f"{800 / took_s:.1f} MB/s, and then {lag_s:.1f} s behind")
    assert 800 / took_s > 19.5
    # Buffers hide a slow archiver. At 18 MB/s it would be 4 s behind, plus the last segment.
    assert lag_s < 4
    assert len(running.segments()) > 40


def test_buffered_writes_survive_credential_change(running: RunningArchiver):
    def refuse_old_keys(request):
        has_old_key = "Credential=who/" in request.headers["Authorization"]
        return error_reply(403, "InvalidAccessKeyId") if has_old_key else None

    running.server.intercept = refuse_old_keys
    for _ in range(8):
        running.client.set("page", os.urandom(MIB))
    wait_until(
        lambda: "InvalidAccessKeyId" in backup_process.archiver_report().problem,
        "an error is reported",
    )

    running.change(**{"access-key": "another"})
    running.catch_up()

    assert sum(each.last - each.first for each in running.segments()) > 8 * MIB
    assert backup_process.archiver_report().problem == ""


@pytest.mark.extended
def test_archiver_starts_on_store_that_denies_missing_objects_and_deletions(
    new_node: Node, server: FakeStore
):
    server.missing = denied = error_reply(403, "AccessDenied")
    server.intercept = lambda request: denied if request.method == "DELETE" else None
    with RunningArchiver(start_archived(new_node), server) as running:
        running.catch_up()

        assert running.segments()


@pytest.mark.extended
def test_protected_bucket_is_reported_at_start_and_archiving_resumes_without_protection(
    new_node: Node, server: FakeStore
):
    def refuse_overwrites(request):
        exists = request.path.removeprefix(f"/{BUCKET}/") in server.objects
        is_refused = exists and request.method != "GET"
        return error_reply(403, "RetentionPolicyNotMet") if is_refused else None

    server.intercept, report = refuse_overwrites, backup_process.archiver_report
    with RunningArchiver(start_archived(new_node), server) as running:
        running.client.set("first", 1)
        wait_until(lambda: report().is_store_protected, "the protection is reported")
        assert "RetentionPolicyNotMet" in report().problem
        (description,) = server.objects

        server.intercept = lambda _: None
        running.catch_up()

        assert description == f"continuous/{running.segments()[0].timeline}.json"
        assert (report().problem, report().is_store_protected) == ("", False)


@pytest.mark.extended
def test_damaged_segment_leads_to_new_base_backup_and_reported_gap(
    running: RunningArchiver, monkeypatch
):
    monkeypatch.setattr(uploader, "CHECK_PERIOD_S", 0.0)
    store, report = process.open_store(running.archiver.request), backup_process.archiver_report
    wait_until(lambda: report().lacks_base_s, "the first base backup is requested")
    recording = Recording(running.node, store)
    wait_until(lambda: not report().lacks_base_s, "the first base backup is found")
    running.catch_up()
    running.catch_up()
    store.write(running.segments()[-1].path, b"damaged")

    with pytest.raises(JobError, match="it is damaged"):
        recording.restore("latest", is_dry_run=True)

    wait_until(lambda: report().lacks_base_s, "another base backup is requested")
    base = Recording(running.node, store).base
    wait_until(lambda: report().gap_ms == base.time_ms, "the gap is reported")
    wait_until(lambda: report().lacks_base_s is None, "the new base backup is found")
    assert running.agent.progress.gaps == 1
    running.catch_up()
    assert len(archive.survey(store, archive.own_backups(store, ORIGIN)).periods) == 2
    assert recording.restore("latest", is_dry_run=True).keys == 1


@pytest.mark.extended
def test_new_key_encrypts_next_segments_of_same_timeline(running: RunningArchiver):
    running.archiver.request = replace(running.archiver.request, keys=KEY)
    for _ in range(3):
        running.catch_up()

    first, *_, last = (running.server.objects[each.path] for each in running.segments())
    assert first.startswith(b"\x1f\x8b") and last.startswith(b"age-encryption.org/")


@pytest.mark.extended
def test_archiver_stops_without_writing_when_store_path_changes(running: RunningArchiver):
    running.change(path="elsewhere")
    running.client.set("later", 1)

    wait_until(lambda: not running.thread.is_alive(), "the archiver stops")

    assert not any(key.startswith("elsewhere") for key in running.server.objects)
