# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""One module for each interface: what its databags say, and what is written there."""

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True)
class RelationView:
    """A relation with another application, and what has been published there."""

    id: int
    unit_data: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """The databag of this unit."""
    app_data: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """The databag of this application. Leader only."""
