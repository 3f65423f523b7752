# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The clients against real Redis and Sentinel on loopback addresses, without a model."""

import json
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import redis

from lab.waiting import wait_until
from trials.clients import checker, topology, wire
from trials.clients.checker import Gap, WriteLog
from trials.clients.topology import NodeView, RedisView, SentinelView
from trials.clients.writer import Write, Writer, WriterProcess
from trials.redis_server import RedisServer

APP = "redis-k8s"
PASSWORD = "a-password"
SENTINEL_PASSWORD = "another-password"
LIMIT_S = 60.0


def is_primary_known(access: wire.Access) -> bool:
    try:
        return bool(wire.Sentinels(access).primary_host())
    except wire.NoPrimaryError:
        return False


def start_redis(host: str, primary: str) -> RedisServer:
    options = ["--appendonly", "yes", "--replica-announce-ip", host]
    if host != primary:
        options += ["--replicaof", primary, str(wire.REDIS_PORT)]
    return RedisServer(*options, host=host, password=PASSWORD)


def start_sentinel(host: str, primary: str, down_after_ms: int) -> RedisServer:
    conf = (
        f"sentinel announce-ip {host}\n"
        f"sentinel monitor {APP} {primary} {wire.REDIS_PORT} 2\n"
        f"sentinel auth-pass {APP} {PASSWORD}\n"
        f"sentinel down-after-milliseconds {APP} {down_after_ms}\n"
    )
    server = RedisServer(
        host=host, port=wire.SENTINEL_PORT, password=SENTINEL_PASSWORD, sentinel=conf
    )
    # Speed up discovery: by default Sentinel polls INFO every 10 s, and says hello every 2 s.
    server.client.execute_command("SENTINEL", "DEBUG", "INFO-PERIOD", 300, "PUBLISH-PERIOD", 300)
    return server


