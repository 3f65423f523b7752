# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Faults and checks shared by the tests of the redis and valkey-client relations."""

import time
from collections.abc import Callable
from typing import Any

from lab import LabError
from tests.lab.clients.helpers.shops import (
    EXTRA_GAP_S,
    Shop,
    time_limit,
)
from tests.lab.helpers.hook_tools import failed_tools
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials.clients import checker, wire
from trials.cluster import ClusterError

MANY_LIMIT_S = 200.0
"""Timeout for the hooks of ten relations that are added or removed at once."""
TOOLS = {"relation-set", *(f"secret-{each}" for each in ("add", "set", "grant", "remove"))}
"""The hook tools that the charm uses to grant and revoke a client's credentials."""


def remove_client(cluster: Cluster, shop: Shop) -> None:
    """Remove a client application, and wait until its users and secrets are gone."""
    shop.remove()
    cluster.until(lambda: client_leftovers(cluster) + shop.still_exists())


def acl_list(cluster: Cluster, unit: str, kind: str) -> list[str]:
    """Return a node's ACL LIST. Logs in as operator, since ``default`` may be restricted."""
    secrets = cluster.model.secrets(APP).values()
    (secret,) = [each for each in secrets if each["label"] == "credentials"]
    password = secret["revisions"][str(secret["latest"])]["operator-password"]
    rules = cluster.ask(unit, kind, "ACL LIST", user="operator", password=password)
    assert any(rule.startswith("user operator on ") for rule in rules), rules
    return rules


def client_users(cluster: Cluster) -> dict[tuple[str, str], list[str]]:
    """Return the ACL rules of all non-system users, by unit and server."""
    system_users = {"default", "operator", "replication", "sentinel", "peers", "exporter"}
    # The admin user is named "admin" once passwordless access has been enabled.
    system_users |= {"admin"}
    found: dict[tuple[str, str], list[str]] = {}
    for unit in cluster.units():
        for kind in ("redis", "sentinel"):
            rules = acl_list(cluster, unit, kind)
            # An elected primary also has replication/GENERATION.
            named = ((rule.split()[1].partition("/")[0], rule) for rule in rules)
            found[unit, kind] = [rule for name, rule in named if name not in system_users]
    return found


def client_leftovers(cluster: Cluster) -> list[str]:
    """Return the client users and secrets that still exist, or a connection error."""
    try:
        present = client_users(cluster)
    except (ClusterError, LabError) as e:
        return [str(e)]
    found = [f"{place}: {rules}" for place, rules in present.items() for rules in rules]
    secrets = cluster.model.secrets(APP).values()
    return found + [str(each["label"]) for each in secrets if "relation-" in str(each["label"])]


def passwordless_units(cluster: Cluster) -> list[str]:
    """Return the units that have a ``nopass`` user, or a connection error."""
    try:
        return [
            unit
            for unit in cluster.units()
            for kind in ("redis", "sentinel")
            if any(" nopass " in rule for rule in acl_list(cluster, unit, kind))
        ]
    except (ClusterError, LabError) as e:
        # Disabling passwordless access closes connections, possibly including this one.
        return [str(e)]


def change_password(cluster: Cluster, shop: Shop, by_client: bool = False) -> None:
    """Rotate a client's password, and assert that none of its writes fails or is lost."""
    before, since_s = shop.connection()["url"], time.monotonic()
    user = before.partition("//")[2].partition(":")[0]

    def try_rotation() -> list[str]:
        """Request the rotation, which is rejected while units still apply an earlier change."""
        if by_client:
            result = cluster.model.run(shop.unit, "replace-password")
        else:
            result = cluster.model.run(cluster.leader(), "rotate-passwords", {"user": user})
        assert result.status == "completed" or "try again" in result.message, result
        return [] if result.status == "completed" else [result.message]

    cluster.until(try_rotation)
    cluster.until(lambda: [] if shop.connection()["url"] != before else ["the URL is unchanged"])
    changed_s = time.monotonic()
    cluster.settle()
    cluster.until(lambda: shop.not_served(changed_s))
    assert shop.errors(since_s) == set()
    assert shop.lost() == []

    def rotation_unfinished() -> list[str]:
        """Return the nodes that do not have exactly one client user with one password."""
        found = client_users(cluster).items()
        return [
            f"{node}: {rules}" for node, rules in found if [r.count(" #") for r in rules] != [1]
        ]

    cluster.until(rotation_unfinished)


def kill_primary_process(cluster: Cluster) -> None:
    cluster.model.kill_process(cluster.primary(), "redis", wire.SERVER)


def switch_over(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def kill_primary_pod(cluster: Cluster) -> None:
    cluster.fail_over(outage_s=6)


def refresh(cluster: Cluster) -> None:
    cluster.model.refresh(APP, ROOT)


def assert_writes_survive(cluster: Cluster, shop: Shop, fault: Callable[[Cluster], None]) -> None:
    """Inject a fault, and assert that a client of the primary Service keeps writing."""
    updates, since_s = len(shop.updates()), time.monotonic()
    fault(cluster)
    cluster.settle()
    cluster.until(lambda: shop.not_served(time.monotonic() - 1))
    sentinel_writes = cluster.logs["follow"].read()
    sentinel_gap_s = checker.longest_gap_s(sentinel_writes, since_s, time.monotonic())
    gap_s = shop.gap_s(since_s)
    print(f"{fault.__name__}: {gap_s:.2f} s, a client of Sentinel {sentinel_gap_s:.2f} s")
    assert gap_s < sentinel_gap_s + time_limit(EXTRA_GAP_S)
    assert shop.lost() == []
    # The Service name is stable, so the client was neither reconfigured nor restarted.
    assert len(shop.updates()) == updates


def replace_leader(cluster: Cluster) -> None:
    """Kill the leader's pod while it is running hooks, and elect another unit."""
    leader = cluster.leader()
    time.sleep(1.5)
    cluster.model.kill_pod(leader)
    cluster.model.elect(next(unit for unit in sorted(cluster.units()) if unit != leader))


def cycle_relation_with_failing_tools(
    cluster: Cluster, shop: Shop, leftovers: Callable[[Cluster], list[str]]
) -> None:
    """Add and remove a relation while each hook tool in ``TOOLS`` fails once."""
    cluster.model.settings({"tool_faults": ",".join(f"{name}@{APP}:1" for name in TOOLS)})
    shop.integrate()
    cluster.until(shop.not_served)
    shop.remove_relation()
    cluster.until(lambda: leftovers(cluster))
    assert failed_tools(cluster) == TOOLS


LABEL = "valkey-client."


def valkey_secrets(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """Return the secrets of valkey-client relations, by label."""
    secrets = cluster.model.secrets(APP).values()
    return {str(s["label"]): s for s in secrets if str(s["label"]).startswith(LABEL)}


def valkey_leftovers(cluster: Cluster) -> list[str]:
    """Return the valkey-client users and secrets that still exist, or a connection error."""
    try:
        present = client_users(cluster)
    except (ClusterError, LabError) as e:
        return [str(e)]
    return [f"{place}: {rules}" for place, rules in present.items() if rules] + [
        *valkey_secrets(cluster)
    ]
