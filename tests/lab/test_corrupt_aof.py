# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A unit with a corrupt AOF resyncs from its peers, or the operator truncates the file."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.waiting import wait_until
from tests.lab.helpers.aof_damage import FIND_AOF, KILL, TRUNCATE_BASE, sh
from tests.lab.helpers.lab_cluster import Cluster
from tests.lab.helpers.manual import how_to_text

REPLICA_LIMIT_S = 15.0
APPEND_GARBAGE = f"{FIND_AOF}; printf %512s x >>$part; {KILL}"
ZERO_MIDDLE = f"""{FIND_AOF}; size=$(wc -c <$part); half=$((size / 2))
{{ head -c $half $part; head -c 64 /dev/zero; tail -c +$((half + 65)) $part; }} >../changed
cat ../changed >$part; rm ../changed; {KILL}"""
CORRUPT_COMMAND = f"""{FIND_AOF}; at=$(grep -abn 'key-100' $part | head -n 1 | cut -d: -f2)
at=$(head -c $at $part | grep -abo SET | tail -n 1 | cut -d: -f1)
printf X | dd of=$part bs=1 seek=$((at + 1)) conv=notrunc; {KILL}"""
"""Corrupts a command name. Redis exits on it, but redis-check-aof finds no error."""
EXTRACT_COMMANDS = """LC_ALL=C sed -n '2,${/^\\*[0-9]*\\r$/,$p}' *.end >whole"""


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("test-damaged-log", tmp_path, period_s=None) as cluster:
        yield cluster


def damage(cluster: Cluster, unit: str, script: str) -> None:
    """Run a script once all writes are in the AOF; Redis postpones them during an fsync."""
    wait_until(
        lambda: "aof_buffer_length:0" in cluster.ask(unit, "redis", "INFO persistence"),
        "the AOF has all writes",
    )
    sh(cluster, unit, script)


def not_in_sync(cluster: Cluster, unit: str) -> list[str]:
    try:
        text = "\n".join(cluster.ask(unit, "redis", "INFO replication"))
    except RuntimeError as e:
        return [str(e)]
    return [] if "master_link_status:up" in text else [text]


@pytest.mark.long
@pytest.mark.parametrize(
    "script",
    [
        pytest.param(APPEND_GARBAGE, id="end"),
        pytest.param(ZERO_MIDDLE, id="hole"),
        pytest.param(CORRUPT_COMMAND, id="letter"),
        pytest.param(TRUNCATE_BASE, id="base"),
    ],
)
def test_unit_with_corrupt_aof_resyncs_from_peers(cluster: Cluster, script: str):
    cluster.form(3)
    primary = cluster.primary()
    keys = [f"SET key-{n} {'x' * 64}" for n in range(200)]
    assert cluster.ask(primary, "redis", *keys, "WAIT 2 5000")[-1] == "2"
    replica = next(unit for unit in cluster.alive() if unit != primary)
    for unit in (replica, primary):
        damage(cluster, unit, script)
        cluster.until(lambda u=unit: not_in_sync(cluster, u), REPLICA_LIMIT_S)
        cluster.until_healthy()
        assert cluster.ask(unit, "redis", "DBSIZE") == ["200"]
        assert "appendonlydir" in sh(cluster, unit, "ls /var/lib/redis/damaged-log")
    assert cluster.primary() != primary


def wait_for_corrupt_bytes(cluster: Cluster, unit: str) -> int:
    """Wait until the unit's status reports a corrupt AOF; return the number of corrupt bytes."""
    status: dict[str, str] = {}

    def problems() -> list[str]:
        status.update(cluster.units()[unit]["workload"])
        at = status["current"], " bytes are corrupt: run repair-data" in status["message"]
        return [] if at == ("blocked", True) else [str(status)]

    cluster.until(problems)
    return int(status["message"].split()[0])


def repair(cluster: Cluster, unit: str, size: int) -> None:
    result = cluster.model.run(unit, "repair-data", {"bytes": size})
    assert result.status == "completed", result.message
    assert int(result.results["before"]) - int(result.results["after"]) == size
    cluster.until_healthy()
    assert sh(cluster, unit, "cat /var/lib/redis/damaged-log/*.end | wc -c").strip() == str(size)


@pytest.mark.extended
def test_repair_data_truncates_corrupt_aof_and_keeps_tail_for_replay(cluster: Cluster):
    cluster.form(1)
    (unit,) = cluster.alive()
    early = cluster.model.run(unit, "repair-data", {"bytes": 512})
    assert (early.status, "Nothing to repair" in early.message) == ("failed", True)
    assert cluster.ask(unit, "redis", "SET key value") == ["OK"]
    damage(cluster, unit, APPEND_GARBAGE)
    assert wait_for_corrupt_bytes(cluster, unit) == 512
    wrong = cluster.model.run(unit, "repair-data", {"bytes": 1})
    assert (wrong.status, "bytes=512" in wrong.message) == ("failed", True)
    repair(cluster, unit, 512)
    assert cluster.ask(unit, "redis", "GET key") == ["value"]

    # Corrupt one command. The documented procedure must recover the commands after it from the
    # part of the AOF that repair-data cuts off.
    assert cluster.ask(unit, "redis", "DEL key") == ["1"]
    sh(cluster, unit, "rm /var/lib/redis/damaged-log/*.end")
    cluster.ask(unit, "redis", *(f"SET key-{n} {'x' * 64}" for n in range(200)))
    damage(cluster, unit, CORRUPT_COMMAND)
    repair(cluster, unit, wait_for_corrupt_bytes(cluster, unit))
    assert cluster.ask(unit, "redis", "DBSIZE") == ["100"]
    assert EXTRACT_COMMANDS in how_to_text()
    login = f"REDISCLI_AUTH={cluster.password('redis')}"
    sh(
        cluster,
        unit,
        f"cd /var/lib/redis/damaged-log; {EXTRACT_COMMANDS}; {login} redis-cli --pipe <whole",
    )
    assert cluster.ask(unit, "redis", "DBSIZE", "EXISTS key-100") == ["199", "0"]


@pytest.mark.extended
def test_statuses_lead_from_an_unreadable_file_to_an_empty_primary(cluster: Cluster):
    cluster.form(1)
    (unit,) = cluster.alive()

    def wait_for(text: str) -> None:
        def others() -> list[str]:
            message = cluster.units()[unit]["workload"]["message"]
            return [] if text in message else [message]

        cluster.until(others)

    assert cluster.ask(unit, "redis", f"SET key {'value' * 50}") == ["OK"]
    damage(cluster, unit, TRUNCATE_BASE)
    wait_for("Redis cannot load")
    refused = cluster.model.run(unit, "repair-data", {"bytes": 1})
    size = int(refused.message.rpartition("bytes=")[2])
    assert cluster.model.run(unit, "repair-data", {"bytes": size}).results["after"] == "0"
    wait_for("start-empty")
    assert "value" in sh(cluster, unit, "cat /var/lib/redis/damaged-log/appendonlydir/*.aof")
    started = cluster.model.run(unit, "start-empty", {"application": unit.partition("/")[0]})
    assert started.status == "completed", started.message
    cluster.until_healthy()
    assert cluster.ask(unit, "redis", "DBSIZE") == ["0"]
