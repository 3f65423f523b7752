# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""All units in one table."""

from __future__ import annotations

from dataclasses import replace

from actions import overview
from core.access import PLAIN, ServedCertificate, TlsRecord, TlsView
from core.state import ClusterState
from errors import ErrorKind
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    H3,
    at_rest,
    primary,
    replica,
    with_redis,
    with_sentinels,
)


def column(state: ClusterState, name: str) -> list[object]:
    return [row[name] for row in overview.status_rows(state)]


def test_at_rest_all_is_right():
    state = at_rest()
    assert column(state, "role") == ["primary", "replica", "replica"]
    assert column(state, "link") == ["-", "up", "up"]
    assert column(state, "sentinel") == ["ok"] * 3
    assert column(state, "sentinel-primary") == ["redis-k8s/0"] * 3


def test_how_far_a_replica_is_behind_is_told():
    state = with_redis(
        at_rest(),
        h0=primary(offset_bytes=1000),
        h1=replica(H0, offset_bytes=900),
        h2=replica(H0, offset_bytes=1001),
    )
    assert column(state, "behind") == [None, 100, 0]
    assert column(with_redis(state, h0=None), "behind") == [None, None, None]


def test_what_is_wrong_shows():
    state = with_redis(at_rest(), h0=None, h1=replica(H0, link_up=False), h2=None)
    state = replace(state, redis_refusals={H2: ErrorKind.LOADING})
    assert column(state, "role") == ["no answer", "replica", "loading"]
    assert column(state, "link") == [None, "down", None]
    sentinel = state.sentinels[H1]
    state = with_sentinels(
        state,
        h0=None,
        h1=replace(sentinel, has_majority=False),
        h2=replace(sentinel, others=frozenset()),
    )
    assert column(state, "sentinel") == ["no answer", "no majority", "settling"]


def test_a_primary_that_refuses_writes_says_so():
    fenced = with_redis(at_rest(), h0=primary(connected_replicas=0))
    assert column(fenced, "link")[0] == "refuses writes"


def test_the_day_on_which_a_certificate_ends_is_told_where_one_is_served():
    records = {
        H0: TlsRecord(redis=ServedCertificate("cert", "ca"), expires=1_803_859_200.0),
        H1: TlsRecord(redis=PLAIN, expires=1_803_859_200.0),
    }
    assert column(at_rest(), "certificate-end") == [None, None, None]
    state = replace(at_rest(), tls=TlsView(records=records))
    assert column(state, "certificate-end") == ["2027-03-01", None, None]


def test_a_unit_that_leaves_is_shown_last():
    state = replace(at_rest(), leaving=frozenset({H3}))
    assert column(state, "unit")[-1] == "redis-k8s/3"


def test_the_table_has_a_line_for_each_and_names_above():
    views = {"h0": primary(memory_bytes=1000), "h1": replica(H0, memory_bytes=2000), "h2": None}
    rows = overview.status_rows(with_redis(at_rest(), **views))
    lines = overview.status_table(rows).splitlines()
    assert len(lines) == 4
    assert lines[0].split()[:4] == ["unit", "role", "link", "behind-bytes"]
    assert len(lines[0].split()) == len(overview.COLUMNS)
    at = lines[0].index("memory")
    assert [line[at:].split()[0] for line in lines[1:]] == ["1000", "2000", "-"]
