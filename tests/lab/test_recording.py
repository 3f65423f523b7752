# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Continuous backup records every write with its time, whatever happens to the units."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.backups import done
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.helpers.recorded import Recorded, recorded
from trials import object_store, rewinding
from trials.filling import fill

pytestmark = pytest.mark.long

LIMIT_S = 180.0
STALLED = "Continuous backup is stalled"
RECORDER_PORT = "port=65537"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("recording")


@pytest.fixture(scope="module")
def recording(folder: Path) -> Iterator[Cluster]:
    made = Cluster("recording", folder)
    try:
        made.form(3)
        with object_store.related(made.model, APP, folder):
            made.model.config(APP, {"continuous-backup": True})
            up_to_now(made)
            yield made
    finally:
        made.destroy()


@pytest.fixture
def cluster(recording: Cluster) -> Cluster:
    """Return three units that are recorded, whatever an earlier test has left."""
    recording.restore(3)
    return recording


@pytest.fixture
def period(cluster: Cluster) -> Recorded:
    """Return the latest period at the start of the test."""
    return up_to_now(cluster)[-1]


def up_to_now(cluster: Cluster) -> list[Recorded]:
    """Return the periods once they have reached the present."""
    now_ms, periods = time.time() * 1000, []

    def missing() -> list[str]:
        periods[:] = recorded(cluster.model)
        if periods and periods[-1].until_ms >= now_ms:
            return []
        return [f"the periods end at {[each.until_ms for each in periods]}, before {now_ms}"]

    cluster.until(missing, LIMIT_S)
    return periods


def assert_has_every_write(cluster: Cluster, before: Recorded) -> None:
    """That period continues, and each acknowledged write has its time in it within a second."""
    stored = set(cluster.writers.stored(cluster.access)["follow"])
    period = up_to_now(cluster)[-1]
    assert period.from_ms == before.from_ms
    epoch_s = time.time() - time.monotonic()
    writes = [
        each
        for each in cluster.writers.written()["follow"]
        if each.number in stored and each.error is None
        if (epoch_s + each.start_s) * 1000 > period.from_ms
    ]
    assert writes
    for write in writes:
        time_s = period.times_ms[str(write.number)] / 1000 - epoch_s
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


def test_it_is_no_replica_of_the_primary_and_only_the_leader_measures_it(
    cluster: Cluster, period: Recorded
):
    def starts() -> int:
        return sum("Continuous backup started" in line for line in cluster.model.log())

    cluster.settle()
    before = starts()
    info = cluster.ask(cluster.primary(), "redis", "INFO replication")

    assert "min_slaves_good_slaves:2" in info
    assert RECORDER_PORT not in "".join(info)
    assert [unit for unit in cluster.units() if lag_s(cluster, unit)] == [cluster.leader()]
    assert_has_every_write(cluster, period)
    cluster.tick(cluster.leader())
    assert starts() == before > 0


def test_a_flush_in_a_script_is_noted(cluster: Cluster, period: Recorded):
    script = "redis.call('SET', 'a', 1) redis.call('flushdb') redis.call('SET', 'b', 1)"
    cluster.ask(cluster.primary(), "redis", "SELECT 5", f'EVAL "{script}" 0')

    assert up_to_now(cluster)[-1].flushes == [*period.flushes, "FLUSHDB"]


def test_a_killed_recorder_comes_back_without_any_event(cluster: Cluster, period: Recorded):
    unit = cluster.leader()
    lock = f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/archiver.lock"
    killed = cluster.model.exec(unit, "charm", ["sh", "-c", f"kill -9 $(cat {lock})"])

    assert killed.returncode == 0, killed
    assert_has_every_write(cluster, period)


def test_wrong_keys_are_shown_and_two_failovers_meanwhile_leave_no_hole(
    cluster: Cluster, period: Recorded
):
    right = cluster.model.config(object_store.APP)["info"]
    wrong = json.dumps({**json.loads(right), "secret-key": "no"})
    cluster.model.config(object_store.APP, {"info": wrong})
    cluster.until(lambda: cluster.shows(cluster.leader(), "active", STALLED), LIMIT_S)
    for unit in cluster.replicas():
        cluster.move_primary(unit)
    assert lag_s(cluster, cluster.leader())[0] > 1
    cluster.model.config(object_store.APP, {"info": right})

    assert_has_every_write(cluster, period)
    cluster.settle()


