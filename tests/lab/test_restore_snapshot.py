# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Data from a snapshot, by the commands of docs/how-to."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from trials.cluster import APP, Cluster
from trials.waiting import until

DOCS = Path(__file__).parents[2] / "docs/how-to"
UNIT = f"{APP}/0"


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    cluster = Cluster("test-restore")
    try:
        cluster.form(1)
        yield cluster
    finally:
        cluster.destroy()


def script(page: str, begins: str) -> str:
    """Return what a page has a shell of the container ``redis`` do."""
    (found,) = re.findall(rf"sh -c '({begins}[^']*)'", (DOCS / page).read_text())
    return str(found)


def until_it_says(cluster: Cluster, words: str) -> None:
    """Wait for a status of the unit that begins with some words."""

    def missing() -> list[str]:
        message = cluster.units()[UNIT]["workload"]["message"]
        return [] if message.startswith(words) else [message]

    said = until(missing, 60.0, hold_s=0.0)
    assert said.since_s is not None, (said.missing, cluster.model.log()[-60:])


@pytest.mark.long
def test_a_snapshot_is_kept_and_restored_as_the_documents_say(cluster: Cluster):
    assert cluster.ask(UNIT, "redis", "SET colour blue") == ["OK"]
    given = cluster.model.run(UNIT, "get-initial-admin-password").results
    keep = script("storage.md", "read").replace("USER", given["username"])
    password = f"{given['redis-password']}\n"
    done = cluster.model.exec(UNIT, "redis", ["sh", "-c", keep], stdin=password)
    assert done.returncode == 0, done
    assert cluster.ask(UNIT, "redis", "SET colour red", "SET more yes") == ["OK", "OK"]
    # In place of `kubectl cp`, which writes as root too.
    copy = f"cp /tmp/before.rdb /var/lib/redis/restored; {script('storage.md', 'cd')}"
    done = cluster.model.exec(UNIT, "redis", ["sh", "-c", copy])
    assert done.returncode == 0, done
    cluster.model.kill_pod(UNIT, graceful=True)
    found = cluster.until_right(1, lambda: cluster.not_active(1))
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])
    assert cluster.ask(UNIT, "redis", "GET colour", "GET more") == ["blue", ""]
    # It is in the append-only file now, for the next start.
    cluster.model.kill_pod(UNIT, graceful=True)
    found = cluster.until_right(1, lambda: cluster.not_active(1))
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])
    assert cluster.ask(UNIT, "redis", "GET colour", "GET more") == ["blue", ""]


@pytest.mark.long
def test_damaged_aof_manifest_is_rewritten_as_the_documents_say(cluster: Cluster):
    assert cluster.ask(UNIT, "redis", "SET colour blue") == ["OK"]
    manifest = "/var/lib/redis/appendonlydir/appendonly.aof.manifest"
    kill = "/charm/bin/pebble signal KILL redis"
    cluster.model.exec(UNIT, "redis", ["sh", "-c", f": >{manifest}; {kill}"])
    until_it_says(cluster, "Redis cannot load appendonly.aof.manifest")
    done = cluster.model.exec(UNIT, "redis", ["sh", "-c", script("storage.md", "ls")])
    assert done.returncode == 0, done
    cluster.model.kill_pod(UNIT, graceful=True)
    found = cluster.until_right(1, lambda: cluster.not_active(1))
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])
    assert cluster.ask(UNIT, "redis", "GET colour") == ["blue"]


MORE_DATABASES = """set -e
mkdir /tmp/more; cd /tmp/more
redis-server --port 0 --unixsocket /tmp/more/s --databases 32 --save '' >/dev/null &
until redis-cli -s s -n 20 SET colour green; do sleep 0.1; done
redis-cli -s s SHUTDOWN SAVE
cp dump.rdb /var/lib/redis/restored
"""


@pytest.mark.long
def test_a_snapshot_of_a_redis_with_more_databases_waits_for_the_option(cluster: Cluster):
    done = cluster.model.exec(UNIT, "redis", ["sh", "-c", MORE_DATABASES])
    assert done.returncode == 0, done
    done = cluster.model.exec(UNIT, "redis", ["sh", "-c", script("storage.md", "cd")])
    assert done.returncode == 0, done
    cluster.model.kill_pod(UNIT, graceful=True)
    until_it_says(cluster, "dump.rdb was written with more than 16")
    cluster.model.config(APP, {"databases": 32})
    found = cluster.until_right(1, lambda: cluster.not_active(1))
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])
    assert cluster.ask(UNIT, "redis", "SELECT 20", "GET colour") == ["OK", "green"]
