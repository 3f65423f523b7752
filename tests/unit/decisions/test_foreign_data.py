# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which data is foreign, when it is adopted, and what each unit does meanwhile."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core import steps as s
from core.parsers.options import Config
from core.state import ClusterState
from core.values.foreign_data import Adoption, ForeignDataView, VolumeReport
from core.values.pod import Mark, PodView, VolumeView
from core.values.standby import StandbyView
from decisions.data import foreign_data
from tests.unit.support.plans import READY, acting_steps, bootstrapping, leaving, written
from tests.unit.support.states import H0, H1, H2, at_rest, primary, replica, with_redis

OLD = "old in shop"
FOUND = VolumeReport(100.0, OLD)
FOREIGN = VolumeView(mark=Mark.OTHER, data_time=100.0, origin=OLD)
STOPPING = Adoption(1, is_stopping=True)
ADOPTED = Adoption(1, host=H2, origin=OLD)
CANCELLED = Adoption(1)
UNUSED = with_redis(at_rest(), h0=primary(aof_bytes=88), h2=None)
IN_USE = with_redis(UNUSED, h0=primary(aof_bytes=200, has_keys=True))
STANDBY = replace(UNUSED, standby=StandbyView(epoch=1, secret="secret:1"))
NO_FILES = Config(persistence="none")


def told(
    state: ClusterState, adoption: Adoption | None = None, **reports: VolumeReport
) -> ClusterState:
    by_host = {f"redis-k8s-{name[1:]}": report for name, report in reports.items()}
    return replace(state, foreign_data=ForeignDataView((), by_host, adoption or Adoption()))


def stopped(time_s: float = 0.0, origin: str | None = None) -> VolumeReport:
    return VolumeReport(time_s, origin, stopped_for=1)


def decided(state: ClusterState) -> list[Adoption]:
    return [Adoption.decode(text) for text in written(acting_steps(state), c.ADOPTION_KEY)]


def starts(state: ClusterState) -> bool:
    return any(isinstance(step, s.StartService) for step in acting_steps(state))


@pytest.mark.parametrize(
    ("mark", "time_s", "first_units", "is_foreign"),
    [
        (Mark.OTHER, 100.0, (), True),
        (Mark.NONE, 100.0, (H0,), True),
        (Mark.NONE, 100.0, (H1,), False),
        (Mark.OWN, 100.0, (H0,), False),
        (Mark.OTHER, 0.0, (H0,), False),
        (Mark.NONE, None, (H0,), False),
    ],
)
def test_servers_start_unless_the_data_is_foreign(mark, time_s, first_units, is_foreign):
    state = bootstrapping(
        is_leader=False,
        volume=VolumeView(mark=mark, data_time=time_s),
        foreign_data=ForeignDataView(first_units),
    )
    assert starts(state) is not is_foreign
    assert bool(written(acting_steps(state), c.VOLUME_KEY)) is is_foreign


def test_redis_does_not_start_before_sentinel_has_replaced_another_mark():
    state = bootstrapping(pod=PodView(redis=READY))
    assert starts(state.with_volume(mark=Mark.NONE))
    assert not starts(state.with_volume(mark=Mark.OTHER))


def test_redis_of_first_unit_does_not_start_before_the_volume_has_a_mark():
    state = bootstrapping(pod=PodView(redis=READY), foreign_data=ForeignDataView((H0,)))
    assert starts(state.with_volume(mark=Mark.OWN))
    assert not starts(state.with_volume(mark=Mark.NONE))


@pytest.mark.parametrize(
    ("state", "left"),
    [
        (at_rest(), []),
        (leaving(at_rest(), H2), [f"{H0} {H1}"]),
        (told(UNUSED, h2=VolumeReport(100.0, "")), [f"{H0} {H1}"]),
        (told(bootstrapping(), h2=VolumeReport(100.0, "")), []),
    ],
    ids=["at rest", "removed", "known to Sentinel", "never started"],
)
def test_unit_is_a_first_unit_until_removed_or_found_to_have_run(state: ClusterState, left):
    view = replace(state.foreign_data, first_units=(H0, H1, H2))
    assert written(acting_steps(replace(state, foreign_data=view)), c.FIRST_UNITS_KEY) == left


