# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The internal client certificate, and the ``tls-client-ca`` secret."""

import base64
import hashlib

import pytest

from context.client_certificates import client_cas, internal_certificate
from errors import SecretError
from trials.ca import CertificateAuthority

ROOT = CertificateAuthority("root")
INTERMEDIATE = CertificateAuthority("below", above=ROOT)


def test_internal_certificate_is_stable_across_revisions():
    pem = internal_certificate("seal").pem

    assert hashlib.sha256(pem.encode()).hexdigest()[:16] == "27674f8395c69530"
    assert internal_certificate("another").key != internal_certificate("seal").key


@pytest.mark.parametrize(
    "typed",
    [
        ROOT.pem,
        "\ufeff# Autorité\r\n" + ROOT.pem.replace("\n", "\r\n"),
        ROOT.pem.replace("\n", " "),
        ROOT.issue("client").key + ROOT.pem,
    ],
    ids=["plain", "edited", "one line", "with a key"],
)
def test_ca_is_normalised(typed: str):
    assert client_cas({"tls-ca": typed}) == ROOT.pem


def test_intermediate_ca_is_accepted_with_root():
    assert client_cas({"tls-ca": INTERMEDIATE.pem + ROOT.pem}) == INTERMEDIATE.pem + ROOT.pem


def test_cross_signed_cas_without_root_are_rejected():
    """OpenSSL trusts a chain only if it ends in a self-signed root."""
    cross_signed = INTERMEDIATE.cross_sign(ROOT)

    with pytest.raises(SecretError, match="add the certificate of"):
        client_cas({"tls-ca": INTERMEDIATE.pem + cross_signed})


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ({"ca": ROOT.pem}, "needs the key tls-ca"),
        ({"tls-ca": ""}, "tls-client-ca: tls-ca is not a certificate"),
        ({"tls-ca": "/etc/ssl/ca.crt"}, "is not a certificate"),
        ({"tls-ca": base64.b64encode(ROOT.pem.encode()).decode()}, "in PEM format"),
        ({"tls-ca": ROOT.pem.replace("\n", "\\n")}, "replace them with line breaks"),
        ({"tls-ca": INTERMEDIATE.pem}, "add the certificate of CN=root"),
        ({"tls-ca": CertificateAuthority("old", days=-0.5).pem}, "expired on"),
        ({"tls-ca": ROOT.pem * 200}, "larger than 64 KiB"),
    ],
)
def test_invalid_secret_is_rejected_with_reason(content: dict[str, str], cause: str):
    with pytest.raises(SecretError, match=cause):
        client_cas(content)
