# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Redis columns of the lab's status table."""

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
    """A fake topology probe; ``open`` lists the instances that are not closed yet."""

    open: list[Probe] = []

    def __init__(self, model: Model, app: str, access: wire.Access):
        self.access = access
        Probe.open.append(self)

    def query(self) -> tuple[dict[str, NodeView], int, list[str]]:
        return {"a/0": NodeView("a-0", RedisView("primary"))}, 1, []

    def close(self) -> None:
        Probe.open.remove(self)


@pytest.fixture(autouse=True)
def probe(monkeypatch: pytest.MonkeyPatch) -> type[Probe]:
    monkeypatch.setattr(Probe, "open", [])
    monkeypatch.setattr(columns.topology, "Probe", Probe)
    fake_pod_files(monkeypatch, "a-password")
    return Probe


def fake_pod_files(
    monkeypatch: pytest.MonkeyPatch, password: str, ca: str = "", returncode: int = 0
) -> None:
    """Fake the pods' cluster.json and CA file."""
    known = {"password": password, "caFile": "/ca.pem" if ca else ""}
    files = {"/etc/redis-k8s/cluster.json": json.dumps(known), "/ca.pem": ca}

    def read(_model: Model, _unit: str, _container: str, command: list[str]) -> SimpleNamespace:
        text = "" if returncode else files[command[1]]
        return SimpleNamespace(returncode=returncode, stdout=text)

    monkeypatch.setattr(Model, "exec", read)


def test_status_shows_roles_and_closes_probe(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setattr(Model, "status", lambda self: status("redis", "sentinel"))
    assert cli(["status"], columns=RedisColumns) == 0
    head, unit = capsys.readouterr().out.splitlines()[6:8]
    assert "Role" in head.split() and "primary" in unit.split()
    assert Probe.open == []


def test_plain_lab_status_shows_no_roles(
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


def test_application_without_cluster_file_gets_no_columns(monkeypatch: pytest.MonkeyPatch):
    fake_pod_files(monkeypatch, "", returncode=2)
    assert RedisColumns(Model("m")).of(status("redis", "sentinel")) == {}
    assert Probe.open == []


def test_probe_is_replaced_when_credentials_change(monkeypatch: pytest.MonkeyPatch):
    shown = RedisColumns(Model("m"))
    for _ in range(2):
        assert shown.of(status("redis", "sentinel"))["a/0"]["role"] == "primary"
    (first,) = Probe.open
    assert (first.access.redis_password, first.access.ca) == ("a-password", "")
    fake_pod_files(monkeypatch, "another", "-----BEGIN\nEND-----\n")
    shown.of(status("redis", "sentinel"))
    (second,) = Probe.open
    assert second.access.sentinel_password == "another"
    assert second.access.ca == "-----BEGIN\nEND-----\n"
