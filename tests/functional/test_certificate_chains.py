# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm accepts and refuses the same chains and CA files as OpenSSL, which Redis uses."""

import subprocess
from pathlib import Path
from unittest import mock

import pytest

from context import certificates
from context.certificate_checks import check
from context.certificates import FILES
from context.client_certificates import client_cas
from core.parsers import source
from core.values.access import TlsRecord
from errors import MaterialError, SecretError
from tests.functional.helpers import ca_files
from tests.functional.helpers.ca_files import EXPIRED, OTHER, ROOT
from trials.ca import CertificateAuthority

INTERMEDIATE = CertificateAuthority("below", ROOT)
ISSUER = CertificateAuthority("last", INTERMEDIATE)
UNRELATED = CertificateAuthority("stranger")
BY_ROOT, BY_ISSUER = ROOT.issue("redis"), ISSUER.issue("redis")


def is_trusted(cert: str, ca: str, folder: Path, purpose: str = "sslserver") -> bool:
    """Return whether OpenSSL verifies ``cert``, using its bundled chain as intermediates."""
    (folder / "cert.pem").write_text(cert)
    (folder / "ca.pem").write_text(ca)
    files = ["-CAfile", "ca.pem", "-untrusted", "cert.pem", "cert.pem"]
    command = ["openssl", "verify", "-no-CApath", "-no-CAstore", "-purpose", purpose, *files]
    return subprocess.run(command, cwd=folder, capture_output=True).returncode == 0


@pytest.mark.parametrize(
    ("cert", "key", "ca", "problem"),
    [
        (BY_ROOT.cert, BY_ROOT.key, ROOT.pem, None),
        (BY_ROOT.cert, BY_ROOT.key, UNRELATED.pem + ROOT.pem, None),
        (BY_ROOT.cert, BY_ROOT.key, UNRELATED.pem, "is not signed by"),
        (BY_ISSUER.cert, BY_ISSUER.key, ISSUER.pem, "add the certificate of CN=below"),
        (
            BY_ISSUER.cert,
            BY_ISSUER.key,
            INTERMEDIATE.pem + ISSUER.pem,
            "add the certificate of CN=root",
        ),
        (BY_ISSUER.cert, BY_ISSUER.key, ROOT.pem + INTERMEDIATE.pem + ISSUER.pem, None),
        (BY_ISSUER.cert + ISSUER.pem + INTERMEDIATE.pem, BY_ISSUER.key, ROOT.pem, None),
        (BY_ISSUER.cert + ISSUER.pem, BY_ISSUER.key, ROOT.pem, "is not signed by"),
        (
            BY_ISSUER.cert + ISSUER.pem + INTERMEDIATE.pem + ROOT.pem,
            BY_ISSUER.key,
            ISSUER.pem,
            "add the certificate of CN=root",
        ),
    ],
    ids=[
        "signed by the root",
        "root in a bundle",
        "unrelated CA",
        "an intermediate is missing",
        "the root is missing",
        "complete chain",
        "the chain in the certificate",
        "a gap",
        "the root in the certificate alone",
    ],
)
def test_chain_that_charm_accepts_is_trusted_by_openssl(
    cert: str, key: str, ca: str, problem: str | None, tmp_path: Path
):
    assert is_trusted(cert, ca, tmp_path) == (problem is None)
    if problem is None:
        assert check(cert, key, ca, FILES, False).ca == ca
    else:
        with pytest.raises(MaterialError, match=problem):
            check(cert, key, ca, FILES, False)


def attach(ca: str) -> certificates.CertificateLookup:
    files = dict(zip(FILES, (BY_ROOT.cert, BY_ROOT.key, ca), strict=True))
    model = mock.Mock()
    model.resources.fetch = lambda name: mock.Mock(read_bytes=files[name].encode)
    return certificates.find(model, None, TlsRecord())


def from_file(ca: str) -> str:
    """Return the CAs that the units trust when ``ca`` is attached as ``ca-cert-file``."""
    found = attach(ca)
    assert found.material, found.problem
    return found.material.ca


@pytest.mark.parametrize("name", ca_files.ALL)
def test_ca_file_that_openssl_accepts_is_accepted(name: str, tmp_path: Path):
    ca = ca_files.ALL[name]()
    assert is_trusted(BY_ROOT.cert, ca, tmp_path)
    results = [from_file(ca), source.parse({"address": "db", "tls-ca": ca}).authorities]
    if name in ca_files.SMALL:
        results.append(client_cas({"tls-ca": ca}))
    for trusted in results:
        assert ROOT.pem in trusted
        assert is_trusted(BY_ROOT.cert, trusted, tmp_path)


@pytest.mark.parametrize("name", ca_files.BUNDLES)
def test_system_bundle_as_ca_file_does_not_admit_clients_of_other_cas(name: str):
    ca = ca_files.BUNDLES[name]()
    assert from_file(ca) == ROOT.pem
    with pytest.raises(SecretError, match="keep only your own CAs"):
        client_cas({"tls-ca": ca})


@pytest.mark.parametrize("setting", ["-addreject clientAuth", "-addtrust serverAuth"])
def test_ca_with_trust_settings_is_refused(setting: str):
    """Without its settings, the CA would admit clients that OpenSSL rejects."""
    ca = ROOT.pem + ca_files.openssl_x509(OTHER.pem, *setting.split())
    with pytest.raises(SecretError, match="labelled TRUSTED CERTIFICATE"):
        client_cas({"tls-ca": ca})
    assert "ca-cert-file has a block labelled TRUSTED CERTIFICATE" in attach(ca).problem
    assert from_file(ca_files.openssl_x509(ca)) == ROOT.pem


@pytest.mark.parametrize(
    ("issuer", "ca", "problem"),
    [
        (EXPIRED, ROOT.pem + EXPIRED.pem, "ca-cert-file expired on .*: CN=expired"),
        (
            INTERMEDIATE,
            ROOT.pem + ROOT.cross_sign(INTERMEDIATE, -0.5),
            "expired on .*: CN=below",
        ),
        (ROOT, OTHER.pem, "add the certificate of CN=root"),
        (ROOT, ROOT.pem + OTHER.pem[:93] + OTHER.pem[158:], "certificate number 2 is damaged"),
    ],
    ids=["expired root", "expired intermediate", "another root", "a line is missing"],
)
def test_chain_error_identifies_faulty_certificate(
    issuer: CertificateAuthority, ca: str, problem: str, tmp_path: Path
):
    issued = issuer.issue("redis")
    assert not is_trusted(issued.cert, ca, tmp_path)
    with pytest.raises(MaterialError, match=problem):
        check(issued.cert, issued.key, ca, FILES, False)
