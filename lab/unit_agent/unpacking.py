"""Unpacks a charm into a new pod as Juju does, with an fsync for each file.

Source: ``writeFile`` in https://github.com/juju/utils/blob/master/zip/zip.go
"""

import os
import shutil
import threading
import zipfile
from pathlib import Path

_ARCHIVING = threading.Lock()


def archive_of(charm_dir: Path) -> Path:
    """Return a zip of the charm directory, creating it next to the directory on first use."""
    archive = charm_dir.with_name(f"{charm_dir.name}.charm")
    with _ARCHIVING:
        if not archive.exists():
            # Level 1 compresses fastest and does not change the time to unpack.
            with zipfile.ZipFile(
                archive, "w", zipfile.ZIP_DEFLATED, compresslevel=1, strict_timestamps=False
            ) as out:
                for path in sorted(charm_dir.rglob("*")):
                    out.write(path, path.relative_to(charm_dir))
    return archive


def unpack(archive: Path, target: Path) -> None:
    """Replace ``target`` with the archive's files, preserving modes but not mtimes."""
    if target.exists():
        shutil.rmtree(target)
    with zipfile.ZipFile(archive) as packed:
        for member in packed.infolist():
            path = Path(packed.extract(member, target))
            path.chmod(member.external_attr >> 16 & 0o777)
            if not member.is_dir():
                with path.open("rb") as file:
                    os.fsync(file.fileno())
