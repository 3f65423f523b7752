# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The diagrams of the peer relation, and its handlers' docstrings, name the code that runs."""

import contextlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from types import CodeType

import sentinel
from charm import RedisK8sCharm
from decisions import health
from decisions.cluster import failover
from loop import reconciler, status
from tests.unit.support.juju import DOWN_AFTER_MS, Juju, host
from tests.unit.support.whole_charm import Deploy
from workload.agent import PodAgent

PAGE = (Path(__file__).parents[3] / "docs/contribute/architecture.md").read_text()
OWNERS = {
    each.__name__.rpartition(".")[2]: each
    for each in (failover, health, reconciler, sentinel, status, sentinel.Sentinel, PodAgent)
}
NAME = r"\b([A-Za-z]\w*)\.([a-z_]+)\b"


@contextlib.contextmanager
def recording(calls: set[CodeType]) -> Iterator[None]:
    before = sys.getprofile()
    sys.setprofile(lambda frame, *_: calls.add(frame.f_code))
    try:
        yield
    finally:
        sys.setprofile(before)


def named_but_not_called(event: str, calls: set[CodeType]) -> set[str]:
    handler = getattr(RedisK8sCharm, f"_on_peers_{event}")
    diagram = PAGE.partition(f"### Peer relation {event}")[2].split("```")[1]
    boxes = dict(re.findall(r'state "(.*)" as (\w+)', diagram))
    assert handler.__name__ in diagram and handler.__code__ in calls
    assert {*re.findall(r"(\w+) -->", diagram), *re.findall(r"--> (\w+)", diagram)} == {
        *boxes.values()
    }
    named = [re.findall(NAME, text) for text in (*boxes, handler.__doc__)]
    assert all(named)
    return {
        f"{owner}.{name}"
        for found in named
        for owner, name in found
        if getattr(OWNERS[owner], name).__code__ not in calls
    }


def test_relation_changed_calls_the_named_functions(juju: Juju):
    calls: set[CodeType] = set()
    juju.cluster.sentinels[host(1)].quorum = 1
    with recording(calls):
        juju.peers_changed(0, by=1)
    for number in (1, 2):
        juju.cluster.kill(host(number))
    juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)
    with recording(calls):
        juju.peers_changed(0, by=1)
    assert named_but_not_called("changed", calls) == set()


def test_relation_departed_calls_the_named_functions(deploy: Deploy):
    calls: set[CodeType] = set()
    juju = deploy(4).form()
    juju.leader, juju.dying = 3, {0}
    with recording(calls):
        juju.departed(3, 0)
    # The new primary leaves too, and dies with the first, so that too few are left for a vote.
    assert juju.cluster.primaries == [host(1)]
    juju.cluster.settle()
    juju.dying, juju.gone = set(), {0, 1}
    for number in (0, 1):
        juju.cluster.kill(host(number))
    juju.cluster.hosts = (host(2), host(3))
    juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)
    for _ in range(2):
        with recording(calls):
            juju.departed(3, 1)
        juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)
    assert named_but_not_called("departed", calls) == set()
