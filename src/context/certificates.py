# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Loads and validates this unit's certificate, from the relation or the file resources."""

import logging

import ops

import messages
from constants import CERTIFICATES_RELATION, PEER_RELATION
from context.certificate_checks import NoRootError, check, intermediates, issuers
from context.certificate_request import Answer, CertificateRequest
from context.peers import translate_secret_errors
from core.parsers import pem
from core.values.access import Material, TlsRecord
from core.values.base import Value, replace
from errors import MaterialError, SecretError

logger = logging.getLogger(__name__)

_CA_FILE = "ca-cert-file"
FILES = ("cert-file", "key-file", _CA_FILE)
_LABELS = (pem.CERTIFICATE, pem.KEY, pem.CERTIFICATE)
"""The PEM label suffix expected in each of ``FILES``."""
_SECRET = "certificate-files"
"""The label of the Juju secret in which this unit saves its last usable certificate."""
_NAMES_HOSTS = "names-hosts"
"""A key in the unit's certificate secret. It is set if the certificate is valid for the unit's
hostnames."""


class CertificateLookup(Value):
    material: Material | None
    problem: str = ""
    """The reason why no new certificate is available. Even if this is set, ``material`` may
    contain the last usable certificate."""
    kept: bool = True
    """False if ``material`` still has to be saved in the unit's Juju secret."""
    awaits_issue: bool = False
    is_unreadable: bool = False
    """Juju did not return a file resource. ``material`` is then the last usable certificate."""


class _UnreadableError(Exception):
    """Juju did not return a file resource, which says nothing about its content."""


class UnitCertificate:
    _request: CertificateRequest | None = None
    _found: CertificateLookup | None = None

    def __init__(self, model: ops.Model):
        self._model = model

    def request(
        self, charm: ops.CharmBase, host: str, extra: str, external: tuple[str, ...] | None
    ) -> None:
        """Set up the TLS library to request a certificate.

        ``extra`` is a comma-separated list of additional SANs. ``external`` lists the
        application's external addresses; it is None if the application was never exposed.
        """
        names = {*extra.split(","), *(external or ())} - {""}
        on = charm.on
        events = [on.config_changed, on.upgrade_charm]
        if external is not None:
            events.append(on[PEER_RELATION].relation_changed)
        self._request = CertificateRequest(charm, host, names, events, self._kept_key)

    def _kept_key(self) -> str:
        return (_secret_content(self._model) or {}).get("key-file", "")

    def find(self, known: TlsRecord) -> CertificateLookup:
        if self._found is None:
            # During relation-broken, ignore the TLS library's certificate: the library is loaded
            # only so that it can clean up.
            request = self._request if self._model.get_relation(CERTIFICATES_RELATION) else None
            self._found = find(self._model, request.answer() if request else None, known)
        return self._found

    def keep(self, material: Material) -> None:
        """Save a certificate in a secret, as a fallback for a replacement pod."""
        with translate_secret_errors():
            if _secret_content(self._model) is None:
                self._model.unit.add_secret(_content(material), label=_SECRET)
            else:
                self._model.get_secret(label=_SECRET).set_content(_content(material))
        self._found = replace(self._found or CertificateLookup(material), kept=True)

    def forget(self) -> None:
        try:
            self._model.get_secret(label=_SECRET).remove_all_revisions()
        except ops.SecretNotFoundError:
            logger.info("no certificate was kept")
        except ops.ModelError as e:
            raise SecretError(f"the certificate stays in Juju: {e}") from e


def find(model: ops.Model, answer: Answer | None, known: TlsRecord) -> CertificateLookup:
    """Return the certificate that this unit should serve.

    ``answer`` is the provider's response, or None if there is no ``certificates`` relation.

    If no valid certificate is available, a unit that already serves TLS keeps its last usable
    certificate. This happens when the attached files are missing or invalid. It also happens
    during a renewal, because the TLS library withdraws the old request first, and whenever Juju
    does not return the files, as Juju 3.6 does for an application that is being removed.
    """
    served = known.redis.cert if known.redis else ""
    refusal = answer.refusal if answer else ""
    try:
        material = _from_relation(model, answer) if answer else _from_files(model)
    except _UnreadableError as e:
        logger.warning("Juju did not return the resource %s", e)
        return CertificateLookup(_last_usable(model) if served else None, is_unreadable=True)
    except MaterialError as e:
        problem = refusal or str(e)
        return CertificateLookup(
            _last_usable(model) if served else None, problem, awaits_issue=not problem
        )
    kept = material.name == served or _secret_content(model) == _content(material)
    awaits_issue = answer is not None and answer.lacks_extra_name and not refusal
    return CertificateLookup(material, refusal, kept, awaits_issue)


def _from_relation(model: ops.Model, answer: Answer) -> Material:
    if not answer.cert:
        raise MaterialError
    names = ("the certificate", "the key", "the CA certificate")
    # Redis needs the full chain; clients that trust only the root need the intermediates.
    chain = f"{answer.cert.strip()}\n{intermediates(answer.ca, names[2])}"
    try:
        return check(chain, answer.key, answer.ca, names, True)
    except NoRootError as e:
        # The Vault charm omits the root certificate when Vault is an intermediate CA. Look for the
        # root in the ca-cert-file resource.
        attached = "".join(pem.blocks(_attached(model, _CA_FILE), pem.CERTIFICATE, _CA_FILE))
        if not attached:
            raise MaterialError(messages.ATTACH_ROOT.format(missing=e.missing)) from e
    ca = issuers(chain, attached, _CA_FILE)
    return check(chain, answer.key, ca, (*names[:2], _CA_FILE), True)


def _from_files(model: ops.Model) -> Material:
    contents = [_attached(model, name) for name in FILES]
    missing = [name for name, text in zip(FILES, contents, strict=True) if not text.strip()]
    if missing:
        raise MaterialError(messages.NO_FILES.format(files=", ".join(missing)))
    cert, key, ca = map(_blocks, contents, FILES, _LABELS, strict=True)
    return check(cert, key, ca, FILES, False)


def _attached(model: ops.Model, name: str) -> str:
    try:
        return model.resources.fetch(name).read_bytes().decode(errors="replace")
    except (ops.ModelError, OSError) as e:
        # Juju reports "not found" only for a resource that was never attached.
        if isinstance(e, ops.ModelError) and "not found" not in str(e):
            raise _UnreadableError(f"{name}: {str(e).strip()}") from e
        logger.debug("resource %s: %s", name, e)
        return ""


def _blocks(text: str, name: str, label: str) -> str:
    if "-----BEGIN " not in text:
        raise MaterialError(messages.NOT_PEM.format(name=name))
    return "".join(pem.blocks(text, label, name))


# The unit's secret with the last usable certificate


def _content(material: Material) -> dict[str, str]:
    parts = (material.cert, material.key, material.ca)
    content: dict[str, str] = dict(zip(FILES, parts, strict=True))
    return {**content, _NAMES_HOSTS: "true"} if material.covers_hostnames else content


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
