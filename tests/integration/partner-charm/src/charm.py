#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A charm that acts as a client, an object store integrator and a telemetry collector."""

import json
import socket

import ops
from dpcharmlibs.interfaces import (
    RequirerCommonModel,
    ResourceRequirerEventHandler,
    ValkeyResponseModel,
)
from object_storage import AzureStorageProvider, GCSProvider, S3Provider

STORES = {
    "s3-credentials": S3Provider,
    "azure-credentials": AzureStorageProvider,
    "gcs-credentials": GCSProvider,
}


class Partner(ops.CharmBase):
    """Publishes its config to relations, and returns received relation data from actions."""

    _first = ops.StoredState()
    """The first address received over valkey-client. Like many charms, this one keeps it."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        request = RequirerCommonModel(resource="partner:*")
        self._valkey = ResourceRequirerEventHandler(
            self, "valkey-client", requests=[request], response_model=ValkeyResponseModel
        )
        framework.observe(self._valkey.on.resource_created, self._on_resource_created)
        framework.observe(self.on.count_action, self._on_count)
        self._stores = {name: provider(self, name) for name, provider in STORES.items()}
        framework.observe(self.on.config_changed, self._publish)
        for name in self.meta.provides:
            framework.observe(self.on[name].relation_created, self._publish)
            framework.observe(self.on[name].relation_changed, self._publish)
        framework.observe(self.on.get_databag_action, self._on_get_databag)
        framework.observe(self.on.get_login_action, self._on_get_login)

    def _publish(self, _: ops.EventBase) -> None:
        relations = self.model.relations
        settings = json.loads(str(self.config["store"]))
        for name, store in self._stores.items():
            for relation in filter(store.is_protocol_ready, relations[name]):
                store.set_storage_connection_info(relation.id, settings)
        for relation in relations["logging"]:
            relation.data[self.unit]["endpoint"] = json.dumps({"url": self.config["logs"]})
        protocol = {"name": "otlp_http", "type": "http"}
        receivers = [{"protocol": protocol, "url": self.config["traces"]}]
        for relation in relations["charm-tracing"]:
            relation.data[self.app]["receivers"] = json.dumps(receivers)
        for relation in relations["receive-ca-cert"]:
            certificates = json.dumps([self.config["authority"]])
            relation.data[self.app].update({"certificates": certificates, "version": "1"})
        self.unit.status = ops.ActiveStatus()

    def _on_get_databag(self, event: ops.ActionEvent) -> None:
        relation = self.model.get_relation(event.params["endpoint"])
        databag = dict(relation.data[relation.app]) if relation else {}
        event.set_results({"databag": json.dumps(databag)})

    def _login(self) -> dict[str, str]:
        for relation in self.model.relations["valkey-client"]:
            answers = self._valkey.interface.build_model(relation.id, component=relation.app)
            for each in answers.requests:
                login = {"username": each.username, "password": each.password}
                return {**login, "endpoints": each.endpoints, "ca": each.tls_ca or ""}
        return {}

    def _on_get_login(self, event: ops.ActionEvent) -> None:
        event.set_results(self._login())

    def _on_resource_created(self, _: ops.EventBase) -> None:
        self._first.set_default(address=self._login()["endpoints"])

    def _on_count(self, event: ops.ActionEvent) -> None:
        login, address = self._login(), str(self._first.address)
        host, _, port = address.rpartition(":")
        commands = f"AUTH {login['username']} {login['password']}\r\nINCR partner:count\r\n"
        with socket.create_connection((host, int(port)), timeout=10) as connection:
            connection.sendall(commands.encode())
            with connection.makefile() as replies:
                reply = f"{replies.readline().strip()} {replies.readline().strip()}"
        event.set_results({"address": address, "reply": reply})


if __name__ == "__main__":
    ops.main(Partner)
