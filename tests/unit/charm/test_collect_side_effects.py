# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collecting the cluster state has no side effects.

Only reconcile steps may start a temporary Redis to validate settings, or track a new revision of
the ``replicate-from`` secret.
"""

from unittest.mock import Mock

import pytest
from ops import testing

import constants as c
from core.values.server_setup import Setting, Setup
from errors import WorkloadError
from tests.unit.support.juju import Juju
from workload.agent import PodAgent
from workload.preflight import Verdict

SETTINGS = (Setting("hz", "20"),)


@pytest.fixture
def check_settings(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Mock:
    mock = Mock(return_value=Verdict(SETTINGS))
    monkeypatch.setattr(PodAgent, "check_settings", mock)
    monkeypatch.setattr(PodAgent, "is_installed", lambda _: True)
    juju.config["redis-conf"] = "hz 20"
    return mock


def test_status_action_starts_no_temporary_redis(juju: Juju, check_settings: Mock):
    juju.action(0, "status")
    check_settings.assert_not_called()


def test_settings_check_result_is_saved_even_if_it_exceeds_hook_time_budget(
    juju: Juju, check_settings: Mock
):
    def slow_check(*_: object) -> Verdict:
        juju.cluster.advance(2 * c.HOOK_BUDGET_S)
        return Verdict(SETTINGS)

    check_settings.side_effect = slow_check
    juju.update_status(0)
    assert Setup.decode(juju.app_data[c.SETUP_KEY]).settings == SETTINGS


def test_settings_check_runs_first_and_rejection_sets_blocked_status(
    juju: Juju, check_settings: Mock
):
    check_settings.return_value = Verdict(faults=("bad hz",))
    juju.config["timeout"] = 77
    log = juju.context(0).juju_log
    log.clear()
    status = juju.update_status(0).app_status
    assert status == testing.BlockedStatus("redis-conf is not applied: bad hz")
    plans = [line.message for line in log if line.message.startswith("Steps: ")]
    assert plans[0] == "Steps: CheckSetup()"
    assert c.SETUP_KEY not in juju.app_data


@pytest.mark.parametrize(("version", "is_accepted"), [("7.2.16", True), ("8.8.0", False)])
def test_io_threads_is_recorded_only_if_safe_on_checked_server(
    juju: Juju, check_settings: Mock, version: str, is_accepted: bool
):
    check_settings.return_value = Verdict((Setting("io-threads", "4", False),), version=version)
    juju.config |= {"redis-conf": "io-threads 4", "persistence": "durable"}
    status = juju.update_status(0).app_status
    assert ("remove io-threads, since on Redis 8.8.0" not in status.message) == is_accepted
    assert (c.SETUP_KEY in juju.app_data) == is_accepted
    assert ('io-threads "4"' in juju.file(0, c.REDIS, c.REDIS_CONF)) == is_accepted


def test_failed_settings_check_does_not_prevent_other_steps(juju: Juju, check_settings: Mock):
    check_settings.side_effect = WorkloadError("timed out")
    juju.config["timeout"] = 77
    juju.update_status(0)
    check_settings.assert_called_once()
    assert "\ntimeout 77\n" in juju.file(0, c.REDIS, c.REDIS_CONF)
    assert c.SETUP_KEY not in juju.app_data


@pytest.mark.parametrize(("key", "is_valid"), [("address", True), ("unknown", False)])
def test_source_secret_is_tracked_only_by_reconcile_and_if_valid(
    juju: Juju, key: str, is_valid: bool
):
    old, new = {"address": "old:6379"}, {key: "new:6379"}
    secret = testing.Secret(old, latest_content=new)
    juju.client_secrets, juju.config["replicate-from"] = (secret,), secret.id
    juju.action(0, "status")
    assert juju.client_secrets[0].tracked_content == old
    juju.update_status(0)
    assert juju.client_secrets[0].tracked_content == (new if is_valid else old)
