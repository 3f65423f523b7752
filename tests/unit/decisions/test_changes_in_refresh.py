# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Options that change while only some units have the new charm."""

from pathlib import Path
from typing import Any

import pytest
import yaml
from msgspec.structs import replace

import constants as c
import messages
from core.parsers import options
from core.state import ClusterState, RolloutView
from core.steps import SetUnitData
from core.values.access import PLAIN, Material, Mode, ServedCertificate, TlsRecord, TlsView
from core.values.maintenance import MaintenanceView, Phase, Refresh, Resize
from core.values.pod import ContainerView, PodView
from core.values.server_setup import SetupRequest, SetupView
from decisions.security import tls_rollout
from decisions.upgrades import awaited_options, refresh_hold
from loop import status
from tests.unit.support.plain_port import with_clients
from tests.unit.support.states import H0, H1, H2, H3, at_rest

ROOT = Path(__file__).parents[3]
WAITS = "Waiting for the refresh of redis-k8s/0, redis-k8s/1 to apply "
MATERIAL = Material("cert", "key", "ca", "name", 4e9, True)
WITHOUT_TLS = TlsRecord(Mode.PLAIN, redis=PLAIN, sentinel=PLAIN)
OLD_RECORDS = {H0: WITHOUT_TLS, H1: WITHOUT_TLS}


DECLARED = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
DEFAULTS = {name: option.get("default") for name, option in DECLARED.items()}


def accepted(changes: dict[str, Any]) -> dict[str, str]:
    return options.Options(DEFAULTS | changes, {}, DEFAULTS).accepted


def paused(changes: dict[str, Any] | None = None, host: str = H2) -> ClusterState:
    """Return a unit's view with unit 2 refreshed; the leader has not seen ``changes``."""
    config = replace(options.config(accepted(changes or {}), None), recorded=accepted({}))
    return replace(
        at_rest(host=host, is_leader=False),
        config=config,
        rollout=RolloutView("10+new" if host == H2 else "9+old", "9+old", {H2: "10+new"}),
        maintenance=MaintenanceView(refresh=Refresh(Phase.PAUSED, H1, (H2,), 3)),
    )


def asking_for_tls(records: dict[str, TlsRecord]) -> ClusterState:
    return replace(paused(), tls=TlsView(True, True, records=records, material=MATERIAL))


def test_refreshed_unit_names_the_options_that_the_old_leader_does_not_see():
    state = paused({"timeout": 60, "memory": "1G", "continuous-backup": True})
    (shown,) = status.unit_statuses(state)
    assert (shown.name, shown.message) == ("active", WAITS + "continuous-backup, memory, timeout")


def test_failover_quorum_is_named_if_the_old_leader_has_recorded_it_as_off():
    state = paused()
    config = replace(state.config, recorded=accepted({"failover-quorum": False}))
    assert awaited_options.unit_note(replace(state, config=config)) == (WAITS + "failover-quorum",)


def test_only_the_highest_unit_names_them_and_only_during_the_refresh():
    state = paused({"timeout": 60})
    assert awaited_options.unit_note(replace(state, host=H1)) == ()
    assert awaited_options.unit_note(replace(state, rollout=RolloutView("10+new", "10+new"))) == ()


def test_settings_that_the_leader_has_not_validated_are_named():
    state = replace(paused(), setup=SetupView(SetupRequest(lines=(("hz", "20"),))))
    assert awaited_options.unit_note(state) == (WAITS + "redis-conf",)


def test_tls_and_the_plain_port_are_named_also_if_the_leader_has_recorded_them():
    state = asking_for_tls({**OLD_RECORDS, H2: replace(WITHOUT_TLS, wants=Mode.TLS)})
    assert awaited_options.unit_note(with_clients(state, has_plain_port=True)) == (
        WAITS + "applications-without-tls, enable-tls",
    )


def test_tls_is_not_named_if_the_old_units_turn_it_on_too():
    records = dict.fromkeys((H0, H1, H2), replace(WITHOUT_TLS, wants=Mode.TLS))
    assert awaited_options.unit_note(asking_for_tls(records)) == ()


def test_refused_memory_is_shown_during_the_pause():
    state = paused({"memory": "1G"})
    refused = replace(state.maintenance, memory=Resize(2**30, "constraint", amount=2**31))
    first, *_ = awaited_options.unit_note(replace(state, maintenance=refused))
    assert first.startswith("memory=1G is not applied")


def test_unit_with_the_new_charm_offers_no_rollback_to_its_own_revision():
    """Unit 3 was added in the pause, and only its pod has the memory that was then set."""
    state = replace(
        at_rest(4, host=H2),
        rollout=RolloutView("10+new", "9+old", {H2: "10+new", H3: "10+new"}),
        maintenance=MaintenanceView(
            refresh=Refresh(Phase.PAUSED, H2, (H3,), 4), charmhub_revision=80
        ),
    )
    assert "--revision" not in refresh_hold.action_results(state)["rollback"]
    assert "--revision 80" in refresh_hold.action_results(replace(state, host=H1))["rollback"]


def new_pod(records: dict[str, TlsRecord]) -> ClusterState:
    ready = ContainerView(ready=True)
    return replace(asking_for_tls(records), pod=PodView(ready, ready), redis={}, sentinels={})


def test_pod_that_is_refreshed_with_enable_tls_starts_like_the_old_units():
    state = new_pod({})
    assert tls_rollout.lacks_certificate(state)
    assert SetUnitData(c.TLS_KEY, TlsRecord().encode()) in tls_rollout.unit_steps(state)
    assert next(status.unit_statuses(state)).message == messages.OLD_UNITS_SILENT

    taken_back = replace(state, tls=replace(state.tls, wanted=False))
    assert tls_rollout.redis_tls(taken_back) == PLAIN

    answered = new_pod({**OLD_RECORDS, H2: TlsRecord()})
    assert tls_rollout.redis_tls(answered) == tls_rollout.sentinel_tls(answered) == PLAIN


def test_unit_that_is_added_with_enable_tls_waits_until_the_old_units_have_joined():
    state = replace(new_pod({}), not_joined=frozenset({H0, H1}))
    assert tls_rollout.redis_tls(state) is tls_rollout.sentinel_tls(state) is None
    served = tls_rollout.redis_tls(replace(state, rollout=RolloutView("10+new", "10+new")))
    assert served and served.mode is Mode.TLS


@pytest.mark.parametrize("recorded", ["10+new", ""], ids=["one revision", "legacy charm"])
def test_pod_follows_enable_tls_without_another_revision(recorded: str):
    state = replace(new_pod({}), rollout=RolloutView("10+new", recorded))
    served = tls_rollout.redis_tls(state)
    assert served and served.mode is Mode.TLS


def test_pod_does_not_wait_for_old_units_that_have_tls():
    served = ServedCertificate("name", "cas")
    state = new_pod({H0: TlsRecord(Mode.TLS, redis=served, sentinel=served)})
    found = tls_rollout.redis_tls(state)
    assert found and found.mode is Mode.TLS and tls_rollout.cannot_start(state) is None


def test_pod_does_not_wait_for_old_units_that_want_tls_and_cannot_start_redis():
    record = TlsRecord(Mode.TLS, sentinel=ServedCertificate("name", "cas"))
    found = tls_rollout.redis_tls(new_pod({H0: record, H1: record}))
    assert found and found.mode is Mode.TLS
