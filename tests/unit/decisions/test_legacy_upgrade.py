# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Choice of the primary after a refresh from the legacy charm."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState, PasswordsView
from core.steps import SetUnitData, StartService
from core.values.pod import LegacyData
from decisions.plan import next_steps
from decisions.upgrades import legacy_upgrade
from decisions.upgrades.legacy_upgrade import SKEW_S
from loop.status import unit_statuses
from tests.unit.support.plans import bootstrapping, of_kind, written
from tests.unit.support.states import H0, H1, H2

NOTHING = LegacyData()


def after_refresh(**legacy_data: LegacyData) -> ClusterState:
    """Return the leader's state after the refresh, with each unit's data given as ``h0=...``."""
    hosts = {"h0": H0, "h1": H1, "h2": H2}
    return bootstrapping(
        recorded_primary=H2,
        record_committed=False,
        legacy_data={hosts[name]: find for name, find in legacy_data.items()},
        passwords=PasswordsView(are_in_databag=True),
    )


def chosen(*legacy_data: LegacyData) -> str | None:
    hosts = (H0, H1, H2)[: len(legacy_data)]
    return legacy_upgrade.newest_data(dict(zip(hosts, legacy_data, strict=True)), hosts)


NEWEST = {
    "highest offset": (H1, [(2000, "a", 10), (1500, "a", 30), (1600, "a", 20)]),
    "equal offsets": (H0, [(2000, "a", 10), (1500, "a", 10), (1600, "a", 10)]),
    # Unit 2 was the primary, its pod was replaced first, and its clock is ahead.
    "latest replication ID": (H0, [(1000, "b", 50), (990, "b", 40), (1100, "a", 30)]),
    "offset of earlier ID": (H1, [(1000, "b", 40), (990, "b", 50), (1100, "a", 99)]),
    # Unit 1 was promoted, and stopped before unit 0 followed it.
    "missed failover": (H1, [(1000, "a", 30), (1007, "b", 40), (1000, "a", 30)]),
    "stale replica, clock ahead": (H0, [(1000, "b", 30), (1100, "a", 20), (1000, "b", 30)]),
    "stale replica, before a restart": (H0, [(1000, "b", 30), (900, "a", 99), (1000, "b", 30)]),
    # A Redis that was killed leaves no offset.
    "no offset, later": (H1, [(1000, "a", 10), (1500, "", 0), (900, "a", 20)]),
    "no offset, as late": (H0, [(1500, "a", 10), (1500, "", 0), (900, "a", 20)]),
}


@pytest.mark.parametrize(("winner", "found"), NEWEST.values(), ids=NEWEST)
def test_newest_data_is_chosen_by_replication_id_offset_and_time(winner: str, found: list):
    assert chosen(*(LegacyData(*each) for each in found)) == winner


def test_last_seen_primary_outranks_timestamps():
    """Unit 1 has the latest view of who was primary. The clock of unit 2 is ahead."""
    one, two = LegacyData(1000, primary=H1), LegacyData(1500, "a", 20, primary=H2)
    assert chosen(LegacyData(990, "b", 10), one, two) == H1
    assert chosen(LegacyData(990, "b", 10), replace(one, primary=""), two) == H2
    assert chosen(LegacyData(990), replace(one, time_s=0.0), two) == H2


def test_data_older_than_newest_by_more_than_clock_skew_is_not_chosen():
    old = 5000 - SKEW_S - 1
    assert (
        chosen(LegacyData(old, "x", 99), LegacyData(5000, "a", 10), LegacyData(4990, "a", 11))
        == H2
    )
    assert (
        chosen(LegacyData(old, "", 0), LegacyData(5000, "a", 10), LegacyData(4990, "a", 11)) == H2
    )


@pytest.mark.parametrize("nothing", [NOTHING, LegacyData(0.0)], ids=["no file", "an empty log"])
def test_empty_unit_is_never_chosen(nothing: LegacyData):
    assert chosen(nothing, LegacyData(1500), nothing) == H1
    assert chosen(nothing, nothing, nothing) is None


def test_choice_of_primary_waits_for_all_units_to_report():
    state = after_refresh(h0=LegacyData(2000), h1=LegacyData(1500))
    steps = next_steps(state)
    assert not written(steps, c.PRIMARY_KEY) + written(steps, c.INITIALISED_KEY)
    assert not of_kind(steps, StartService)
    shown = [status.message for status in unit_statuses(state)]
    assert shown[0] == messages.NO_LEGACY_REPORT.format(units="redis-k8s/2")


def test_leader_records_newest_unit_as_primary():
    steps = next_steps(
        after_refresh(h0=LegacyData(2000), h1=LegacyData(1500), h2=LegacyData(1000))
    )
    assert written(steps, c.PRIMARY_KEY) == [H0]
    assert written(steps, c.INITIALISED_KEY) == ["true"]
    assert not of_kind(steps, StartService)


def test_application_without_data_bootstraps_normally():
    state = after_refresh(h0=NOTHING, h1=NOTHING, h2=NOTHING)
    assert not state.migration_pending
    steps = next_steps(state.with_passwords(serials={H0: 1, H1: 1, H2: 1}))
    assert not written(steps, c.INITIALISED_KEY)


def test_unit_publishes_and_later_clears_legacy_data_report():
    found = LegacyData(1500, "a", 20)
    state = replace(after_refresh(), host=H1, is_leader=False, credentials=None).with_volume(
        legacy_data=found
    )
    text = '{"history": "a", "offset": 20, "primary": "", "time_s": 1500}'
    assert next_steps(state) == (SetUnitData(c.LEGACY_DATA_KEY, text),)
    assert next_steps(replace(state, legacy_data={H1: found})) == ()
    over = replace(state, legacy_data={H1: found}).with_passwords(are_in_databag=False)
    assert next_steps(over) == (SetUnitData(c.LEGACY_DATA_KEY, ""),)


def test_legacy_passwords_stay_until_primary_is_chosen():
    serials = {H0: 1, H1: 1, H2: 1}
    state = replace(
        after_refresh(h0=LegacyData(2000), h1=LegacyData(1)), record_committed=True
    ).with_passwords(serials=serials)
    assert not written(next_steps(state), c.PLAIN_PASSWORD_KEYS[0])
    assert written(next_steps(replace(state, initialised=True)), c.PLAIN_PASSWORD_KEYS[0]) == [""]
