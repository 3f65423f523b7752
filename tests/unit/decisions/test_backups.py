# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When a due backup starts although no replica is in sync."""

import pytest
from msgspec.structs import replace

from decisions.data import backups
from tests.unit.support.states import H0, H1, at_rest, primary, replica, with_redis


@pytest.mark.parametrize(
    ("connected", "guard", "starts"),
    [
        pytest.param({H1}, "0", False, id="catching up"),
        pytest.param(set(), "1", False, id="needed for writes"),
        pytest.param(set(), "0", True, id="cannot connect"),
    ],
)
def test_backup_does_not_wait_for_replica_that_may_never_sync(connected, guard, starts):
    settings = {"min-replicas-to-write": guard}
    state = with_redis(
        at_rest(2),
        h0=primary(connected_replicas=0, replicas=frozenset(connected), settings=settings),
        h1=replica(H0, link_up=False),
    )
    state = replace(
        state,
        config=replace(state.config, accepted={"backup-schedule": "0 1 * * *"}),
        backups=replace(state.backups, now_s=1_800_000_000),
    )
    assert (backups.StartBackup in map(type, backups.unit_steps(state))) == starts
