# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The manual's command that deletes what Juju 4 leaves for each hook, on a real API server."""

import json
import os
import re
import subprocess
import time
import uuid
from pathlib import Path
from typing import Any

import pytest

from tests.functional.helpers import kube_apiserver
from tests.functional.helpers.real_cluster import ROOT

pytestmark = pytest.mark.long

MODEL, OTHER_MODEL = "shop", "other"
EXPIRE_AT = "secrets.juju.is/expire-at"
VALIDITY_S = 600


def account(model: str, age_s: int, name: str = "") -> list[dict[str, Any]]:
    """Return the three objects that Juju created for a hook ``age_s`` ago.

    Source: Juju 4.0, ``createSecretAccessToken`` in internal/secrets/provider/kubernetes.
    """
    name = name or f"juju-secret-consumer-{uuid.uuid4()}"
    labels = {
        "app.kubernetes.io/managed-by": "juju",
        "app.kubernetes.io/name": "redis-k8s",
        "model.juju.is/name": model,
        "secrets.juju.is/model-name": model,
        "secrets.juju.is/consumer": "unit-redis-k8s-0",
    }
    annotations = {EXPIRE_AT: str(int(time.time()) - age_s + VALIDITY_S)}
    metadata = {"name": name, "namespace": model, "labels": labels, "annotations": annotations}
    group = "rbac.authorization.k8s.io"
    rbac = {"apiVersion": f"{group}/v1", "metadata": metadata}
    rule = {"apiGroups": ["*"], "resources": ["secrets"], "verbs": ["get"], "resourceNames": ["s"]}
    binding = {
        "roleRef": {"apiGroup": group, "kind": "Role", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": model}],
    }
    return [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {**rbac, "kind": "Role", "rules": [rule]},
        {**rbac, "kind": "RoleBinding", **binding},
    ]


def names(objects: list[dict[str, Any]]) -> set[tuple[str, ...]]:
    return {(o["metadata"]["namespace"], o["kind"], o["metadata"]["name"]) for o in objects}


def test_command_deletes_expired_accounts_and_nothing_else(tmp_path: Path):
    page = (ROOT / "docs/how-to/deploy.md").read_text()
    (command,) = re.findall(r"```shell\n(kubectl -n MODEL get serviceacc.*?)```", page, re.DOTALL)
    expired = [each for hook in range(150) for each in account(MODEL, 1300 + 600 * hook)]
    in_use = account(MODEL, 0)
    own, unlimited = account(MODEL, 9999, "redis-k8s"), account(MODEL, 9999, "unit-redis-k8s-0")
    del own[0]["metadata"]["labels"]["secrets.juju.is/consumer"]
    del unlimited[0]["metadata"]["annotations"]
    # A token is issued a little after its account, and Kubernetes accepts it for a minute longer.
    just_expired = account(MODEL, VALIDITY_S + 90)
    kept = [*in_use, *just_expired, *own, *unlimited, *account(OTHER_MODEL, 9999)]

    with kube_apiserver.running(tmp_path) as env:

        def shell(text: str, stdin: str = "") -> str:
            argv = ["bash", "-eo", "pipefail", "-c", text]
            done = subprocess.run(
                argv, input=stdin, env=os.environ | env, capture_output=True, text=True
            )
            assert done.returncode == 0, done.stderr
            return done.stdout

        shell(f"kubectl create namespace {MODEL}; kubectl create namespace {OTHER_MODEL}")
        shell(f"kubectl -n {MODEL} create secret generic s")
        objects = {"apiVersion": "v1", "kind": "List", "items": expired + kept}
        shell("kubectl create -f -", json.dumps(objects))
        token = shell(f"kubectl -n {MODEL} create token {in_use[0]['metadata']['name']}")

        assert len(shell(command.replace("MODEL", MODEL)).splitlines()) == len(expired)

        left = json.loads(shell("kubectl get serviceaccounts,roles,rolebindings -A -o json"))
        in_models = {each for each in names(left["items"]) if each[0] in (MODEL, OTHER_MODEL)}
        assert in_models == names(kept)
        assert shell(f"kubectl --token {token} -n {MODEL} get secret s -o name") == "secret/s\n"
        assert shell(command.replace("MODEL", MODEL)) == ""
