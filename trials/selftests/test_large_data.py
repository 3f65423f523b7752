# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The data, the samples and the figures of ``make bench-large-data``."""

from dataclasses import replace

import pytest
import redis

from trials.bench import costs
from trials.bench.costs import Costs
from trials.clients import sampler, small_keys
from trials.clients.sampler import State
from trials.redis_server import RedisServer

KEYS = 2 * small_keys.BATCH
IN_SYNC = State(0.0, "a/0", "first", KEYS, False, True, True, True)
STATES = {
    "s": IN_SYNC,
    "w": replace(IN_SYNC, has_aof=False),
    "d": replace(IN_SYNC, is_current=False),
    "l": replace(IN_SYNC, is_current=False, is_replacing=True),
    "e": replace(IN_SYNC, keys=0),
}
COSTS = Costs(10.0, 2.0, 0, 8, 200, 40, 70, 100, 0.0)


def history(unit: str, letters: str) -> list[State]:
    """Return a state per second. A space is no reply, and a capital is a restarted Redis."""
    return [
        replace(STATES[each.lower()], at_s=float(n), unit=unit, run_id=str(each.isupper()))
        for n, each in enumerate(letters)
        if each != " "
    ]


@pytest.mark.parametrize(
    ("second", "third", "seconds"),
    [
        pytest.param("sssssss", "s LLLSS", 0, id="one replaced pod"),
        pytest.param("s    ss", "lllllll", 0, id="a stall"),
        pytest.param("sddddss", "lllllll", 0, id="a broken link"),
        pytest.param("s LSSSS", "sss LLS", 1, id="overlapping syncs"),
        pytest.param("s   lss", "lllllll", 5, id="a stall that ends in a sync"),
        pytest.param("s   SSS", "lllllll", 4, id="an unseen restart"),
        pytest.param("s DDDSS", "lllllll", 5, id="old data after a restart"),
        pytest.param("sssss  ", "eeeeeee", 2, id="no more replies, and no keys"),
    ],
)
def test_one_copy_time_counts_only_units_with_the_data(second: str, third: str, seconds: int):
    states = history("a/0", "sssssss") + history("a/1", second) + history("a/2", third)
    assert costs.one_copy_s(states, KEYS, 0.0, 6.0) == seconds


def test_one_copy_time_is_clipped_to_the_step():
    states = history("a/0", "sssssss") + history("a/1", "llsssll")
    assert costs.one_copy_s(states, KEYS, 1.5, 5.0) == 1.5


def test_rejoin_is_timed_from_the_first_reply():
    _, in_sync, aof = costs.rejoin(history("a/0", "  EELLWWWWWWWS"), KEYS, load_s=4.0)
    assert (in_sync.value, in_sync.is_met) == ("4.0 s, 1.00 times", True)
    assert (aof.value, aof.is_met) == ("11.0 s, 2.75 times", False)


@pytest.mark.parametrize(
    ("step", "changes", "count"),
    [
        ("drains", {}, 0),
        ("drains", {"one_copy_s": 0.1}, 1),
        ("restore", {"one_copy_s": 30.0}, 0),
        ("restore", {"lost": 1}, 1),
    ],
)
def test_only_a_restore_may_have_one_copy_and_no_step_may_lose_writes(step, changes, count):
    assert len(costs.violations(step, replace(COSTS, **changes))) == count


def test_growth_marks_costs_that_outgrow_the_data():
    large = replace(COSTS, time_s=120.0, redis_mib=2000, one_copy_s=3.0)
    text = costs.growth({"drains": COSTS, "backup": COSTS}, {"drains": large}, 10.0)
    (row,) = text.splitlines()[2:]
    assert " ".join(row.split()) == "drains 12.0! 1.0 - 1.0 10.0 1.0 1.0 1.0 new!"


@pytest.mark.parametrize("stat", ["cache 900\nrss 30\nshmem 4\n", "anon 30\nfile 900\nshmem 4\n"])
def test_memory_excludes_page_cache_in_both_cgroup_versions(stat: str):
    assert sampler.without_page_cache(stat) == 34


def test_filled_redis_has_the_sampled_values_and_is_in_sync():
    with RedisServer() as server:
        connection = redis.UnixDomainSocketConnection(server.socket)
        small_keys.fill(connection, KEYS, replicas=0)
        sample = small_keys.sample(KEYS)
        assert server.client.mget(list(sample)) == list(sample.values())
        connection.send_command("INFO")
        lines = connection.read_response().decode().splitlines()
        connection.disconnect()
    state = State.parse(0.0, "a/0", dict(line.split(":", 1) for line in lines if ":" in line))
    assert (state.keys, state.is_in_sync(KEYS), state.has_aof) == (KEYS, True, False)
