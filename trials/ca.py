# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A certificate authority (CA) for tests."""

import datetime
import ipaddress
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from lab import Model

FILES = {"cert-file": "redis.crt", "key-file": "redis.key", "ca-cert-file": "ca.crt"}
_SIGNS_CERTIFICATES = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


def _name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, text)])


def _host(text: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(text))
    except ValueError:
        return x509.DNSName(text)


@dataclass(frozen=True)
class IssuedCertificate:
    """A certificate, its private key and the CA certificate, in PEM format."""

    cert: str
    key: str
    ca: str

    def attach(self, model: Model, app: str, folder: Path) -> None:
        """Attach the files to an application as resources, which restarts its pods."""
        for resource, path in self.write(folder).items():
            model.attach_resource(app, resource, path)

    def write(self, folder: Path) -> dict[str, str]:
        """Write the PEM files and return their paths by resource name."""
        folder.mkdir(parents=True, exist_ok=True)
        texts = {"cert-file": self.cert, "key-file": self.key, "ca-cert-file": self.ca}
        for resource, text in texts.items():
            (folder / FILES[resource]).write_text(text)
        return {resource: str(folder / FILES[resource]) for resource in texts}


class CertificateAuthority:
    """A CA with a freshly generated key."""

    def __init__(self, name: str, above: CertificateAuthority | None = None, days: float = 365):
        """Create a root CA, or an intermediate CA signed by ``above``."""
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = _name(name)
        signer = above or self
        self._certificate = signer._sign(self._name, self._key.public_key(), days, [], True)
        self.pem = self._certificate.public_bytes(serialization.Encoding.PEM).decode()

    def cross_sign(self, other: CertificateAuthority, days: float = 365) -> str:
        """Cross-sign another CA, and return the new certificate in PEM format."""
        certificate = self._sign(other._name, other._key.public_key(), days, [], True)
        return certificate.public_bytes(serialization.Encoding.PEM).decode()

    def issue(self, *names: str, days: float = 90, starts: float = -1) -> IssuedCertificate:
        """Issue a certificate for a new key.

        Args:
            names: subject alternative names, as host names or IP addresses.
            days: end of validity, in days from now.
            starts: start of validity, in days from now.
        """
        key = ec.generate_private_key(ec.SECP256R1())
        certificate = self._sign(
            _name("redis"), key.public_key(), days, list(names), False, starts
        )
        return IssuedCertificate(
            certificate.public_bytes(serialization.Encoding.PEM).decode(),
            key.private_bytes(
                serialization.Encoding.PEM,
                serialization.PrivateFormat.PKCS8,
                serialization.NoEncryption(),
            ).decode(),
            self.pem,
        )

    def _sign(
        self,
        subject: x509.Name,
        public: ec.EllipticCurvePublicKey,
        days: float,
        names: list[str],
        is_ca: bool,
        starts: float = -1,
    ) -> x509.Certificate:
        now = datetime.datetime.now(datetime.UTC)
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(now + datetime.timedelta(days=starts))
            .not_valid_after(now + datetime.timedelta(days=days))
            .add_extension(x509.BasicConstraints(is_ca, None), critical=True)
            # Python's clients require the identifiers, and the key usage of a CA.
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(public), critical=False)
            .add_extension(
                x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key()),
                critical=False,
            )
        )
        if is_ca:
            builder = builder.add_extension(_SIGNS_CERTIFICATES, critical=True)
        if names:
            alternatives = x509.SubjectAlternativeName([_host(name) for name in names])
            builder = builder.add_extension(alternatives, critical=False)
        return builder.sign(self._key, hashes.SHA256())
