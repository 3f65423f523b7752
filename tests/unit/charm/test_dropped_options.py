# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rollback on Juju 4, where the running charm sees only the older revision's options."""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import ops
import pytest
import yaml
from ops import testing

import constants as c
from context import certificates
from core.parsers.options import Options
from core.parsers.redis_conf import request
from core.values.access import ClientPolicy
from core.values.exposure import ExposureRecord
from core.values.failover_quorum import Activation
from core.values.server_setup import Setup
from tests.golden import unpack_previous
from tests.unit.support.juju import APP, DECLARED, Juju

OPTIONS = DECLARED["config"]["options"]
DEFAULTS = {name: option.get("default") for name, option in OPTIONS.items()}
SECRETS = {name for name, option in OPTIONS.items() if option["type"] == "secret"}
NON_DEFAULTS = {
    **{name: not value for name, value in DEFAULTS.items() if type(value) is bool},
    **{name: value + 1 for name, value in DEFAULTS.items() if type(value) is int},
    **dict.fromkeys(SECRETS, "secret:d0gq3nvmp25c77uv4k7g"),
    **{name: "a.io/internal=true" for name in OPTIONS if name.endswith("-annotations")},
    **{name: "daily" for name in OPTIONS if name.endswith("-schedule")},
    "memory": "2G",
    "cpu": "0.5",
    "volume-size": "4G",
    "maxmemory": "1G",
    "maxmemory-policy": "allkeys-lru",
    "persistence": "durable",
    "notify-keyspace-events": "Ex",
    "client-output-buffer-limit-pubsub": "0",
    "modules": "none",
    "redis-conf": 'hz "20"',
    "metrics-keys": "celery",
    "backup-retention": "7",
    "pause-after-unit-refresh": "all",
    "primary-name": APP,
    "expose-external": "loadbalancer",
    "applications-without-password": "none",
    "applications-without-tls": "none",
    "certificate-extra-sans": "redis.example.com",
}
"""A non-default value for every option."""
PARAMS = {
    "start-empty": {"application": APP},
    "repair-data": {"bytes": 1},
    "choose-data": {"keep": "volume"},
}


@dataclass
class Rollback:
    juju: Juju
    dropped: set[str] = field(default_factory=set)
    read: list[Options] = field(default_factory=list)

    def options_in_use(self) -> Mapping[str, str]:
        """Run a hook on the leader, and return the effective option values."""
        self.juju.update_status(0)
        return self.read[-1].accepted


