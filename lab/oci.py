"""Fetches real OCI images with skopeo, and unpacks them with umoci."""

import hashlib
import json
import os
import re
import subprocess
import tarfile
from pathlib import Path
from typing import Any

from lab.programs import require

REGISTRY = "docker://"
TRANSPORTS = (REGISTRY, "docker-archive:", "oci-archive:")
"""The prefixes of a real image's source, as in ``man containers-transports``."""


class FetchError(RuntimeError):
    """An image could not be fetched or unpacked."""


def digest(source: str) -> str:
    """Return the SHA-256 of an image's manifest, without asking if ``source`` names it."""
    named = source.partition("@sha256:")[2] if source.startswith(REGISTRY) else ""
    return named or hashlib.sha256(_run("skopeo", "inspect", "--raw", source)).hexdigest()


def pinned(source: str) -> str:
    """Return a source that means the same after its tag has moved, or in another directory."""
    if source.startswith(REGISTRY):
        return f"{source.partition('@')[0]}@sha256:{digest(source)}"
    transport, _, path = source.partition(":")
    return f"{transport}:{Path.cwd() / path}"


def unpack(source: str, scratch: Path) -> tuple[dict[str, str], list[tarfile.TarInfo]]:
    """Unpack an image into ``scratch/root``, with all files owned by the current user.

    Returns:
        The image's environment, and the files and directories that it does not give to root.
    """
    if source.startswith(REGISTRY):
        # skopeo refuses a tag beside a digest.
        source = re.sub(r":[\w.-]+@", "@", source)
    layout, root = scratch / "layout", scratch / "root"
    # Signatures cannot be stored in the layout, and umoci may not read zstd.
    options = ["--quiet", "--remove-signatures", "--dest-compress-format=gzip"]
    _run("skopeo", "copy", *options, source, f"oci:{layout}:image")
    _run("umoci", "raw", "unpack", "--rootless", "--image", f"{layout}:image", str(root))
    root.chmod(0o755)

    def blob(descriptor: dict[str, Any]) -> Path:
        return layout.joinpath("blobs", *descriptor["digest"].split(":"))

    manifest = json.loads(_run("skopeo", "inspect", "--raw", f"oci:{layout}:image"))
    config = json.loads(blob(manifest["config"]).read_bytes()).get("config", {})
    entries: dict[str, tarfile.TarInfo] = {}
    for layer in manifest["layers"]:
        with tarfile.open(blob(layer)) as archive:
            entries |= {os.path.normpath(entry.name).lstrip("/"): entry for entry in archive}
    owned = [
        entry.replace(name=f"/{name}")
        for name, entry in entries.items()
        if (entry.uid or entry.gid) and not entry.issym() and (root / name).exists()
    ]
    return dict(pair.split("=", 1) for pair in config.get("Env") or ()), owned


def _run(*argv: str) -> bytes:
    require(argv[0])
    done = subprocess.run(argv, capture_output=True, check=False)
    if done.returncode:
        raise FetchError(f"{argv[0]} failed: {done.stderr.decode(errors='replace').strip()}")
    return done.stdout
