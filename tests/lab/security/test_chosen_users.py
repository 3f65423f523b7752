# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The operator's own users, from the secret to the nodes of every unit."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from lab import LabError
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials import object_store
from trials.cluster import ClusterError

PASSWORD = "a-long-password"


def differing(cluster: Cluster, command: str, reply: str, kind: str = "redis") -> list[str]:
    """Return the units on which the user gets another reply."""
    found = []
    for unit in cluster.units():
        try:
            said = " ".join(cluster.ask(unit, kind, command, user="reports", password=PASSWORD))
        except (ClusterError, LabError) as e:
            said = str(e)
        if reply not in said:
            found.append(f"{unit}: {said}")
    return found


def listing(cluster: Cluster) -> list[str]:
    nodes = [(unit, kind) for unit in cluster.units() for kind in ("redis", "sentinel")]
    return [str(node) for node in nodes if "reports" in cluster.ask(*node, "ACL USERS")]


@pytest.mark.long
def test_a_user_is_on_every_unit_outlives_a_pod_and_can_be_changed_and_removed(pair: Cluster):
    model, line = pair.model, f"user reports on >{PASSWORD} ~a:* +@read (~b:* +strlen)\r\n"
    secret = model.add_secret({"acl": line})
    model.grant_secret(secret, APP)
    model.config(APP, {"users": secret})
    pair.until(lambda: differing(pair, "STRLEN b:1", "0"))
    pair.until(lambda: differing(pair, "PING", "PONG", "sentinel"))
    assert differing(pair, "SET a:1 x", "NOPERM") == []

    model.kill_pod(pair.replicas()[0])
    pair.settle()
    assert differing(pair, "STRLEN b:1", "0") + differing(pair, "PING", "PONG", "sentinel") == []

    model.update_secret(secret, {"acl": line.replace("+@read", "+gett")})
    pair.until(lambda: [] if "+gett" in str(model.status()) else ["no status names the rule"])
    model.update_secret(secret, {"acl": line.replace("~b:*", "~c:*")})
    pair.until(lambda: differing(pair, "STRLEN b:1", "NOPERM"))

    model.config(APP, {"users": None})
    pair.until(lambda: listing(pair))
    pair.settle()


@pytest.mark.long
def test_a_user_outlives_a_refresh_and_the_restore_of_a_backup_from_before_it(
    make_cluster: Callable[..., Cluster], tmp_path: Path
):
    cluster = make_cluster(2)
    model = cluster.model
    with object_store.related(model, APP, tmp_path):
        model.wait_idle(60, hold_s=1.0)
        cluster.ask(cluster.primary(), "redis", "SET a:colour blue")
        backup = model.run(cluster.leader(), "create-backup").results["backup-id"]
        secret = model.add_secret({"acl": f"user reports on >{PASSWORD} ~a:* +@read"})
        model.grant_secret(secret, APP)
        model.config(APP, {"users": secret})
        cluster.ask(cluster.primary(), "redis", "SET a:colour red")
        cluster.until(lambda: differing(cluster, "GET a:colour", "red"))

        model.refresh(APP, ROOT)
        cluster.settle()
        assert differing(cluster, "GET a:colour", "red") == []

        assert model.run(cluster.leader(), "restore", {"backup-id": backup}).status == "completed"
        cluster.until(lambda: differing(cluster, "GET a:colour", "blue"))
        assert differing(cluster, "SET a:colour green", "NOPERM") == []
