# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent under test. ``$TEST_AGENT`` selects a build with -race or -cover."""

import functools
import os
import re
from pathlib import Path

from lab.programs import program

GO_ENV = [f"{name}={os.environ[name]}" for name in ("GORACE", "GOCOVERDIR") if os.getenv(name)]
"""Arguments for ``env`` that configure the race detector and coverage. Paths must be absolute."""
_RACE_LOGS = re.findall(r"log_path=(\S+)", os.getenv("GORACE", ""))
OUTPUT_FOLDERS = [*filter(None, [*map(os.path.dirname, _RACE_LOGS), os.getenv("GOCOVERDIR")])]
"""The folders for race logs and coverage, which a chroot must have too."""


@functools.cache
def path() -> Path:
    """Return ``$TEST_AGENT``, or else build the pod agent of this tree."""
    if prebuilt := os.getenv("TEST_AGENT"):
        return Path(prebuilt).resolve(strict=True)
    return program(Path(__file__).parents[3] / "agent", "pod-agent")
