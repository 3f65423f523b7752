# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Hook tools that the lab makes fail."""

from __future__ import annotations

from tests.lab.helpers.lab_cluster import Cluster


def made_to_fail(cluster: Cluster) -> set[str]:
    """Return the tools that have failed."""
    lines = [line for line in cluster.model.log() if "made to fail: " in line]
    return {line.split("made to fail: ")[1].split(":")[0] for line in lines}
