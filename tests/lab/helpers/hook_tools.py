# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for injected hook tool failures."""

from tests.lab.helpers.lab_cluster import Cluster


def failed_tools(cluster: Cluster) -> set[str]:
    """Return the hook tools for which the lab has injected a failure."""
    lines = [line for line in cluster.model.log() if "made to fail: " in line]
    return {line.split("made to fail: ")[1].split(":")[0] for line in lines}
