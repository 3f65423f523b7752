# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""TLS is turned on, its certificates change, and it is turned off again, cut after every step.

The steps take turns in how their hook ends: all ways after each would take minutes.
"""

from __future__ import annotations

import pytest

from core.access import PLAIN, Material, ServedCertificate, digest
from tests.unit.support.cuts import again, cut_everywhere, every_cut, settled, some
from tests.unit.support.simulation import Application, Cut

_with_tls: list[Application] = []
"""An application that serves TLS and is at rest."""


def _name(host: str, number: int) -> str:
    """Return the name of a certificate."""
    return f"{host.replace('-', '')}x{number}"


def attach(app: Application, number: int, ca: str) -> None:
    """Give every unit a certificate of an authority."""
    for host, unit in app.units.items():
        unit.certificate = Material("cert", "key", ca, _name(host, number), 4e9, True)


def served(app: Application) -> set[ServedCertificate]:
    return {serves for (_, host), serves in app.cluster.serves.items() if host in app.planned}


def on(monkeypatch: pytest.MonkeyPatch) -> Application:
    """Return an application that serves TLS."""
    if not _with_tls:
        app = settled(monkeypatch, 3)
        attach(app, 1, "ca-1")
        app.wants_tls = True
        app.settle()
        app.taken.clear()
        _with_tls.append(app)
    return again(monkeypatch, _with_tls[0])


def all_serve(app: Application, number: int, ca: str) -> None:
    assert served(app) == {
        ServedCertificate(_name(host, number), digest(f"{ca}\n")) for host in app.planned
    }


@every_cut
def test_turning_on(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = settled(monkeypatch, 3)
        attach(app, 1, "ca-1")
        app.wants_tls = True
        return app

    cut_everywhere(
        monkeypatch, cut, prepare, check=lambda app: all_serve(app, 1, "ca-1"), numbers=some(cut)
    )


@every_cut
@pytest.mark.parametrize(
    "ca", [pytest.param("ca-1", marks=pytest.mark.long), "ca-2"], ids=["renewed", "new authority"]
)
def test_other_certificates(monkeypatch, cut: Cut, ca: str):
    def prepare() -> Application:
        app = on(monkeypatch)
        attach(app, 2, ca)
        return app

    cut_everywhere(
        monkeypatch, cut, prepare, check=lambda app: all_serve(app, 2, ca), numbers=some(cut)
    )


@every_cut
def test_turning_off(monkeypatch, cut: Cut):
    def prepare() -> Application:
        app = on(monkeypatch)
        app.wants_tls = False
        return app

    def check(app: Application) -> None:
        assert served(app) == {PLAIN}
        assert app.kept.certificates == {}, "keys stay in Juju"

    cut_everywhere(monkeypatch, cut, prepare, check=check, numbers=some(cut))
