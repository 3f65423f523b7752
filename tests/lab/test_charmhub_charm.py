# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The stand-in for the Charmhub charm forms a working Redis and Sentinel cluster."""

import os
import time

import pytest

from lab.client import Model
from lab.waiting import wait_until_clear
from tests.lab.helpers.charmhub import CHARMHUB_CHARM, run_commands
from tests.lab.helpers.lab_cluster import APP, STABLE_S
from trials.bench import hook_cost


def form(model: Model, units: int) -> hook_cost.Watch:
    """Deploy the stand-in, and wait for it as `make bench` does."""
    model.deploy(CHARMHUB_CHARM, app=APP, units=units)
    return hook_cost.wait_for(model, APP, units, hook_cost.LIMIT_S)


@pytest.mark.long
@pytest.mark.parametrize("units", [3, 1, 5])
def test_stand_in_forms_cluster_with_one_primary_and_sentinel_quorum(units: int):
    model = Model(f"charmhub-{os.getpid()}-{units}")
    try:
        start_s = time.monotonic()
        assert form(model, units).until_idle_s(start_s) is not None, model.log()[-60:]
        assert [hook for hook in model.hooks() if hook.rc] == []
        names = [f"{APP}/{number}" for number in range(units)]
        roles = [run_commands(model, name, "redis", "ROLE")[0] for name in names]
        assert roles == ["master"] + ["slave"] * (units - 1)
        usable = f"OK {units} usable Sentinels. Quorum and failover authorization can be reached"

        def problems() -> list[str]:
            answers = {
                n: run_commands(model, n, "sentinel", f"SENTINEL CKQUORUM {APP}") for n in names
            }
            return [f"{name}: {text}" for name, text in answers.items() if text != [usable]]

        wait_until_clear(problems, 30.0, hold_s=STABLE_S)
        # For fair benchmarks, an idle hook must call the same hook tools as the real charm.
        assert model.run(names[0], "check-service").results["result"] == "Service is running"
        (record,) = hook_cost.update_status(model, names[0])
        for tool in ("relation-get", "relation-set", "resource-get", "status-set", "juju-log"):
            assert record.tools[tool], record
    finally:
        model.destroy()
