# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The default image in ``metadata.yaml``, the manual, the lab and the workflows."""

import re
from pathlib import Path

from lab import images, server_image
from tests.unit.support import manual

ROOT = Path(__file__).parents[2]
DEFAULT = server_image.default_reference()


def test_default_image_is_official_and_pinned():
    assert re.fullmatch(r"redis:\d+\.\d+\.\d+", DEFAULT)


def test_documented_deploy_commands_use_default_image():
    text = "\n".join(manual.PAGES).replace("\\\n", " ")
    assert set(re.findall(r"juju deploy .*redis-image=(redis:[\w.-]+)", text)) == {DEFAULT}


def test_documents_and_terraform_name_no_other_patch_of_default_series():
    files = (*ROOT.glob("*/README.md"), *ROOT.glob("terraform/**/*.tf"))
    text = "\n".join((*manual.PAGES, *(file.read_text() for file in files)))
    series = re.escape(DEFAULT.rpartition(".")[0])
    assert set(re.findall(rf"(?<![\w-]){series}\.\d+", text)) == {DEFAULT}


def test_lab_builds_default_image_from_debian_packages():
    assert images.standing_for(DEFAULT) == server_image.stand_in() == "redis-7.0"
    assert images.recipe(server_image.stand_in()).conda == ()


def test_workflows_run_lab_on_real_default_image():
    text = "".join(file.read_text() for file in ROOT.glob(".github/workflows/*.yaml"))
    # Only the lab needs root.
    commands = re.findall(r"run: sudo .*", text)
    assert commands
    assert all(f"IMAGE={server_image.DEFAULT_REFERENCE}" in each.split() for each in commands)
