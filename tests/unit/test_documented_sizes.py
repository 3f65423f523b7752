# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The first deployment on each page that a newcomer copies has a volume that fits its memory."""

import re
from pathlib import Path

import pytest

import constants as c
from core.parsers.options import OPTIONS
from core.values.nodes import RedisView
from decisions.sizes.disk_space import needed_for_maxmemory
from decisions.sizes.sizing import USABLE_SHARE

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(
    "page",
    [
        "README.md",
        "docs/tutorial.md",
        "docs/how-to/production.md",
        "terraform/README.md",
        "terraform/example/main.tf",
    ],
)
def test_first_deployment_has_a_volume_that_fits_its_memory(page: str):
    text = (ROOT / page).read_text().replace("\\\n", " ")
    first = re.search(
        r'^juju deploy \./redis-k8s.*|^module "redis" (?s:.*?)^}', text, re.MULTILINE
    )
    assert first
    sizes = dict(re.findall(r'\b(memory|database) *= *"?(\w+)', first[0]))
    memory, volume = (int(OPTIONS["memory"].read(sizes[k]) or 0) for k in ("memory", "database"))
    maxmemory = memory * c.DEFAULT_MEMORY_PERCENT // 100
    redis = RedisView(role="primary", settings={"maxmemory": str(maxmemory)})
    assert 0 < needed_for_maxmemory(redis) <= volume * USABLE_SHARE
    assert "trust" in first[0]
