# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A refresh changes the certificate request, which the provider may accept or reject."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.functional.helpers import vault
from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT, Cluster
from tests.lab.helpers.releases import unpack
from tests.lab.security.helpers.certificates import (
    CHARM,
    ca_bundle,
    certificate_ids,
    enable_tls_with_provider,
    hostname_errors,
    wait_for_renewal,
)
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S, transport_mismatch
from trials.object_store import CLIENTS

pytestmark = pytest.mark.long
UNIT = f"{APP}/0"


@pytest.fixture
def old(tmp_path: Path) -> Iterator[Cluster]:
    """A cluster on the last release that requested an ECDSA certificate for the pod's name."""
    with Cluster(
        "providers", tmp_path, charm=unpack("b74b3d3", tmp_path), hook_errors_only=True
    ) as cluster:
        yield cluster


def wait_for_rollout_and_status(cluster: Cluster, current: str, text: str) -> None:
    cluster.until(cluster.rolling, ROLL_LIMIT_S)
    cluster.wait_for_status(UNIT, current, text, SWITCH_LIMIT_S)


def test_refresh_adds_service_names_and_loses_no_write(old: Cluster):
    old.form(3)
    old.model.trust(APP)
    enable_tls_with_provider(old)
    before = certificate_ids(old)
    assert sum("Hostname mismatch" in e for e in hostname_errors(old, ca_bundle(old))) == 2

    old.model.refresh(APP, ROOT)
    old.until(old.rolling, ROLL_LIMIT_S)
    wait_for_renewal(old, before, has_new_ca=False)
    old.settle(3)
    assert hostname_errors(old, ca_bundle(old)) == []


def test_certificate_is_kept_when_provider_rejects_request_after_refresh_or_rollback(
    old: Cluster,
):
    old.form(1)
    enable_tls_with_provider(old)
    before = certificate_ids(old)

    old.model.config("ca", {"refusal": "not today"})
    old.model.refresh(APP, ROOT)
    wait_for_rollout_and_status(old, "blocked", "refused the request: not today")
    old.until(old.not_served)
    assert certificate_ids(old) == before

    old.model.config("ca", {"refusal": ""})
    wait_for_renewal(old, before, has_new_ca=False)
    old.settle(1)
    renewed = certificate_ids(old)

    old.model.config("ca", {"refusal": "not today"})
    old.model.refresh(APP, old.charm)
    wait_for_rollout_and_status(old, "waiting", "Waiting for the certificate")
    old.until(old.not_served)
    assert certificate_ids(old) == renewed
    old.model.config("ca", {"refusal": ""})
    old.settle(1)


def test_vault_accepts_certificate_request_only_after_refresh(old: Cluster, tmp_path: Path):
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
        model.wait(lambda _: refusal in str(model.databags("ca")), SWITCH_LIMIT_S, refusal)

        model.refresh(APP, ROOT)
        wait_for_rollout_and_status(old, "blocked", "attach CN=root as ca-cert-file")
        model.attach_resource(APP, "ca-cert-file", str(root))
        old.until(lambda: transport_mismatch(old, "tls"), SWITCH_LIMIT_S)
        old.use_tls(root.read_text())
        old.settle(1)

        before = certificate_ids(old)
        model.config(APP, {"certificate-extra-sans": "10.0.0.1"})
        wait_for_rollout_and_status(old, "blocked", "IP Subject Alternative Names are not allowed")
        server.set_role(allow_ip_sans=True)
        model.update_status("ca/0")
        wait_for_renewal(old, before, has_new_ca=False)
        old.settle(1)
