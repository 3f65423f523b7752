# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Planned units, peer databags and user secrets."""

import datetime
from unittest.mock import Mock

import ops
import pytest
from ops import hookcmds, testing

from constants import PEER_RELATION, TLS_KEY
from context import peers
from core.values.access import PLAIN, Mode, ServedCertificate, TlsRecord

META = {"name": "redis-k8s", "peers": {PEER_RELATION: {"interface": "redis-peers"}}}

HOSTS = peers.Hosts("redis-k8s", "demo")
NOW = datetime.datetime.now(datetime.UTC)


def test_goal_state_separates_staying_and_departing_units(monkeypatch):
    statuses = {
        "redis-k8s/10": "active",
        "redis-k8s/9": "dying",
        "redis-k8s/2": "waiting",
        "redis-k8s/0": "dying",
        "redis-k8s/1": "blocked",
    }
    goals = hookcmds.GoalState(
        units={name: hookcmds.Goal(status=text, since=NOW) for name, text in statuses.items()},
        relations={},
    )
    monkeypatch.setattr(hookcmds, "goal_state", lambda: goals)
    plan = peers.planned_units()
    assert plan.staying == ["redis-k8s/1", "redis-k8s/2", "redis-k8s/10"]
    assert plan.leaving == ["redis-k8s/0", "redis-k8s/9"]


@pytest.mark.parametrize(
    ("record", "text"),
    [
        (
            TlsRecord(),
            '{"authorities": [], "connections": "", "expires": 0.0, "redis": "", '
            '"restart": false, "sentinel": "", "trusts": [], "wants": ""}',
        ),
        (
            TlsRecord(
                wants=Mode.TLS,
                authorities=("ca\n",),
                trusts=("d1",),
                redis=ServedCertificate("c0ffee", "abc"),
                sentinel=PLAIN,
                restart=True,
                connections=Mode.PLAIN,
                expires=4e9,
            ),
            '{"authorities": ["ca\\n"], "connections": "plain", "expires": 4000000000.0, '
            '"redis": "c0ffee/abc", "restart": true, "sentinel": "plain", "trusts": ["d1"], '
            '"wants": "tls"}',
        ),
    ],
    ids=["unknown", "on the way"],
)
@pytest.mark.hooks
def test_tls_record_format_is_stable(record: TlsRecord, text: str):
    relation = testing.PeerRelation(PEER_RELATION, local_unit_data={TLS_KEY: text})
    context = testing.Context(ops.CharmBase, meta=META, app_name="redis-k8s")
    state = testing.State(relations={relation})
    with context(context.on.update_status(), state) as manager:
        found = peers.Peers(manager.charm.model, HOSTS)
        assert found.tls_records() == {HOSTS.of("redis-k8s/0"): record}
    assert record.encode() == text


@pytest.mark.hooks
def test_option_secret_is_read_once_and_stripped(monkeypatch: pytest.MonkeyPatch):
    context = testing.Context(ops.CharmBase, meta=META, app_name="redis-k8s")
    secret_get = Mock(return_value={"default": "a-chosen-password\r\n"})
    monkeypatch.setattr(peers.hookcmds, "secret_get", secret_get)
    with context(context.on.update_status(), testing.State()) as manager:
        reader = peers.Peers(manager.charm.model, HOSTS)
        found = reader.option_secret("system-users", "secret:a")
        assert reader.option_secret("system-users", "secret:a") == found
    secret_get.assert_called_once_with(id="secret:a", refresh=True)
    assert found == {"default": "a-chosen-password"}
