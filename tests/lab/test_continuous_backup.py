# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Continuous backup archives every write with its timestamp, despite faults."""

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.archive_reader import ArchivedWindow, read_windows
from tests.lab.helpers.backups import assert_restore_is_refused, run_action
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store, pitr
from trials.chaos import archive_lag
from trials.cluster import SETTLE_LIMIT_S
from trials.preload import fill

pytestmark = pytest.mark.long

LIMIT_S = 60 + SETTLE_LIMIT_S
"""Archiving can pause for a minute, until Juju has elected another leader."""
STALLED = "Continuous backup is stalled"
ARCHIVER_PORT = "port=65537"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("recording")


@pytest.fixture(scope="module")
def archiving_cluster(folder: Path) -> Iterator[Cluster]:
    with Cluster("recording", folder) as cluster:
        cluster.form(3)
        with object_store.related(cluster.model, APP, folder):
            cluster.model.config(APP, {"continuous-backup": True})
            wait_until_archived(cluster)
            yield cluster


@pytest.fixture
def cluster(archiving_cluster: Cluster) -> Cluster:
    """The shared cluster with continuous backup, scaled back to three healthy units."""
    archiving_cluster.restore(3)
    return archiving_cluster


@pytest.fixture
def window(cluster: Cluster) -> ArchivedWindow:
    """The latest recovery window at the start of the test."""
    return wait_until_archived(cluster)[-1]


def wait_until_archived(cluster: Cluster) -> list[ArchivedWindow]:
    """Wait until the archive has caught up with the present; return its recovery windows."""
    now_ms, windows = time.time() * 1000, []

    def problems() -> list[str]:
        windows[:] = read_windows(cluster.model)
        if windows and windows[-1].until_ms >= now_ms:
            return []
        return [f"the periods end at {[each.until_ms for each in windows]}, before {now_ms}"]

    cluster.until(problems, LIMIT_S)
    return windows


def assert_has_every_write(cluster: Cluster, before: ArchivedWindow) -> None:
    """Assert that the window has no gap, and has every write with a time accurate to 1 s."""
    stored = set(cluster.writers.stored(cluster.access)["follow"])
    window = wait_until_archived(cluster)[-1]
    assert window.from_ms == before.from_ms
    epoch_s = time.time() - time.monotonic()
    writes = [
        each
        for each in cluster.writers.written()["follow"]
        if each.number in stored and each.error is None
        if (epoch_s + each.start_s) * 1000 > window.from_ms
    ]
    assert writes
    for write in writes:
        time_s = window.times_ms[str(write.number)] / 1000 - epoch_s
        assert write.start_s - 1 < time_s < write.end_s + 1, write


def lag_s(cluster: Cluster, unit: str) -> list[float]:
    code = (
        "import http.client; link = http.client.HTTPConnection('127.0.0.1', 9121); "
        "link.request('GET', '/metrics'); print(link.getresponse().read().decode())"
    )
    lines = cluster.model.exec(unit, "charm", ["python3", "-c", code]).stdout.splitlines()
    assert "redis_up 1" in lines
    return [
        float(each.split()[1]) for each in lines if each.startswith("redis_continuous_backup_lag")
    ]


def test_archiver_does_not_count_as_replica_and_only_leader_exports_lag(
    cluster: Cluster, window: ArchivedWindow
):
    def starts() -> int:
        return sum("Continuous backup started" in line for line in cluster.model.log())

    cluster.settle()
    before = starts()
    info = cluster.ask(cluster.primary(), "redis", "INFO replication")

    assert "min_slaves_good_slaves:2" in info
    assert ARCHIVER_PORT not in "".join(info)
    assert [unit for unit in cluster.units() if lag_s(cluster, unit)] == [cluster.leader()]
    assert_has_every_write(cluster, window)
    cluster.tick(cluster.leader())
    assert starts() == before > 0


