# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""This unit's request on the ``certificates`` relation, and the provider's response."""

import logging
import textwrap
from collections.abc import Callable, Iterable
from datetime import UTC, datetime

import ops
from charmlibs.interfaces.tls_certificates import (
    CertificateRequestAttributes,
    CertificateSigningRequest,
    KeyAlgorithm,
    TLSCertificatesRequiresV4,
)

import messages
from constants import CERTIFICATES_RELATION
from context.peers import is_owner_dying
from core.values.access import is_ip_address
from core.values.base import Hidden, Value

logger = logging.getLogger(__name__)

_LONGEST_COMMON_NAME = 64
_LONGEST_REASON = 300
_RENEWAL_FRACTION = 0.8
_SERVICE_SUFFIXES = ("", "-endpoints", "-primary", "-replicas")


class Answer(Value):
    """The certificate that the provider has issued to this unit, with its key and CAs, as PEM."""

    cert: str = ""
    """The unit's certificate; empty if the provider has not issued one."""
    key: Hidden[str] = ""
    ca: str = ""
    lacks_extra_name: bool = False
    """Whether an extra SAN or external address is requested but missing from the certificate."""
    refusal: str = ""
    """The status to show if the provider has refused the latest request."""


def attributes(app: str, host: str, extra: Iterable[str]) -> CertificateRequestAttributes:
    """Return CSR attributes that cover a unit's hostname, the Services and the ``extra`` SANs.

    The charm generates only fully qualified names. A CA such as Vault rejects the whole request if
    any name, even the common name, is outside the CA's allowed domains.
    """
    domain = host.split(".", 2)[2]
    names = {host, *(f"{app}{each}.{domain}" for each in _SERVICE_SUFFIXES), *extra}
    addresses = set(filter(is_ip_address, names))
    common_name = host
    while len(common_name) > _LONGEST_COMMON_NAME:
        common_name = common_name.partition(".")[2]
    return CertificateRequestAttributes(common_name, sans_dns=names - addresses, sans_ip=addresses)


class _Library(TLSCertificatesRequiresV4):
    """The TLS library, for a unit whose removal may begin during the hook."""

    def _configure(self, _: ops.EventBase | None = None) -> None:
        # Every secret that the library adds is added here. It has no public way to handle errors.
        try:
            super()._configure(_)
        except ops.ModelError as e:
            if not is_owner_dying(str(e)):
                raise
            logger.info("This unit is being removed, and needs no certificate: %s", e)


class CertificateRequest(ops.Object):
    """Publishes and renews this unit's certificate signing request."""

    def __init__(
        self,
        charm: ops.CharmBase,
        host: str,
        extra: set[str],
        events: list[ops.BoundEvent],
        kept_key: Callable[[], str],
    ):
        """Set up the TLS library.

        ``kept_key`` is a callback that returns the private key of the last usable certificate.
        """
        super().__init__(charm, CERTIFICATES_RELATION)
        self._wanted = attributes(charm.app.name, host, extra)
        self._extra = extra
        self._kept_key = kept_key
        self._library = _Library(
            charm,
            CERTIFICATES_RELATION,
            certificate_requests=lambda _: self._requests(),
            refresh_events=events,
            renewal_relative_time=_RENEWAL_FRACTION,
            # The Vault charm's default role signs only RSA keys.
            key_algorithm=KeyAlgorithm.RSA,
        )
        for event in events:
            self.framework.observe(event, self._replace_unsigned_key)
        self.framework.observe(charm.on.update_status, self._catch_up)

    def answer(self) -> Answer:
        issued, key = self._library.get_assigned_certificates()
        current = [
            e for e in issued if _attributes_of(e.certificate_signing_request) == self._wanted
        ]
        refusal = "" if current else self._refusal()
        if not issued:
            return Answer(refusal=refusal)
        best = (current or issued)[0]
        cert = str(best.certificate)
        chain = dict.fromkeys(map(str, (*best.chain, best.ca)))
        ca = "\n".join(each for each in chain if each != cert)
        csr = best.certificate_signing_request
        return Answer(cert, str(key), ca, bool(self._extra - csr.sans_dns - csr.sans_ip), refusal)

    def _catch_up(self, event: ops.EventBase) -> None:
        """Make up for a missed event, if there is work: a sync reads secrets four times."""
        if not self._is_settled():
            self._library.sync()
            self._replace_unsigned_key(event)

    def _is_settled(self) -> bool:
        """Whether only the wanted request is published, and it is signed and needs no renewal."""
        issued, _ = self._library.get_assigned_certificates()
        if not issued or list(map(_attributes_of, self._published())) != [self._wanted]:
            return False
        start, end = issued[0].certificate.validity_start_time, issued[0].certificate.expiry_time
        return datetime.now(UTC) < start + (end - start) * _RENEWAL_FRACTION

    def _refusal(self) -> str:
        for csr in self._published():
            if _attributes_of(csr) == self._wanted and (
                found := self._library.get_request_error(csr)
            ):
                reason = found.error.reason or found.error.message or found.error.name
                return messages.REQUEST_REFUSED.format(
                    reason=textwrap.shorten(reason, _LONGEST_REASON)
                )
        return ""

    def _requests(self) -> list[CertificateRequestAttributes]:
        """Return the certificate requests to publish on the relation.

        After the names change, the previous request stays published until the new request is
        signed. The current certificate can then still be renewed if the provider rejects a new
        name.
        """
        certificates, _ = self._library.get_assigned_certificates()
        signed = [_attributes_of(each.certificate_signing_request) for each in certificates]
        # Find the previous request among the signed requests. During a renewal there are no signed
        # requests, so search the requests in the relation databag instead.
        previous = [
            e for e in signed or map(_attributes_of, self._published()) if e != self._wanted
        ]
        if previous and self._wanted not in signed and self._was_key_signed():
            return [self._wanted, previous[-1]]
        return [self._wanted]

    def _replace_unsigned_key(self, _: ops.EventBase) -> None:
        """Replace a stored ECDSA key with an RSA key; see ``core.migrations``.

        The ECDSA key is kept if the provider has issued a certificate for it. The charm cannot
        wait for an explicit rejection, because some providers never publish errors.
        """
        key = self._library.private_key
        if key and key.algorithm is not KeyAlgorithm.RSA and not self._was_key_signed():
            self._library.regenerate_private_key()

    def _was_key_signed(self) -> bool:
        certificates, key = self._library.get_assigned_certificates()
        return bool(certificates) or str(key) == self._kept_key().strip()

    def _published(self) -> list[CertificateSigningRequest]:
        requests = self._library.get_csrs_from_requirer_relation_data()
        return [each.certificate_signing_request for each in requests]


def _attributes_of(csr: CertificateSigningRequest) -> CertificateRequestAttributes:
    return CertificateRequestAttributes.from_csr(csr, is_ca=False)
