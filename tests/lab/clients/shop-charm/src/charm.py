#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A test charm whose workload writes to Redis continuously."""

import json
import time
from pathlib import Path

import ops

from charms.redis_k8s.v0.redis import RedisRelationCharmEvents, RedisRequires

HOME = "/srv/shop"
LAYER: ops.pebble.LayerDict = {
    "services": {
        "app": {
            "override": "replace",
            "command": f"python3 {HOME}/app.py {HOME}",
            "startup": "enabled",
        }
    }
}


class Shop(ops.CharmBase):
    """Passes the Redis URL to the workload, and restarts it when the URL changes."""

    on = RedisRelationCharmEvents()

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self._redis = RedisRequires(self, "redis")
        self._app = self.unit.get_container("app")
        framework.observe(self.on.redis_relation_updated, self._on_updated)
        framework.observe(self.on["app"].pebble_ready, self._on_updated)
        framework.observe(self.on.replace_password_action, self._on_replace_password)

    def _on_replace_password(self, _: ops.ActionEvent) -> None:
        self._redis.replace_password()

    def _on_updated(self, _: ops.EventBase) -> None:
        if not self._app.can_connect():
            return
        url = self._redis.url
        if url and url.endswith(":None"):
            # The old library returns this URL until the relation has data.
            url = None
        self.unit.status = ops.ActiveStatus() if url else ops.WaitingStatus("no URL of Redis")
        ca = getattr(self._redis, "tls_ca", None)
        # The old library lacks these attributes.
        sentinels = getattr(self._redis, "sentinels", None)
        name = getattr(self._redis, "sentinel_name", None)
        wanted = {"url": url, "ca": ca, "sentinels": sentinels, "name": name}
        path = f"{HOME}/redis.json"
        text = json.dumps({**wanted, "unit": self.unit.name})
        if self._app.exists(path) and self._app.pull(path).read() == text:
            return
        host = (url or "").rpartition("/")[2].rpartition("@")[2]
        update = {"time_s": time.monotonic(), "host": host}
        before = self._app.pull(f"{HOME}/updates").read() if self._app.exists(path) else ""
        self._app.push(f"{HOME}/updates", f"{before}{json.dumps(update)}\n", make_dirs=True)
        self._app.push(path, text, permissions=0o600)
        program = (Path(__file__).parent / "app.py").read_text()
        self._app.push(f"{HOME}/app.py", program)
        self._app.add_layer("shop", LAYER, combine=True)
        if url:
            self._app.restart("app")
        else:
            self._app.stop("app")


if __name__ == "__main__":
    ops.main(Shop)
