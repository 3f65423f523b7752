"""Kubernetes API requests sent from a unit of the probe charm."""

import json
import shlex

from lab import Model
from lab.kubernetes.patches import MERGE
from lab.selftests.helpers.probe import sh

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
CALL = """
import http.client, json, os, ssl
account = "{account}"
token = open(account + "/token").read()
home = "/api/v1/namespaces/" + open(account + "/namespace").read()
connection = http.client.HTTPSConnection(
    os.environ["KUBERNETES_SERVICE_HOST"],
    int(os.environ["KUBERNETES_SERVICE_PORT"]),
    timeout=3,
    context=ssl.create_default_context(cafile=account + "/ca.crt"),
)
headers = {{"Authorization": "Bearer " + token, "Content-Type": {kind!r}}}
headers.update({headers!r})
path = {path!r}
target = home + path if path.startswith("/") else path[1:]
connection.request({method!r}, target, {body!r}, headers)
answer = connection.getresponse()
result = [answer.status, json.loads(answer.read())]
"""


def api(
    model: Model,
    method: str,
    path: str,
    body: object = None,
    *,
    unit: str = "probe/0",
    kind: str = MERGE,
    headers: dict[str, str] | None = None,
) -> tuple[int, dict]:
    """Call the API from an action. ``path`` is namespace-relative unless it starts with ``=``."""
    text = "" if body is None else json.dumps(body)
    code = CALL.format(
        account=ACCOUNT, method=method, path=path, body=text, kind=kind, headers=headers or {}
    )
    # Use a plain interpreter: importing ops would cost more than the request.
    command = shlex.join(["python3", "-c", code + "print(json.dumps(result))"])
    status, answer = json.loads(sh(model, unit, command))
    return status, answer


def label(model: Model, number: int, **labels: str | None) -> None:
    patch = {"metadata": {"labels": labels}}
    assert api(model, "PATCH", f"/pods/probe-{number}", patch)[0] == 200


def select(model: Model, **labels: str | None) -> None:
    assert api(model, "PATCH", "/services/probe", {"spec": {"selector": labels}})[0] == 200
