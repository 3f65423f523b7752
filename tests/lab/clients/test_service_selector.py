# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The selector of the primary Service is narrowed in a handover, and never in a rollback."""

from pathlib import Path

import pytest

from lab.kubernetes.objects import NAME_LABEL
from lab.waiting import wait_until
from tests.lab.clients.helpers.service import routing_problems
from tests.lab.helpers.releases import unpack
from trials.bench import handover, runner
from trials.cluster import APP, ROLL_LIMIT_S, SETTLE_LIMIT_S

AT_REST = {NAME_LABEL: APP, "role": "primary"}


@pytest.mark.long
def test_selector_is_restored_without_old_primary_and_untouched_in_rollback(tmp_path: Path):
    with runner.deployed("test-selector", 3, settings=handover.SETTINGS) as cluster:
        model = cluster.model

        def selector() -> dict[str, str]:
            return model.objects("services")[APP]["spec"]["selector"]

        def patches() -> list[str]:
            return [r for r in model.api_requests() if r.startswith("PATCH") and "/services/" in r]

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

        # The first handover of this rollback is among new agents alone.
        cluster.move_primary(f"{APP}/2")
        cluster.until(lambda: routing_problems(cluster))
        before = patches()
        model.refresh(APP, unpack("edbb934", tmp_path))
        wait_until(lambda: cluster.primary() not in (None, f"{APP}/2"), "a handover", ROLL_LIMIT_S)
        cluster.until(lambda: cluster.rolling() or cluster.problems(3), ROLL_LIMIT_S)
        pods = model.objects("pods").values()
        assert not any("redis-k8s/stage" in pod["metadata"]["labels"] for pod in pods)
        assert patches() == before
        assert selector() == AT_REST
