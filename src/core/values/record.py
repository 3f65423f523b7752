# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The JSON form of the values that are stored in databags and files."""

import json
from dataclasses import asdict, dataclass, fields
from typing import TypeVar

R = TypeVar("R", bound="Record")


@dataclass(frozen=True)
class Record:
    def encode(self) -> str:
        # Sorted, so that equal values have equal texts and digests.
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls: type[R], text: str) -> R:
        """Ignore the fields of later charm revisions. An empty text has only defaults."""
        found = json.loads(text or "{}")
        return cls(**{each.name: found[each.name] for each in fields(cls) if each.name in found})