def has_left(**changes: object) -> ClusterState:
    """Return the state of a leader that has shut down, and so has deleted its own mark."""
    volume = VolumeView(mark=Mark.NONE, data_time=100.0)
    view = ForeignDataView((H0, H1, H2))
    return leaving(bootstrapping(host=H2, volume=volume, foreign_data=view, **changes), H1, H2)


def test_departing_unit_does_not_take_its_own_data_for_foreign():
    state = has_left()
    assert foreign_data.waiting_status(state) is None
    assert written(acting_steps(state), c.VOLUME_KEY) == []
    assert foreign_data.why_no_choice(state, False, is_confirmed=True) == messages.NOT_FOREIGN
    assert not starts(state)


def test_departing_leader_drops_the_first_units_that_leave():
    """Otherwise their own data would be foreign if they were added again at once."""
    assert written(acting_steps(has_left()), c.FIRST_UNITS_KEY) == [H0]


def test_adoption_is_shown_only_while_there_is_one():
    found = replace(IN_USE, host=H2, volume=FOREIGN)
    assert foreign_data.waiting_status(told(found, h2=FOUND)) is None
    chosen = told(found, h2=replace(FOUND, requested=1))
    assert foreign_data.waiting_status(chosen) == messages.ADOPTING


BEGINNINGS = {
    "nothing is foreign": (told(UNUSED), None),
    "no write yet": (told(UNUSED, h2=FOUND), STOPPING),
    "no primary yet": (told(bootstrapping(), h2=FOUND), STOPPING),
    "keys": (told(IN_USE, h2=FOUND), None),
    "deleted keys": (told(with_redis(UNUSED, h0=primary(aof_bytes=200)), h2=FOUND), None),
    "silent primary": (told(with_redis(UNUSED, h0=None), h2=FOUND), None),
    "replaced primary": (told(with_redis(IN_USE, h0=replica(H1)), h2=FOUND), None),
    "cancelled before": (told(UNUSED, CANCELLED, h2=FOUND), None),
    "standby": (told(STANDBY, h2=FOUND), None),
    "a unit departs": (told(leaving(UNUSED, H1), h2=FOUND), None),
    "no persistence": (told(replace(UNUSED, config=NO_FILES), h2=FOUND), None),
    "no persistence, first primary": (told(bootstrapping(config=NO_FILES), h0=FOUND), STOPPING),
    "all other volumes are empty": (
        told(bootstrapping(initialised=True, empty=frozenset({H1})), h0=FOUND, h2=FOUND),
        STOPPING,
    ),
    "chosen": (told(IN_USE, h2=replace(FOUND, requested=1)), replace(STOPPING, host=H2)),
    "chosen before": (told(IN_USE, CANCELLED, h2=replace(FOUND, requested=1)), None),
}


@pytest.mark.parametrize(("state", "begun"), BEGINNINGS.values(), ids=BEGINNINGS)
def test_adoption_begins_only_without_writes_or_by_choice(state: ClusterState, begun):
    assert decided(state) == ([begun] if begun else [])


IDLE = bootstrapping(host=H1)
CHOSEN = replace(STOPPING, host=H2)
FOUND_AT_STOP = stopped(100.0, OLD)
ENDINGS = {
    "a unit may still run": (told(IDLE, STOPPING, h1=stopped(), h2=FOUND_AT_STOP), None),
    "no write": (told(IDLE, STOPPING, h0=stopped(), h1=stopped(), h2=FOUND_AT_STOP), ADOPTED),
    "a last write": (
        told(IDLE, STOPPING, h0=stopped(200.0), h1=stopped(), h2=FOUND_AT_STOP),
        CANCELLED,
    ),
    "newest copy": (
        told(IDLE, STOPPING, h0=stopped(99.0, OLD), h1=stopped(), h2=FOUND_AT_STOP),
        ADOPTED,
    ),
    "chosen over writes": (
        told(IDLE, CHOSEN, h0=stopped(200.0), h1=stopped(300.0, "b"), h2=FOUND_AT_STOP),
        ADOPTED,
    ),
    "chosen data is gone": (told(IDLE, CHOSEN, h1=FOUND_AT_STOP, h2=stopped()), CANCELLED),
    "a unit departs": (told(leaving(IDLE, H0), CHOSEN, h2=FOUND_AT_STOP), CANCELLED),
    "the leader departs": (told(leaving(IDLE, H1), CHOSEN, h2=FOUND_AT_STOP), CANCELLED),
    "all units depart": (told(leaving(IDLE, H0, H1, H2), CHOSEN, h2=FOUND_AT_STOP), None),
}


