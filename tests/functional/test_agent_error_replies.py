# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""During a planned change, clients see a delay and one closed connection, and no error reply."""

import contextlib
from collections.abc import Iterator

import pytest
import redis

import constants as c
from decisions.settings.redis_config import max_lag_s
from tests.functional.helpers.pod_agent import hand_over, stop_redis, write_guard
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    REPLY_TIMEOUT_S,
    RealCluster,
    wait_until,
)
from trials.clients import replies, wire


@pytest.fixture(autouse=True)
def _relaxed_client_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    """These tests count errors and retries; a busy machine may prolong the pause."""
    monkeypatch.setattr(replies, "TIMEOUT_S", REPLY_TIMEOUT_S)


@contextlib.contextmanager
def no_error_replies(cluster: RealCluster) -> Iterator[None]:
    access = wire.Access(
        cluster.app, cluster.hosts, CREDENTIALS["default"], CREDENTIALS["sentinel-default"]
    )
    seen: list[replies.Observation] = []
    with cluster.writer() as writer, replies.running(access, "", seen.append):
        wait_until(
            lambda: len(replies.served(seen)) == len(replies.STYLES), "all clients are served"
        )
        yield
        writer.wait_for_writes()
    assert replies.count(seen) == {}
    assert replies.failed_retries(seen) == {}
    assert writer.acknowledged <= cluster.keys(cluster.primary)


@pytest.mark.parametrize(
    "change", ["switchover", pytest.param("stop", marks=pytest.mark.extended)]
)
def test_clients_that_retry_once_see_no_error_during_handover(
    real_cluster: RealCluster, change: str
):
    old = real_cluster.primary_node
    with no_error_replies(real_cluster):
        assert (hand_over(old) if change == "switchover" else stop_redis(old)) == 0
    assert real_cluster.primary != old.host
    assert write_guard(real_cluster.primary_node) == 1


@pytest.mark.extended
@pytest.mark.real_timing
def test_new_primary_does_not_refuse_writes_while_old_one_is_its_only_replica(
    real_cluster: RealCluster,
):
    """Sentinel ends its failover only once it reports the dead replica down."""
    old, (target, gone) = real_cluster.primary_node, real_cluster.replicas
    real_cluster.lose_replica(gone)
    with no_error_replies(real_cluster):
        assert hand_over(old, target) == 0
    assert old.redis.view([c.MAX_LAG_SETTING]).settings == {
        c.MAX_LAG_SETTING: str(max_lag_s(old.state))
    }


@pytest.mark.extended
def test_unplanned_demotion_closes_blocked_client_even_above_maxmemory(real_cluster: RealCluster):
    old, target = real_cluster.primary_node, real_cluster.replicas[0]
    before = old.client().config_get("maxmemory*")
    with old.client() as client:
        blocked = client.connection_pool.get_connection()
        blocked.send_command("BLPOP", "empty", 0)
        wait_until(lambda: client.info("clients")["blocked_clients"] == 1, "the client is blocked")
        client.config_set("maxmemory-policy", "noeviction", "maxmemory", 1)
        try:
            real_cluster.sentinel(target).failover()
            wait_until(
                lambda: "the primary has changed" in old.log("sentinel"), "the primary is replaced"
            )
            assert "cannot be demoted" not in old.log("sentinel")
            with pytest.raises(redis.ConnectionError):
                blocked.read_response()
        finally:
            for name in ("maxmemory", "maxmemory-policy"):
                old.client().config_set(name, before[name])
