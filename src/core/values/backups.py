# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Names, progress reports and collected state of backups and restores."""

import enum
from datetime import UTC, datetime

import messages
from core.parsers import timestamps
from core.values.base import AgentReport, Record, Value, replace

RETRY_S = 3600.0
"""The delay before a failed scheduled backup is retried. There is no retry if the next scheduled
backup is due first."""
_NAME = "%Y-%m-%dT%H:%M:%SZ"


def name_at(time_s: float) -> str:
    """Return the backup name for a start time."""
    return datetime.fromtimestamp(int(time_s), UTC).strftime(_NAME)


def time_of(name: str) -> int | None:
    """Return the start time in a backup name, or None if the charm did not generate the name."""
    try:
        return int(datetime.strptime(name, _NAME).replace(tzinfo=UTC).timestamp())
    except ValueError:
        return None


def target_text(name: str) -> str:
    """Describe a restore target. A timestamp without milliseconds is taken as a backup ID."""
    if name == timestamps.LATEST:
        return "the latest point in time"
    time_ms = timestamps.parse_ms(name)
    is_point = time_ms is not None and timestamps.format_ms(time_ms) == name
    return f"point in time {name}" if is_point else f"backup {name}"


def size_text(size_bytes: int) -> str:
    for unit, power in (("GB", 9), ("MB", 6), ("kB", 3)):
        if size_bytes >= 10**power:
            return f"{size_bytes / 10**power:.1f} {unit}"
    return f"{size_bytes} B"


class Work(enum.StrEnum):
    """The kind of backup job. The values are stored in manifests."""

    BACKUP = "create-backup"
    SCHEDULE = "schedule"
    BASE = "continuous-backup"
    """A full backup that starts automatically when continuous backup needs a base backup."""
    RESTORE = "restore"
    LIST = "list"


class JobState(enum.StrEnum):
    RUNS = "runs"
    LOADS = "loads"
    """The pod agent has received the backup. From here on, the agent finishes the restore even if
    the charm's restore process dies."""
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"


class Origin(Value):
    """The application and unit that created a backup."""

    application: str = ""
    model: str = ""
    unit: str = ""
    revision: str = ""
    deployment: str = ""
    """An ID of the deployment. It changes if the application is redeployed under the same name."""


class Report(Record):
    """The progress or result of a backup or restore. Times are Unix times."""

    work: Work
    name: str
    began_s: float
    state: JobState = JobState.RUNS
    text: str = ""
    """An optional status message."""
    ended_s: float = 0.0
    retry_s: float | None = None
    """The earliest time for a scheduled retry."""
    stored: str = ""
    """The name of the backup in the object store. If the job was skipped because a suitable backup
    already existed, this field names the existing backup."""
    stored_bytes: int = 0
    restores_keys: bool = False
    """Whether the restore is expected to load at least one Redis key."""
    warning: str = ""
    """A problem that did not fail the job, such as old backups not being deleted."""
    is_logged: bool = False
    """A hook has written the result to Juju's log."""
    has_failed_action: bool = False
    """The action that began this restore has reported its failure, so no status does."""
    is_dry_run: bool = False
    keys: int = 0
    """The number of keys that a restore verified."""
    data_bytes: int = 0
    """The size of the verified data as an RDB file."""

    @property
    def has_ended(self) -> bool:
        return self.state not in (JobState.RUNS, JobState.LOADS)

    @property
    def may_be_unneeded(self) -> bool:
        """Whether a scheduled job is still checking if the store already has its backup."""
        return self.work is Work.SCHEDULE and self.state is JobState.RUNS and not self.text

    def done(self, now_s: float) -> Report:
        """Return a copy of the report, marked as successful."""
        text = self._sentence(messages.RESTORED) if self.work is Work.RESTORE else ""
        if self.is_dry_run:
            size, seconds = size_text(self.data_bytes), now_s - self.began_s
            text = self._sentence(
                messages.DRY_RUN_PASSED, keys=self.keys, size=size, seconds=seconds
            )
        text = "; ".join(filter(None, (text, self.warning)))
        return replace(self, state=JobState.DONE, text=text, ended_s=now_s)

    def failed(self, reason: object, now_s: float, retry_after_s: float = RETRY_S) -> Report:
        form = messages.RESTORE_FAILED if self.work is Work.RESTORE else messages.BACKUP_FAILED
        text = self._sentence(messages.DRY_RUN_FAILED if self.is_dry_run else form, reason=reason)
        return replace(
            self, state=JobState.FAILED, text=text, ended_s=now_s, retry_s=now_s + retry_after_s
        )

    def cancelled(self, now_s: float) -> Report:
        return replace(self.failed(messages.JOB_CANCELLED, now_s), state=JobState.CANCELLED)

    def _sentence(self, form: str, **values: object) -> str:
        text = form.format(name=self.name, target=target_text(self.name), **values)
        return text[0].upper() + text[1:]


