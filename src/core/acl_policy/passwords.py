# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Encodes the credentials secret, and validates operator-supplied passwords."""

import json
import secrets
from collections.abc import Mapping

from msgspec.structs import asdict

import messages
from constants import REDIS
from core import migrations
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import TABLE, AnonymousAccess, CertificateSeeds, Credentials, User
from core.values.base import replace

# Keys of the credentials secret.
_CHOSEN, _CHOSEN_PREVIOUS, _CUSTOM_USERS = "chosen-users", "chosen-previous", "operator-users"
_STANDBY_PASSWORD = "follower-password"
_CERTIFICATE = "client-certificate"


def new_password() -> str:
    return secrets.token_hex(24)


def generate(kept: Mapping[str, str]) -> Credentials:
    """Generate the initial credentials, reusing the passwords in ``kept``.

    ``kept`` has the passwords inherited from the legacy charm, by their key in the secret.
    """
    return Credentials(
        passwords={user.name: kept.get(user.key) or new_password() for user in TABLE},
        seal=new_password(),
    )


def parse(stored: Mapping[str, str]) -> Credentials:
    """Parse the content of the credentials secret."""
    content = migrations.credentials(stored)
    relation_users = [
        User(
            name=row["name"],
            by=row["by"],
            # Regenerate the rules, since another revision may have written the secret.
            rights=acl.rules(acl.resource_of(row["rights"][REDIS])),
            since=row["since"],
            version=row["version"],
        )
        for row in json.loads(content.get("users", "[]"))
    ]
    for row in json.loads(content.get(_CHOSEN, "[]")):
        user = acl_rules.request_user(row["name"], row["resource"], row["rules"], row["version"])
        relation_users.append(replace(user, since=row["since"]))
    operator_users = [
        acl_rules.custom_user(row["name"], row["digests"], row["rules"], row.get("short", False))
        for row in json.loads(content.get(_CUSTOM_USERS, "[]"))
    ]
    anonymous = None
    if "entrance" in content:
        row = json.loads(content["entrance"])
        anonymous = AnonymousAccess(acl.REDIS_CLIENT_RULES if row["rights"] else "", row["since"])
    users = (*TABLE, *relation_users)
    names = {user.rotation_key: user.name for user in users}

    def others(key: str) -> dict[str, str]:
        return {names[n]: text for n, text in json.loads(content.get(key, "{}")).items()}

    return Credentials(
        passwords={user.name: content[user.key] for user in users},
        seal=content["seal"],
        serial=int(content.get("serial", "1")),
        next=others("next"),
        previous=others("previous") | others(_CHOSEN_PREVIOUS),
        relation_users=tuple(relation_users),
        operator_users=tuple(operator_users),
        anonymous=anonymous,
        standby_password=content.get(_STANDBY_PASSWORD, ""),
        certificate=CertificateSeeds(**json.loads(content.get(_CERTIFICATE, "{}"))),
    )


def content(credentials: Credentials) -> dict[str, str]:
    """Return the content of the secret: the inverse of ``parse``."""
    keys = {user.name: user.rotation_key for user in credentials.users}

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
            {"name": u.name, "since": u.since, "version": u.version} | asdict(u.chosen)
            for u in credentials.relation_users
            if u.chosen
        ]
        found[_CHOSEN] = json.dumps(rows, sort_keys=True)
        found[_CHOSEN_PREVIOUS] = others({name: text for name, text in previous if name in chosen})
    if credentials.operator_users:
        rows = [
            {"name": u.name, "digests": u.digests, "rules": u.rules}
            | ({"short": True} if u.has_short_password else {})
            for u in credentials.operator_users
        ]
        found[_CUSTOM_USERS] = json.dumps(rows, sort_keys=True)
    if credentials.anonymous:
        found["entrance"] = json.dumps(asdict(credentials.anonymous))
    if credentials.standby_password:
        found[_STANDBY_PASSWORD] = credentials.standby_password
    if credentials.certificate != CertificateSeeds():
        found[_CERTIFICATE] = json.dumps(asdict(credentials.certificate))
    return found


# Passwords from the ``system-users`` option


def problem(chosen: Mapping[str, str]) -> str | None:
    """Return a validation error that reveals no password, or None if all are valid."""
    for user, password in sorted(chosen.items()):
        if user not in acl.NAMES:
            return messages.CHOSEN_NO_USER.format(user=user, users=", ".join(acl.NAMES))
        if not password:
            return messages.CHOSEN_EMPTY.format(user=user)
        least = acl.MIN_CLIENT_LENGTH if user in acl.ADMINS.values() else acl.MIN_LENGTH
        if len(password) < least:
            return messages.CHOSEN_SHORT.format(user=user, least=least)
        if len(password) > acl.MAX_LENGTH:
            return messages.CHOSEN_LONG.format(user=user, most=acl.MAX_LENGTH)
        if not acl.PASSWORD_FORM.fullmatch(password):
            return messages.CHOSEN_CHARACTERS.format(user=user)
    return None


def sealed(chosen: Mapping[str, str], seal: str) -> dict[str, str]:
    """Make the passwords for unit-to-unit connections unique to this application.

    Each such password is replaced by its HMAC, with ``seal`` as the key. Other passwords are
    returned unchanged.

    When Kubernetes reuses a pod's IP address, a unit may connect to another application by
    mistake. The HMAC makes that login fail even if both applications configure the same passwords.
    """
    return {
        user: acl.keyed_digest(seal, f"{user} {password}")
        if user in acl.INTER_UNIT_USERS
        else password
        for user, password in chosen.items()
    }
