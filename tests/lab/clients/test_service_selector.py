# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The selector of the primary Service is narrowed in a handover, and then restored."""

import pytest

from lab.kubernetes.objects import NAME_LABEL
from lab.waiting import wait_until
from tests.lab.clients.helpers.service import routing_problems
from trials.bench import handover, runner
from trials.cluster import APP, SETTLE_LIMIT_S

AT_REST = {NAME_LABEL: APP, "role": "primary"}


@pytest.mark.long
def test_selector_is_restored_without_old_primary():
    with runner.deployed("test-selector", 3, settings=handover.SETTINGS) as cluster:
        model = cluster.model

        def selector() -> dict[str, str]:
            return model.objects("services")[APP]["spec"]["selector"]

        cluster.restore(3)
        cluster.move_primary(f"{APP}/0")
        cluster.until(lambda: routing_problems(cluster))
        model.kill_pod(f"{APP}/0", graceful=True)
        wait_until(lambda: selector() != AT_REST, "narrowing", SETTLE_LIMIT_S, interval_s=0.05)
        # Only the agent that has no part in the handover is left.
        assert model.kill_process(f"{APP}/0", "sentinel", "keep-service")
        model.freeze(f"{APP}/1", "sentinel", "keep-service")
        wait_until(lambda: selector() == AT_REST, "the usual selector", SETTLE_LIMIT_S)
        model.thaw(f"{APP}/1", "sentinel", "keep-service")
        cluster.restore(3)
