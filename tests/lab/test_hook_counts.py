# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bounds on the hooks of routine events, with three units.

The number of notices depends on timing, so their bounds only catch a loop.
"""

from collections import Counter

import pytest

from tests.lab.helpers.lab_cluster import Cluster

pytestmark = pytest.mark.extended

SETTINGS = {"update_status_s": 86_400}
IDLE_S = 3.0
MAX_NOTICES = 12


def count_idle(cluster: Cluster) -> int:
    """Wait until no hook is pending, and return how many have run."""
    cluster.settle()
    cluster.model.wait_idle(hold_s=IDLE_S)
    return len(cluster.model.hooks())


def assert_hooks_at_most(cluster: Cluster, since: int, most: int) -> None:
    count_idle(cluster)
    # The test itself runs actions to read the passwords.
    names = Counter(h.name for h in cluster.model.hooks(since) if "action-set" not in h.tools)
    notices = sum(n for name, n in names.items() if name.endswith("custom-notice"))
    checks = sum(n for name, n in names.items() if "pebble-check" in name)
    assert names.total() - notices - checks <= most, names
    assert notices <= MAX_NOTICES, names


def test_deleting_the_primary_takes_few_hooks(trio: Cluster):
    since, primary = count_idle(trio), trio.primary()
    with trio.restarting("redis", primary):
        trio.model.kill_pod(primary, graceful=True)
    # Six for the pod, three for the new primary's name, and two for the time of the data.
    assert_hooks_at_most(trio, since, 11)


def test_rotating_a_password_takes_few_hooks(trio: Cluster):
    since = count_idle(trio)
    trio.run("rotate-passwords", {"user": "replication"})
    # In each of three phases: four secret events, the serial for all, and each unit's answer.
    assert_hooks_at_most(trio, since, 3 * (4 + 3 + 3 * 2))
