# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The options ``modules`` and ``redis-conf`` as values: what is asked for, and what is in use.

The leader has the server of its image check a ``Request``, and records the result as a ``Setup``.
Units follow the record, never the options.
"""

import json
import re
from collections.abc import Iterable
from dataclasses import asdict, dataclass

from core.nodes import RedisView

ALL, NONE = "all", "none"
"""Values of the option ``modules``."""
NEW = "new"
"""In the place of the record, from the deployment until the first primary answers."""
_PREFIX = re.compile(r"^(lib)?(valkey[-_]?|redis[-_]|redi(?=search)|redis|re(?=json))?(?=.)")


def module_name(file: str) -> str:
    """Return ``json`` for ``rejson.so`` of Redis as for ``libjson.so`` of Valkey, and so on."""
    return _PREFIX.sub("", file.rpartition("/")[2].lower().removesuffix(".so"))


def module_files(names: Iterable[str], files: Iterable[str]) -> tuple[str, ...]:
    """Return those of the files that are the named modules."""
    wanted = set(names)
    return tuple(file for file in files if module_name(file) in wanted)


@dataclass(frozen=True)
class Request:
    """What the two options ask for."""

    modules: str = ""
    """ALL, NONE, or names with commas between; empty: as it is."""
    lines: tuple[tuple[str, str], ...] = ()
    """Names and values of settings."""

    @property
    def conf(self) -> str:
        """A value of ``redis-conf`` that asks for ``lines``."""
        return "\n".join(f"{name} {json.dumps(value)}" for name, value in self.lines)


@dataclass(frozen=True)
class Setting:
    name: str
    """``SETTING``, or ``SETTING CLASS``."""
    value: str
    """As ``CONFIG GET`` returns it."""
    is_live: bool = True
    """``CONFIG SET`` can change it."""
    is_removed: bool = False
    """Its line is gone and ``value`` is the default. It stays until all units have that."""

    @property
    def line(self) -> str:
        """For ``redis.conf``: always one directive with one argument, whatever the value."""
        setting, _, kind = self.name.partition(" ")
        value = f"{kind} {self.value}" if kind else self.value
        escaped = "".join(
            chr(byte) if 32 <= byte < 127 and byte not in b'"\\' else f"\\x{byte:02x}"
            for byte in value.encode()
        )
        return f'{setting} "{escaped}"'

    def differs_on(self, redis: RedisView) -> bool:
        """Whether a Redis has another value. One that does not know the setting has none."""
        return redis.settings.get(self.name, self.value) != self.value


@dataclass(frozen=True)
class Setup:
    """The modules and settings that each Redis is to have."""

    request: Request = Request()
    """From which it was made."""
    modules: tuple[str, ...] = ()
    settings: tuple[Setting, ...] = ()

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)

    @staticmethod
    def decode(text: str) -> "Setup":
        found = json.loads(text)
        lines = tuple((name, value) for name, value in found["request"]["lines"])
        return Setup(
            Request(found["request"]["modules"], lines),
            tuple(found["modules"]),
            tuple(Setting(**each) for each in found["settings"]),
        )


@dataclass(frozen=True)
class SetupView:
    request: Request | None = Request()
    """None: an option cannot be read."""
    recorded: Setup | None = None
    """None: there has never been a module or a setting."""
    checked: Setup | None = None
    """What the server has accepted in this hook. Leader only."""
    problem: str | None = None
    """What is refused, and why. The record stays in use."""
    is_marked_new: bool = False

    @property
    def in_use(self) -> Setup:
        return self.recorded or Setup()

    @property
    def is_pending(self) -> bool:
        return self.request != self.in_use.request

    @property
    def changes_modules(self) -> bool:
        """Whether the option ``modules`` has a new value that may turn some on."""
        asked = self.request.modules if self.request else ""
        return asked not in ("", NONE, self.in_use.request.modules)
