# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the ``modules`` and ``redis-conf`` options. The server validates the values later."""

import re
from collections.abc import Iterable, Mapping

import constants as c
import messages
from core.parsers.options import OPTIONS, PERSISTENCE, option_for, plain
from core.values.base import replace
from core.values.guarantees import canonical_name, violated
from core.values.server_setup import ALL, NONE, Setup, SetupRequest, module_name

MAX_BYTES = 256 * 1024
"""The maximum size of ``redis-conf``. It is twice the size of Redis's sample ``redis.conf``."""
MAX_SETTINGS = 300
MAX_MODULES_LENGTH = 1000
BUFFER_LIMIT = "client-output-buffer-limit"
"""This setting is special: it has a separate value per client class (normal, replica, pubsub)."""

_OWNED = (
    # Addresses and the process.
    "bind|bind-source-addr|port|protected-mode|unixsocket.*|rdma-.*|cluster-.*|sentinel",
    "daemonize|supervised|pidfile|logfile|log-format|log-timestamp-format|shutdown-.*",
    # Users, and settings such as ``include`` that could bypass ACLs or these restrictions.
    "user|aclfile|acl-pubsub-default|masteruser|include|rename-command|enable-.*",
    # Files.
    "dir|dbfilename|appendfilename|appenddirname|aof-use-rdb-preamble|aof-load-truncated",
    "rdbchecksum|rdb-version-check|preload-file|backupdirname",
    # Replication and failover.
    "replicaof|replica-priority|replica-announce.*|replica-serve-stale-data|replica-read-only",
    "repl-diskless-(sync|sync-delay|load)|repl-ping-replica-period|repl-timeout|repl-backlog-size",
    "min-replicas-to-write|propagation-error-behavior|import-mode",
    "dual-channel-replication-enabled",
    # Without lazy freeing, a large delete could block Redis long enough to trigger a failover. The
    # charm needs the latency monitor to report slow AOF writes.
    "lazyfree-lazy-.*|latency-monitor-threshold",
)
"""Regexes of reserved Redis settings. The charm or the pod agent either sets them or relies on
their default values."""
OWN_VALUES = {
    "bind": "* -::*",
    "port": str(c.REDIS_PORT),
    "protected-mode": "no",
    "cluster-enabled": "no",
    "daemonize": "no",
    "supervised": "no",
    "logfile": "",
    "acl-pubsub-default": "resetchannels",
    **dict.fromkeys(("enable-debug-command", "enable-module-command"), "no"),
    "enable-protected-configs": "no",
    "dir": c.STORAGE_DIR,
    "dbfilename": "dump.rdb",
    "appendfilename": "appendonly.aof",
    "appenddirname": "appendonlydir",
    **dict.fromkeys(("aof-use-rdb-preamble", "aof-load-truncated", "rdbchecksum"), "yes"),
    "save": "",
    **dict.fromkeys(("replica-serve-stale-data", "replica-read-only"), "yes"),
    "repl-diskless-sync": "yes",
    "repl-diskless-sync-delay": "0",
    c.PING_SETTING: c.PING_S,
    "repl-timeout": str(c.REPL_TIMEOUT_S),
    **{
        f"lazyfree-lazy-{name}": "yes"
        for name in ("eviction", "expire", "server-del", "user-del", "user-flush")
    },
    "latency-monitor-threshold": "500",
}
"""The values of the reserved settings that are the same in every deployment. With TLS, the port is
the ``tls-port``."""
_SECRET = re.compile("passw|secret")

_WORD = re.compile(r"""(?:"((?:[^"\\]|\\["\\])*)"|'((?:[^'\\]|\\')*)'|([^\s"']+))(?:\s+|$)""")
_NAME = re.compile(r"[a-z][a-z0-9_.-]{0,99}")
_MODULE = re.compile(r"[a-z0-9][a-z0-9_.-]*")
_MAX_FAULTS = 5
"""The maximum number of syntax errors to report. A wrong file would have an error on every
line."""


class OptionError(ValueError):
    """An option is invalid. The message is shown as the status."""

    def __init__(self, option: str, *reasons: str):
        super().__init__(messages.NOT_APPLIED.format(option=option, reasons="; ".join(reasons)))


def request(
    modules: str, conf: str, persistence: str = "fast", accepted: Mapping[str, str] | None = None
) -> SetupRequest:
    """Parse both options. Raises OptionError, but not for what is unsafe on some servers only.

    ``accepted`` has the values of all options. A line that repeats what they or the charm set is
    left out of the result, so that each setting keeps one owner.
    """
    return SetupRequest(_modules(modules), _lines(conf, persistence, accepted or {}))


def without_reserved_settings(setup: Setup) -> Setup:
    """Return a recorded setup without the settings that ``redis-conf`` may not contain."""
    kept = (each for each in setup.settings if not _reserved_setting_errors([each.name]))
    return replace(setup, settings=tuple(kept))


