# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Errors of `make pack`; tests/functional/test_packing.py checks its output."""

from pathlib import Path
from types import ModuleType

import pytest

pytestmark = pytest.mark.hooks
ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("name", ["Redis", "my_redis", "redis-8", "../redis", "redis-", "a\nb: c"])
def test_invalid_name_is_refused(packer: ModuleType, tmp_path: Path, name: str):
    with pytest.raises(packer.PackError, match="is no charm name"):
        packer.pack(ROOT, tmp_path, name=name)


def test_wheel_for_newer_glibc_is_rejected(packer: ModuleType, tmp_path: Path):
    (tmp_path / "fast.so").write_bytes(b"\0GLIBC_2.2.5\0GLIBC_2.43\0GLIBC_2.4\0")
    packer.check_c_library(tmp_path)
    (tmp_path / "fast.so").write_bytes(b"\0GLIBC_2.2.5\0GLIBC_2.44\0GLIBC_2.5\0")
    with pytest.raises(
        packer.PackError, match="fast.so needs glibc 2.44, which ubuntu@26.04 lacks"
    ):
        packer.check_c_library(tmp_path)
