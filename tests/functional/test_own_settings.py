# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The values that ``redis-conf`` may repeat are those of a Redis that the pod agent runs."""

from core.parsers.redis_conf import OWN_VALUES
from tests.functional.helpers.real_cluster import Node


def test_running_redis_has_the_values_that_a_line_may_repeat(shared_node: Node):
    with shared_node.client() as client:
        found = client.config_get(*OWN_VALUES)
    # The tests bind each node to an address of its own, and have a long ``down-after``.
    repl_timeout_s = shared_node.config.down_after_ms // 1000 + 5
    assert found == OWN_VALUES | {"bind": shared_node.host, "repl-timeout": str(repl_timeout_s)}
