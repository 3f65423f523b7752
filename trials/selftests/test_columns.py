# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Redis adds to the lab's table of statuses."""

import json
from collections.abc import Mapping
from types import SimpleNamespace
from typing import Any

import pytest

from lab import Model
from lab.cli import main as cli
from trials import columns
from trials.clients import wire
from trials.clients.topology import NodeView, RedisView
from trials.columns import RedisColumns

ACTIVE = {"current": "active", "message": ""}
UNIT = {
    "workload": ACTIVE,
    "agent": {"current": "idle", "message": ""},
    "leader": True,
    "address": "10.1.0.11",
    "host": "a-0",
    "life": "alive",
    "version": "",
}


def status(*containers: str) -> dict[str, Any]:
    app = {
        "status": ACTIVE,
        "charm": "a",
        "scale": 1,
        "containers": list(containers),
        "units": {"a/0": UNIT},
    }
    return {"model": "m", "applications": {"a": app}, "relations": []}


class Probe:
    """Stands in for the probe of a running application; ``open`` has those not closed."""

    open: list["Probe"] = []

    def __init__(self, model: Model, app: str, access: wire.Access):
        self.access = access
        Probe.open.append(self)

    def look(self) -> tuple[dict[str, NodeView], int, list[str]]:
        return {"a/0": NodeView("a-0", RedisView("primary"))}, 1, []

    def close(self) -> None:
        Probe.open.remove(self)


@pytest.fixture(autouse=True)
def probe(monkeypatch: pytest.MonkeyPatch) -> type[Probe]:
    monkeypatch.setattr(Probe, "open", [])
    monkeypatch.setattr(columns.topology, "Probe", Probe)
    tell(monkeypatch, "a-password")
    return Probe


def tell(
    monkeypatch: pytest.MonkeyPatch, password: str, authorities: str = "", returncode: int = 0
) -> None:
    """Have the files in the pods say how to reach Redis."""
    known = {"password": password, "authorities": "/ca.pem" if authorities else ""}
    files = {"/etc/redis-k8s/cluster.json": json.dumps(known), "/ca.pem": authorities}

    def read(_model: Model, _unit: str, _container: str, command: list[str]) -> SimpleNamespace:
        text = "" if returncode else files[command[1]]
        return SimpleNamespace(returncode=returncode, stdout=text)

    monkeypatch.setattr(Model, "exec", read)


def test_the_roles_stand_in_the_table_and_the_probe_is_closed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setattr(Model, "status", lambda self: status("redis", "sentinel"))
    assert cli(["status"], columns=RedisColumns) == 0
    head, unit = capsys.readouterr().out.splitlines()[6:8]
    assert "Role" in head.split() and "primary" in unit.split()
    assert Probe.open == []


def test_the_lab_alone_shows_no_roles(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setattr(Model, "status", lambda self: status("redis", "sentinel"))
    assert cli(["status"]) == 0
    assert "Role" not in capsys.readouterr().out
    assert Probe.open == []


@pytest.mark.parametrize("containers", [("redis",), ("other",)])
def test_other_applications_are_not_probed(containers: tuple[str, ...]):
    found: Mapping[str, Any] = RedisColumns(Model("m")).of(status(*containers))
    assert found == {} and Probe.open == []


def test_application_without_its_files_gets_no_columns(monkeypatch: pytest.MonkeyPatch):
    tell(monkeypatch, "", returncode=2)
    assert RedisColumns(Model("m")).of(status("redis", "sentinel")) == {}
    assert Probe.open == []


def test_another_password_and_tls_are_followed(monkeypatch: pytest.MonkeyPatch):
    shown = RedisColumns(Model("m"))
    for _ in range(2):
        assert shown.of(status("redis", "sentinel"))["a/0"]["role"] == "primary"
    (first,) = Probe.open
    assert (first.access.redis_password, first.access.ca) == ("a-password", "")
    tell(monkeypatch, "another", "-----BEGIN\nEND-----\n")
    shown.of(status("redis", "sentinel"))
    (second,) = Probe.open
    assert second.access.sentinel_password == "another"
    assert second.access.ca == "-----BEGIN\nEND-----\n"
