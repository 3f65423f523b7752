# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Passwords change while clients write and log in all the time."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP
from tests.lab.security.helpers.checks import refused, secret
from tests.lab.security.helpers.rotation import (
    USERS,
    all_change_and_nobody_is_refused,
    not_settled,
    passwords,
    rotate,
)
from tests.lab.security.helpers.rounds import ROUNDS
from tests.lab.security.helpers.tls_cluster import TlsCluster


# `make test` has the same rotation in test_leaks.py.
@pytest.mark.long
@pytest.mark.parametrize("number", range(ROUNDS))
def test_all_passwords_rotate_and_no_login_is_refused(
    steady: TlsCluster, tmp_path: Path, number: int
):
    all_change_and_nobody_is_refused(steady, tmp_path, number)


@pytest.mark.long
def test_the_new_passwords_hold_after_a_failover_and_a_new_pod(trio: TlsCluster):
    serial = rotate(trio)
    trio.until(lambda: not_settled(trio, serial))
    trio.follow_passwords()
    trio.model.kill_pod(trio.primary())
    trio.settle()
    assert refused(trio) == []


@pytest.mark.long
def test_password_of_a_single_user_can_be_rotated(trio: TlsCluster):
    before = passwords(trio)
    serial = rotate(trio, user="replication")
    trio.until(lambda: not_settled(trio, serial))
    after = passwords(trio)
    assert {user for user in USERS if before[user] != after[user]} == {"replication"}


@pytest.mark.long
def test_new_leader_finishes_an_interrupted_rotation(trio: TlsCluster):
    before = passwords(trio)
    serial = rotate(trio)
    leader = trio.leader()
    other = next(unit for unit in trio.units() if unit != leader)
    trio.model.kill_pod(leader)
    trio.model.elect(other)
    trio.until(lambda: not_settled(trio, serial))
    trio.follow_passwords()
    assert all(before[user] != password for user, password in passwords(trio).items())
    trio.settle()
    assert refused(trio) == []


@pytest.mark.long
def test_chosen_passwords_are_applied_and_invalid_ones_refused(trio: TlsCluster):
    leader = trio.leader()
    chosen = "chosen-by-the-operator"
    model = trio.model
    held = model.add_secret({"default": "short"})
    model.config(APP, {"system-users": held})
    trio.until(lambda: trio.shows(leader, "blocked", "is not granted"))
    model.grant_secret(held, APP)
    model.update_status(leader)
    trio.until(lambda: trio.shows(leader, "blocked", "default is shorter than 12"))
    model.update_secret(held, {"nobody": chosen})
    trio.until(lambda: trio.shows(leader, "blocked", "unknown user nobody"))
    serial = int(secret(trio)["serial"])
    model.update_secret(held, {"default": chosen})
    trio.until(lambda: not_settled(trio, serial + 3))
    assert passwords(trio)["default"] == chosen
    trio.follow_passwords()
    result = model.run(leader, "rotate-passwords", {"user": "default"})
    assert "system-users" in result.message
    model.remove_secret(held)
    model.update_status(leader)
    trio.until(lambda: trio.shows(leader, "blocked", "secret not found"))
    assert passwords(trio)["default"] == chosen
    model.config(APP, {"system-users": None})
    trio.settle()
    assert refused(trio) == []
