# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A charm on another base than the one that it was packed for."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from lab import bases
from lab.client import cache
from lab.packing import pack
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster

DEPLOYED, PACKED = "ubuntu@22.04", "ubuntu@24.04"
UNITS = 3
POD_ENDS_S = 35.0
"""Longer than Kubernetes gives a pod for that."""


@pytest.fixture(autouse=True)
def both_pythons():
    for base in (DEPLOYED, PACKED):
        try:
            bases.interpreter(base)
        except bases.BaseError as e:
            pytest.skip(str(e))


class OnBase(Cluster):
    """As `Cluster`, on the base of the charm on Charmhub."""

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = DEPLOYED,
    ) -> None:
        super().deploy(units, config, resources, base)


@pytest.mark.long
def test_charm_packed_for_another_python_does_not_take_down_all_units(tmp_path: Path):
    """As any revision that does not work: Kubernetes takes the first new pod for ready."""
    wrong = tmp_path / "wrong"
    pack(ROOT, wrong, cache(), PACKED)
    cluster = OnBase("foreign-python", tmp_path, profile="field")
    try:
        cluster.form(UNITS)
        last, *others = sorted(cluster.units())
        since = len(cluster.model.hooks())
        # As `juju refresh --path`: the base stays, and nothing is said about it.
        cluster.model.refresh(APP, wrong)
        text = "Packed for Python 3.12, this pod has 3.10: "
        text += f"juju refresh {APP} --path ./redis-k8s_{DEPLOYED}-amd64.charm"
        for unit in others:
            cluster.until(lambda unit=unit: cluster.shows(unit, "blocked", text))
        cluster.until(lambda: cluster.shows(last, "waiting", ""), hold_s=POD_ENDS_S)
        assert last not in {
            h.unit for h in cluster.model.hooks(since) if h.name == "upgrade-charm"
        }
        action = cluster.model.run(others[0], "check-service")
        assert (action.status, action.message) == ("failed", text)
        # What the status says, with the charm for the base that the application has.
        cluster.model.refresh(APP, ROOT)
        cluster.settle(UNITS)
        assert cluster.model.status()["applications"][APP]["base"] == DEPLOYED
    finally:
        cluster.destroy()


@pytest.mark.long
def test_a_refresh_may_bring_another_base(tmp_path: Path):
    cluster = OnBase("new-base", tmp_path)
    try:
        cluster.form(1)
        cluster.model.refresh(APP, ROOT, PACKED)
        cluster.until(cluster.rolling)
        code = "import sys; print('%d.%d' % sys.version_info[:2])"
        (unit,) = cluster.units()
        said = cluster.model.exec(unit, "charm", ["/charm/python/bin/python3", "-c", code])
        assert said.stdout.strip() == bases.PYTHONS[PACKED]
        cluster.settle(1)
    finally:
        cluster.destroy()
