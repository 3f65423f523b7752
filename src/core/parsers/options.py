# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm's options and their validators. An invalid option keeps its last valid value."""

import bisect
import ipaddress
import json
import re
from collections.abc import Callable, Mapping

import constants as c
import messages
from core import migrations
from core.parsers import metrics_keys, schedule
from core.parsers.metrics_keys import Key
from core.values import exposure
from core.values.base import Hidden, Value
from core.values.maintenance import NO_PAUSE, PAUSES


class Config(Value):
    down_after_ms: int = 2000
    tls: bool = False
    """Whether to use TLS: ``enable-tls`` is set, or the external Services still need TLS."""
    is_tls_kept: bool = False
    """True if TLS stays on for the external Services even though ``enable-tls`` is false."""
    expose_replicas: bool = True
    settings: tuple[tuple[str, str], ...] = ()
    """Names and values as in ``redis.conf``, such as ``client-output-buffer-limit pubsub``."""
    memory_percent: int | None = None
    """``maxmemory`` as a percentage of the memory limit; None if it is an absolute size."""
    memory_bytes: int = 0
    """The option ``memory``; 0 if it is empty."""
    millicores: int = 0
    """The option ``cpu``; 0 if it is empty."""
    volume_bytes: int = 0
    """The option ``volume-size``; 0 if it is empty."""
    persistence: str = "fast"
    """``durable``, ``fast`` or ``none``."""
    databases: int = 16
    more_databases: int = 0
    """The requested number of databases while an increase is pending; otherwise 0."""
    primary_name: str | None = ""
    """Sentinel's master name; empty to use the application name. None if ``primary-name`` is
    invalid and the leader has not stored a name yet."""
    is_recorded: bool = False
    """Whether this hook wrote a new ``databases`` value to the peer databag. Juju does not commit
    that value until the hook ends."""
    start_empty: bool = False
    """True if ``start-empty`` is set or persistence is off."""
    continuous_backup: bool = False
    metrics_keys: tuple[Key, ...] = ()
    """The keys of the option ``metrics-keys`` whose databases exist."""
    pause_after: str = NO_PAUSE
    """The option ``pause-after-unit-refresh``."""
    accepted: Hidden[Mapping[str, str]] = {}
    """The effective value of each option. For an invalid option, this is its last valid value."""
    recorded: Mapping[str, str] = {}
    """The effective option values that the leader last stored in the peer databag."""
    record_changes: Hidden[Mapping[str, str]] = {}
    """The peer databag updates needed to record the accepted options."""
    problem: str | None = None
    """The status message for an invalid option, whose last valid value stays in use."""

    @property
    def persists(self) -> bool:
        return self.persistence != "none"


type OptionValues = Mapping[str, str | int | float | bool | None]
"""Raw option values by name, as Juju returns them."""

POLICIES = (
    "noeviction, allkeys-lru, allkeys-lfu, allkeys-random, "
    "volatile-lru, volatile-lfu, volatile-random, volatile-ttl"
)
MIN_MEMORY_BYTES = 4 * 2**20
"""The minimum ``maxmemory``. With less, a primary with a few replicas rejects all writes even if
it has no keys."""
MAX_PERCENT = 90
MIN_CLIENTS = 100
PERSISTENCE = {"durable": "always", "fast": "no", "none": "no"}
"""``appendfsync`` for each persistence mode. With ``fast`` the pod agent syncs the AOF."""
EVENT_CLASSES = "g$lshzxetdmA"
"""The keyspace event classes that every supported release knows."""
_LABEL = r"[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?"
_DNS_NAME = re.compile(rf"(?=.{{1,253}}$)(\*\.)?({_LABEL}\.)*(?!\d+$){_LABEL}", re.ASCII | re.I)
_APPLICATION = re.compile(r"[a-z][a-z0-9-]*")
_SIZE = r"(\d{1,15}|\d{1,9}[.,]\d{1,2}(?= ?[KMGT])) ?([KMGT]?)I?B?"
"""Matches a size such as ``1.5G``. At most two decimals are allowed, because ``1,500M`` is
ambiguous: the comma could be a thousands separator."""
_POWERS = {"": 0, "K": 10, "M": 20, "G": 30, "T": 40}
_MAX_BYTES = 2**60
"""The maximum value of a size option. Redis fails to start if a size overflows 64 bits."""
_MAX_SHOWN = 30
"""An invalid value is shortened to this length in a status."""
_PRIMARY_NAME = re.compile(r"[a-z0-9][\w.-]{0,99}", re.ASCII | re.IGNORECASE)
"""Matches a master name with only the characters that the Sentinel documentation allows."""


