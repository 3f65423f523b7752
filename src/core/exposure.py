# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Access from outside the cluster, as values: the options, the leader's record, the report."""

import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field

from constants import QUOTES

_TYPES = {"false": "", "nodeport": "NodePort", "loadbalancer": "LoadBalancer"}
"""By value of the option: the type of the Services."""
MOST_ANNOTATION_CHARACTERS = 8000
_KEY = r"(?:[a-z0-9][a-z0-9.-]{0,252}(?<![.-])/)?[a-z0-9][\w.-]{0,62}(?<![_.-])"
"""Of an annotation, by the rules of Kubernetes."""
SHARED_ANNOTATIONS = "loadbalancer-extra-annotations"
PRIMARY, REPLICAS = "primary", "replicas"
ANNOTATIONS_OF = {
    PRIMARY: "loadbalancer-primary-annotations",
    REPLICAS: "loadbalancer-replicas-annotations",
}
"""By Service: the option whose annotations it gets on top of the shared ones."""

Annotations = Mapping[str, Mapping[str, str]]
"""By Service, ``PRIMARY`` or ``REPLICAS``; one without annotations is absent."""


def parse_type(text: str) -> str | None:
    """Return the value of ``expose-external``; None: it is wrong."""
    word = re.sub("[ _-]", "", text.lower())
    if word in ("", "none"):
        return "false"
    return word if word in _TYPES else None


def parse_annotations(text: str) -> str | None:
    """Return a JSON object or a ``key=value`` list as a JSON object of strings; None: invalid."""
    if not text:
        return ""
    if len(text) > MOST_ANNOTATION_CHARACTERS:
        return None
    annotations = _parse_object(text) if text.startswith("{") else _parse_list(text)
    if annotations is None:
        return None
    if not all(re.fullmatch(_KEY, key, re.ASCII | re.IGNORECASE) for key in annotations):
        return None
    # The recorded value is checked again, and may be longer than the typed one.
    recorded = json.dumps(annotations, sort_keys=True, separators=(",", ":"))
    return recorded if len(recorded) <= MOST_ANNOTATION_CHARACTERS else None


def _parse_object(text: str) -> dict[str, str] | None:
    try:
        found = json.loads(text)
    except (ValueError, RecursionError):
        return None
    if not all(isinstance(value, str | int | float) for value in found.values()):
        return None
    # Kubernetes takes only strings, and people write true and 60 without quotes.
    return {key: v if isinstance(v, str) else json.dumps(v) for key, v in found.items()}


def _parse_list(text: str) -> dict[str, str] | None:
    """Parse ``key=value,key=value``.

    A cloud ignores ``internal=true other=1`` as one annotation and creates a public load balancer,
    so a value that may hold more than was meant is invalid. JSON can express any value.
    """
    found: dict[str, str] = {}
    pairs = [pair.strip() for pair in text.split(",") if pair.strip()]
    for number, pair in enumerate(pairs, start=1):
        key, equals, typed = (part.strip() for part in pair.partition("="))
        key, value = key.strip(QUOTES), typed.strip(QUOTES)
        # The comma was inside the quotes. The last quote of the whole text is stripped already.
        is_cut = number < len(pairs) and typed and typed[0] in QUOTES and typed[-1] not in QUOTES
        is_one_word = re.fullmatch(rf"(?!=)[^\s;\\{QUOTES}]*|\{{[^\s;]*\}}", value)
        if not equals or is_cut or not is_one_word or found.setdefault(key, value) != value:
            return None
    return found or None


def chosen_type(accepted: Mapping[str, str]) -> str:
    """Return the type of Services that the operator asks for; empty: none."""
    return _TYPES[accepted.get("expose-external", "false")]


def chosen_annotations(accepted: Mapping[str, str]) -> Annotations:
    """Return the annotations that the options ask for on the load balancers."""

    def of(option: str) -> dict[str, str]:
        return json.loads(accepted.get(option) or "{}")

    found = {name: of(SHARED_ANNOTATIONS) | of(option) for name, option in ANNOTATIONS_OF.items()}
    return {name: annotations for name, annotations in found.items() if annotations}


@dataclass(frozen=True)
class ExposureRecord:
    """What the leader records for all units. The Services follow it, and never an option."""

    type: str = ""
    """Of the Services; empty: there are to be none."""
    is_closing: bool = False
    """There are to be none, and some may be left."""
    primary: tuple[str, ...] = ()
    """Addresses, each as ``HOST:PORT``."""
    replicas: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    """The hosts for certificates: those of the addresses, and some that they had before."""
    annotations: Annotations | None = field(default_factory=dict)
    """None: an earlier revision recorded load balancers, and took these from the options."""
    is_primary_only: bool = False
    needs_tls: bool = False
    """The Services have been open with TLS, which stays on until the leader clears this."""

    @property
    def may_be_open(self) -> bool:
        return bool(self.type) or self.is_closing

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> "ExposureRecord":
        found = json.loads(text or "{}")
        absent = None if found.get("type") == "LoadBalancer" else {}
        return cls(
            type=found.get("type", ""),
            is_closing=found.get("is_closing", False),
            primary=tuple(found.get("primary", ())),
            replicas=tuple(found.get("replicas", ())),
            names=tuple(found.get("names", ())),
            annotations=found.get("annotations", absent),
            is_primary_only=found.get("is_primary_only", False),
            needs_tls=found.get("needs_tls", False),
        )


@dataclass(frozen=True)
class ExternalServices:
    """What the pod agent of the leader is to keep; a part of ``cluster.json``."""

    id: str
    """The report repeats it."""
    type: str
    """Empty: delete them."""
    primary_annotations: Mapping[str, str]
    replicas_annotations: Mapping[str, str]
    is_primary_only: bool


@dataclass(frozen=True)
class ExternalReport:
    """The Services for clients outside, as the pod agent reports them."""

    id: str
    is_known: bool = True
    """False: Kubernetes did not list them, and only the error counts."""
    is_closed: bool = False
    """No Service of the charm leads outside."""
    primary: tuple[str, ...] = ()
    replicas: tuple[str, ...] = ()
    pending: str = ""
    """A Service that has no address yet."""
    needs_trust: bool = False
    """There is none for the primary, and the application may not create one."""
    error: str = ""
    is_refused: bool = False
    """Kubernetes has answered with the error, so it will not pass by itself."""


@dataclass(frozen=True)
class ExposureView:
    record: ExposureRecord = ExposureRecord()
    keepers: frozenset[str] = frozenset()
    """The hosts whose pod agents may create Services: the leader, and for a while former ones."""
    is_committed: bool = True
    """The record allowed Services when this hook began. If the hook fails, Juju drops its own."""
