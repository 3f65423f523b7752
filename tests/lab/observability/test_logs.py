# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Log forwarding and charm tracing on a real cluster."""

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.observability.helpers import receiver, victoria
from trials.ca import CertificateAuthority, IssuedCertificate

HERE = Path(__file__).parent
CLIENT_ADDRESS = "10.1.0.2"
"""The address of the client network namespace in every lab model."""
PATH = "/loki/api/v1/push"
UNITS = 3


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with Cluster("logs", tmp_path_factory.mktemp("logs")) as cluster:
        cluster.form(UNITS)
        cluster.model.deploy(HERE / "watcher-charm", app="watcher")
        yield cluster


class Receiver:
    """A running fake server for logs and traces."""

    def __init__(
        self, cluster: Cluster, folder: Path, port: int, issued: IssuedCertificate | None = None
    ):
        self.address = f"{'https' if issued else 'http'}://{CLIENT_ADDRESS}:{port}"
        self.url = f"{self.address}{PATH}"
        self._output = folder / f"received-{port}"
        files = issued.write(folder / str(port)) if issued else {}
        with self._output.open("w") as file:
            argv = [sys.executable, receiver.__file__, CLIENT_ADDRESS, str(port)]
            argv += [files[name] for name in ("cert-file", "key-file") if files]
            self._process = cluster.model.spawn(argv, stdout=file, stderr=subprocess.STDOUT)

    def received(self) -> list[dict[str, Any]]:
        """Return the records so far, each with ``path``, ``labels``, and ``line`` or ``span``."""
        whole, _, _ = self._output.read_text().rpartition("\n")
        return [json.loads(each) for each in whole.splitlines()]

    def services(self) -> set[tuple[str, str]]:
        """Return the (unit, Pebble service) pairs that have sent log lines."""
        labels = [each["labels"] for each in self.received()]
        return {(each["juju_unit"], each["pebble_service"]) for each in labels}

    def spans(self) -> set[tuple[str, str]]:
        """Return the (unit, span name) pairs received so far."""
        return {(each["labels"]["juju_unit"], each["span"]["name"]) for each in self.received()}

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()


@pytest.fixture
def receive(cluster: Cluster, tmp_path: Path) -> Iterator[Callable[..., Receiver]]:
    created: list[Receiver] = []

    def start(port: int, issued: IssuedCertificate | None = None) -> Receiver:
        created.append(Receiver(cluster, tmp_path, port, issued))
        return created[-1]

    yield start
    for each in created:
        each.stop()


def emit_log_lines(cluster: Cluster) -> None:
    """Make each Redis and Sentinel write a log line."""
    for unit in cluster.units():
        cluster.ask(unit, "redis", "BGREWRITEAOF")
        cluster.ask(unit, "sentinel", f"SENTINEL SET {APP} failover-timeout 60000")


def logs_missing(cluster: Cluster, services: Callable[[], set[tuple[str, str]]]) -> list[str]:
    """Trigger log lines, and return a problem for each server whose logs have not arrived."""
    emit_log_lines(cluster)
    wanted = {(unit, kind) for unit in cluster.units() for kind in ("redis", "sentinel")}
    return [f"no logs from {kind} of {unit}" for unit, kind in sorted(wanted - services())]


def wait_for_log_flush(cluster: Cluster) -> None:
    """Wait until the units are idle and Pebble, which flushes every second, has sent its logs."""
    cluster.settle()
    cluster.model.wait_idle(hold_s=2.0)