def plain(value: object) -> str:
    """Return user input with single spaces, and without surrounding quotes or byte order marks."""
    return " ".join(str(value).replace("\ufeff", " ").split()).strip(c.QUOTES + " ")


def _bytes(number: str, unit: str) -> int:
    return int(float(number.replace(",", ".")) * 2 ** _POWERS[unit])


def _memory(text: str) -> str | None:
    if percent := re.fullmatch(r"([1-9]\d?) ?%", text, re.ASCII):
        # Converted to bytes later, once the container's memory limit is known.
        return f"{percent[1]}%" if int(percent[1]) <= MAX_PERCENT else None
    found = re.fullmatch(_SIZE, text.upper(), re.ASCII)
    size = _bytes(found[1], found[2]) if found else -1
    return str(size) if size == 0 or MIN_MEMORY_BYTES <= size <= _MAX_BYTES else None


def _resource_size(text: str) -> str | None:
    if not text:
        return ""
    found = re.fullmatch(_SIZE, text.upper(), re.ASCII)
    size = _bytes(found[1], found[2]) if found else 0
    # Whole MiB, as Kubernetes gets them.
    return str(size + -size % 2**20) if 2**27 <= size <= 2**50 else None


def _millicores(text: str) -> str | None:
    if not text:
        return ""
    # ``1,500`` is ambiguous, as in ``_SIZE``.
    cores = r"(\d{1,3}|\d{0,3}(?:\.\d{1,3}|,\d\d?))(?: ?(?:core|v?cpu)s?)?"
    found = re.fullmatch(rf"(\d{{1,6}}) ?m(?:illicores?)?|{cores}", text, re.ASCII | re.IGNORECASE)
    if found is None:
        return None
    amount = int(found[1]) if found[1] else round(float(found[2].replace(",", ".")) * 1000)
    # With its unit, because the recorded value is read again.
    return f"{amount}m" if 10 <= amount <= 256_000 else None


def _one_of(*words: str) -> Callable[[str], str | None]:
    def check(text: str) -> str | None:
        word = re.sub("[ _]", "-", text.lower())
        return word if word in words else None

    return check


def _events(text: str) -> str | None:
    value = re.sub("[ ,]", "", text)
    kinds, classes = set(value) & set("KE"), set(value) & set(EVENT_CLASSES)
    # Require both a channel type (K or E) and an event class. If either is missing, Redis accepts
    # the setting but publishes no notifications.
    is_whole = bool(kinds) and bool(classes)
    return value if not value or (is_whole and set(value) == kinds | classes) else None


def _buffer(text: str) -> str | None:
    if re.fullmatch("0 ?[KMGT]?I?B?", text.upper()):
        return "0 0 0"
    form = rf"(?:PUBSUB )?{_SIZE}[ ,;]+{_SIZE}[ ,;]+(\d{{1,6}}) ?(?:S|SECONDS)?"
    found = re.fullmatch(form, text.upper(), re.ASCII)
    if found is None:
        return None
    hard, soft = _bytes(found[1], found[2]), _bytes(found[3], found[4])
    # A size below 1K most likely lacks its unit.
    if any(0 < size < 1024 or size > _MAX_BYTES for size in (hard, soft)) or 0 < hard < soft:
        return None
    return f"{hard} {soft} {int(found[5])}"


def _number_from(least: int, most: int = 2**31 - 1) -> Callable[[str], str | None]:
    return lambda text: text if least <= int(text) <= most else None


def _words(text: str) -> list[str]:
    return re.findall("[^ ,;]+", text)


def _pairs(text: str) -> list[str]:
    """Return the entries of a list of annotations; none if it is JSON."""
    return [] if text.startswith("{") else [each.strip() for each in text.split(",")]


