# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Enabling and disabling tls-auth-clients, interrupted after every step."""

from __future__ import annotations

import pytest

from core.access import ClientAuth
from tests.unit.decisions.test_tls_cuts import attach, on, served
from tests.unit.support.cuts import again, cut_everywhere, every_cut, settled, some
from tests.unit.support.simulation import Application, Cut


def stages(app: Application) -> set[ClientAuth]:
    return {each.client_auth for each in served(app)}


def check_transition(monkeypatch: pytest.MonkeyPatch, cut: Cut, before: Application, to: ClientAuth) -> None:
    def prepare() -> Application:
        app = again(monkeypatch, before)
        app.wants_client_auth = to is ClientAuth.REQUIRES
        return app

    def check(app: Application) -> None:
        assert stages(app) == {to}
        assert app.cluster.distrusted == []

    cut_everywhere(monkeypatch, cut, prepare, check=check, numbers=some(cut))


def with_client_auth(monkeypatch: pytest.MonkeyPatch) -> Application:
    app = on(monkeypatch)
    app.wants_client_auth = True
    app.settle()
    app.taken.clear()
    return app


@pytest.mark.long
@every_cut
def test_enabling_client_auth_survives_interruption(monkeypatch, cut: Cut):
    check_transition(monkeypatch, cut, on(monkeypatch), ClientAuth.REQUIRES)


@pytest.mark.long
@every_cut
def test_disabling_client_auth_survives_interruption(monkeypatch, cut: Cut):
    check_transition(monkeypatch, cut, with_client_auth(monkeypatch), ClientAuth.OFF)


def test_toggling_client_auth_rejects_no_unit(monkeypatch):
    app = with_client_auth(monkeypatch)
    assert stages(app) == {ClientAuth.REQUIRES}
    app.wants_client_auth = False
    app.settle()
    assert stages(app) == {ClientAuth.OFF}
    assert app.cluster.distrusted == []


def test_client_auth_toggles_together_with_tls(monkeypatch):
    app = settled(monkeypatch, 3)
    attach(app, 1, "ca-1")
    for is_on, stage in ((True, ClientAuth.REQUIRES), (False, ClientAuth.OFF)):
        app.wants_tls = app.wants_client_auth = is_on
        app.settle()
        assert stages(app) == {stage}
    assert app.cluster.distrusted == []


def test_ca_rotation_keeps_client_auth_required(monkeypatch):
    app = with_client_auth(monkeypatch)
    attach(app, 2, "ca-2")
    app.settle()

    assert all(each.cert.endswith("x2") for each in served(app))
    assert {step.serve.client_auth for step in app.taken if hasattr(step, "serve")} == {
        ClientAuth.REQUIRES
    }
    assert app.cluster.distrusted == []
