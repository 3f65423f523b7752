# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A source for the pod agent to replicate from, and the charm's part in that."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import redis

import constants as c
from core.following import FollowingView, Order, Promotion, SourceReport
from core.source import Source
from decisions.following import agent_source
from tests.functional.helpers.addresses import OUTSIDER
from tests.functional.helpers.real_cluster import ONCE, PATIENCE_S, Node, RealCluster, patiently
from workload import agent_reports

SOURCE = Source(address=f"{OUTSIDER}:{c.REDIS_PORT}", user="mover", password="a pass#word")
TO_REPLICATE = ("+psync", "+replconf", "+ping", "+info")


class Bare:
    """A Redis of somebody else, without persistence."""

    def __init__(self, folder: Path, *options: str):
        self._command = ["redis-server", "--bind", OUTSIDER, "--protected-mode", "no", *options]
        self._command += ["--dir", str(folder), "--save", "", "--repl-diskless-sync-delay", "0"]
        self.client = redis.Redis(OUTSIDER, c.REDIS_PORT, decode_responses=True, retry=ONCE)
        self.start()

    def start(self) -> None:
        self._process = subprocess.Popen(self._command, stdout=subprocess.DEVNULL)
        patiently(self.client.ping, "the source answers")
        self.allow(*TO_REPLICATE)

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def allow(self, *rights: str) -> None:
        rules = ("reset", "on", f">{SOURCE.password}", *rights)
        self.client.execute_command("ACL", "SETUSER", SOURCE.user, *rules)


def tell(cluster: RealCluster, term: int, source: Source = SOURCE, confirmed: str = "") -> str:
    """Do what the charm does to follow in a term, or with 0 to check; return the source's ID."""
    order = Order(term, "secret:1", confirmed, is_ready=True) if term else None
    view = FollowingView(term, order, "secret:1", source)
    for node in cluster.nodes.values():
        state = replace(node.state, following=view, is_leader=True)
        node.sentinel.set_quorum(state.quorum_setting)
    for node in cluster.nodes.values():
        node.write_files(following=view, is_leader=True)
    return agent_source(state).id


def report(node: Node) -> SourceReport:
    path = node.inside(c.SOURCE_REPORT)
    return agent_reports.source(path.read_text()) if path.exists() else SourceReport("", 0)


def until_report(node: Node, holds: Callable[[SourceReport], object]) -> SourceReport:
    try:
        patiently(lambda: bool(holds(report(node))), "the report is as expected")
    except AssertionError as e:
        raise AssertionError(report(node)) from e
    return report(node)


def promote(node: Node, *force: str) -> Promotion | str:
    """Return the result, or the cause of a refusal."""
    (node.directory / "promote.log").unlink(missing_ok=True)
    code = node.spawn(c.AGENT, "promote", *force, log="promote").wait(timeout=PATIENCE_S)
    return node.log("promote") if code else agent_reports.promotion(node.log("promote"))


def accepts_writes(client: redis.Redis) -> bool:
    try:
        return bool(client.set("probe", 1))
    except redis.ResponseError as e:
        assert "read only replica" in str(e) or "NOREPLICAS" in str(e)
        return False
