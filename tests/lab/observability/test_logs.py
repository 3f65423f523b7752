# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a real cluster prints and what its hooks do comes to those who keep logs and traces."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.observability.helpers import receiver, victoria
from trials.authority import Authority, Issued

HERE = Path(__file__).parent
CLIENTS = "10.1.0.2"
"""The address of the clients in each model."""
PATH = "/loki/api/v1/push"
UNITS = 3


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    made = Cluster("logs", tmp_path_factory.mktemp("logs"))
    try:
        made.form(UNITS)
        made.model.deploy(HERE / "watcher-charm", app="watcher")
        yield made
    finally:
        made.destroy()


class Receiver:
    """What takes logs and traces at a port, and what came there."""

    def __init__(self, cluster: Cluster, folder: Path, port: int, issued: Issued | None = None):
        self.address = f"{'https' if issued else 'http'}://{CLIENTS}:{port}"
        self.url = f"{self.address}{PATH}"
        self._came = folder / f"came-{port}"
        files = issued.write(folder / str(port)) if issued else {}
        with self._came.open("w") as file:
            argv = [sys.executable, receiver.__file__, CLIENTS, str(port)]
            argv += [files[name] for name in ("cert-file", "key-file") if files]
            self._process = cluster.model.spawn(argv, stdout=file, stderr=subprocess.STDOUT)

    def came(self) -> list[dict[str, Any]]:
        """Return what came so far: ``path``, ``labels``, and ``line`` or ``span``."""
        whole, _, _ = self._came.read_text().rpartition("\n")
        return [json.loads(each) for each in whole.splitlines()]

    def services(self) -> set[tuple[str, str]]:
        """Return whose lines came: the unit and the service."""
        labels = [each["labels"] for each in self.came()]
        return {(each["juju_unit"], each["pebble_service"]) for each in labels}

    def spans(self) -> set[tuple[str, str]]:
        """Return what was done by whom: the unit and the name of the span."""
        return {(each["labels"]["juju_unit"], each["span"]["name"]) for each in self.came()}

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()


@pytest.fixture
def receive(cluster: Cluster, tmp_path: Path) -> Iterator[Callable[..., Receiver]]:
    made: list[Receiver] = []

    def start(port: int, issued: Issued | None = None) -> Receiver:
        made.append(Receiver(cluster, tmp_path, port, issued))
        return made[-1]

    yield start
    for each in made:
        each.stop()


def print_something(cluster: Cluster) -> None:
    """Have each Redis and each Sentinel print a line."""
    for unit in cluster.units():
        cluster.ask(unit, "redis", "BGREWRITEAOF")
        cluster.ask(unit, "sentinel", f"SENTINEL SET {APP} failover-timeout 60000")


def not_heard(cluster: Cluster, services: Callable[[], set[tuple[str, str]]]) -> list[str]:
    """Have all print, and say of which Redis or Sentinel, by its unit, no line has come yet."""
    print_something(cluster)
    wanted = {(unit, kind) for unit in cluster.units() for kind in ("redis", "sentinel")}
    return [f"nothing of {kind} of {unit}" for unit, kind in sorted(wanted - services())]


def rest(cluster: Cluster) -> None:
    """Wait until every unit has heard of it, and Pebble has sent what it had: each second."""
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=2.0)


@pytest.mark.long
def test_hooks_are_traced_without_secrets(cluster: Cluster, receive: Callable[..., Receiver]):
    authority = Authority("who signs for those who keep traces")
    taken = receive(4318, authority.issue(CLIENTS))
    cluster.model.config("watcher", {"traces": taken.address, "authority": authority.pem})
    cluster.model.integrate(f"{APP}:receive-ca-cert", "watcher:receive-ca-cert")
    cluster.model.integrate(f"{APP}:charm-tracing", "watcher:charm-tracing")
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=0.3)
    # The charm's own password changes: many steps, and what must not be in a span.
    cluster.model.run(cluster.leader(), "rotate-passwords", {"user": "operator"})
    wanted = {
        (unit, name)
        for unit in cluster.units()
        for name in ("ops.main", "look", "plan", "apply", "SetUser")
    }
    cluster.until(lambda: [f"no {name} of {unit}" for unit, name in wanted - taken.spans()])
    assert {each["path"] for each in taken.came()} == {"/v1/traces"}
    cluster.settle()
    came = json.dumps(taken.came())
    assert not [secret for secret in cluster.secret_values() if secret in came]

    # It goes, and no hook makes any more.
    cluster.model.remove_relation(f"{APP}:charm-tracing", "watcher:charm-tracing")
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=0.3)
    after = len(taken.came())
    cluster.model.config(APP, {"timeout": 600})
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=0.3)
    assert len(taken.came()) == after


@pytest.mark.long
@pytest.mark.timeout(900)
def test_log_server_has_the_logs_by_unit_and_service(cluster: Cluster, tmp_path: Path):
    with victoria.running(tmp_path, cluster.model.spawn, CLIENTS) as found:

        def services() -> set[tuple[str, str]]:
            by = "juju_unit, pebble_service"
            rows = found.query(f'juju_application:="{APP}" | stats by ({by}) count() lines')
            return {(row["juju_unit"], row["pebble_service"]) for row in rows}

        cluster.model.config("watcher", {"logs": found.push_url})
        cluster.model.integrate(f"{APP}:logging", "watcher:logging")
        cluster.until(lambda: not_heard(cluster, services))
        # All passwords go to all nodes, the old ones and the new ones.
        secrets = cluster.secret_values()
        changed = cluster.model.run(cluster.leader(), "rotate-passwords", {"user": "replication"})
        assert changed.status == "completed", changed
        rest(cluster)
        secrets |= cluster.secret_values()
        lines = found.query("*")
        assert [line for line in lines if "Background append only file" in line["_msg"]]
        assert not [line for line in lines if any(each in str(line) for each in secrets)]
        cluster.model.remove_relation(f"{APP}:logging", "watcher:logging")
        rest(cluster)


@pytest.mark.long
def test_all_output_is_forwarded_without_secrets(
    cluster: Cluster, receive: Callable[..., Receiver]
):
    first, second = receive(3100), receive(3101)
    cluster.model.config("watcher", {"logs": first.url})
    cluster.model.integrate(f"{APP}:logging", "watcher:logging")
    cluster.until(lambda: not_heard(cluster, first.services))
    assert {each["path"] for each in first.came()} == {PATH}
    labels = first.came()[0]["labels"]
    assert labels["juju_application"] == APP
    assert labels["juju_model"] == cluster.model.name

    # It moves elsewhere.
    cluster.model.config("watcher", {"logs": second.url})
    cluster.until(lambda: not_heard(cluster, second.services))
    rest(cluster)
    before = len(first.came())
    print_something(cluster)
    cluster.settle()
    assert len(first.came()) == before

    secrets = cluster.secret_values()
    assert not [
        each for each in (*first.came(), *second.came()) if secrets & {*each["line"].split()}
    ]
    assert not [s for s in secrets if s in str(first.came()) + str(second.came())]

    # It goes, and nothing is sent any more.
    cluster.model.remove_application("watcher")
    rest(cluster)
    after = len(second.came())
    print_something(cluster)
    cluster.settle()
    assert len(second.came()) == after
