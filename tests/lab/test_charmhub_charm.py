# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The stand-in for the charm on Charmhub forms a cluster of real Redis and Sentinel."""

from __future__ import annotations

import os
import time

import pytest

from lab.client import Model
from tests.lab.helpers.charmhub import CHARMHUB_CHARM, ask
from tests.lab.helpers.lab_cluster import APP
from trials import bench, waiting


def form(model: Model, units: int) -> bench.Watch:
    """Deploy it and wait as `make bench` does."""
    model.deploy(CHARMHUB_CHARM, app=APP, units=units)
    return bench.wait_for(model, APP, units, bench.LIMIT_S)


@pytest.mark.long
@pytest.mark.parametrize("units", [3, 1, 5])
def test_stand_in_becomes_active_with_one_primary_and_sentinels_that_agree(units: int):
    model = Model(f"charmhub-{os.getpid()}-{units}")
    try:
        start_s = time.monotonic()
        assert form(model, units).taken_s(start_s) is not None, model.log()[-60:]
        assert [hook for hook in model.hooks() if hook.rc] == []
        names = [f"{APP}/{number}" for number in range(units)]
        roles = [ask(model, name, "redis", "ROLE")[0] for name in names]
        assert roles == ["master"] + ["slave"] * (units - 1)
        usable = f"OK {units} usable Sentinels. Quorum and failover authorization can be reached"

        def missing() -> list[str]:
            answers = {n: ask(model, n, "sentinel", f"SENTINEL CKQUORUM {APP}") for n in names}
            return [f"{name}: {text}" for name, text in answers.items() if text != [usable]]

        assert waiting.until(missing, 30.0).missing == []
        # A hook at rest costs what a hook of that charm costs: it asks, writes and logs.
        assert model.run(names[0], "check-service").results["result"] == "Service is running"
        (record,) = bench.update_status(model, names[0])
        for tool in ("relation-get", "relation-set", "resource-get", "status-set", "juju-log"):
            assert record.tools[tool], record
    finally:
        model.destroy()
