# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The statuses for what the pod agent does near the memory limit."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState
from core.values.pod import MemoryReport, SyncDelay
from decisions import health, plan
from decisions.settings import redis_config
from decisions.sizes import memory, shortages
from errors import ErrorKind
from loop import status
from tests.unit.support.plans import written
from tests.unit.support.states import H0, H1, at_rest, with_redis

PRIMARY = at_rest(host=H0, is_leader=False)
LEADER = at_rest(host=H1)


@pytest.mark.parametrize(
    ("delay", "text"),
    [(SyncDelay.FORK, messages.SYNC_LACKS_MEMORY), (SyncDelay.BUFFER, messages.SYNC_OVERFLOWS)],
)
def test_status_says_why_a_full_sync_starts_over(delay: SyncDelay, text: str):
    steps = plan.next_steps(PRIMARY.with_pod(memory=MemoryReport(delay=delay)))
    (published,) = written(steps, c.SHORTAGE_KEY)
    synced = replace(LEADER, shortages={H0: published})
    assert health.failing_primary(synced) is None
    assert [*status.app_statuses(synced), *status.unit_statuses(synced)] == [
        ops.ActiveStatus()
    ] * 2

    waiting = with_redis(synced, h1=replace(synced.redis[H1], link_up=False))
    loading = replace(with_redis(synced, h1=None), redis_refusals={H1: ErrorKind.LOADING})
    text = text.format(unit="redis-k8s/0")
    for state in (waiting, loading):
        assert next(status.unit_statuses(state)) == ops.WaitingStatus(text)
        assert text in next(status.app_statuses(state)).message


def test_lowered_maxmemory_is_noted_and_not_set_back():
    lowered = replace(PRIMARY.redis[H0], settings={**PRIMARY.redis[H0].settings, "maxmemory": "9"})
    state = with_redis(PRIMARY, h0=lowered).with_pod(memory=MemoryReport(is_lowered=True))
    config = replace(state.config, settings=(*state.config.settings, ("maxmemory", "1000")))
    state = replace(state, config=config)
    assert redis_config.due(state) == {}
    assert [*status.unit_statuses(state)] == [ops.ActiveStatus(messages.MAXMEMORY_LOWERED)]

    fragmented = state.with_pod(memory=MemoryReport(is_lowered=True, is_fragmented=True))
    assert [*status.unit_statuses(fragmented)] == [ops.ActiveStatus(messages.FRAGMENTED)]

    manual = state.with_pod(memory=MemoryReport(is_manual=True))
    text = messages.BY_HAND.format(settings="maxmemory 9")
    assert [*status.unit_statuses(manual)] == [ops.ActiveStatus(text)]


@pytest.mark.parametrize(
    ("is_fragmented", "text"),
    [
        (False, messages.CONTAINER_FULL),
        (True, messages.FRAGMENTED_FULL.format(unit="redis-k8s/0")),
    ],
)
def test_writes_refused_at_a_lowered_maxmemory_name_the_cause(is_fragmented: bool, text: str):
    report = MemoryReport(is_lowered=True, is_fragmented=is_fragmented)
    full = replace(PRIMARY.redis[H0], is_full=True)
    state = with_redis(PRIMARY, h0=full).with_pod(memory=report)
    (published,) = written(plan.next_steps(state), c.SHORTAGE_KEY)
    leader = with_redis(replace(LEADER, shortages={H0: published}), h0=full)
    assert next(status.app_statuses(leader)) == ops.BlockedStatus(text)


def test_stopped_growth_names_the_volume():
    full = replace(PRIMARY.redis[H0], is_full=True)
    state = with_redis(PRIMARY, h0=full).with_pod(memory=MemoryReport(stops_growth=True))
    (published,) = written(plan.next_steps(state), c.SHORTAGE_KEY)
    leader = with_redis(replace(LEADER, shortages={H0: published}), h0=full)
    text = messages.VOLUME_STOPS_GROWTH.format(unit="redis-k8s/0")
    assert next(status.app_statuses(leader)) == ops.BlockedStatus(text)


@pytest.mark.parametrize("option", ["allkeys-lru", "allkeys-lfu", "noeviction"])
def test_policy_waits_until_growth_resumes(option: str):
    def cache(live: str, applied: dict[str, str], *, is_stopped: bool) -> ClusterState:
        redis = replace(PRIMARY.redis[H0], settings={**PRIMARY.redis[H0].settings, name: live})
        state = with_redis(PRIMARY, h0=redis).with_pod(
            memory=MemoryReport(stops_growth=is_stopped)
        )
        config = replace(state.config, settings=((name, option),))
        return replace(state, config=config, applied_settings=applied)

    name, former = "maxmemory-policy", "allkeys-lru"
    stopped = cache("noeviction", {name: former}, is_stopped=True)
    assert (redis_config.due(stopped), redis_config.manual_change_status(stopped)) == ({}, None)
    resumed = cache(former, redis_config.applied(stopped), is_stopped=False)
    assert redis_config.due(resumed) == ({} if option == former else {name: option})


@pytest.mark.parametrize(
    ("persistence", "in_sync", "replicas", "is_safe"),
    [
        ("fast", 0, (), True),
        ("none", 1, (H1,), True),
        ("none", 0, (), False),
        ("none", 0, (H1,), False),
        ("none", 1, (H1, "external"), False),
    ],
)
def test_restart_is_advised_only_if_the_data_survives_it(
    persistence: str, in_sync: int, replicas: tuple[str, ...], is_safe: bool
):
    own = replace(
        PRIMARY.redis[H0], is_full=True, connected_replicas=in_sync, replicas=frozenset(replicas)
    )
    state = with_redis(PRIMARY, h0=own)
    state = state.with_pod(memory=MemoryReport(is_lowered=True, is_fragmented=True))
    config = replace(state.config, persistence=persistence)
    state = replace(state, config=config, shortages={H0: shortages.FRAGMENTATION})
    assert (memory.unit_note(state), shortages.memory_status(state)) == (
        (messages.FRAGMENTED, messages.FRAGMENTED_FULL.format(unit="redis-k8s/0"))
        if is_safe
        else (messages.MAXMEMORY_LOWERED, messages.CONTAINER_FULL)
    )
    # This may be the first rewrite, before which the volume has no data.
    rewriting = with_redis(state, h0=replace(own, is_rewriting_aof=True))
    assert memory.survives_restart(rewriting) == (is_safe and in_sync > 0)
