# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every action logs its start and its outcome, and no secret. Only three return one."""

import pytest
from ops import testing

from constants import AGENT, SECRET_LABEL, SENTINEL
from tests.unit.support.juju import DECLARED, Juju

REQUIRED_PARAMS = {
    "start-empty": {"application": "other"},
    "repair-data": {"bytes": 1},
    "choose-data": {"keep": "volume"},
}
PASSWORD_RESULTS = {
    "get-initial-admin-password": "redis-password",
    "get-sentinel-password": "sentinel-password",
    "get-follower-credentials": "password",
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


@pytest.mark.parametrize("name", sorted(DECLARED["actions"].keys() - PASSWORD_RESULTS.keys()))
def test_other_actions_return_no_password(juju: Juju, name: str):
    refresh = testing.Exec([AGENT, "show-refresh"])
    juju.set_container(0, SENTINEL, execs={refresh, *juju.container(0, SENTINEL).execs})
    juju.action(0, "get-follower-credentials")
    try:
        shown = str(juju.action(0, name, **REQUIRED_PARAMS.get(name, {})))
    except testing.ActionFailed as e:
        shown = e.message
    shown += str(juju.context(0).action_logs)
    secret = juju.state(0).get_secret(label=SECRET_LABEL)
    found = {**secret.tracked_content, **secret.latest_content}
    passwords = [text for key, text in found.items() if key.endswith("password")]
    assert passwords and not [each for each in passwords if each in shown]


@pytest.mark.parametrize(("name", "key"), PASSWORD_RESULTS.items())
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
