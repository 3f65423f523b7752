# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A refresh changes the certificate request, which a provider may refuse or only then accept."""

from __future__ import annotations

import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.functional.helpers import vault
from tests.lab.helpers.lab_cluster import APP, ROOT
from tests.lab.security.helpers.authority import (
    CHARM,
    LIMIT_S,
    authorities,
    follow_renewal,
    go_to_tls,
    served,
    unverified_names,
)
from tests.lab.security.helpers.checks import tls_not
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.object_store import CLIENTS

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]
UNIT = f"{APP}/0"


@pytest.fixture
def old(tmp_path: Path) -> Iterator[TlsCluster]:
    """The last release that requests an ECDSA certificate for the name of the pod."""
    cluster = TlsCluster("providers", tmp_path)
    cluster.charm = tmp_path / "charm"
    with tarfile.open(ROOT / "tests/golden/b74b3d3/charm.tar.xz") as archive:
        archive.extractall(cluster.charm)
    yield cluster
    cluster.destroy()


def until_status(cluster: TlsCluster, current: str, words: str) -> None:
    cluster.until(cluster.rolling, LIMIT_S)
    cluster.until(lambda: cluster.shows(UNIT, current, words), LIMIT_S)


def test_refresh_adds_the_service_names_and_loses_no_write(old: TlsCluster):
    old.form(3)
    old.model.trust(APP)
    go_to_tls(old)
    before = served(old)
    assert sum("Hostname mismatch" in e for e in unverified_names(old, authorities(old))) == 2

    old.model.refresh(APP, ROOT)
    old.until(old.rolling, LIMIT_S)
    follow_renewal(old, before, has_new_authority=False)
    old.settle(3)
    assert unverified_names(old, authorities(old)) == []


def test_certificate_outlives_a_refusal_in_a_refresh_and_in_a_rollback(old: TlsCluster):
    old.form(1)
    go_to_tls(old)
    before = served(old)

    old.model.config("ca", {"refusal": "not today"})
    old.model.refresh(APP, ROOT)
    until_status(old, "blocked", "refused the request: not today")
    old.until(old.not_served)
    assert served(old) == before

    old.model.config("ca", {"refusal": ""})
    follow_renewal(old, before, has_new_authority=False)
    old.settle(1)
    renewed = served(old)

    old.model.config("ca", {"refusal": "not today"})
    old.model.refresh(APP, old.charm)
    until_status(old, "waiting", "Waiting for the certificate")
    old.until(old.not_served)
    assert served(old) == renewed
    old.model.config("ca", {"refusal": ""})
    old.settle(1)


def test_vault_signs_after_a_refresh_what_it_refused_before(old: TlsCluster, tmp_path: Path):
    old.form(1)
    model, root = old.model, tmp_path / "root.crt"
    with vault.running(tmp_path, CLIENTS, model.spawn) as server:
        root.write_text(server.become_intermediate())
        server.set_role()
        model.deploy(CHARM, app="ca", config={"vault": f"{server.url}/v1/{vault.SIGN}"})
        model.integrate(f"{APP}:certificates", "ca:certificates")
        old.use_tls(root.read_text(), either=True)
        model.config(APP, {"enable-tls": True})
        refusal = "requires keys of type rsa"
        model.wait(lambda _: refusal in str(model.databags("ca")), LIMIT_S, refusal)

        model.refresh(APP, ROOT)
        until_status(old, "blocked", "attach CN=root as ca-cert-file")
        model.attach_resource(APP, "ca-cert-file", str(root))
        old.until(lambda: tls_not(old, "tls"), LIMIT_S)
        old.use_tls(root.read_text())
        old.settle(1)

        before = served(old)
        model.config(APP, {"certificate-extra-sans": "10.0.0.1"})
        until_status(old, "blocked", "IP Subject Alternative Names are not allowed")
        server.set_role(allow_ip_sans=True)
        model.update_status("ca/0")
        follow_renewal(old, before, has_new_authority=False)
        old.settle(1)
