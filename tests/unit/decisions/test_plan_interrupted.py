# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Multi-step plans, interrupted after each step in each way that a hook can end.

To save time, the longest plans try only one kind of interruption per step.
"""

import pytest

from core.acl_policy import acl
from core.steps import AllowEmptyPrimary, ResetSentinel
from core.triggers import Departure, Stop, Switchover
from decisions.security import password_rotation
from tests.unit.support.interruptions import Sweep, settled, step_types
from tests.unit.support.plans import of_kind
from tests.unit.support.simulation import ClusterSimulation

pytestmark = pytest.mark.hooks


@pytest.mark.parametrize("size", [1, 3])
def test_bootstrap_survives_interruption(monkeypatch, sweep: Sweep, size: int):
    app = sweep(lambda: ClusterSimulation(monkeypatch, size))
    assert step_types(app)[:2] == ["CreateCredentials", "SetAppData"]
    assert len(of_kind(app.executed, AllowEmptyPrimary)) == 1
    assert app.juju.app_data["initialised"] == "true"


def recreated(monkeypatch: pytest.MonkeyPatch, pods: str) -> ClusterSimulation:
    app = settled(monkeypatch, 3)
    one = {"primary": [app.cluster.primary], "replica": app.cluster.replicas[:1]}
    for host in app.planned if pods == "all" else one[pods]:
        app.recreate_pod(host)
    return app


def test_replica_pod_restart_survives_interruption(monkeypatch, sweep: Sweep):
    app = sweep(lambda: recreated(monkeypatch, "replica"))
    assert "StartService" in step_types(app)
    assert "WriteSentinelConf" not in step_types(app)


@pytest.mark.parametrize("pods", ["primary", "all"])
def test_restart_of_primary_pod_survives_interruption(monkeypatch, sweep: Sweep, pods: str):
    sweep(lambda: recreated(monkeypatch, pods))


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (1, 3),
        pytest.param(1, 2, marks=pytest.mark.long),
        pytest.param(3, 5, marks=pytest.mark.long),
    ],
)
def test_scale_up_rejects_no_writes(monkeypatch, sweep: Sweep, before: int, after: int):
    def play(app: ClusterSimulation) -> None:
        app.add_units(f"redis-k8s-{number}" for number in range(before, after))

    app = sweep(lambda: settled(monkeypatch, before), play)
    assert app.writer and app.writer.refused == []


def test_replica_removal_resets_each_sentinel(monkeypatch, sweep: Sweep):
    def play(app: ClusterSimulation) -> None:
        app.begin_removal(app.cluster.replicas[-1])
        app.remove_unit(app.leaving[0], peers_notified="late")

    app = sweep(lambda: settled(monkeypatch, 4), play)
    assert [s.host for s in app.executed if isinstance(s, ResetSentinel)] == app.planned


@pytest.mark.parametrize(
    "peers_notified", ["early", pytest.param("late", marks=pytest.mark.long), "never"]
)
@pytest.mark.parametrize(
    "is_leader",
    [True, pytest.param(False, marks=pytest.mark.long)],
    ids=["and leader", "not leader"],
)
def test_departing_primary_hands_over(
    monkeypatch, sweep: Sweep, peers_notified: str, is_leader: bool
):
    def prepare() -> ClusterSimulation:
        app = settled(monkeypatch, 3)
        app.leader = app.cluster.primary if is_leader else app.cluster.replicas[0]
        return app

    def play(app: ClusterSimulation) -> None:
        app.begin_removal(app.cluster.primary)
        app.remove_unit(app.leaving[0], peers_notified)

    app = sweep(prepare, play)
    assert "Handover" in step_types(app)
    assert "SentinelFailover" not in step_types(app)


@pytest.mark.parametrize(
    ("before", "stay", "peers_notified"),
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
    monkeypatch, sweep: Sweep, before: int, stay: list[int], peers_notified: str
):
    def play(app: ClusterSimulation) -> None:
        app.begin_removal(*(h for n, h in enumerate(list(app.planned)) if n not in stay))
        for host in list(app.leaving):
            app.remove_unit(host, peers_notified)

    app = sweep(lambda: settled(monkeypatch, before), play, exhaustive=False)
    assert len(app.planned) == len(stay)


@pytest.mark.parametrize("size", [2, 3, 5])
def test_last_remaining_unit_forces_failover(monkeypatch, sweep: Sweep, size: int):
    def prepare() -> ClusterSimulation:
        app = settled(monkeypatch, size)
        for host in list(app.planned)[:-1]:
            app.delete_unit(host)
        return app

    app = sweep(prepare)
    assert "SentinelFailover" in step_types(app)


def test_switchover_survives_interruption(monkeypatch, sweep: Sweep):
    def play(app: ClusterSimulation) -> None:
        # Juju does not retry a failed action.
        app.reconcile(app.leader, Switchover(app.planned[2]))

    app = sweep(lambda: settled(monkeypatch, 3), play)
    assert app.cluster.primary == app.planned[2]


def test_password_rotation_rejects_no_writes(monkeypatch, sweep: Sweep):
    new = {name: f"new-{name}" for name in acl.NAMES}

    def prepare() -> ClusterSimulation:
        app = settled(monkeypatch, 3)
        assert app.juju.secret
        app.juju.secret = password_rotation.begin(app.juju.secret, new).credentials
        return app

    def check(app: ClusterSimulation) -> None:
        assert app.juju.secret and app.juju.secret.passwords == new
        for host, unit in app.units.items():
            for kind, node in unit.nodes.items():
                assert node.logins() == password_rotation.expected(app.juju.secret, kind), host

    app = sweep(prepare, check=check, exhaustive=False)
    assert app.writer and app.writer.refused == []
    assert [type(step) for step in app.executed].count(password_rotation.ChangeSecret) == 2


def test_scale_to_zero_and_back_keeps_data(monkeypatch):
    app = settled(monkeypatch, 3)
    assert app.writer
    app.cluster.tick_callbacks.clear()
    hosts = list(app.planned)
    keys = app.cluster.keys(app.cluster.primary)
    app.begin_removal(*hosts)
    for host in hosts:
        app.reconcile(host, Departure(host))
        app.reconcile(host, Stop())
    assert not any(node.running for node in app.cluster.redises.values())
    app.leaving = []
    app.planned = hosts
    app.cluster.hosts = tuple(hosts)
    for host in hosts:
        app.recreate_pod(host)
    app.settle()
    assert app.cluster.keys(app.cluster.primary) == keys