class Cluster:
    """Three Redis and three Sentinels, each pair on its own address; stands in for a model."""

    name = "loopback"

    def __init__(self, stack: ExitStack, down_after_ms: int):
        self.hosts = {f"{APP}/{n}": f"127.0.73.{n + 1}" for n in range(3)}
        self.scale = 3
        self.servers: dict[tuple[str, str], RedisServer] = {}
        primary = self.hosts[f"{APP}/0"]
        for host in self.hosts.values():
            self.servers["redis", host] = stack.enter_context(start_redis(host, primary))
            sentinel = start_sentinel(host, primary, down_after_ms)
            self.servers["sentinel", host] = stack.enter_context(sentinel)

    def kill(self, kind: str, host: str) -> None:
        self.servers[kind, host].kill()

    def catch_up(self) -> None:
        """Wait until the replicas have the first primary's stream, with the Sentinels' hellos."""
        primary, *replicas = (self.servers["redis", host] for host in self.hosts.values())
        for replica in replicas:
            replica.catch_up(primary)

    def client(self, host: str) -> redis.Redis:
        return self.servers["redis", host].connect()

    # The topology.Lab protocol
    def status(self) -> dict[str, Any]:
        units = {
            unit: {"host": host, "address": host, "life": "alive"}
            for unit, host in self.hosts.items()
        }
        return {"applications": {APP: {"scale": self.scale, "units": units}}}

    def run(self, unit: str, action: str) -> Any:
        results = {
            "get-initial-admin-password": {"redis-password": PASSWORD},
            "get-sentinel-password": {"sentinel-password": SENTINEL_PASSWORD},
        }
        return SimpleNamespace(status="completed", results=results[action], message="")

    def spawn(self, argv: Sequence[str], **kwargs: Any) -> subprocess.Popen:
        return subprocess.Popen(argv, **kwargs)


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A loopback cluster whose Sentinels detect failures only in ``real_timing`` tests."""
    detects = request.node.get_closest_marker("real_timing") is not None
    with ExitStack() as stack:
        yield Cluster(stack, down_after_ms=1000 if detects else 600_000)


@pytest.fixture
def settled_cluster(cluster: Cluster) -> Iterator[Cluster]:
    with topology.Probe(cluster, APP) as probe:
        wait_until(lambda: not probe.problems(), "a healthy topology", LIMIT_S)
    cluster.catch_up()
    yield cluster


@pytest.fixture
def access(cluster: Cluster) -> wire.Access:
    return replace(topology.fetch_access(cluster, APP), timeout_s=wire.CHECK_TIMEOUT_S)


@pytest.mark.extended
@pytest.mark.real_timing
def test_writer_follows_failover_without_loss(
    settled_cluster: Cluster, access: wire.Access, tmp_path: Path
):
    cluster = settled_cluster
    log = WriteLog(tmp_path / "writes")
    writer = WriterProcess(cluster.spawn, access, key="w", log=tmp_path / "writes")
    try:
        wait_until(lambda: len(checker.acknowledged(log.read())) > 50, "writes", LIMIT_S)
        killed_s = time.monotonic()
        # Replication is asynchronous, so a kill under writes could lose the last ones.
        cluster.client("127.0.73.1").client_pause(600_000, all=False)
        cluster.catch_up()
        cluster.kill("redis", "127.0.73.1")
        wait_until(
            lambda: checker.acknowledged(log.read())[-1].host not in ("", "127.0.73.1"),
            "writes to the new primary",
            LIMIT_S,
        )
        back_s = time.monotonic()
    finally:
        writer.stop()
    writes = log.read()
    # On a busy machine, Sentinel may briefly report the new primary as down too.
    wait_until(lambda: is_primary_known(access), "a known primary", LIMIT_S)
    stored = checker.stored_numbers(cluster.spawn, access, ["w"])["w"]
    assert checker.lost(writes, stored) == []
    assert checker.never_written(writes, stored) == []
    assert 1.0 < checker.longest_gap_s(writes, killed_s, back_s) < back_s - killed_s
    assert [write.number for write in writes] == list(range(1, len(writes) + 1))


@pytest.mark.extended
def test_lost_write_is_detected(settled_cluster: Cluster, access: wire.Access, tmp_path: Path):
    log = WriteLog(tmp_path / "writes")
    writer = WriterProcess(settled_cluster.spawn, access, key="w", log=tmp_path / "writes")
    wait_until(lambda: len(checker.acknowledged(log.read())) > 20, "writes", LIMIT_S)
    writer.stop()
    settled_cluster.client("127.0.73.1").lrem("w", 1, "7")
    stored = checker.stored_numbers(settled_cluster.spawn, access, ["w"])["w"]
    assert checker.lost(log.read(), stored) == [7]


@pytest.mark.extended
@pytest.mark.parametrize(("mode", "stays"), [("follow", False), ("hold", True)])
def test_only_sticky_writer_stays_on_writable_old_primary(
    settled_cluster: Cluster, access: wire.Access, tmp_path: Path, mode: Any, stays: bool
):
    # A forced failover promotes a replica while the old primary still accepts writes.
    cluster = settled_cluster
    log = WriteLog(tmp_path / "writes")
    writer = WriterProcess(cluster.spawn, access, key="w", log=tmp_path / "writes", mode=mode)
    try:
        wait_until(lambda: len(checker.acknowledged(log.read())) > 20, "writes", LIMIT_S)
        # The Sentinels would demote the old primary after four hello periods.
        cluster.client("127.0.73.1").execute_command("ACL SETUSER", "default", "-slaveof")
        sentinel = cluster.servers["sentinel", "127.0.73.2"].client
        # Sentinel promotes no replica whose INFO is older than three periods.
        sentinel.execute_command("SENTINEL", "DEBUG", "INFO-PERIOD", 10_000)
        sentinel.execute_command("SENTINEL", "FAILOVER", APP)
        others = [wire.Sentinels(replace(access, hosts=(h,))) for h in cluster.hosts.values()]
        wait_until(
            lambda: all(o.primary_host() != "127.0.73.1" for o in others), "the failover", LIMIT_S
        )
        cluster.client("127.0.73.1").client_kill_filter(_type="normal")
        wait_until(lambda: log.read()[-1].error is None, "a successful write", LIMIT_S)
        wait_until(lambda: any(write.error for write in log.read()), "a failed write", LIMIT_S)
        first = len(log.read())
        wait_until(lambda: len(log.read()) > first + 20, "more writes", LIMIT_S)
        held = [write.host == "127.0.73.1" for write in log.read()[first : first + 10]]
        assert all(held) if stays else not any(held)
        # The writer moves on once its host replies READONLY.
        cluster.client("127.0.73.1").replicaof(others[0].primary_host(), wire.REDIS_PORT)
        wait_until(
            lambda: checker.acknowledged(log.read())[-1].host != "127.0.73.1",
            "writes to the new primary",
            LIMIT_S,
        )
    finally:
        writer.stop()


@pytest.mark.extended
def test_pooled_writer_reuses_connection_after_error_replies(
    cluster: Cluster, access: wire.Access
):
    host = "127.0.73.2"
    replica = cluster.client(host)
    writer = Writer(replace(access, hosts=(host,)), "w", "keep")

    def connections_after_error() -> list[str]:
        wait_until(
            lambda: (writer.write(1).error or "").startswith("ReadOnlyError"),
            "a READONLY reply",
            LIMIT_S,
        )
        return [each["id"] for each in replica.client_list() if each["cmd"] == "rpush"]

    (first,) = connections_after_error()
    assert connections_after_error() == [first]
    replica.client_kill_filter(_id=first)
    (second,) = connections_after_error()
    assert second != first


def test_writer_survives_unreachable_sentinels(tmp_path: Path):
    unreachable = wire.Access(APP, ("127.0.73.9",))
    log = WriteLog(tmp_path / "writes")
    writer = WriterProcess(subprocess.Popen, unreachable, key="w", log=tmp_path / "writes")
    wait_until(lambda: len(log.read()) > 3, "write attempts", LIMIT_S)
    assert writer.running()
    writer.stop()
    assert all((write.error or "").startswith("NoPrimaryError") for write in log.read())


def test_stop_raises_if_writer_crashed(tmp_path: Path):
    access = wire.Access(APP, ())
    writer = WriterProcess(subprocess.Popen, access, key="w", log=tmp_path / "w", mode="follow")
    writer.stop()
    broken = WriterProcess(
        lambda argv, **kwargs: subprocess.Popen(
            [*argv[:1], "-c", "raise SystemExit(3)"], **kwargs
        ),
        access,
        key="w",
        log=tmp_path / "w",
    )
    wait_until(lambda: not broken.running(), "the writer to exit", LIMIT_S)
    with pytest.raises(RuntimeError, match="exited with code 3"):
        broken.stop()


@pytest.mark.extended
def test_passwords_stay_out_of_argv_environment_and_logs(
    settled_cluster: Cluster, access: wire.Access, tmp_path: Path
):
    started: list[subprocess.Popen] = []

    def spawn(argv: Sequence[str], **kwargs: Any) -> subprocess.Popen:
        started.append(settled_cluster.spawn(argv, **kwargs))
        return started[-1]

    writer = WriterProcess(spawn, access, key="w", log=tmp_path / "writes")
    log = WriteLog(tmp_path / "writes")
    wait_until(log.read, "a write attempt", LIMIT_S)
    process = Path("/proc", str(started[0].pid))
    seen = process.joinpath("cmdline").read_bytes() + process.joinpath("environ").read_bytes()
    writer.stop()
    assert PASSWORD.encode() not in seen
    assert SENTINEL_PASSWORD.encode() not in seen
    assert PASSWORD not in repr(access)
    assert PASSWORD not in (tmp_path / "writes").read_text()


def test_failed_read_back_reports_cause():
    with pytest.raises(RuntimeError, match="No Sentinel names a primary"):
        checker.stored_numbers(subprocess.Popen, wire.Access(APP, ("127.0.73.9",)), ["w"])


@pytest.mark.extended
def test_columns_show_healthy_topology(settled_cluster: Cluster):
    columns = topology.columns(settled_cluster, APP)
    sentinel = {"primary": f"{APP}/0", "quorum": "2", "replicas": "2", "sentinels": "2"}
    assert columns == {
        f"{APP}/0": {"role": "primary", "link": "-", **sentinel},
        f"{APP}/1": {"role": "replica", "link": "up", **sentinel},
        f"{APP}/2": {"role": "replica", "link": "up", **sentinel},
    }
    assert topology.find_problems(settled_cluster, APP) == []


@pytest.mark.extended
def test_dead_redis_and_sentinel_are_reported(settled_cluster: Cluster):
    settled_cluster.kill("redis", "127.0.73.3")
    settled_cluster.kill("sentinel", "127.0.73.2")
    found = topology.find_problems(settled_cluster, APP)
    assert any(text.startswith(f"{APP}/2: Redis is unreachable") for text in found)
    assert any(text.startswith(f"{APP}/1: Sentinel is unreachable") for text in found)
    columns = topology.columns(settled_cluster, APP)
    assert (columns[f"{APP}/2"]["role"], columns[f"{APP}/1"]["quorum"]) == ("-", "-")


@pytest.mark.extended
@pytest.mark.real_timing
def test_stale_sentinel_entries_are_reported(settled_cluster: Cluster):
    # Simulate a scale-down without SENTINEL RESET.
    settled_cluster.kill("redis", "127.0.73.3")
    settled_cluster.kill("sentinel", "127.0.73.3")
    del settled_cluster.hosts[f"{APP}/2"]
    settled_cluster.scale = 2
    with topology.Probe(settled_cluster, APP) as probe:
        wait_until(
            lambda: any("reports as down" in text for text in probe.problems()),
            "failure detection",
            LIMIT_S,
        )
        found = probe.problems()
    assert f"{APP}/0: its Sentinel knows 2 of 1 other Sentinels" in found
    assert f"{APP}/0: its Sentinel knows 2 of 1 replicas" in found


@pytest.mark.extended
def test_probe_reports_wrong_password_as_error(cluster: Cluster, access: wire.Access):
    wrong = replace(access, redis_password="wrong", sentinel_password="wrong")
    with topology.Probe(cluster, APP, wrong) as probe:
        views, _, _ = probe.query()
    assert all(view.redis is None and view.sentinel is None for view in views.values())
    assert "password" in views[f"{APP}/0"].redis_error


SENTINEL = SentinelView("h0", quorum=2, replicas=2, others=2, epoch=1, flags="master")
HEALTHY = {
    "a/0": NodeView("h0", RedisView("primary"), SENTINEL),
    "a/1": NodeView("h1", RedisView("replica", "h0", True), SENTINEL),
    "a/2": NodeView("h2", RedisView("replica", "h0", True), SENTINEL),
}


def test_healthy_topology_has_no_problems():
    assert topology.problems(HEALTHY, 3) == []


@pytest.mark.parametrize(
    ("unit", "change", "text"),
    [
        ("a/1", {"redis": RedisView("primary")}, "2 nodes claim to be primary: a/0, a/1"),
        ("a/1", {"redis": RedisView("replica", "h2", True)}, "a/1: Redis replicates from h2"),
        ("a/1", {"redis": RedisView("replica", "h0", False)}, "a/1: Redis is not in sync"),
        ("a/0", {"redis": RedisView("replica", "h1", True)}, "no Redis is the primary"),
        ("a/1", {"sentinel": replace(SENTINEL, primary_host="h1")}, "names h1 as the primary"),
        ("a/1", {"sentinel": replace(SENTINEL, others=3)}, "knows 3 of 2 other Sentinels"),
        ("a/1", {"sentinel": replace(SENTINEL, replicas=1)}, "knows 1 of 2 replicas"),
        ("a/1", {"sentinel": replace(SENTINEL, quorum=3)}, "has quorum 3, not 2"),
        ("a/1", {"sentinel": replace(SENTINEL, flags="master,s_down")}, "primary as down"),
        (
            "a/1",
            {"sentinel": replace(SENTINEL, flags="master,failover_in_progress")},
            "is failing over",
        ),
        ("a/1", {"sentinel": replace(SENTINEL, down=("h2:6379",))}, "reports as down: h2:6379"),
        ("a/1", {"sentinel": replace(SENTINEL, checked="NOQUORUM 1")}, "replies NOQUORUM 1"),
    ],
)
def test_topology_defect_is_reported(unit: str, change: dict[str, Any], text: str):
    found = topology.problems({**HEALTHY, unit: replace(HEALTHY[unit], **change)}, 3)
    assert any(text in problem for problem in found), found


def test_missing_unit_is_reported():
    assert "2 of 3 units exist" in topology.problems(
        {unit: view for unit, view in HEALTHY.items() if unit != "a/2"}, 3
    )


def acknowledgements(*ends_s: float) -> list[Write]:
    return [Write(i + 1, end - 0.001, end, "h0") for i, end in enumerate(ends_s)]


def test_gaps_are_clipped_to_interval():
    writes = acknowledgements(0.5, 1.0, 1.1, 3.1)
    assert checker.gaps(writes, 1.0, 4.0, at_least_s=0.5) == [Gap(1.1, 3.1), Gap(3.1, 4.0)]
    assert checker.longest_gap_s(writes, 1.0, 4.0) == 2.0
    assert checker.longest_gap_s([], 1.0, 4.0) == 3.0


def test_failed_write_does_not_end_write_outage():
    failed = Write(9, 1.4, 1.5, "h0", "TimeoutError: Timeout")
    assert checker.longest_gap_s([*acknowledgements(1.0, 2.0), failed], 1.0, 2.0) == 1.0


def test_unsent_and_duplicate_numbers_are_detected():
    writes = acknowledgements(1.0, 2.0)
    assert checker.never_written(writes, [1, 2, 2, 5]) == [2, 5]
    assert checker.never_written(writes, [1, 2]) == []


@pytest.mark.parametrize("stored", [[1, 2, 5, 6, 7], [2, 6, 7], [1, 2, 5, 7]])
def test_newer_than_returns_only_writes_between_backup_and_restore(stored):
    writes = acknowledgements(0.9, 1.01, 1.02, 1.03, 2.0, 2.01, 2.02)
    assert checker.newer_than(writes, stored, 1.0) == {3, 4}


def test_write_rate_is_computed_per_bucket():
    rates = checker.per_second(acknowledgements(0.1, 0.2, 1.1), 0.0, 2.0, 1.0)
    assert rates == [(0.5, 2.0), (1.5, 1.0)]


def test_partial_log_line_is_read_once_complete(tmp_path: Path):
    log = WriteLog(tmp_path / "writes")
    line = Write(1, 0.0, 1.0, "h0").to_json()
    (tmp_path / "writes").write_text(f"{line}\n{line[:9]}")
    assert len(log.read()) == 1
    (tmp_path / "writes").write_text(f"{line}\n{line}\n")
    assert [json.loads(write.to_json())["number"] for write in log.read()] == [1, 1]
