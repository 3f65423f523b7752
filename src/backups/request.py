# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The request that a hook passes to a background process."""

import hashlib

from core.parsers.schedule import Retention
from core.values.backups import Origin, Report, Work, name_at
from core.values.base import Hidden, Record, Value


class StoreSettings(Value):
    """The arguments of ``backups.store.Store``."""

    kind: str
    info: Hidden[dict[str, str]]
    proxies: Hidden[dict[str, str]]


class JobRequest(Record):
    """The parameters of a job or of the archiver."""

    work: Work
    store: StoreSettings
    origin: Origin
    keys: Hidden[str] = ""
    """The private keys (``age`` format) that decrypt backups, one per line.

    New backups are encrypted with the first key.
    """
    began_s: float = 0.0
    """The Unix time at which the job started. A new backup is named after this time."""
    restores: str = ""
    """The ID of the backup to restore.

    In a point-in-time restore (``to_time``), the ID is optional and selects the base backup.
    """
    to_time: str = ""
    """The target timestamp of a point-in-time restore, or ``latest``."""
    timeline: str = ""
    """The timeline for ``to_time``, if the operator chose one."""
    started_empty_ms: int = 0
    """When the action ``start-empty`` last ran."""
    saves: bool = True
    """Whether to back up the current data before restoring."""
    is_dry_run: bool = False
    """Verify the restore without replacing any data."""
    reserved_bytes: int = 0
    """The disk space that a dry run must leave free for Redis."""
    allows_failed_commands: bool = False
    due_s: float = 0.0
    """When the scheduled backup was due.

    The job makes no new backup if the store already has a backup from this time or later.
    """
    retention: Retention = Retention()

    @property
    def name(self) -> str:
        """The backup ID or restore time that identifies the job."""
        if self.work is Work.RESTORE:
            return self.to_time or self.restores
        return name_at(self.began_s)

    @property
    def first_report(self) -> Report:
        return Report(self.work, self.name, self.began_s, is_dry_run=self.is_dry_run)

    @property
    def digest(self) -> str:
        return hashlib.sha256(self.encode().encode()).hexdigest()

    @property
    def key_id(self) -> str:
        """A digest that identifies the encryption key; empty without encryption."""
        first = self.keys.partition("\n")[0]
        return hashlib.sha256(first.encode()).hexdigest()[:16] if first else ""
