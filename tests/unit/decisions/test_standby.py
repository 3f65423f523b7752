# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Becoming a standby, promotion, and the statuses on the way."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState, RolloutView
from core.steps import Requeue, SentinelFailover, SetAppData, SetQuorum
from core.values.backups import BackupsView, JobState, Report, Work
from core.values.standby import Link, Order, Source
from decisions import plan
from decisions.data.standby import StartBackup, action_results, agent_source, blocked_status
from loop import status
from tests.unit.support.plans import of_kind
from tests.unit.support.standby_states import (
    ORDER,
    SECRET,
    SOURCE,
    fenced,
    following,
    in_epoch,
    reported,
    requested,
    with_keys,
)
from tests.unit.support.states import H0, H1, H2, all_sentinels, at_rest, with_redis
from workload import pod_files

SAVES = replace(ORDER, replaces_data=True, saves=True, fenced_s=100.0)


def records(order: Order) -> SetAppData:
    return SetAppData(c.ORDER_KEY, order.encode())


def with_view(state: ClusterState, **changes: object) -> ClusterState:
    return replace(state, standby=replace(state.standby, **changes))


def promoted() -> ClusterState:
    view = replace(following().standby, epoch=2, report=None)
    return in_epoch(replace(at_rest(), standby=view), 2)


def before_backup(is_wanted: bool = True, **fields) -> ClusterState:
    return replace(fenced(SAVES), backups=BackupsView(is_wanted=is_wanted, **fields))


def backed_up(state: JobState, began_s: float = 101.0, **fields) -> ClusterState:
    report = Report(Work.BACKUP, "name", began_s, state, text="It has failed", is_logged=True)
    return before_backup(reports=(report,), **fields)


def test_empty_application_starts_replicating_after_source_check():
    assert plan.next_steps(requested()) == ()
    assert plan.next_steps(reported(requested(), problem="it refuses")) == ()
    assert plan.next_steps(reported(requested())) == (
        SetAppData(c.STANDBY_EPOCH_KEY, "1"),
        records(ORDER),
    )


def test_application_with_data_needs_confirmation():
    assert plan.next_steps(reported(requested(has_keys=True))) == ()
    assert plan.next_steps(reported(fenced(ORDER))) == (), "a write arrived just before fencing"
    state = reported(requested())
    assert (
        plan.next_steps(with_redis(state, h0=replace(state.redis[H0], has_functions=True))) == ()
    )


def test_confirmation_expires_after_first_sync():
    assert plan.next_steps(following()) == ()
    spent = replace(ORDER, confirmed="", is_ready=True)
    assert plan.next_steps(following(in_sync_s=100)) == (records(spent),)


def test_report_on_old_secret_content_is_ignored():
    state = with_view(reported(requested()), source=replace(SOURCE, password="another"))
    assert plan.next_steps(state) == ()


def test_replication_does_not_start_during_refresh():
    state = replace(reported(requested()), rollout=RolloutView("new", "old", {H2: "new"}))
    assert [e.key for e in of_kind(plan.next_steps(state), SetAppData)] == [c.RESTARTED_UNITS_KEY]


def test_replication_waits_until_writes_and_failovers_are_fenced():
    ready, waits = fenced(ORDER, has_keys=False), Requeue(messages.WHY_NOT_READ_ONLY)
    assert agent_source(ready).standby_epoch == 0
    assert plan.next_steps(ready) == (records(replace(ORDER, is_ready=True)),)
    assert waits in plan.next_steps(in_epoch(ready, 0))
    holds = tuple(SetQuorum(host, c.READ_ONLY_QUORUM + 2) for host in (H0, H1, H2))
    assert plan.next_steps(all_sentinels(ready, is_failover_suspended=False)) == (waits, *holds)
    assert (
        agent_source(following()).standby_epoch,
        agent_source(following()).confirmed_run_id,
    ) == (
        1,
        "run",
    )


