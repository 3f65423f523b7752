# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every action logs its start and its outcome, and no secret."""

import pytest
from ops import testing

from constants import AGENT, SENTINEL
from tests.unit.support.juju import DECLARED, Juju

REQUIRED_PARAMS = {
    "start-empty": {"application": "other"},
    "repair-data": {"bytes": 1},
    "choose-data": {"keep": "volume"},
}


def test_every_action_logs_start_and_outcome(juju: Juju):
    refresh = testing.Exec([AGENT, "show-refresh"])
    juju.set_container(1, SENTINEL, execs={refresh, *juju.container(1, SENTINEL).execs})
    log = juju.context(1).juju_log
    for name in DECLARED["actions"]:
        log.clear()
        try:
            juju.action(1, name, **REQUIRED_PARAMS.get(name, {}))
            outcome = "succeeded"
        except testing.ActionFailed:
            outcome = "failed; juju show-task has the reason"
        lines = [line.message for line in log if line.message.startswith("Action ")]
        assert lines == [f"Action {name} started", f"Action {name} {outcome}"]


@pytest.mark.parametrize(
    ("name", "key"),
    [
        ("get-initial-admin-password", "redis-password"),
        ("get-sentinel-password", "sentinel-password"),
        ("get-follower-credentials", "password"),
    ],
)
def test_returned_password_is_not_logged(juju: Juju, name: str, key: str):
    password = juju.action(0, name)[key]
    log = "\n".join(line.message for line in juju.context(0).juju_log)
    assert f"Action {name} succeeded" in log
    assert password not in log


@pytest.mark.parametrize(("name", "key"), [("rotate-passwords", "user"), ("switchover", "unit")])
def test_password_in_rejected_parameter_is_not_logged(juju: Juju, name: str, key: str):
    with pytest.raises(testing.ActionFailed):
        juju.action(0, name, **{key: "default:hunter2"})
    log = "\n".join(line.message for line in juju.context(0).juju_log)
    assert f"Action {name} failed" in log
    assert "hunter2" not in log
