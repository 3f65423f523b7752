# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the charm makes of the pod agent's report on the primary Service."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ops import testing

import constants as c
import messages
from core.pod import ServiceView
from core.state import ClusterState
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
        all_sentinels(replace(at_rest(is_leader=False), asked_all=False), has_majority=False),
        with_redis(at_rest(), h0=None),
        with_redis(at_rest(), h0=replica(H1)),
        with_sentinels(at_rest(), h1=None, h2=None),
        with_sentinels(replace(at_rest(), asked_all=False), h0=None),
    ],
    ids=["no majority", "silent", "a replica", "one Sentinel", "no Sentinel"],
)
def test_no_primary_is_known_without_a_majority_and_its_answer(state: ClusterState):
    assert primary_of(state) is None


@pytest.mark.parametrize("size", [1, 2, 5])
def test_a_primary_is_known_with_any_number_of_units(size):
    assert primary_of(at_rest(size=size)) == H0


def test_by_its_own_nodes_alone_a_unit_knows_that_it_is_primary():
    state = at_rest(host=H1, of=H1)
    own = {"redis": {H1: state.redis[H1]}, "sentinels": {H1: state.sentinels[H1]}}
    assert primary_of(replace(state, asked_all=False, **own)) == H1


def test_the_leader_looks_again_until_the_service_leads_to_the_primary(juju: Juju):
    juju.service = ServiceView()
    juju.update_status(1)
    assert not juju.asked_again
    juju.update_status(0)
    assert juju.asked_again and c.NAME_KEY not in juju.app_data
    juju.service = ServiceView(leads_to=host(0))
    juju.update_status(0)
    assert not juju.asked_again and juju.app_data[c.NAME_KEY] == NAME


def test_without_access_to_kubernetes_units_are_active_and_at_rest(juju: Juju):
    juju.service = ServiceView(error="403", forbidden=True)
    assert juju.update_status(0).unit_status == testing.ActiveStatus()
    assert not juju.asked_again and c.NAME_KEY not in juju.app_data


def test_a_service_that_cannot_follow_is_shown_with_its_cause_and_not_published(juju: Juju):
    juju.app_data[c.NAME_KEY] = NAME
    juju.service = ServiceView(leads_to=host(1), error="connection refused")
    stale = messages.SERVICE_STALE.format(app=APP, reason="connection refused")
    for _ in range(2):
        assert juju.update_status(0).unit_status == testing.ActiveStatus(stale)
        assert c.NAME_KEY not in juju.app_data
    juju.service = ServiceView(leads_to=host(0))
    assert juju.update_status(0).unit_status == testing.ActiveStatus()
    assert juju.app_data[c.NAME_KEY] == NAME
