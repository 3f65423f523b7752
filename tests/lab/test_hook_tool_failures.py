# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The cluster recovers from hook tool failures without losing writes."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.lab.helpers.hook_tools import failed_tools
from tests.lab.helpers.lab_cluster import APP, Cluster

type Make = Callable[..., Cluster]
COST: dict[str, Any] = {"tool_cost_ms": 5}


def switch(cluster: Cluster, unit: str) -> None:
    """Make a unit the primary, repeating the switchover action until it succeeds."""

    def refused() -> list[str]:
        result = cluster.model.run(cluster.leader(), "switchover", {"unit": unit})
        return [] if cluster.primary() == unit else [f"switchover: {result.message}"]

    cluster.until(refused)


FAILING = ("goal-state", "secret-get", "is-leader", "relation-set", "status-set")


@pytest.mark.long
def test_cluster_recovers_when_each_hook_tool_fails_once(
    make_cluster: Make, monkeypatch: pytest.MonkeyPatch
):
    cluster = make_cluster(1, **COST)
    # Hook failures are expected here, so only check that no unit stays in error.
    monkeypatch.setattr(cluster, "errors", lambda: sorted(cluster.broken()))
    cluster.model.settings({"tool_faults": ",".join(f"{name}:1" for name in FAILING)})
    cluster.model.add_unit(APP, 1)
    cluster.settle(2)
    switch(cluster, f"{APP}/1")
    cluster.model.remove_unit(APP, 1)
    cluster.settle(1)
    assert failed_tools(cluster) == {*FAILING}


@pytest.mark.long
def test_cluster_recovers_from_pod_kill_while_goal_state_fails(trio: Cluster):
    trio.model.settings({"tool_faults": "goal-state:always"})
    try:
        trio.model.kill_pod(trio.primary())
        trio.settle()
    finally:
        trio.model.settings({"tool_faults": ""})


@pytest.mark.long
def test_passwords_are_kept_while_secret_is_unreadable(trio: Cluster):
    before = trio.secret_values()
    trio.model.settings({"tool_faults": "secret-get:always"})
    try:
        for unit in trio.units():
            trio.tick(unit)
            assert (
                trio.status_mismatch(
                    unit, "waiting", ("Waiting for Juju to return the secret with the passwords")
                )
                == []
            )
    finally:
        trio.model.settings({"tool_faults": ""})
    trio.settle(tick=True)
    assert trio.secret_values() == before
