# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An end-to-end migration from a standalone Redis to two units, under a random workload."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import Model
from lab.waiting import wait_until_clear
from tests.lab.helpers.shared_cluster import FAILED
from trials import server_image, sides
from trials.clients import digest
from trials.clients.operations import UNSAFE_ON_REDIS_8
from trials.clients.raw import Server
from trials.clients.workload import Outcome, WorkloadProcess
from trials.sides import Application, Node

SEED = int(os.environ.get("PAIRS_SEED") or 1)


@pytest.fixture
def model(request: pytest.FixtureRequest) -> Iterator[Model]:
    model = Model(f"migration-{os.getpid()}")
    model.start()
    try:
        yield model
        if request.node.stash.get(FAILED, False):
            print(model.status(), *model.log()[-100:], sep="\n")
    finally:
        model.destroy()


def server(node: Node) -> Server:
    return Server(node.host, node.password, node.port)


def wait_for_outcomes(workload: WorkloadProcess, outcome: Outcome, count: int) -> None:
    wanted = workload.outcomes[outcome] + count
    wait_until_clear(
        lambda: [] if workload.outcomes[outcome] >= wanted else [f"{workload.outcomes}"],
        sides.LIMIT_S,
    )


def test_migration_under_workload_loses_nothing(model: Model, tmp_path: Path):
    app = Application(model, "new").deploy(2)
    with sides.bare_redis(model, tmp_path / "old") as old:
        log, is_redis_8 = tmp_path / "workload", server_image.version().is_at_least(redis=(8,))
        workload = WorkloadProcess(
            model.spawn,
            server(old),
            seed=SEED,
            log=log,
            period_s=0.01,
            without=UNSAFE_ON_REDIS_8 if is_redis_8 else (),
        )
        try:
            wait_for_outcomes(workload, Outcome.DONE, 300)
            app.set_source(sides.source_secret(old))
            app.until_standby()
            wait_for_outcomes(workload, Outcome.DONE, 300)
            assert workload.outcomes[Outcome.REFUSED] == 0
            assert app.run("promote-to-primary")["lost"] == "nothing"
            # Any write that the source accepted after the promotion would show in the digests.
            wait_for_outcomes(workload, Outcome.REFUSED, 100)
        finally:
            workload.stop()
        original = digest.take_through(model.spawn, server(old))
        assert len(original.items) > 100
        for unit in app.units():
            copy = digest.take_through(model.spawn, server(app.redis(unit)))
            assert digest.differences(original, copy) == [], unit
        app.until_serving()
        assert old.ask("SET late 1")[0].startswith("NOREPLICAS")
