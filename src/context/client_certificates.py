# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The certificates of mutual TLS: the application's own client certificate, and clients' CAs."""

import datetime
import functools
import hmac
import ssl
from collections.abc import Mapping

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519
from cryptography.x509.oid import ExtendedKeyUsageOID

import messages
from context.certificate_checks import MAX_CA_KIB, check_cas, is_bundle
from core.acl_policy.acl import Credentials
from core.parsers import pem
from core.values.access import InternalCertificate
from core.values.base import replace
from errors import MaterialError, SecretError

OPTION = "tls-client-ca"
KEY = "tls-ca"


def of_units(credentials: Credentials) -> InternalCertificate:
    """Return the units' current client certificate, and the other one during a replacement."""
    seeds = credentials.certificate
    current = internal_certificate(seeds.current or credentials.seal)
    return replace(current, other=internal_certificate(seeds.other).cert if seeds.other else "")


@functools.cache
def internal_certificate(seal: str) -> InternalCertificate:
    """Return the client certificate that the charm and the units present to Redis and Sentinel.

    The certificate is self-signed and never expires, so neither an expiry nor a CA change can lock
    the charm out of Redis.

    The certificate is derived from ``seal``, a random key of the application. The servers trust
    only this exact certificate, so every charm revision must derive identical bytes. That is
    possible because Ed25519 signatures are deterministic.
    """
    seed = hmac.digest(seal.encode(), b"internal client certificate", "sha256")
    key = ed25519.Ed25519PrivateKey.from_private_bytes(seed)
    # Give each application a unique subject, because OpenSSL looks certificates up by subject.
    common_name = f"redis-k8s {key.public_key().public_bytes_raw().hex()[:16]}"
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, common_name)])
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(datetime.datetime(2020, 1, 1))
        .not_valid_after(datetime.datetime(9999, 12, 31, 23, 59, 59))
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH]), False)
        .sign(key, None)
    )
    encoding = serialization.Encoding.PEM
    private = key.private_bytes(
        encoding, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return InternalCertificate(certificate.public_bytes(encoding).decode(), private.decode())


def client_cas(content: Mapping[str, str]) -> str:
    """Return the CA certificates in the ``tls-client-ca`` secret, in PEM format.

    Raises:
        SecretError: with the status to show.
    """
    if KEY not in content:
        raise SecretError(messages.CLIENT_CA_NO_KEY)
    name = f"{OPTION}: {KEY}"
    try:
        found = pem.blocks(content[KEY], pem.CERTIFICATE, name)
        if is_bundle("".join(found)):
            raise SecretError(messages.CLIENT_CA_TOO_LARGE.format(most=MAX_CA_KIB))
        check_cas(content[KEY], name)
    except MaterialError as e:
        raise SecretError(str(e)) from e
    # Equal certificates must be equal text, whatever the length of their lines.
    return "".join(ssl.DER_cert_to_PEM_cert(ssl.PEM_cert_to_DER_cert(each)) for each in found)
