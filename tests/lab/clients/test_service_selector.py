# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A handover moves the primary Service, and waits for the nodes that lag."""

from pathlib import Path

import pytest

from lab.kubernetes.objects import NAME_LABEL
from lab.waiting import wait_until
from tests.lab.clients.helpers.service import routing_problems
from trials.bench import handover, runner
from trials.clients import replies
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


@pytest.mark.long
def test_demotion_waits_for_clients_that_return_to_old_primary(tmp_path: Path):
    with runner.deployed("test-lagging-node", 3, settings=handover.SETTINGS) as cluster:
        cluster.restore(3)
        # These clients behave as if their node never moved the Service.
        old = cluster.host(str(cluster.primary()))
        clients = replies.RepliesProcess(
            cluster.model.spawn, cluster.access, old, tmp_path / "replies", handover.MAX_RETRIES
        )
        try:
            wait_until(clients.are_served, "the clients", SETTLE_LIMIT_S)
            cluster.run("switchover")
            wait_until(lambda: replies.count(clients.seen()), "the demotion", SETTLE_LIMIT_S)
            seen = clients.seen()
        finally:
            clients.stop()
    moved_s = min(each.at_s for each in seen if each.retries)
    assert min(each.at_s for each in seen if each.kind) - moved_s > 1.6
