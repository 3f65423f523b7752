# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Shell commands that damage the append-only file of a unit."""

from trials.cluster import Cluster

FIND_AOF = "cd /var/lib/redis/appendonlydir; part=$(ls *.incr.aof | tail -n 1)"
KILL = "/charm/bin/pebble signal KILL redis"
TRUNCATE_BASE = (
    f"{FIND_AOF}; base=$(ls *.base.rdb); head -c 40 $base >../cut; cat ../cut >$base; {KILL}"
)


def sh(cluster: Cluster, unit: str, script: str) -> str:
    result = cluster.model.exec(unit, "redis", ["sh", "-c", script])
    assert result.returncode == 0, result.stderr
    return result.stdout
