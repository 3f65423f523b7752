# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The description of a backup in the store."""

import json
from dataclasses import asdict, dataclass, fields
from typing import Any

from core.timelines import Base

MANIFEST = ".json"
"""The suffix of the name of a manifest."""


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
    key_id: str = ""
    """Identifies the key that has encrypted it; see ``Request.key_id``."""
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
        time_ms = (self.copied + 1) * 1000
        return Base(self.backup_id, self.history, self.offset, time_ms, self.deployment)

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
