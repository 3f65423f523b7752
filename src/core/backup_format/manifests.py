# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The manifest that is stored next to each backup."""

import json
from typing import Any, Self

from msgspec.structs import asdict, fields

from core.backup_format.timelines import Base
from core.values.backups import Origin

MANIFEST = ".json"
"""The suffix of a manifest's object name."""


class Manifest(Origin):
    """A backup's metadata. The JSON keys use ``-`` instead of ``_``."""

    backup_id: str = ""
    made_by: str = ""
    """The backup's trigger, as a ``Work`` value such as ``schedule`` or ``create-backup``."""
    bytes: int | None = None
    sha256: str = ""
    keys: int | None = None
    format: str = ""
    server: str = ""
    host: str = ""
    """The host of the Redis that was backed up."""
    encrypted: bool = False
    key_id: str = ""
    """Identifies the encryption key without revealing it."""
    history: str = ""
    """The snapshot's replication ID; empty if it cannot serve as a base backup."""
    offset: int | None = None
    database: int | None = None
    """The database selected in the replication stream at ``offset``."""
    copied: int | None = None
    """The Unix time of the snapshot."""

    @property
    def base(self) -> Base | None:
        if not self.history or self.offset is None or self.copied is None:
            return None
        time_ms = (self.copied + 1) * 1000
        return Base(self.backup_id, self.history, self.offset, time_ms, self.deployment)

    def encode(self) -> str:
        return json.dumps({k.replace("_", "-"): v for k, v in asdict(self).items()}, indent=2)

    @classmethod
    def decode(cls, text: str) -> Self:
        """Parse leniently, since the file may come from a later release or another tool."""
        try:
            found = dict(json.loads(text))
        except ValueError, TypeError:
            return cls()
        usable: dict[str, Any] = {}
        for each in fields(cls):
            value = found.get(each.name.replace("_", "-"))
            if type(value) is (int if each.default is None else type(each.default)):
                usable[each.name] = value
        return cls(**usable)
