# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A valkey_client requirer with the databag format of data_interfaces v0."""

import json
from typing import Any

import ops


class Requirer:
    """Requests one user for a key prefix."""

    def __init__(self, charm: Any, resource: str):
        self._charm = charm
        self._resource = resource
        on = charm.on["valkey"]
        self.events = [on.relation_changed, on.relation_broken, charm.on.secret_changed]
        charm.framework.observe(on.relation_created, charm.send_request)

    def send_request(self, relation: ops.Relation) -> None:
        """Publish the request. Leader only."""
        wanted = json.dumps(["username", "password", "tls", "tls-ca", "uris"])
        fields = {"database": self._resource, "requested-secrets": wanted}
        relation.data[self._charm.app].update(fields)

    def response(self) -> dict[str, str] | None:
        """Return the connection details, or None if the provider has not responded yet."""
        for relation in self._charm.model.relations["valkey"]:
            bag = relation.data[relation.app]
            if "secret-user" not in bag or "endpoints" not in bag:
                continue
            label = f"valkey.{relation.id}.user.secret"
            secret = self._charm.model.get_secret(id=bag["secret-user"], label=label)
            user = secret.get_content(refresh=True)
            label = f"valkey.{relation.id}.tls.secret"
            secret = self._charm.model.get_secret(id=bag["secret-tls"], label=label)
            tls = secret.get_content(refresh=True)
            scheme = "rediss" if tls["tls"] == "true" else "redis"
            return {
                "url": f"{scheme}://{user['username']}:{user['password']}@{bag['endpoints']}",
                "ca": tls.get("tls-ca", ""),
                "readers": bag.get("read-only-endpoints", ""),
                "sentinels": bag["sentinel-endpoints"],
            }
        return None

    def keep_latest(self) -> None:
        """Do nothing: v0 has only one request per relation."""
