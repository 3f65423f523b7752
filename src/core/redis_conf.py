# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the options ``modules`` and ``redis-conf``. The server judges the values later."""

import re
import unicodedata
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

import messages
from core.options import option_for, plain
from core.server_setup import ALL, NONE, Request, Setting, Setup, module_name

MOST_BYTES = 256 * 1024
"""Twice the ``redis.conf`` that Redis ships, with all its comments."""
MOST_SETTINGS = 300
MOST_MODULES_LENGTH = 1000
BUFFER_LIMIT = "client-output-buffer-limit"
"""The one setting that has a value for each class of clients."""

_OWNED = (
    # Addresses and the process.
    "bind|bind-source-addr|port|protected-mode|unixsocket.*|rdma-.*|cluster-.*|sentinel",
    "daemonize|supervised|pidfile|logfile|log-format|log-timestamp-format|shutdown-.*",
    # Users, and ways around them or around this list.
    "user|aclfile|acl-pubsub-default|masteruser|include|rename-command|enable-.*",
    # Files.
    "dir|dbfilename|appendfilename|appenddirname|aof-use-rdb-preamble|aof-load-truncated",
    "rdbchecksum|rdb-version-check",
    # Replication and failover.
    "replicaof|replica-priority|replica-announce.*|replica-serve-stale-data|replica-read-only",
    "repl-diskless-(sync|sync-delay|load)|repl-ping-replica-period|repl-timeout|repl-backlog-size",
    f"min-replicas-to-write|{BUFFER_LIMIT} replica|propagation-error-behavior|import-mode",
    "dual-channel-replication-enabled",
    # A Redis that stands still looks like a failure, and the status tells of slow writes.
    "lazyfree-lazy-.*|latency-monitor-threshold",
)
"""Patterns of names that the charm or the pod agent set, or on whose defaults they rely."""
_SECRET = re.compile("passw|secret")


@dataclass(frozen=True)
class _Guarded:
    """A setting of which only the default keeps what docs/explanation/guarantees.md says."""

    default: str
    harm: str
    persistence: tuple[str, ...] = ("durable", "fast", "none")
    """The values of that option with which other values do harm."""
    defeats_quorum: bool = False
    """Other values also do harm with ``failover-quorum``."""


@dataclass(frozen=True)
class Guarantees:
    """The options that say which writes must survive."""

    persistence: str = "fast"
    failover_quorum: bool = False


_GUARDED = {
    # Redis 7 is not affected, but the image can change after the setting was accepted.
    "io-threads": _Guarded(
        "1",
        "it can lose writes despite persistence=durable or failover-quorum",
        ("durable",),
        defeats_quorum=True,
    ),
    "no-appendfsync-on-rewrite": _Guarded(
        "no", "it suspends the fsync of persistence=durable", ("durable",)
    ),
    "aof-load-corrupt-tail-max-size": _Guarded(
        "0", "Redis would drop acknowledged writes from a corrupt file", ("durable", "fast")
    ),
    "replica-ignore-disk-write-errors": _Guarded(
        "no", "a replica could be promoted without its data on disk", ("durable", "fast")
    ),
    "replica-ignore-maxmemory": _Guarded("yes", "replicas would evict keys that the primary has"),
    "repl-disable-tcp-nodelay": _Guarded("no", "it delays replication, so failovers lose more"),
}

_PLAIN_QUOTES = str.maketrans("\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb", "'''" + '"' * 5)
_WORD = re.compile(r"""(?:"((?:[^"\\]|\\["\\])*)"|'((?:[^'\\]|\\')*)'|([^\s"']+))(?:\s+|$)""")
_NAME = re.compile(r"[a-z][a-z0-9_.-]{0,99}")
_MODULE = re.compile(r"[a-z0-9][a-z0-9_.-]*")
_MOST_FAULTS = 5
"""A text that is no ``redis.conf`` at all has a fault in each line."""


class OptionError(ValueError):
    """Its text is the status."""

    def __init__(self, option: str, *reasons: str):
        super().__init__(messages.NOT_APPLIED.format(option=option, reasons="; ".join(reasons)))


def request(modules: str, conf: str, guarantees: Guarantees = Guarantees()) -> Request:
    """Return what the options ask for. Raises OptionError."""
    return Request(_modules(modules), _lines(conf, guarantees))


def without_harm(setup: Setup, guarantees: Guarantees) -> Setup:
    """Return a record with the default in the place of each value that is refused now.

    An earlier revision may have accepted it, or this one with weaker guarantees.
    """

    def safe(setting: Setting) -> Setting:
        guarded = _violated(setting.name, setting.value, guarantees)
        return replace(setting, value=guarded.default) if guarded else setting

    return replace(setup, settings=tuple(map(safe, setup.settings)))


