# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An external Redis as a replica, as the primary, and as the target of REPLICAOF."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClusterState
from core.steps import AllowPromotion, ResetSentinel
from core.values.nodes import KnownReplica
from core.values.pod import UndoneReplicaOf
from decisions import plan
from loop import status
from tests.unit.support.plans import acting_steps
from tests.unit.support.states import H0, H1, H2, all_sentinels, at_rest, replica, with_redis

OUTSIDE = "10.0.0.9"


def with_external_replica(state: ClusterState) -> ClusterState:
    extra = KnownReplica(OUTSIDE, priority=100, link_up=True, down=False)
    views = {h: replace(v, replicas=(*v.replicas, extra)) for h, v in state.sentinels.items()}
    return replace(state, sentinels=views)


def promoted(priority: int, has_keys: bool = True) -> ClusterState:
    view = replica(OUTSIDE, link_up=False, priority=priority, has_keys=has_keys)
    state = with_redis(at_rest(of=H1), h0=view, h1=view, h2=view)
    return all_sentinels(state, primary_host=OUTSIDE)


@pytest.mark.parametrize(
    ("host", "is_unit"),
    [
        ("cache-7.cache-endpoints.shop.svc.cluster.local", True),
        ("cache-0.cache-endpoints.forum.svc.cluster.local", False),
        ("cache-b-0.cache-b-endpoints.shop.svc.cluster.local", False),
        (OUTSIDE, False),
    ],
)
def test_unit_is_recognised_by_hostname(host: str, is_unit: bool):
    state = ClusterState("cache", "cache-0.cache-endpoints.shop.svc.cluster.local")
    assert state.is_unit(host) == is_unit


def test_external_replica_is_only_reported():
    state = with_external_replica(at_rest())
    state = with_redis(state, h0=replace(state.redis[H0], replicas=frozenset({H1, H2, OUTSIDE})))
    assert plan.next_steps(state) == ()
    assert list(status.unit_statuses(state)) == [ops.ActiveStatus()]
    (shown,) = status.app_statuses(state)
    assert shown == ops.ActiveStatus(
        f"{OUTSIDE} replicates from the primary and is not a unit: stop it, or keep its "
        "replica-priority at 0"
    )


def test_sentinel_beside_external_replica_triggers_no_reset():
    state = with_external_replica(at_rest())
    state = with_redis(state, h0=replace(state.redis[H0], replicas=frozenset({H1, H2, OUTSIDE})))
    views = {h: replace(v, others=v.others | {OUTSIDE}) for h, v in state.sentinels.items()}
    assert acting_steps(replace(state, sentinels=views)) == ()


def test_disconnected_external_replica_triggers_sentinel_reset():
    assert acting_steps(with_external_replica(at_rest())) == (
        ResetSentinel(H0, replicas=2, others=2),
    )


def test_promoted_external_replica_is_reported_not_recorded():
    state = promoted(c.ELIGIBLE)
    assert acting_steps(state) == ()
    for statuses in (status.unit_statuses(state), status.app_statuses(state)):
        assert f"promoted {OUTSIDE}, which is not a unit" in next(statuses).message


def test_last_primary_replaces_external_primary_if_none_is_eligible():
    state = promoted(c.NOT_ELIGIBLE)
    assert acting_steps(state) == (AllowPromotion((H1,)),)
    assert acting_steps(with_redis(state, h1=None)) == ()


def test_empty_last_primary_does_not_replace_external_primary():
    state = promoted(c.NOT_ELIGIBLE)
    state = with_redis(state, h1=replace(state.redis[H1], has_keys=False))
    assert acting_steps(replace(state, data_times={H0: 1.0, H2: 2.0})) == (
        AllowPromotion((H0, H2)),
    )
    assert acting_steps(replace(state, data_times={H1: 3.0})) == (AllowPromotion((H0, H2)),)


@pytest.mark.parametrize(("copied", "words"), [(True, "replaced all data"), (False, "no data")])
def test_status_reports_manual_replicaof(copied: bool, words: str):
    undone = UndoneReplicaOf(3600, f"{OUTSIDE}:6379", copied)
    (shown,) = status.unit_statuses(at_rest().with_pod(undone_replicaof=undone))
    assert f"REPLICAOF {OUTSIDE}:6379" in shown.message
    assert words in shown.message and "01:00:00 UTC" in shown.message
