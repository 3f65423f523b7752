# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups and restores as values: their names, how they go, and what a unit sees of them."""

import enum
from dataclasses import dataclass
from datetime import datetime, timezone

_NAME = "%Y-%m-%dT%H:%M:%SZ"


def name_at(time_s: float) -> str:
    """Return the name of a backup that begins at a time."""
    return datetime.fromtimestamp(int(time_s), timezone.utc).strftime(_NAME)


def time_of(name: str) -> int | None:
    """Return when a backup began; None: the charm has not given that name."""
    try:
        return int(datetime.strptime(name, _NAME).replace(tzinfo=timezone.utc).timestamp())
    except ValueError:
        return None


class Work(str, enum.Enum):
    """The values are stored in manifests."""

    BACKUP = "create-backup"
    SCHEDULE = "schedule"
    BASE = "continuous-backup"
    """A backup that starts by itself, since a timeline has none."""
    RESTORE = "restore"
    LIST = "list"


class JobState(str, enum.Enum):
    RUNS = "runs"
    LOADS = "loads"
    """The pod agent has the file of a restore, and ends it with or without the process."""
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"


@dataclass(frozen=True)
class Report:
    """How a backup or a restore goes, or how it has ended. Times are seconds since 1970."""

    work: Work
    name: str
    began_s: float
    state: JobState = JobState.RUNS
    text: str = ""
    """For the status; empty: there is nothing to add to ``state``."""
    ended_s: float = 0.0
    retry_s: float | None = None
    """From when on the schedule may try again."""
    stored: str = ""
    """The good backup that it has made, or that the schedule has found in place of a new one."""
    stored_bytes: int = 0
    restores_keys: bool = False
    """The backup to restore is known to have keys."""
    warning: str = ""
    """What to know though it succeeds, such as that old backups were not deleted."""
    is_logged: bool = False
    """A hook has written its end to Juju's log."""

    @property
    def has_ended(self) -> bool:
        return self.state not in (JobState.RUNS, JobState.LOADS)


@dataclass(frozen=True)
class RecorderReport:
    """How continuous backup goes."""

    store_problem: str = ""
    redis_problem: str = ""
    lacks_base_s: float | None = None
    """When the store was last found without a backup from which the timeline goes on."""

    @property
    def problem(self) -> str:
        return self.store_problem or self.redis_problem


@dataclass(frozen=True)
class BackupsView:
    is_wanted: bool = False
    """A store is related, or there is a schedule, or continuous backup is on."""
    problem: str | None = None
    """Why nothing can be stored until the operator acts."""
    is_store_awaited: bool = False
    reports: tuple[Report, ...] = ()
    """Of this pod, the oldest first."""
    restoring: frozenset[str] = frozenset()
    """The hosts that have published that Redis loads their backup."""
    now_s: float = 0.0
    recorder: RecorderReport = RecorderReport()
