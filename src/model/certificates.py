# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""This unit's certificate: from the relation ``certificates`` or the three files, checked."""

import datetime
import ipaddress
import logging
from dataclasses import dataclass

import ops
from charmlibs.interfaces.tls_certificates import (
    CertificateRequestAttributes,
    KeyAlgorithm,
    TLSCertificatesRequiresV4,
)
from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

import messages
from constants import CERTIFICATES_RELATION, PEER_RELATION
from core import pem
from core.access import Material, TlsRecord, digest
from errors import SecretError
from model.peers import translate_secret_errors

logger = logging.getLogger(__name__)

FILES = ("cert-file", "key-file", "ca-cert-file")
_LABELS = (b"CERTIFICATE", b"PRIVATE KEY", b"CERTIFICATE")
"""How the PEM labels end that each of the files must have."""
_LEAST_RSA_BITS = 2048
"""OpenSSL refuses shorter keys."""
_SECRET = "certificate-files"
"""Label of this unit's own secret with the last usable certificate."""
_NAMES_HOSTS = "names-hosts"
"""A key in that secret: the certificate was issued for this unit."""


class MaterialError(Exception):
    """There is no usable certificate. The text says why; empty: it is not issued yet."""


@dataclass(frozen=True)
class Found:
    material: Material | None
    problem: str = ""
    """Why there is no new one; ``material`` may still be the last usable one."""
    kept: bool = True
    """``material`` is in the unit's secret, or need not be."""
    awaits_issue: bool = False


class UnitCertificate:
    library: TLSCertificatesRequiresV4 | None = None
    _found: Found | None = None

    def __init__(self, model: ops.Model):
        self._model = model

    def request(
        self, charm: ops.CharmBase, host: str, extra: str, external: tuple[str, ...] | None
    ) -> None:
        """Have the library observe its events and ask.

        ``extra`` has the operator's names, with commas. ``external`` has those that the leader
        records in the peer relation; None: the application was never exposed.
        """
        pod, endpoints, domain = host.split(".", 2)
        names = {host, f"{endpoints}.{domain}", f"{charm.app.name}.{domain}", *extra.split(",")}
        names.update(external or ())
        addresses = frozenset(filter(_is_address, names))
        attributes = CertificateRequestAttributes(
            # A common name has 64 characters at most; clients compare the other names.
            common_name=pod,
            sans_dns=frozenset(names - addresses - {""}),
            sans_ip=addresses,
            add_unique_id_to_subject_name=True,
        )
        on = charm.on
        events = [on.config_changed, on.upgrade_charm, on.update_status]
        if external is not None:
            events.append(on[PEER_RELATION].relation_changed)
        self.library = TLSCertificatesRequiresV4(
            charm,
            CERTIFICATES_RELATION,
            certificate_requests=[attributes],
            refresh_events=events,
            renewal_relative_time=0.8,
            key_algorithm=KeyAlgorithm.ECDSA,
        )

    def find(self, known: TlsRecord) -> Found:
        # In the hook that ends the relation the library is there, to clean up.
        library = self.library if self._model.get_relation(CERTIFICATES_RELATION) else None
        self._found = self._found or find(self._model, library, known)
        return self._found

    def keep(self, material: Material) -> None:
        """Keep a certificate in a secret, for a pod that finds no usable one."""
        with translate_secret_errors():
            if _secret_content(self._model) is None:
                self._model.unit.add_secret(_content(material), label=_SECRET)
            else:
                self._model.get_secret(label=_SECRET).set_content(_content(material))
        self._found = Found(material)

    def forget(self) -> None:
        try:
            self._model.get_secret(label=_SECRET).remove_all_revisions()
        except ops.SecretNotFoundError:
            logger.info("no certificate was kept")
        except ops.ModelError as e:
            raise SecretError(f"the certificate stays in Juju: {e}") from e


def _is_address(name: str) -> bool:
    try:
        return bool(ipaddress.ip_address(name))
    except ValueError:
        return False