def test_backup_runs_between_fencing_and_sync():
    first = replace(fenced(replace(SAVES, fenced_s=0.0)), backups=BackupsView(now_s=100.0))
    assert plan.next_steps(first) == (records(SAVES),)
    assert plan.next_steps(before_backup()) == (StartBackup(),)
    assert plan.next_steps(backed_up(JobState.DONE, began_s=99.0)) == (StartBackup(),)
    assert plan.next_steps(backed_up(JobState.RUNS)) == ()
    assert plan.next_steps(backed_up(JobState.FAILED)) == ()
    assert plan.next_steps(backed_up(JobState.DONE)) == (records(replace(SAVES, is_ready=True)),)


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        (before_backup(is_wanted=False), messages.NO_STORE),
        (before_backup(problem=messages.MANY_STORES), messages.MANY_STORES),
        (backed_up(JobState.FAILED, is_wanted=False), messages.NO_STORE),
    ],
    ids=["removed", "unusable", "removed-after-failure"],
)
def test_store_lost_before_backup_blocks_and_keeps_data(state: ClusterState, reason: str):
    assert plan.next_steps(state) == ()
    assert blocked_status(state) == messages.CANNOT_SAVE.format(reason=reason)


def test_backup_waits_for_integrator_without_blocking():
    state = before_backup(is_store_awaited=True)
    assert (plan.next_steps(state), blocked_status(state)) == ((), None)


def test_departing_leader_does_not_report_store_as_lost():
    state = replace(before_backup(is_wanted=False), leaving=frozenset({H0}), planned=(H1, H2))
    assert blocked_status(state) is None


@pytest.mark.parametrize("state", [following(), fenced()], ids=["follows", "holds"])
@pytest.mark.parametrize("host", [H0, H1])
def test_fenced_units_are_active(state: ClusterState, host: str):
    state = replace(state, host=host, is_leader=host == H0)
    assert plan.next_steps(state) == ()
    assert list(status.unit_statuses(state)) == [ops.ActiveStatus()]


def test_leader_records_standby_mode_change_made_by_agent():
    assert SetAppData(c.STANDBY_EPOCH_KEY, "1") in plan.next_steps(in_epoch(at_rest(), 1))
    assert SetAppData(c.STANDBY_EPOCH_KEY, "2") in plan.next_steps(in_epoch(following(), 2))


def test_promotion_stops_replication_and_restores_failover():
    state = with_view(in_epoch(replace(following(), redis=at_rest().redis), 2), epoch=2)
    assert (agent_source(state).is_former, agent_source(state).standby_epoch) == (True, 0)
    assert agent_source(replace(state, is_leader=False)) is None
    assert agent_source(with_view(state, secret="", source=None)) is None
    assert set(plan.next_steps(state)) == {Requeue(messages.WHY_NOT_NAMED)}
    state = all_sentinels(state, sees_replica=False)
    assert plan.next_steps(state) == tuple(SetQuorum(host, 2) for host in (H0, H1, H2))
    assert list(status.app_statuses(state)) == [ops.ActiveStatus()]


def test_report_on_former_source_does_not_validate_new_source():
    state = with_view(with_keys(reported(promoted()), False), order=None)
    assert plan.next_steps(state) == ()


def test_replication_failure_is_shown_with_remedy():
    failed = {"failure": "hsetex: unknown", "link": Link.DOWN, "warning": "use the image X"}
    assert "(hsetex: unknown; use the image X)" in blocked_status(following(**failed))
    assert "; raise it)" in blocked_status(following(**failed, problem="raise it"))
    assert "image X" in next(status.app_statuses(following(warning="use the image X"))).message


def test_writes_stay_fenced_if_option_is_reset_or_changed():
    reset = with_view(following(), secret="", source=None)
    assert plan.next_steps(reset) == (SetAppData(c.ORDER_KEY, ""),)
    assert agent_source(with_view(following(), secret="secret:another")).standby_epoch == 0


def test_leader_fails_over_standby_primary():
    state = with_redis(replace(following(), host=H1), h0=None)
    assert any(isinstance(step, Requeue) for step in plan.next_steps(state))
    assert SentinelFailover((H1, H2)) in plan.next_steps(all_sentinels(state, primary_down_ms=1))