def test_flush_inside_script_is_listed(cluster: Cluster, window: ArchivedWindow):
    script = "redis.call('SET', 'a', 1) redis.call('flushdb') redis.call('SET', 'b', 1)"
    cluster.ask(cluster.primary(), "redis", "SELECT 5", f'EVAL "{script}" 0')

    assert wait_until_archived(cluster)[-1].flushes == [*window.flushes, "FLUSHDB"]


def test_killed_archiver_restarts_without_juju_event(cluster: Cluster, window: ArchivedWindow):
    unit = cluster.leader()
    lock = f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/archiver.lock"
    killed = cluster.model.exec(unit, "charm", ["sh", "-c", f"kill -9 $(cat {lock})"])

    assert killed.returncode == 0, killed
    assert_has_every_write(cluster, window)


def test_two_switchovers_with_wrong_s3_credentials_leave_no_gap(
    cluster: Cluster, window: ArchivedWindow
):
    valid = cluster.model.config(object_store.APP)["info"]
    wrong = json.dumps({**json.loads(valid), "secret-key": "no"})
    cluster.model.config(object_store.APP, {"info": wrong})
    cluster.until(lambda: cluster.status_mismatch(cluster.leader(), "active", STALLED), LIMIT_S)
    for unit in cluster.replicas():
        cluster.move_primary(unit)
    assert lag_s(cluster, cluster.leader())[0] > 1
    cluster.model.config(object_store.APP, {"info": valid})

    assert_has_every_write(cluster, window)
    cluster.settle()


def test_short_store_outage_leaves_no_gap(cluster: Cluster, window: ArchivedWindow, folder: Path):
    with object_store.frozen(folder, cluster.model.spawn):
        cluster.wait_for_status(APP, "active", STALLED, LIMIT_S)

    assert_has_every_write(cluster, window)
    cluster.settle()


def test_pod_kill_of_leader_and_primary_leaves_no_gap(cluster: Cluster, window: ArchivedWindow):
    cluster.move_primary(cluster.leader())
    with cluster.restarting("redis", cluster.leader()):
        cluster.model.kill_pod(cluster.leader())
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, window)


def test_removed_leader_archives_until_its_stop_hook(cluster: Cluster, window: ArchivedWindow):
    leaving = cluster.alive()[-1]
    cluster.model.elect(leaving)
    for unit in cluster.alive():
        cluster.tick(unit)
    cluster.move_primary(leaving)
    lines = len(cluster.model.log())
    with archive_lag.sampled(cluster) as samples:
        cluster.restore(2)
        assert_has_every_write(cluster, window)

    stall = archive_lag.longest_stall(samples, cluster.writers.written()["follow"])
    print(f"Longest lag of the archive: {stall.length_s:.1f} s")
    assert stall.length_s < archive_lag.LIMIT_S
    order = ["Emitting Juju event stop", "Continuous backup stopped", "Continuous backup started"]
    assert [each for line in cluster.model.log(lines) for each in order if each in line] == order


def test_killed_primary_process_leaves_no_gap(cluster: Cluster, window: ArchivedWindow):
    cluster.kill_server(cluster.primary(), "redis")
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, window)


def test_refresh_leaves_no_gap(cluster: Cluster, window: ArchivedWindow):
    cluster.model.refresh(APP, cluster.charm)
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, window)


def test_drains_in_turn_leave_no_gap(tmp_path: Path):
    """The leader's pod goes just after a full sync, and the only older backlog goes next."""
    with Cluster("archived-drains", tmp_path, nodes=4, probe_s=5) as cluster:
        cluster.form(3)
        cluster.model.trust(APP)
        cluster.servers.enter_context(object_store.related(cluster.model, APP, tmp_path))
        cluster.model.config(APP, {"continuous-backup": True})
        window = wait_until_archived(cluster)[-1]
        assert cluster.model.objects("poddisruptionbudgets")
        first, last = (unit for unit in cluster.units() if unit != cluster.leader())

        for unit in (first, cluster.leader(), last):
            node = cluster.model.objects("pods")[unit.replace("/", "-")]["spec"]["nodeName"]
            cluster.model.drain(node)
            cluster.model.uncordon(node)
        cluster.settle(limit_s=LIMIT_S)

        assert_has_every_write(cluster, window)