def find(model: ops.Model, library: TLSCertificatesRequiresV4 | None, known: TlsRecord) -> Found:
    """Return the certificate that this unit is to serve.

    While a unit serves TLS, its last usable certificate stands in for files that are missing or
    wrong, and for one that is being renewed: the library withdraws a request before the next one.
    """
    served = known.redis.cert if known.redis else ""
    try:
        material = _from_relation(library) if library else _from_files(model)
    except MaterialError as e:
        last = _last_usable(model) if served else None
        return Found(last, str(e), awaits_issue=not str(e))
    kept = material.name == served or _secret_content(model) == _content(material)
    return Found(material, kept=kept)


def _from_relation(library: TLSCertificatesRequiresV4) -> Material:
    found, key = library.get_assigned_certificates()
    if not found or key is None:
        raise MaterialError
    cert = str(found[0].certificate).strip()
    # Redis needs all authorities up to a self-signed one; clients need those in between.
    chain = [str(each).strip() for each in (*found[0].chain, found[0].ca)]
    above = [each for each in dict.fromkeys(chain) if each != cert]
    names = ("the certificate", "the key", "the CA certificate")
    return check("\n".join([cert, *above[:-1]]), str(key), "\n".join(above), names, True)


def _from_files(model: ops.Model) -> Material:
    contents = [_attached(model, name) for name in FILES]
    missing = [name for name, data in zip(FILES, contents, strict=True) if not data.strip()]
    if missing:
        raise MaterialError(messages.NO_FILES.format(files=", ".join(missing)))
    cert, key, ca = map(_blocks, contents, FILES, _LABELS)
    return check(cert, key, ca, FILES, False)


def _attached(model: ops.Model, name: str) -> bytes:
    try:
        return model.resources.fetch(name).read_bytes()
    except (ops.ModelError, OSError) as e:
        # Juju says this of a resource that nobody has attached, and of no other failure.
        if isinstance(e, ops.ModelError) and "not found" not in str(e):
            raise
        logger.debug("resource %s: %s", name, e)
        return b""


def _blocks(data: bytes, name: str, label: bytes) -> str:
    found = pem.blocks(data, label)
    if found is None:
        raise MaterialError(messages.NOT_PEM.format(name=name))
    return found


# The unit's secret with the last usable certificate


def _content(material: Material) -> dict[str, str]:
    three = (material.cert, material.key, material.ca)
    content: dict[str, str] = dict(zip(FILES, three, strict=True))
    return {**content, _NAMES_HOSTS: "true"} if material.names_hosts else content


def _secret_content(model: ops.Model) -> dict[str, str] | None:
    try:
        return model.get_secret(label=_SECRET).peek_content()
    except ops.SecretNotFoundError:
        return None


def _last_usable(model: ops.Model) -> Material | None:
    content = _secret_content(model)
    if content is None:
        return None
    try:
        cert, key, ca = (content[name] for name in FILES)
        return check(cert, key, ca, FILES, _NAMES_HOSTS in content)
    except MaterialError as e:
        logger.info("The last certificate is no longer usable: %s", e)
        return None


# Checks


