# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the charm, the process ``backups.worker`` and the store exchange."""

import json
from dataclasses import asdict, dataclass, field, fields
from typing import Any

import constants as c
from core.backups import Work, name_at
from core.schedule import Retention
from core.timelines import Base

BACKUP_STATE = f"{c.STORAGE_DIR}/backup-state"
"""The name of a backup in progress, so that the next pod finds one that was lost."""
RESTORE_STATE = f"{c.STORAGE_DIR}/restore-state"
"""When which backup began to be restored, and how that went: the pod agent writes it."""


@dataclass(frozen=True)
class StoreSettings:
    """The arguments of ``backups.store.Store``."""

    kind: str
    info: dict[str, str] = field(repr=False)
    proxies: dict[str, str] = field(repr=False)


@dataclass(frozen=True)
class Origin:
    """Who makes a backup."""

    application: str = ""
    model: str = ""
    unit: str = ""
    revision: str = ""
    deployment: str = ""
    """Differs also for an application that is deployed again under the same name."""


@dataclass(frozen=True)
class Request:
    """What the process ``backups.worker`` is to do."""

    work: Work
    store: StoreSettings
    origin: Origin
    keys: str = field(default="", repr=False)
    """Of age, one on each line. The first encrypts."""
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
    due_s: float = 0.0
    """The schedule makes no backup if the store has one since then."""
    retention: Retention = Retention()

    @property
    def name(self) -> str:
        """The backup that this is about, or the time."""
        if self.work is Work.RESTORE:
            return self.to_time or self.restores
        return name_at(self.began_s)

    def encode(self) -> str:
        return json.dumps(asdict(self))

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


@dataclass(frozen=True)
class Manifest(Origin):
    """The description of a backup in the store. Its keys have ``-`` for ``_``."""

    backup_id: str = ""
    made_by: str = ""
    """The value of a ``Work``."""
    bytes: int | None = None
    sha256: str = ""
    keys: int | None = None
    format: str = ""
    server: str = ""
    host: str = ""
    """Of the Redis that was copied."""
    encrypted: bool = False
    history: str = ""
    """The replication ID of the stream that goes on from it; empty: it is no base of a period."""
    offset: int | None = None
    database: int | None = None
    """The one that is selected in the stream at ``offset``."""
    copied: int | None = None
    """The second, since 1970, in which Redis took the copy."""

    @property
    def base(self) -> Base | None:
        if not self.history or self.offset is None or self.copied is None:
            return None
        return Base(self.backup_id, self.history, self.offset, (self.copied + 1) * 1000)

    def encode(self) -> str:
        return json.dumps({k.replace("_", "-"): v for k, v in asdict(self).items()}, indent=2)

    @classmethod
    def decode(cls, text: str) -> "Manifest":
        """Take what is usable: anybody may have written the file, also a later release."""
        try:
            found = dict(json.loads(text))
        except (ValueError, TypeError):
            return cls()
        usable: dict[str, Any] = {}
        for each in fields(cls):
            value = found.get(each.name.replace("_", "-"))
            if type(value) is (int if each.default is None else type(each.default)):
                usable[each.name] = value
        return cls(**usable)