class RestorePhase(enum.StrEnum):
    """The phase of a restore. The values must match the pod agent's."""

    FETCHING = "fetching"
    LOADING = "loading"
    RESTORED = "restored"
    FAILED = "failed"


class RestoreStatus(AgentReport, rename="kebab"):
    """The pod agent's report on the latest restore."""

    name: str
    began_s: int
    phase: RestorePhase
    cause: str = ""


class VolumeJobState(Value):
    """Job state stored on the volume, which survives a pod restart."""

    backup: str = ""
    """The name of a backup that has started and not finished."""
    restore: RestoreStatus | None = None
    has_incoming: bool = False
    """The file ``RESTORE_INCOMING`` exists. It may still be empty or incomplete."""


class BackupFiles(Value):
    """The backup control files that the charm has written for the pod agent."""

    alarm_s: int | None = None
    has_progress: bool = False
    """Whether the file with the continuous backup metrics (``ARCHIVE_PROGRESS``) exists."""


class ArchiverReport(Record):
    """The health of continuous backup."""

    store_problem: str = ""
    redis_problem: str = ""
    is_store_protected: bool = False
    """The cause of ``store_problem`` is a policy that forbids overwrites."""
    lacks_base_s: float | None = None
    """The Unix time at which the archiver last found the base backup missing. None if a base
    backup exists, or if the archiver has not checked yet."""
    gap_ms: int = 0
    """When the latest gap in the archived writes ended, or 0 if there was no gap."""
    gap_stored_s: float = 0.0
    """The Unix time at which uploads resumed after the latest gap in the archive. 0 if they
    resumed before this archiver process started."""
    oldest_ms: int = 0
    """The Unix time of the oldest archived writes, in milliseconds; 0 if unknown."""

    @property
    def problem(self) -> str:
        return self.store_problem or self.redis_problem


class ArchiverView(Value):
    runs: bool = False
    is_current: bool = False
    """The continuous backup process is running with the current credentials and keys."""
    has_log: bool = False
    report: ArchiverReport = ArchiverReport()


class BackupsView(Value):
    is_wanted: bool = False
    """Backups are in use: an object store is related, or ``backup-schedule``,
    ``backup-verify-schedule`` or ``continuous-backup`` is set."""
    problem: str | None = None
    """A configuration error that blocks all backups."""
    is_store_awaited: bool = False
    job_runs: bool = False
    reports: tuple[Report, ...] = ()
    """The job reports of this pod, oldest first."""
    volume: VolumeJobState | None = None
    """The backup and restore state stored on the volume; None if the volume was not read."""
    files: BackupFiles | None = None
    """The backup control files written for the pod agent; None if the container is not ready."""
    restoring: frozenset[str] = frozenset()
    """The hosts that report a restore in its loading phase."""
    now_s: float = 0.0
    archiver: ArchiverView = ArchiverView()

    @property
    def is_store_usable(self) -> bool:
        return not (self.problem or self.is_store_awaited)

    @property
    def latest_backup(self) -> Report | None:
        return next((each for each in self.reports if each.work is not Work.RESTORE), None)

    @property
    def latest_restore(self) -> Report | None:
        return next((each for each in self.reports if each.work is Work.RESTORE), None)
