# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An alias of ``trials.pitr`` for scripts outside this repository."""

from trials.pitr import listed, moment_at, not_recorded, not_restored

__all__ = ["listed", "moment_at", "not_recorded", "not_restored"]
