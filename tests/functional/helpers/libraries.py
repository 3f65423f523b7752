# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Shared libraries from the C files of this folder."""

import subprocess
from pathlib import Path


def build_library(source: str, target: Path) -> None:
    """Compile without the host's C library, so that the result loads in any image."""
    compiler = ["gcc", "-shared", "-fPIC", "-nostdlib", "-fno-stack-protector"]
    subprocess.run([*compiler, "-o", target, Path(__file__).parent / source], check=True)
