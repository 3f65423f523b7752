# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The databags and secrets of the relation ``valkey-client``: docs/reference/valkey-client.md.

No hook may fail over what the other side writes.
"""

import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import ops

import constants as c
import messages
from acl import RELATION_USER_PREFIX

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
ENTITIES = (
    "entity-type",
    "entity-permissions",
    "requested-entity-secret",
    "secret-requested-entity",
)
"""With one of these a request asks for more than a user."""

ENDPOINTS = "endpoints"
READ_ONLY = "read-only-endpoints"
SENTINELS = "sentinel-endpoints"
MODE = "mode"
USER = "secret-user"
TLS = "secret-tls"
SECRETS = {USER: "user", TLS: "tls"}
"""By the key with the ID of a secret: its name in the label."""

_ASKED = (RESOURCE, REQUEST_ID, SALT)
_KEYS = (*_ASKED, ENDPOINTS, READ_ONLY, USER, TLS, VERSION, SENTINELS, MODE)
"""In the order of the library, so that a databag that it wrote does not change."""

MAX_REQUESTS = 32
"""Per relation, since one secret has all users."""
_PREFIX = re.compile(r"[A-Za-z0-9_.:/@-]{1,128}\*?|\*")
"""Other characters would have a meaning in an ACL."""
_ID = re.compile(r"[A-Za-z0-9_-]{1,64}")
"""Part of a user's name and of labels."""


@dataclass(frozen=True)
class Request:
    id: str
    """Empty in v0, where there is only one."""
    resource: str
    salt: str = ""
    alias: str = RESOURCE
    problem: str = ""
    """Why it is not served."""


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


def parse_requests(bag: Mapping[str, str]) -> tuple[tuple[Request, ...], str]:
    """Return the requests, and why some are left out."""
    version = bag.get(VERSION, "v0")
    if version == "v0":
        alias = next((key for key in (*ALIASES, RESOURCE) if bag.get(key)), None)
        if alias is None:
            return (), ""
        return (_request("", {**bag, RESOURCE: bag[alias]}, alias),), ""
    if version != "v1":
        return (), messages.WHY_BAD_VERSION
    try:
        entries = json.loads(bag.get(REQUESTS, "[]"))
    except ValueError:
        entries = None
    if not isinstance(entries, list) or not all(isinstance(each, dict) for each in entries):
        return (), messages.WHY_NOT_A_LIST
    requests: dict[str, Request] = {}
    problem = ""
    for entry in entries:
        request_id = _request_id(entry)
        if request_id is None or request_id in requests:
            problem = messages.WHY_BAD_ID
        elif len(requests) == MAX_REQUESTS:
            problem = messages.WHY_TOO_MANY.format(most=MAX_REQUESTS)
        else:
            requests[request_id] = _request(request_id, entry)
    return tuple(requests.values()), problem


def _request(request_id: str, entry: Mapping[str, Any], alias: str = RESOURCE) -> Request:
    names = (RESOURCE, *ALIASES)
    resource = next((entry[key] for key in names if entry.get(key) is not None), None)
    salt = entry.get(SALT) or ""
    problem = ""
    if not isinstance(resource, str) or not _PREFIX.fullmatch(resource):
        resource, problem = "", messages.WHY_BAD_PREFIX
    elif not isinstance(salt, str):
        salt, problem = "", messages.WHY_BAD_ID
    elif any(entry.get(key) for key in ENTITIES):
        problem = messages.WHY_ENTITY
    return Request(request_id, resource, salt, alias, problem)


def _request_id(entry: Mapping[str, Any]) -> str | None:
    given = entry.get(REQUEST_ID)
    if given is None and isinstance(entry.get(SALT), str):
        # As the library of the interface does.
        text = f"{entry.get(RESOURCE, '')}:{entry[SALT]}"
        return hashlib.sha256(text.encode()).hexdigest()[:16]
    return given if isinstance(given, str) and _ID.fullmatch(given) else None


def _entries(bag: Mapping[str, str]) -> dict[str, Mapping[str, str]]:
    """Return the published answers with the IDs of their secrets, by request."""
    if REQUESTS in bag:
        return {each[REQUEST_ID]: each for each in json.loads(bag[REQUESTS])}
    return {"": bag} if bag.get(SERVED, "{}") != "{}" else {}


