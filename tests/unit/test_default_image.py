# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The image that ``metadata.yaml`` names, in the documents and in the lab."""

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


def test_it_is_an_official_image_by_its_exact_version():
    assert re.fullmatch(r"redis:\d+\.\d+\.\d+", DEFAULT)


@pytest.mark.parametrize("page", PAGES)
def test_the_commands_of_the_documents_name_it(page: str):
    assert set(re.findall(r"redis-image=(redis:[\w.-]+)", (ROOT / page).read_text())) == {DEFAULT}


def test_the_lab_makes_its_stand_in_of_debian_packages_alone():
    name = images.standing_for(DEFAULT)
    assert name is not None
    assert images.recipe(name).conda == ()
