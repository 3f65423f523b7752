# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Verifies the table of job queues and subscribers in docs/how-to/connect.md."""

import os
import threading
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.lab.clients.helpers import frameworks, programs
from tests.lab.clients.helpers.frameworks import FRAMEWORKS, Client
from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP, RELAXED, STABLE_S, Cluster
from trials.chaos.faults import AWAY_S

pytestmark = [pytest.mark.long, pytest.mark.very_long, pytest.mark.timeout(3600)]

HANDOVERS = int(os.environ.get("CLIENT_HANDOVERS", "10"))
"""Number of handovers per test."""
RECONNECT_LIMIT_S = 240.0
"""After a dead node, some clients need a minute to notice that their connection is gone."""


@pytest.fixture
def cluster(make_cluster: Callable[..., Cluster]) -> Cluster:
    return make_cluster(3, config=RELAXED, profile="field")


@contextmanager
def running(
    cluster: Cluster, folder: Path, names: Collection[str], **settings: str
) -> Iterator[list[Client]]:
    """Run frameworks with the credentials of a related application."""
    for language in {FRAMEWORKS[name].language for name in names}:
        if language in programs.LANGUAGES and (tools := programs.missing_tools(language)):
            pytest.skip(f"this machine has no {', '.join(tools)}")
        frameworks.install(language)
    shop = Shop(cluster, "shop", charm(folder))
    shop.integrate()
    cluster.until(shop.not_served)
    cluster.settle()
    env = programs.environment(shop.connection()) | settings
    with ExitStack() as stack:
        clients = []
        for name in names:
            clients.append(Client(name, cluster.model.spawn, env, folder))
            stack.callback(clients[-1].close)
        wait_until_served(cluster, clients, "the start")
        yield clients


@contextmanager
def sending(clients: Collection[Client], period_s: float) -> Iterator[None]:
    """Keep the clients sending during the block."""
    stopped = threading.Event()

    def send() -> None:
        while not stopped.wait(period_s):
            for client in clients:
                client.send()

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()


def wait_until_idle(cluster: Cluster, client: Client) -> None:
    cluster.until(
        lambda: [f"{client.name} has not run job {number}" for number in client.pending()],
        hold_s=STABLE_S,
    )


@contextmanager
def keeping_busy(cluster: Cluster, clients: Collection[Client]) -> Iterator[None]:
    """Keep all clients sending except RQ, whose worker reconnects only while idle."""
    (rq,) = (client for client in clients if client.name == "rq")
    wait_until_idle(cluster, rq)
    with sending(set(clients) - {rq}, 0.5):
        yield


def wait_until_served(cluster: Cluster, clients: Collection[Client], event: str) -> None:
    """Wait until a new job or message of each client has arrived."""
    before = {client: client.last for client in clients}
    with sending(clients, 1.0):
        cluster.until(
            lambda: [line for c in clients for line in c.not_served(before[c])], RECONNECT_LIMIT_S
        )
    print(f"Errors after {event}:", {c.name: c.errors() for c in clients if c.errors()})


def switch_over(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])
    cluster.settle()


def delete_primary(cluster: Cluster, graceful: bool = True, **options: float) -> None:
    with cluster.restarting("redis", primary := cluster.primary()):
        cluster.model.kill_pod(primary, graceful, **options)
    cluster.settle()


@pytest.mark.parametrize("hand_over", [switch_over, delete_primary])
def test_sidekiq_accepts_and_runs_every_job_during_handovers(
    cluster: Cluster, tmp_path: Path, hand_over: Callable[[Cluster], None]
):
    with running(cluster, tmp_path, ["sidekiq", "sidekiq-sentinel"]) as clients:
        for number in range(1, HANDOVERS + 1):
            with sending(clients, 0.1):
                hand_over(cluster)
            wait_until_served(cluster, clients, f"handover {number}")
        assert [(c.name, c.errors()) for c in clients if c.errors()] == []
        for client in clients:
            wait_until_idle(cluster, client)


def test_default_clients_survive_switchovers(cluster: Cluster, tmp_path: Path):
    with running(cluster, tmp_path, FRAMEWORKS) as clients:
        for number in range(1, HANDOVERS + 1):
            with keeping_busy(cluster, clients):
                switch_over(cluster)
            wait_until_served(cluster, clients, f"switchover {number}")
        errors = {c.name: c.errors() for c in clients if c.errors()}
        # Action Cable's default timeout of 1 s can be shorter than the pause of a switchover.
        assert all("Waited 1.0 seconds" in each for each in errors.pop("action-cable", []))
        assert errors.keys() <= {"rq"}


def test_idle_default_workers_survive_refresh_and_forced_deletion(
    cluster: Cluster, tmp_path: Path
):
    with running(cluster, tmp_path, ["celery", "rq", "bullmq"]) as clients:
        with cluster.restarting("redis", *cluster.alive()):
            cluster.model.refresh(APP, cluster.charm)
        cluster.settle()
        wait_until_served(cluster, clients, "a refresh")
        for client in clients:
            wait_until_idle(cluster, client)
        # The node stays up, so its kernel closes the connections.
        delete_primary(cluster, grace_s=1, hold_s=AWAY_S)
        wait_until_served(cluster, clients, "a forced deletion")


def test_clients_with_documented_settings_survive_dead_node(cluster: Cluster, tmp_path: Path):
    with running(cluster, tmp_path, FRAMEWORKS, DEAD_NODE_SETTINGS="1") as clients:
        with keeping_busy(cluster, clients):
            switch_over(cluster)
        wait_until_served(cluster, clients, "a switchover")
        assert {c.name for c in clients if c.errors()} <= {"rq"}
        # The node's network fails first, so clients get no TCP reset.
        with keeping_busy(cluster, clients):
            delete_primary(cluster, graceful=False, hold_s=AWAY_S)
        wait_until_served(cluster, clients, "a dead node")
