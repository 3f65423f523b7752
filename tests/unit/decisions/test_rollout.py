# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which units have yet to come while the charm is refreshed."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ops import testing

import constants as c
import messages
from core.state import ClusterState, RolloutView
from core.steps import SetAppData, SetUnitData
from decisions import upgrade
from tests.unit.support.juju import CHARM, Juju
from tests.unit.support.states import H0, H1, H2, at_rest

OLD, NEW = "0ld", "new"


def seen(own: str, recorded: str = OLD, host: str = H0, **said: str) -> ClusterState:
    hosts = {"h0": H0, "h1": H1, "h2": H2}
    state = replace(at_rest(host=host, is_leader=host == H0), initialised=True)
    return replace(
        state, rollout=RolloutView(own, recorded, {hosts[h]: text for h, text in said.items()})
    )


def steps(state: ClusterState) -> list[object]:
    return [*upgrade.unit_steps(state), *upgrade.leader_steps(state)]


def test_where_all_run_by_what_is_recorded_nobody_says_anything():
    for host in (H0, H1, H2):
        state = seen(OLD, host=host)
        assert steps(state) == [] and upgrade.status(state) is None


def test_a_unit_that_comes_with_another_says_so_and_the_others_are_waited_for():
    assert steps(seen(NEW, host=H2)) == [SetUnitData(c.CHARM_KEY, NEW)]
    state = seen(OLD, h2=NEW)
    assert steps(state) == []
    assert (
        upgrade.status(state) == "Charm refresh in progress: waiting for redis-k8s/0, redis-k8s/1"
    )
    assert upgrade.why_not_now(state) == messages.WHY_REFRESHING.format(
        units="redis-k8s/0, redis-k8s/1"
    )


def test_the_leader_records_what_all_have():
    assert steps(seen(NEW, h2=NEW, h1=NEW)) == [SetUnitData(c.CHARM_KEY, NEW)]
    state = seen(NEW, h2=NEW, h1=NEW, h0=NEW)
    assert steps(state) == [SetAppData(c.CHARM_KEY, NEW)] and upgrade.status(state) is None
    assert steps(replace(state, is_leader=False)) == []


def test_a_refresh_that_is_taken_back_waits_for_those_that_had_come():
    assert steps(seen(OLD, h2=NEW, host=H2)) == [SetUnitData(c.CHARM_KEY, OLD)]
    assert upgrade.hosts_not_refreshed(seen(OLD, h2=OLD, h1=NEW)) == (H1,)


def test_a_new_application_is_of_one_charm_without_a_word():
    state = replace(seen(NEW, recorded=""), initialised=False)
    assert (
        steps(state) == [SetAppData(c.CHARM_KEY, NEW)] and upgrade.hosts_not_refreshed(state) == ()
    )
    assert steps(replace(state, is_leader=False)) == []


def test_one_of_a_release_before_this_record_is_told_apart_as_well():
    assert steps(seen(NEW, recorded="", host=H2)) == [SetUnitData(c.CHARM_KEY, NEW)]
    assert upgrade.hosts_not_refreshed(seen(NEW, recorded="", h0=NEW, h2=NEW)) == (H1,)
    assert steps(seen(NEW, recorded="", h0=NEW, h1=NEW, h2=NEW)) == [SetAppData(c.CHARM_KEY, NEW)]


def test_a_unit_that_is_added_meanwhile_counts_when_it_has_begun():
    state = replace(seen(OLD, h2=NEW, h1=NEW), not_joined=frozenset({H2}))
    assert upgrade.hosts_not_refreshed(state) == (H0,)


def test_a_unit_that_leaves_is_no_part_of_it():
    assert steps(replace(seen(NEW), leaving=frozenset({H0}))) == []


@pytest.fixture
def juju(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Juju:
    made = Juju(monkeypatch, tmp_path, 3).form()
    made.remembers = True
    return made


def test_the_leader_shows_it_in_every_hook_until_it_is_over(juju: Juju):
    juju.charms[2] = NEW
    juju.run(2, lambda on, _: on.upgrade_charm())
    assert juju.unit_data[2]["charm"] == NEW and "charm" not in juju.unit_data[1]
    text = "Charm refresh in progress: waiting for redis-k8s/0, redis-k8s/1"
    assert juju.changed(0, by=2).app_status == testing.ActiveStatus(text)
    assert juju.update_status(0).app_status == testing.ActiveStatus(text)
    juju.charms = dict.fromkeys(range(3), NEW)
    juju.run(1, lambda on, _: on.upgrade_charm())
    assert juju.run(0, lambda on, _: on.upgrade_charm()).app_status == testing.ActiveStatus()
    assert juju.app_data["charm"] == NEW != CHARM