def _violated(name: str, value: str, guarantees: Guarantees) -> _Guarded | None:
    guarded = _GUARDED.get(_usual(name))
    if guarded is None or value.lower() == guarded.default:
        return None
    defeats_quorum = guarded.defeats_quorum and guarantees.failover_quorum
    return guarded if defeats_quorum or guarantees.persistence in guarded.persistence else None


def _usual(name: str) -> str:
    """Return the usual name of a setting: Redis has older ones, and Valkey newer ones."""
    return name.replace("slave", "replica").replace("primary", "master")


def _modules(text: str) -> str:
    if len(text) > MOST_MODULES_LENGTH:
        raise OptionError("modules", f"it has more than {MOST_MODULES_LENGTH} characters")
    words = {plain(word) for word in re.split("[ ,;]+", plain(text).lower().strip("[]"))} - {""}
    is_mixed = len(words) > 1 and not words.isdisjoint({ALL, NONE})
    if is_mixed or not all(_MODULE.fullmatch(word) for word in words):
        raise OptionError("modules", f"set it to {ALL}, {NONE}, or names such as json, search")
    return ",".join(sorted({module_name(word) for word in words}))


def _lines(text: str, guarantees: Guarantees) -> tuple[tuple[str, str], ...]:
    if len(text.encode(errors="replace")) > MOST_BYTES:
        raise OptionError("redis-conf", f"it has more than {MOST_BYTES // 1024} KiB")
    if "\0" in text:
        raise OptionError("redis-conf", "it contains NUL bytes, as in UTF-16: save it as UTF-8")
    settings: dict[str, str] = {}
    faults = []
    for number, line in enumerate(text.splitlines(), start=1):
        try:
            for name, value in _settings_in(line):
                # The last line counts, also among two names of one setting.
                settings.pop(name, None)
                settings[name] = value
        except ValueError as e:
            faults.append(f"line {number} {e}")
    if len(settings) > MOST_SETTINGS:
        raise OptionError("redis-conf", f"it has more than {MOST_SETTINGS} settings")
    if reasons := [*faults[:_MOST_FAULTS], *_refusals(settings), *_harms(settings, guarantees)]:
        raise OptionError("redis-conf", *reasons)
    return tuple(settings.items())


def _settings_in(line: str) -> list[tuple[str, str]]:
    """Return the names and values of a line. A ValueError never quotes it: it may be a secret."""
    words = _words(line)
    if not words:
        return []
    name, value = words[0].lower(), " ".join(words[1:])
    if not _NAME.fullmatch(name) or value.startswith("="):
        raise ValueError("is not a name, a space and a value, such as hz 20")
    if len(words) == 1:
        raise ValueError("has no value")
    if not (value.isascii() and value.isprintable()):
        raise ValueError("has a character that is not printable ASCII")
    if name != BUFFER_LIMIT:
        return [(name, value)]
    parts = value.lower().split()
    groups = [parts[at : at + 4] for at in range(0, len(parts), 4)]
    classes = ("normal", "pubsub", "replica", "slave")
    if not groups or any(len(group) < 4 or group[0] not in classes for group in groups):
        raise ValueError("needs a class, two sizes and seconds, such as normal 64mb 32mb 60")
    return [(f"{name} {kind}", " ".join(limits)) for kind, *limits in groups]


def _words(line: str) -> list[str]:
    """Split a line as Redis does, up to a comment, after undoing what editors do to text."""
    kinds = {"Pd": "-", "Cf": ""}
    if not line.isascii():
        line = unicodedata.normalize("NFKC", line).translate(_PLAIN_QUOTES)
        line = "".join(kinds.get(unicodedata.category(each), each) for each in line)
    line, at, words = line.strip(), 0, []
    while at < len(line) and line[at] != "#":
        found = _WORD.match(line, at)
        if found is None:
            raise ValueError("has an unpaired quote, or an escape other than of a quote")
        bare, quoted = found[3], found[1] or found[2] or ""
        words.append(bare or re.sub(r"\\(.)", r"\1", quoted))
        at = found.end()
    return words


def _refusals(names: Iterable[str]) -> list[str]:
    """Return what the operator may not set here, and what to do in its place."""
    by_option: dict[str, list[str]] = {}
    owned, secret = [], []
    for name in names:
        usual = _usual(name)
        if option := option_for(usual):
            by_option.setdefault(option, []).append(name)
        elif any(re.fullmatch(each, usual) for each in _OWNED):
            owned.append(name)
        elif _SECRET.search(name):
            secret.append(name)
    found = [f"for {', '.join(each)} use the option {o}" for o, each in by_option.items()]
    if owned:
        found.append(f"remove {', '.join(owned)}, which the charm manages")
    if secret:
        found.append(f"remove {', '.join(secret)}, since options are not secret")
    return found


def _harms(settings: Mapping[str, str], guarantees: Guarantees) -> list[str]:
    """Return which values would void a guarantee, and how."""
    return [
        f"remove {name}, since {guarded.harm}"
        for name, value in settings.items()
        if (guarded := _violated(name, value, guarantees))
    ]