def check(
    cert: str, key: str, ca: str, names: tuple[str, str, str], names_hosts: bool
) -> Material:
    """Check that a certificate, its key and its authorities are valid and fit each other.

    ``names``: what the operator calls the three. The first begins with the server's certificate.
    """
    cert_name, key_name, ca_name = names
    chain = _certificates(cert, cert_name)
    authorities = _certificates(ca, ca_name)
    try:
        private = serialization.load_pem_private_key(key.encode(), password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as e:
        raise MaterialError(messages.NOT_A_KEY.format(name=key_name)) from e
    own, *others = (each.public_key() for each in (*chain, *authorities))
    if (public := private.public_key()) != own:
        text = messages.NOT_FIRST if public in others else messages.OTHER_KEY
        raise MaterialError(text.format(key=key_name, certificate=cert_name))
    if isinstance(public, rsa.RSAPublicKey) and public.key_size < _LEAST_RSA_BITS:
        raise MaterialError(messages.WEAK_KEY.format(name=key_name, bits=_LEAST_RSA_BITS))
    path = _path(chain, authorities)
    if not any(each in authorities for each in path):
        raise MaterialError(messages.NOT_SIGNED.format(certificate=cert_name, authority=ca_name))
    if path[-1] not in authorities or not _is_root(path[-1]):
        missing = path[-1].issuer.rfc4514_string()
        raise MaterialError(messages.NO_ROOT.format(authority=ca_name, missing=missing))
    for each in path:
        _check_time(each, ca_name if each in authorities else cert_name)
    return Material(
        cert=cert.strip() + "\n",
        key=key.strip() + "\n",
        ca=ca.strip() + "\n",
        name=digest(cert.strip(), key.strip()),
        expires=chain[0].not_valid_after_utc.timestamp(),
        names_hosts=names_hosts,
        server_name=_server_name(chain[0]),
    )


def _server_name(certificate: x509.Certificate) -> str:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (x509.ExtensionNotFound, ValueError):
        return ""
    hosts = [*names.get_values_for_type(x509.DNSName), *names.get_values_for_type(x509.IPAddress)]
    usable = (str(host).replace("*", "redis") for host in hosts)
    # An unexpanded ${HOST} from a template would invalidate a collector's configuration.
    return next((host for host in usable if "$" not in host), "")


def checked_authorities(text: str, name: str) -> str:
    """Return the CA certificates of a text, if all are valid and chain to a root among them.

    They are encoded again: Redis would not start with a block that the check has skipped.
    """
    authorities = _certificates(text, name)
    for each in authorities:
        _check_time(each, name)
        if not _is_root(last := _path([each], authorities)[-1]):
            missing = last.issuer.rfc4514_string()
            raise MaterialError(messages.NO_ROOT.format(authority=name, missing=missing))
    return "".join(each.public_bytes(serialization.Encoding.PEM).decode() for each in authorities)


def _certificates(text: str, name: str) -> list[x509.Certificate]:
    try:
        return x509.load_pem_x509_certificates(text.encode())
    except ValueError as e:
        raise MaterialError(messages.NOT_A_CERTIFICATE.format(name=name)) from e


def _check_time(certificate: x509.Certificate, name: str) -> None:
    now = datetime.datetime.now(datetime.timezone.utc)
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if now > end:
        raise MaterialError(messages.HAS_EXPIRED.format(name=name, date=f"{end:%Y-%m-%d}"))
    if now < start:
        raise MaterialError(messages.NOT_VALID_YET.format(name=name, date=f"{start:%Y-%m-%d}"))


def _path(
    chain: list[x509.Certificate], authorities: list[x509.Certificate]
) -> list[x509.Certificate]:
    """Return the first certificate, its signer, the signer of that, as far as they are known.

    OpenSSL, and so Redis, trusts a certificate only if this ends in a self-signed authority.
    """
    path = [chain[0]]
    # Of two certificates of one authority, the self-signed one ends it.
    candidates = sorted([*authorities, *chain[1:]], key=_is_root, reverse=True)
    while not _is_root(path[-1]):
        signers = (e for e in candidates if e not in path and _signed_by(path[-1], e))
        signer = next(signers, None)
        if signer is None:
            break
        path.append(signer)
    return path


def _is_root(certificate: x509.Certificate) -> bool:
    # OpenSSL does not check the signature of a root. Old ones have SHA-1, which the library lacks.
    is_old = certificate.signature_algorithm_oid == x509.SignatureAlgorithmOID.RSA_WITH_SHA1
    is_own = certificate.issuer == certificate.subject
    return is_own and (is_old or _signed_by(certificate, certificate))


def _signed_by(certificate: x509.Certificate, signer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(signer)
    except (ValueError, TypeError, InvalidSignature):
        return False
    return True
