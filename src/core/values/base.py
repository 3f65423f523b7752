# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The base classes of all values.

They are msgspec's structs, because every hook would compile the methods of dataclasses again.
"""

import json
from collections.abc import Hashable
from typing import TYPE_CHECKING, Annotated, Self, dataclass_transform, get_origin

from msgspec import Meta, Struct, convert, field, to_builtins
from msgspec.structs import astuple, fields

if TYPE_CHECKING:
    # The type checker verifies the keywords of this function, but not those of msgspec's.
    from dataclasses import replace as replace
else:
    from msgspec.structs import replace as replace

type Hidden[T] = Annotated[T, "hidden"]
"""The type of a field that is secret or long, and is left out of ``repr`` and so of the logs."""
type Name = Annotated[str, Meta(pattern=r"(?a)^[\w.-]{1,253}\Z")]
type Address = Annotated[str, Meta(pattern=r"(?a)^[\w.:\[\]-]{1,300}\Z")]


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
class Value(Struct, frozen=True):
    """Immutable, and compared by its class and fields. A default of ``{}`` is not shared."""

    def __repr__(self) -> str:
        # A digest of this text changes with the fields, so it must not outlast the pod.
        names = (each.name for each in fields(self) if get_origin(each.type) is not Hidden)
        shown = ", ".join(f"{name}={getattr(self, name)!r}" for name in names)
        return f"{type(self).__name__}({shown})"

    def __hash__(self) -> int:
        # Leave out mappings, so that a step which contains one can still be a dictionary key.
        return hash(tuple(each for each in astuple(self) if isinstance(each, Hashable)))


class AgentReport(Value, rename="camel"):
    """JSON from the pod agent. Decoding checks the types and constraints of its fields."""


class Record(Value):
    """A value that is stored as JSON, in a databag or a file."""

    def encode(self) -> str:
        # Sorted, so that equal values have equal texts and digests.
        return json.dumps(to_builtins(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> Self:
        """Ignore the fields of later charm revisions. An empty text has only defaults."""
        # msgspec's own parser refuses the lone surrogates that an error message may have.
        return convert(json.loads(text or "{}"), cls)
