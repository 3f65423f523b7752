#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stand-in for s3-integrator."""

import json

import ops
from object_storage import S3Provider


class Store(ops.CharmBase):
    """Publishes the ``info`` option as S3 connection info."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.provider = S3Provider(self, "s3-credentials")
        requested = self.provider.on.storage_connection_info_requested
        for event in (requested, self.on.config_changed):
            framework.observe(event, self._publish)

    def _publish(self, _: ops.EventBase) -> None:
        info = json.loads(str(self.config["info"]))
        for relation in self.model.relations["s3-credentials"]:
            if self.provider.is_protocol_ready(relation):
                # The library declares the id a str, but passes it to ops, which needs the int.
                self.provider.set_storage_connection_info(relation.id, info)  # pyrefly: ignore[bad-argument-type]
        self.unit.status = ops.ActiveStatus()


if __name__ == "__main__":
    ops.main(Store)
