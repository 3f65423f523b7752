# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The whole charm with a ``certificates`` provider."""

import dataclasses
import json
from pathlib import Path
from typing import Any

import ops
import pytest
from cryptography import x509
from ops import testing

import constants as c
from context.certificates import FILES
from core.values.exposure import ExposureRecord
from loop import reconciler
from tests.unit.support.juju import Juju, host

PROVIDER = testing.Relation(c.CERTIFICATES_RELATION, id=9, remote_app_name="ca")


def run(juju: Juju, event: Any, **changes: Any) -> testing.State:
    """Run a hook on the leader with the certificates relation."""
    relations = {*juju.state(0).relations, PROVIDER}
    return juju.run(0, event, relations=relations, **changes)


def names(state: testing.State) -> set[str]:
    """Return the DNS and IP SANs in the unit's CSR."""
    published = state.get_relation(PROVIDER.id).local_unit_data["certificate_signing_requests"]
    (request,) = json.loads(published)
    csr = x509.load_pem_x509_csr(request["certificate_signing_request"].encode())
    found = csr.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    addresses = found.get_values_for_type(x509.IPAddress)
    return {*found.get_values_for_type(x509.DNSName), *(f"IP {each}" for each in addresses)}


def test_invalid_extra_sans_keep_last_valid_ones(juju: Juju):
    extra = {"redis.example.com", "IP 10.0.0.1", "IP 2001:db8::1"}
    juju.config = {"certificate-extra-sans": "redis.example.com 10.0.0.1, 2001:db8::1"}
    after = run(juju, lambda on, _: on.config_changed())
    assert {host(0), *extra} <= names(after)
    juju.config = {"certificate-extra-sans": "bücher.example.com"}
    after = run(juju, lambda on, _: on.config_changed())
    assert {host(0), *extra} <= names(after)
    assert after.unit_status.name == "blocked"
    assert '"bücher.example.com"' in after.unit_status.message


def test_csr_includes_recorded_external_addresses(juju: Juju):
    def peers_changed(on: Any, state: testing.State) -> Any:
        return on.relation_changed(state.get_relations(c.PEER_RELATION)[0], remote_unit=1)

    juju.config = {"expose-external": "loadbalancer"}
    record = ExposureRecord("LoadBalancer", names=("203.0.113.1", "lb.example.com"))
    juju.app_data[c.EXPOSURE_KEY] = record.encode()
    external = {"IP 203.0.113.1", "lb.example.com"}
    assert external <= names(run(juju, peers_changed))
    juju.app_data[c.EXPOSURE_KEY] = ExposureRecord().encode()
    assert not external & names(run(juju, peers_changed))


def test_repeated_secret_remove_removes_revision_once(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    """This includes unit secrets, which the TLS library would remove on every repeat."""
    removed: list[tuple[str | None, int]] = []
    monkeypatch.setattr(
        ops.Secret,
        "remove_revision",
        lambda secret, revision: removed.append((secret.label, revision)),
    )
    key = testing.Secret({"key-file": "key"}, label="certificate-files", owner="unit")
    relations = {*juju.state(0).relations, PROVIDER}
    context, state = juju.context(0), juju.state(0, relations=relations)
    state = dataclasses.replace(state, secrets={*state.secrets, key})
    for _ in range(2):
        state = context.run(context.on.secret_remove(key, revision=1), state)
    assert removed == [("certificate-files", 1)]


def test_relation_broken_deletes_key_and_asks_for_files(juju: Juju, tmp_path: Path):
    def keys() -> list[str]:
        labels = [str(secret.label) for secret in juju.client_secrets]
        return [label for label in labels if "private-key" in label]

    run(juju, lambda on, _: on.config_changed())
    assert len(keys()) == 1
    juju.config = {"enable-tls": True}
    (tmp_path / "empty").touch()
    files = {testing.Resource(name=name, path=tmp_path / "empty") for name in FILES}
    after = run(juju, lambda on, _: on.relation_broken(PROVIDER), resources=files)
    assert keys() == []
    assert after.unit_status.message.startswith("Not enough certificates found: attach cert-file")


@pytest.mark.parametrize(
    ("option", "endpoint", "text"),
    [
        ("enable-tls", c.CERTIFICATES_RELATION, "Waiting for the certificate of redis-k8s/0"),
        ("continuous-backup", "s3-credentials", "Waiting for the backup storage integrator"),
    ],
)
def test_hook_does_not_ask_for_a_relation_that_was_added_while_it_ran(
    juju: Juju, tmp_path: Path, monkeypatch, option: str, endpoint: str, text: str
):
    juju.config = {option: True}
    (tmp_path / "empty").touch()
    files = {testing.Resource(name=name, path=tmp_path / "empty") for name in FILES}
    run_loop = reconciler.run

    def run_loop_and_relate(*arguments: Any) -> reconciler.Decision:
        decision = run_loop(*arguments)
        assert decision.state.tls.problem or decision.state.backups.problem
        juju._related.add(endpoint)
        return decision

    monkeypatch.setattr(reconciler, "run", run_loop_and_relate)
    after = juju.config_changed(0, resources=files)
    shown = after.unit_status if option == "enable-tls" else after.app_status
    name = "waiting" if option == "enable-tls" else "active"
    assert (shown.name, shown.message[: len(text)]) == (name, text)
    assert after.app_status.name != "blocked"
