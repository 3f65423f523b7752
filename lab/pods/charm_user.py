"""Prepares a pod for a charm with ``charm-user: non-root``.

Source: Juju, cmd/containeragent/initialize/command.go.
"""

import json
import os
import stat
from pathlib import Path

from lab import sandbox
from lab.pods.spec import IDENTITIES


def chown_charm(charm: Path, uid: int) -> None:
    """Give the charm's directories and private files to the user, who unpacks them in Juju."""
    for path in (charm, *charm.rglob("*")):
        # The overlay would copy each file that changes its owner.
        if path.is_dir() or not path.lstat().st_mode & stat.S_IROTH:
            os.lchown(path, uid, uid)


def write_identities(top: Path, uid: int) -> None:
    """Make the user an administrator of the Pebble in the root file system ``top``."""
    file = top / IDENTITIES.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    charm = {"access": "admin", "local": {"user-id": uid}}
    file.write_text(json.dumps({"identities": {"charm": charm}}))


def expose_python(top: Path, python_dir: Path) -> None:
    """Let every user in ``top`` run a Python from a private directory, such as pyenv's."""
    prefix = (python_dir / "bin/python3").resolve().parents[1]
    private = [each for each in prefix.parents if not each.stat().st_mode & stat.S_IXOTH]
    if private:
        cover, place = (top / each.relative_to("/") for each in (private[-1], prefix))
        cover.mkdir(parents=True, exist_ok=True)
        sandbox.mount("tmpfs", cover, "tmpfs", data="mode=0755")
        place.mkdir(parents=True)
        sandbox.bind(prefix, place, read_only=True)
