# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Keys, requests, responses and secret labels of the ``valkey-client`` relation.

docs/reference/relations.md describes it.
"""

from collections.abc import Mapping

import constants as c
from core.acl_policy.acl import RELATION_USER_PREFIX
from core.values.base import Value

VERSION = "version"
"""In a request, the interface version (``v0`` or ``v1``); in a response, the server version."""
REQUESTS = "requests"
DATA = "data"
"""The databag key under which the charm echoes the requests that it has answered. The client's
library reads this key in interface v1."""
SERVED = "served"
"""A databag key for the charm's own bookkeeping. It stores the password version and the CAs last
published to the client, so that a new leader knows them."""

RESOURCE = "resource"
ALIASES = ("database", "subject", "topic", "index", "plugin-url", "prefix")
"""The keys that interface v0 accepts in place of ``resource``, in order of precedence."""
REQUEST_ID = "request-id"
SALT = "salt"
EXTERNAL = "external-node-connectivity"
PERMISSIONS = "entity-permissions"
CUSTOM_CREDENTIAL_KEYS = ("requested-entity-secret", "secret-requested-entity")
"""The request keys that a client sets to ask for a specific username or password."""

ENDPOINTS = "endpoints"
READ_ONLY = "read-only-endpoints"
SENTINELS = "sentinel-endpoints"
MODE = "mode"
USER = "secret-user"
TLS = "secret-tls"
SECRETS = {USER: "user", TLS: "tls"}
"""Maps each databag key that holds a secret ID to the word used in that secret's label."""
ADDRESS = "address"
"""A copy of ENDPOINTS in the TLS secret. Juju makes a new revision only for new content."""


class ClientRequest(Value):
    id: str
    """The request ID; empty in interface v0, which has a single request."""
    resource: str
    salt: str = ""
    alias: str = RESOURCE
    problem: str = ""
    """Why the request is rejected."""
    rules: str = ""
    """Custom ACL rules. If empty, the client gets full access to the keys under its key prefix."""
    is_external: bool = False
    """The client is outside the Kubernetes cluster."""


class Answer(Value):
    """The response to a request, without its secret IDs."""

    id: str
    """The request ID."""
    values: Mapping[str, str]
    version: int
    """The version of the password in the user secret."""
    authorities: str = ""
    """A digest of the CAs in the TLS secret; empty without TLS."""


class ValkeyClient(Value):
    id: int
    """The relation ID."""
    app: str
    requests: tuple[ClientRequest, ...] = ()
    problem: str = ""
    """The error if the client's requests are malformed, too many, or lack valid IDs."""
    answers: Mapping[str, Answer] = {}
    """The published responses, by request ID."""
    confirmed: Mapping[str, int] = {}
    """The password version that all client units use, by request ID."""

    @property
    def is_served(self) -> bool:
        return bool(self.answers)

    def has_port(self, port: int) -> bool:
        return any(each.values[ENDPOINTS].endswith(f":{port}") for each in self.answers.values())

    @property
    def user_prefix(self) -> str:
        return user_of(self.id, "").removesuffix("v0")

    def user(self, request_id: str) -> str:
        return user_of(self.id, request_id)


def user_of(relation_id: int, request_id: str) -> str:
    return f"{RELATION_USER_PREFIX}{relation_id}-{request_id or 'v0'}"


def label(relation_id: int, request_id: str, key: str) -> str:
    """Return a secret's label, in the format of the interface library."""
    middle = f"{request_id}." if request_id else ""
    return f"{c.VALKEY_RELATION}.{relation_id}.{middle}{SECRETS[key]}.secret"


def label_of(user: str, key: str) -> str:
    relation_id, _, request_id = user.removeprefix(RELATION_USER_PREFIX).partition("-")
    return label(int(relation_id), "" if request_id == "v0" else request_id, key)


def labels_of(user: str) -> list[str]:
    """Return the labels of the secrets for a user."""
    return [label_of(user, key) for key in SECRETS]
