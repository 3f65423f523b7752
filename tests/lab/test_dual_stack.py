# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm on dual-stack and IPv6-only Kubernetes clusters."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.clients import checker
from trials.clients.checker import WriteLog
from trials.writers import named


@pytest.mark.long
@pytest.mark.parametrize("families", ["ipv6,ipv4", "ipv4,ipv6", "ipv6"])
def test_primary_service_follows_failover(
    make_cluster: Callable[..., Cluster], tmp_path: Path, families: str
):
    cluster = make_cluster(3, ip_families=families, reuse_addresses=True)
    writer = named(cluster.model, cluster.access, tmp_path, client="keep")
    try:
        cluster.fail_over()
        cluster.settle()
        log = WriteLog(writer.log)
        before = len(checker.acknowledged(log.read()))
        cluster.until(
            lambda: [] if len(checker.acknowledged(log.read())) > before else ["no write"]
        )
    finally:
        writer.stop()


# The lab's object store has only an IPv4 address.
@pytest.mark.long
@pytest.mark.parametrize("families", ["ipv6,ipv4", "ipv4,ipv6"])
def test_backup_and_restore_work_on_dual_stack(
    make_cluster: Callable[..., Cluster], tmp_path: Path, families: str
):
    cluster = make_cluster(3, ip_families=families)
    with object_store.related(cluster.model, APP, tmp_path):
        cluster.model.wait_idle()
        leader = cluster.leader()
        cluster.ask(cluster.primary(), "redis", "SET colour blue")
        backup = cluster.model.run(leader, "create-backup").results["backup-id"]
        cluster.wait_for_status(leader, "active", "")
        cluster.ask(cluster.primary(), "redis", "SET colour red")
        assert cluster.model.run(leader, "restore", {"backup-id": backup}).status == "completed"
        cluster.until(
            lambda: (
                cluster.status_never_seen(leader, "active", "was restored")
                + cluster.health_problems(3)
            )
        )
        assert cluster.ask(cluster.primary(), "redis", "GET colour") == ["blue"]
