# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The results of the ``status`` action."""

import pytest
from msgspec.structs import replace

from actions import overview
from core.state import ClusterState
from core.values.access import PLAIN, ServedCertificate, TlsRecord, TlsView
from errors import ErrorKind, UnreachableError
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


def test_healthy_cluster_shows_no_problems():
    state = at_rest()
    assert column(state, "role") == ["primary", "replica", "replica"]
    assert column(state, "link") == ["-", "up", "up"]
    assert column(state, "sentinel") == ["ok"] * 3
    assert column(state, "sentinel-primary") == ["redis-k8s/0"] * 3


def test_replication_lag_is_shown():
    state = with_redis(
        at_rest(),
        h0=primary(offset_bytes=1000),
        h1=replica(H0, offset_bytes=900),
        h2=replica(H0, offset_bytes=1001),
    )
    assert column(state, "behind") == [None, 100, 0]
    assert column(with_redis(state, h0=None), "behind") == [None, None, None]


def test_unhealthy_nodes_are_shown():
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


def test_primary_rejecting_writes_is_shown():
    fenced = with_redis(at_rest(), h0=primary(connected_replicas=0))
    assert column(fenced, "link")[0] == "refuses writes"


def test_certificate_expiry_is_shown_only_for_tls_units():
    records = {
        H0: TlsRecord(redis=ServedCertificate("cert", "ca"), expires=1_803_859_200.0),
        H1: TlsRecord(redis=PLAIN, expires=1_803_859_200.0),
    }
    assert column(at_rest(), "certificate-end") == [None, None, None]
    state = replace(at_rest(), tls=TlsView(records=records))
    assert column(state, "certificate-end") == ["2027-03-01", None, None]


def test_departing_unit_is_listed_last():
    state = replace(at_rest(), leaving=frozenset({H3}))
    assert column(state, "unit")[-1] == "redis-k8s/3"


def test_table_has_header_and_one_row_per_unit():
    views = {"h0": primary(memory_bytes=1000), "h1": replica(H0, memory_bytes=2000), "h2": None}
    rows = overview.status_rows(with_redis(at_rest(), **views))
    lines = overview.status_table(rows).splitlines()
    assert len(lines) == 4
    assert lines[0].split()[:4] == ["unit", "role", "link", "behind-bytes"]
    assert len(lines[0].split()) == len(overview.COLUMNS)
    at = lines[0].index("memory")
    assert [line[at:].split()[0] for line in lines[1:]] == ["1000", "2000", "-"]


def test_every_possible_primary_is_asked_for_reasons():
    assert overview.possible_primaries(at_rest()) == [H0]
    assert overview.possible_primaries(with_redis(at_rest(), h0=None, h2=primary())) == [H0, H2]


@pytest.mark.parametrize(
    ("guard", "reply", "text"),
    [
        (1, (), None),
        (1, UnreachableError("timed out"), None),
        (0, ("volume (full)",), "volume (full)"),
        (1000, ("quorum (no votes)", "volume (full)"), "quorum (no votes); volume (full)"),
        (1000, (), "unknown (it is fenced; its pod agent reports no reason)"),
        (1001, UnreachableError("timed out"), "unknown (it is fenced; timed out)"),
        (2, UnreachableError("timed out"), "replicas (1 in sync, 2 needed)"),
    ],
)
def test_refusal_states_only_known_facts(guard: int, reply: overview.FenceReply, text: str | None):
    view = primary(connected_replicas=1, settings={"min-replicas-to-write": str(guard)})
    results = overview.refusal_results(with_redis(at_rest(), h0=view), {H0: reply})
    assert results == ({"writes-refused": f"redis-k8s/0: {text}"} if text else {})


def test_departing_units_are_listed_by_number():
    state = replace(at_rest(size=1), leaving=frozenset({"redis-k8s-10", "redis-k8s-9"}))
    units = [row["unit"] for row in overview.status_rows(state)]
    assert units == ["redis-k8s/0", "redis-k8s/9", "redis-k8s/10"]
