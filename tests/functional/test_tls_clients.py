# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Each TLS client of the charm verifies as OpenSSL does by default, and no less."""

import contextlib
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import constants as c
from backups.store import Store, StoreError
from context.certificate_checks import check
from context.certificates import FILES
from context.client_certificates import client_cas
from core.values import kubernetes as k8s
from core.values.access import Access, Mode, Transport
from errors import UnreachableError
from lab.kubernetes.api import Api
from lab.kubernetes.ca import ClusterCA, write_account
from lab.kubernetes.objects import Objects
from redis_client import connect
from tests.functional.helpers import openssl
from tests.functional.helpers.fake_store import BUCKET, FakeStore, Reply
from trials.ca import CertificateAuthority, IssuedCertificate
from trials.redis_server import RedisServer
from workload.exporter import fence_reasons
from workload.kubernetes import Kubernetes, KubernetesError

HOST, ADDRESS = "localhost", "127.0.0.1"
ROOT = CertificateAuthority("root")

type Client = Callable[[IssuedCertificate, Path], bool]
"""Serves a certificate, and returns whether a client that is given its ``ca`` accepts it."""


@contextlib.contextmanager
def verifying(error: type[Exception], text: str = "CERTIFICATE_VERIFY_FAILED") -> Iterator[None]:
    """Suppress the refusal of a certificate, and no other error."""
    try:
        yield
    except error as e:
        if text not in str(e):
            raise


@contextlib.contextmanager
def https_server(issued: IssuedCertificate, folder: Path) -> Iterator[FakeStore]:
    files = issued.write(folder)
    with FakeStore() as server, server.listening():
        server.use_tls(files["cert-file"], files["key-file"])
        server.endpoint = server.endpoint.replace(ADDRESS, HOST)
        yield server


def redis(issued: IssuedCertificate, folder: Path, sentinel: str = "") -> bool:
    with socket.create_server((ADDRESS, 0)) as free:
        port = free.getsockname()[1]
    options = ["--bind", ADDRESS, "--tls-port", str(port), "--tls-auth-clients", "no"]
    for name, path in issued.write(folder).items():
        options += [f"--tls-{name}", path]
    access = Access("redis-k8s", "pw", transport=Transport(Mode.TLS, issued.ca, True))
    acl = f"user {access.user} on >pw +@all\n"
    with RedisServer(*options, acl=acl, sentinel=sentinel), verifying(UnreachableError):
        with connect(HOST, port, access) as client:
            return bool(client.ping())
    return False


def sentinel(issued: IssuedCertificate, folder: Path) -> bool:
    return redis(issued, folder, sentinel="# Monitors nothing.\n")


def exporter(issued: IssuedCertificate, folder: Path) -> bool:
    with https_server(issued, folder) as server, pytest.MonkeyPatch.context() as patch:
        server.intercept = lambda _: Reply(200, '{"reasons": []}')
        patch.setattr(c, "EXPORTER_PORT", server.server_port)
        with verifying(UnreachableError):
            fence_reasons(HOST, Transport(Mode.TLS, issued.ca, True))
    return bool(server.requests)


def kubernetes(issued: IssuedCertificate, folder: Path) -> bool:
    authority = ClusterCA(issued.ca, issued.key + issued.cert)
    write_account(folder, "token", "demo", authority)
    (folder / "api.pem").write_text(authority.api)
    api = Api(
        Objects(threading.RLock(), lambda: ADDRESS),
        ADDRESS,
        folder / "api.pem",
        namespace=lambda: "demo",
        account=lambda _: "redis-k8s",
        is_trusted=lambda _: True,
        changed=lambda: None,
        port=0,
    )
    with pytest.MonkeyPatch.context() as patch, verifying(KubernetesError):
        patch.setattr(c, "SERVICE_ACCOUNT", str(folder))
        patch.setenv("KUBERNETES_SERVICE_HOST", HOST)
        patch.setenv("KUBERNETES_SERVICE_PORT", str(api.port))
        Kubernetes(lambda: False).read(k8s.Pod)
    return bool(api.requests)


def s3(issued: IssuedCertificate, folder: Path, kind: str = "s3") -> bool:
    with https_server(issued, folder) as server, verifying(StoreError, "is not accepted"):
        info = {**server.info, "tls-ca-chain": issued.ca, "secret-key": "dGhlLXNlY3JldA=="}
        Store(kind, {**info, "container": BUCKET, "storage-account": "shop"}, {}, 0).names()
    return bool(server.requests)


