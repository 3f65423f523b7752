# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One migration from end to end, from a bare Redis under the workload to two units."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import Model
from tests.lab.helpers.shared_cluster import FAILED
from trials import sides
from trials.clients import digest
from trials.clients.raw import Server
from trials.clients.workload import Outcome, WorkloadProcess
from trials.sides import Application, Node, until

SEED = int(os.environ.get("PAIRS_SEED") or 1)


@pytest.fixture
def model(request: pytest.FixtureRequest) -> Iterator[Model]:
    made = Model(f"migration-{os.getpid()}")
    made.start()
    try:
        yield made
        if request.node.stash.get(FAILED, False):
            print(made.status(), *made.log()[-100:], sep="\n")
    finally:
        made.destroy()


def server(node: Node) -> Server:
    return Server(node.host, node.password, node.port)


def until_more(workload: WorkloadProcess, outcome: Outcome, count: int) -> None:
    wanted = workload.outcomes[outcome] + count
    until(lambda: [] if workload.outcomes[outcome] >= wanted else [f"{workload.outcomes}"])


def test_a_migration_under_the_workload_loses_nothing(model: Model, tmp_path: Path):
    app = Application(model, "new").deploy(2)
    with sides.bare_redis(model, tmp_path / "old") as old:
        log = tmp_path / "workload"
        workload = WorkloadProcess(model.spawn, server(old), seed=SEED, log=log, period_s=0.01)
        try:
            until_more(workload, Outcome.DONE, 300)
            app.name_source(sides.secret_of(old))
            app.until_following()
            until_more(workload, Outcome.DONE, 300)
            assert workload.outcomes[Outcome.REFUSED] == 0
            assert app.run("promote-to-primary")["lost"] == "nothing"
            # What the source still accepted from here on would be a difference below.
            until_more(workload, Outcome.REFUSED, 100)
        finally:
            workload.stop()
        original = digest.take_through(model.spawn, server(old))
        assert len(original.items) > 100
        for unit in app.units():
            copy = digest.take_through(model.spawn, server(app.redis(unit)))
            assert digest.differences(original, copy) == [], unit
        app.until_serving()
        assert old.ask("SET late 1")[0].startswith("NOREPLICAS")
