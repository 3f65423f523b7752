# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""When the charm has the primary Service mended, and what becomes of refusals."""

from __future__ import annotations

from dataclasses import replace
from unittest import mock

import pytest
from ops import testing

import constants as c
import messages
import primary_service
from decisions.health import primary_of
from errors import WorkloadError
from state import ClusterState
from tests.unit.juju import Juju, host
from tests.unit.states import (
    APP,
    H0,
    H1,
    all_sentinels,
    at_rest,
    replica,
    with_redis,
    with_sentinels,
)
from workload import Workload

LEADS = {"selects": True, "leads": True, "error": ""}
FORBIDDEN = {"error": "403", "forbidden": True}
SILENT = {"error": "timed out", "forbidden": False}
STALE = testing.ActiveStatus(messages.SERVICE_STALE.format(app=APP))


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
def test_nobody_is_labelled_while_nobody_is_sure(state: ClusterState):
    assert primary_of(state) is None


@pytest.mark.parametrize("size", [1, 2, 5])
def test_a_primary_is_known_with_any_number_of_units(size):
    assert primary_of(at_rest(size=size)) == H0


def test_by_its_own_nodes_alone_a_unit_knows_that_it_is_primary():
    state = at_rest(host=H1, of=H1)
    own = {"redis": {H1: state.redis[H1]}, "sentinels": {H1: state.sentinels[H1]}}
    assert primary_of(replace(state, asked_all=False, **own)) == H1


@pytest.fixture
def served(juju: Juju) -> Juju:
    juju.service, juju.remembers = LEADS, True
    juju.followed.clear()
    return juju


def levels(caplog) -> list[str]:
    return [each.levelname for each in caplog.records if each.name == "primary_service"]


def test_each_hook_mends_it_once_and_the_leader_records_its_name(served: Juju):
    served.app_data[c.PRIMARY_KEY] = host(1)
    served.update_status(0)
    served.update_status(2)
    assert served.followed == [(host(0), True), (host(0), False)]
    assert served.app_data[c.NAME_KEY] == f"{APP}.demo.svc.cluster.local"


def test_a_hook_that_moves_the_primary_mends_it_again(served: Juju):
    served.action(0, "switchover", unit=f"{APP}/2")
    assert served.followed == [(host(0), True), (host(2), True)]


def test_a_primary_that_stops_keeps_its_label_until_another_has_it(served: Juju):
    served.stop(0)
    assert served.followed == []


def test_where_it_is_forbidden_the_log_has_it_once_and_nobody_is_woken(served: Juju, caplog):
    served.service = FORBIDDEN
    for _ in range(3):
        assert served.update_status(0).unit_status == testing.ActiveStatus()
        assert not served.asked_again
    assert levels(caplog) == ["INFO"]
    assert c.NAME_KEY not in served.app_data


def test_without_an_answer_the_charm_is_woken_a_few_times(served: Juju, caplog):
    def is_woken(answer) -> bool:
        served.service = answer
        served.update_status(0)
        return served.asked_again

    woken = [is_woken(SILENT) for _ in range(primary_service.MAX_WAKES + 1)]
    assert woken == [True] * primary_service.MAX_WAKES + [False]
    assert levels(caplog) == ["WARNING"]
    assert [is_woken(LEADS), is_woken(SILENT)] == [False, True]


def test_without_the_pod_agent_the_name_stays_and_the_waking_ends(served: Juju, monkeypatch):
    served.update_status(0)
    monkeypatch.setattr(Workload, "follow_primary", mock.Mock(side_effect=WorkloadError()))
    for _ in range(primary_service.MAX_WAKES):
        served.update_status(0)
        assert served.asked_again
    assert served.update_status(0).unit_status == STALE
    assert not served.asked_again and c.NAME_KEY in served.app_data


@pytest.mark.parametrize("answer", [FORBIDDEN, SILENT])
def test_a_service_that_cannot_follow_is_shown_and_no_longer_published(served: Juju, answer):
    served.update_status(0)
    served.service = answer
    assert [served.update_status(0).unit_status for _ in range(2)] == [STALE, STALE]
    assert c.NAME_KEY not in served.app_data
    served.service = LEADS
    assert served.update_status(0).unit_status == testing.ActiveStatus()


def test_a_unit_takes_over_what_the_released_charm_remembers(served: Juju):
    service = {"primary": H0, "role": "primary", "selects": True, "failed_s": 1.5}
    stored = testing.StoredState(
        "_memory", owner_path="RedisK8sCharm", content={"service": service}
    )
    served.service = FORBIDDEN
    after = served.run(0, lambda on, _: on.update_status(), stored_states={stored})
    assert after.unit_status == STALE
