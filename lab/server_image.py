"""The image of the server under test, which the environment variable ``IMAGE`` selects.

Each function that takes an image uses the selected one by default.
"""

import argparse
import functools
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from lab import images, oci
from lab.client.paths import ROOT, cache
from lab.packing import read_meta
from lab.programs import MissingProgram

VARIABLE = "IMAGE"
STAND_IN = "redis-7.0"
"""The recipe that stands for the charm's default image if ``IMAGE`` is not set."""
DEFAULT_REFERENCE = "upstream-source"
"""The value of ``IMAGE`` for the real image that this field of metadata.yaml names."""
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


def default_reference() -> str:
    """Return the charm's default image."""
    return read_meta(ROOT).resources["redis-image"]["upstream-source"]


def selected() -> str:
    """Return ``IMAGE`` in the form of ``images.image``. A reference means the real image."""
    given = os.environ.get(VARIABLE) or STAND_IN
    if given in images.names() or given.startswith(oci.TRANSPORTS):
        return given
    if given == DEFAULT_REFERENCE:
        return oci.REGISTRY + default_reference()
    if os.path.isdir(given):
        return os.path.abspath(given)
    if ":" in given:
        return oci.REGISTRY + given
    raise images.ImageError(
        f"{VARIABLE}={given} is neither a directory, nor a reference with a tag or a digest,"
        f" nor one of {', '.join(images.names())}"
    )


def pin() -> None:
    """Fetch the selected image, and have ``IMAGE`` name it so that children need no registry."""
    image = selected()
    try:
        os.environ[VARIABLE] = oci.pinned(image) if image.startswith(oci.TRANSPORTS) else image
    except (oci.FetchError, MissingProgram) as e:
        raise images.ImageError(f"image {image} could not be fetched: {e}") from e
    command()


def add_option(parser: argparse.ArgumentParser) -> None:
    """Add ``--image``, which sets ``IMAGE`` for this process and its children."""
    parser.add_argument(
        "--image",
        type=functools.partial(os.environ.__setitem__, VARIABLE),
        help=f"sets {VARIABLE}, the server; see lab/README.md",
    )


def for_resource(value: str) -> images.Image:
    """Return the image of an OCI resource; the selected one replaces the charm's default."""
    return images.image(selected() if images.standing_for(value) == STAND_IN else value, cache())


def root(image: str = "") -> Path:
    """Return the root directory of an image, which must not be modified."""
    return _root(image or selected())


@functools.cache
def _root(image: str) -> Path:
    return Path(images.image(image, cache()).root)


def command(program: str = "redis-server", image: str = "", mounted_at: str = "") -> list[str]:
    """Return the command that runs a program of an image outside a container.

    The image's own loader starts it, because the image's C library may be newer than the
    machine's.

    Args:
        mounted_at: where the command will find the image's root, if not at ``root(image)``.

    Raises:
        ImageError: the image lacks the program, or the GNU C library.
    """
    top = root(image)
    paths = (top / folder / program for folder in ("usr/local/bin", "usr/bin"))
    path = next(filter(Path.exists, paths), None)
    loader = next(top.glob("usr/lib/*-linux-gnu/ld-linux*"), None)
    if path is None or loader is None:
        lacking = "GNU C library" if path else program
        raise images.ImageError(f"image {image or selected()} has no {lacking}")
    base = Path(mounted_at or top)
    loader, path = base / loader.relative_to(top), base / path.relative_to(top)
    return [str(loader), "--library-path", f"{loader.parent}:{base}/usr/local/lib", str(path)]


def version(image: str = "") -> Version:
    """Ask the server of an image for its version."""
    output = subprocess.check_output([*command(image=image), "--version"], text=True)
    number = re.findall(r" v=([\d.]+)", output)[0]
    product = "Redis" if output.startswith("Redis") else "Valkey"
    return Version(product, tuple(map(int, number.split("."))))


def describe() -> str:
    """Return the exact version of the selected server, and its image."""
    return f"{version()} ({VARIABLE}={selected()})"
