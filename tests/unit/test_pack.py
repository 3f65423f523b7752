# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Errors of `make pack`; tests/functional/test_packing.py checks its output."""

from pathlib import Path
from types import ModuleType

import pytest
import yaml

pytestmark = pytest.mark.hooks
ROOT = Path(__file__).parents[2]


def test_unknown_base_error_lists_known_bases(packer: ModuleType, tmp_path: Path):
    with pytest.raises(packer.PackError, match="no base 24.04: use ubuntu@22.04 or ubuntu@24.04"):
        packer.pack(ROOT, "24.04", tmp_path)


@pytest.mark.parametrize("name", ["Redis", "my_redis", "redis-8", "../redis", "redis-", "a\nb: c"])
def test_invalid_name_is_refused(packer: ModuleType, tmp_path: Path, name: str):
    with pytest.raises(packer.PackError, match="is no charm name"):
        packer.pack(ROOT, "ubuntu@24.04", tmp_path, name=name)


def test_missing_python_for_base_is_reported(
    packer: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("PYENV_ROOT", str(tmp_path))
    with pytest.raises(
        packer.PackError, match="python3.12 of the base ubuntu@24.04 is not installed"
    ):
        packer.pack(ROOT, "ubuntu@24.04", tmp_path)


def test_wheel_for_newer_glibc_is_rejected(packer: ModuleType, tmp_path: Path):
    (tmp_path / "fast.so").write_bytes(b"\0GLIBC_2.2.5\0GLIBC_2.38\0GLIBC_2.4\0")
    packer.check_c_library(tmp_path, "ubuntu@24.04")
    with pytest.raises(
        packer.PackError, match="fast.so needs glibc 2.38, which ubuntu@22.04 lacks"
    ):
        packer.check_c_library(tmp_path, "ubuntu@22.04")


def test_build_without_tls_files_differs_only_in_its_resources(packer: ModuleType, tmp_path: Path):
    text = (ROOT / "metadata.yaml").read_text()
    (tmp_path / "metadata.yaml").write_text(text)
    packer.remove_file_resources(tmp_path / "metadata.yaml")
    default = yaml.safe_load(text)
    image = {"redis-image": default["resources"]["redis-image"]}
    assert yaml.safe_load((tmp_path / "metadata.yaml").read_text()) == default | {
        "resources": image
    }
