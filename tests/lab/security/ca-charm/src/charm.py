#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A minimal CA charm that signs every request, and reissues certificates on a config change."""

import json
import urllib.error
import urllib.request
from datetime import timedelta

import ops
from charmlibs.interfaces.tls_certificates import (
    Certificate,
    CertificateError,
    CertificateRequestAttributes,
    CertificateSigningRequest,
    PrivateKey,
    ProviderCertificate,
    ProviderCertificateError,
    TLSCertificatesProvidesV4,
)


class RefusedError(Exception):
    pass


class SmallCa(ops.CharmBase):
    """Signs outstanding certificate requests on every observed event."""

    _stored = ops.StoredState()

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self._stored.set_default(issue="")
        self._provider = TLSCertificatesProvidesV4(self, "certificates")
        for event in (
            self.on.config_changed,
            self.on.update_status,
            self.on.leader_elected,
            self.on["certificates"].relation_changed,
        ):
            framework.observe(event, self._on_event)
        framework.observe(self.on.get_ca_certificate_action, self._on_get_ca_certificate)

    def _on_get_ca_certificate(self, event: ops.ActionEvent) -> None:
        event.set_results({"ca-certificate": str(self._load_or_create_ca()[0])})

    def _on_event(self, _: ops.EventBase) -> None:
        self.unit.status = ops.ActiveStatus()
        if not self.unit.is_leader():
            return
        wanted = f"{self.config['authority']}/{self.config['issue']}"
        reissue = wanted != self._stored.issue
        self._stored.issue = wanted
        if reissue:
            requests = self._provider.get_certificate_requests()
        else:
            requests = self._provider.get_outstanding_certificate_requests()
        for request in requests:
            csr = request.certificate_signing_request
            try:
                chain = self._sign(csr)
            except RefusedError as e:
                error = CertificateError(code=999, name="OTHER", message="Refused", reason=str(e))
                self._provider.set_relation_error(
                    ProviderCertificateError(request.relation_id, csr, error)
                )
            else:
                self._provider.set_relation_certificate(
                    ProviderCertificate(request.relation_id, chain[0], csr, chain[1], chain)
                )

    def _sign(self, csr: CertificateSigningRequest) -> list[Certificate]:
        """Return the certificate, followed by its CAs."""
        if self.config["refusal"]:
            raise RefusedError(self.config["refusal"])
        if not self.config["vault"]:
            ca, key = self._load_or_create_ca()
            return [csr.sign(ca, key, timedelta(days=int(self.config["days"]))), ca]
        body = json.dumps({"csr": str(csr), "common_name": csr.common_name}).encode()
        headers = {"X-Vault-Token": "test", "Content-Type": "application/json"}
        request = urllib.request.Request(str(self.config["vault"]), body, headers)
        try:
            with urllib.request.urlopen(request) as response:
                data = json.load(response)["data"]
        except urllib.error.HTTPError as e:
            raise RefusedError(*json.load(e)["errors"]) from e
        return [Certificate(raw=each) for each in (data["certificate"], *data["ca_chain"])]

    def _load_or_create_ca(self) -> tuple[Certificate, PrivateKey]:
        label = f"authority-{self.config['authority']}"
        try:
            content = self.model.get_secret(label=label).get_content()
            return Certificate(raw=content["certificate"]), PrivateKey(raw=content["key"])
        except ops.SecretNotFoundError:
            key = PrivateKey.generate()
            validity = timedelta(days=max(365, int(self.config["days"])))
            attributes = CertificateRequestAttributes(common_name=label, is_ca=True)
            ca = Certificate.generate_self_signed_ca(attributes, key, validity)
            self.app.add_secret({"certificate": str(ca), "key": str(key)}, label=label)
            return ca, key


if __name__ == "__main__":
    ops.main(SmallCa)
