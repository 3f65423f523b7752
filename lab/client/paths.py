"""Locations of the model directories and the build cache."""

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def home() -> Path:
    """Return the parent directory of all models: ``$LAB_HOME``, or a per-user default."""
    return Path(os.environ.get("LAB_HOME") or f"/tmp/juju-lab-{os.getuid()}").absolute()


def cache() -> Path:
    """Return the build cache directory: ``$LAB_CACHE``, or ``.cache/lab`` in the project."""
    return Path(os.environ.get("LAB_CACHE") or ROOT / ".cache" / "lab").absolute()
