# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the tests of both client relations do to a cluster, and check afterwards."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from lab import LabError
from tests.lab.clients.helpers.shops import (
    MORE_GAP_S,
    Shop,
    bar,
)
from tests.lab.helpers.hook_tools import made_to_fail
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials.clients import checker, wire
from trials.cluster import ClusterError

TOOLS = {"relation-set", *(f"secret-{each}" for each in ("add", "set", "grant", "remove"))}
"""The hook tools by which an application gets its user, and loses it."""


def end(cluster: Cluster, shop: Shop) -> None:
    """Remove an application, and wait until nothing is left of it."""
    shop.remove()
    cluster.until(lambda: left(cluster) + shop.there())


def rules_of(cluster: Cluster, unit: str, kind: str) -> list[str]:
    """Return the rule of each user of a node, asked as who may do so with an open door too."""
    secrets = cluster.model.secrets(APP).values()
    (secret,) = [each for each in secrets if each["label"] == "credentials"]
    password = secret["revisions"][str(secret["latest"])]["operator-password"]
    rules = cluster.ask(unit, kind, "ACL LIST", user="operator", password=password)
    assert any(rule.startswith("user operator on ") for rule in rules), rules
    return rules


def users(cluster: Cluster) -> dict[tuple[str, str], list[str]]:
    """Return the rules of each user of each node, but for those of the charm's table."""
    own = {"default", "operator", "replication", "sentinel", "peers", "exporter"}
    # The administrator has a name of its own from the first open door on.
    own |= {"admin"}
    found: dict[tuple[str, str], list[str]] = {}
    for unit in cluster.units():
        for kind in ("redis", "sentinel"):
            rules = rules_of(cluster, unit, kind)
            found[unit, kind] = [rule for rule in rules if rule.split()[1] not in own]
    return found


def left(cluster: Cluster) -> list[str]:
    """Return what of clients is left on nodes and in Juju, or which node does not say."""
    try:
        present = users(cluster)
    except (ClusterError, LabError) as e:
        return [str(e)]
    found = [f"{place}: {rules}" for place, rules in present.items() for rules in rules]
    secrets = cluster.model.secrets(APP).values()
    return found + [str(each["label"]) for each in secrets if "relation-" in str(each["label"])]


def is_open(cluster: Cluster) -> list[str]:
    """Return the units that let somebody in without a password, or which node does not say."""
    try:
        return [
            unit
            for unit in cluster.units()
            for kind in ("redis", "sentinel")
            if any(" nopass " in rule for rule in rules_of(cluster, unit, kind))
        ]
    except (ClusterError, LabError) as e:
        # As the door is closed, whoever came in by it is thrown out.
        return [str(e)]


def change_password(cluster: Cluster, shop: Shop, by_itself: bool = False) -> None:
    """Give the user of an application another password; it goes on writing, and loses nothing."""
    before, since_s = shop.given()["url"], time.monotonic()
    user = before.partition("//")[2].partition(":")[0]

    def refused() -> list[str]:
        """Ask until no unit is still taking what the relation has brought."""
        if by_itself:
            result = cluster.model.run(shop.unit, "replace-password")
        else:
            result = cluster.model.run(cluster.leader(), "rotate-passwords", {"user": user})
        assert result.status == "completed" or "try again" in result.message, result
        return [] if result.status == "completed" else [result.message]

    cluster.until(refused)
    cluster.until(lambda: [] if shop.given()["url"] != before else ["it has the old one"])
    changed_s = time.monotonic()
    cluster.settle()
    cluster.until(lambda: shop.not_served(changed_s))
    assert shop.errors(since_s) == set()
    assert shop.lost() == []

    def not_one() -> list[str]:
        """Say where there is not one user with one password."""
        found = users(cluster).items()
        return [
            f"{node}: {rules}" for node, rules in found if [r.count(" #") for r in rules] != [1]
        ]

    cluster.until(not_one)


def kill(cluster: Cluster) -> None:
    cluster.model.kill_process(cluster.primary(), "redis", wire.SERVER)


def move(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def lose(cluster: Cluster) -> None:
    cluster.model.kill_pod(cluster.primary(), hold_s=6)


def refresh(cluster: Cluster) -> None:
    cluster.model.refresh(APP, ROOT)


def goes_on_through(cluster: Cluster, shop: Shop, trouble: Callable[[Cluster], None]) -> None:
    """Move the role of the primary while an application writes by the one name."""
    told, since_s = len(shop.told()), time.monotonic()
    trouble(cluster)
    cluster.settle()
    cluster.until(lambda: shop.not_served(time.monotonic() - 1))
    follows = cluster.logs["follow"].read()
    own_s = checker.longest_gap_s(follows, since_s, time.monotonic())
    gap_s = shop.gap_s(since_s)
    print(f"{trouble.__name__}: {gap_s:.2f} s, a client of Sentinel {own_s:.2f} s")
    assert gap_s < own_s + bar(MORE_GAP_S)
    assert shop.lost() == []
    # The name stays, so nothing was told and nothing was started anew.
    assert len(shop.told()) == told


def replace_leader(cluster: Cluster) -> None:
    """Kill the leader's pod in the middle of what it does, and have another lead."""
    leader = cluster.leader()
    time.sleep(1.5)
    cluster.model.kill_pod(leader)
    cluster.model.elect(next(unit for unit in sorted(cluster.units()) if unit != leader))


def comes_and_goes_while_tools_fail(
    cluster: Cluster, shop: Shop, remains: Callable[[Cluster], list[str]]
) -> None:
    """Each of TOOLS fails once: the charm tries again, or Juju repeats the hook."""
    cluster.model.settings({"tool_faults": ",".join(f"{name}@{APP}:1" for name in TOOLS)})
    shop.integrate()
    cluster.until(shop.not_served)
    shop.part()
    cluster.until(lambda: remains(cluster))
    assert made_to_fail(cluster) == TOOLS


LABEL = "valkey-client."


def given(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """Return the secrets that tenants have been given, by their labels."""
    secrets = cluster.model.secrets(APP).values()
    return {str(s["label"]): s for s in secrets if str(s["label"]).startswith(LABEL)}
