# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent under test. ``$TEST_AGENT`` selects a build with -race or -cover."""

import functools
import os
import re
import shlex
from pathlib import Path

from lab.programs import program

GO_ENV = [f"{name}={os.environ[name]}" for name in ("GORACE", "GOCOVERDIR") if os.getenv(name)]
"""Arguments for ``env`` that configure the race detector and coverage. Paths must be absolute."""


@functools.cache
def path() -> Path:
    """Return ``$TEST_AGENT``, or else build the pod agent of this tree."""
    if prebuilt := os.getenv("TEST_AGENT"):
        return Path(prebuilt).resolve(strict=True)
    return program(Path(__file__).parents[3] / "agent", "pod-agent")


def output_mounts() -> str:
    """Return shell commands that mount the folders for race logs and coverage below ``$root``."""
    race_logs = re.findall(r"log_path=(\S+)", os.getenv("GORACE", ""))
    folders = filter(None, [*map(os.path.dirname, race_logs), os.getenv("GOCOVERDIR")])
    return "\n".join(
        f'mkdir -p "$root"{folder}; mount --bind {folder} "$root"{folder}'
        for folder in map(shlex.quote, folders)
    )
