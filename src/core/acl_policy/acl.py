# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The users of Redis and Sentinel, their ACL rules and their passwords.

``TABLE`` lists the system users; relation users are stored in the credentials secret. ACL files,
password rotation and actions are derived from both. See docs/reference/relations.md.
"""

import hashlib
import hmac
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping

import constants as c
from core.acl_policy import commands
from core.values.base import Hidden, Value, replace

_ALL = "~* &* +@all"
RELATION_USER_PREFIX = "relation-"
"""The name prefix reserved for relation users."""
NO_PASSWORD = "nopass"
"""Stands in for the password hash of a user that needs no password."""
MIN_LENGTH, MAX_LENGTH = 12, 512
"""Length limits of an operator-supplied password."""
MIN_CLIENT_LENGTH = 8
"""The minimum for users that clients log in as, so that a migration can keep a password."""
PASSWORD_FORM = re.compile(r"[!#-&(-\[\]-~]+")
"""Printable ASCII that needs no quoting in Redis configuration files."""
_MARK = "0" * 32
"""Prefix of the dummy password hashes with which the charm tags ACL users; see ``_marked``."""
FITTED = "0" * 63 + "1"
"""A dummy password hash that marks a user's rules as adapted to the loaded modules."""


class CustomRules(Value):
    """Custom ACL rules that a client requested through ``entity-permissions``."""

    resource: str
    rules: str


class User(Value):
    name: str
    by: str
    rights: Mapping[str, str]
    """ACL rules without passwords, by node kind (Redis or Sentinel)."""
    acl_name: str = ""
    """The user's name in the ACL, if it differs from ``name``. For example, the administrator's
    ACL name is ``default`` on both Redis and Sentinel."""
    secret_key: str = ""
    """The key of the password in the credentials secret, if not ``NAME-password``."""
    state_key: str = ""
    """During a password rotation, the credentials secret stores the user's next and previous
    passwords under this key. Defaults to ``name``."""
    login: tuple[str, str] | None = None
    """Which server logs in as this user, and which setting contains the password. For example,
    ``("redis", "masterauth")``. None if neither Redis nor Sentinel logs in as this user."""
    since: int = 0
    """The version of the credentials secret that introduced this user's current password. Set only
    for relation users."""
    version: int = 1
    """For a relation user, the version number of its password. A client publishes this number to
    confirm that it has switched to the password."""
    chosen: CustomRules | None = None
    """The custom ACL rules of a relation user. If None, the user gets full access to the keys
    under its prefix."""

    def serves(self, resource: str) -> bool:
        """Whether this user's key prefix matches ``resource``, a pattern such as ``shop:*``."""
        own = self.chosen.resource if self.chosen else resource_of(self.rights[c.REDIS])
        return prefix(own) == prefix(resource)

    @property
    def listed(self) -> str:
        return self.acl_name or self.name

    @property
    def key(self) -> str:
        key = self.secret_key or f"{self.name}-password"
        is_valid = re.fullmatch("[a-z](-?[a-z0-9]){2,}", key)  # Juju's syntax for secret keys.
        return key if is_valid else f"user-{digest(self.name)}-password"

    @property
    def rotation_key(self) -> str:
        return self.state_key or self.name


class CustomUser(Value):
    """A user defined in the ``users`` option."""

    name: str
    digests: Hidden[tuple[str, ...]]
    rules: str
    """The rules as configured, before the charm adds its restrictions."""
    rights: Mapping[str, str]
    has_short_password: bool = False
    """A password is shorter than ``MIN_LENGTH``. One that was given as a hash does not count."""


ADMIN = "default"
ADMIN_ALIAS = "admin"
"""The Redis administrator is renamed to this when anonymous clients get the ``default`` user."""
SENTINEL_ADMIN = "sentinel-default"