def read(relation: ops.Relation, app: ops.Application) -> ValkeyClient:
    """Return what the databags hold. Leader only."""
    bag = relation.data[app]
    served = json.loads(bag.get(SERVED, "{}"))
    answers = {}
    for request_id, entry in _entries(bag).items():
        keys = {*_KEYS, *ALIASES} - {REQUEST_ID, USER, TLS}
        values = {key: entry[key] for key in keys if key in entry}
        version, authorities = served[request_id]["user"], served[request_id]["tls"]
        answers[request_id] = Answer(request_id, values, version, authorities)
    requests, problem = parse_requests(relation.data[relation.app])
    confirmed = {request_id: each["taken"] for request_id, each in served.items()}
    return ValkeyClient(relation.id, relation.app.name, requests, problem, answers, confirmed)


def label(relation_id: int, request_id: str, key: str) -> str:
    """Return the label of a secret; the library of the interface makes the same."""
    middle = f"{request_id}." if request_id else ""
    return f"{c.VALKEY_RELATION}.{relation_id}.{middle}{SECRETS[key]}.secret"


def labels_of(user: str) -> list[str]:
    """Return the labels of the secrets for a user."""
    relation_id, _, request_id = user.removeprefix(RELATION_USER_PREFIX).partition("-")
    request_id = "" if request_id == "v0" else request_id
    return [label(int(relation_id), request_id, key) for key in SECRETS]


def confirm_password(model: ops.Model, event: ops.SecretRemoveEvent) -> bool:
    """Record if a client has only its latest password now; return whether that is new."""
    form = rf"{c.VALKEY_RELATION}\.(\d+)\.(?:(.+)\.)?{SECRETS[USER]}\.secret"
    found = re.fullmatch(form, event.secret.label or "")
    try:
        if not found or event.revision != event.secret.get_info().revision - 1:
            return False
    except ops.SecretNotFoundError:
        # It is gone, or this unit is no longer the leader.
        return False
    bags = {each.id: each.data[model.app] for each in model.relations[c.VALKEY_RELATION]}
    data = bags.get(int(found[1]), {})
    served = json.loads(data.get(SERVED, "{}"))
    entry = served.get(found[2] or "")
    if not entry or entry["taken"] == entry["user"]:
        return False
    entry["taken"] = entry["user"]
    data[SERVED] = json.dumps(served, sort_keys=True)
    return True


def reply(
    relation: ops.Relation,
    app: ops.Application,
    answers: tuple[Answer, ...],
    secrets: Mapping[tuple[str, str], str],
) -> None:
    """Publish the answers to all requests, and remove all else.

    ``secrets`` has the IDs of the new secrets, by request and key.
    """
    data = relation.data[app]
    before, served = _entries(data), json.loads(data.get(SERVED, "{}"))
    entries: dict[str, dict[str, str]] = {}
    for answer in answers:
        old = before.get(answer.id, {})
        ids = {key: secrets.get((answer.id, key)) or old[key] for key in SECRETS}
        entries[answer.id] = {**answer.values, **ids}
    wanted: dict[str, str] = {}
    if "" in entries:
        wanted = entries[""]
    elif entries or REQUESTS in data:
        wanted = {
            VERSION: "v1",
            REQUESTS: json.dumps([_ordered(i, entry, _KEYS) for i, entry in entries.items()]),
            DATA: json.dumps({i: _ordered(i, entry, _ASKED) for i, entry in entries.items()}),
        }
    if answers:
        notes = {
            each.id: {
                "user": each.version,
                "tls": each.authorities,
                "taken": served.get(each.id, {}).get("taken", 0),
            }
            for each in answers
        }
        wanted[SERVED] = json.dumps(notes, sort_keys=True)
    for key in data.keys() - wanted.keys():
        del data[key]
    data.update(wanted)


def _ordered(request_id: str, entry: Mapping[str, str], keys: tuple[str, ...]) -> dict[str, str]:
    entry = {**entry, REQUEST_ID: request_id}
    return {key: entry[key] for key in keys if key in entry}
