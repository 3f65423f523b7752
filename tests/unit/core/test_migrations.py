# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Conversions of stored data. ``test_golden.py`` opens whole deployments."""

import json

import pytest
import yaml
from msgspec.structs import replace

import constants as c
from core import migrations
from core.state import RolloutView
from decisions.upgrades import upgrade
from tests.golden import ARCHIVE, HERE, PREVIOUS, RELEASES
from tests.unit.support.juju import APP, Juju
from tests.unit.support.states import H0, H2, at_rest


def recorded_peer_data(release: str) -> dict[str, str]:
    golden = yaml.load((HERE / release / "three-units.yaml").read_text(), yaml.CSafeLoader)
    return golden["databags"]["redis-peers:0"][APP]


def test_each_release_has_records_and_only_the_latest_its_source():
    assert {path.parent.name for path in HERE.glob("*/*.yaml")} == set(RELEASES)
    assert [path.parent.name for path in HERE.glob(f"*/{ARCHIVE}")] == [PREVIOUS]
    assert len(RELEASES) == migrations.OLDEST_PEER


@pytest.mark.parametrize("release", RELEASES)
def test_refreshed_unit_names_peers_before_the_latest_release(release: str):
    recorded = recorded_peer_data(release).get(c.CHARM_KEY, "")
    rollout = RolloutView("10+new", recorded, {H2: "10+new"})
    state = replace(at_rest(host=H2), initialised=True, rollout=rollout)
    text = f"A charm older than version 9 runs on {APP}/0, {APP}/1: refresh to version 9 first"
    assert upgrade.old_peers_status(state) == (None if release == PREVIOUS else text)


def test_previous_charm_and_first_deployment_are_not_too_old():
    state = replace(at_rest(host=H0), initialised=True, rollout=RolloutView("10+new"))
    assert upgrade.old_peers_status(state)
    assert upgrade.old_peers_status(state.with_passwords(are_in_databag=True)) is None
    assert upgrade.old_peers_status(replace(state, initialised=False)) is None


@pytest.mark.parametrize("release", RELEASES)
def test_leader_moves_all_recorded_options_into_one_record(release: str, juju: Juju):
    stored = recorded_peer_data(release)
    records = {key: stored[key] for key in ("all-options", "options") if key in stored}
    del juju.app_data[c.OPTIONS_KEY]
    juju.app_data |= records
    juju.update_status(0)
    assert "options" not in juju.app_data
    for text in records.values():
        assert json.loads(text).keys() <= json.loads(juju.app_data[c.OPTIONS_KEY]).keys()


def test_invalid_option_keeps_its_value_from_the_record_of_format_3(juju: Juju):
    del juju.app_data[c.OPTIONS_KEY]
    juju.app_data["options"] = '{"timeout": "60"}'
    juju.config = {"timeout": -1}
    for _ in range(2):
        assert juju.update_status(0).app_status.name == "blocked"
        assert json.loads(juju.app_data[c.OPTIONS_KEY])["timeout"] == "60"
