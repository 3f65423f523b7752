# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Upload packed charms and their image to Charmhub, release them, and publish the library."""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import yaml

METADATA = Path(__file__).parents[1] / "metadata.yaml"
LIBRARY = "charms.redis_k8s.v0.redis"


class ReleaseError(Exception):
    """Charmhub lacks something, or has refused; the text says what."""


def release(files: Sequence[Path], channel: str) -> None:
    """Release each file with the image that metadata.yaml names, then publish the library."""
    metadata = yaml.safe_load(METADATA.read_text())
    charm = metadata["name"]
    # Charmhub learns the names of the resources from an uploaded charm.
    revisions = [_upload("upload", str(file)) for file in files]
    resources = []
    for name, resource in metadata["resources"].items():
        if resource["type"] == "oci-image":
            image = f"--image=docker://{resource['upstream-source']}"
            revision = _upload("upload-resource", charm, name, image)
        else:
            revision = _newest_revision(charm, name)
        resources.append(f"--resource={name}:{revision}")
    for revision in revisions:
        _charmcraft("release", charm, f"--revision={revision}", f"--channel={channel}", *resources)
        print(f"Released revision {revision} of {charm} to {channel}")
    # It succeeds if Charmhub has this version, and fails if the content differs from that.
    print(_charmcraft("publish-lib", LIBRARY), end="")


def _upload(*words: str) -> int:
    return json.loads(_charmcraft(*words, "--format=json"))["revision"]


def _newest_revision(charm: str, resource: str) -> int:
    """Charmhub releases no charm without a revision of each resource, though users bring these."""
    found = json.loads(_charmcraft("resource-revisions", charm, resource, "--format=json"))
    if not found:
        raise ReleaseError(
            f"Charmhub has no {resource}; upload a placeholder once: "
            f"charmcraft upload-resource {charm} {resource} --filepath FILE"
        )
    return max(each["revision"] for each in found)


def _charmcraft(*words: str) -> str:
    done = subprocess.run(["charmcraft", *words], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise ReleaseError(f"charmcraft {' '.join(words)} failed\n{done.stdout}".strip())
    return done.stdout


def main() -> None:
    parser = argparse.ArgumentParser(prog="make release", description=__doc__)
    parser.add_argument("--channel", required=True)
    parser.add_argument("files", nargs="+", type=Path, help="what `make pack` has written")
    given = parser.parse_args()
    try:
        release(given.files, given.channel)
    except ReleaseError as e:
        sys.exit(f"release: {e}")


if __name__ == "__main__":
    main()
