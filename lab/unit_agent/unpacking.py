"""How the charm gets into a new pod: Juju unpacks its archive, and syncs each file to the disk.

Source: ``writeFile`` in https://github.com/juju/utils/blob/master/zip/zip.go
"""

from __future__ import annotations

import os
import shutil
import threading
import zipfile
from pathlib import Path

_ARCHIVING = threading.Lock()


def archive_of(charm_dir: Path) -> Path:
    """Return the archive of a packed charm, which the first call makes beside its directory."""
    archive = charm_dir.with_name(f"{charm_dir.name}.charm")
    with _ARCHIVING:
        if not archive.exists():
            # The lowest level is made soonest, and takes as long to unpack as any other.
            with zipfile.ZipFile(
                archive, "w", zipfile.ZIP_DEFLATED, compresslevel=1, strict_timestamps=False
            ) as out:
                for path in sorted(charm_dir.rglob("*")):
                    out.write(path, path.relative_to(charm_dir))
    return archive


def unpack(archive: Path, target: Path) -> None:
    """Write the files of an archive one after the other, in place of what ``target`` holds.

    They keep their modes, and get the present time.
    """
    if target.exists():
        shutil.rmtree(target)
    with zipfile.ZipFile(archive) as packed:
        for member in packed.infolist():
            path = Path(packed.extract(member, target))
            path.chmod(member.external_attr >> 16 & 0o777)
            if not member.is_dir():
                with path.open("rb") as file:
                    os.fsync(file.fileno())
