# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups and restores as values: their names, how they go, and what a unit sees of them."""

import enum
import json
from dataclasses import asdict, dataclass, replace
from datetime import datetime, timezone

import messages
from core import moments

RETRY_S = 3600.0
"""After a failed backup the schedule tries again this much later, or at its next time."""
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


def target_text(name: str) -> str:
    """Describe the target of a restore. A point in time has milliseconds; a backup ID has none."""
    if name == moments.LATEST:
        return "the latest point in time"
    time_ms = moments.parse_ms(name)
    is_point = time_ms is not None and moments.text_of(time_ms) == name
    return f"point in time {name}" if is_point else f"backup {name}"


def size_text(size_bytes: int) -> str:
    for unit, power in (("GB", 9), ("MB", 6), ("kB", 3)):
        if size_bytes >= 10**power:
            return f"{size_bytes / 10**power:.1f} {unit}"
    return f"{size_bytes} B"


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
    is_dry_run: bool = False
    keys: int = 0
    """Of the data that a restore has verified."""
    data_bytes: int = 0
    """The size of that data as an RDB file."""

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> "Report":
        found = json.loads(text)
        return cls(work=Work(found.pop("work")), state=JobState(found.pop("state")), **found)

    @property
    def has_ended(self) -> bool:
        return self.state not in (JobState.RUNS, JobState.LOADS)

    def done(self, now_s: float) -> "Report":
        """Return the report after a success."""
        text = self._sentence(messages.RESTORED) if self.work is Work.RESTORE else ""
        if self.is_dry_run:
            size, seconds = size_text(self.data_bytes), now_s - self.began_s
            text = self._sentence(
                messages.DRY_RUN_PASSED, keys=self.keys, size=size, seconds=seconds
            )
        text = "; ".join(filter(None, (text, self.warning)))
        return replace(self, state=JobState.DONE, text=text, ended_s=now_s)

    def failed(self, reason: object, now_s: float, retry_after_s: float = RETRY_S) -> "Report":
        form = messages.RESTORE_FAILED if self.work is Work.RESTORE else messages.BACKUP_FAILED
        text = self._sentence(messages.DRY_RUN_FAILED if self.is_dry_run else form, reason=reason)
        return replace(
            self, state=JobState.FAILED, text=text, ended_s=now_s, retry_s=now_s + retry_after_s
        )

    def cancelled(self, now_s: float) -> "Report":
        return replace(self.failed(messages.JOB_CANCELLED, now_s), state=JobState.CANCELLED)

    def _sentence(self, form: str, **values: object) -> str:
        text = form.format(name=self.name, target=target_text(self.name), **values)
        return text[0].upper() + text[1:]


class RestorePhase(str, enum.Enum):
    """The values are those of the pod agent."""

    FETCHING = "fetching"
    LOADING = "loading"
    RESTORED = "restored"
    FAILED = "failed"


@dataclass(frozen=True)
class RestoreStatus:
    """What the pod agent says of the latest restore."""

    name: str
    began_s: int
    phase: RestorePhase
    cause: str = ""


@dataclass(frozen=True)
class VolumeNotes:
    """What the volume says of jobs, even of those of an earlier pod."""

    backup: str = ""
    """The name of a backup that has started and not finished."""
    restore: RestoreStatus | None = None
    has_incoming: bool = False
    """The pod agent has the file of a restore."""


@dataclass(frozen=True)
class BackupFiles:
    """What the charm has told the pod agent."""

    alarm_s: int | None = None
    has_progress: bool = False
    """The exporter has metrics of continuous backup."""


@dataclass(frozen=True)
class ArchiverReport:
    """How continuous backup is doing."""

    store_problem: str = ""
    redis_problem: str = ""
    lacks_base_s: float | None = None
    """When the store was last found without a base backup of the current timeline."""
    gap_ms: int = 0
    """When the latest gap ended; 0: there was none."""
    gap_stored_s: float = 0.0
    """When this archiver stored the first segment after that gap; 0: another one did."""
    oldest_ms: int = 0
    """Since when the store has segments; 0: not known."""

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> "ArchiverReport":
        return cls(**json.loads(text))

    @property
    def problem(self) -> str:
        return self.store_problem or self.redis_problem


@dataclass(frozen=True)
class ArchiverView:
    runs: bool = False
    is_current: bool = False
    """It runs with the current credentials and keys."""
    has_log: bool = False
    report: ArchiverReport = ArchiverReport()


@dataclass(frozen=True)
class BackupsView:
    is_wanted: bool = False
    """A store is related, or there is a schedule, or continuous backup is on."""
    problem: str | None = None
    """Why nothing can be stored until the operator acts."""
    is_store_awaited: bool = False
    job_runs: bool = False
    reports: tuple[Report, ...] = ()
    """Of this pod, the oldest first."""
    volume: VolumeNotes | None = None
    """None: not read."""
    files: BackupFiles | None = None
    """None: the container is not ready."""
    restoring: frozenset[str] = frozenset()
    """The hosts that have published that Redis loads their backup."""
    now_s: float = 0.0
    archiver: ArchiverView = ArchiverView()

    @property
    def latest_backup(self) -> Report | None:
        return next((each for each in self.reports if each.work is not Work.RESTORE), None)

    @property
    def latest_restore(self) -> Report | None:
        return next((each for each in self.reports if each.work is Work.RESTORE), None)
