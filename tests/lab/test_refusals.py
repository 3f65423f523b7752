# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Redis or Juju refuses, and what was changed by hand, shows in the status."""

from __future__ import annotations

import pytest

from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP, Cluster, cli

pytestmark = pytest.mark.long

CONFIG = {"down-after": 60000}
"""No Sentinel misses a Redis that refuses it for a while."""


def test_a_password_that_was_set_by_hand(pair: Cluster):
    unit, right = pair.replicas()[0], pair.password("redis")
    pair.ask(unit, "redis", "CONFIG SET requirepass set-by-hand")
    pair.tick(unit)
    assert pair.shows(unit, "blocked", "The password of default was changed on this unit") == []
    pair.ask(unit, "redis", f"CONFIG SET requirepass {right}", password="set-by-hand")
    pair.tick(unit)


def test_the_password_of_a_relation_that_was_set_by_hand(pair: Cluster, tmp_path):
    shop = Shop(pair, "shop", charm(tmp_path))
    shop.integrate()
    pair.until(shop.not_served)
    pair.model.wait_idle(120)
    unit = pair.replicas()[0]
    (user,) = [name for name in pair.ask(unit, "redis", "ACL USERS") if "relation" in name]
    pair.ask(unit, "redis", f"ACL SETUSER {user} resetpass >set-by-hand")
    pair.tick(unit)
    assert pair.shows(unit, "blocked", f"The password of {user} was changed on this unit") == []
    # As the status advises.
    assert pair.model.run(pair.leader(), "rotate-passwords", {"user": user}).status == "completed"
    pair.settle()
    shop.remove()
    pair.until(shop.there)


def test_a_script_that_does_not_end(pair: Cluster):
    unit = pair.replicas()[0]
    script = f"AUTH {pair.password('redis')}\nEVAL_RO 'while true do end' 0\n"
    pair.model.exec(unit, "redis", ["timeout", "1", *cli("redis")], stdin=script)
    pair.until(lambda: pair.shows(unit, "blocked", "Redis returned an error: BUSY"), tick=True)
    assert pair.ask(unit, "redis", "SCRIPT KILL") == ["OK"]
    pair.settle(tick=True)


def test_a_redis_without_a_free_connection(pair: Cluster):
    unit = pair.replicas()[0]
    pair.ask(unit, "redis", "CONFIG SET maxclients 1")
    words = "raise maxclients (max number of clients reached)"
    pair.until(lambda: pair.shows(unit, "blocked", words), tick=True)
    pair.model.kill_pod(unit)


def test_a_secret_that_juju_finds_too_large(pair: Cluster, tmp_path):
    pair.model.settings({"secret_bytes": 100})
    shop = Shop(pair, "late", charm(tmp_path))
    shop.integrate()
    pair.until(lambda: pair.shows(pair.leader(), "blocked", "Juju rejected a secret"))
    pair.model.settings({"secret_bytes": 0})
    pair.until(shop.not_served, tick=True)
    assert pair.shows(APP, "active", "") == []
