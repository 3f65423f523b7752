# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The results of scheduled restore tests. Timestamps are in Unix time."""

import enum
import json
from typing import Self

from msgspec import convert
from msgspec.structs import asdict

import messages
from core.values.backups import name_at, size_text, target_text
from core.values.base import Value


class Outcome(enum.StrEnum):
    """The outcome of a restore test. The values are persisted."""

    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"


class RestoreTest(Value):
    """The result of one test, as saved in the object store and the peer relation."""

    application: str
    model: str
    began_s: float
    outcome: Outcome
    target: str = ""
    """The backup ID or point in time that was tested; empty if no target had been chosen yet."""
    duration_s: float = 0.0
    keys: int = 0
    data_bytes: int = 0
    reason: str = ""
    """Why the test failed or was skipped."""

    @property
    def has_passed(self) -> bool:
        return self.outcome is Outcome.PASSED

    @property
    def details(self) -> str:
        figures = f"{self.keys} keys, {size_text(self.data_bytes)}, in {self.duration_s:.1f} s"
        text = figures if self.has_passed else self.reason
        return f"{target_text(self.target)}: {text}" if self.target else text

    @property
    def text(self) -> str:
        return messages.RESTORE_TEST.format(
            outcome=self.outcome, time=name_at(self.began_s), details=self.details
        )

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> Self | None:
        """Parse a result from JSON, ignoring unknown keys; return None if it is invalid."""
        try:
            found = convert(json.loads(text), cls)
            name_at(found.began_s)  # Raises if began_s is not a valid timestamp.
            return found
        except ValueError, OverflowError, OSError:
            return None


class RestoreTestsView(Value):
    enabled_s: int = 0
    """When the leader first saw ``backup-verify-schedule`` set, or 0 if it has not yet."""
    latest: RestoreTest | None = None
    """The latest result. Kept in the peer databag, so that hooks need not query the object
    store."""
    runs: bool = False
    """A test is running in this pod."""
    ended: RestoreTest | None = None
    """The result of a restore test that finished in this pod and has not been logged yet."""
