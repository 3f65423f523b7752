# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Password rotation while clients continuously write and log in."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.checks import acl_denials, credentials
from tests.lab.security.helpers.rotation import (
    USERS,
    passwords,
    rotate,
    rotate_all_and_check,
    rotation_pending,
)
from tests.lab.security.helpers.rounds import ROUNDS

SETTINGS = {"hook_errors_only": True}


@pytest.mark.long
@pytest.mark.parametrize("number", range(ROUNDS))
def test_all_passwords_rotate_and_no_login_is_refused(
    cluster: Cluster, tmp_path: Path, number: int
):
    rotate_all_and_check(cluster, tmp_path, number)


@pytest.mark.long
def test_rotated_passwords_survive_primary_pod_kill(trio: Cluster):
    serial = rotate(trio)
    trio.until(lambda: rotation_pending(trio, serial))
    trio.refresh_credentials()
    trio.model.kill_pod(trio.primary())
    trio.settle()
    assert acl_denials(trio) == []


@pytest.mark.long
def test_password_of_single_user_can_be_rotated(trio: Cluster):
    before = passwords(trio)
    serial = rotate(trio, user="replication")
    trio.until(lambda: rotation_pending(trio, serial))
    after = passwords(trio)
    assert {user for user in USERS if before[user] != after[user]} == {"replication"}


@pytest.mark.long
def test_new_leader_finishes_interrupted_rotation(trio: Cluster):
    before = passwords(trio)
    serial = rotate(trio)
    leader = trio.leader()
    other = next(unit for unit in trio.units() if unit != leader)
    trio.model.kill_pod(leader)
    trio.model.elect(other)
    trio.until(lambda: rotation_pending(trio, serial))
    trio.refresh_credentials()
    assert all(before[user] != password for user, password in passwords(trio).items())
    trio.settle()
    assert acl_denials(trio) == []


@pytest.mark.long
def test_system_users_secret_applies_valid_passwords_and_rejects_invalid_ones(trio: Cluster):
    leader = trio.leader()
    chosen = "chosen-by-the-operator"
    model = trio.model
    secret_id = model.add_secret({"default": "short"})
    model.config(APP, {"system-users": secret_id})
    trio.wait_for_status(leader, "blocked", "is not granted")
    model.grant_secret(secret_id, APP)
    model.update_status(leader)
    trio.wait_for_status(leader, "blocked", "default is shorter than 8")
    model.update_secret(secret_id, {"nobody": chosen})
    trio.wait_for_status(leader, "blocked", "unknown user nobody")
    serial = int(credentials(trio)["serial"])
    model.update_secret(secret_id, {"default": chosen})
    trio.until(lambda: rotation_pending(trio, serial + 3))
    assert passwords(trio)["default"] == chosen
    trio.refresh_credentials()
    result = model.run(leader, "rotate-passwords", {"user": "default"})
    assert "system-users" in result.message
    model.remove_secret(secret_id)
    model.update_status(leader)
    trio.wait_for_status(leader, "blocked", "secret not found")
    assert passwords(trio)["default"] == chosen
    model.config(APP, {"system-users": None})
    trio.settle()
    assert acl_denials(trio) == []
