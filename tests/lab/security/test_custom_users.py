# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Custom ACL users, defined by the secret in the ``users`` option."""

from collections.abc import Callable
from pathlib import Path

import pytest

from lab import LabError
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials import object_store
from trials.cluster import ClusterError

SETTINGS = {"hook_errors_only": True}
PASSWORD = "a-long-password"


def unexpected_replies(
    cluster: Cluster, command: str, reply: str, kind: str = "redis"
) -> list[str]:
    """Run a command as the custom user; return the units whose reply is unexpected."""
    found = []
    for unit in cluster.units():
        try:
            output = " ".join(cluster.ask(unit, kind, command, user="reports", password=PASSWORD))
        except (ClusterError, LabError) as e:
            output = str(e)
        if reply not in output:
            found.append(f"{unit}: {output}")
    return found


def nodes_with_user(cluster: Cluster) -> list[str]:
    nodes = [(unit, kind) for unit in cluster.units() for kind in ("redis", "sentinel")]
    return [str(node) for node in nodes if "reports" in cluster.ask(*node, "ACL USERS")]


@pytest.mark.long
def test_custom_user_survives_pod_kill_and_can_be_changed_and_removed(pair: Cluster):
    model, line = pair.model, f"user reports on >{PASSWORD} ~a:* +@read (~b:* +strlen)\r\n"
    secret = pair.set_secret("users", {"acl": line})
    pair.until(lambda: unexpected_replies(pair, "STRLEN b:1", "0"))
    pair.until(lambda: unexpected_replies(pair, "PING", "PONG", "sentinel"))
    assert unexpected_replies(pair, "SET a:1 x", "NOPERM") == []

    model.kill_pod(pair.replicas()[0])
    pair.settle()
    assert (
        unexpected_replies(pair, "STRLEN b:1", "0")
        + unexpected_replies(pair, "PING", "PONG", "sentinel")
        == []
    )

    model.update_secret(secret, {"acl": line.replace("+@read", "+gett")})
    pair.until(lambda: [] if "+gett" in str(model.status()) else ["no status names the rule"])
    model.update_secret(secret, {"acl": line.replace("~b:*", "~c:*")})
    pair.until(lambda: unexpected_replies(pair, "STRLEN b:1", "NOPERM"))

    model.config(APP, {"users": None})
    pair.until(lambda: nodes_with_user(pair))
    pair.settle()


@pytest.mark.long
def test_custom_user_survives_refresh_and_restore_of_older_backup(
    make_cluster: Callable[..., Cluster], tmp_path: Path
):
    cluster = make_cluster(2)
    model = cluster.model
    with object_store.related(model, APP, tmp_path):
        model.wait_idle()
        cluster.ask(cluster.primary(), "redis", "SET a:colour blue")
        backup = model.run(cluster.leader(), "create-backup").results["backup-id"]
        cluster.set_secret("users", {"acl": f"user reports on >{PASSWORD} ~a:* +@read"})
        cluster.ask(cluster.primary(), "redis", "SET a:colour red")
        cluster.until(lambda: unexpected_replies(cluster, "GET a:colour", "red"))

        model.refresh(APP, ROOT)
        cluster.settle()
        assert unexpected_replies(cluster, "GET a:colour", "red") == []

        assert model.run(cluster.leader(), "restore", {"backup-id": backup}).status == "completed"
        cluster.until(lambda: unexpected_replies(cluster, "GET a:colour", "blue"))
        assert unexpected_replies(cluster, "SET a:colour green", "NOPERM") == []
