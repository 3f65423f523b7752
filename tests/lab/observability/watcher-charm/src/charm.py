#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A test charm that publishes endpoints for logs and traces."""

import json

import ops

ENDPOINTS = ("logging", "charm-tracing", "receive-ca-cert")


class Watcher(ops.CharmBase):
    """Copies its config options into the relation databags."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        on = self.on
        created = (on[name].relation_created for name in ENDPOINTS)
        for event in (on.start, on.config_changed, *created):
            framework.observe(event, self._publish)
        framework.observe(on["metrics-endpoint"].relation_changed, self._validate_jobs)

    def _validate_jobs(self, event: ops.RelationChangedEvent) -> None:
        """Reject scrape jobs with an inline ``tls_config.ca``, as prometheus-k8s 1/stable does.

        Prometheus 2.42 does not support that field either.
        """
        jobs = json.loads(event.relation.data[event.app].get("scrape_jobs", "[]"))
        if any("ca" in job.get("tls_config", {}) for job in jobs):
            errors = {"scrape_job_errors": "field ca not found"}
            event.relation.data[self.app]["event"] = json.dumps(errors)

    def _publish(self, _: ops.EventBase) -> None:
        relations = self.model.relations
        for relation in relations["logging"]:
            relation.data[self.unit]["endpoint"] = json.dumps({"url": self.config["logs"]})
        protocol = {"name": "otlp_http", "type": "http"}
        receivers = [{"protocol": protocol, "url": self.config["traces"]}]
        for relation in relations["charm-tracing"]:
            relation.data[self.app]["receivers"] = json.dumps(receivers)
        for relation in relations["receive-ca-cert"]:
            fields = {"certificates": json.dumps([self.config["authority"]]), "version": "1"}
            relation.data[self.app].update(fields)
        self.unit.status = ops.ActiveStatus()


if __name__ == "__main__":
    ops.main(Watcher)
