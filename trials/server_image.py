# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Redis or Valkey in an image, by default in the one that ``lab.server_image`` selects."""

import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from lab import server_image
from lab.packing import read_meta
from lab.server_image import VARIABLE
from lab.server_image import add_option as add_option
from lab.server_image import default_reference as default_reference
from lab.server_image import root as root
from lab.server_image import selected as selected
from lab.server_image import stand_in as stand_in

SUPPORTED = ("redis-7.0", "redis-7.2", "redis-8.0", "redis-8.8", "valkey-8.1", "valkey-9")
"""The recipes of the servers on which the charm runs."""


@dataclass(frozen=True)
class Version:
    """What a server says of itself, such as ``Redis`` and ``(7, 2, 11)``."""

    product: str
    number: tuple[int, ...]

    def __str__(self) -> str:
        return f"{self.product} {'.'.join(map(str, self.number))}"

    def is_at_least(self, *, redis: tuple[int, ...] = (), valkey: tuple[int, ...] = ()) -> bool:
        """Compare with the version given for this product; false if there is none."""
        first = valkey if self.product == "Valkey" else redis
        return bool(first) and self.number >= first


def command(program: str = "redis-server", image: str = "") -> list[str]:
    """Return the command that runs a program of an image; see ``lab.server_image.command``."""
    return server_image.command(program, image)


def resources(charm: Path) -> dict[str, str]:
    """Return the resources that make any charm run the server of ``IMAGE``, if that is set.

    The lab itself replaces only this charm's default image; another charm may name another one.
    """
    if not os.environ.get(VARIABLE):
        return {}
    meta = read_meta(charm)
    return {
        name: image
        for name, image in meta.image_resources(selected()).items()
        if not server_image.replaces(meta.resources[name].get("upstream-source") or "")
    }


def version(image: str = "") -> Version:
    """Ask the server of an image for its version."""
    output = subprocess.check_output([*command(image=image), "--version"], text=True)
    number = re.findall(r" v=([\d.]+)", output)[0]
    product = "Redis" if output.startswith("Redis") else "Valkey"
    return Version(product, tuple(map(int, number.split("."))))


def describe() -> str:
    """Return the exact version of the selected server, and its image."""
    return f"{version()} ({VARIABLE}={selected()})"
