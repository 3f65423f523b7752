# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The rolling restart that raises the number of databases."""

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers.options import Config
from core.state import ClusterState
from core.steps import Requeue, RestartRedis, SetAppData, SetRedis
from decisions.settings import restarts, server_setup
from decisions.upgrades import upgrade
from errors import ErrorKind
from tests.unit.support.states import H0, H1, H2, SETTINGS, at_rest, replica

REQUEUE = Requeue("Redis is being restarted to apply databases")
READY = {"propagation-error-behavior": "panic-on-replicas"}


def leader_steps(state: ClusterState) -> list:
    return [*server_setup.database_steps(state), *restarts.leader_steps(state)]


def state(
    *has: int, host: str = H0, to: int = 32, restarting: str = "", ready: bool = False
) -> ClusterState:
    """Return a state with a target of ``to`` databases and each unit's current count."""
    rest = at_rest(host=host, is_leader=host == H0)
    views = {
        h: replace(
            rest.redis[h], settings={**SETTINGS, "databases": str(n), **(READY if ready else {})}
        )
        for h, n in zip((H0, H1, H2), has, strict=True)
    }
    config = Config(databases=to)
    return replace(rest, redis=views, config=config, restarting=restarting, initialised=True)


def test_leader_records_database_count_once():
    rest = state(16, 16, 16, to=16)
    assert leader_steps(rest) == []
    more = Config(databases=16, more_databases=32)
    assert leader_steps(replace(rest, config=more)) == [REQUEUE], (
        "replicas must panic on errors first"
    )
    asked = replace(state(16, 16, 16, to=16, ready=True), config=more)
    assert leader_steps(asked) == [REQUEUE, SetAppData(c.DATABASES_KEY, "32")]
    recorded = replace(asked.config, is_recorded=True)
    assert leader_steps(replace(asked, config=recorded)) == [REQUEUE]
    disturbed = replace(asked, redis={**asked.redis, H1: replica(H0, link_up=False)})
    assert leader_steps(disturbed) == [REQUEUE]


def test_new_database_count_is_recorded_immediately_if_no_redis_can_start():
    more = Config(databases=16, more_databases=32)
    none = replace(state(16, 16, 16, to=16), redis={}, config=more)
    assert leader_steps(none) == [REQUEUE, SetAppData(c.DATABASES_KEY, "32")]
    recorded = replace(none, config=replace(more, is_recorded=True))
    assert leader_steps(recorded) == [REQUEUE]
    cut_off = replace(none, sentinels={H0: none.sentinels[H0]})
    assert leader_steps(cut_off) == [REQUEUE]
    loading = replace(none, redis_refusals={H0: ErrorKind.LOADING})
    assert leader_steps(loading) == [REQUEUE]


def test_restart_waits_until_replicas_are_set_to_panic_on_propagation_errors():
    for host in (H0, H1, H2):
        (first, *_) = restarts.unit_steps(state(16, 16, 16, host=host, restarting=host))
        assert first == SetRedis(host, "propagation-error-behavior", "panic-on-replicas")
    assert leader_steps(state(16, 16, 16)) == [REQUEUE]


@pytest.mark.parametrize(
    ("has", "turn"), [((16, 16, 16), H1), ((16, 32, 16), H2), ((16, 32, 32), H0)]
)
def test_primary_restarts_last(has: tuple[int, int, int], turn: str):
    assert leader_steps(state(*has, ready=True)) == [
        REQUEUE,
        SetAppData(c.REDIS_RESTART_KEY, turn),
    ]
    assert leader_steps(state(*has, restarting=turn, ready=True)) == [REQUEUE]
    own = state(*has, host=turn, restarting=turn, ready=True)
    assert [*restarts.unit_steps(own)] == [RestartRedis()]
    other = next(h for h in (H0, H1, H2) if h != turn)
    assert [*restarts.unit_steps(state(*has, host=other, restarting=turn, ready=True))] == []


def test_single_unit_without_persistence_does_not_restart():
    config = Config(more_databases=32, persistence="none")
    alone = replace(at_rest(1), config=config, initialised=True)
    assert leader_steps(alone) == []
    assert restarts.only_copy_status(replace(at_rest(2), config=config)) is None
    left = replace(config, databases=32, more_databases=0)
    view = replace(alone.redis[H0], settings={**SETTINGS, "databases": "16"})
    behind = replace(alone, config=left, redis={H0: view}, restarting=H0)
    assert RestartRedis() not in restarts.unit_steps(behind)
    assert leader_steps(behind) == []


def test_lock_holder_restarts_only_when_safe():
    own = state(16, 32, 32, restarting=H0, ready=True)
    alone = replace(own.redis[H0], connected_replicas=0)
    for other in (
        replace(own, restart_committed=False),
        own.with_pod(redis=replace(own.pod.redis, current=False)),
        replace(own, redis={**own.redis, H0: alone}),
        replace(own, redis={**own.redis, H0: replace(alone, handover_locks=1)}),
    ):
        assert [*restarts.unit_steps(other)] == [REQUEUE]


@pytest.mark.parametrize(("has", "holder"), [((16, 32, 32), H0), ((16, 16, 16), H1)])
@pytest.mark.parametrize(
    ("in_sync", "listed"),
    [(1, {H1}), (1, {H1, H2}), (2, {H1}), (2, {H1, "10.1.2.3"})],
    ids=["gone", "syncing", "standby-counted", "external-counted"],
)
def test_lock_holder_waits_for_pod_evicted_after_grant(
    has: tuple[int, int, int], holder: str, in_sync: int, listed: set[str]
):
    own = state(*has, host=holder, restarting=holder, ready=True)
    primary = replace(own.redis[H0], connected_replicas=in_sync, replicas=frozenset(listed))
    drained = {H0: primary, H1: own.redis[H1]}
    assert [*restarts.unit_steps(replace(own, redis=drained))] == [REQUEUE]


def test_single_unit_waits_for_aof_rewrite():
    view = {"databases": "16", **READY, **SETTINGS}
    rest = replace(at_rest(1), config=Config(databases=32), initialised=True, restarting=H0)
    for is_rewritten in (False, True):
        redis = replace(rest.redis[H0], settings=view, is_rewriting_aof=not is_rewritten)
        wanted = [RestartRedis()] if is_rewritten else [REQUEUE]
        assert [*restarts.unit_steps(replace(rest, redis={H0: redis}))] == wanted


def test_lock_is_released_when_all_units_have_restarted():
    assert leader_steps(state(32, 32, 32, restarting=H0)) == [SetAppData(c.REDIS_RESTART_KEY, "")]
    assert restarts.status(state(32, 32, 32)) is None


def test_pending_restart_prevents_refresh():
    assert upgrade.why_not_now(state(32, 16, 16)) == REQUEUE.reason
