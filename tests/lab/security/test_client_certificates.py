# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Mutual TLS (the tls-auth-clients option), under client writes."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.backups import backup_ids, run_action
from tests.lab.helpers.lab_cluster import APP, PORTS
from tests.lab.security.helpers.certificates import (
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from tests.lab.security.helpers.checks import enable_tls, longest_gap_s, scrape_problems
from tests.lab.security.helpers.tls import SWITCH_LIMIT_S
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import object_store, sides
from trials.ca import CertificateAuthority, IssuedCertificate

UNITS_CA, CLIENTS_CA = CertificateAuthority("unit CA"), CertificateAuthority("client CA")
SERVER_PORTS, AGENT_PORT = tuple(PORTS.values()), 6382
CLIENT = """
import socket, ssl, sys
host, port, *certificate = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
if certificate:
    context.load_cert_chain(*certificate)
connection = context.wrap_socket(socket.create_connection((host, int(port)), 20))
for _ in sys.stdin:
    try:
        connection.sendall(b"*1\\r\\n$4\\r\\nPING\\r\\n")
        print(connection.recv(7).decode() or "closed", flush=True)
    except (ssl.SSLError, ConnectionError):
        print("closed", flush=True)
"""


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[TlsCluster]:
    cluster = TlsCluster("mutual", tmp_path)
    yield cluster
    cluster.destroy()


def write_pem(issued: IssuedCertificate, path: Path) -> str:
    path.write_text(issued.cert + issued.key)
    return str(path)


def start_client(
    cluster: TlsCluster, unit: str, port: int, *certificate: str
) -> subprocess.Popen[str]:
    """Start a TLS client that sends a PING on one connection for each line of its stdin."""
    argv = [sys.executable, "-c", CLIENT, cluster.host(unit), str(port), *certificate]
    return cluster.model.spawn(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def replies(cluster: TlsCluster, *certificate: str, ports=SERVER_PORTS) -> set[str]:
    """Return the distinct replies of all nodes to a PING without a password."""
    started = [
        start_client(cluster, u, port, *certificate) for u in cluster.units() for port in ports
    ]
    return {each.communicate("\n", timeout=60)[0].strip() for each in started}


def set_client_ca(cluster: TlsCluster, ca: str) -> str:
    secret = cluster.model.add_secret({"tls-ca": ca})
    cluster.model.grant_secret(secret, APP)
    cluster.model.config(APP, {"tls-client-ca": secret})
    return secret


def set_mutual_tls(cluster: TlsCluster, is_on: bool) -> None:
    def problems() -> list[str]:
        records = [json.loads(cluster.peer_databags()[unit]["tls"]) for unit in cluster.units()]
        stages = {"".join(each[kind].split("/")[2:]) for each in records for kind in PORTS}
        return [] if stages == {"requires" * is_on} else [f"the nodes are at {stages}"]

    cluster.model.config(APP, {"tls-auth-clients": is_on})
    cluster.until(problems, limit_s=SWITCH_LIMIT_S)
    cluster.settle()


def test_client_needs_trusted_certificate_and_password(cluster: TlsCluster, tmp_path: Path):
    cluster.form(1, resources=UNITS_CA.issue("any").write(tmp_path))
    (unit,) = cluster.units()
    enable_tls(cluster, UNITS_CA.pem)
    own = write_pem(UNITS_CA.issue(), tmp_path / "own.pem")
    other = write_pem(CLIENTS_CA.issue(), tmp_path / "other.pem")
    cluster.learn(certificate=own)
    earlier = start_client(cluster, unit, PORTS["redis"])
    assert earlier.stdin and earlier.stdout
    print(file=earlier.stdin, flush=True)
    assert earlier.stdout.readline() == "-NOAUTH\n"

    set_mutual_tls(cluster, True)

    assert earlier.communicate("\n\n", timeout=60)[0].endswith("closed\n")
    assert replies(cluster) == replies(cluster, other) == {"closed"}
    assert replies(cluster, own) == {"-NOAUTH"}
    assert scrape_problems(cluster, unit, "tls", UNITS_CA.pem) == []


@pytest.mark.long
def test_mutual_tls_toggles_under_load_with_client_ca_from_secret(
    cluster: TlsCluster, tmp_path: Path
):
    cluster.form(3)
    enable_tls_with_provider(cluster)
    quorum.set_enabled(cluster, True)
    certificate = write_pem(CLIENTS_CA.issue(), tmp_path / "client.pem")
    cluster.learn(certificate=certificate)
    secret = set_client_ca(cluster, CLIENTS_CA.pem)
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
    cluster: TlsCluster, tmp_path: Path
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
    cluster.settle(3)
    assert replies(cluster) == {"closed"}
    old = cluster.primary()
    cluster.model.freeze(old)
    cluster.until(lambda: [old] * (cluster.recorded_primary() == old))
    cluster.model.thaw(old)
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
        backup = run_action(cluster, leader, "create-backup")["backup-id"]
        cluster.until(
            lambda: [] if backup in backup_ids(cluster) else ["the backup is not listed"]
        )
        cluster.ask(cluster.primary(), "redis", "DEL order")
        run_action(cluster, leader, "restore", **{"backup-id": backup})
        cluster.wait_for_status(leader, "active", f"{backup} was restored")
        assert cluster.ask(cluster.primary(), "redis", "GET order") == ["paid"]
