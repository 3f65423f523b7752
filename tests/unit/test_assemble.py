# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""scripts/assemble.py on a tiny project; tests/functional/test_packing.py checks the real one."""

import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from scripts.assemble import CHARM_VERSION, assemble, version

ROOT = Path(__file__).parents[2]
SOURCE = ("LICENSE", "dispatch", "icon.svg", "requirements.txt", "templates/a.j2", "agent/a.go")
SRC = ("charm.py", "core/__init__.py", "core/values/a.py", "rules/a.rules")
PACKAGES = (
    "botocore/__init__.py",
    "botocore/data/ec2/1/service.json",
    "botocore/data/endpoints.json",
    "botocore/data/s3/1/service.json",
    "fast/__init__.py",
    "fast/__pycache__/__init__.cpython-314.pyc",
    "fast/_native.abi3.so",
    "fast/_native/types.pyi",
    "fast-1.dist-info/METADATA",
    "opentelemetry/sdk/a.py",
    "opentelemetry/trace/__init__.py",
)


def write(folder: Path, names: tuple[str, ...]) -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(f"# {name}\n")


@pytest.fixture
def source(tmp_path: Path) -> Path:
    write(tmp_path / "source", SOURCE)
    write(tmp_path / "source/src", SRC)
    (tmp_path / "source/dispatch").chmod(0o755)
    return tmp_path / "source"


@pytest.fixture
def charm(source: Path, tmp_path: Path) -> Path:
    """The install directory as the uv plugin leaves it."""
    shutil.copytree(source / "src", tmp_path / "charm/src")
    write(tmp_path / "charm/venv", ("bin/activate", "pyvenv.cfg"))
    write(tmp_path / "charm/venv/lib/python3.14/site-packages", PACKAGES)
    return tmp_path / "charm"


def names(archive: Path) -> list[str]:
    with zipfile.ZipFile(archive) as opened:
        return sorted(opened.namelist())


def test_only_files_that_need_a_folder_stay_outside_archives(source: Path, charm: Path):
    assemble(source, charm)
    files = {str(path.relative_to(charm)) for path in charm.rglob("*") if path.is_file()}
    assert files == {
        *SOURCE[:-1],
        "src.zip",
        "src/__pycache__/charm.cpython-314.pyc",
        "src/charm.py",
        "src/rules/a.rules",
        "venv/botocore/data/endpoints.json",
        "venv/botocore/data/s3/1/service.json",
        "venv/fast/_native.abi3.so",
        "venv/packages.zip",
        "venv/tracing.zip",
        "version",
    }
    assert (charm / "dispatch").stat().st_mode & 0o111
    assert names(charm / "venv/packages.zip") == [
        "botocore/__init__.pyc",
        "fast-1.dist-info/METADATA",
        "fast/__init__.pyc",
        "opentelemetry/trace/__init__.pyc",
    ]
    assert names(charm / "venv/tracing.zip") == ["opentelemetry/sdk/a.pyc"]
    modules = ("core/__init__.py", "core/values/a.py")
    assert names(charm / "src.zip") == [name + end for name in modules for end in ("", "c")]


@pytest.mark.hooks
def test_module_that_does_not_compile_fails_build(source: Path, charm: Path):
    (charm / "src/core/values/a.py").write_text("def")
    command = [sys.executable, "-I", "-S", ROOT / "scripts/assemble.py", source, charm]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1 and 'File "src/core/values/a.py", line 1' in done.stderr


@pytest.mark.parametrize(
    ("name", "is_changed"),
    [
        *((name, True) for name in ("agent/a.go", "dispatch", "requirements.txt")),
        *((name, True) for name in ("src/core/new.py", "templates/a.j2")),
        *((name, False) for name in ("README.md", "src/__pycache__/charm.cpython-314.pyc")),
    ],
)
def test_version_changes_with_source(source: Path, name: str, is_changed: bool):
    first = version(source)
    assert re.fullmatch(rf"{CHARM_VERSION}\+[0-9a-f]{{12}}", first)
    (source / name).parent.mkdir(exist_ok=True)
    (source / name).write_text("changed")
    assert (version(source) != first) == is_changed
