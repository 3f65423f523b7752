# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whom the charm's own clients trust when a real Redis speaks TLS."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from core.access import Access, Mode, Transport
from errors import UnreachableError
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.real_cluster import ROOT, patiently
from trials.authority import Authority, Issued
from workload.redis_node import RedisNode, connect

HOST = f"{BLOCK}.16"


@pytest.fixture(scope="module")
def authority() -> Authority:
    return Authority("of the application")


@contextlib.contextmanager
def serving(issued: Issued, folder: Path, port: int, *addresses: str) -> Iterator[None]:
    """Run a Redis that speaks TLS alone, whose default user may do all."""
    files = issued.write(folder)
    conf = folder / "redis.conf"
    lines = (
        f"bind {' '.join(addresses)}",
        "port 0",
        f"tls-port {port}",
        f"tls-cert-file {files['cert-file']}",
        f"tls-key-file {files['key-file']}",
        f"tls-ca-cert-file {files['ca-cert-file']}",
        "tls-auth-clients no",
        f"dir {folder}",
        f"user {c.OPERATOR_USER} on >pw ~* &* +@all",
    )
    conf.write_text("\n".join(lines) + "\n")
    with subprocess.Popen(["redis-server", str(conf)], stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


@pytest.fixture(scope="module")
def tls_redis(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """One of another pod: this end of a connection to it has another address."""
    folder = tmp_path_factory.mktemp("tls")
    with serving(authority.issue("redis"), folder, c.REDIS_PORT, HOST):
        yield


def node(authorities: str, names_hosts: bool = False, host: str = HOST) -> RedisNode:
    """Return the node, spoken to with trust in these authorities."""
    transport = Transport(Mode.TLS, authorities, names_hosts)
    return RedisNode(host, Access("redis-k8s", "pw", transport=transport))


def test_only_the_authorities_of_the_application_are_trusted(
    tls_redis: None,
    authority: Authority,
    tmp_path: Path,
):
    patiently(lambda: node(authority.pem).view().is_primary, "it answers")
    # The authorities of the system are not those of the application.
    system = tmp_path / "system.pem"
    system.write_text(authority.pem)
    charm = tmp_path / "src/charm.py"
    charm.parent.mkdir()
    charm.write_text(
        f"#!{sys.executable}\nimport sys\nsys.path += {sys.path}\n"
        "from tests.functional.test_tls_trust import Authority, node\n"
        # Another process has another block of addresses.
        f"node(Authority('another').pem, host={HOST!r}).view()\n"
    )
    charm.chmod(0o755)
    env = {**os.environ, "SSL_CERT_FILE": str(system)}
    done = subprocess.run([ROOT / "dispatch"], cwd=tmp_path, env=env, capture_output=True)
    assert b"CERTIFICATE_VERIFY_FAILED" in done.stderr.splitlines()[-1]


def test_the_name_in_the_certificate_counts_where_it_was_issued_for_the_host(
    tls_redis: None, authority: Authority
):
    patiently(lambda: node(authority.pem).view().is_primary, "it answers")
    with pytest.raises(UnreachableError, match="CERTIFICATE_VERIFY_FAILED"):
        node(authority.pem, names_hosts=True).view()


def test_a_node_of_the_own_pod_answers_after_its_certificate_has_expired(
    authority: Authority, tmp_path: Path
):
    own = "127.0.0.1"
    with socket.socket() as free:
        free.bind((own, 0))
        port = free.getsockname()[1]
    access = Access("redis-k8s", "pw", transport=Transport(Mode.TLS, authority.pem, True, own))

    def answers(host: str) -> bool:
        with connect(host, port, access) as client:
            return bool(client.ping())

    expired = authority.issue(own, HOST, days=-0.5)
    with serving(expired, tmp_path, port, own, HOST):
        patiently(lambda: answers(own), "it answers")
        with pytest.raises(UnreachableError, match="certificate has expired"):
            answers(HOST)
