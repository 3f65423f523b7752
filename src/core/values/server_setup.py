# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The requested and the effective values of the ``modules`` and ``redis-conf`` options.

The leader validates the options against the server in its image, and stores the result in the peer
databag as a ``Setup``. Units apply that ``Setup``, never the options directly.
"""

import json
import re
from collections.abc import Iterable

from core.values.base import Record, Value, replace
from core.values.guarantees import violated
from core.values.nodes import RedisView

ALL, NONE = "all", "none"
"""Values of the option ``modules``."""
NEW = "new"
"""Marks a new deployment. The peer databag stores this string instead of a ``Setup`` until the
primary responds for the first time."""
_PREFIX = re.compile(r"^(lib)?(valkey[-_]?|redis[-_]|redi(?=search)|redis|re(?=json))?(?=.)")


def module_name(file: str) -> str:
    """Return a module's short name, such as ``json`` for both ``rejson.so`` and ``libjson.so``."""
    return _PREFIX.sub("", file.rpartition("/")[2].lower().removesuffix(".so"))


def module_files(names: Iterable[str], files: Iterable[str]) -> tuple[str, ...]:
    """Return the files that provide the named modules."""
    wanted = set(names)
    return tuple(file for file in files if module_name(file) in wanted)


class SetupRequest(Value):
    """The parsed ``modules`` and ``redis-conf`` options."""

    modules: str = ""
    """ALL, NONE or comma-separated names; empty to keep the current modules."""
    lines: tuple[tuple[str, str], ...] = ()
    """The settings in ``redis-conf``, as (name, value) pairs."""

    @property
    def conf(self) -> str:
        """The requested settings, in the syntax of the ``redis-conf`` option."""
        return "\n".join(f"{name} {json.dumps(value)}" for name, value in self.lines)


class Setting(Value):
    name: str
    """The setting's name, with the client class if any: ``client-output-buffer-limit normal``."""
    value: str
    """The value, in the form that ``CONFIG GET`` returns."""
    is_live: bool = True
    """The setting can be changed at run time with ``CONFIG SET``."""
    is_removed: bool = False
    """The setting was removed from ``redis-conf``, and ``value`` is the server's default. The
    entry is kept until every Redis server uses the default again."""

    @property
    def line(self) -> str:
        """The ``redis.conf`` line, escaped so that the value is always a single argument."""
        setting, _, kind = self.name.partition(" ")
        value = f"{kind} {self.value}" if kind else self.value
        escaped = "".join(
            chr(byte) if 32 <= byte < 127 and byte not in b'"\\' else f"\\x{byte:02x}"
            for byte in value.encode()
        )
        return f'{setting} "{escaped}"'

    def differs_on(self, redis: RedisView) -> bool:
        """Whether the given Redis server reports a different value for this setting."""
        return redis.settings.get(self.name, self.value) != self.value


class Setup(Record):
    """The modules and settings that every Redis server should have."""

    request: SetupRequest = SetupRequest()
    """The values of the ``modules`` and ``redis-conf`` options that produced this setup."""
    modules: tuple[str, ...] = ()
    settings: tuple[Setting, ...] = ()


class CheckResult(Value):
    """The result of validating ``modules`` and ``redis-conf``; all None if inconclusive."""

    accepted: Setup | None = None
    problem: str | None = None


class SetupView(Value):
    request: SetupRequest | None = SetupRequest()
    """The parsed ``modules`` and ``redis-conf`` options; None if either cannot be parsed."""
    recorded: Setup | None = None
    """The validated setup in the peer databag; None if no module or setting was ever
    configured."""
    checked: Setup | None = None
    """The modules and settings that passed validation in this hook. Set only on the leader."""
    problem: str | None = None
    """Why ``modules`` or ``redis-conf`` was rejected. The last valid setup stays in use."""
    is_marked_new: bool = False
    is_check_due: bool = False
    """``modules`` or ``redis-conf`` needs validation, and the container is ready for the check."""
    persistence: str = "fast"

    @property
    def in_use(self) -> Setup:
        return self.recorded or Setup()

    def settings_for(self, version: str) -> tuple[Setting, ...]:
        """Return the settings for a server of this version, with defaults for the unsafe ones.

        A recorded setting becomes unsafe with a change of the charm, of the image or of
        ``persistence``.
        """

        def safe(setting: Setting) -> Setting:
            guarded = violated(self.persistence, setting.name, setting.value, version)
            return replace(setting, value=guarded.default) if guarded else setting

        return tuple(map(safe, self.in_use.settings))

    @property
    def depends_on_version(self) -> bool:
        """Whether a recorded setting is safe on some servers only."""
        found = (violated(self.persistence, s.name, s.value) for s in self.in_use.settings)
        return any(guarded and guarded.safe_versions for guarded in found)

    @property
    def is_pending(self) -> bool:
        return self.request != self.in_use.request

    @property
    def changes_modules(self) -> bool:
        """Whether the ``modules`` option has a new value that may load more modules."""
        asked = self.request.modules if self.request else ""
        return asked not in ("", NONE, self.in_use.request.modules)
