# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Multi-step plans, interrupted after each step in each way that a hook can end.

To save time, the longest plans try only one kind of interruption per step.
"""

from __future__ import annotations

import pytest

from core import acl
from core.steps import AllowEmptyPrimary, ResetSentinel
from core.triggers import Departure, Stop, Switchover
from decisions import password_rotation
from tests.unit.support.cuts import cut_everywhere, every_cut, kinds, settled, some
from tests.unit.support.simulation import Application, Cut


@every_cut
@pytest.mark.parametrize("size", [1, 3])
def test_bootstrap_survives_interruption(monkeypatch, cut: Cut, size: int):
    def prepare() -> Application:
        return Application(monkeypatch, size)

    app = cut_everywhere(monkeypatch, cut, prepare)
    assert kinds(app)[:2] == ["CreateCredentials", "SetAppData"]
    assert len([s for s in app.taken if isinstance(s, AllowEmptyPrimary)]) == 1
    assert app.kept.initialised


@every_cut
def test_replica_pod_restart_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        app.kill_pod(app.cluster.replicas[0])
        return app

    app = cut_everywhere(monkeypatch, cut, prepare)
    assert "StartService" in kinds(app)
    assert "WriteSentinelConf" not in kinds(app)


@every_cut
def test_primary_pod_restart_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        app.kill_pod(app.cluster.primary)
        return app

    cut_everywhere(monkeypatch, cut, prepare)


@every_cut
def test_restart_of_all_pods_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        for host in app.planned:
            app.kill_pod(host)
        return app

    cut_everywhere(monkeypatch, cut, prepare)


@every_cut
@pytest.mark.parametrize(
    ("before", "after"),
    [
        (1, 3),
        pytest.param(1, 2, marks=pytest.mark.long),
        pytest.param(3, 5, marks=pytest.mark.long),
    ],
)
def test_scale_up_rejects_no_writes(monkeypatch, cut: Cut, before: int, after: int):
    def prepare() -> Application:
        return settled(monkeypatch, before)

    def play(app: Application) -> None:
        app.grow(f"redis-k8s-{number}" for number in range(before, after))

    app = cut_everywhere(monkeypatch, cut, prepare, play)
    assert app.writer and app.writer.refused == []


@every_cut
def test_replica_removal_resets_each_sentinel(monkeypatch, cut: Cut):
    def prepare() -> Application:
        return settled(monkeypatch, 4)

    def play(app: Application) -> None:
        app.begin_removal(app.cluster.replicas[-1])
        app.leave(app.leaving[0], tells="late")

    app = cut_everywhere(monkeypatch, cut, prepare, play)
    assert [s.host for s in app.taken if isinstance(s, ResetSentinel)] == app.planned


@every_cut
@pytest.mark.parametrize("tells", ["early", pytest.param("late", marks=pytest.mark.long), "never"])
@pytest.mark.parametrize(
    "leads", [True, pytest.param(False, marks=pytest.mark.long)], ids=["and leader", "not leader"]
)
def test_departing_primary_hands_over(monkeypatch, cut: Cut, tells: str, leads: bool):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        app.leader = app.cluster.primary if leads else app.cluster.replicas[0]
        return app

    def play(app: Application) -> None:
        app.begin_removal(app.cluster.primary)
        app.leave(app.leaving[0], tells)

    app = cut_everywhere(monkeypatch, cut, prepare, play)
    assert "Handover" in kinds(app)
    assert "ForceFailover" not in kinds(app)


@every_cut
@pytest.mark.parametrize(
    ("before", "stay", "tells"),
    [
        (5, [1, 3], "early"),
        pytest.param(5, [1, 3], "late", marks=pytest.mark.long),
        pytest.param(5, [1, 3], "never", marks=pytest.mark.long),
        pytest.param(5, [3, 4], "never", marks=pytest.mark.long),
        (3, [2], "late"),
        (2, [1], "never"),
    ],
)
def test_scale_down_survives_removal_of_primary_and_leader(
    monkeypatch, cut: Cut, before: int, stay: list[int], tells: str
):
    def prepare() -> Application:
        return settled(monkeypatch, before)

    def play(app: Application) -> None:
        app.begin_removal(*(h for n, h in enumerate(list(app.planned)) if n not in stay))
        for host in list(app.leaving):
            app.leave(host, tells)

    app = cut_everywhere(monkeypatch, cut, prepare, play, numbers=some(cut))
    assert len(app.planned) == len(stay)


@every_cut
@pytest.mark.parametrize("size", [2, 3, 5])
def test_last_remaining_unit_forces_failover(monkeypatch, cut: Cut, size: int):
    def prepare() -> Application:
        app = settled(monkeypatch, size)
        for host in list(app.planned)[:-1]:
            app.gone(host)
        return app

    app = cut_everywhere(monkeypatch, cut, prepare)
    assert "ForceFailover" in kinds(app)


@every_cut
def test_switchover_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        return settled(monkeypatch, 3)

    def play(app: Application) -> None:
        # Juju does not retry a failed action.
        app.turn(app.leader, Switchover(app.planned[2]))

    app = cut_everywhere(monkeypatch, cut, prepare, play)
    assert app.cluster.primary == app.planned[2]


@every_cut
def test_password_rotation_rejects_no_writes(monkeypatch, cut: Cut):
    new = {name: f"new-{name}" for name in acl.NAMES}

    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        assert app.kept.secret
        app.kept.secret = password_rotation.begin(app.kept.secret, new).credentials
        return app

    def check(app: Application) -> None:
        assert app.kept.secret and app.kept.secret.passwords == new
        for host, unit in app.units.items():
            for kind, node in unit.logins.items():
                assert node.logins() == password_rotation.expected(app.kept.secret, kind), host

    app = cut_everywhere(monkeypatch, cut, prepare, check=check, numbers=some(cut))
    assert app.writer and app.writer.refused == []
    assert [type(step) for step in app.taken].count(password_rotation.ChangeSecret) == 2


def test_scale_to_zero_and_back_keeps_data(monkeypatch):
    app = settled(monkeypatch, 3)
    assert app.writer
    app.cluster.hooks.clear()
    hosts = list(app.planned)
    keys = app.cluster.keys(app.cluster.primary)
    app.begin_removal(*hosts)
    for host in hosts:
        app.turn(host, Departure(host))
        app.turn(host, Stop())
    assert not any(node.running for node in app.cluster.redises.values())
    app.leaving = []
    app.planned = hosts
    app.cluster.hosts = tuple(hosts)
    for host in hosts:
        app.kill_pod(host)
    app.settle()
    assert app.cluster.keys(app.cluster.primary) == keys
