# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The CSR on the ``certificates`` relation across refreshes, rejections and renewals."""

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import ops
import pytest
from charmlibs.interfaces import tls_certificates as tls
from ops import testing

from context.certificate_request import attributes
from context.certificates import CertificateLookup, UnitCertificate
from core.values.access import TlsRecord, parse

pytestmark = pytest.mark.hooks

DOMAIN = "demo.svc.cluster.local"
HOST = f"db-0.db-endpoints.{DOMAIN}"
OLD_NAME = "db-0"
META = {"name": "db", "requires": {"certificates": {"interface": "tls-certificates"}}}
LIFETIME = timedelta(days=30)
CA_KEY = tls.PrivateKey.generate(key_algorithm=tls.KeyAlgorithm.ECDSA)
CA = tls.Certificate.generate_self_signed_ca(
    tls.CertificateRequestAttributes("ca", is_ca=True), CA_KEY, LIFETIME
)


class Released(ops.CharmBase):
    """Requests a certificate as release b74b3d3 does: for the pod name, with an ECDSA key."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.library = tls.TLSCertificatesRequiresV4(
            self,
            "certificates",
            [tls.CertificateRequestAttributes(OLD_NAME, {HOST})],
            refresh_events=[self.on.upgrade_charm],
            key_algorithm=tls.KeyAlgorithm.ECDSA,
        )


class Current(ops.CharmBase):
    found = CertificateLookup(None)
    extra = ""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.certificate = UnitCertificate(self.model)
        self.certificate.request(self, HOST, self.extra, None)
        framework.observe(self.on.upgrade_charm, self._find)

    def _find(self, _: ops.EventBase) -> None:
        known = TlsRecord(redis=parse("any/any"))
        found = self.certificate.find(known)
        if found.material and not found.kept:
            self.certificate.keep(found.material)
        Current.found = self.certificate.find(known)


class Unit:
    """A unit and its provider. Requests are identified by their common names."""

    def __init__(self, charm: type[ops.CharmBase]):
        self.state = testing.State(relations={testing.Relation("certificates", id=1)})
        self.run(charm)

    def run(self, charm: type[ops.CharmBase] = Current) -> CertificateLookup:
        context = testing.Context(charm, meta=META)
        self.state = context.run(context.on.upgrade_charm(), self.state)
        return Current.found

    def update_status(self) -> None:
        context = testing.Context(Current, meta=META)
        self.state = context.run(context.on.update_status(), self.state)

    def renew(self) -> None:
        (secret,) = (each for each in self.state.secrets if each.expire)
        context = testing.Context(Current, meta=META)
        self.state = context.run(context.on.secret_expired(secret, revision=1), self.state)

    def requests(self) -> dict[str, tls.CertificateSigningRequest]:
        data = self.state.get_relation(1).local_unit_data["certificate_signing_requests"]
        texts = [each["certificate_signing_request"] for each in json.loads(data)]
        return {csr.common_name: csr for csr in map(tls.CertificateSigningRequest, texts)}

    def sign(self, name: str) -> str:
        csr = self.requests()[name]
        cert = str(csr.sign(CA, CA_KEY, LIFETIME))
        entry = {"certificate_signing_request": str(csr), "certificate": cert, "ca": str(CA)}
        self._publish("certificates", entry)
        return cert + "\n"

    def refuse(self, name: str, reason: str | None = None) -> None:
        error = {"code": 999, "name": "OTHER", "message": "Failed", "reason": reason}
        self._publish("request_errors", {"csr": str(self.requests()[name]), "error": error})

    def _publish(self, key: str, entry: object) -> None:
        relation = self.state.get_relation(1)
        data = dict(relation.remote_app_data)
        data[key] = json.dumps([*json.loads(data.get(key, "[]")), entry])
        self.state = replace(self.state, relations={replace(relation, remote_app_data=data)})


def test_request_covers_host_and_all_services():
    services = {f"{e}.{DOMAIN}" for e in ("db", "db-endpoints", "db-primary", "db-replicas")}
    assert Unit(Current).requests()[HOST].sans_dns == {HOST, *services}


def test_long_common_name_is_shortened_to_parent_domain():
    app = "a" * 40
    assert attributes(app, f"{app}-0.{app}-endpoints.{DOMAIN}", ()).common_name == DOMAIN


@pytest.mark.parametrize(("reason", "shown"), [("no IP\n\tSANs", "no IP SANs"), (None, "Failed")])
def test_rejection_is_shown_until_request_is_signed(reason: str | None, shown: str):
    unit = Unit(Current)
    unit.refuse(HOST, reason)
    assert unit.run() == CertificateLookup(
        None, f"The certificates provider refused the request: {shown}"
    )
    unit.sign(HOST)
    found = unit.run()
    assert found.material and not found.problem


@pytest.mark.parametrize("publishes_errors", [True, False])
def test_refresh_replaces_unsigned_ecdsa_key(publishes_errors: bool):
    unit = Unit(Released)
    if publishes_errors:
        unit.refuse(OLD_NAME, "role requires keys of type rsa")
    assert unit.run() == CertificateLookup(None, awaits_issue=True)
    assert unit.requests().keys() == {HOST}
    unit.sign(HOST)
    assert "RSA PRIVATE KEY" in unit.run().material.key


def test_refresh_keeps_key_and_old_certificate_until_new_one_is_signed():
    unit = Unit(Released)
    old = unit.sign(OLD_NAME)
    before = unit.run()
    assert before.material.cert == old and not before.awaits_issue
    new = unit.sign(HOST)
    after = unit.run()
    assert after.material.cert == new and not after.awaits_issue
    assert after.material.key == before.material.key
    assert unit.requests().keys() == {HOST}


def test_old_certificate_is_renewed_while_new_request_is_rejected():
    unit = Unit(Released)
    old = unit.sign(OLD_NAME)
    unit.run()
    unit.refuse(HOST, "unknown name")
    unit.renew()
    assert unit.run().material.cert == old
    renewed = unit.sign(OLD_NAME)
    found = unit.run()
    assert found.material.cert == renewed and found.problem.endswith("unknown name")


@pytest.mark.parametrize(("age", "is_renewed"), [(0.7, False), (0.9, True)])
def test_update_status_makes_up_for_a_missed_renewal(
    monkeypatch: pytest.MonkeyPatch, age: float, is_renewed: bool
):
    unit = Unit(Current)
    unit.sign(HOST)
    unit.run()
    before, start = unit.requests(), datetime.now(UTC) - age * LIFETIME
    monkeypatch.setattr(tls.Certificate, "validity_start_time", start)
    monkeypatch.setattr(tls.Certificate, "expiry_time", start + LIFETIME)
    unit.update_status()
    assert (unit.requests() != before) == is_renewed


def test_update_status_publishes_and_withdraws_requests():
    unit = Unit(Released)
    unit.sign(OLD_NAME)
    unit.update_status()
    assert unit.requests().keys() == {OLD_NAME, HOST}
    unit.sign(HOST)
    unit.update_status()
    assert unit.requests().keys() == {HOST}


def test_early_rollback_reuses_old_request():
    unit = Unit(Released)
    unit.sign(OLD_NAME)
    before = unit.requests()
    unit.run()
    unit.run(Released)
    assert unit.requests() == before


def test_extra_san_needs_new_certificate(monkeypatch: pytest.MonkeyPatch):
    unit = Unit(Current)
    old = unit.sign(HOST)
    monkeypatch.setattr(Current, "extra", "10.0.0.1,db.example.com")
    found = unit.run()
    assert found.material.cert == old and found.awaits_issue
    unit.sign(HOST)
    assert not unit.run().awaits_issue
