# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The users of Redis and Sentinel, their rights, and the passwords of an application.

``TABLE`` has the users of every application; those of relations are in its secret. ACL files,
rotation, actions and docs/explanation/users.md follow from both.
"""

import hashlib
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

import constants as c
from core import commands

_ALL = "~* &* +@all"
RELATION_USER_PREFIX = "relation-"
"""Begins the names of users that come with relations, and of no others on the nodes."""
NO_PASSWORD = "nopass"
"""In the place of a digest: the user needs no password."""
SHORTEST, LONGEST = 12, 512
"""Characters in a password that the operator chooses."""
PASSWORD_FORM = re.compile(r"[!#-&(-\[\]-~]+")
"""Printable ASCII that needs no quotes in the files of Redis."""
_MARK = "0" * 32
"""Begins the digest that stands for chosen rights: see ``_marked``."""
FITTED = "0" * 63 + "1"
"""A digest without a password. It says that a user's rights were fitted to a Redis' modules."""


@dataclass(frozen=True)
class Chosen:
    """What a request with ``entity-permissions`` asked for."""

    resource: str
    rules: str


@dataclass(frozen=True)
class User:
    name: str
    by: str
    rights: Mapping[str, str] = field(hash=False)
    """By kind of node that has it: its ACL rules without passwords."""
    acl_name: str = ""
    """In the ACL, where that is not ``name``: each kind of node has its own ``default``."""
    secret_key: str = ""
    """Of its password in the secret, where that does not follow from its name."""
    state_key: str = ""
    """In ``next`` and ``previous`` of the secret, where that is not its name."""
    login: tuple[str, str] | None = None
    """The kind of node that logs in elsewhere with it, and the setting with its password there."""
    since: int = 0
    """Of a relation's user: the serial of the passwords with which it came."""
    version: int = 1
    """Of a relation's user: grows with each password, so that clients can say which they have."""
    chosen: Chosen | None = None
    """Of a relation's user; None: it has all rights within its prefix."""

    def serves(self, resource: str) -> bool:
        """Whether this user of a relation was made for that prefix."""
        own = self.chosen.resource if self.chosen else resource_of(self.rights[c.REDIS])
        return prefix(own) == prefix(resource)

    @property
    def listed(self) -> str:
        return self.acl_name or self.name

    @property
    def key(self) -> str:
        key = self.secret_key or f"{self.name}-password"
        is_valid = re.fullmatch("[a-z](-?[a-z0-9]){2,}", key)  # By the rules of Juju.
        return key if is_valid else f"user-{digest(self.name)}-password"

    @property
    def in_states(self) -> str:
        return self.state_key or self.name


@dataclass(frozen=True)
class OperatorUser:
    """A user of the option ``users``."""

    name: str
    digests: tuple[str, ...] = field(repr=False)
    rules: str
    """As they were chosen; ``rights`` follow from them."""
    rights: Mapping[str, str] = field(hash=False)


ADMIN = "default"
ADMIN_APART = "admin"
"""Another name for the administrator of Redis, once ``default`` has been open to all."""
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
BETWEEN_UNITS = frozenset({c.OPERATOR_USER} | {user.name for user in TABLE if user.login})
"""With these a unit logs in to the nodes of another."""
ADMINS = {c.REDIS: ADMIN, c.SENTINEL: SENTINEL_ADMIN}
FOLLOWER_RIGHTS = (
    f"resetchannels ~{c.PROBE_KEY} &{c.YIELD_CHANNEL} -@all +psync +replconf +ping +info "
    "+subscribe +del"
)


def is_relation_user(name: str) -> bool:
    return name.startswith(RELATION_USER_PREFIX)


def is_valkey_user(name: str) -> bool:
    """Whether a user comes with one request of a relation, and not with the relation itself."""
    return is_relation_user(name) and "-" in name.removeprefix(RELATION_USER_PREFIX)


def logins(kind: str) -> dict[str, str]:
    """Return by setting: the user whose password a kind of node has in it, to log in elsewhere."""
    return {u.login[1]: u.name for u in TABLE if u.login and u.login[0] == kind}


