# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Options and state of the Services that expose Redis outside the Kubernetes cluster."""

import json
import re
from collections.abc import Mapping

from constants import QUOTES
from core.values.access import digest
from core.values.base import Record, Value

_TYPES = {"false": "", "nodeport": "NodePort", "loadbalancer": "LoadBalancer"}
"""The Service type for each value of ``expose-external``."""
MAX_ANNOTATION_LENGTH = 8000
_KEY = r"(?:[a-z0-9][a-z0-9.-]{0,252}(?<![.-])/)?[a-z0-9][\w.-]{0,62}(?<![_.-])"
"""The Kubernetes syntax for annotation keys."""
SHARED_ANNOTATIONS = "loadbalancer-extra-annotations"
PRIMARY, REPLICAS = "primary", "replicas"
ANNOTATIONS_OF = {
    PRIMARY: "loadbalancer-primary-annotations",
    REPLICAS: "loadbalancer-replicas-annotations",
}
"""Maps each Service to the charm option that sets annotations for that Service only."""

type Annotations = Mapping[str, Mapping[str, str]]
"""Annotations by Service (``PRIMARY`` or ``REPLICAS``). Services without any are omitted."""


def parse_type(text: str) -> str | None:
    """Normalise a value of ``expose-external``; return None if it is invalid."""
    word = re.sub("[ _-]", "", text.lower())
    if word in ("", "none"):
        return "false"
    return word if word in _TYPES else None


def parse_annotations(text: str) -> str | None:
    """Convert a JSON object or ``key=value`` list to canonical JSON; None if it is invalid."""
    if not text:
        return ""
    if len(text) > MAX_ANNOTATION_LENGTH:
        return None
    annotations = _parse_object(text) if text.startswith("{") else _parse_list(text)
    if annotations is None:
        return None
    if not all(re.fullmatch(_KEY, key, re.ASCII | re.IGNORECASE) for key in annotations):
        return None
    # The JSON may be longer than the input, so check its length too. The charm saves the JSON in
    # the peer databag and later validates it against the same limit.
    recorded = json.dumps(annotations, sort_keys=True, separators=(",", ":"))
    return recorded if len(recorded) <= MAX_ANNOTATION_LENGTH else None


def _parse_object(text: str) -> dict[str, str] | None:
    try:
        found = json.loads(text)
    except ValueError, RecursionError:
        return None
    if not all(isinstance(value, str | int | float) for value in found.values()):
        return None
    # Kubernetes accepts only strings, but users write true and 60 without quotes.
    return {key: v if isinstance(v, str) else json.dumps(v) for key, v in found.items()}


def _parse_list(text: str) -> dict[str, str] | None:
    """Parse ``key=value,key=value``.

    Ambiguous input is rejected. For example, ``internal=true other=1`` lacks a comma, so the cloud
    would ignore ``internal`` and create a public load balancer. Unusual values need JSON syntax.
    """
    found: dict[str, str] = {}
    pairs = [pair.strip() for pair in text.split(",") if pair.strip()]
    for number, pair in enumerate(pairs, start=1):
        key, equals, typed = (part.strip() for part in pair.partition("="))
        key, value = key.strip(QUOTES), typed.strip(QUOTES)
        # A missing closing quote means that a quoted value was split at a comma. The last pair is
        # exempt, because the caller strips quotes from the end of the input.
        is_cut = number < len(pairs) and typed and typed[0] in QUOTES and typed[-1] not in QUOTES
        is_one_word = re.fullmatch(rf"(?!=)[^\s;\\{QUOTES}]*|\{{[^\s;]*\}}", value)
        if not equals or is_cut or not is_one_word or found.setdefault(key, value) != value:
            return None
    return found or None


def configured_type(accepted: Mapping[str, str]) -> str:
    """Return the configured Service type; empty if external access is off."""
    return _TYPES[accepted.get("expose-external", "false")]


def configured_annotations(accepted: Mapping[str, str]) -> Annotations:
    """Return the configured load balancer annotations."""

    def of(option: str) -> dict[str, str]:
        return json.loads(accepted.get(option) or "{}")

    found = {name: of(SHARED_ANNOTATIONS) | of(option) for name, option in ANNOTATIONS_OF.items()}
    return {name: annotations for name, annotations in found.items() if annotations}


class ExposureRecord(Record):
    """The external access settings that the leader stores in the peer databag.

    The Services are created from these settings, never directly from the charm's options.
    """

    type: str = ""
    """The Service type; empty if there should be no Services."""
    is_closing: bool = False
    """External access is off, but some Services may still exist."""
    primary: tuple[str, ...] = ()
    """The external addresses of the primary, each as ``HOST:PORT``."""
    replicas: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    """The current and recent external hostnames, for certificate SANs."""
    annotations: Annotations = {}
    """The load balancer annotations of each Service."""
    is_primary_only: bool = False
    needs_tls: bool = False
    """TLS has been on while the Services were exposed. While this flag is set, Redis keeps TLS on
    even if ``enable-tls`` is false."""

    @property
    def may_be_open(self) -> bool:
        return bool(self.type) or self.is_closing

    @property
    def id(self) -> str:
        """A digest of the wanted Services. A report repeats it, so an outdated one is ignored."""
        return digest(json.dumps([self.type, self.annotations, self.is_primary_only]))


class ExternalReport(Value):
    """How far the external Services are as wanted."""

    id: str
    is_known: bool = True
    """Whether the Services could be listed. If False, only ``error`` is meaningful."""
    is_closed: bool = False
    """None of the charm's Services is exposed externally."""
    primary: tuple[str, ...] = ()
    replicas: tuple[str, ...] = ()
    pending: str = ""
    """A Service that has no address yet."""
    needs_trust: bool = False
    """The primary has no external Service, and creating one requires ``juju trust``."""
    error: str = ""
    is_refused: bool = False
    """Kubernetes rejected the request, so the error is not transient."""


class ExposureView(Value):
    record: ExposureRecord = ExposureRecord()
    report: ExternalReport | None = None
    """None until this hook has looked at Kubernetes, which it does after its other steps."""
    is_committed: bool = True
    """Whether an earlier hook enabled external access in the peer databag. A change made in this
    hook is not enough to create Services, because Juju discards that change if the hook fails."""
