# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks certificates, keys and CA files by the rules of OpenSSL, which Redis uses."""

import datetime
import ssl
import warnings

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes
from cryptography.utils import CryptographyDeprecationWarning

import messages
from core.parsers import pem
from core.values.access import Material, digest
from errors import MaterialError

MAX_CA_KIB = 64
"""The size above which a CA file is treated as a general-purpose bundle of CAs.

The charm never trusts a whole bundle, for two reasons. Redis would accept client certificates from
every CA in the bundle. The bundle would also be copied to the peer databag, which every hook
reads.
"""
_MIN_RSA_BITS = 2048
"""OpenSSL refuses shorter keys."""


class NoRootError(MaterialError):
    """A chain does not end in a trusted, self-signed CA."""

    def __init__(self, name: str, last: x509.Certificate):
        self.missing = last.issuer.rfc4514_string()
        super().__init__(messages.NO_ROOT.format(authority=name, missing=self.missing))


def check(
    cert: str, key: str, ca: str, names: tuple[str, str, str], covers_hostnames: bool
) -> Material:
    """Check that a certificate, its key and its CAs are valid and match.

    The first certificate in ``cert`` must be the server's. ``names`` gives the names to use for
    ``cert``, ``key`` and ``ca`` in error messages.
    """
    cert_name, key_name, ca_name = names
    own, *sent = _certificates(cert, cert_name)
    trusted = _certificates(ca, ca_name)
    try:
        # Validating an RSA key is slow. Only certificates from the relation cover the hostnames,
        # and the TLS library has validated their keys.
        public = serialization.load_pem_private_key(
            key.encode(), password=None, unsafe_skip_rsa_key_validation=covers_hostnames
        ).public_key()
    except (ValueError, TypeError, UnsupportedAlgorithm) as e:
        raise MaterialError(messages.NOT_A_KEY.format(name=key_name)) from e
    if not _has_key(own, public):
        is_misplaced = any(_has_key(each, public) for each in (*sent, *trusted))
        text = messages.NOT_FIRST if is_misplaced else messages.OTHER_KEY
        raise MaterialError(text.format(key=key_name, certificate=cert_name))
    if isinstance(public, rsa.RSAPublicKey) and public.key_size < _MIN_RSA_BITS:
        raise MaterialError(messages.WEAK_KEY.format(name=key_name, bits=_MIN_RSA_BITS))
    path = _path(own, trusted, sent)
    if not any(each in trusted for each in path):
        issuer = path[-1].issuer.rfc4514_string()
        raise MaterialError(
            messages.NOT_SIGNED.format(certificate=cert_name, authority=ca_name, missing=issuer)
        )
    _check_path(path, trusted, cert_name, ca_name)
    if is_bundle(ca):
        # Redis uses one CA file to verify both servers and clients, so every CA in the file can
        # authenticate clients. Therefore keep only the CAs in this unit's own chain, which is
        # enough to verify the other servers.
        ca = _encode([each for each in path if each in trusted])
    return Material(
        cert=cert.strip() + "\n",
        key=key.strip() + "\n",
        ca=ca.strip() + "\n",
        name=digest(cert.strip(), key.strip()),
        expires=own.not_valid_after_utc.timestamp(),
        covers_hostnames=covers_hostnames,
        server_name=_server_name(own),
    )


def check_cas(text: str, name: str) -> None:
    """Check that PEM text has at least one usable CA. OpenSSL ignores unusable ones."""
    trusted = _certificates(text, name)
    if not any(_is_root(each) and _is_current(each) for each in trusted):
        _check_path(_path(trusted[0], trusted, []), trusted, name, name)


def is_bundle(text: str) -> bool:
    return len(text) > MAX_CA_KIB * 1024


def intermediates(text: str, name: str) -> str:
    """Return the certificates in PEM ``text`` that are not self-signed."""
    return _encode([each for each in _certificates(text, name) if not _is_root(each)])


def issuers(chain: str, ca: str, name: str) -> str:
    """Return the issuers of the first certificate in ``chain``, up to the root, in PEM format.

    The issuers are looked up in ``ca`` and in the rest of ``chain``.
    """
    own, *sent = _certificates(chain, name)
    return _encode(_path(own, _certificates(ca, name), sent)[1:])