def digest(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


def passwords_in(rules: Iterable[str]) -> frozenset[str]:
    """Return the digests of the passwords in ACL rules, or ``NO_PASSWORD``."""
    return frozenset(r[1:] if r[0] == "#" else r for r in rules if r[0] == "#" or r == NO_PASSWORD)


@dataclass(frozen=True)
class AclRule:
    name: str
    digests: tuple[str, ...] = field(repr=False)
    """Of the valid passwords, the current one first."""
    rights: str
    is_operators: bool = False
    """The operator chose the rights, and not a related application."""

    def known_part(self, known: Collection[str]) -> "AclRule":
        """Return the rule for a server that has only these commands and categories."""
        return replace(self, rights=_without(self.rights, lambda word: is_unknown(word, known)))


def is_unknown(word: str, known: Collection[str]) -> bool:
    """Whether a word of ACL rules names a command or a category that is not among these."""
    if re.fullmatch(r"\+select\|[0-9]+\)?", word):
        return commands.ONE_DATABASE not in known
    return word.startswith(("+", "-")) and word[1:].removesuffix(")") not in known


def _without(rights: str, is_unwanted: Callable[[str], bool]) -> str:
    """Return rights without some commands. A selector keeps the parenthesis that ends it."""
    words = rights.replace(")", " )").split()
    return " ".join(word for word in words if not is_unwanted(word)).replace(" )", ")")


def _marked(rule: AclRule) -> AclRule:
    """Return the rule of a user with chosen rights.

    Servers list rights in words of their own, but digests as they got them. So one more digest, to
    which no password is known, says that the charm made the user, and with which rights.
    """
    return replace(rule, digests=(*rule.digests, _MARK + digest(rule.rights)[len(_MARK) :]))


def unmarked(digests: Iterable[str]) -> frozenset[str]:
    """Return the digests that belong to passwords."""
    return frozenset(each for each in digests if not each.startswith(_MARK))


def is_marked(digests: Iterable[str]) -> bool:
    """Whether these are the digests of a user with chosen rights."""
    return any(each.startswith(_MARK) for each in digests)


def _at_start(rule: AclRule) -> AclRule:
    """Return a rule that any server accepts, and that allows no more than this one."""
    if not is_marked(rule.digests):
        return rule
    rights = rule.known_part(commands.EVERYWHERE).rights
    if any(is_unknown(w, commands.EVERYWHERE) and w[0] == "-" for w in rule.rights.split()):
        # What the missing word denies could be in any category.
        rights = _without(rights, lambda word: word.startswith("+"))
    return _marked(replace(rule, digests=rule.digests[:-1], rights=rights))


@dataclass(frozen=True)
class AnonymousAccess:
    """Whether clients without a password are let in as ``default`` of Redis."""

    rights: str
    """Of such clients; empty: they are refused again."""
    since: int
    """The serial of the passwords with which that began."""


@dataclass(frozen=True)
class Credentials:
    """The passwords of the application: one state of its secret. Each is by name of its user."""

    passwords: Mapping[str, str] = field(repr=False, hash=False)
    seal: str = field(default="", repr=False)
    """A random text of this application; what is derived from it outlives a rotation."""
    serial: int = 1
    next: Mapping[str, str] = field(default_factory=dict, repr=False, hash=False)
    """To be used once all nodes accept them."""
    previous: Mapping[str, str] = field(default_factory=dict, repr=False, hash=False)
    """Still used by some node or client."""
    relation_users: tuple[User, ...] = ()
    operator_users: tuple[OperatorUser, ...] = ()
    anonymous: AnonymousAccess | None = None
    """None: ``default`` has always had its password."""
    follower_password: str = field(default="", repr=False)
    """Empty: there is no user for applications that follow this one."""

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
        """Return the name in the ACL of who may do everything on a kind of node."""
        return ADMIN_APART if kind == c.REDIS and self.anonymous else "default"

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
        if kind == c.REDIS and self.follower_password:
            # Marked, so that units remove it once it is revoked.
            digests = (digest(self.follower_password),)
            rules[c.FOLLOWER_USER] = _marked(AclRule(c.FOLLOWER_USER, digests, FOLLOWER_RIGHTS))
        if kind == c.REDIS and self.anonymous:
            default = rules.pop("default")
            rules[ADMIN_APART] = replace(default, name=ADMIN_APART)
            # Nodes get the rules in this order, so the administrator is never without a login.
            rights = f"{NO_PASSWORD} {self.anonymous.rights}"
            rules["default"] = AclRule("default", (), rights) if self.is_open else default
        return tuple(rules.values())

    def acl_file(self) -> tuple[AclRule, ...]:
        """Return the users with which a Redis without modules starts.

        It would not start with a command that it lacks, as after a change of image.
        So chosen rights get such commands only once it runs.
        """
        return tuple(_at_start(rule) for rule in self.acl(c.REDIS))


# The rights of relation users
#
# They may use the keys and channels of their prefix, or all. With all keys they may also list
# keys, empty a database and list connections, as caches and job queues do. Functions and cached
# scripts are shared by all clients, so no client may change them.
#
# ACL rules can only allow channels, so clients get patterns for all but those that nodes trust.
# PSUBSCRIBE needs the right to all. With all keys, clients get it for this command alone: nothing
# secret is published there.

CLUSTER_CHANNELS = ("__s", c.HANDOVER_CHANNEL.partition(":")[0] + ":")
"""How the channels of Sentinels (``__sentinel__:hello``) and of handovers begin."""


def _outside(beginnings: Collection[str], so_far: str = "") -> Iterator[str]:
    """Yield patterns for all names that begin with ``so_far`` and with none of the beginnings."""
    following = sorted({each[len(so_far)] for each in beginnings if each.startswith(so_far)})
    if so_far:
        yield so_far
    yield f"{so_far}[^{''.join(following)}]*"
    for letter in following:
        longer = so_far + letter
        if longer not in beginnings:
            yield from _outside(beginnings, longer)


def channels(prefix: str) -> tuple[str, ...]:
    """Return patterns for all channels with this prefix, but for the cluster's own."""
    if prefix.startswith(CLUSTER_CHANNELS):
        return ()
    own = [each for each in CLUSTER_CHANNELS if each.startswith(prefix)]
    return tuple(_outside(own, prefix)) if own else (f"{prefix}*",)


_SHARED = ("-function", "-script|flush", "-script|kill", "-script|debug")
LIMITS = ("-@admin", "-@dangerous", *_SHARED)
"""What ends the commands of a user with chosen rights."""
_COMMANDS = " ".join(("+@all -@admin -@dangerous +info +role +sort +sort_ro", *_SHARED))
_WITH_ALL_KEYS = "+keys +flushdb +client|list"
"""These show or delete keys and clients whatever their prefix."""
ON_SENTINEL = (
    "resetchannels &* -@all +@connection -@admin -@dangerous "
    "+subscribe +unsubscribe +psubscribe +punsubscribe +info +role "
    "+sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters "
    "+sentinel|replicas +sentinel|slaves +sentinel|sentinels"
)
"""What a client needs to follow the primary."""


def prefix(resource: str) -> str:
    """Return the prefix of a resource such as ``shop:*``; empty: all keys."""
    return resource.removesuffix("*")


def rules(resource: str) -> dict[str, str]:
    start = prefix(resource)
    allowed = " ".join(f"&{pattern}" for pattern in channels(start))
    more = "-randomkey" if start else f"{_WITH_ALL_KEYS} (&* +psubscribe)"
    words = ("resetchannels", f"~{start}*", allowed, _COMMANDS, more)
    return {c.REDIS: " ".join(word for word in words if word), c.SENTINEL: ON_SENTINEL}


def resource_of(rights: str) -> str:
    """Return the resource for which ``rules`` made these rules on Redis."""
    return next(word[1:] for word in rights.split() if word.startswith("~"))


RULES = rules("*")
ON_REDIS = RULES[c.REDIS]