@pytest.mark.parametrize(("state", "outcome"), ENDINGS.values(), ids=ENDINGS)
def test_leader_decides_by_the_files_of_stopped_units(state: ClusterState, outcome):
    assert decided(state) == ([outcome] if outcome else [])
    assert written(acting_steps(state), c.PRIMARY_KEY) == ([H2] if outcome == ADOPTED else [])
    assert not starts(state)


def test_unit_reports_its_files_only_after_its_servers_have_stopped():
    running = told(at_rest(host=H1, is_leader=False), STOPPING)
    assert acting_steps(running) == tuple(s.StopService(n, n) for n in (c.REDIS, c.SENTINEL))
    uncommitted = replace(running.foreign_data, is_committed=False)
    assert acting_steps(replace(running, foreign_data=uncommitted)) == ()
    idle = told(bootstrapping(is_leader=False).with_volume(data_time=200.0), STOPPING)
    assert written(acting_steps(idle), c.VOLUME_KEY) == [stopped(200.0).encode()]


@pytest.mark.parametrize(
    ("adoption", "report", "volume", "keeps_data"),
    [
        (ADOPTED, FOUND_AT_STOP, FOREIGN, [True]),
        (ADOPTED, FOUND_AT_STOP, VolumeView(data_time=100.0), [True]),
        (ADOPTED, stopped(100.0, "b"), replace(FOREIGN, origin="b"), []),
        (ADOPTED, stopped(50.0), VolumeView(data_time=50.0), [False]),
        (ADOPTED, stopped(50.0), VolumeView(data_time=300.0), []),
        (CANCELLED, stopped(50.0), VolumeView(data_time=50.0), []),
        (CANCELLED, FOUND_AT_STOP, FOREIGN, []),
    ],
    ids=["copy", "retried", "other origin", "replaced", "written since", "own", "foreign"],
)
def test_volume_is_claimed_only_after_a_committed_adoption(adoption, report, volume, keeps_data):
    state = told(bootstrapping(is_leader=False, volume=volume), adoption, h0=report)
    steps = acting_steps(state)
    assert [step.keeps_data for step in steps if isinstance(step, s.ClaimVolume)] == keeps_data
    (text,) = written(steps, c.VOLUME_KEY)
    assert not VolumeReport.decode(text).stopped_for
    uncommitted = replace(state.foreign_data, is_committed=False)
    assert acting_steps(replace(state, foreign_data=uncommitted)) == ()


@pytest.mark.parametrize(
    ("state", "keeps_volume", "reason"),
    [
        (at_rest(), False, messages.NOT_FOREIGN),
        (told(bootstrapping(volume=FOREIGN), STOPPING), False, messages.ADOPTION_RUNS),
        (replace(STANDBY, volume=FOREIGN), True, messages.STANDBY_CANNOT_ADOPT),
        (replace(STANDBY, volume=FOREIGN), False, None),
        (replace(IN_USE, volume=FOREIGN), True, None),
        (
            replace(IN_USE, volume=FOREIGN, sentinels={}),
            True,
            messages.ADOPTION_NEEDS_UNITS.format(units="redis-k8s/2"),
        ),
    ],
)
def test_choice_is_refused_with_its_reason(state: ClusterState, keeps_volume: bool, reason):
    assert foreign_data.why_no_choice(state, keeps_volume, is_confirmed=True) == reason
    assert foreign_data.why_no_choice(state, keeps_volume, is_confirmed=False)
