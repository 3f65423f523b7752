# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real Vault signs a unit's CSR, even with long application and model names."""

from collections.abc import Iterator

import pytest
from charmlibs.interfaces.tls_certificates import Certificate, PrivateKey

from context.certificate_request import attributes
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.vault import SIGN, Vault, running

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def vault(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Vault]:
    with running(tmp_path_factory.mktemp("vault"), f"{BLOCK}.16") as server:
        server.become_intermediate()
        server.set_role()
        yield server


@pytest.mark.parametrize(
    ("app", "model"),
    [("redis-k8s", "demo"), ("redis-k8s", "m" * 20), ("a" * 50, "demo"), ("a" * 50, "m" * 63)],
    ids=["short", "long model", "long application", "both long"],
)
def test_vault_signs_all_names(vault: Vault, app: str, model: str):
    domain = f"{model}.svc.cluster.local"
    host = f"{app}-0.{app}-endpoints.{domain}"
    csr = attributes(app, host, ()).generate_csr(PrivateKey.generate())

    signed = vault.write(SIGN, csr=csr, common_name=csr.common_name)

    assert {host, f"{app}-primary.{domain}"} <= Certificate(raw=signed["certificate"]).sans_dns
