# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The application's passwords: in its secret, and as the operator chose them."""

import dataclasses
import hashlib
import hmac
import json
import secrets
from collections.abc import Mapping

import messages
from constants import OPERATOR_SECRET_KEY, REDIS
from core import acl, rights
from core.acl import LONGEST, PASSWORD_FORM, SHORTEST, TABLE, AnonymousAccess, Credentials, User

# The secret of the application
#
# Users with chosen rights have keys of their own. A revision that does not know these keys leaves
# such users out; from ``users`` it would give them all rights within their prefix.

_CHOSEN, _CHOSEN_PREVIOUS, _OF_OPERATOR = "chosen-users", "chosen-previous", "operator-users"
_FOLLOWER = "follower-password"


def new_password() -> str:
    return secrets.token_hex(24)


def generate(kept: Mapping[str, str]) -> Credentials:
    """Return the first passwords. ``kept`` has those of revision 41, by their secret keys."""
    return Credentials(
        passwords={user.name: kept.get(user.key) or new_password() for user in TABLE},
        seal=new_password(),
    )


def parse(content: Mapping[str, str]) -> Credentials:
    """Return the passwords in a secret, which an older revision may have written.

    The oldest have neither a serial nor a seal; the charm's own password was used as one. Where a
    user has no password yet, it follows from the seal, so that all units derive the same one.
    """
    relation_users = [
        User(
            name=row["name"],
            by=row["by"],
            # As this revision gives them, whichever wrote the secret.
            rights=acl.rules(acl.resource_of(row["rights"][REDIS])),
            since=row["since"],
            version=row["version"],
        )
        for row in json.loads(content.get("users", "[]"))
    ]
    for row in json.loads(content.get(_CHOSEN, "[]")):
        user = rights.of_request(row["name"], row["resource"], row["rules"], row["version"])
        relation_users.append(dataclasses.replace(user, since=row["since"]))
    operator_users = [
        rights.of_operator(row["name"], row["digests"], row["rules"])
        for row in json.loads(content.get(_OF_OPERATOR, "[]"))
    ]
    anonymous = None
    if "entrance" in content:
        row = json.loads(content["entrance"])
        anonymous = AnonymousAccess(acl.ON_REDIS if row["rights"] else "", row["since"])
    users = (*TABLE, *relation_users)
    names = {user.in_states: user.name for user in users}
    seal = content.get("seal", content[OPERATOR_SECRET_KEY])

    def others(key: str) -> dict[str, str]:
        return {names[n]: text for n, text in json.loads(content.get(key, "{}")).items()}

    return Credentials(
        passwords={user.name: content.get(user.key) or _keyed(seal, user.key) for user in users},
        seal=seal,
        serial=int(content.get("serial", "1")),
        next=others("next"),
        previous=others("previous") | others(_CHOSEN_PREVIOUS),
        relation_users=tuple(relation_users),
        operator_users=tuple(operator_users),
        anonymous=anonymous,
        follower_password=content.get(_FOLLOWER, ""),
    )


def content(credentials: Credentials) -> dict[str, str]:
    """Return the content of the secret: the inverse of ``parse``."""
    keys = {user.name: user.in_states for user in credentials.users}

    def others(passwords: Mapping[str, str]) -> str:
        return json.dumps({keys[n]: text for n, text in passwords.items()}, sort_keys=True)

    ordinary = [user for user in credentials.relation_users if not user.chosen]
    chosen = {user.name for user in credentials.relation_users if user.chosen}
    previous = credentials.previous.items()
    found = {user.key: credentials[user.name] for user in credentials.users}
    found |= {
        "seal": credentials.seal,
        "serial": str(credentials.serial),
        "next": others(credentials.next),
        "previous": others({name: text for name, text in previous if name not in chosen}),
    }
    if ordinary:
        names = ("name", "by", "rights", "since", "version")
        rows = [{name: getattr(u, name) for name in names} for u in ordinary]
        found["users"] = json.dumps(rows, sort_keys=True)
    if chosen:
        rows = [
            {"name": u.name, "since": u.since, "version": u.version} | dataclasses.asdict(u.chosen)
            for u in credentials.relation_users
            if u.chosen
        ]
        found[_CHOSEN] = json.dumps(rows, sort_keys=True)
        found[_CHOSEN_PREVIOUS] = others({name: text for name, text in previous if name in chosen})
    if credentials.operator_users:
        names = ("name", "digests", "rules")
        rows = [{name: getattr(u, name) for name in names} for u in credentials.operator_users]
        found[_OF_OPERATOR] = json.dumps(rows, sort_keys=True)
    if credentials.anonymous:
        found["entrance"] = json.dumps(dataclasses.asdict(credentials.anonymous))
    if credentials.follower_password:
        found[_FOLLOWER] = credentials.follower_password
    return found


def _keyed(seal: str, text: str) -> str:
    """Return a password that only the application with this seal can derive from the text."""
    return hmac.new(seal.encode(), text.encode(), hashlib.sha256).hexdigest()


# The passwords that the operator chose (option ``system-users``), by user


def problem(chosen: Mapping[str, str]) -> str | None:
    """Return what is wrong with these passwords, without showing one; None: nothing."""
    for user, password in sorted(chosen.items()):
        if user not in acl.NAMES:
            return messages.CHOSEN_NO_USER.format(user=user, users=", ".join(acl.NAMES))
        if not password:
            return messages.CHOSEN_EMPTY.format(user=user)
        if len(password) < SHORTEST:
            return messages.CHOSEN_SHORT.format(user=user, least=SHORTEST)
        if len(password) > LONGEST:
            return messages.CHOSEN_LONG.format(user=user, most=LONGEST)
        if not PASSWORD_FORM.fullmatch(password):
            return messages.CHOSEN_CHARACTERS.format(user=user)
    return None


def sealed(chosen: Mapping[str, str], seal: str) -> dict[str, str]:
    """Return the passwords to set; those for logins between units are combined with the seal.

    Units connect to each other by address, and Kubernetes may give the address of a pod to one of
    another application, whose operator chose the same passwords.
    """
    return {
        user: _keyed(seal, f"{user} {password}") if user in acl.BETWEEN_UNITS else password
        for user, password in chosen.items()
    }