def test_source_changes_fingerprint_and_repr_hides_password():
    other = with_view(following(), source=replace(SOURCE, password="another"))
    assert len({pod_files.fingerprint(each) for each in (at_rest(), following(), other)}) == 3
    assert SOURCE.password not in repr(following())


def test_unknown_fields_in_standby_record_are_ignored():
    assert Order.decode(ORDER.encode().replace("{", '{"later": 1, ')) == ORDER


@pytest.mark.parametrize(
    ("state", "severity", "begins"),
    [
        (
            reported(requested(), problem="it refuses"),
            "blocked",
            "Cannot replicate from old:6379: it refuses",
        ),
        (reported(requested(has_keys=True)), "blocked", "Replication replaces this application"),
        (reported(fenced(ORDER)), "blocked", "Writes are held (fenced): run follow"),
        (
            with_view(fenced(), secret=SECRET, problem="bad"),
            "blocked",
            "Writes are held (fenced). bad",
        ),
        (backed_up(JobState.RUNS), "maintenance", "Read-only: preparing"),
        (backed_up(JobState.FAILED), "blocked", "Read-only: the data was not backed up"),
        (
            following(problem="it refuses", link=Link.DOWN),
            "blocked",
            "Read-only: replication from old:6379 is down",
        ),
        (
            following(problem="it refuses"),
            "blocked",
            "Read-only: replication from old:6379 is at risk",
        ),
        (following(problem="few", has_diverged=True), "blocked", "Read-only, the source may"),
        (following(failure="select", link=Link.DOWN), "blocked", "Read-only, a replicated"),
        (following(failure="select", link=Link.COPYING), "maintenance", "Read-only: full sync"),
        (reported(promoted(), accepts_writes=True), "blocked", "Split brain: stop the former"),
        (reported(promoted(), problem="it refuses"), "active", "cannot check the former source"),
        (following(), "active", "follows old:6379"),
    ],
)
def test_app_status_reflects_standby_state(state: ClusterState, severity: str, begins: str):
    shown = next(status.app_statuses(state))
    assert (shown.name, shown.message[: len(begins)]) == (severity, begins)


@pytest.mark.parametrize("trouble", ["problem", "failure"])
def test_status_action_omits_lag_that_was_not_measured(trouble: str):
    assert "source-lag-bytes" not in action_results(following(**{trouble: "refused"}), 0)


def test_status_action_reports_source_link_and_lag():
    assert action_results(at_rest(), 0) == {}
    assert action_results(fenced(), 0) == {"writes": "held"}
    assert action_results(following(lag_bytes=7, in_sync_s=98), 100.5) == {
        "writes": "held",
        "source": "old:6379",
        "source-link": "up",
        "source-lag-bytes": "7",
        "source-lag-seconds": "2",
    }


FULL_SOURCE = Source(
    sentinels=("a:1", "b:2"),
    primary_name="main",
    replicas=("c:3",),
    user="u",
    password="p'\"\\é",
    sentinel_user="su",
    sentinel_password="sp",
    tls=True,
    authorities="ca\n",
    cert="cert",
    key="key",
)


def id_of(source: Source) -> str:
    state = following()
    credentials = replace(state.credentials, seal="seal")
    standby = replace(state.standby, source=source)
    return agent_source(replace(state, credentials=credentials, standby=standby)).id


def test_source_id_is_the_one_that_releases_have_stored():
    plain = "a3221ff9736f0868bf7f977d42076176fd79e342c11923692f38547dc47223fa"
    full = "7c4711c98c69b13331105d75568974d143ea412f155244657e44360aa94d810d"
    assert (id_of(Source("old:6379")), id_of(FULL_SOURCE)) == (plain, full)


@pytest.mark.parametrize("name", Source.__struct_fields__)
def test_source_id_changes_with_each_setting(name: str):
    assert id_of(replace(FULL_SOURCE, **{name: "another"})) != id_of(FULL_SOURCE)
