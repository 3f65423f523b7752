# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads and writes the databags of the relation ``valkey-client``.

Invalid remote data must never fail a hook.
"""

import hashlib
import json
import re
from collections.abc import Mapping

import ops

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.values.valkey_interface import (
    ALIASES,
    CUSTOM_CREDENTIAL_KEYS,
    DATA,
    ENDPOINTS,
    EXTERNAL,
    MODE,
    PERMISSIONS,
    READ_ONLY,
    REQUEST_ID,
    REQUESTS,
    RESOURCE,
    SALT,
    SECRETS,
    SENTINELS,
    SERVED,
    TLS,
    USER,
    VERSION,
    Answer,
    ClientRequest,
    ValkeyClient,
)

_REQUEST_KEYS = (RESOURCE, REQUEST_ID, SALT)
_KEYS = (*_REQUEST_KEYS, ENDPOINTS, READ_ONLY, USER, TLS, VERSION, SENTINELS, MODE)
"""The keys of a response, in the order in which the interface library writes them.

Using the same order avoids changing the JSON in a databag that the library wrote.
"""

MAX_REQUESTS = 32
"""The maximum number of requests per relation.

Each request creates an ACL user, and the credentials of all users must fit into one Juju secret.
"""
_PREFIX = re.compile(r"[A-Za-z0-9_.:/@-]{1,128}\*?|\*")
"""A valid key prefix. Except for a trailing ``*``, it has no special ACL pattern characters."""
_ID = re.compile(r"[A-Za-z0-9_-]{1,64}")
"""A valid request ID. The ID becomes part of user names and secret labels."""


def parse_requests(bag: Mapping[str, str]) -> tuple[tuple[ClientRequest, ...], str]:
    """Return the requests that have a valid ID, and an error message if any were skipped."""
    version = bag.get(VERSION, "v0")
    if version == "v0":
        alias = next((key for key in (*ALIASES, RESOURCE) if bag.get(key)), None)
        if alias is None:
            return (), ""
        return (_request("", {**bag, RESOURCE: bag[alias]}, alias),), ""
    if version != "v1":
        return (), messages.WHY_BAD_VERSION
    entries = _from_json(bag.get(REQUESTS, "[]"))
    if not isinstance(entries, list) or not all(isinstance(each, dict) for each in entries):
        return (), messages.WHY_NOT_A_LIST
    requests: dict[str, ClientRequest] = {}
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


def _from_json(text: str) -> object:
    """Parse JSON; return None if it is invalid or could not be written back to a databag."""
    try:
        value = json.loads(text)
        json.dumps(value, ensure_ascii=False).encode()
    except ValueError, RecursionError:
        return None
    return value


def _request(request_id: str, entry: Mapping[str, object], alias: str = RESOURCE) -> ClientRequest:
    names = (RESOURCE, *ALIASES)
    resource = next((entry[key] for key in names if entry.get(key) is not None), None)
    named_salt = entry.get(SALT) or ""
    salt = named_salt if isinstance(named_salt, str) else ""
    problem = ""
    if not isinstance(resource, str) or not _PREFIX.fullmatch(resource):
        resource, problem = "", messages.WHY_BAD_PREFIX
    elif salt != named_salt:
        problem = messages.WHY_BAD_ID
    elif any(entry.get(key) for key in CUSTOM_CREDENTIAL_KEYS):
        problem = messages.WHY_OWN_NAME
    try:
        rules = _rules(entry.get(PERMISSIONS) or [], acl.prefix(resource))
    except acl_rules.RulesError as e:
        rules, problem = acl_rules.NOTHING, problem or str(e)
    # Version 1 of the interface sends this flag as a boolean; version 0 sends a string.
    is_external = str(entry.get(EXTERNAL)).lower() == "true"
    return ClientRequest(request_id, resource, salt, alias, problem, rules, is_external)


def _rules(permissions: object, prefix: str) -> str:
    """Convert ``entity-permissions`` to ACL rules. Interface v0 sends it as a JSON string."""
    entries = _from_json(permissions) if isinstance(permissions, str) else permissions
    if not isinstance(entries, list):
        raise acl_rules.RulesError(messages.WHY_BAD_PERMISSIONS)
    if not entries:
        return ""
    # Wrap every entry after the first in parentheses, which makes it an ACL selector. Each
    # entry's commands then apply only to that entry's keys.
    first, *others = map(_privileges, entries)
    return acl_rules.parse(" ".join([first, *(f"({each})" for each in others)]), prefix)


def _privileges(entry: object) -> str:
    if isinstance(entry, dict):
        kind = entry.get("resource_type", entry.get("resource-type"))
        words = entry.get("privileges")
        is_text = isinstance(words, list) and all(isinstance(each, str) for each in words)
        if str(kind).lower() == "acl" and words and is_text:
            return " ".join(words)
    raise acl_rules.RulesError(messages.WHY_BAD_PERMISSIONS)


def _request_id(entry: Mapping[str, object]) -> str | None:
    named = entry.get(REQUEST_ID)
    if named is None and isinstance(entry.get(SALT), str):
        # Derive the ID in the same way as the interface library.
        text = f"{entry.get(RESOURCE, '')}:{entry[SALT]}"
        return hashlib.sha256(text.encode()).hexdigest()[:16]
    return named if isinstance(named, str) and _ID.fullmatch(named) else None


def _entries(bag: Mapping[str, str]) -> dict[str, Mapping[str, str]]:
    """Return the published responses, including their secret IDs, by request ID."""
    if REQUESTS in bag:
        return {each[REQUEST_ID]: each for each in json.loads(bag[REQUESTS])}
    return {"": bag} if bag.get(SERVED, "{}") != "{}" else {}


def read(relation: ops.Relation, app: ops.Application) -> ValkeyClient:
    """Read a client's requests and the published responses. Leader only."""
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


def confirm_password(model: ops.Model, event: ops.SecretRemoveEvent) -> bool:
    """Record that a client has read its new password; return whether the databag changed.

    Juju sends secret-remove once the client no longer tracks the previous secret revision.
    """
    form = rf"{c.VALKEY_RELATION}\.(\d+)\.(?:(.+)\.)?{SECRETS[USER]}\.secret"
    found = re.fullmatch(form, event.secret.label or "")
    try:
        if not found or event.revision != event.secret.get_info().revision - 1:
            return False
    except ops.SecretNotFoundError:
        # The secret is already removed, or this unit is no longer the leader.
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
    """Replace the content of the application databag with ``answers``.

    ``secrets`` maps (request ID, databag key) to the ID of each new Juju secret.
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
            DATA: json.dumps(
                {i: _ordered(i, entry, _REQUEST_KEYS) for i, entry in entries.items()}
            ),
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
