#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An example charm that uses Redis through the ``redis`` relation."""

import ops
import redis

from charms.redis_k8s.v0.redis import RedisRelationCharmEvents, RedisRequires


class CounterCharm(ops.CharmBase):
    """Keeps a number in Redis."""

    on = RedisRelationCharmEvents()

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.redis = RedisRequires(self, "redis")
        framework.observe(self.on.redis_relation_updated, self._on_redis_relation_updated)
        framework.observe(self.on.collect_unit_status, self._on_collect_unit_status)
        framework.observe(self.on.count_action, self._on_count)

    def _on_redis_relation_updated(self, _: ops.EventBase) -> None:
        """Do nothing. A real charm would restart its workload with the new Redis URL here."""

    def _on_collect_unit_status(self, event: ops.CollectStatusEvent) -> None:
        ready = self.redis.url is not None
        event.add_status(ops.ActiveStatus() if ready else ops.WaitingStatus("Waiting for Redis"))

    def _on_count(self, event: ops.ActionEvent) -> None:
        if self.redis.url is None:
            event.fail("No URL yet: integrate with redis-k8s, or wait for the relation")
            return
        tls = {"ssl_ca_data": self.redis.tls_ca} if self.redis.tls else {}
        with redis.Redis.from_url(self.redis.url, socket_timeout=2, **tls) as client:
            event.set_results({"count": client.incr(f"{self.app.name}:count")})


if __name__ == "__main__":
    ops.main(CounterCharm)
