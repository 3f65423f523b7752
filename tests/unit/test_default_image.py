# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The default image in ``metadata.yaml``, the manual and the lab."""

import re
from pathlib import Path

import yaml

from lab import images
from tests.unit.support import manual

ROOT = Path(__file__).parents[2]
METADATA = yaml.safe_load((ROOT / "metadata.yaml").read_text())
DEFAULT = METADATA["resources"]["redis-image"]["upstream-source"]


def test_default_image_is_official_and_pinned():
    assert re.fullmatch(r"redis:\d+\.\d+\.\d+", DEFAULT)


def test_documented_deploy_commands_use_default_image():
    text = "\n".join(manual.PAGES).replace("\\\n", " ")
    assert set(re.findall(r"juju deploy .*redis-image=(redis:[\w.-]+)", text)) == {DEFAULT}


def test_lab_builds_default_image_from_debian_packages():
    name = images.standing_for(DEFAULT)
    assert name is not None
    assert images.recipe(name).conda == ()