def _list_of(check: Callable[[str], str | None]) -> Callable[[str], str | None]:
    """Return a validator for a list separated by commas, semicolons or spaces."""

    def check_all(text: str) -> str | None:
        found = [check(word) for word in _words(text)]
        return None if None in found else ",".join(map(str, found))

    return check_all


def _host(text: str) -> str | None:
    try:
        return str(ipaddress.ip_address(text.strip("[]")))
    except ValueError:
        name = text.removesuffix(".")
        return name if _DNS_NAME.fullmatch(name) else None


def _primary_name(text: str) -> str | None:
    return text if not text or _PRIMARY_NAME.fullmatch(text) else None


class Option(Value):
    check: Callable[[str], str | None] | None = None
    """A validator that returns the normalised value, or None for an invalid value. Options without
    a validator are checked by Juju, or where the charm uses them."""
    valid_values: str = ""
    """Describes the valid values in the status message."""
    setting: str = ""
    """The name of the Redis setting that this option sets."""
    controls: str = ""
    """A regex of further Redis settings that this option controls. Users may not set these through
    the ``redis-conf`` option."""
    is_recorded: bool = True
    entries: Callable[[str], list[str]] = lambda _: []
    """Splits a list, so that the status can name the faulty entry."""

    def read(self, value: object) -> str | None:
        """Return the normalised value, or None if it is invalid."""
        if self.check:
            return self.check(plain(value))
        return json.dumps(value) if isinstance(value, bool) else str(value or "")

    def faulty_entry(self, value: object) -> str | None:
        """Return the entry with which a list becomes invalid, also by its length."""
        entries = self.entries(plain(value))
        valid = bisect.bisect(
            range(len(entries)), False, key=lambda n: self.read(",".join(entries[: n + 1])) is None
        )
        return entries[valid] if len(entries) > max(1, valid) else None


