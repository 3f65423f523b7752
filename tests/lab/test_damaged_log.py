# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An append-only file that Redis cannot load: others take its place, or its end is cut off."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.helpers.damage import KILL, LOG, SHORT_BASE, sh
from trials.cluster import ROOT, Cluster
from trials.waiting import until

REPLICA_LIMIT_S = 15.0
LIMIT_S = 300.0
ZEROS = f"{LOG}; head -c 512 /dev/zero >>$part; {KILL}"
"""What a file system leaves of a file whose length it had written, but not its content."""
HOLE = f"""{LOG}; size=$(wc -c <$part); half=$((size / 2))
{{ head -c $half $part; head -c 64 /dev/zero; tail -c +$((half + 65)) $part; }} >../changed
cat ../changed >$part; rm ../changed; {KILL}"""
LETTER = f"""{LOG}; at=$(grep -abn 'key-100' $part | head -n 1 | cut -d: -f2)
at=$(head -c $at $part | grep -abo SET | tail -n 1 | cut -d: -f1)
printf X | dd of=$part bs=1 seek=$((at + 1)) conv=notrunc; {KILL}"""
"""One letter in the name of a command: Redis ends over it, and its checker finds nothing."""
PUT_BACK = """LC_ALL=C sed -n '2,${/^\\*[0-9]*\\r$/,$p}' *.end >whole"""


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    cluster = Cluster("test-damaged-log")
    try:
        yield cluster
    finally:
        cluster.destroy()


def is_right(cluster: Cluster, units: int, limit_s: float = LIMIT_S) -> None:
    found = cluster.until_right(units, lambda: cluster.not_active(units), limit_s)
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])


def in_sync(cluster: Cluster, unit: str) -> list[str]:
    try:
        text = "\n".join(cluster.ask(unit, "redis", "INFO replication"))
    except RuntimeError as e:
        return [str(e)]
    return [] if "master_link_status:up" in text else [text]


@pytest.mark.long
@pytest.mark.parametrize(
    "script",
    [
        pytest.param(ZEROS, id="zeros"),
        pytest.param(HOLE, id="hole"),
        pytest.param(LETTER, id="letter"),
        pytest.param(SHORT_BASE, id="base"),
    ],
)
def test_unit_with_a_damaged_aof_syncs_from_the_others(cluster: Cluster, script: str):
    cluster.form(3)
    primary = cluster.primary()
    assert primary is not None
    keys = [f"SET key-{n} {'x' * 64}" for n in range(200)]
    assert cluster.ask(primary, "redis", *keys, "WAIT 2 5000")[-1] == "2"
    replica = next(unit for unit in cluster.alive() if unit != primary)
    for unit in (replica, primary):
        sh(cluster, unit, script)
        is_back = until(lambda u=unit: in_sync(cluster, u), REPLICA_LIMIT_S, hold_s=0.0)
        assert is_back.since_s is not None, (is_back.missing, cluster.model.log()[-60:])
        is_right(cluster, 3)
        assert cluster.ask(unit, "redis", "DBSIZE") == ["200"]
        assert "appendonlydir" in sh(cluster, unit, "ls /var/lib/redis/damaged-log")
    assert cluster.primary() != primary


def damaged(cluster: Cluster, unit: str) -> int:
    """Return how many bytes are damaged, once the status of a unit says so."""

    def missing() -> list[str]:
        status = cluster.units()[unit]["workload"]
        at = status["current"], " bytes are corrupt in appendonly" in status["message"]
        return [] if at == ("blocked", True) else [str(status)]

    said = until(missing, LIMIT_S, hold_s=0.0)
    assert said.since_s is not None, (said.missing, cluster.model.log()[-60:])
    return int(cluster.units()[unit]["workload"]["message"].split()[0])


def repair(cluster: Cluster, unit: str, size: int) -> None:
    done = cluster.model.run(unit, "repair-data", {"bytes": size})
    assert done.status == "completed", done.message
    assert int(done.results["before"]) - int(done.results["after"]) == size
    is_right(cluster, 1)
    assert sh(cluster, unit, "cat /var/lib/redis/damaged-log/*.end | wc -c").strip() == str(size)


def test_single_unit_with_a_damaged_aof_waits_for_the_operator(cluster: Cluster):
    cluster.form(1)
    (unit,) = cluster.alive()
    early = cluster.model.run(unit, "repair-data", {"bytes": 512})
    assert (early.status, "Nothing to repair" in early.message) == ("failed", True)
    assert cluster.ask(unit, "redis", "SET key value") == ["OK"]
    sh(cluster, unit, ZEROS)
    assert damaged(cluster, unit) == 512
    wrong = cluster.model.run(unit, "repair-data", {"bytes": 1})
    assert (wrong.status, "bytes=512" in wrong.message) == ("failed", True)
    repair(cluster, unit, 512)
    assert cluster.ask(unit, "redis", "GET key") == ["value"]


def test_truncated_tail_can_be_replayed_except_for_the_damaged_command(cluster: Cluster):
    cluster.form(1)
    (unit,) = cluster.alive()
    cluster.ask(unit, "redis", *(f"SET key-{n} {'x' * 64}" for n in range(200)))
    sh(cluster, unit, LETTER)
    repair(cluster, unit, damaged(cluster, unit))
    assert cluster.ask(unit, "redis", "DBSIZE") == ["100"]
    assert PUT_BACK in (ROOT / "docs/how-to/storage.md").read_text()
    login = f"REDISCLI_AUTH={cluster.password('redis')}"
    sh(
        cluster,
        unit,
        f"cd /var/lib/redis/damaged-log; {PUT_BACK}; {login} redis-cli --pipe <whole",
    )
    assert cluster.ask(unit, "redis", "DBSIZE", "EXISTS key-100") == ["199", "0"]
