# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Upload packed charms and their image to Charmhub, and release them."""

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
LIBRARY_OWNER = "redis-k8s"
"""Charmhub accepts no new libraries, so no other charm can publish this one."""


class ReleaseError(Exception):
    """A charmcraft command failed, or a resource is missing on Charmhub."""


def release(charm: str, files: Sequence[Path], channel: str) -> None:
    """Release each file with the image that metadata.yaml names, then the library if it may."""
    metadata = yaml.safe_load(METADATA.read_text())
    if not files:
        raise ReleaseError(f"there is no {charm}_*.charm: run make pack CHARM_NAME={charm}")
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
    if charm == LIBRARY_OWNER:
        # publish-lib accepts an already published version unless its content differs.
        print(_charmcraft("publish-lib", LIBRARY), end="")


def _upload(*args: str) -> int:
    return json.loads(_charmcraft(*args, "--format=json"))["revision"]


def _newest_revision(charm: str, resource: str) -> int:
    """Return a file resource's latest revision; a release needs one even as a placeholder."""
    found = json.loads(_charmcraft("resource-revisions", charm, resource, "--format=json"))
    if not found:
        raise ReleaseError(
            f"Charmhub has no {resource}; upload a placeholder once: "
            f"charmcraft upload-resource {charm} {resource} --filepath FILE"
        )
    return max(each["revision"] for each in found)


def _charmcraft(*args: str) -> str:
    done = subprocess.run(["charmcraft", *args], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise ReleaseError(f"charmcraft {' '.join(args)} failed\n{done.stdout}".strip())
    return done.stdout


def main() -> None:
    parser = argparse.ArgumentParser(prog="make release", description=__doc__)
    parser.add_argument("--name", required=True, help="the name that the files were packed with")
    parser.add_argument("--channel", required=True)
    parser.add_argument("files", nargs="*", type=Path, help="charm files from `make pack`")
    args = parser.parse_args()
    try:
        release(args.name, args.files, args.channel)
    except ReleaseError as e:
        sys.exit(f"release: {e}")


if __name__ == "__main__":
    main()
