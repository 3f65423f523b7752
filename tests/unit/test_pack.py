# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Errors of `make pack`; tests/functional/test_packing.py checks its output."""

from pathlib import Path

import pytest
import yaml

from scripts.pack import ROOT, PackError, check_c_library, pack, remove_file_resources


def test_unknown_base_error_lists_known_bases(tmp_path: Path):
    with pytest.raises(PackError, match="no base 24.04: use ubuntu@22.04 or ubuntu@24.04"):
        pack(ROOT, "24.04", tmp_path)


def test_missing_python_for_base_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("PYENV_ROOT", str(tmp_path))
    with pytest.raises(PackError, match="python3.12 of the base ubuntu@24.04 is not installed"):
        pack(ROOT, "ubuntu@24.04", tmp_path)


def test_wheel_for_newer_glibc_is_rejected(tmp_path: Path):
    (tmp_path / "fast.so").write_bytes(b"\0GLIBC_2.2.5\0GLIBC_2.38\0GLIBC_2.4\0")
    check_c_library(tmp_path, "ubuntu@24.04")
    with pytest.raises(PackError, match="fast.so needs glibc 2.38, which ubuntu@22.04 lacks"):
        check_c_library(tmp_path, "ubuntu@22.04")


def test_build_without_tls_files_differs_only_in_its_resources(tmp_path: Path):
    text = (ROOT / "metadata.yaml").read_text()
    (tmp_path / "metadata.yaml").write_text(text)
    remove_file_resources(tmp_path / "metadata.yaml")
    default = yaml.safe_load(text)
    image = {"redis-image": default["resources"]["redis-image"]}
    assert yaml.safe_load((tmp_path / "metadata.yaml").read_text()) == default | {
        "resources": image
    }