@pytest.mark.long
def test_hooks_are_traced_without_secrets(cluster: Cluster, receive: Callable[..., Receiver]):
    ca = CertificateAuthority("tracing CA")
    traces = receive(4318, ca.issue(CLIENT_ADDRESS))
    cluster.model.config("watcher", {"traces": traces.address, "authority": ca.pem})
    cluster.model.integrate(f"{APP}:receive-ca-cert", "watcher:receive-ca-cert")
    cluster.model.integrate(f"{APP}:charm-tracing", "watcher:charm-tracing")
    cluster.settle()
    cluster.model.wait_idle(hold_s=0.3)
    # A rotation runs many steps, and handles passwords that must not appear in spans.
    cluster.model.run(cluster.leader(), "rotate-passwords", {"user": "operator"})
    wanted = {
        (unit, name)
        for unit in cluster.units()
        for name in ("ops.main", "look", "plan", "apply", "SetUsers")
    }
    cluster.until(lambda: [f"no {name} of {unit}" for unit, name in wanted - traces.spans()])
    assert {each["path"] for each in traces.received()} == {"/v1/traces"}
    cluster.settle()
    received = json.dumps(traces.received())
    assert not [secret for secret in cluster.secret_values() if secret in received]

    # Hooks send no more spans after the relation is removed.
    cluster.model.remove_relation(f"{APP}:charm-tracing", "watcher:charm-tracing")
    cluster.settle()
    cluster.model.wait_idle(hold_s=0.3)
    after = len(traces.received())
    cluster.model.config(APP, {"timeout": 600})
    cluster.settle()
    cluster.model.wait_idle(hold_s=0.3)
    assert len(traces.received()) == after


@pytest.mark.long
@pytest.mark.very_long
def test_forwarded_logs_are_labelled_by_unit_and_service(cluster: Cluster, tmp_path: Path):
    with victoria.running(tmp_path, cluster.model.spawn, CLIENT_ADDRESS) as found:

        def services() -> set[tuple[str, str]]:
            by = "juju_unit, pebble_service"
            rows = found.query(f'juju_application:="{APP}" | stats by ({by}) count() lines')
            return {(row["juju_unit"], row["pebble_service"]) for row in rows}

        cluster.model.config("watcher", {"logs": found.push_url})
        cluster.model.integrate(f"{APP}:logging", "watcher:logging")
        cluster.until(lambda: logs_missing(cluster, services))
        # A rotation sends old and new passwords to every node; none may be logged.
        secrets = cluster.secret_values()
        changed = cluster.model.run(cluster.leader(), "rotate-passwords", {"user": "replication"})
        assert changed.status == "completed", changed
        wait_for_log_flush(cluster)
        secrets |= cluster.secret_values()
        lines = found.query("*")
        assert [line for line in lines if "Background append only file" in line["_msg"]]
        assert not [line for line in lines if any(each in str(line) for each in secrets)]
        cluster.model.remove_relation(f"{APP}:logging", "watcher:logging")
        wait_for_log_flush(cluster)


@pytest.mark.long
def test_all_output_is_forwarded_without_secrets(
    cluster: Cluster, receive: Callable[..., Receiver]
):
    first, second = receive(3100), receive(3101)
    cluster.model.config("watcher", {"logs": first.url})
    cluster.model.integrate(f"{APP}:logging", "watcher:logging")
    cluster.until(lambda: logs_missing(cluster, first.services))
    assert {each["path"] for each in first.received()} == {PATH}
    labels = first.received()[0]["labels"]
    assert labels["juju_application"] == APP
    assert labels["juju_model"] == cluster.model.name

    # Forwarding follows a change of the endpoint.
    cluster.model.config("watcher", {"logs": second.url})
    cluster.until(lambda: logs_missing(cluster, second.services))
    wait_for_log_flush(cluster)
    before = len(first.received())
    emit_log_lines(cluster)
    cluster.settle()
    assert len(first.received()) == before

    secrets = cluster.secret_values()
    assert not [
        each
        for each in (*first.received(), *second.received())
        if secrets & {*each["line"].split()}
    ]
    assert not [s for s in secrets if s in str(first.received()) + str(second.received())]

    # Forwarding stops when the logging application is removed.
    cluster.model.remove_application("watcher")
    wait_for_log_flush(cluster)
    after = len(second.received())
    emit_log_lines(cluster)
    cluster.settle()
    assert len(second.received()) == after
