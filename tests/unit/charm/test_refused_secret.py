# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When Juju rejects a secret, the status gives the reason and the next hook retries."""

from unittest.mock import Mock

import ops
import pytest
from ops import testing

from tests.unit.support.client_charm import relate
from tests.unit.support.juju import Juju
from tests.unit.support.node_users import ALL_NODES, FakeUsers, settle

TOO_LARGE = 'secret content for key "seal" too large: 8196 bytes'
SHOWN = ops.BlockedStatus(f"Juju rejected a secret: {TOO_LARGE}")
REFUSE = Mock(side_effect=ops.ModelError(f"ERROR {TOO_LARGE}\n"))


def test_oversized_secret_blocks_until_accepted(juju: Juju, nodes: FakeUsers, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(ops.Secret, "set_content", REFUSE)
        relate(juju)
        after = juju.config_changed(0)
        assert after.unit_status == SHOWN
        assert nodes.with_user("relation-11") == set()
    settle(juju)
    assert nodes.with_user("relation-11") == ALL_NODES
    after = juju.config_changed(0)
    assert after.unit_status == ops.ActiveStatus()


def test_rotation_fails_if_juju_rejects_secret(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    before = juju.secret
    monkeypatch.setattr(ops.Secret, "set_content", REFUSE)
    with pytest.raises(testing.ActionFailed, match="rejected a secret"):
        juju.action(0, "rotate-passwords")
    assert juju.secret == before
