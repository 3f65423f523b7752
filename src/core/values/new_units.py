# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The units that were deployed or added, until all of them are ready."""

from core.values.base import Value

START_LIMIT_S = 180
"""How long new units may take before the statuses give a diagnosis instead of progress."""


class NewUnits(Value):
    """The leader's record in the peer databag."""

    hosts: tuple[str, ...] = ()
    since_s: int = 0
    """The Unix time at which the last of them was added."""

    def encode(self) -> str:
        return " ".join((str(self.since_s), *self.hosts)) if self.hosts else ""

    @classmethod
    def decode(cls, text: str) -> "NewUnits":
        since_s, *hosts = text.split() or ["0"]
        return cls(tuple(hosts), int(since_s))
