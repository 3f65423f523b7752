# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Enabling TLS, replacing certificates and disabling TLS, interrupted after every step.

Each step gets only one kind of interruption, since all combinations would take minutes.
"""

from __future__ import annotations

import pytest

from core.access import PLAIN, Material, ServedCertificate, digest
from tests.unit.support.cuts import again, cut_everywhere, every_cut, settled, some
from tests.unit.support.simulation import Application, Cut

_with_tls: list[Application] = []
"""Cache of a stable application that serves TLS."""


def _certificate_name(host: str, number: int) -> str:
    return f"{host.replace('-', '')}x{number}"


def attach(app: Application, number: int, ca: str) -> None:
    """Give every unit a certificate issued by ``ca``."""
    for host, unit in app.units.items():
        unit.certificate = Material("cert", "key", ca, _certificate_name(host, number), 4e9, True)


def served(app: Application) -> set[ServedCertificate]:
    return {serves for (_, host), serves in app.cluster.serves.items() if host in app.planned}


def on(monkeypatch: pytest.MonkeyPatch) -> Application:
    if not _with_tls:
        app = settled(monkeypatch, 3)
        attach(app, 1, "ca-1")
        app.wants_tls = True
        app.settle()
        app.taken.clear()
        _with_tls.append(app)
    return again(monkeypatch, _with_tls[0])


def assert_all_serve(app: Application, number: int, ca: str) -> None:
    assert served(app) == {
        ServedCertificate(_certificate_name(host, number), digest(f"{ca}\n")) for host in app.planned
    }


@every_cut
def test_enabling_tls_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        attach(app, 1, "ca-1")
        app.wants_tls = True
        return app

    cut_everywhere(
        monkeypatch, cut, prepare, check=lambda app: assert_all_serve(app, 1, "ca-1"), numbers=some(cut)
    )


@every_cut
@pytest.mark.parametrize(
    "ca", [pytest.param("ca-1", marks=pytest.mark.long), "ca-2"], ids=["renewed", "new authority"]
)
def test_certificate_replacement_survives_interruption(monkeypatch, cut: Cut, ca: str):
    def prepare() -> Application:
        app = on(monkeypatch)
        attach(app, 2, ca)
        return app

    cut_everywhere(
        monkeypatch, cut, prepare, check=lambda app: assert_all_serve(app, 2, ca), numbers=some(cut)
    )


@every_cut
def test_disabling_tls_survives_interruption(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = on(monkeypatch)
        app.wants_tls = False
        return app

    def check(app: Application) -> None:
        assert served(app) == {PLAIN}
        assert app.kept.certificates == {}, "keys stay in Juju"

    cut_everywhere(monkeypatch, cut, prepare, check=check, numbers=some(cut))
