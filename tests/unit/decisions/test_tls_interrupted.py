# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Enabling TLS, replacing certificates and disabling TLS, interrupted after every step.

Each step gets only one kind of interruption, since all combinations would take minutes.
"""

import functools
import pickle

import pytest

from core.values.access import PLAIN, ClientAuth, Material, ServedCertificate, digest
from decisions.security.tls_rollout import KillClients, RestartSentinel
from tests.unit.support.interruptions import Sweep, interrupt_each_step, load_snapshot, settled
from tests.unit.support.simulation import ClusterSimulation
from tests.unit.support.sweeps import sampled

pytestmark = pytest.mark.hooks

_tls_app: list[bytes] = []
"""Cached snapshot of a stable application that serves TLS."""


def _certificate_name(host: str, number: int) -> str:
    return f"{host.replace('-', '')}x{number}"


def attach_certificates(app: ClusterSimulation, number: int, ca: str) -> None:
    """Give every unit a certificate issued by ``ca``."""
    for host, unit in app.units.items():
        unit.certificate = Material("cert", "key", ca, _certificate_name(host, number), 4e9, True)


def served(app: ClusterSimulation) -> set[ServedCertificate]:
    return {serves for (_, host), serves in app.cluster.serves.items() if host in app.planned}


def enabling_tls(monkeypatch: pytest.MonkeyPatch) -> ClusterSimulation:
    app = settled(monkeypatch, 3)
    attach_certificates(app, 1, "ca-1")
    app.wants_tls = True
    return app


def with_tls(monkeypatch: pytest.MonkeyPatch) -> ClusterSimulation:
    if not _tls_app:
        app = enabling_tls(monkeypatch)
        app.settle()
        app.executed.clear()
        _tls_app.append(pickle.dumps(app))
    return load_snapshot(monkeypatch, _tls_app[0])


def assert_all_serve(app: ClusterSimulation, number: int, ca: str) -> None:
    assert served(app) == {
        ServedCertificate(_certificate_name(host, number), digest(f"{ca}\n"))
        for host in app.planned
    }


def test_enabling_tls_survives_interruption(monkeypatch, sweep: Sweep):
    prepare = functools.partial(enabling_tls, monkeypatch)
    sweep(prepare, check=lambda app: assert_all_serve(app, 1, "ca-1"), exhaustive=False)


@pytest.mark.parametrize(
    "ca", [pytest.param("ca-1", marks=pytest.mark.long), "ca-2"], ids=["renewed", "new CA"]
)
def test_certificate_replacement_survives_interruption(monkeypatch, sweep: Sweep, ca: str):
    def prepare() -> ClusterSimulation:
        app = with_tls(monkeypatch)
        attach_certificates(app, 2, ca)
        return app

    sweep(prepare, check=lambda app: assert_all_serve(app, 2, ca), exhaustive=False)


def test_disabling_tls_survives_interruption(monkeypatch, sweep: Sweep):
    def prepare() -> ClusterSimulation:
        app = with_tls(monkeypatch)
        app.wants_tls = False
        return app

    def check(app: ClusterSimulation) -> None:
        assert served(app) == {PLAIN}
        assert app.juju.saved_certificates == {}, "private keys remain in Juju"

    sweep(prepare, check=check, exhaustive=False)


# tls-auth-clients


def stages(app: ClusterSimulation) -> set[ClientAuth]:
    return {each.client_auth for each in served(app)}


def check_transition(
    monkeypatch: pytest.MonkeyPatch,
    before: ClusterSimulation,
    to: ClientAuth,
) -> None:
    snapshot = pickle.dumps(before)

    def prepare() -> ClusterSimulation:
        app = load_snapshot(monkeypatch, snapshot)
        app.wants_client_auth = to is ClientAuth.REQUIRES
        return app

    def check(app: ClusterSimulation) -> None:
        assert stages(app) == {to}
        assert app.cluster.handshake_errors == []

    interrupt_each_step(monkeypatch, prepare, check=check, exhaustive=False)


def with_client_auth(monkeypatch: pytest.MonkeyPatch) -> ClusterSimulation:
    app = with_tls(monkeypatch)
    app.wants_client_auth = True
    app.settle()
    app.executed.clear()
    return app


@pytest.mark.long
def test_enabling_client_auth_survives_interruption(monkeypatch):
    check_transition(monkeypatch, with_tls(monkeypatch), ClientAuth.REQUIRES)


@pytest.mark.long
def test_disabling_client_auth_survives_interruption(monkeypatch):
    check_transition(monkeypatch, with_client_auth(monkeypatch), ClientAuth.OFF)


def test_toggling_client_auth_rejects_no_unit(monkeypatch):
    app = with_client_auth(monkeypatch)
    assert stages(app) == {ClientAuth.REQUIRES}
    app.wants_client_auth = False
    app.settle()
    assert stages(app) == {ClientAuth.OFF}
    assert app.cluster.handshake_errors == []


def test_client_auth_toggles_together_with_tls(monkeypatch):
    app = settled(monkeypatch, 3)
    attach_certificates(app, 1, "ca-1")
    for is_on, stage in ((True, ClientAuth.REQUIRES), (False, ClientAuth.OFF)):
        app.wants_tls = app.wants_client_auth = is_on
        app.executed.clear()
        app.settle()
        assert stages(app) == {stage}
        assert sum(isinstance(step, RestartSentinel) for step in app.executed) == 3
    assert app.cluster.handshake_errors == []


@pytest.mark.long
def test_enabling_tls_with_client_auth_survives_interruption(monkeypatch):
    check_transition(monkeypatch, enabling_tls(monkeypatch), ClientAuth.REQUIRES)


@pytest.mark.parametrize("hooks", sampled(range(1, 12), {4, 8}))
def test_client_auth_enabled_halfway_through_tls_rejects_no_unit(monkeypatch, hooks: int):
    app = enabling_tls(monkeypatch)
    for host in (app.planned[::-1] * 4)[:hooks]:
        app.reconcile(host)
    app.wants_client_auth = True
    app.settle()
    assert stages(app) == {ClientAuth.REQUIRES}
    assert app.cluster.handshake_errors == []


def with_redis_switched(monkeypatch: pytest.MonkeyPatch) -> ClusterSimulation:
    """Turn on TLS and client certificates, up to the hook in which the last Redis switches."""
    app = enabling_tls(monkeypatch)
    app.wants_client_auth = True
    for host in app.planned * 3:
        app.reconcile(host)
        if all(app.cluster.serves["redis", each].cert for each in app.planned):
            return app
    raise AssertionError("Redis does not switch")


@pytest.mark.parametrize("stalled", range(3))
def test_unit_without_hooks_does_not_keep_other_sentinels_from_tls(monkeypatch, stalled: int):
    app = with_redis_switched(monkeypatch)
    for host in set(app.planned) - {app.planned[stalled]}:
        app.reconcile(host)
        assert app.cluster.serves["sentinel", host].cert


def test_unit_added_halfway_does_not_suspend_client_auth(monkeypatch):
    app = with_redis_switched(monkeypatch)
    app.add_units(["redis-k8s-3"])
    for host in app.planned[:3]:
        app.reconcile(host)
        assert app.cluster.serves["redis", host].requires_client_cert


def test_plain_connections_are_closed_if_disabling_tls_is_taken_back(monkeypatch):
    app = with_tls(monkeypatch)
    app.wants_tls = False
    app.run_round()
    assert PLAIN in served(app)
    app.wants_tls = True
    app.settle()
    assert KillClients() in app.executed


def test_ca_rotation_keeps_client_auth_required(monkeypatch):
    app = with_client_auth(monkeypatch)
    attach_certificates(app, 2, "ca-2")
    app.settle()

    assert all(each.cert.endswith("x2") for each in served(app))
    assert {step.serve.client_auth for step in app.executed if hasattr(step, "serve")} == {
        ClientAuth.REQUIRES
    }
    assert app.cluster.handshake_errors == []
