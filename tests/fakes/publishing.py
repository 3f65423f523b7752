# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What `make release` reads: packed charms, and the registry through skopeo."""

import json
import zipfile
from pathlib import Path

import yaml

METADATA = Path(__file__).parents[2] / "metadata.yaml"
INDEX = {
    "Digest": "sha256:0",
    "manifests": [{"platform": {"os": "linux", "architecture": a}} for a in ("amd64", "arm64")],
}


def install_skopeo(folder: Path) -> None:
    (folder / "skopeo").write_text(f"#!/bin/sh\necho '{json.dumps(INDEX)}'\n")
    (folder / "skopeo").chmod(0o755)


def packed_charm(
    path: Path, name: str = "redis-k8s", architecture: str = "amd64", base: str = "ubuntu@26.04"
) -> Path:
    metadata = yaml.safe_load(METADATA.read_text()) | {"name": name}
    system, _, channel = base.partition("@")
    bases = [{"name": system, "channel": channel, "architectures": [architecture]}]
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("metadata.yaml", yaml.safe_dump(metadata, sort_keys=False))
        archive.writestr("manifest.yaml", yaml.safe_dump({"bases": bases}))
    return path
