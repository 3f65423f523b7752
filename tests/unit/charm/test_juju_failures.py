# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Hook tool failures that the charm tolerates; any other failure fails the hook."""

from typing import Any
from unittest.mock import Mock

import ops
import pytest
from msgspec.structs import replace
from ops import hookcmds, testing

import constants as c
import messages
from context import peers
from core.steps import Handover, ResetSentinel, SentinelFailover
from decisions import plan
from tests.unit.support.hook_tools import fails, failure
from tests.unit.support.juju import Juju, host
from tests.unit.support.plans import of_kind, written
from tests.unit.support.states import H0, H2, at_rest
from tests.unit.support.whole_charm import Deploy


def test_leader_uses_recorded_units_if_goal_state_fails(juju: Juju, monkeypatch):
    before = dict(juju.app_data)
    monkeypatch.setattr(hookcmds, "goal_state", fails("goal-state"))
    juju.cluster.kill(host(2))
    # If this unit counted as removed, the leader would drop it and change the quorum.
    after = juju.update_status(0)
    assert juju.app_data == before
    assert after.unit_status != testing.UnknownStatus()


def test_goal_state_is_retried(juju: Juju, monkeypatch):
    answers = [fails("goal-state"), hookcmds.goal_state]
    monkeypatch.setattr(hookcmds, "goal_state", lambda: answers.pop(0)())
    assert len(peers.planned_units().staying) == 3


def test_departing_primary_hands_over_without_goal_state(juju: Juju, monkeypatch):
    monkeypatch.setattr(hookcmds, "goal_state", fails("goal-state"))
    with juju.cluster.writer() as writer:
        juju.depart_and_stop(0)
        assert not juju.cluster.redises[host(0)].running
    (successor,) = juju.cluster.primaries
    assert writer.acknowledged <= juju.cluster.keys(successor)


def test_bootstrap_waits_for_goal_state(deploy: Deploy, monkeypatch):
    juju = deploy(1)
    monkeypatch.setattr(hookcmds, "goal_state", fails("goal-state"))
    after = juju.config_changed(0)
    assert (juju.app_data, juju.secret) == ({}, None)
    assert after.unit_status == testing.UnknownStatus()


@pytest.mark.parametrize("number", [0, 1])
def test_unreadable_secret_is_not_regenerated(juju: Juju, monkeypatch, number):
    secret = juju.secret
    monkeypatch.setattr(ops.Model, "get_secret", fails("secret-get"))
    after = juju.update_status(number)
    assert juju.secret == secret
    assert after.unit_status == ops.WaitingStatus(messages.NO_PASSWORDS)


def test_missing_secret_is_not_regenerated(juju: Juju, monkeypatch):

    def missing(*_: Any, **__: Any) -> Any:
        raise ops.SecretNotFoundError("not found") from failure("secret-get").__cause__

    monkeypatch.setattr(ops.Model, "get_secret", missing)
    added = []
    monkeypatch.setattr(peers.Peers, "add_secret", lambda self, _: added.append(self))
    juju.update_status(0)
    assert added == []


@pytest.mark.parametrize(
    "error",
    [failure("secret-remove"), ops.SecretNotFoundError("not found")],
)
def test_failed_revision_removal_does_not_fail_hook(deploy: Deploy, monkeypatch, error):
    juju = deploy(1).form()
    secret = juju.secret
    assert secret is not None

    monkeypatch.setattr(ops.SecretRemoveEvent, "remove_revision", Mock(side_effect=error))
    juju.run(0, lambda on, _: on.secret_remove(secret, revision=1))


def test_repeated_secret_remove_removes_revision_once(deploy: Deploy, monkeypatch):
    juju = deploy(1).form()
    secret = juju.secret
    assert secret is not None
    removed = []
    monkeypatch.setattr(
        ops.SecretRemoveEvent, "remove_revision", lambda self: removed.append(self.revision)
    )
    context = juju.context(0)
    state = context.run(context.on.secret_remove(secret, revision=1), juju.state(0))
    context.run(context.on.secret_remove(secret, revision=1), state)
    assert removed == [1]


def test_unit_missing_from_peer_unit_list_checks_whether_it_is_departing(juju: Juju):
    juju.app_data["units"] = f"{host(0)} {host(1)}"
    juju.dying = {2}
    assert juju.update_status(2).unit_status == ops.MaintenanceStatus(messages.LEAVING)


def test_no_irreversible_step_while_units_are_unknown():
    cluster_state = replace(at_rest(), units_known=False, planned=at_rest().planned[:2])
    steps = plan.next_steps(replace(cluster_state, leaving=frozenset({H2})))
    assert cluster_state.host == H0
    assert not written(steps, c.UNITS_KEY)
    assert not of_kind(steps, ResetSentinel, Handover, SentinelFailover)


def test_storage_without_a_mount_point_does_not_fail_the_hook(juju: Juju, monkeypatch):
    def location(_: ops.Storage):
        raise ops.ModelError('ERROR mount point for storage attachment "database-5" missing')

    monkeypatch.setattr(ops.Storage, "location", property(location))
    assert juju.update_status(0).unit_status.name == "active"


def test_update_status_repeats_a_status_that_may_be_stuck_before_it_sets_the_next(juju: Juju):
    stuck, context = testing.WaitingStatus("long over"), juju.context(0)
    context.unit_status_history.clear()
    assert juju.update_status(0, unit_status=stuck).unit_status == testing.ActiveStatus()
    # The history has the status that each status-set replaced.
    assert context.unit_status_history == [stuck, stuck]


def test_update_status_repeats_an_active_status_that_may_hide_a_problem(juju: Juju, monkeypatch):
    monkeypatch.setattr(ops.Model, "get_secret", fails("secret-get"))
    stuck, context = testing.ActiveStatus(), juju.context(0)
    context.unit_status_history.clear()
    assert juju.update_status(0, unit_status=stuck).unit_status.name == "waiting"
    assert context.unit_status_history == [stuck, stuck]


@pytest.mark.parametrize(
    "shown", [testing.ActiveStatus(), testing.UnknownStatus(), testing.ErrorStatus("hook failed")]
)
def test_update_status_does_not_repeat_a_current_or_read_only_status(juju: Juju, shown):
    context = juju.context(0)
    context.unit_status_history.clear()
    assert juju.update_status(0, unit_status=shown).unit_status == testing.ActiveStatus()
    assert context.unit_status_history == [shown]
