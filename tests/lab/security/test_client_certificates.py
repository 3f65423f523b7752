# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Mutual TLS (the tls-auth-clients option), under client writes."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from constants import CLIENT_CERT
from tests.lab.helpers import quorum
from tests.lab.helpers.backups import create_backup, run_action
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.certificates import (
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from tests.lab.security.helpers.checks import (
    SWITCH_LIMIT_S,
    enable_tls,
    longest_gap_s,
)
from tests.lab.security.helpers.mutual_tls import (
    AGENT_PORT,
    CLIENTS_CA,
    SERVER_PORTS,
    UNITS_CA,
    replies,
    set_mutual_tls,
    write_pem,
)
from trials import object_store, sides
from trials.ca import CertificateAuthority


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster("mutual", tmp_path, hook_errors_only=True)
    yield cluster
    cluster.destroy()


@pytest.mark.long
def test_mutual_tls_toggles_under_load_with_client_ca_from_secret(
    cluster: Cluster, tmp_path: Path
):
    cluster.form(3)
    enable_tls_with_provider(cluster)
    quorum.set_enabled(cluster, True)
    certificate = write_pem(CLIENTS_CA.issue(), tmp_path / "client.pem")
    cluster.learn(certificate=certificate)
    secret = cluster.set_secret("tls-client-ca", {"tls-ca": CLIENTS_CA.pem})
    primary, since_s = cluster.primary(), time.monotonic()

    set_mutual_tls(cluster, True)
    print(f"on: {time.monotonic() - since_s:.0f} s, gap {longest_gap_s(cluster, since_s):.2f} s")
    assert cluster.primary() == primary
    assert replies(cluster, ports=(*SERVER_PORTS, AGENT_PORT)) == {"closed"}
    assert replies(cluster, certificate, ports=(AGENT_PORT,)) == {"closed"}

    # With an invalid secret the previous CA stays in effect, even in a new pod.
    cluster.model.update_secret(secret, {"tls-ca": "nothing"})
    cluster.wait_for_status(APP, "blocked", "tls-ca is not a certificate")
    cluster.model.kill_pod(primary, graceful=True)
    cluster.model.wait_idle(SWITCH_LIMIT_S, hold_s=3.0)
    cluster.until(lambda: sorted(replies(cluster, certificate) - {"-NOAUTH"}))
    assert replies(cluster) == {"closed"}
    cluster.model.update_secret(secret, {"tls-ca": CLIENTS_CA.pem})
    cluster.settle()

    before = certificate_ids(cluster)
    cluster.model.config("ca", {"authority": 2})
    wait_for_renewal(cluster, before, has_new_ca=True)
    cluster.settle()
    assert replies(cluster) == {"closed"}
    quorum.wait_until_in_effect(cluster)

    since_s = time.monotonic()
    set_mutual_tls(cluster, False)
    print(f"off: {time.monotonic() - since_s:.0f} s, gap {longest_gap_s(cluster, since_s):.2f} s")
    assert replies(cluster) == {"-NOAUTH"}
    assert cluster.errors() == []


@pytest.mark.long
def test_mutual_tls_supports_failover_scaling_backups_and_standby(
    cluster: Cluster, tmp_path: Path
):
    cluster.form(2, resources=UNITS_CA.issue("any").write(tmp_path))
    issued = UNITS_CA.issue()
    enable_tls(cluster, UNITS_CA.pem)
    cluster.learn(certificate=write_pem(issued, tmp_path / "client.pem"))
    login = sides.Application(cluster.model, APP).run("get-follower-credentials")
    standby = sides.Application(cluster.model, "standby").deploy(1)
    source = standby.set_source(login)
    standby.until_standby()

    set_mutual_tls(cluster, True)
    cluster.until(lambda: standby.shows("waiting", "certificate required"))
    cluster.model.update_secret(source, {**login, "tls-cert": issued.cert, "tls-key": issued.key})
    cluster.model.add_unit(APP)
    # A failover during the first election waits for the old primary, and a standby does not
    # follow a primary that has restarted.
    quorum.wait_until_in_effect(cluster)
    cluster.settle(3)
    assert replies(cluster) == {"closed"}
    old = cluster.primary()
    with cluster.redis_down(old):
        cluster.until(lambda: [old] * (cluster.recorded_primary() == old))
    cluster.until(lambda: cluster.health_problems(3) + cluster.not_served())
    cluster.ask(cluster.primary(), "redis", "SET order paid")
    cluster.until(lambda: [each for each in standby.service.ask("GET order") if each != "paid"])
    standby.until_standby()

    with object_store.related(cluster.model, APP, tmp_path, CertificateAuthority("store CA")):
        cluster.model.wait_idle(SWITCH_LIMIT_S, hold_s=1.0)
        # Make a replica the leader, so that the restore must cross the network to the primary.
        leader = cluster.replicas()[0]
        cluster.model.elect(leader)
        cluster.model.config(APP, {"continuous-backup": True})
        cluster.until(
            lambda: [] if "periods" in run_action(cluster, leader, "list-backups") else ["none"]
        )
        cluster.wait_for_status(leader, "active", "", hold_s=2.0)
        backup = create_backup(cluster, leader)
        cluster.ask(cluster.primary(), "redis", "DEL order")
        run_action(cluster, leader, "restore", **{"backup-id": backup})
        cluster.wait_for_status(leader, "active", f"{backup} was restored")
        assert cluster.ask(cluster.primary(), "redis", "GET order") == ["paid"]


@pytest.mark.long
def test_units_client_certificate_is_replaced_without_an_error(cluster: Cluster, tmp_path: Path):
    def of_units(name: str) -> str:
        text = cluster.model.exec(cluster.leader(), "redis", ["cat", CLIENT_CERT]).stdout
        (tmp_path / name).write_text(text)
        return str(tmp_path / name)

    cluster.config |= {"enable-tls": True, "tls-auth-clients": True, "failover-quorum": True}
    cluster.deploy(3, cluster.config, UNITS_CA.issue("any").write(tmp_path))
    own = write_pem(UNITS_CA.issue(), tmp_path / "client.pem")
    cluster.until_formed(3, lambda: {"ca": UNITS_CA.pem, "certificate": own})
    set_mutual_tls(cluster, True)
    quorum.wait_until_in_effect(cluster)
    leaked, primary, since_s = of_units("leaked.pem"), cluster.primary(), time.monotonic()
    ports = (*SERVER_PORTS, AGENT_PORT)
    assert "closed" not in replies(cluster, leaked, ports=ports)

    cluster.run("rotate-passwords", {"client-certificate": True})
    cluster.wait_for_status(APP, "maintenance", "Replacing the units' client certificate")
    cluster.wait_for_status(APP, "active", "", 3 * SWITCH_LIMIT_S)
    cluster.settle()

    assert replies(cluster, leaked, ports=ports) == {"closed"}
    assert "closed" not in replies(cluster, of_units("new.pem"), ports=ports)
    assert cluster.primary() == primary
    assert [w for w in cluster.logs["hold"].read() if w.error and w.start_s > since_s] == []
    cluster.switch_to(cluster.replicas()[0])
    cluster.settle()