def test_restore_starts_new_timeline(cluster: Cluster):
    count = len(wait_until_archived(cluster))
    name = run_action(cluster, cluster.leader(), "create-backup")["backup-id"]
    run_action(cluster, cluster.leader(), "restore", **{"backup-id": name})
    cluster.until(
        lambda: cluster.status_never_seen(cluster.leader(), "active", "was restored"), LIMIT_S
    )

    before, after = wait_until_archived(cluster)[count - 1 :]
    assert before.until_ms < after.from_ms


def test_single_unit_is_archived_and_wait_ignores_archiver(cluster: Cluster):
    count = len(wait_until_archived(cluster))
    cluster.restore(1)
    (unit,) = cluster.alive()
    assert len(wait_until_archived(cluster)) == count
    cluster.until(cluster.not_served)
    assert cluster.ask(unit, "redis", "SET waited 1", "WAIT 1 1500") == ["OK", "0"]

    cluster.model.kill_pod(unit)
    cluster.until(lambda: cluster.not_active(1) + cluster.not_served(), LIMIT_S)
    assert len(wait_until_archived(cluster)) == count + 1

    cluster.model.config(APP, {"continuous-backup": False})
    cluster.until(
        lambda: [each for each in cluster.ask(unit, "redis", "INFO") if ARCHIVER_PORT in each]
    )
    # The hook removes the metric after it has stopped the archiver.
    cluster.model.wait_idle()
    assert lag_s(cluster, unit) == []

    # Wait until timestamps are no longer published into the replication stream. Later writes in
    # the backlog cannot be dated, so re-enabling the option must start a new recovery window.
    cluster.until(
        lambda: [] if timestamps_stopped(cluster, unit) else ["the time is still published"]
    )
    cluster.model.config(APP, {"continuous-backup": True})
    assert len(wait_until_archived(cluster)) == count + 2


def test_buffer_overflow_leaves_gap_that_restore_rejects(cluster: Cluster, folder: Path):
    count = len(wait_until_archived(cluster))
    with object_store.frozen(folder, cluster.model.spawn):
        # Overflow the archiver's buffer plus the replication backlog. The values are identical,
        # but longer than gzip's window, so they do not compress.
        fill(cluster, keys=2000, value_bytes=100_000)
        time_in_gap = pitr.moment_at(time.monotonic())
        assert cluster.ask(cluster.primary(), "redis", "SET served 1") == ["OK"]
        # Redis buffers the stream for the archiver until repl-timeout.
        cluster.until(
            lambda: [unit for unit in cluster.alive() if has_archiver_link(cluster, unit)]
        )

    assert len(wait_until_archived(cluster)) == count + 1
    gap = pitr.listed(cluster, "periods")[1]
    assert not gap["restorable"] and gap["from"] < time_in_gap < gap["to"]

    def gap_not_shown() -> list[str]:
        status = cluster.model.status()["applications"][APP]["status"]
        shown = re.search(r"Continuous backup has a gap before (\S+);", status["message"])
        is_this_gap = shown and gap["from"] < shown[1] <= gap["to"]
        return [] if is_this_gap and status["current"] == "active" else [str(status)]

    cluster.until(gap_not_shown)
    params = {"restore-to-time": time_in_gap}
    assert_restore_is_refused(cluster, cluster.leader(), params, "in a gap")


def timestamps_stopped(cluster: Cluster, unit: str) -> bool:
    # Idle time has one-second resolution, so an active client can briefly show idle=1.
    return not any(
        "name=redis-k8s:time" in line and (" idle=0 " in line or " idle=1 " in line)
        for line in cluster.ask(unit, "redis", "CLIENT LIST")
    )


def has_archiver_link(cluster: Cluster, unit: str) -> bool:
    return ARCHIVER_PORT in "".join(cluster.ask(unit, "redis", "INFO replication"))
