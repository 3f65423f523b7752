# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects pod placement and refresh progress."""

import re

from context.hook import Hook
from core.values.maintenance import MaintenanceView


def with_revision(hook: Hook, view: MaintenanceView) -> MaintenanceView:
    """During a refresh, add the revision of this unit's charm."""
    return view._replace(charmhub_revision=_charmhub_revision(hook)) if view.refresh else view


def _charmhub_revision(hook: Hook) -> int | None:
    # No hook tool names the revision. Juju writes the charm's URL into this file.
    file = hook.charm.charm_dir / ".juju-charm"
    found = re.fullmatch(r"ch:.*-(\d+)", file.read_text().strip()) if file.exists() else None
    return int(found[1]) if found else None
