# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes to a charm that was packed for a different base."""

from pathlib import Path

import pytest

from lab import bases
from lab.client import cache
from lab.packing import pack
from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT, Cluster

DEPLOYED, PACKED = "ubuntu@22.04", "ubuntu@24.04"
UNITS = 3
POD_TERMINATION_S = 35.0
"""Longer than a pod's termination grace period."""


@pytest.fixture(autouse=True)
def require_both_pythons():
    for base in (DEPLOYED, PACKED):
        try:
            bases.interpreter(base)
        except bases.BaseError as e:
            pytest.skip(str(e))


def form_on_old_base(cluster: Cluster, units: int) -> None:
    """Deploy on the base of the Charmhub charm."""
    cluster.deploy(units, cluster.config, {}, DEPLOYED)
    cluster.until_formed(units)


@pytest.mark.long
@pytest.mark.real_processes
def test_charm_packed_for_another_python_does_not_take_down_all_units(tmp_path: Path):
    """Kubernetes considers the first broken pod ready, so the rollout continues past it."""
    wrong = tmp_path / "wrong"
    pack(ROOT, wrong, cache(), PACKED)
    with Cluster("foreign-python", tmp_path, profile="field") as cluster:
        form_on_old_base(cluster, UNITS)
        last, *others = sorted(cluster.units())
        since = len(cluster.model.hooks())
        # Like `juju refresh --path`, this keeps the old base without a warning.
        cluster.model.refresh(APP, wrong)
        text = "Packed for Python 3.12, this pod has 3.10: "
        text += f"juju refresh {APP} --path ./redis-k8s_{DEPLOYED}-amd64.charm"
        for unit in others:
            cluster.wait_for_status(unit, "blocked", text, ROLL_LIMIT_S)
        cluster.wait_for_status(last, "waiting", "", hold_s=POD_TERMINATION_S)
        assert last not in {
            h.unit for h in cluster.model.hooks(since) if h.name == "upgrade-charm"
        }
        action = cluster.model.run(others[0], "check-service")
        assert (action.status, action.message) == ("failed", text)
        # Follow the status message: refresh to the charm packed for the deployed base.
        cluster.model.refresh(APP, ROOT)
        cluster.settle(UNITS)
        assert cluster.model.status()["applications"][APP]["base"] == DEPLOYED


@pytest.mark.long
@pytest.mark.real_processes
def test_refresh_can_change_base(tmp_path: Path):
    with Cluster("new-base", tmp_path) as cluster:
        form_on_old_base(cluster, 1)
        cluster.model.refresh(APP, ROOT, PACKED)
        cluster.until(cluster.rolling)
        code = "import sys; print('%d.%d' % sys.version_info[:2])"
        (unit,) = cluster.units()
        output = cluster.model.exec(unit, "charm", ["/charm/python/bin/python3", "-c", code])
        assert output.stdout.strip() == bases.PYTHONS[PACKED]
        cluster.settle(1)
