# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a hook tells a process beside it."""

import hashlib
import json
from dataclasses import asdict, dataclass, field

from core.backups import Report, Work, name_at
from core.manifests import Manifest, Origin
from core.schedule import Retention

__all__ = ["Manifest", "Origin", "Request", "StoreSettings"]


@dataclass(frozen=True)
class StoreSettings:
    """The arguments of ``backups.store.Store``."""

    kind: str
    info: dict[str, str] = field(repr=False)
    proxies: dict[str, str] = field(repr=False)


@dataclass(frozen=True)
class Request:
    """What a job or the archiver is to do."""

    work: Work
    store: StoreSettings
    origin: Origin
    keys: str = field(default="", repr=False)
    """The age identities that decrypt backups, one per line. The first also encrypts."""
    began_s: float = 0.0
    """A backup that this request makes is named after it."""
    restores: str = ""
    """The name of the backup to restore; with ``to_time``, of the one to begin with, if any."""
    to_time: str = ""
    """The time to restore, or ``latest``."""
    timeline: str = ""
    """Of that time, if the operator has chosen one."""
    started_empty_ms: int = 0
    """When the action ``start-empty`` last ran."""
    saves: bool = True
    """A restore first stores the current data."""
    is_dry_run: bool = False
    """A restore verifies the data, and replaces nothing."""
    reserved_bytes: int = 0
    """The disk space that a dry run leaves to Redis."""
    allows_failed_commands: bool = False
    due_s: float = 0.0
    """The schedule makes no backup if the store has one since then."""
    retention: Retention = Retention()

    @property
    def name(self) -> str:
        """The backup that this is about, or the time."""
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
        """Identifies the key that encrypts, and does not reveal it; empty: there is none."""
        first = self.keys.partition("\n")[0]
        return hashlib.sha256(first.encode()).hexdigest()[:16] if first else ""

    def encode(self) -> str:
        # Juju returns the settings of the store in another order in each hook.
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> "Request":
        found = json.loads(text)
        return cls(
            work=Work(found.pop("work")),
            store=StoreSettings(**found.pop("store")),
            origin=Origin(**found.pop("origin")),
            retention=Retention(**found.pop("retention")),
            **found,
        )