TABLE = (
    User(
        ADMIN,
        by="people: the administrator of Redis",
        rights={c.REDIS: _ALL},
        secret_key="redis-password",
        state_key="admin",
    ),
    User(
        SENTINEL_ADMIN,
        by="people: the administrator of Sentinel",
        rights={c.SENTINEL: _ALL},
        acl_name="default",
        secret_key="sentinel-password",
        state_key="sentinel_admin",
    ),
    User(
        c.OPERATOR_USER,
        by="the charm and the pod agent",
        rights={c.REDIS: _ALL, c.SENTINEL: _ALL},
        secret_key=c.OPERATOR_SECRET_KEY,
    ),
    User(
        c.REPLICATION_USER,
        by="a replica, to copy its primary",
        rights={c.REDIS: "resetchannels -@all +psync +replconf +ping"},
        login=(c.REDIS, "masterauth"),
    ),
    User(
        c.SENTINEL_USER,
        by="a Sentinel, to watch, promote and demote",
        rights={
            c.REDIS: "resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof "
            "+failover +ping +subscribe +config|rewrite +publish +info +client|setname "
            "+client|kill +script|kill"
        },
        secret_key="watcher-password",
        state_key="watcher",
        login=(c.SENTINEL, "auth-pass"),
    ),
    User(
        c.PEERS_USER,
        by="a Sentinel, to ask the others",
        rights={
            c.SENTINEL: "resetchannels &__sentinel__:hello -@all +ping +publish +auth "
            "+client|setname +sentinel|is-master-down-by-addr"
        },
        login=(c.SENTINEL, "sentinel-pass"),
    ),
    User(
        c.EXPORTER_USER,
        by="the exporter, to read metrics",
        rights={
            c.REDIS: "resetchannels -@all +ping +info +client|setname +latency|latest "
            "+latency|histogram +slowlog|len +cluster|info +command|count +dbsize",
            c.SENTINEL: "resetchannels -@all +ping +info +client|setname +sentinel|masters "
            "+sentinel|sentinels +sentinel|replicas +sentinel|slaves +sentinel|ckquorum",
        },
    ),
)
NAMES = tuple(user.name for user in TABLE)
INTER_UNIT_USERS = frozenset({c.OPERATOR_USER} | {user.name for user in TABLE if user.login})
"""The users with which one unit authenticates to another."""
ADMINS = {c.REDIS: ADMIN, c.SENTINEL: SENTINEL_ADMIN}
STANDBY_RULES = (
    f"resetchannels ~{c.PROBE_KEY} &{c.FENCE_CHANNEL} -@all +psync +replconf +ping +info "
    "+subscribe +del"
)


def is_relation_user(name: str) -> bool:
    return name.startswith(RELATION_USER_PREFIX)


def is_valkey_user(name: str) -> bool:
    """Whether a user belongs to a ``valkey-client`` request."""
    return is_relation_user(name) and "-" in name.removeprefix(RELATION_USER_PREFIX)


def logins(kind: str) -> dict[str, str]:
    """Map each password setting, such as ``masterauth``, to the user whose password it holds."""
    return {u.login[1]: u.name for u in TABLE if u.login and u.login[0] == kind}


