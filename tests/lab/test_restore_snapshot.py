# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Manual recovery from an RDB snapshot, with the commands from the how-to guides."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.helpers.manual import how_to_text

UNIT = f"{APP}/0"


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("test-restore", tmp_path, period_s=None) as cluster:
        cluster.form(1)
        yield cluster


def documented_script(prefix: str) -> str:
    """Return the ``sh -c`` script of the how-to guides that starts with ``prefix``."""
    (found,) = re.findall(rf"sh -c '({prefix}[^']*)'", how_to_text())
    return str(found)


def wait_for_message(cluster: Cluster, text: str) -> None:
    """Wait until the unit's status message starts with ``text``."""

    def problems() -> list[str]:
        message = cluster.units()[UNIT]["workload"]["message"]
        return [] if message.startswith(text) else [message]

    cluster.until(problems, 60.0)


@pytest.mark.long
def test_documented_commands_save_and_restore_snapshot(cluster: Cluster):
    assert cluster.ask(UNIT, "redis", "SET colour blue") == ["OK"]
    given = cluster.model.run(UNIT, "get-initial-admin-password").results
    keep = documented_script("read").replace("USER", given["username"])
    password = f"{given['redis-password']}\n"
    result = cluster.model.exec(UNIT, "redis", ["sh", "-c", keep], stdin=password)
    assert result.returncode == 0, result
    assert cluster.ask(UNIT, "redis", "SET colour red", "SET more yes") == ["OK", "OK"]
    # Stands in for `kubectl cp`, which also writes as root.
    copy = f"cp /tmp/before.rdb /var/lib/redis/restored; {documented_script('cd')}"
    result = cluster.model.exec(UNIT, "redis", ["sh", "-c", copy])
    assert result.returncode == 0, result
    cluster.model.kill_pod(UNIT, graceful=True)
    cluster.until_healthy()
    assert cluster.ask(UNIT, "redis", "GET colour", "GET more") == ["blue", ""]
    # The restored data must now be in the AOF, and survive another restart.
    cluster.model.kill_pod(UNIT, graceful=True)
    cluster.until_healthy()
    assert cluster.ask(UNIT, "redis", "GET colour", "GET more") == ["blue", ""]


@pytest.mark.long
def test_documented_command_rebuilds_damaged_aof_manifest(cluster: Cluster):
    assert cluster.ask(UNIT, "redis", "SET colour blue") == ["OK"]
    manifest = "/var/lib/redis/appendonlydir/appendonly.aof.manifest"
    kill = "/charm/bin/pebble signal KILL redis"
    cluster.model.exec(UNIT, "redis", ["sh", "-c", f": >{manifest}; {kill}"])
    wait_for_message(cluster, "Redis cannot load appendonly.aof.manifest")
    result = cluster.model.exec(UNIT, "redis", ["sh", "-c", documented_script("ls")])
    assert result.returncode == 0, result
    cluster.model.kill_pod(UNIT, graceful=True)
    cluster.until_healthy()
    assert cluster.ask(UNIT, "redis", "GET colour") == ["blue"]


MORE_DATABASES = """set -e
mkdir /tmp/more; cd /tmp/more
redis-server --port 0 --unixsocket /tmp/more/s --databases 32 --save '' >/dev/null &
until redis-cli -s s -n 20 SET colour green; do sleep 0.1; done
redis-cli -s s SHUTDOWN SAVE
cp dump.rdb /var/lib/redis/restored
"""


@pytest.mark.long
def test_snapshot_with_more_databases_loads_after_option_is_raised(cluster: Cluster):
    result = cluster.model.exec(UNIT, "redis", ["sh", "-c", MORE_DATABASES])
    assert result.returncode == 0, result
    result = cluster.model.exec(UNIT, "redis", ["sh", "-c", documented_script("cd")])
    assert result.returncode == 0, result
    cluster.model.kill_pod(UNIT, graceful=True)
    wait_for_message(cluster, "dump.rdb was written with more than 16")
    cluster.model.config(APP, {"databases": 32})
    cluster.until_healthy()
    assert cluster.ask(UNIT, "redis", "SELECT 20", "GET colour") == ["OK", "green"]
