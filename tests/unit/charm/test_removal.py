# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whole hooks with the answers that Juju 3.6 gives while an application is removed."""

from pathlib import Path
from typing import Any

import ops
import pytest
from ops import testing

import constants as c
from core.state import ClusterState
from core.values.access import TlsView
from decisions.clients import exposure_gate
from tests.unit.support.juju import APP, Juju, host
from trials.ca import CertificateAuthority

PROVIDER = testing.Relation(c.CERTIFICATES_RELATION, id=9, remote_app_name="ca")
NO_RESOURCE = f'ERROR could not download resource: application "{APP}" dying or dead\n'
NO_SECRET = f'ERROR cannot reserve secret for owner "unit-{APP}-0" which is not alive\n'


def refuse(monkeypatch: pytest.MonkeyPatch, kind: type, method: str, error: str) -> list[object]:
    """Make a method of ops fail, and return the list of its calls."""
    calls: list[object] = []

    def fail(*args: Any, **_: Any) -> None:
        calls.append(args)
        raise ops.ModelError(error)

    monkeypatch.setattr(kind, method, fail)
    return calls


@pytest.mark.parametrize("number", [0, 1], ids=["primary", "replica"])
def test_unit_with_tls_stops_at_once_when_all_leave(
    juju: Juju, monkeypatch: pytest.MonkeyPatch, number: int
):
    juju.config, juju.dying = {"enable-tls": True}, {0, 1, 2}
    calls = refuse(monkeypatch, ops.model.Resources, "fetch", NO_RESOURCE)
    began_s = juju.cluster.monotonic()
    juju.run(number, lambda on, state: on.storage_detaching(*state.storages))
    juju.depart_and_stop(number)
    assert calls
    assert c.REDIS not in juju.services(number, c.REDIS)
    assert juju.cluster.monotonic() - began_s < c.HOOK_BUDGET_S


def test_staying_unit_waits_for_unreadable_files(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    juju.config = {"enable-tls": True}
    refuse(monkeypatch, ops.model.Resources, "fetch", NO_RESOURCE)
    after = juju.update_status(1)
    assert after.unit_status == ops.WaitingStatus(
        "Waiting for Juju to return the certificate files"
    )
    assert juju.requeued


@pytest.mark.parametrize("is_unreadable", [False, True])
def test_unreadable_files_delay_changes_that_widen_access(is_unreadable: bool):
    tls = TlsView(wanted=True, is_unreadable=is_unreadable)
    state = ClusterState(app=APP, host=host(0), tls=tls)
    assert exposure_gate.has_invalid_option(state) is is_unreadable


def test_departing_unit_does_not_save_new_certificate(
    juju: Juju, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    juju.config, juju.dying = {"enable-tls": True}, {2}
    paths = CertificateAuthority("CA").issue("any").write(tmp_path)
    files = {testing.Resource(name=name, path=path) for name, path in paths.items()}
    calls = refuse(monkeypatch, ops.Unit, "add_secret", NO_SECRET)
    juju.config_changed(2, resources=files)
    assert calls == []
    # The removal begins after the hook has read goal-state.
    assert juju.config_changed(1, resources=files).unit_status.name != "blocked"
    assert calls


def test_tls_library_saves_nothing_on_departing_unit(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    def relation_changed() -> testing.State:
        relations = {*juju.state(0).relations, PROVIDER}
        return juju.run(0, lambda on, _: on.relation_changed(PROVIDER), relations=relations)

    # The removal begins after the hook has read goal-state.
    calls = refuse(monkeypatch, ops.Unit, "add_secret", NO_SECRET)
    assert relation_changed().unit_status.name == "active"
    assert len(calls) == 1
    juju.dying = {0, 1, 2}
    relation_changed()
    assert len(calls) == 1


@pytest.mark.parametrize(("dying", "ports"), [(set(), 3), ({0, 1, 2}, 0)])
def test_only_staying_unit_opens_ports(juju: Juju, dying: set[int], ports: int):
    juju.dying = dying
    assert len(juju.run(0, lambda on, _: on.install()).opened_ports) == ports