def _modules(text: str) -> str:
    if len(text) > MAX_MODULES_LENGTH:
        raise OptionError("modules", f"it has more than {MAX_MODULES_LENGTH} characters")
    words = {plain(word) for word in re.split("[ ,;]+", plain(text).lower().strip("[]"))} - {""}
    is_mixed = len(words) > 1 and not words.isdisjoint({ALL, NONE})
    if is_mixed or not all(_MODULE.fullmatch(word) for word in words):
        raise OptionError("modules", f"set it to {ALL}, {NONE}, or names such as json, search")
    return ",".join(sorted({module_name(word) for word in words}))


def _lines(
    text: str, persistence: str, accepted: Mapping[str, str]
) -> tuple[tuple[str, str], ...]:
    if len(text.encode(errors="replace")) > MAX_BYTES:
        raise OptionError("redis-conf", f"it has more than {MAX_BYTES // 1024} KiB")
    if "\0" in text:
        raise OptionError("redis-conf", "it contains NUL bytes, as in UTF-16: save it as UTF-8")
    settings: dict[str, str] = {}
    faults = []
    for number, line in enumerate(text.splitlines(), start=1):
        try:
            for name, value in _settings_in(line):
                # Keep settings in the order of their last occurrence. If a setting appears under
                # two alias names, the later line then wins, as in Redis.
                settings.pop(name, None)
                settings[name] = value
        except ValueError as e:
            faults.append(f"line {number} {e}")
    if len(settings) > MAX_SETTINGS:
        raise OptionError("redis-conf", f"it has more than {MAX_SETTINGS} settings")
    settings = {n: v for n, v in settings.items() if not _repeats_own_value(n, v, accepted)}
    if reasons := [
        *faults[:_MAX_FAULTS],
        *_reserved_setting_errors(settings),
        *_unsafe_setting_errors(settings, persistence),
    ]:
        raise OptionError("redis-conf", *reasons)
    return tuple(settings.items())


def _settings_in(line: str) -> list[tuple[str, str]]:
    """Parse one line into settings. Errors never quote the line, which may contain a secret."""
    words = _words(line)
    if not words:
        return []
    name, value = words[0].lower(), " ".join(words[1:])
    if not (name.isascii() and value.isascii() and value.isprintable()):
        raise ValueError("has a character that is not printable ASCII")
    if not _NAME.fullmatch(name) or value.startswith("="):
        raise ValueError("is not a name, a space and a value, such as hz 20")
    if len(words) == 1:
        raise ValueError("has no value")
    if name != BUFFER_LIMIT:
        return [(name, value)]
    # Name the class as the reply of CONFIG GET does.
    parts = value.lower().replace("replica", "slave").split()
    groups = [parts[at : at + 4] for at in range(0, len(parts), 4)]
    classes = ("normal", "pubsub", "slave")
    if not groups or any(len(group) < 4 or group[0] not in classes for group in groups):
        raise ValueError("needs a class, two sizes and seconds, such as normal 64mb 32mb 60")
    return [(f"{name} {kind}", " ".join(limits)) for kind, *limits in groups]


def _words(line: str) -> list[str]:
    """Tokenise a line as Redis does."""
    line, at, words = line.removeprefix("\ufeff").strip(), 0, []
    while at < len(line) and line[at] != "#":
        found = _WORD.match(line, at)
        if found is None:
            raise ValueError("has an unpaired quote, or an escape other than of a quote")
        bare, quoted = found[3], found[1] or found[2] or ""
        words.append(bare or re.sub(r"\\(.)", r"\1", quoted))
        at = found.end()
    return words


def _repeats_own_value(name: str, value: str, accepted: Mapping[str, str]) -> bool:
    name = canonical_name(name)
    option = option_for(name)
    if option in accepted and name in (OPTIONS[option].setting, "databases"):
        try:
            return OPTIONS[option].read(value) == accepted[option]
        except ValueError:  # Juju checks that an option is a number, but this is a line.
            return False
    own = dict(OWN_VALUES)
    if mode := accepted.get("persistence"):
        own |= {"appendonly": "no" if mode == "none" else "yes", "appendfsync": PERSISTENCE[mode]}
    # Redis ignores the case of a keyword, but not of a file name.
    return own.get(name) == (value.lower() if own.get(name) in ("yes", "no", "always") else value)


def _reserved_setting_errors(names: Iterable[str]) -> list[str]:
    """Return errors, with remedies, for the settings that ``redis-conf`` may not contain."""
    by_option: dict[str, list[str]] = {}
    owned, secret = [], []
    for name in names:
        canonical = canonical_name(name)
        if option := option_for(canonical):
            by_option.setdefault(option, []).append(name)
        elif any(re.fullmatch(each, canonical) for each in _OWNED):
            owned.append(name)
        elif _SECRET.search(name):
            secret.append(name)
    found = [f"for {', '.join(each)} use the option {o}" for o, each in by_option.items()]
    if owned:
        found.append(f"remove {', '.join(owned)}, which the charm manages")
    if secret:
        found.append(f"remove {', '.join(secret)}, since options are not secret")
    return found


def _unsafe_setting_errors(settings: Mapping[str, str], persistence: str) -> list[str]:
    """Return an error for each setting that would break a durability guarantee on every server."""
    return [
        f"remove {name}, since {guarded.harm}"
        for name, value in settings.items()
        if (guarded := violated(persistence, name, value)) and not guarded.safe_versions
    ]