_MIN_MS, _MAX_MS = c.DOWN_AFTER_LIMITS_MS
_APPLICATIONS = Option(
    _list_of(lambda text: text.lower() if _APPLICATION.fullmatch(text.lower()) else None),
    "names of applications, separated by commas, or none",
    entries=_words,
)
_ANNOTATIONS = Option(
    exposure.parse_annotations,
    f"nothing, or up to {exposure.MAX_ANNOTATION_LENGTH} characters of Kubernetes "
    "annotations: key=value,key=value or, for values with commas or spaces, a JSON object "
    'such as {"example.com/internal": "true"}',
    entries=_pairs,
)
_SCHEDULE = Option(
    lambda text: schedule.parse(text) if text else "",
    "nothing, the five fields of cron, such as 0 2 * * *, or hourly, daily, weekly, monthly or "
    "yearly",
)
_RESOURCE_SIZE = Option(_resource_size, "nothing, or a size of 128M or more, such as 8G")
OPTIONS: Mapping[str, Option] = {
    "memory": _RESOURCE_SIZE,
    "cpu": Option(_millicores, "nothing, or cores from 10m to 256, such as 1, 0.5 or 500m"),
    "volume-size": _RESOURCE_SIZE,
    "maxmemory": Option(
        _memory,
        f"a percentage from 1% to {MAX_PERCENT}%, 0, or a size of 4M or more, such as 512M or 2G",
        setting="maxmemory",
    ),
    "maxmemory-policy": Option(
        _one_of(*POLICIES.split(", ")), f"one of {POLICIES}", setting="maxmemory-policy"
    ),
    # The upper bound keeps Redis from hanging. If the OS refuses the open-file limit needed for
    # maxclients, Redis blocks while it retries with gradually lower limits.
    "maxclients": Option(
        _number_from(MIN_CLIENTS, 10**6),
        f"a number from {MIN_CLIENTS} to 1000000",
        setting="maxclients",
    ),
    "notify-keyspace-events": Option(
        _events,
        f"nothing, or K, E or both with one or more of {EVENT_CLASSES}, such as KEA",
        setting="notify-keyspace-events",
    ),
    "client-output-buffer-limit-pubsub": Option(
        _buffer,
        "0 for no limit, or two sizes of 1K or more, larger first, and seconds, such as 32M 8M 60",
        setting="client-output-buffer-limit pubsub",
    ),
    "timeout": Option(_number_from(0), "0 or a number of seconds", setting="timeout"),
    "tcp-keepalive": Option(_number_from(0), "0 or a number of seconds", setting="tcp-keepalive"),
    "slowlog-log-slower-than": Option(
        _number_from(-1), "-1, 0 or a number of microseconds", setting="slowlog-log-slower-than"
    ),
    "persistence": Option(
        _one_of(*PERSISTENCE),
        f"one of {', '.join(PERSISTENCE)}",
        controls="appendonly|appendfsync|save",
    ),
    "databases": Option(_number_from(1, 10000), "a number from 1 to 10000", controls="databases"),
    # ``modules`` and ``redis-conf`` are copied to the peer databag only after Redis has validated
    # them (see ``Setup``), because an invalid line might contain a password.
    "modules": Option(controls="loadmodule", is_recorded=False),
    "redis-conf": Option(is_recorded=False),
    "down-after": Option(
        _number_from(_MIN_MS, _MAX_MS),
        f"a number from {_MIN_MS} to {_MAX_MS}",
        controls="min-replicas-max-lag",
    ),
    "failover-quorum": Option(),
    "start-empty": Option(),
    "replicate-from": Option(),
    "primary-name": Option(
        _primary_name, "letters, digits, _, . and -, with a letter or digit first"
    ),
    "expose-external": Option(exposure.parse_type, "false, nodeport or loadbalancer"),
    "expose-replicas": Option(),
    "loadbalancer-extra-annotations": _ANNOTATIONS,
    "loadbalancer-primary-annotations": _ANNOTATIONS,
    "loadbalancer-replicas-annotations": _ANNOTATIONS,
    "system-users": Option(controls="requirepass|masterauth"),
    "users": Option(),
    "applications-without-password": _APPLICATIONS,
    "applications-without-tls": _APPLICATIONS,
    "pause-after-unit-refresh": Option(_one_of(*PAUSES), f"one of {', '.join(PAUSES)}"),
    "metrics-keys": Option(
        metrics_keys.normalise, metrics_keys.VALID_VALUES, entries=metrics_keys.entries
    ),
    "backup-key": Option(),
    "backup-retention": Option(
        lambda text: None if schedule.parse_retention(text) is None else text,
        "nothing, or a number of backups, an age in days or weeks, or both, such as 7, 30d",
    ),
    "backup-schedule": _SCHEDULE,
    "backup-verify-schedule": _SCHEDULE,
    "continuous-backup": Option(),
    "tls-auth-clients": Option(controls="tls-auth-clients"),
    "tls-client-ca": Option(),
    "enable-tls": Option(controls="tls-.*"),
    "certificate-extra-sans": Option(
        _list_of(_host), "ASCII hostnames and IP addresses, separated by commas", entries=_words
    ),
}
"""Every option of ``config.yaml``."""


def option_for(setting: str) -> str | None:
    """Return the first option that determines a Redis setting."""
    for name, option in OPTIONS.items():
        if setting == option.setting or re.fullmatch(option.controls, setting):
            return name
    return None


class Options:
    """The effective value of every charm option, as a string. An unset secret option is empty.

    An invalid or missing option falls back to its last valid value from the peer databag, and then
    to its default. Options can be missing during a rollback, when Juju 4 passes the older charm
    revision's options to units that still run the newer revision.
    """

    def __init__(self, given: OptionValues, recorded: OptionValues, defaults: OptionValues):
        # During a charm rollback, Juju omits the options that the older revision lacks. So a
        # missing option indicates a rollback. Options without a default do not count, because Juju
        # also omits them when they are unset.
        is_rollback = any(name not in given and defaults[name] is not None for name in OPTIONS)
        self.requested: OptionValues = {**defaults, **(recorded if is_rollback else {}), **given}
        """The option values before validation."""
        self.accepted, self.problem = accept(self.requested, recorded, defaults)

    def __getitem__(self, name: str) -> str:
        return self.accepted[name]

    def is_on(self, name: str) -> bool:
        return self[name] == "true"

    def record_changes(self, app_data: Callable[[str], str]) -> dict[str, str]:
        """Return the peer databag entries that the leader has to update."""
        values = {name: self[name] for name, option in OPTIONS.items() if option.is_recorded}
        # Keep options that this revision does not know. During a rollback, the units that still
        # run the newer revision need them.
        text = json.dumps(migrations.options(app_data) | values, sort_keys=True)
        changes = {} if text == app_data(c.OPTIONS_KEY) else {c.OPTIONS_KEY: text}
        return migrations.peer_changes(app_data) | changes


