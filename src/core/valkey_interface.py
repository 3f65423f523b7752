# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relation ``valkey-client``: its keys, requests and answers as values, and its names.

docs/reference/valkey-client.md describes it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

import constants as c
from core.acl import RELATION_USER_PREFIX

VERSION = "version"
"""Of the interface: ``v0`` (one request, flat) or ``v1`` (a list). In an answer: of the server."""
REQUESTS = "requests"
DATA = "data"
"""In v1 the requests as they are answered, where the library of the other side looks them up."""
SERVED = "served"
"""Our own key, for later leaders: what the secrets of each answer hold."""

RESOURCE = "resource"
ALIASES = ("database", "subject", "topic", "index", "plugin-url", "prefix")
"""What v0 calls the resource; the first one present counts."""
REQUEST_ID = "request-id"
SALT = "salt"
EXTERNAL = "external-node-connectivity"
PERMISSIONS = "entity-permissions"
OWN_NAME = ("requested-entity-secret", "secret-requested-entity")
"""With one of these a request chooses the name or the password of its user."""

ENDPOINTS = "endpoints"
READ_ONLY = "read-only-endpoints"
SENTINELS = "sentinel-endpoints"
MODE = "mode"
USER = "secret-user"
TLS = "secret-tls"
SECRETS = {USER: "user", TLS: "tls"}
"""By the key with the ID of a secret: its name in the label."""


@dataclass(frozen=True)
class Request:
    id: str
    """Empty in v0, where there is only one."""
    resource: str
    salt: str = ""
    alias: str = RESOURCE
    problem: str = ""
    """Why it is not served."""
    rules: str = ""
    """Its chosen rights; empty: all within its prefix."""
    is_external: bool = False
    """Its client is outside the cluster."""


@dataclass(frozen=True)
class Answer:
    """The answer to a request, without the IDs of its secrets."""

    id: str
    """Of the request."""
    values: Mapping[str, str] = field(hash=False)
    version: int
    """Of the password in the secret with the user."""
    authorities: str = ""
    """Digest of those in the secret for TLS; empty: no TLS."""


@dataclass(frozen=True)
class ValkeyClient:
    id: int
    """Of the relation."""
    app: str
    requests: tuple[Request, ...] = ()
    problem: str = ""
    """Why some of its requests cannot be identified."""
    answers: Mapping[str, Answer] = field(default_factory=dict)
    """The published ones, by the ID of the request."""
    confirmed: Mapping[str, int] = field(default_factory=dict)
    """By the ID of the request: the version of its password that is the only one in use."""

    @property
    def user_prefix(self) -> str:
        return user_of(self.id, "").removesuffix("v0")

    def user(self, request_id: str) -> str:
        return user_of(self.id, request_id)


def user_of(relation_id: int, request_id: str) -> str:
    return f"{RELATION_USER_PREFIX}{relation_id}-{request_id or 'v0'}"


def label(relation_id: int, request_id: str, key: str) -> str:
    """Return the label of a secret; the library of the interface makes the same."""
    middle = f"{request_id}." if request_id else ""
    return f"{c.VALKEY_RELATION}.{relation_id}.{middle}{SECRETS[key]}.secret"


def labels_of(user: str) -> list[str]:
    """Return the labels of the secrets for a user."""
    relation_id, _, request_id = user.removeprefix(RELATION_USER_PREFIX).partition("-")
    request_id = "" if request_id == "v0" else request_id
    return [label(int(relation_id), request_id, key) for key in SECRETS]
