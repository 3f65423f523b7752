# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Certificate verification by the charm's clients, against a real Redis with TLS."""

import os
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from context.client_certificates import internal_certificate
from core.values.access import Access, ClientAuth, Mode, ServedCertificate, Transport
from errors import UnreachableError
from redis_client import connect
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.real_cluster import ROOT
from trials.ca import CertificateAuthority, IssuedCertificate
from trials.redis_server import RedisServer
from workload.redis_node import RedisNode, serve_certificate, served_certificate

HOST = f"{BLOCK}.16"


@pytest.fixture(scope="module")
def ca() -> CertificateAuthority:
    return CertificateAuthority("of the application")


def serving(issued: IssuedCertificate, folder: Path, port: int, *addresses: str) -> RedisServer:
    """Start a Redis that accepts only TLS over TCP, with an unrestricted default user."""
    options = ["--bind", *addresses, "--tls-port", str(port), "--tls-auth-clients", "no"]
    for name, path in issued.write(folder).items():
        options += [f"--tls-{name}", str(path)]
    return RedisServer(*options, "--user", c.OPERATOR_USER, "on", ">pw", "~*", "&*", "+@all")


@pytest.fixture(scope="module")
def tls_redis(
    ca: CertificateAuthority, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[None]:
    """Run a TLS Redis that counts as remote, because its address differs from the client's."""
    folder = tmp_path_factory.mktemp("tls")
    with serving(ca.issue("redis"), folder, c.REDIS_PORT, HOST):
        yield


def node(trusted_cas: str, covers_hostnames: bool = False, host: str = HOST) -> RedisNode:
    """Return an adapter that trusts only the given CAs."""
    transport = Transport(Mode.TLS, trusted_cas, covers_hostnames)
    return RedisNode(host, Access("redis-k8s", "pw", transport=transport))


def test_other_mode_is_accepted_only_from_local_redis(tls_redis: None, ca: CertificateAuthority):
    def seen_from(own_host: str) -> RedisNode:
        transport = Transport(Mode.PLAIN, ca.pem, own_host=own_host, probes_own_redis=True)
        return RedisNode(HOST, Access("redis-k8s", "pw", transport=transport))

    assert seen_from(HOST).view().is_primary
    with pytest.raises(UnreachableError):
        seen_from("127.0.0.1").view()


def test_only_application_cas_are_trusted(
    tls_redis: None,
    ca: CertificateAuthority,
    tmp_path: Path,
):
    assert node(ca.pem).view().is_primary
    # A CA in the system trust store must not be trusted.
    system = tmp_path / "system.pem"
    system.write_text(ca.pem)
    charm = tmp_path / "src/charm.py"
    charm.parent.mkdir()
    charm.write_text(
        f"#!{sys.executable}\nimport sys\nsys.path += {sys.path}\n"
        "from tests.functional.test_tls_trust import CertificateAuthority, node\n"
        # Pass the host, because the subprocess reserves a different address block.
        f"node(CertificateAuthority('another').pem, host={HOST!r}).view()\n"
    )
    charm.chmod(0o755)
    env = {**os.environ, "SSL_CERT_FILE": str(system)}
    done = subprocess.run([ROOT / "dispatch"], cwd=tmp_path, env=env, capture_output=True)
    assert b"CERTIFICATE_VERIFY_FAILED" in done.stderr.splitlines()[-1]


def test_host_name_is_verified_if_certificate_was_issued_for_hosts(
    tls_redis: None, ca: CertificateAuthority
):
    assert node(ca.pem).view().is_primary
    with pytest.raises(UnreachableError, match="CERTIFICATE_VERIFY_FAILED"):
        node(ca.pem, covers_hostnames=True).view()


@pytest.mark.parametrize(("has_ca", "error"), [(True, "has expired"), (False, "no CA is known")])
def test_unverifiable_certificate_is_accepted_only_from_local_node(
    ca: CertificateAuthority, tmp_path: Path, has_ca: bool, error: str
):
    own = "127.0.0.1"
    with socket.socket() as free:
        free.bind((own, 0))
        port = free.getsockname()[1]
    transport = Transport(Mode.TLS, ca.pem if has_ca else "", True, own)
    access = Access("redis-k8s", "pw", transport=transport)

    def answers(host: str) -> bool:
        with connect(host, port, access) as client:
            return bool(client.ping())

    expired = ca.issue(own, HOST, days=-0.5)
    with serving(expired, tmp_path, port, own, HOST):
        assert answers(own)
        with pytest.raises(UnreachableError, match=error):
            answers(HOST)


def test_requiring_client_certificates_rejects_resumed_sessions_but_not_charm(
    ca: CertificateAuthority, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    host, internal = f"{BLOCK}.17", internal_certificate("seal")
    monkeypatch.setattr(c, "TLS_DIR", str(tmp_path))
    monkeypatch.setattr(c, "CLIENT_CERT", str(tmp_path / "client.pem"))
    expired = ca.issue(host, days=-0.5)
    (tmp_path / "unit").mkdir()
    (tmp_path / "unit/cert.pem").write_text(expired.cert)
    (tmp_path / "unit/key.pem").write_text(expired.key)
    (tmp_path / "ca-all.pem").write_text(ca.pem + internal.cert)
    (tmp_path / "client.pem").write_text(internal.pem)
    transport = Transport(Mode.TLS, CertificateAuthority("next").pem, True, host, internal)
    access = Access("redis-k8s", "pw", transport=transport)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def serve(stage: ClientAuth) -> None:
        serves = ServedCertificate("unit", "all", stage)
        serve_certificate(host, serves, access)
        assert served_certificate(host, access) == serves

    def ping(session: ssl.SSLSession | None) -> tuple[ssl.SSLSession | None, bool | None]:
        plain = socket.create_connection((host, c.REDIS_PORT))
        with context.wrap_socket(plain, session=session) as connection:
            connection.sendall(b"PING\r\n")
            if not connection.recv(1):
                raise ConnectionError
            return connection.session, connection.session_reused

    with serving(expired, tmp_path, c.REDIS_PORT, host):
        assert RedisNode(host, access).view().is_primary
        serve(ClientAuth.PRESENTS)
        session, _ = ping(None)
        session, is_resumed = ping(session)
        assert is_resumed

        serve(ClientAuth.REQUIRES)
        with pytest.raises((ssl.SSLError, ConnectionError)):
            ping(session)

        serve(ClientAuth.OFF)
        ping(None)
