"""Finds the Python interpreter for a charm base.

Juju picks the charm container's image by the application's base, and ``charmcraft pack`` installs
packages for the Python version of that base.
"""

import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from lab import linux_calls

PYTHONS = {
    "ubuntu@20.04": "3.8",
    "ubuntu@22.04": "3.10",
    "ubuntu@24.04": "3.12",
    "ubuntu@26.04": "3.14",
}
"""Python version by base."""

OWN = ""
"""Pseudo-base that selects the interpreter running the lab."""


class BaseError(Exception):
    """The base is unknown, or its Python version is not installed."""


def is_own(base: str) -> bool:
    """Return whether the interpreter that runs the lab is also the Python of the base."""
    return base == OWN or PYTHONS.get(base) == sysconfig.get_python_version()


def interpreter(base: str = OWN) -> Path:
    """Find the base's Python: the lab's own, on PATH or in pyenv. Or raise ``BaseError``."""
    if is_own(base):
        return Path(sys.executable)
    if base not in PYTHONS:
        raise BaseError(f"unknown base {base!r}, expected one of {', '.join(PYTHONS)}")
    version = PYTHONS[base]
    for candidate in _candidates(version):
        # A pyenv shim exists for every installed version, but fails unless it is selected.
        code = "import sys, ensurepip; print('%d.%d' % sys.version_info[:2])"
        done = subprocess.run([candidate, "-c", code], capture_output=True, text=True, check=False)
        if done.stdout.strip() == version:
            return candidate
    raise BaseError(f"python{version} of the base {base} is not installed")


def _candidates(version: str) -> Iterator[Path]:
    name = f"python{version}"
    if found := shutil.which(name):
        yield Path(found)
    pyenv = Path(os.environ.get("PYENV_ROOT") or Path.home() / ".pyenv")
    yield from sorted(pyenv.glob(f"versions/{version}.*/bin/{name}"))


def python_home(base: str, cache: Path) -> Path:
    """Return a virtual environment without packages, with the base's Python.

    Args:
        base: such as ``ubuntu@24.04``, or ``OWN``.
        cache: cache directory; safe to share between processes.

    Raises:
        BaseError: the base is unknown, or its Python is not installed.
    """
    # Python 3.10 would link to the project's environment, which a non-root charm may not reach.
    python = interpreter(base).resolve()
    digest = hashlib.sha256(f"{python}\n{sys.version if is_own(base) else ''}".encode())
    digest.update(Path(linux_calls.__file__).read_bytes())
    home = cache / "pythons"
    home.mkdir(parents=True, exist_ok=True)
    wanted = home / digest.hexdigest()[:16]
    with (home / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not wanted.exists():
            with tempfile.TemporaryDirectory(dir=home) as scratch:
                made = Path(scratch) / "python"
                subprocess.run([python, "-m", "venv", "--without-pip", made], check=True)
                linux_calls.install(str(made))
                os.rename(made, wanted)
    return wanted


def base_of(charm_dir: Path) -> str:
    """Return the base that a charm was packed for; ``OWN`` if charmcraft did not pack it."""
    manifest = charm_dir / "manifest.yaml"
    if not manifest.exists():
        return OWN
    found: dict[str, Any] = yaml.safe_load(manifest.read_text(encoding="utf-8"))
    first = found["bases"][0]
    return f"{first['name']}@{first['channel']}"
