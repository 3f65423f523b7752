# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The application's own client certificate, and the secret of ``tls-client-ca``."""

import base64
import hashlib

import pytest

from errors import SecretError
from model.client_certificates import client_authorities, internal_certificate
from trials.authority import Authority

ROOT = Authority("root")
BELOW = Authority("below", above=ROOT)


def test_every_revision_derives_the_same_certificate():
    pem = internal_certificate("seal").pem

    assert hashlib.sha256(pem.encode()).hexdigest()[:16] == "27674f8395c69530"
    assert internal_certificate("another").key != internal_certificate("seal").key


@pytest.mark.parametrize(
    "typed",
    [
        ROOT.pem,
        "\ufeff# Autorité\r\n" + ROOT.pem.replace("\n", "\r\n"),
        ROOT.pem.replace("\n", " "),
        base64.b64encode(ROOT.pem.encode()).decode(),
        ROOT.issue("client").key + ROOT.pem,
        ROOT.pem + "-----BEGIN TRUSTED CERTIFICATE-----\nAAAA\n-----END TRUSTED CERTIFICATE-----",
    ],
    ids=["plain", "edited", "one line", "base64", "with a key", "with a damaged block"],
)
def test_the_ca_is_read_as_people_save_it(typed: str):
    assert client_authorities({"tls-ca": typed}) == ROOT.pem


def test_an_intermediate_ca_is_accepted_with_its_root():
    assert client_authorities({"tls-ca": BELOW.pem + ROOT.pem}) == BELOW.pem + ROOT.pem


def test_cas_that_only_sign_each_other_are_refused():
    """OpenSSL would trust neither."""
    cross_signed = BELOW.sign_authority(ROOT)

    with pytest.raises(SecretError, match="add the certificate of"):
        client_authorities({"tls-ca": BELOW.pem + cross_signed})


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ({"ca": ROOT.pem}, "needs the key tls-ca"),
        ({"tls-ca": ""}, "tls-client-ca: tls-ca is not a certificate"),
        ({"tls-ca": "/etc/ssl/ca.crt"}, "is not a certificate"),
        ({"tls-ca": BELOW.pem}, "add the certificate of CN=root"),
        ({"tls-ca": Authority("old", days=-0.5).pem}, "expired on"),
        ({"tls-ca": ROOT.pem * 200}, "larger than 64 KiB"),
    ],
)
def test_a_wrong_secret_is_refused_with_its_cause(content: dict[str, str], cause: str):
    with pytest.raises(SecretError, match=cause):
        client_authorities(content)
