# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refresh from revision 2635fe8, whose pods stop without waiting for replicas to sync."""

from __future__ import annotations

import tarfile
import time
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials.clients import checker

CHARM = Path(__file__).parent / "charm-2635fe8.tar.xz"
IMAGE = {"redis-image": "redis-8.0"}
"""An image without Pebble services, because the old revision would start them."""
GAP_S = 3.0
"""The maximum write pause, which allows for a handover on a busy machine. Unless a fourth unit is
added before the refresh, writes pause for 4-5 s."""


@pytest.mark.long
@pytest.mark.very_long
def test_extra_unit_keeps_write_pause_short_during_refresh(tmp_path: Path):
    with tarfile.open(CHARM) as archive:
        archive.extractall(tmp_path / "charm")
    with Cluster("old-revision", tmp_path, charm=tmp_path / "charm", profile="field") as cluster:
        cluster.form(3, IMAGE)
        cluster.model.add_unit(APP, 1)
        cluster.settle(4)
        started_s = time.monotonic()
        cluster.model.refresh(APP, ROOT)
        cluster.settle(4)
        ended_s = time.monotonic()
        for mode, log in cluster.logs.items():
            assert checker.longest_gap_s(log.read(), started_s, ended_s) < GAP_S, mode
        cluster.model.remove_unit(APP, 1)
        cluster.settle(3)
