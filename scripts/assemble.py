# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Assemble the charm from what charmcraft's uv plugin has installed.

Juju unpacks and syncs each file whenever a pod starts, so the charm ships few files, precompiled.
charmcraft.yaml runs this with the Python of the base, which has only the standard library.
"""

import argparse
import hashlib
import py_compile
import shutil
import tempfile
import zipfile
from collections.abc import Iterable
from pathlib import Path

CHARM_VERSION = 10
COPIED = ("LICENSE", "dispatch", "icon.svg", "requirements.txt", "templates")
"""The files that the charm needs besides ``src``, which the plugin copies."""
HASHED = ("agent", "dispatch", "requirements.txt", "src", "templates")
"""The source that distinguishes two builds of one version."""
UNUSED = (
    "**/__pycache__",
    # The installer's list of files, which depends on the folder of the build.
    "*.dist-info/RECORD",
    # In an archive, the folder with the types of an extension module would hide that module.
    "**/*.pyi",
    # The charm uses no time zone, and each hook would read 600 more names from the archive.
    "tzdata",
)
"""Patterns of the packages' files that are left out."""
ON_DISK = ("**/*.so", "botocore/data", "*.zip")
"""Patterns of the files that cannot be read from an archive; see src/sitecustomize.py."""
TRACING = (
    "ops_tracing*",
    "opentelemetry_sdk-*",
    "opentelemetry_semantic_conventions-*",
    "opentelemetry/sdk",
    "opentelemetry/semconv",
)
"""Patterns of the packages that dispatch puts on the path only while tracing is related."""


def assemble(source: Path, charm: Path) -> None:
    """Turn ``charm``, with the plugin's ``src`` and ``venv``, into the files of the charm."""
    for name in COPIED:
        (source / name).copy_into(charm, preserve_metadata=True)
    (charm / "version").write_text(f"{version(source)}\n")
    _pack_source(charm)
    _pack_packages(charm)


def version(source: Path) -> str:
    """Return the version number with a hash, because units compare it to detect a refresh."""
    digest = hashlib.sha256()
    for path in _files(source / name for name in HASHED):
        if path.suffix != ".pyc":
            digest.update(f"{path.relative_to(source)}\n".encode())
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return f"{CHARM_VERSION}+{digest.hexdigest()[:12]}"


def _pack_source(charm: Path) -> None:
    """Move the charm's packages into src.zip, with their source for tracebacks."""
    src = charm / "src"
    _remove(src.rglob("__pycache__"))
    packages = [init.parent for init in src.glob("*/__init__.py")]
    for module in list(src.glob("*/**/*.py")):
        _compile(module, charm)
    _archive(charm / "src.zip", src, _files(packages))
    _remove(packages)
    for module in src.glob("*.py"):
        # These stay files that can be edited in a pod, so Python checks their hash.
        checked = py_compile.PycInvalidationMode.CHECKED_HASH
        name = str(module.relative_to(charm))
        py_compile.compile(str(module), dfile=name, doraise=True, invalidation_mode=checked)


def _pack_packages(charm: Path) -> None:
    """Replace the virtual environment by archives, and the files that need a folder."""
    venv = charm / "venv"
    with tempfile.TemporaryDirectory(dir=charm) as scratch:
        (packages,) = venv.move_into(scratch).glob("lib/python*/site-packages")
        packages.move(venv)
    _remove(_matches(venv, UNUSED))
    # botocore describes hundreds of services, in 2,000 files.
    _remove(service for service in venv.glob("botocore/data/*/") if service.name != "s3")
    for module in list(venv.rglob("*.py")):
        _compile(module, charm)
        module.unlink()
    _archive(venv / "tracing.zip", venv, _files(_matches(venv, TRACING)))
    on_disk = set(_files(_matches(venv, ON_DISK)))
    _archive(venv / "packages.zip", venv, [f for f in _files([venv]) if f not in on_disk])
    for folder, _, _ in venv.walk(top_down=False):
        if not any(folder.iterdir()):
            folder.rmdir()


def _compile(module: Path, charm: Path) -> None:
    """Write bytecode beside a module. It is hash-based, because unpacking resets mtimes."""
    py_compile.compile(
        str(module),
        cfile=str(module.with_suffix(".pyc")),
        dfile=str(module.relative_to(charm)),
        doraise=True,
        invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH,
    )


def _archive(target: Path, root: Path, files: list[Path]) -> None:
    """Move files into an archive, which is uncompressed so that hooks need not inflate it."""
    with zipfile.ZipFile(target, "w", strict_timestamps=False) as archive:
        for path in files:
            archive.write(path, path.relative_to(root))
            path.unlink()


def _matches(root: Path, patterns: Iterable[str]) -> list[Path]:
    return [path for pattern in patterns for path in root.glob(pattern)]


def _files(paths: Iterable[Path]) -> list[Path]:
    """Return the files among ``paths`` and below them."""
    return sorted(each for path in paths for each in (path, *path.rglob("*")) if each.is_file())


def _remove(paths: Iterable[Path]) -> None:
    for path in list(paths):
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path, help="the project")
    parser.add_argument("charm", type=Path, help="the part's install directory")
    assemble(**vars(parser.parse_args()))
