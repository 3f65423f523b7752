# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A requirer charm that uses the redis library."""

from typing import Any

import ops

from charms.redis_k8s.v0 import redis
from tests.unit.support.juju import Juju, Related

META = {"name": "client", "requires": {"redis": {"interface": "redis"}}}
CLIENT_UNIT_DATA = {"user-secrets": "1"}
SHOP = 11


class Client(ops.CharmBase):
    """Records the URL at each ``redis_relation_updated`` event."""

    fails = False
    on = redis.RedisRelationCharmEvents()  # type: ignore[assignment]

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.seen: list[str | None] = []
        self.redis = redis.RedisRequires(self)
        framework.observe(self.on.redis_relation_updated, self._on_updated)

    def _on_updated(self, _: ops.EventBase) -> None:
        self.seen.append(self.redis.url)
        if self.fails:
            raise RuntimeError("not today")


def relate(
    juju: Juju, number: int = SHOP, app: str = "shop", unit_data: Any = CLIENT_UNIT_DATA
) -> None:
    """Run the hooks of a new relation on all units."""
    juju.related[number] = Related(app, {})
    for unit in range(juju.size):
        juju.client_event(unit, "created", number)
    juju.related[number].units[0] = dict(unit_data)
    juju.client_event(0, "changed", number, remote_unit=0)
