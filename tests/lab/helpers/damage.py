# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Shell commands that damage the append-only file of a unit."""

from __future__ import annotations

from trials.cluster import Cluster

LOG = "cd /var/lib/redis/appendonlydir; part=$(ls *.incr.aof | tail -n 1)"
KILL = "/charm/bin/pebble signal KILL redis"
SHORT_BASE = f"{LOG}; base=$(ls *.base.rdb); head -c 40 $base >../cut; cat ../cut >$base; {KILL}"


def sh(cluster: Cluster, unit: str, script: str) -> str:
    done = cluster.model.exec(unit, "redis", ["sh", "-c", script])
    assert done.returncode == 0, done.stderr
    return done.stdout