def accept(*sources: OptionValues) -> tuple[dict[str, str], str | None]:
    """Pick each option's value from the first of ``sources`` in which the value is valid.

    Also return an error message if ``sources[0]`` has an invalid value.
    """
    found, problem = {}, None
    for name, option in OPTIONS.items():
        values = [source[name] for source in sources if name in source]
        checked = [option.read(value) for value in values]
        found[name] = next(value for value in checked if value is not None)
        if checked[0] is None:
            entry = option.faulty_entry(values[0])
            form = messages.BAD_SETTING if entry is None else messages.BAD_ENTRY
            problem = problem or _invalid_message(
                name, values[0] if entry is None else entry, option.valid_values, form
            )
    return found, problem


def _invalid_message(
    name: str, value: object, valid_values: str, form: str = messages.BAD_SETTING
) -> str:
    text = str(value)
    if len(text) > _MAX_SHOWN:
        # The fault is often at the end, as with a port after a hostname.
        text = f"{text[: _MAX_SHOWN // 2]}...{text[-_MAX_SHOWN // 2 :]}"
    # The escapes reveal a character that is invisible, or that looks like a hyphen.
    shown = json.dumps(text, ensure_ascii=bool(re.search(r"[^\w -~]", text)))
    return form.format(option=name, value=shown, valid_values=valid_values)


def primary_name(
    options: OptionValues, app: str, kept: str | None
) -> tuple[str | None, str | None]:
    """Return Sentinel's master name, plus an error if ``primary-name`` asks for a rename.

    ``kept`` is the name in use, or None before the first start. An empty name stands for the
    application name. The result is None if the option is invalid and no name is in use yet.
    """
    wanted = _primary_name(plain(options["primary-name"]))
    if kept is None:
        return wanted, None
    name = kept or app
    if wanted and wanted != name:
        return kept, messages.NAME_STAYS.format(name=name)
    return kept, None


def config(accepted: Mapping[str, str], databases: int | None) -> Config:
    """Build the ``Config``. ``databases`` is the count stored in the peer databag, if any."""
    settings = {each.setting: accepted[name] for name, each in OPTIONS.items() if each.setting}
    settings["appendfsync"] = PERSISTENCE[accepted["persistence"]]
    # Reserve connections for replicas, Sentinels and the charm.
    settings["maxclients"] = str(int(accepted["maxclients"]) + c.CLIENTS_ROOM)
    percent = None
    if accepted["maxmemory"].endswith("%"):
        percent = int(settings.pop("maxmemory")[:-1])
    chosen = int(accepted["databases"])
    # Never reduce ``databases``: Redis does not start if a removed database contains data.
    present = databases or chosen
    problem = None
    if chosen < present:
        valid_values = f"{present} or more, since there may be data in all of them"
        problem = _invalid_message("databases", chosen, valid_values)
    keys = metrics_keys.parse(accepted["metrics-keys"]) or ()
    count = max(chosen, present)
    if beyond := next((key for key in keys if key.database >= count), None):
        entry, valid_values = f"db{beyond.database}={beyond.name}", f"keys in db0 to db{count - 1}"
        problem = problem or _invalid_message("metrics-keys", entry, valid_values)
    return Config(
        down_after_ms=int(accepted["down-after"]),
        settings=tuple(settings.items()),
        memory_percent=percent,
        memory_bytes=int(accepted["memory"] or 0),
        millicores=int(accepted["cpu"].removesuffix("m") or 0),
        volume_bytes=int(accepted["volume-size"] or 0),
        persistence=accepted["persistence"],
        databases=present,
        more_databases=chosen if chosen > present else 0,
        pause_after=accepted["pause-after-unit-refresh"],
        metrics_keys=tuple(key for key in keys if key.database < present),
        accepted=accepted,
        problem=problem,
    )
