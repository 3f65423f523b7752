# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The versions of Juju that the charm's ``assumes`` accepts."""

import operator
from typing import Any

import yaml
from packaging.version import Version

from lab.model.settings import Settings
from tests.lab.helpers.lab_cluster import ROOT

ASSUMES = {"all-of": yaml.safe_load((ROOT / "metadata.yaml").read_text())["assumes"]}
COMPARISONS = {">=": operator.ge, "<": operator.lt}


def accepts(condition: str | dict[str, Any], version: str) -> bool:
    """Return whether a condition of ``assumes`` holds for this Juju on Kubernetes."""
    if isinstance(condition, dict):
        ((kind, parts),) = condition.items()
        combine = {"any-of": any, "all-of": all}[kind]
        return combine(accepts(part, version) for part in parts)
    if condition == "k8s-api":
        return True
    _, comparison, bound = condition.split()
    return COMPARISONS[comparison](Version(version), Version(bound))


def test_charm_accepts_default_juju_version_of_lab():
    assert accepts(ASSUMES, Settings().juju_version)


def test_charm_needs_a_recent_release_of_each_series():
    versions = ("3.6.24", "3.6.25", "3.6.31", "4.0.0", "4.0.17", "4.0.18", "4.1.0")
    accepted = [each for each in versions if accepts(ASSUMES, each)]
    assert accepted == ["3.6.25", "3.6.31", "4.0.18", "4.1.0"]