def _server_name(certificate: x509.Certificate) -> str:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (
        x509.ExtensionNotFound,
        x509.DuplicateExtension,
        x509.UnsupportedGeneralNameType,
        ValueError,
    ):
        return ""
    hosts = [*names.get_values_for_type(x509.DNSName), *names.get_values_for_type(x509.IPAddress)]
    usable = (str(host).replace("*", "redis") for host in hosts)
    # Skip names with an unexpanded template variable such as ${HOST}. The name goes into scrape
    # jobs, where it would make the metrics collector's configuration invalid.
    return next((host for host in usable if "$" not in host), "")


def _certificates(text: str, name: str) -> list[x509.Certificate]:
    found: list[x509.Certificate] = []
    for number, block in enumerate(pem.blocks(text, pem.CERTIFICATE, name), 1):
        try:
            with warnings.catch_warnings():
                # Silence the warning about the serial number 0, which several public root CAs
                # have.
                warnings.simplefilter("ignore", CryptographyDeprecationWarning)
                found.append(x509.load_pem_x509_certificate(block.encode()))
        except (ValueError, x509.InvalidVersion) as e:
            # The cryptography library cannot parse this certificate. That is harmless if OpenSSL
            # can parse it. Otherwise Redis would reject the whole file.
            if not _openssl_reads(block):
                raise MaterialError(messages.DAMAGED_PEM.format(name=name, number=number)) from e
    if not found:
        raise MaterialError(messages.NOT_A_CERTIFICATE.format(name=name))
    return found


def _openssl_reads(block: str) -> bool:
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=block)
    except TypeError, ValueError, ssl.SSLError:
        return False
    return True


def _encode(certificates: list[x509.Certificate]) -> str:
    return "".join(each.public_bytes(serialization.Encoding.PEM).decode() for each in certificates)


def _path(
    first: x509.Certificate, trusted: list[x509.Certificate], sent: list[x509.Certificate]
) -> list[x509.Certificate]:
    """Build the chain from a certificate towards its root, as far as the issuers are known."""
    path = [first]
    while not _is_root(path[-1]):
        found = [e for e in (*trusted, *sent) if e not in path and _signed_by(path[-1], e)]
        if not found:
            break
        # A renewed or cross-signed CA has several certificates. Prefer a trusted, unexpired one.
        path.append(max(found, key=lambda e: (e in trusted, _is_current(e), _is_root(e))))
    return path


def _check_path(
    path: list[x509.Certificate], trusted: list[x509.Certificate], cert_name: str, ca_name: str
) -> None:
    if path[-1] not in trusted or not _is_root(path[-1]):
        raise NoRootError(ca_name, path[-1])
    for each in path:
        if not _is_current(each):
            start, end = each.not_valid_before_utc, each.not_valid_after_utc
            has_expired = end < _now()
            raise MaterialError(
                (messages.HAS_EXPIRED if has_expired else messages.NOT_VALID_YET).format(
                    name=ca_name if each in trusted else cert_name,
                    date=f"{end if has_expired else start:%Y-%m-%d}",
                    subject=each.subject.rfc4514_string(),
                )
            )


def _now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def _is_current(certificate: x509.Certificate) -> bool:
    return certificate.not_valid_before_utc <= _now() <= certificate.not_valid_after_utc


def _has_key(certificate: x509.Certificate, key: PublicKeyTypes) -> bool:
    try:
        return certificate.public_key() == key
    except ValueError, UnsupportedAlgorithm:
        return False


def _is_root(certificate: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(certificate)
    except InvalidSignature:
        return False
    except ValueError, TypeError, UnsupportedAlgorithm:
        # The signature cannot be verified, for example because an old root CA uses SHA-1. Compare
        # only the names, since OpenSSL does not check a root's signature either.
        return certificate.issuer == certificate.subject
    return True


def _signed_by(certificate: x509.Certificate, signer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(signer)
    except ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm:
        return False
    return True
