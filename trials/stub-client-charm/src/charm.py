#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stub charm that only fills in its relation data. It avoids ops to keep hooks fast."""

import json
import os
import subprocess

# Placeholder endpoints: nothing listens on them.
LOGS = {"url": "http://10.1.0.2:3100/loki/api/v1/push"}
TRACES = {"protocol": {"name": "otlp_http", "type": "http"}, "url": "http://127.0.0.1:4318"}
OBSERVABILITY = {
    "logs": [f"endpoint={json.dumps(LOGS)}"],
    "traces": ["--app", f"receivers={json.dumps([TRACES])}"],
    "authorities": ["--app", "certificates=[]", "version=1"],
}


def run(*command: str) -> str:
    """Run a hook tool and return its output."""
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def relation_data(endpoint: str) -> list[str]:
    """Return the arguments of ``relation-set``; none for an endpoint that sends nothing."""
    if endpoint.startswith("redis-"):
        return ["user-secrets=1"]
    if endpoint.startswith("valkey-"):
        requests = [
            {"resource": f"{endpoint}:*", "request-id": f"{endpoint}-{kind}", "salt": kind}
            for kind in ("main", "cache")
        ]
        return ["--app", "version=v1", f"requests={json.dumps(requests)}"]
    return OBSERVABILITY.get(endpoint, [])


hook = os.environ["JUJU_HOOK_NAME"]
if hook.endswith("-relation-created"):
    if arguments := relation_data(os.environ["JUJU_RELATION"]):
        run("relation-set", *arguments)
elif hook == "config-changed":
    if text := json.loads(run("config-get", "--format=json", "requests")):
        for relation in json.loads(run("relation-ids", "--format=json", "valkey-1")):
            run("relation-set", "-r", relation, "--app", f"requests={text}")
