# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Only a load from the socket answers clients more often than Redis does by default."""

import pytest

import constants as c
from core.values.server_setup import Setting
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    is_reachable,
    wait_for_aof,
    wait_for_no_replicas,
    wait_until_fit_for_handover,
)
from tests.functional.helpers.real_cluster import Node, wait_until

INTERVAL = "loading-process-events-interval-bytes"
SYNC_DELAY = "repl-diskless-sync-delay"


def interval(node: Node) -> int:
    with node.client() as client:
        return int(client.config_get(INTERVAL)[INTERVAL])


@pytest.mark.extended
@pytest.mark.parametrize(
    ("line", "during", "after"), [("", 2**16, 2**21), (Setting(INTERVAL, "4096").line, 4096, 4096)]
)
def test_interval_is_short_until_the_first_sync_unless_redis_conf_sets_it(
    make_cluster: ClusterFactory, line: str, during: int, after: int
):
    primary, replica = make_cluster(2).form().nodes.values()
    assert interval(primary) == 2**21
    wait_for_aof(replica)
    primary.client().config_set(SYNC_DELAY, 600)
    replica.kill("redis")
    replica.clear_logs()
    wait_for_no_replicas(primary)
    replica.set(largeBytes=1)
    with replica.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write(f"{line}\n")
    replica.start_redis()
    wait_until(lambda: is_reachable(replica), "Redis is running")
    assert interval(replica) == during
    primary.client().config_set(SYNC_DELAY, 0)
    wait_until_fit_for_handover(replica)
    assert interval(replica) == after
