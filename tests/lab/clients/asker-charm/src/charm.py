#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A charm that costs next to nothing, so that ten relations are twenty users and no more."""

import json
import os
import subprocess


def run(*command: str) -> str:
    """Run a hook tool and return what it says."""
    return subprocess.run(command, check=True, stdout=-1, text=True).stdout


if os.environ["JUJU_HOOK_NAME"] == "config-changed":
    if text := json.loads(run("config-get", "--format=json", "requests")):
        for relation in json.loads(run("relation-ids", "--format=json", "one")):
            run("relation-set", "-r", relation, "--app", f"requests={text}")
elif os.environ["JUJU_HOOK_NAME"].endswith("-relation-created"):
    name = os.environ["JUJU_RELATION"]
    requests = [
        {"resource": f"{name}:*", "request-id": f"{name}-{kind}", "salt": kind}
        for kind in ("main", "cache")
    ]
    words = ["version=v1", f"requests={json.dumps(requests)}"]
    run("relation-set", "--app", *words)
