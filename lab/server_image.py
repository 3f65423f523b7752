"""The image of the server under test, which the environment variable ``IMAGE`` selects.

Each function that takes an image uses the selected one by default.
"""

import argparse
import functools
import os
from collections.abc import Iterable
from pathlib import Path

from lab import images, oci
from lab.client.paths import ROOT, cache
from lab.packing import read_meta
from lab.programs import MissingProgram

VARIABLE = "IMAGE"
DEFAULT_REFERENCE = "upstream-source"
"""The value of ``IMAGE`` for the real image that this field of metadata.yaml names."""


def default_reference() -> str:
    """Return the charm's default image."""
    resources = read_meta(ROOT).resources.values()
    (image,) = (each for each in resources if each.get("type") == "oci-image")
    return image["upstream-source"]


@functools.cache
def stand_in() -> str:
    """Return the recipe that stands for the charm's default image if ``IMAGE`` is not set."""
    name = images.standing_for(default_reference())
    if name is None:
        raise images.ImageError(f"no recipe stands for the default image {default_reference()}")
    return name


def replaces(reference: str) -> bool:
    """Return whether the selected image takes the place of this one in a deployment."""
    return images.standing_for(reference) == stand_in()


def selected() -> str:
    """Return ``IMAGE`` in the form of ``images.image``. A reference means the real image."""
    given = os.environ.get(VARIABLE) or stand_in()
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


def add_option(parser: argparse.ArgumentParser) -> None:
    """Add ``--image``, which sets ``IMAGE`` for this process and its children."""
    parser.add_argument(
        "--image",
        type=functools.partial(os.environ.__setitem__, VARIABLE),
        help=f"sets {VARIABLE}, the server; see lab/README.md",
    )


def for_resource(value: str) -> images.Image:
    """Return the image of an OCI resource; the selected one replaces the charm's default."""
    return images.image(selected() if replaces(value) else value, cache())


def root(image: str = "") -> Path:
    """Return the root directory of an image, which must not be modified."""
    return _root(image or selected())


@functools.cache
def _root(image: str) -> Path:
    return Path(images.image(image, cache()).root)


def command(program: str, image: str = "", mounted_at: str = "") -> list[str]:
    """Return the command that runs a program of an image outside a container.

    The image's own loader starts it, because the image's C library may be newer than the
    machine's.

    Args:
        mounted_at: where the command will find the image's root, if not at ``root(image)``.

    Raises:
        ImageError: the image lacks the program, or the GNU C library, or a link to either leads
            out of the image.
    """
    top = root(image)
    path = _first_inside(top, (top / folder / program for folder in ("usr/local/bin", "usr/bin")))
    loader = _first_inside(top, top.glob("usr/lib/*-linux-gnu/ld-linux*"))
    if path is None or loader is None:
        lacking = "GNU C library" if path else program
        raise images.ImageError(f"image {image or selected()} has no {lacking}")
    base = Path(mounted_at or top)
    loader, path = base / loader.relative_to(top), base / path.relative_to(top)
    return [str(loader), "--library-path", f"{loader.parent}:{base}/usr/local/lib", str(path)]


def _first_inside(top: Path, paths: Iterable[Path]) -> Path | None:
    """Return the first path that exists. Outside a container, an absolute link means the host."""
    for path in paths:
        if not (target := path.resolve()).is_relative_to(top.resolve()):
            raise images.ImageError(
                f"{path} leads out of its image, to {target}: make the link relative"
            )
        if path.exists():
            return path
    return None
