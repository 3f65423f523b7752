# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pack the charm on this machine, without LXD.

``charmcraft pack`` builds only on the base itself, or in a container of it. This runs the same
parts and linters with the Python, the uv and the Go of this machine.
"""

import argparse
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from unittest import mock

import craft_parts
from charmcraft import linters, parts, utils
from charmcraft.models import Base
from charmcraft.models.lint import CheckType, LintResult
from charmcraft.models.manifest import Attribute, Manifest
from charmcraft.models.project import PlatformCharm
from craft_parts.packages.base import DummyRepository
from craft_platforms import DebianArchitecture

from lab import bases

ROOT = Path(__file__).parents[1]
BASE = "ubuntu@26.04"
GLIBC = 43
"""Minor version of the base's glibc, which wheels link against."""
METADATA_FILES = ("metadata.yaml", "config.yaml", "actions.yaml")
"""Files that charmcraft copies unchanged into the prime directory."""
CHARM_NAME = re.compile(r"[a-z][a-z0-9]*(-[0-9]*[a-z][a-z0-9]*)*")
"""Juju's rule: no word is only a number, which would read as a revision."""


class PackError(Exception):
    """Packing failed, and no charm file was written."""


def pack(source: Path, folder: Path, name: str = "") -> Path:
    """Pack the charm in ``source`` into ``folder``, and return the file.

    Args:
        name: the charm's name, instead of that in metadata.yaml.

    Raises:
        PackError: the name is invalid, Python is missing, or the build failed.
    """
    if name and not CHARM_NAME.fullmatch(name):
        raise PackError(
            f"{name} is no charm name: use lowercase words and hyphens, as in my-redis"
        )
    with tempfile.TemporaryDirectory(prefix="pack-") as scratch:
        work = Path(scratch)
        try:
            python = bases.python_home(BASE, work)
        except bases.BaseError as e:
            raise PackError(f"{e}: put it on PATH") from e
        project_dir = _copy_project(source, work / "project")
        if name:
            rename(project_dir / "metadata.yaml", name)
        name = build(project_dir, work, python)
        prime = work / "prime"
        for file in METADATA_FILES:
            shutil.copy(project_dir / file, prime)
        check_c_library(prime)
        write_manifest(prime)
        folder.mkdir(parents=True, exist_ok=True)
        target = folder / f"{name}_{BASE}-{_architecture()}.charm"
        utils.build_zip(target, prime)
    return target


def _copy_project(source: Path, target: Path) -> Path:
    """Copy the project without hidden folders such as .venv, which every build step would copy."""
    ignore = shutil.ignore_patterns(".*", "__pycache__", "*.charm")
    return shutil.copytree(source, target, symlinks=True, ignore=ignore)


@contextmanager
def _building_in(project_dir: Path, python: Path) -> Iterator[None]:
    """Set the working directory, and the PATH on which a build finds python3, uv and craftctl."""
    path = f"{python / 'bin'}:{Path(sys.executable).parent}:{os.environ['PATH']}"
    before = Path.cwd()
    os.chdir(project_dir)
    try:
        with (
            mock.patch.dict(os.environ, PATH=path),
            # Skip installing Debian packages: only Python packages without wheels need them.
            mock.patch("craft_parts.packages.Repository", DummyRepository),
        ):
            yield
    finally:
        os.chdir(before)


def build(project_dir: Path, work: Path, python: Path) -> str:
    """Build all parts into ``work/prime``, and return the name of the charm."""
    with _building_in(project_dir, python):
        return _prime(project_dir, work)


def _prime(project_dir: Path, work: Path) -> str:
    parts.setup_parts()
    project = PlatformCharm.from_yaml_file(project_dir / "charmcraft.yaml")
    # Use the host's Go and uv instead of the snaps.
    without_snaps = {name: {**part, "build-snaps": []} for name, part in project.parts.items()}
    log = work / "build.log"
    try:
        lifecycle = craft_parts.LifecycleManager(
            {"parts": without_snaps},
            application_name="charmcraft",
            cache_dir=work / "cache",
            work_dir=work,
            project_name=project.name,
        )
        with log.open("w") as output, lifecycle.action_executor() as context:
            context.execute(lifecycle.plan(craft_parts.Step.PRIME), stdout=output, stderr=output)
    except craft_parts.PartsError as e:
        last_lines = log.read_text().splitlines()[-30:] if log.exists() else []
        raise PackError("\n".join([str(e), *last_lines])) from e
    return project.name


def rename(path: Path, name: str) -> None:
    """Rewrite a metadata.yaml with another name for the charm."""
    path.write_text(re.sub(r"(?m)^name: .*", f"name: {name}", path.read_text()))


def check_c_library(prime: Path) -> None:
    """Reject wheels that need a newer glibc than the base has; uv selects them for the host."""
    for library in prime.rglob("*.so"):
        versions = re.findall(rb"\0GLIBC_2\.(\d+)", library.read_bytes())
        needed = max(map(int, versions), default=0)
        if needed > GLIBC:
            raise PackError(
                f"{library.relative_to(prime)} needs glibc 2.{needed}, which {BASE} lacks: "
                "use `charmcraft pack`"
            )


def write_manifest(prime: Path) -> None:
    """Run charmcraft's linters and write manifest.yaml, from which Juju reads the base."""
    results = [checker().get_result(prime) for checker in linters.CHECKERS]
    errors = [f"{each.name}: {each.text}" for each in results if each.result == LintResult.ERROR]
    if errors:
        raise PackError("\n".join(errors))
    attributes = [
        Attribute(name=each.name, result=each.result)
        for each in results
        if each.check_type == CheckType.ATTRIBUTE
    ]
    manifest = Manifest(
        charmcraft_started_at=datetime.now(UTC).isoformat(),
        analysis={"attributes": attributes},
        bases=[Base.from_str_and_arch(BASE, [_architecture()])],
    )
    content = manifest.model_dump(mode="json", by_alias=True, exclude_none=True)
    (prime / "manifest.yaml").write_text(utils.dump_yaml(content))


def _architecture() -> str:
    return DebianArchitecture.from_host().value


def main() -> None:
    parser = argparse.ArgumentParser(prog="make pack", description=__doc__)
    parser.add_argument("--output", type=Path, default=Path(), help="the folder for the file")
    parser.add_argument("--name", default="", help="instead of the name in metadata.yaml")
    args = parser.parse_args()
    try:
        print(f"Packed {pack(ROOT, args.output, args.name)}")
    except (PackError, OSError) as e:
        sys.exit(f"pack: {e}")


if __name__ == "__main__":
    main()
