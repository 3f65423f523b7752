# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which tests run with production timeouts, and how they are kept apart from the others."""

import fcntl
from pathlib import Path

import pytest


def needs_real_timing(item: pytest.Item) -> bool:
    """Return whether a test is marked ``real_timing``, and so runs before the others."""
    return item.get_closest_marker("real_timing") is not None


def has_production_timeouts(item: pytest.Item) -> bool:
    """Return whether a test keeps the product's timeouts. Long tests run one at a time."""
    return needs_real_timing(item) or item.get_closest_marker("long") is not None


class Barrier:
    """Holds each xdist worker back until no worker has a ``real_timing`` test left.

    Every worker holds a shared lock from its collection on, which is before any test starts. The
    kernel releases the lock of a worker that crashes.
    """

    def __init__(self, path: Path):
        self._file = path.open("a")
        fcntl.flock(self._file, fcntl.LOCK_SH)

    def wait(self) -> None:
        """Return when all workers have called this or ``leave``."""
        if not self._file.closed:
            fcntl.flock(self._file, fcntl.LOCK_UN)
            fcntl.flock(self._file, fcntl.LOCK_EX)
            self.leave()

    def leave(self) -> None:
        """Let the other workers continue without this one."""
        self._file.close()
