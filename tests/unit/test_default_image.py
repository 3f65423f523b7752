# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The default image in ``metadata.yaml``, the manual and the lab."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from lab import images

ROOT = Path(__file__).parents[2]
METADATA = yaml.safe_load((ROOT / "metadata.yaml").read_text())
DEFAULT = METADATA["resources"]["redis-image"]["upstream-source"]
PAGES = (
    "README.md",
    *(f"docs/how-to/{name}.md" for name in ("deploy", "image", "storage", "use-tls")),
)


def test_default_image_is_official_and_pinned():
    assert re.fullmatch(r"redis:\d+\.\d+\.\d+", DEFAULT)


@pytest.mark.parametrize("page", PAGES)
def test_documented_commands_use_default_image(page: str):
    assert set(re.findall(r"redis-image=(redis:[\w.-]+)", (ROOT / page).read_text())) == {DEFAULT}


def test_lab_builds_default_image_from_debian_packages():
    name = images.standing_for(DEFAULT)
    assert name is not None
    assert images.recipe(name).conda == ()