def azure(issued: IssuedCertificate, folder: Path) -> bool:
    return s3(issued, folder, "azure")


_TRACED_HOOK = """
import sys, ops, ops_tracing._export
ops_tracing._export.EXPORT_TIMEOUT = 10  # A busy machine can exceed the default of 1 s.
class Charm(ops.CharmBase):
    def __init__(self, framework):
        super().__init__(framework)
        ops.tracing.set_destination(*sys.argv[1:])
ops.main(Charm)
"""


def tracing(issued: IssuedCertificate, folder: Path) -> bool:
    """Run a hook in a subprocess, because the test process imports ops without tracing."""
    (folder / "metadata.yaml").write_text("name: traced")
    for tool in ("juju-log", "is-leader"):
        (folder / tool).write_text("#!/bin/sh\necho false\n")
        (folder / tool).chmod(0o755)
    env = {"PATH": str(folder), "JUJU_CHARM_DIR": str(folder), "JUJU_VERSION": "3.6.25"}
    env |= {"JUJU_DISPATCH_PATH": "hooks/update-status", "JUJU_UNIT_NAME": "traced/0"}
    env |= {"JUJU_MODEL_NAME": "demo", "JUJU_MODEL_UUID": "1"}
    with https_server(issued, folder) as server:
        server.intercept = lambda _: Reply()
        command = [sys.executable, "-c", _TRACED_HOOK, f"{server.endpoint}/v1/traces", issued.ca]
        subprocess.run(command, cwd=folder, env=env, check=True)
    return bool(server.requests)


PYTHON_CLIENTS = (
    *(redis, sentinel, exporter, kubernetes, s3),
    pytest.param(tracing, marks=pytest.mark.extended),
)


@pytest.mark.parametrize("recipe", openssl.RECIPES)
@pytest.mark.parametrize("client", PYTHON_CLIENTS)
def test_plain_openssl_certificate_is_accepted(client: Client, recipe: str, tmp_path: Path):
    assert client(openssl.make(*openssl.RECIPES[recipe]), tmp_path)


@pytest.mark.parametrize(
    "recipe", ["alternative name", "no key identifiers", "constraints not critical"]
)
def test_obstore_accepts_plain_ca_if_leaf_has_alternative_name(recipe: str, tmp_path: Path):
    assert azure(openssl.make(*openssl.RECIPES[recipe]), tmp_path)


@pytest.mark.parametrize("recipe", openssl.RECIPES)
def test_plain_openssl_files_pass_the_checks_of_the_charm(recipe: str):
    issued = openssl.make(*openssl.RECIPES[recipe])
    assert check(issued.cert, issued.key, issued.ca, FILES, False).ca == issued.ca
    assert client_cas({"tls-ca": issued.ca}) == issued.ca


def from_another_ca_of_the_same_name() -> IssuedCertificate:
    issued, other = (openssl.make(*openssl.RECIPES["alternative name"]) for _ in range(2))
    return IssuedCertificate(issued.cert, issued.key, other.ca)


INVALID: dict[str, Callable[[], IssuedCertificate]] = {
    "another CA": from_another_ca_of_the_same_name,
    "signed by a leaf": lambda: openssl.make(*openssl.SIGNED_BY_LEAF),
    "another name": lambda: ROOT.issue("another.name"),
    "expired": lambda: ROOT.issue(HOST, days=-0.5),
}


@pytest.mark.parametrize("fault", INVALID)
@pytest.mark.parametrize("client", [*PYTHON_CLIENTS, azure])
def test_invalid_certificate_is_refused(client: Client, fault: str, tmp_path: Path):
    assert not client(INVALID[fault](), tmp_path)


@pytest.mark.parametrize("client", [redis, sentinel, exporter, kubernetes])
@pytest.mark.parametrize(("root_days", "is_accepted"), [(1, True), (-0.5, False), (None, False)])
def test_intermediate_ca_needs_valid_root(
    client: Client, root_days: float | None, is_accepted: bool, tmp_path: Path
):
    """Only stores and tracing trust an intermediate CA by itself."""
    root = CertificateAuthority("root", days=root_days or 1)
    issued = CertificateAuthority("intermediate", root).issue(HOST)
    trusted = issued.ca + (root.pem if root_days else "")
    assert client(IssuedCertificate(issued.cert, issued.key, trusted), tmp_path) == is_accepted
