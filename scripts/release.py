# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Upload packed charms and their image to Charmhub, and release them."""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from scripts.pack import BASE

LIBRARY = "charms.redis_k8s.v0.redis"
LIBRARY_OWNER = "redis-k8s"
"""Charmhub accepts no new libraries, so no other charm can publish this one."""
DUPLICATE = re.compile(r"Revision of the existing package is: (\d+)")
"""How Charmhub refuses a file that it already has."""
NO_DOCKER = {"DOCKER_HOST": "unix:///dev/null"}
"""charmcraft prefers the local Docker's copy of an image, which has only one architecture."""


class ReleaseError(Exception):
    """A file cannot be released, or a command has failed."""


@dataclass(frozen=True)
class Packed:
    path: Path
    name: str
    base: str
    architectures: frozenset[str]
    resources: Mapping[str, str | None]
    """The image of each resource; None for a file."""

    @classmethod
    def read(cls, path: Path) -> Packed:
        try:
            with zipfile.ZipFile(path) as archive:
                metadata = yaml.safe_load(archive.read("metadata.yaml"))
                (base,) = yaml.safe_load(archive.read("manifest.yaml"))["bases"]
        except (OSError, KeyError, ValueError, zipfile.BadZipFile) as e:
            raise ReleaseError(f"{path} is not a packed charm: {e}") from e
        system, architectures = f"{base['name']}@{base['channel']}", base["architectures"]
        images = {key: each.get("upstream-source") for key, each in metadata["resources"].items()}
        return cls(path, metadata["name"], system, frozenset(architectures), images)


def release(charm: str, files: Sequence[Path], channel: str) -> None:
    """Release each file with the image that it names. After a failure, this can be repeated."""
    packed = [Packed.read(file) for file in files]
    _check(charm, packed)
    if charm == LIBRARY_OWNER:
        # publish-lib comes first, since it checks LIBPATCH and the content before it uploads.
        print(_run("charmcraft", "publish-lib", LIBRARY), end="")
    # Charmhub learns the names of the resources from an uploaded charm.
    revisions = [_upload("upload", str(each.path)) for each in packed]
    resources = [
        f"--resource={name}:{_resource_revision(charm, name, image)}"
        for name, image in packed[0].resources.items()
    ]
    for revision in revisions:
        arguments = (f"--revision={revision}", f"--channel={channel}", *resources)
        _run("charmcraft", "release", charm, *arguments)
        print(f"Released revision {revision} of {charm} to {channel}")


def _check(charm: str, packed: Sequence[Packed]) -> None:
    if not packed:
        raise ReleaseError(f"there is no {charm}_*.charm: run make pack CHARM_NAME={charm}")
    for each in packed:
        # A file of an earlier version may still lie beside the new ones.
        if each.base != BASE:
            raise ReleaseError(f"{each.path} is for {each.base}, not {BASE}: delete it")
        if (each.name, each.resources) != (charm, packed[0].resources):
            raise ReleaseError(f"{each.path} has another name or other resources: pack it again")
    needed = {architecture for each in packed for architecture in each.architectures}
    for image in filter(None, packed[0].resources.values()):
        index = json.loads(_run("skopeo", "inspect", "--raw", f"docker://{image}"))
        offered = {each["platform"]["architecture"] for each in index.get("manifests", ())}
        if missing := needed - offered:
            raise ReleaseError(f"{image} lists no image for {', '.join(sorted(missing))}")
    # This fails without credentials, or if the name is not registered.
    _run("charmcraft", "revisions", charm)


def _resource_revision(charm: str, name: str, image: str | None) -> int:
    if image:
        return _upload("upload-resource", charm, name, f"--image=docker://{image}")
    found = json.loads(_run("charmcraft", "resource-revisions", charm, name, "--format=json"))
    if found:
        return max(each["revision"] for each in found)
    # A release needs a revision of each resource, also of a file that only operators supply.
    with tempfile.NamedTemporaryFile("w") as placeholder:
        print(f"Replace this {name} with juju attach-resource.", file=placeholder, flush=True)
        return _upload("upload-resource", charm, name, f"--filepath={placeholder.name}")


def _upload(*args: str) -> int:
    """Return the revision of a file or an image, which Charmhub may have already."""
    try:
        return json.loads(_run("charmcraft", *args, "--format=json"))["revision"]
    except ReleaseError as e:
        if duplicate := DUPLICATE.search(str(e)):
            return int(duplicate[1])
        raise


def _run(*argv: str) -> str:
    try:
        done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, env=os.environ | NO_DOCKER)
    except FileNotFoundError as e:
        raise ReleaseError(f"{argv[0]} is not installed") from e
    if done.returncode != 0:
        raise ReleaseError(f"{' '.join(argv)} failed\n{done.stdout}".strip())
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