@pytest.fixture
def rollback(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Rollback:
    made = Rollback(juju)

    def config(charm: ops.CharmBase) -> Mapping[str, object]:
        # ops.testing would fill in the defaults.
        return {k: v for k, v in charm.model.config.items() if k not in made.dropped}

    def read(*sources: Mapping[str, str]) -> Options:
        made.read.append(Options(*sources))
        return made.read[-1]

    monkeypatch.setattr(ops.CharmBase, "config", property(config))
    monkeypatch.setattr("context.hook.Options", read)
    monkeypatch.setattr(certificates, "_attached", lambda *_: b"")
    return made


@pytest.fixture
def chosen(juju: Juju, rollback: Rollback) -> Mapping[str, str]:
    """Set every option, and return the values in use."""
    defaults = rollback.options_in_use()
    juju.config = dict(NON_DEFAULTS)
    juju.app_data[c.SETUP_KEY] = Setup(
        request(NON_DEFAULTS["modules"], NON_DEFAULTS["redis-conf"])
    ).encode()
    found = rollback.options_in_use()
    assert [name for name in OPTIONS if found[name] == defaults[name]] == []
    return found


@pytest.mark.extended
def test_option_unknown_to_older_revision_keeps_its_value(
    rollback: Rollback, chosen: Mapping[str, str]
):
    for dropped in (*({name} for name in OPTIONS.keys() - SECRETS), set(OPTIONS)):
        rollback.dropped = dropped
        assert rollback.options_in_use() == chosen, dropped


def test_option_values_survive_when_leader_runs_previous_release(
    rollback: Rollback, chosen: Mapping[str, str], tmp_path: Path
):
    """This test also fails if all the options that the release lacks are of type secret.

    The charm could not tell a rollback to that release from the operator resetting those options.
    """
    known = yaml.safe_load((unpack_previous(tmp_path) / "config.yaml").read_text())["options"]
    rollback.dropped = OPTIONS.keys() - known.keys()
    assert rollback.options_in_use() == chosen


def test_reset_secret_option_is_not_kept(rollback: Rollback, chosen: Mapping[str, str]):
    rollback.dropped = SECRETS
    assert rollback.options_in_use() == {**chosen, **dict.fromkeys(SECRETS, "")}


def test_safety_options_are_recovered_from_peer_data_of_format_5(juju: Juju, rollback: Rollback):
    del juju.app_data[c.OPTIONS_KEY]
    juju.app_data |= {
        "options": '{"timeout": "0"}',
        c.QUORUM_KEY: Activation(1, True).encode(),
        c.CLIENT_AUTH_KEY: ClientPolicy(True).encode(),
        c.EXPOSURE_KEY: ExposureRecord("NodePort", is_primary_only=True).encode(),
    }
    kept = {"failover-quorum": "true", "tls-auth-clients": "true", "expose-replicas": "false"}
    rollback.dropped = set(kept)
    assert kept.items() <= rollback.options_in_use().items()


def test_options_of_newer_revision_stay_recorded(juju: Juju):
    juju.app_data[c.OPTIONS_KEY] = '{"later": "true"}'
    juju.update_status(0)
    assert json.loads(juju.app_data[c.OPTIONS_KEY]).keys() > {"later", "enable-tls"}


def test_rejected_redis_conf_is_not_recorded(juju: Juju):
    juju.config = {"redis-conf": "requirepass my-password"}
    assert juju.update_status(0).app_status.name == "blocked"
    assert "my-password" not in repr(juju.app_data)


def test_recorded_redis_conf_round_trips():
    lines = ["proc-title-template 'a \"b\" #c'", r"syslog-ident a\b", 'locale-collate ""']
    asked = request("", "\n".join([*lines, "client-output-buffer-limit normal 1mb 1mb 9"]))
    assert request("", asked.conf) == asked


@pytest.mark.parametrize("number", [0, 1])
def test_hooks_change_nothing_when_all_options_are_dropped(
    juju: Juju, rollback: Rollback, number: int
):
    before = dict(juju.app_data)
    rollback.dropped = set(OPTIONS)
    for name in ("config_changed", "upgrade_charm", "update_status"):
        state = juju.run(number, lambda on, _, name=name: getattr(on, name)())
        assert state.unit_status.name == "active"
    juju.peers_changed(number, by=2)
    assert juju.app_data == before
    assert juju.stop(number).unit_status == testing.MaintenanceStatus("The pod is stopping")


@pytest.mark.parametrize("action", DECLARED["actions"])
def test_actions_are_unaffected_by_dropped_options(juju: Juju, rollback: Rollback, action: str):
    declared = DECLARED["actions"][action].get("params", {})
    params = {name: each["default"] for name, each in declared.items() if "default" in each}
    before = dict(juju.app_data), juju.secret

    def failure() -> str | None:
        juju.app_data, juju.secret = dict(before[0]), before[1]
        try:
            juju.action(0, action, **params | PARAMS.get(action, {}))
        except testing.ActionFailed as e:
            # A backup is named after the second in which it starts.
            return re.sub(r"\S+T[\d:]+Z", "TIME", e.message)
        juju.cluster.settle()
        return None

    usual = failure()
    rollback.dropped = set(OPTIONS)
    assert failure() == usual


def test_refreshed_unit_enforces_failover_quorum_until_the_leader_turns_it_off(juju: Juju):
    juju.app_data[c.QUORUM_KEY] = Activation(1, True).encode()
    juju.charms[2] = "a-later-one"
    juju.update_status(2)
    assert juju.agent_config(2, c.REDIS)["failoverQuorum"]


def test_lines_that_repeat_own_values_are_not_recorded(juju: Juju):
    juju.config = {"timeout": 60, "redis-conf": "lazyfree-lazy-eviction yes\ntimeout 60"}
    assert juju.update_status(0).app_status.name == "active"
    assert "lazyfree" not in repr(juju.app_data)
    juju.config |= {"timeout": 0}
    assert "for timeout use the option timeout" in juju.update_status(0).app_status.message
