# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A change of the certificate request, which the provider may accept or reject."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.functional.helpers import vault
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.certificates import (
    CHARM,
    EXTRA_SANS,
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
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("providers", tmp_path, hook_errors_only=True) as cluster:
        yield cluster


def test_certificate_is_kept_when_provider_rejects_new_request(cluster: Cluster):
    # A replica and trust, so that each Service whose name is verified has an endpoint.
    cluster.form(2)
    cluster.model.trust(APP)
    # With these names from the start, no second certificate is on its way when TLS is on.
    cluster.model.config(APP, {"certificate-extra-sans": EXTRA_SANS})
    enable_tls_with_provider(cluster)
    cluster.settle(2)
    before = certificate_ids(cluster)

    cluster.model.config("ca", {"refusal": "not today"})
    cluster.model.config(APP, {"certificate-extra-sans": "redis.example.com"})
    cluster.wait_for_status(UNIT, "blocked", "refused the request: not today", SWITCH_LIMIT_S)
    cluster.until(cluster.not_served)
    assert certificate_ids(cluster) == before

    cluster.model.config("ca", {"refusal": ""})
    wait_for_renewal(cluster, before, has_new_ca=False)
    cluster.settle(2)
    services = {f"{APP}-primary", f"{APP}-replicas"}
    cluster.until(
        lambda: sorted(services - cluster.model.objects("services").keys()), limit_s=SWITCH_LIMIT_S
    )
    assert hostname_errors(cluster, ca_bundle(cluster)) == []


def test_vault_signs_the_request_that_its_role_allows(cluster: Cluster, tmp_path: Path):
    cluster.form(1)
    model, root = cluster.model, tmp_path / "root.crt"
    with vault.running(tmp_path, CLIENTS, model.spawn) as server:
        root.write_text(server.become_intermediate())
        server.set_role()
        model.deploy(CHARM, app="ca", config={"vault": f"{server.url}/v1/{vault.SIGN}"})
        model.integrate(f"{APP}:certificates", "ca:certificates")
        cluster.use_tls(root.read_text(), either=True)
        model.config(APP, {"enable-tls": True})
        cluster.wait_for_status(UNIT, "blocked", "attach CN=root as ca-cert-file", SWITCH_LIMIT_S)
        model.attach_resource(APP, "ca-cert-file", str(root))
        cluster.until(lambda: transport_mismatch(cluster, "tls"), SWITCH_LIMIT_S)
        cluster.use_tls(root.read_text())
        cluster.settle(1)

        before = certificate_ids(cluster)
        model.config(APP, {"certificate-extra-sans": "10.0.0.1"})
        cluster.wait_for_status(
            UNIT, "blocked", "IP Subject Alternative Names are not allowed", SWITCH_LIMIT_S
        )
        server.set_role(allow_ip_sans=True)
        model.update_status("ca/0")
        wait_for_renewal(cluster, before, has_new_ca=False)
        cluster.settle(1)
