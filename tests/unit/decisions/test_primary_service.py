# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Handling of the pod agent's report on the primary Service."""

import pytest
from msgspec.structs import replace
from ops import testing

import constants as c
import messages
from core.state import ClusterState
from core.values.pod import ServiceView
from decisions.health import primary_of
from tests.unit.support.juju import Juju, host
from tests.unit.support.states import (
    APP,
    H0,
    H1,
    all_sentinels,
    at_rest,
    replica,
    with_redis,
    with_sentinels,
)

NAME = f"{APP}.demo.svc.cluster.local"


@pytest.mark.parametrize(
    "state",
    [
        all_sentinels(replace(at_rest(is_leader=False), queried_all=False), has_majority=False),
        with_redis(at_rest(), h0=None),
        with_redis(at_rest(), h0=replica(H1)),
        with_sentinels(at_rest(), h1=None, h2=None),
        with_sentinels(replace(at_rest(), queried_all=False), h0=None),
    ],
    ids=["no majority", "silent", "a replica", "one Sentinel", "no Sentinel"],
)
def test_primary_is_unknown_without_majority_and_confirmation(state: ClusterState):
    assert primary_of(state) is None


@pytest.mark.parametrize("size", [1, 2, 5])
def test_primary_is_known_for_any_cluster_size(size):
    assert primary_of(at_rest(size=size)) == H0


def test_primary_is_identified_from_local_redis_and_sentinel():
    state = at_rest(host=H1, of=H1)
    own = {"redis": {H1: state.redis[H1]}, "sentinels": {H1: state.sentinels[H1]}}
    assert primary_of(replace(state, queried_all=False, **own)) == H1


def test_leader_requeues_until_service_routes_to_primary(juju: Juju):
    juju.service = ServiceView()
    juju.update_status(1)
    assert not juju.requeued
    juju.update_status(0)
    assert juju.requeued and c.SERVICE_HOST_KEY not in juju.app_data
    juju.service = ServiceView(leads_to=host(0))
    juju.update_status(0)
    assert not juju.requeued and juju.app_data[c.SERVICE_HOST_KEY] == NAME


def test_units_are_active_without_kubernetes_access(juju: Juju):
    juju.service = ServiceView(error="403", forbidden=True)
    assert juju.update_status(0).unit_status == testing.ActiveStatus()
    assert not juju.requeued and c.SERVICE_HOST_KEY not in juju.app_data


def test_stale_service_is_reported_and_stays_published(juju: Juju):
    juju.app_data[c.SERVICE_HOST_KEY] = NAME
    juju.service = ServiceView(leads_to=host(1), error="connection refused")
    stale = messages.SERVICE_STALE.format(app=APP, reason="connection refused")
    for _ in range(2):
        assert juju.update_status(0).unit_status == testing.ActiveStatus(stale)
        assert juju.app_data[c.SERVICE_HOST_KEY] == NAME
    juju.service = ServiceView(leads_to=host(0))
    assert juju.update_status(0).unit_status == testing.ActiveStatus()
    assert juju.app_data[c.SERVICE_HOST_KEY] == NAME
