# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of Redis replies that are hard to provoke on a real server."""

import pytest

import constants as c
from workload.redis_node import _is_full, _slow_write_ms, version_in

NOW_S = 1_800_000_000


@pytest.mark.parametrize(
    ("name", "ago_s", "took_ms"),
    [
        ("aof-write", 0, 700),
        ("aof-write-pending-fsync", c.RECENT_S - 1, 700),
        ("aof-write-alone", c.RECENT_S, 0),
        ("command", 0, 0),
        ("fork", 0, 0),
    ],
)
def test_only_recent_aof_latency_counts_as_slow_write(name: str, ago_s: int, took_ms: int):
    latest = [["expire-cycle", NOW_S, 900, 900], [name, NOW_S - ago_s, 700, 2000]]
    assert _slow_write_ms(latest, NOW_S) == took_ms


@pytest.mark.parametrize(
    ("more", "version"),
    [
        ({}, "7.2.4"),
        ({"server_name": "redis"}, "7.2.4"),
        ({"server_name": "valkey", "valkey_version": "9.1.2"}, "valkey 9.1.2"),
        ({"server_name": "other"}, "other 7.2.4"),
    ],
)
def test_redis_derivative_is_reported_with_own_name_and_version(
    more: dict[str, str], version: str
):
    assert version_in({"redis_version": "7.2.4", **more}) == version


@pytest.mark.parametrize(
    ("policy", "expires", "is_full"),
    [
        ("noeviction", 1, True),
        ("volatile-lru", 0, True),
        ("volatile-lru", 1, False),
        ("allkeys-lru", 0, False),
    ],
)
def test_memory_is_full_only_if_no_key_can_be_evicted(policy: str, expires: int, is_full: bool):
    info = {"maxmemory_policy": policy, "used_memory": 2, "db0": {"keys": 5, "expires": expires}}
    assert _is_full({**info, "maxmemory": 1}) == is_full
    assert not _is_full({**info, "maxmemory": 3})
