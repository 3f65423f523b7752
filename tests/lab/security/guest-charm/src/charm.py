#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A charm that costs next to nothing, so that its relations are what is waited for."""

import json
import os
import subprocess

# Nobody listens there.
TRACES = {"protocol": {"name": "otlp_http", "type": "http"}, "url": "http://127.0.0.1:4318"}
SAYS = {
    "now": ["user-secrets=1"],
    "tenant": [
        "--app",
        "version=v1",
        f"requests={json.dumps([{'resource': 'guest:*', 'request-id': 'one', 'salt': 'x'}])}",
    ],
    "logs": [f"endpoint={json.dumps({'url': 'http://10.1.0.2:3100/loki/api/v1/push'})}"],
    "traces": ["--app", f"receivers={json.dumps([TRACES])}"],
    "authorities": ["--app", "certificates=[]", "version=1"],
}
"""By endpoint. The library ``redis`` of before says nothing."""

if os.environ["JUJU_HOOK_NAME"].endswith("-relation-created"):
    if words := SAYS.get(os.environ["JUJU_RELATION"]):
        subprocess.run(["relation-set", *words], check=True)