def test_a_store_that_is_away_within_the_buffer_leaves_no_hole(
    cluster: Cluster, period: Recorded, folder: Path
):
    with object_store.frozen(folder, cluster.model.spawn):
        cluster.until(lambda: cluster.shows(APP, "active", STALLED), LIMIT_S)

    assert_has_every_write(cluster, period)
    cluster.settle()


def test_the_lost_pod_of_a_leader_that_is_primary_leaves_no_hole(
    cluster: Cluster, period: Recorded
):
    cluster.move_primary(cluster.leader())
    with cluster.restarting("redis", cluster.leader()):
        cluster.model.kill_pod(cluster.leader())
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, period)


def test_a_killed_redis_of_the_primary_leaves_no_hole(cluster: Cluster, period: Recorded):
    cluster.kill_server(cluster.primary(), "redis")
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, period)


def test_a_refresh_leaves_no_hole(cluster: Cluster, period: Recorded):
    cluster.model.refresh(APP, cluster.charm)
    cluster.settle(limit_s=LIMIT_S)

    assert_has_every_write(cluster, period)


def test_a_restore_begins_a_timeline_with_a_base_of_its_own(cluster: Cluster):
    count = len(up_to_now(cluster))
    name = done(cluster, cluster.leader(), "create-backup")["backup-id"]
    done(cluster, cluster.leader(), "restore", **{"backup-id": name})
    cluster.until(lambda: cluster.showed(cluster.leader(), "active", "was restored"), LIMIT_S)

    before, after = up_to_now(cluster)[count - 1 :]
    assert before.until_ms < after.from_ms


def test_a_single_unit_is_recorded_and_wait_does_not_count_that(cluster: Cluster):
    count = len(up_to_now(cluster))
    cluster.restore(1)
    (unit,) = cluster.alive()
    assert len(up_to_now(cluster)) == count
    cluster.until(cluster.not_served)
    assert cluster.ask(unit, "redis", "SET waited 1", "WAIT 1 1500") == ["OK", "0"]

    cluster.model.kill_pod(unit)
    cluster.until(lambda: cluster.not_active(1) + cluster.not_served(), LIMIT_S)
    assert len(up_to_now(cluster)) == count + 1

    cluster.model.config(APP, {"continuous-backup": False})
    cluster.until(
        lambda: [each for each in cluster.ask(unit, "redis", "INFO") if RECORDER_PORT in each]
    )
    assert lag_s(cluster, unit) == []

    # The backlog has the writes since, but not their times.
    cluster.until(lambda: [] if stands_still(cluster, unit) else ["the time is still published"])
    cluster.model.config(APP, {"continuous-backup": True})
    assert len(up_to_now(cluster)) == count + 2


def test_beyond_the_buffer_a_hole_is_listed_and_refused(cluster: Cluster, folder: Path):
    count = len(up_to_now(cluster))
    with object_store.frozen(folder, cluster.model.spawn):
        # More than the buffer of the recorder and the backlog of Redis take together. The values
        # are alike, and too long for gzip to see that.
        fill(cluster, keys=2000, value_bytes=100_000)
        inside = rewinding.moment_at(time.monotonic())
        assert cluster.ask(cluster.primary(), "redis", "SET served 1") == ["OK"]
        # Until repl-timeout, Redis buffers the stream for the recorder.
        cluster.until(lambda: [unit for unit in cluster.alive() if is_read(cluster, unit)])

    assert len(up_to_now(cluster)) == count + 1
    cluster.until(lambda: cluster.shows(APP, "active", "Continuous backup has a gap"))
    hole = rewinding.listed(cluster, "periods")[1]
    assert not hole["restorable"] and hole["from"] < inside < hole["to"]
    refused = cluster.model.run(cluster.leader(), "restore", {"restore-to-time": inside})
    assert "in a gap" in refused.message


def stands_still(cluster: Cluster, unit: str) -> bool:
    # Redis counts whole seconds, so a busy client shows idle=1 just after each of them.
    return not any(
        "name=redis-k8s:time" in line and (" idle=0 " in line or " idle=1 " in line)
        for line in cluster.ask(unit, "redis", "CLIENT LIST")
    )


def is_read(cluster: Cluster, unit: str) -> bool:
    return RECORDER_PORT in "".join(cluster.ask(unit, "redis", "INFO replication"))
