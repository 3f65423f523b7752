# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm works when only the traffic of the documented NetworkPolicy is allowed."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.lab.helpers.backups import create_backup, run_action
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from trials import object_store
from trials.ca import CertificateAuthority

POLICY = Path(__file__).parents[3] / "docs/how-to/network-policy.yaml"


def allowed(units: list[str]) -> Iterator[str]:
    """Yield the packets that a pod may send, as selectors of ip-rule(8).

    The rules filter only outgoing packets, so ingress is denied by dropping the pod's replies.
    """
    policy = yaml.safe_load(POLICY.read_text())["spec"]
    policy["egress"].append({"ports": [{"port": object_store.TLS_PORT}]})
    for direction, peers, end in (("ingress", "from", "sport"), ("egress", "to", "dport")):
        for rule in policy[direction]:
            for address in units if peers in rule else ["all"]:
                for each in rule["ports"]:
                    protocol = each.get("protocol", "TCP").lower()
                    yield f"to {address} ipproto {protocol} {end} {each['port']}"


def enforce(cluster: Cluster) -> None:
    addresses = {unit: found["address"] for unit, found in cluster.units().items()}
    selectors = allowed(list(addresses.values()))
    rules = [f"iif lo {each} lookup main" for each in selectors] + ["iif lo prohibit"]
    batch = "".join(f"rule add priority {n} {rule}\n" for n, rule in enumerate(rules, 100))
    for unit in addresses:
        result = cluster.model.exec(unit, "charm", ["ip", "-batch", "-"], stdin=batch)
        assert result.returncode == 0, result.stderr
    first, second, *_ = addresses
    probe = ["bash", "-c", f"echo >/dev/tcp/{addresses[second]}/6381"]
    assert "Permission denied" in cluster.model.exec(first, "charm", probe).stderr


@pytest.mark.long
def test_failover_backup_and_restore_work_under_network_policy(tmp_path: Path):
    with Cluster("policy", tmp_path) as cluster:
        cluster.form(3)
        with object_store.related(cluster.model, APP, tmp_path, CertificateAuthority("store CA")):
            cluster.model.wait_idle(LIMIT_S, hold_s=1.0)
            enforce(cluster)

            old = cluster.primary()
            with cluster.redis_down(old):
                cluster.until(lambda: [old] * (cluster.recorded_primary() == old))
            cluster.until(lambda: cluster.health_problems(3) + cluster.not_served())

            # Make a replica the leader, so that the restore must cross the network to the primary.
            primary, leader = cluster.primary(), cluster.replicas()[0]
            cluster.model.elect(leader)
            assert cluster.ask(primary, "redis", "SET order paid") == ["OK"]
            backup = create_backup(cluster, leader)
            assert cluster.ask(primary, "redis", "DEL order") == ["1"]
            run_action(cluster, leader, "restore", **{"backup-id": backup})
            cluster.wait_for_status(leader, "active", f"{backup} was restored")
            assert cluster.ask(primary, "redis", "GET order") == ["paid"]
            assert cluster.errors() == []
