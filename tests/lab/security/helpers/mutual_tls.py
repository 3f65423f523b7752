# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for mutual TLS: the tls-auth-clients option, and clients with a certificate."""

import json
import subprocess
import sys
from pathlib import Path

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S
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


def write_pem(issued: IssuedCertificate, path: Path) -> str:
    path.write_text(issued.cert + issued.key)
    return str(path)


def start_client(
    cluster: Cluster, unit: str, port: int, *certificate: str
) -> subprocess.Popen[str]:
    """Start a TLS client that sends a PING on one connection for each line of its stdin."""
    argv = [sys.executable, "-c", CLIENT, cluster.host(unit), str(port), *certificate]
    return cluster.model.spawn(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def replies(cluster: Cluster, *certificate: str, ports=SERVER_PORTS) -> set[str]:
    """Return the distinct replies of all nodes to a PING without a password."""
    started = [
        start_client(cluster, u, port, *certificate) for u in cluster.units() for port in ports
    ]
    return {each.communicate("\n", timeout=60)[0].strip() for each in started}


def set_mutual_tls(cluster: Cluster, is_on: bool) -> None:
    def problems() -> list[str]:
        records = [json.loads(cluster.peer_databags()[unit]["tls"]) for unit in cluster.units()]
        stages = {"".join(each[kind].split("/")[2:]) for each in records for kind in PORTS}
        return [] if stages == {"requires" * is_on} else [f"the nodes are at {stages}"]

    cluster.model.config(APP, {"tls-auth-clients": is_on})
    cluster.until(problems, limit_s=SWITCH_LIMIT_S)
    cluster.settle()
