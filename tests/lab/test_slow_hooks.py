# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Slow hooks, as on an overloaded node: the charm's notices must not starve other hooks."""

from collections.abc import Callable
from functools import partial

import pytest

import constants as c
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.helpers.stub_client import REDIS_ENDPOINTS, STUB_CLIENT

pytestmark = pytest.mark.extended


FLOOD = f"while echo now >{c.CONFIG_DIR}/requests; do sleep 0.25; done >/dev/null 2>&1 &"
NOTICE = "pebble-custom-notice"


@pytest.mark.parametrize(
    "settings",
    [
        {"tool_cost_ms": 40},
        pytest.param({"profile": "busy"}, marks=[pytest.mark.long, pytest.mark.real_processes]),
    ],
    ids=["slow", "busy"],
)
def test_pending_hook_waits_for_at_most_two_notices(make_cluster, settings):
    cluster: Cluster = make_cluster(1)
    model, unit = cluster.model, cluster.leader()
    model.deploy(STUB_CLIENT, "client")
    model.settings(settings)
    for container in (c.REDIS, c.SENTINEL):
        assert model.exec(unit, container, ["sh", "-c", FLOOD]).returncode == 0

    def names(since: int) -> list[str]:
        return [hook.name for hook in model.hooks(since) if hook.unit == unit]

    def notices_before(name: str, cause: Callable[[], object]) -> int:
        """Wait for a notice to begin, and count those that end before the hook ``name``."""
        cluster.until(lambda: [] if NOTICE in str(cluster.units()[unit]["agent"]) else [NOTICE])
        since = len(model.hooks())
        cause()
        cluster.until(lambda: [] if name in names(since) else [f"{name} waits: {names(since)}"])
        return sum(NOTICE in each for each in names(since)[: names(since).index(name)])

    assert notices_before("status", lambda: model.run(unit, "status")) <= 2
    assert notices_before("config-changed", lambda: model.config(APP, {"timeout": 77})) <= 2
    relate = partial(model.integrate, f"{APP}:redis", f"client:{REDIS_ENDPOINTS[0]}")
    assert notices_before("redis-relation-created", relate) <= 2
