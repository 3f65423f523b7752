# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Manual changes, and errors from Redis or Juju, show in the status."""

import pytest

from lab.timeouts import scaled
from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP, Cluster, cli
from trials.clients import memory

pytestmark = pytest.mark.long

CONFIG = {"down-after": 60000}
"""A high down-after, so that Sentinel tolerates a Redis that briefly rejects it."""


def test_manually_changed_admin_password_blocks_unit(pair: Cluster):
    unit, valid = pair.replicas()[0], pair.password("redis")
    pair.ask(unit, "redis", "CONFIG SET requirepass set-by-hand")
    pair.tick(unit)
    assert (
        pair.status_mismatch(unit, "blocked", "The password of default was changed on this unit")
        == []
    )
    pair.ask(unit, "redis", f"CONFIG SET requirepass {valid}", password="set-by-hand")
    pair.tick(unit)


def test_manually_changed_relation_password_blocks_until_rotated(pair: Cluster, tmp_path):
    shop = Shop(pair, "shop", charm(tmp_path))
    shop.integrate()
    pair.until(shop.not_served)
    pair.model.wait_idle()
    unit = pair.replicas()[0]
    (user,) = [name for name in pair.ask(unit, "redis", "ACL USERS") if "relation" in name]
    pair.ask(unit, "redis", f"ACL SETUSER {user} resetpass >set-by-hand")
    pair.tick(unit)
    assert (
        pair.status_mismatch(unit, "blocked", f"The password of {user} was changed on this unit")
        == []
    )
    # Rotate the password, as the status message advises.
    assert pair.model.run(pair.leader(), "rotate-passwords", {"user": user}).status == "completed"
    pair.settle()
    shop.remove()
    pair.until(shop.still_exists)


def test_endless_script_blocks_unit(pair: Cluster):
    unit = pair.replicas()[0]
    script = f"AUTH {pair.password('redis')}\nEVAL_RO 'while true do end' 0\n"
    pair.model.exec(unit, "redis", ["timeout", "1", *cli("redis")], stdin=script)
    pair.wait_for_status(unit, "blocked", "Redis returned an error: BUSY", tick=True)
    assert pair.ask(unit, "redis", "SCRIPT KILL") == ["OK"]
    pair.settle(tick=True)


def test_reaching_maxclients_blocks_unit(pair: Cluster):
    unit = pair.replicas()[0]
    pair.ask(unit, "redis", "CONFIG SET maxclients 1")
    text = "raise maxclients (max number of clients reached)"
    pair.wait_for_status(unit, "blocked", text, tick=True)
    pair.model.kill_pod(unit)


def test_application_is_blocked_while_primary_rejects_writes(pair: Cluster):
    primary, (leader,) = pair.primary(), pair.replicas()
    pair.model.elect(leader)
    pair.model.config(APP, {"maxmemory": "32M"})
    pair.model.wait_idle(hold_s=1.0)
    pair.until(pair.not_served)
    # Each status must follow without update-status, which runs every five minutes.
    with memory.running(pair.model.spawn, pair.access, "fill") as error:
        assert not error
    for unit in (primary, APP):
        pair.wait_for_status(unit, "blocked", "Redis rejects writes", limit_s=scaled(25))
    with memory.running(pair.model.spawn, pair.access, "clean") as error:
        assert not error
    for unit in (primary, APP):
        pair.wait_for_status(unit, "active", "", limit_s=scaled(25))
    pair.model.config(APP, {"maxmemory": None})


def test_secret_rejected_by_juju_blocks_leader(pair: Cluster, tmp_path):
    pair.model.settings({"secret_bytes": 100})
    shop = Shop(pair, "late", charm(tmp_path))
    shop.integrate()
    pair.until(lambda: pair.status_mismatch(pair.leader(), "blocked", "Juju rejected a secret"))
    pair.model.settings({"secret_bytes": 0})
    pair.until(shop.not_served, tick=True)
    assert pair.status_mismatch(APP, "active", "") == []
