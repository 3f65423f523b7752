# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Access from outside the cluster, as values: the options, the leader's record, the report."""

import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass

_TYPES = {"false": "", "nodeport": "NodePort", "loadbalancer": "LoadBalancer"}
"""By value of the option: the type of the Services."""
MOST_ANNOTATION_CHARACTERS = 8000
_KEY = r"(?:[a-z0-9][a-z0-9.-]{0,252}(?<![.-])/)?[a-z0-9][\w.-]{0,62}(?<![_.-])"
"""Of an annotation, by the rules of Kubernetes."""


def parse_type(text: str) -> str | None:
    """Return the value of ``expose-external``; None: it is wrong."""
    word = re.sub("[ _-]", "", text.lower())
    if word in ("", "none"):
        return "false"
    return word if word in _TYPES else None


def parse_annotations(text: str) -> str | None:
    """Return ``loadbalancer-extra-annotations`` as a JSON object of texts; None: it is wrong."""
    if not text:
        return ""
    if len(text) > MOST_ANNOTATION_CHARACTERS:
        return None
    try:
        found = json.loads(text)
    except (ValueError, RecursionError):
        return None
    if not isinstance(found, dict):
        return None
    annotations = {}
    for key, value in found.items():
        if not re.fullmatch(_KEY, key, re.ASCII | re.IGNORECASE):
            return None
        if not isinstance(value, str | int | float):
            return None
        # Kubernetes takes only texts, and people write true and 60 without quotes.
        annotations[key] = value if isinstance(value, str) else json.dumps(value)
    # The recorded value is checked again, and may be longer than the typed one.
    recorded = json.dumps(annotations, sort_keys=True, separators=(",", ":"))
    return recorded if len(recorded) <= MOST_ANNOTATION_CHARACTERS else None


def chosen_type(accepted: Mapping[str, str]) -> str:
    """Return the type of Services that the operator asks for; empty: none."""
    return _TYPES[accepted.get("expose-external", "false")]


def chosen_annotations(accepted: Mapping[str, str]) -> dict[str, str]:
    return json.loads(accepted.get("loadbalancer-extra-annotations") or "{}")


@dataclass(frozen=True)
class ExposureRecord:
    """What the leader records for all units."""

    type: str = ""
    """Of the Services; empty: there are to be none."""
    is_closing: bool = False
    """There are to be none, and some may be left."""
    primary: tuple[str, ...] = ()
    """Addresses, each as ``HOST:PORT``."""
    replicas: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    """The hosts for certificates: those of the addresses, and some that they had before."""

    @property
    def may_be_open(self) -> bool:
        return bool(self.type) or self.is_closing

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> "ExposureRecord":
        found = json.loads(text or "{}")
        return cls(
            type=found.get("type", ""),
            is_closing=found.get("is_closing", False),
            primary=tuple(found.get("primary", ())),
            replicas=tuple(found.get("replicas", ())),
            names=tuple(found.get("names", ())),
        )


@dataclass(frozen=True)
class ExternalServices:
    """What the pod agent of the leader is to keep; a part of ``cluster.json``."""

    id: str
    """The report repeats it."""
    type: str
    """Empty: delete them."""
    annotations: Mapping[str, str]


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
