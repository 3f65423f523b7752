# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tracking which units run the new charm during a refresh."""

from msgspec.structs import replace
from ops import testing

import constants as c
import messages
from core.state import ClusterState, RolloutView
from core.steps import SetAppData, SetUnitData
from decisions.upgrades import upgrade
from tests.unit.support.juju import CHARM, Juju
from tests.unit.support.states import H0, H1, H2, at_rest

OLD, NEW = "0ld", "new"


def make_state(own: str, recorded: str = OLD, host: str = H0, **versions: str) -> ClusterState:
    hosts = {"h0": H0, "h1": H1, "h2": H2}
    state = replace(at_rest(host=host, is_leader=host == H0), initialised=True)
    return replace(
        state, rollout=RolloutView(own, recorded, {hosts[h]: text for h, text in versions.items()})
    )


def steps(state: ClusterState) -> list[object]:
    return [*upgrade.unit_steps(state), *upgrade.leader_steps(state)]


def test_no_steps_without_refresh():
    for host in (H0, H1, H2):
        state = make_state(OLD, host=host)
        assert steps(state) == [] and upgrade.status(state) is None


def test_refreshed_unit_publishes_version_and_status_lists_others():
    assert steps(make_state(NEW, host=H2)) == [SetUnitData(c.CHARM_KEY, NEW)]
    state = make_state(OLD, h2=NEW)
    assert steps(state) == []
    assert (
        upgrade.status(state) == "Charm refresh in progress: waiting for redis-k8s/0, redis-k8s/1"
    )
    assert upgrade.why_not_now(state) == messages.WHY_REFRESHING.format(
        units="redis-k8s/0, redis-k8s/1"
    )


def test_leader_records_version_once_all_units_run_it():
    assert steps(make_state(NEW, h2=NEW, h1=NEW)) == [SetUnitData(c.CHARM_KEY, NEW)]
    state = make_state(NEW, h2=NEW, h1=NEW, h0=NEW)
    assert steps(state) == [SetAppData(c.CHARM_KEY, NEW)] and upgrade.status(state) is None
    assert steps(replace(state, is_leader=False)) == []


def test_rollback_waits_for_refreshed_units():
    assert steps(make_state(OLD, h2=NEW, host=H2)) == [SetUnitData(c.CHARM_KEY, OLD)]
    assert upgrade.hosts_not_refreshed(make_state(OLD, h2=OLD, h1=NEW)) == (H1,)


def test_new_application_records_version_immediately():
    state = replace(make_state(NEW, recorded=""), initialised=False)
    assert (
        steps(state) == [SetAppData(c.CHARM_KEY, NEW)] and upgrade.hosts_not_refreshed(state) == ()
    )
    assert steps(replace(state, is_leader=False)) == []


def test_refresh_from_release_without_version_record_is_tracked():
    assert steps(make_state(NEW, recorded="", host=H2)) == [SetUnitData(c.CHARM_KEY, NEW)]
    assert upgrade.hosts_not_refreshed(make_state(NEW, recorded="", h0=NEW, h2=NEW)) == (H1,)
    assert steps(make_state(NEW, recorded="", h0=NEW, h1=NEW, h2=NEW)) == [
        SetAppData(c.CHARM_KEY, NEW)
    ]


def test_unit_that_has_not_joined_is_not_awaited():
    state = replace(make_state(OLD, h2=NEW, h1=NEW), not_joined=frozenset({H2}))
    assert upgrade.hosts_not_refreshed(state) == (H0,)


def test_departing_unit_publishes_no_version():
    assert steps(replace(make_state(NEW), leaving=frozenset({H0}))) == []


def test_app_status_shows_refresh_until_complete(juju: Juju):
    juju.keeps_stored_state = True
    juju.charms[2] = NEW
    juju.run(2, lambda on, _: on.upgrade_charm())
    assert juju.unit_data[2]["charm"] == NEW and "charm" not in juju.unit_data[1]
    text = "Charm refresh in progress: waiting for redis-k8s/0, redis-k8s/1"
    assert juju.peers_changed(0, by=2).app_status == testing.MaintenanceStatus(text)
    assert juju.update_status(0).app_status == testing.MaintenanceStatus(text)
    juju.charms = dict.fromkeys(range(3), NEW)
    juju.run(1, lambda on, _: on.upgrade_charm())
    assert juju.run(0, lambda on, _: on.upgrade_charm()).app_status == testing.ActiveStatus()
    assert juju.app_data["charm"] == NEW != CHARM
