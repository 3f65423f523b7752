#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A test charm whose workload writes under the key prefix that it requested."""

import json
import time
from pathlib import Path

import ops
from requirer import Requirer  # pyright: ignore[reportMissingImports]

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


class Tenant(ops.CharmBase):
    """Passes the Redis URL to the workload, and restarts it when the URL changes."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self._app = self.unit.get_container("app")
        # The workload uses the unit name as its key.
        self._requirer = Requirer(self, f"{self.app.name}/*")
        events = {
            "always": self._requirer.events,
            "with-secret": (self._requirer.events[0], self.on.secret_changed),
            "once": self._requirer.events[:1],
        }[str(self.config["reads-address"])]
        for event in (*events, self.on["app"].pebble_ready):
            framework.observe(event, self._on_event)
        framework.observe(self.on.replace_password_action, self._on_replace_password)

    def send_request(self, event: ops.RelationCreatedEvent) -> None:
        """Publish the request. Only the v0 requirer needs this handler."""
        if self.unit.is_leader():
            self._requirer.send_request(event.relation)

    def _on_replace_password(self, _: ops.ActionEvent) -> None:
        self._requirer.request_new_user()

    def _on_event(self, _: ops.EventBase) -> None:
        if not self._app.can_connect():
            return
        answer = self._requirer.response() or {"url": None}
        url = answer["url"]
        self.unit.status = ops.ActiveStatus() if url else ops.WaitingStatus("no user yet")
        path = f"{HOME}/redis.json"
        text = json.dumps({"url": url, "ca": answer.get("ca"), "unit": self.unit.name})
        self._app.push(f"{HOME}/response.json", json.dumps(answer), make_dirs=True)
        if self._app.exists(path) and self._app.pull(path).read() == text:
            return
        host = (url or "").rpartition("@")[2]
        update = {"time_s": time.monotonic(), "host": host}
        before = self._app.pull(f"{HOME}/updates").read() if self._app.exists(path) else ""
        self._app.push(f"{HOME}/updates", f"{before}{json.dumps(update)}\n")
        self._app.push(path, text, permissions=0o600)
        program = (Path(__file__).parent / "app.py").read_text()
        self._app.push(f"{HOME}/app.py", program)
        self._app.add_layer("shop", LAYER, combine=True)
        if url:
            self._app.restart("app")
            self._requirer.keep_latest()
        else:
            self._app.stop("app")


if __name__ == "__main__":
    ops.main(Tenant)