def digest(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


def keyed_digest(seal: str, text: str) -> str:
    """Return the HMAC of ``text``, with ``seal`` as the key."""
    return hmac.new(seal.encode(), text.encode(), hashlib.sha256).hexdigest()


def passwords_in(rules: Iterable[str]) -> frozenset[str]:
    """Return the digests of the passwords in ACL rules, or ``NO_PASSWORD``."""
    return frozenset(r[1:] if r[0] == "#" else r for r in rules if r[0] == "#" or r == NO_PASSWORD)


class AclRule(Value):
    name: str
    digests: Hidden[tuple[str, ...]]
    """Hashes of the valid passwords, the current one first."""
    rights: str
    is_from_operator: bool = False
    """True if the rules come from the ``users`` option rather than from a related application."""

    def known_part(self, known: Collection[str]) -> AclRule:
        """Return the rule without the commands and categories that are not in ``known``."""
        return replace(self, rights=_without(self.rights, lambda word: is_unknown(word, known)))


def is_unknown(word: str, known: Collection[str]) -> bool:
    """Whether an ACL token names a command or category that is not in ``known``."""
    if re.fullmatch(r"\+select\|[0-9]+\)?", word):
        return commands.ONE_DATABASE not in known
    return word.startswith(("+", "-")) and word[1:].removesuffix(")") not in known


def _without(rights: str, is_unwanted: Callable[[str], bool]) -> str:
    """Remove the unwanted tokens from ACL rules, keeping selectors' closing parentheses."""
    words = rights.replace(")", " )").split()
    return " ".join(word for word in words if not is_unwanted(word)).replace(" )", ")")


def _marked(rule: AclRule) -> AclRule:
    """Tag an ACL user with a dummy password hash, derived from the user's permissions.

    The tag lets the charm recognise its own users in ``ACL LIST`` and see whether their
    permissions are up to date. Permissions cannot be compared directly, because Redis rewrites
    them. No known password matches the dummy hash.
    """
    return replace(rule, digests=(*rule.digests, _MARK + digest(rule.rights)[len(_MARK) :]))


def unmarked(digests: Iterable[str]) -> frozenset[str]:
    """Return the hashes of real passwords, without the charm's marker hashes."""
    return frozenset(each for each in digests if not each.startswith(_MARK))


def is_marked(digests: Iterable[str]) -> bool:
    """Whether the hashes include the marker of a user with custom rules."""
    return any(each.startswith(_MARK) for each in digests)


def _portable(rule: AclRule) -> AclRule:
    """Remove version-specific commands from a user's ACL rules, without widening its access."""
    if not is_marked(rule.digests):
        return rule
    rights = rule.known_part(commands.PORTABLE).rights
    if any(is_unknown(w, commands.PORTABLE) and w[0] == "-" for w in rule.rights.split()):
        # Removing the version-specific commands also removed a ``-command`` rule. A ``+@category``
        # rule might now allow that command, so remove all ``+`` rules too.
        rights = _without(rights, lambda word: word.startswith("+"))
    return _marked(replace(rule, digests=rule.digests[:-1], rights=rights))


class AnonymousAccess(Value):
    """Passwordless access to Redis through the ``default`` user."""

    rights: str
    """The ACL rules for anonymous clients; empty after anonymous access is disabled."""
    since: int
    """The version of the credentials secret that last enabled or disabled anonymous access."""


class CertificateSeeds(Value):
    """The random values from which the units derive their client certificate."""

    current: Hidden[str] = ""
    """Empty until the first replacement; ``Credentials.seal`` is the seed until then."""
    next: Hidden[str] = ""
    """A seed that becomes current once all nodes accept its certificate."""
    previous: Hidden[str] = ""
    """A seed whose certificate some node may still present."""

    @property
    def other(self) -> str:
        """The seed of the second certificate that nodes accept during a replacement."""
        return self.next or self.previous


class Credentials(Value):
    """One revision of the credentials secret. Password maps are keyed by user name."""

    passwords: Hidden[Mapping[str, str]]
    seal: Hidden[str] = ""
    """A random HMAC key that is unique to the application. It is never rotated, so the values
    derived from it stay the same when passwords change."""
    serial: int = 1
    next: Hidden[Mapping[str, str]] = {}
    """New passwords, which become current once all nodes accept them."""
    previous: Hidden[Mapping[str, str]] = {}
    """Old passwords that some node or client still uses."""
    relation_users: tuple[User, ...] = ()
    operator_users: tuple[CustomUser, ...] = ()
    anonymous: AnonymousAccess | None = None
    """The state of passwordless access; None if it has never been enabled."""
    standby_password: Hidden[str] = ""
    """The password that standby applications log in with; empty if no standby user exists."""
    certificate: CertificateSeeds = CertificateSeeds()

    def __getitem__(self, name: str) -> str:
        return self.passwords[name]

    @property
    def users(self) -> tuple[User, ...]:
        return (*TABLE, *self.relation_users)

    @property
    def is_open(self) -> bool:
        return bool(self.anonymous and self.anonymous.rights)

    def relation_user(self, name: str) -> User | None:
        return next((user for user in self.relation_users if user.name == name), None)

    def administrator(self, kind: str) -> str:
        """Return the administrator's ACL name on Redis or Sentinel."""
        return ADMIN_ALIAS if kind == c.REDIS and self.anonymous else "default"

    def users_with_short_password(self) -> list[str]:
        """Return the clients' users that accept a password shorter than ``MIN_LENGTH``."""
        found = {user.name for user in self.operator_users if user.has_short_password}
        for each in (self.passwords, self.next, self.previous):
            found |= {n for n in ADMINS.values() if n in each and len(each[n]) < MIN_LENGTH}
        return sorted(found)

    def accepted(self, name: str) -> tuple[str, ...]:
        passwords = (self[name], self.next.get(name), self.previous.get(name))
        return tuple(dict.fromkeys(digest(each) for each in passwords if each))

    def acl(self, kind: str) -> tuple[AclRule, ...]:
        rules = {
            user.listed: AclRule(user.listed, self.accepted(user.name), user.rights[kind])
            for user in self.users
            if kind in user.rights
        }
        rules |= {u.name: _marked(rules[u.name]) for u in self.relation_users if u.chosen}
        for user in self.operator_users:
            rules[user.name] = _marked(AclRule(user.name, user.digests, user.rights[kind], True))
        if kind == c.REDIS and self.standby_password:
            # Mark the user as created by the charm, so that units delete it once it is revoked.
            digests = (digest(self.standby_password),)
            rules[c.STANDBY_USER] = _marked(AclRule(c.STANDBY_USER, digests, STANDBY_RULES))
        if kind == c.REDIS and self.anonymous:
            default = rules.pop("default")
            rules[ADMIN_ALIAS] = replace(default, name=ADMIN_ALIAS)
            # Users are applied in this order. Create ``admin`` before ``default`` loses its
            # privileges, so that the administrator is never locked out.
            rights = f"{NO_PASSWORD} {self.anonymous.rights}"
            rules["default"] = AclRule("default", (), rights) if self.is_open else default
        return tuple(rules.values())

    def acl_file(self) -> tuple[AclRule, ...]:
        """Return the users to write to the ACL file of a Redis whose commands are not known.

        Redis does not start if the ACL file names an unknown command. Version-specific commands
        are then granted at run time.
        """
        return tuple(_portable(rule) for rule in self.acl(c.REDIS))


# ACL rules of relation users
#
# A user may access the keys and channels under its prefix. A user without a prefix may also run
# KEYS, FLUSHDB and CLIENT LIST, and manage function libraries, because caches and job queues do.
# Functions and cached scripts are shared by all clients, so no client may flush them.
#
# Redis ACLs cannot deny individual channels. So clients get patterns that match every channel
# except the internal channels of Sentinel and the charm. PSUBSCRIBE needs its exact pattern in
# the ACL, so a selector allows the original pattern for PSUBSCRIBE only. This is safe, because the
# internal channels carry no secrets.

CLUSTER_CHANNELS = ("__s", c.HANDOVER_CHANNEL.partition(":")[0] + ":")
"""Prefixes of the Pub/Sub channels that Sentinel (``__sentinel__:hello``) and the charm use."""


def _patterns_excluding(excluded: Collection[str], so_far: str = "") -> Iterator[str]:
    """Yield glob patterns that match every name except those with a prefix in ``excluded``.

    ``so_far`` limits the patterns to names that start with that string.
    """
    next_letters = sorted({each[len(so_far)] for each in excluded if each.startswith(so_far)})
    if so_far:
        yield so_far
    yield f"{so_far}[^{''.join(next_letters)}]*"
    for letter in next_letters:
        longer = so_far + letter
        if longer not in excluded:
            yield from _patterns_excluding(excluded, longer)


def channels(prefix: str) -> tuple[str, ...]:
    """Return patterns for all channels with this prefix, except the internal ones."""
    if prefix.startswith(CLUSTER_CHANNELS):
        return ()
    own = [each for each in CLUSTER_CHANNELS if each.startswith(prefix)]
    return tuple(_patterns_excluding(own, prefix)) if own else (f"{prefix}*",)


def is_narrowed(asked: str, granted: Collection[str]) -> bool:
    """Whether a channel pattern was rewritten, so that PSUBSCRIBE needs a selector for it."""
    return bool(granted) and asked not in granted


_SHARED = ("-function", "-script|flush", "-script|kill", "-script|debug")
LIMITS = ("-@admin", "-@dangerous", *_SHARED)
"""Restrictions appended to all custom rules."""
_COMMANDS = " ".join(("+@all -@admin -@dangerous +info +role +sort +sort_ro", *_SHARED))
_WITH_ALL_KEYS = "+keys +flushdb +client|list +function|delete +function|list +function|load"
"""Commands that ignore key patterns, so only users without a prefix get them."""
PREFIX_LIMITS = ("-pubsub|channels", "-pubsub|shardchannels")
"""Restrictions of a relation user with a prefix: these commands list the channels of others."""
SENTINEL_CLIENT_RULES = (
    "resetchannels &* -@all +@connection -@admin -@dangerous "
    "+subscribe +unsubscribe +psubscribe +punsubscribe +info +role "
    "+sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters "
    "+sentinel|replicas +sentinel|slaves +sentinel|sentinels"
)
"""The Sentinel commands that a client needs to discover the primary."""


def prefix(resource: str) -> str:
    """Return the key prefix of a resource such as ``shop:*``; empty for all keys."""
    return resource.removesuffix("*")


def rules(resource: str) -> dict[str, str]:
    start = prefix(resource)
    patterns = channels(start)
    allowed = " ".join(f"&{pattern}" for pattern in patterns)
    more = " ".join(("-randomkey", *PREFIX_LIMITS)) if start else _WITH_ALL_KEYS
    selector = f"(&{start}* +psubscribe)" if is_narrowed(f"{start}*", patterns) else ""
    words = ("resetchannels", f"~{start}*", allowed, _COMMANDS, more, selector)
    return {c.REDIS: " ".join(word for word in words if word), c.SENTINEL: SENTINEL_CLIENT_RULES}


def resource_of(rights: str) -> str:
    """Return the first key pattern in ACL rules, without its ``~``."""
    return next(word[1:] for word in rights.split() if word.startswith("~"))


RULES = rules("*")
REDIS_CLIENT_RULES = RULES[c.REDIS]
