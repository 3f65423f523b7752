# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm on the charmed-redis image, which defines its own Pebble services."""

import json
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from lab import LabError, Model
from lab.waiting import wait_until
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PORTS, ROOT, Cluster

pytestmark = pytest.mark.extended


UNITS = 2
INTERVAL_S = 0.05
PROBER = r"""
import json, selectors, socket, sys, time
places, every_s = json.loads(sys.stdin.readline())
ended = selectors.DefaultSelector()
ended.register(sys.stdin, selectors.EVENT_READ)
rounds, answers = 0, {}
def ask(host, port):
    try:
        with socket.create_connection((host, port), 1) as client:
            client.settimeout(1)
            client.sendall(b"PING\r\n")
            return client.recv(64).decode(errors="replace").split(" ")[0].strip()
    except OSError:
        return ""
while not ended.select(every_s):
    rounds += 1
    for host, port in places:
        if reply := ask(host, port):
            seen = answers.setdefault(f"{host}:{port} {reply}", 0)
            answers[f"{host}:{port} {reply}"] = seen + 1
print(json.dumps([rounds, answers]))
"""
"""Sends unauthenticated PINGs to each address until stdin closes, and counts the replies."""


class Probers:
    """Processes that continuously probe the ports, from outside and from inside each pod."""

    def __init__(self, model: Model):
        self._model = model
        self._processes: dict[str, subprocess.Popen[str]] = {}

    def start(self, name: str, addresses: Sequence[tuple[str, int]], **where: Any) -> None:
        process = self._model.spawn(
            [sys.executable, "-c", PROBER],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            **where,
        )
        assert process.stdin
        process.stdin.write(json.dumps([addresses, INTERVAL_S]) + "\n")
        process.stdin.flush()
        self._processes[name] = process

    def enter_pods(self) -> None:
        """Start a prober in each running pod that has none yet."""
        for unit, shown in self._model.status()["applications"][APP]["units"].items():
            if shown["address"] and unit not in self._processes:
                addresses = [
                    (host, port) for host in ("127.0.0.1", "::1") for port in PORTS.values()
                ]
                self.start(unit, addresses, beside=unit)

    def stop(self) -> dict[str, tuple[int, dict[str, int]]]:
        """Stop the probers; return each one's number of rounds and its reply counts."""
        found = {}
        for name, process in self._processes.items():
            out, _ = process.communicate(timeout=30)
            found[name] = tuple(json.loads(out))
        return found


@pytest.fixture
def model(tmp_path: Path) -> Iterator[Model]:
    with Cluster("image", tmp_path) as cluster:
        yield cluster.model


def is_active(model: Model) -> bool:
    units = model.status()["applications"][APP]["units"].values()
    return all(unit["workload"]["current"] == "active" for unit in units)


def test_ports_require_password_throughout_deployment(model: Model):
    """The image's own Redis service has no password, so it must never start."""
    model.start()
    probers = Probers(model)
    names = [f"{APP}-{n}.{APP}-endpoints.{model.name}.svc.cluster.local" for n in range(UNITS)]
    probers.start("outside", [(name, port) for name in names for port in PORTS.values()])
    model.deploy(ROOT, app=APP, units=UNITS, resources={"redis-image": "charmed-redis"})

    def probe_and_check_active() -> bool:
        probers.enter_pods()
        return is_active(model)

    wait_until(probe_and_check_active, "all units are active", LIMIT_S, interval_s=INTERVAL_S)
    found = probers.stop()
    assert found.keys() == {"outside", *(f"{APP}/{n}" for n in range(UNITS))}
    answers = {f"{prober} {text}" for prober, (_, replies) in found.items() for text in replies}
    assert [text for text in answers if not text.endswith(" -NOAUTH")] == []
    assert is_active(model), model.status()
    for prober, (rounds, replies) in found.items():
        ports = {int(address.split(" ")[0].rpartition(":")[2]) for address in replies}
        assert ports == set(PORTS.values()), f"{prober} did not get a reply from every port"
        assert rounds > 20, prober


@pytest.mark.long
def test_image_services_never_start(model: Model):
    model.deploy(ROOT, app=APP, units=1, resources={"redis-image": "charmed-redis"})
    model.wait(lambda _: is_active(model), LIMIT_S, "an active unit")
    lines: dict[str, list[str]] = {}
    for container in PORTS:
        result = model.exec(f"{APP}/0", container, ["/charm/bin/pebble", "services"])
        lines[container] = [" ".join(line.split()[:3]) for line in result.stdout.splitlines()]
    # Services of the image that the charm does not override are present but inactive.
    assert {"redis disabled inactive", "redis_exporter disabled inactive"} <= {*lines["sentinel"]}
    assert {"redis enabled active", "redis_exporter enabled active"} <= {*lines["redis"]}
    with pytest.raises(LabError, match="no process"):
        model.pids(f"{APP}/0", "sentinel", "redis-server *:6379")
