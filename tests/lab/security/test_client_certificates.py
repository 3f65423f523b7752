# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The option tls-auth-clients, while clients write."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.backups import done, listed
from tests.lab.helpers.lab_cluster import APP, PORTS
from tests.lab.security.helpers.authority import follow_renewal, go_to_tls, served
from tests.lab.security.helpers.checks import longest_gap_s, metrics, turn_on
from tests.lab.security.helpers.tls import SWITCH_LIMIT_S
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import object_store, sides
from trials.authority import Authority, Issued

UNITS_CA, CLIENTS_CA = Authority("of the units"), Authority("of the clients")
NODES, AGENT = tuple(PORTS.values()), 6382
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
    made = TlsCluster("mutual", tmp_path)
    yield made
    made.destroy()


def saved(issued: Issued, path: Path) -> str:
    path.write_text(issued.cert + issued.key)
    return str(path)


def client(cluster: TlsCluster, unit: str, port: int, *certificate: str) -> subprocess.Popen[str]:
    """Start a client that sends a PING for each line, on one connection."""
    words = [sys.executable, "-c", CLIENT, cluster.host(unit), str(port), *certificate]
    return cluster.model.spawn(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def replies(cluster: TlsCluster, *certificate: str, ports=NODES) -> set[str]:
    """Return what a client without a password gets from every node."""
    started = [client(cluster, u, port, *certificate) for u in cluster.units() for port in ports]
    return {each.communicate("\n", timeout=60)[0].strip() for each in started}


def trust(cluster: TlsCluster, authority: str) -> str:
    secret = cluster.model.add_secret({"tls-ca": authority})
    cluster.model.grant_secret(secret, APP)
    cluster.model.config(APP, {"tls-client-ca": secret})
    return secret


def turn(cluster: TlsCluster, is_on: bool) -> None:
    def missing() -> list[str]:
        records = [json.loads(cluster.bags()[unit]["tls"]) for unit in cluster.units()]
        stages = {"".join(each[kind].split("/")[2:]) for each in records for kind in PORTS}
        return [] if stages == {"requires" * is_on} else [f"the nodes are at {stages}"]

    cluster.model.config(APP, {"tls-auth-clients": is_on})
    cluster.until(missing, limit_s=SWITCH_LIMIT_S)
    cluster.settle()


def test_a_client_needs_a_certificate_of_a_known_ca_and_the_password(
    cluster: TlsCluster, tmp_path: Path
):
    cluster.form(1, resources=UNITS_CA.issue("any").write(tmp_path))
    (unit,) = cluster.units()
    turn_on(cluster, UNITS_CA.pem)
    own = saved(UNITS_CA.issue(), tmp_path / "own.pem")
    other = saved(CLIENTS_CA.issue(), tmp_path / "other.pem")
    cluster.learn(certificate=own)
    earlier = client(cluster, unit, PORTS["redis"])
    assert earlier.stdin and earlier.stdout
    print(file=earlier.stdin, flush=True)
    assert earlier.stdout.readline() == "-NOAUTH\n"

    turn(cluster, True)

    assert earlier.communicate("\n\n", timeout=60)[0].endswith("closed\n")
    assert replies(cluster) == replies(cluster, other) == {"closed"}
    assert replies(cluster, own) == {"-NOAUTH"}
    assert metrics(cluster, unit, "tls", UNITS_CA.pem) == []


@pytest.mark.long
def test_it_goes_on_and_off_under_load_with_a_ca_in_a_secret(cluster: TlsCluster, tmp_path: Path):
    cluster.form(3)
    go_to_tls(cluster)
    quorum.turn(cluster, True)
    certificate = saved(CLIENTS_CA.issue(), tmp_path / "client.pem")
    cluster.learn(certificate=certificate)
    secret = trust(cluster, CLIENTS_CA.pem)
    primary, since_s = cluster.primary(), time.monotonic()

    turn(cluster, True)
    print(f"on: {time.monotonic() - since_s:.0f} s, gap {longest_gap_s(cluster, since_s):.2f} s")
    assert cluster.primary() == primary
    assert replies(cluster, ports=(*NODES, AGENT)) == {"closed"}
    assert replies(cluster, certificate, ports=(AGENT,)) == {"closed"}

    # A wrong secret changes nothing, even for a new pod.
    cluster.model.update_secret(secret, {"tls-ca": "nothing"})
    cluster.until(lambda: cluster.shows(APP, "blocked", "tls-ca is not a certificate"))
    cluster.model.kill_pod(primary, graceful=True)
    cluster.model.wait_idle(SWITCH_LIMIT_S, hold_s=3.0)
    cluster.until(lambda: sorted(replies(cluster, certificate) - {"-NOAUTH"}))
    assert replies(cluster) == {"closed"}
    cluster.model.update_secret(secret, {"tls-ca": CLIENTS_CA.pem})
    cluster.settle()

    before = served(cluster)
    cluster.model.config("ca", {"authority": 2})
    follow_renewal(cluster, before, has_new_authority=True)
    cluster.settle()
    assert replies(cluster) == {"closed"}
    quorum.wait_until_in_effect(cluster)

    since_s = time.monotonic()
    turn(cluster, False)
    print(f"off: {time.monotonic() - since_s:.0f} s, gap {longest_gap_s(cluster, since_s):.2f} s")
    assert replies(cluster) == {"-NOAUTH"}
    assert cluster.errors() == []


@pytest.mark.long
def test_failover_scaling_backups_and_a_standby_work_with_it(cluster: TlsCluster, tmp_path: Path):
    cluster.form(2, resources=UNITS_CA.issue("any").write(tmp_path))
    issued = UNITS_CA.issue()
    turn_on(cluster, UNITS_CA.pem)
    cluster.learn(certificate=saved(issued, tmp_path / "client.pem"))
    login = sides.Application(cluster.model, APP).run("get-follower-credentials")
    standby = sides.Application(cluster.model, "standby").deploy(1)
    source = standby.name_source(login)
    standby.until_following()

    turn(cluster, True)
    cluster.until(lambda: standby.shows("waiting", "certificate required"))
    cluster.model.update_secret(source, {**login, "tls-cert": issued.cert, "tls-key": issued.key})
    cluster.model.add_unit(APP)
    cluster.settle(3)
    assert replies(cluster) == {"closed"}
    old = cluster.primary()
    cluster.model.freeze(old)
    cluster.until(lambda: [old] * (cluster.recorded_primary() == old))
    cluster.model.thaw(old)
    cluster.until(lambda: cluster.wrong(3) + cluster.not_served())
    cluster.ask(cluster.primary(), "redis", "SET order paid")
    cluster.until(lambda: [each for each in standby.service.ask("GET order") if each != "paid"])
    standby.until_following()

    with object_store.related(cluster.model, APP, tmp_path, Authority("of the store")):
        cluster.model.wait_idle(SWITCH_LIMIT_S, hold_s=1.0)
        # A restore is served by the leader, so it crosses the network.
        leader = cluster.replicas()[0]
        cluster.model.elect(leader)
        cluster.model.config(APP, {"continuous-backup": True})
        cluster.until(
            lambda: [] if "periods" in done(cluster, leader, "list-backups") else ["none"]
        )
        cluster.until(lambda: cluster.shows(leader, "active", ""), hold_s=2.0)
        backup = done(cluster, leader, "create-backup")["backup-id"]
        cluster.until(lambda: [] if backup in listed(cluster) else ["it is not listed"])
        cluster.ask(cluster.primary(), "redis", "DEL order")
        done(cluster, leader, "restore", **{"backup-id": backup})
        cluster.until(lambda: cluster.shows(leader, "active", f"{backup} was restored"))
        assert cluster.ask(cluster.primary(), "redis", "GET order") == ["paid"]
