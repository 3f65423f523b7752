"""Juju's admission webhook, tested against an API server on loopback."""

import http.client
import json
import ssl
import threading
from pathlib import Path

import pytest

from lab.kubernetes import webhook
from lab.kubernetes.api import Api
from lab.kubernetes.ca import make_ca
from lab.kubernetes.objects import Objects
from lab.kubernetes.patches import MERGE
from lab.kubernetes.webhook import EXEMPT_LABEL, Webhook
from lab.waiting import wait_until

POD = "/pods/app-0"
SERVICE = "/services/app"
SPEC = {"clusterIP": "10.152.183.10", "ports": [{"port": 1}]}
SHORT_TIMEOUT_S = 0.3
LONG_TIMEOUT_S = 60.0


class Kubernetes:
    """An API with one pod and one Service."""

    def __init__(self, folder: Path):
        self.model_operator = "ok"
        self.objects = Objects(threading.RLock(), lambda: "10.152.183.11")
        self.objects.make("pods", "m", "app-0", {}, spec={}, status={})
        self.objects.make("services", "m", "app", {}, spec=SPEC)
        ca = make_ca("127.0.0.1", ())
        (folder / "api.pem").write_text(ca.api)
        self._context = ssl.create_default_context(cadata=ca.certificate)
        self.api = Api(
            self.objects,
            "127.0.0.1",
            folder / "api.pem",
            namespace=lambda: "m",
            account=lambda _: "app",
            is_trusted=lambda _: True,
            changed=lambda: None,
            webhook=Webhook(lambda: self.model_operator),
            port=0,
        )

    def send(self, method: str, path: str, body: object = None) -> http.client.HTTPSConnection:
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.api.port, timeout=LONG_TIMEOUT_S, context=self._context
        )
        target = f"/api/v1/namespaces/m{path}"
        connection.request(method, target, json.dumps(body), {"Content-Type": MERGE})
        return connection

    def request(self, method: str, path: str, body: object = None) -> int:
        return code_of(self.send(method, path, body))

    def labels(self) -> dict[str, str]:
        return self.objects.get("pods", "app-0")["metadata"]["labels"]


def code_of(connection: http.client.HTTPSConnection) -> int:
    try:
        return connection.getresponse().status
    finally:
        connection.close()


def labelled(labels: dict[str, str | None]) -> dict[str, object]:
    return {"metadata": {"labels": labels}}


def assert_is_dropped(kube: Kubernetes, method: str, path: str, body: object = None) -> None:
    """Send a request, disconnect after a timeout, and assert that no object changed."""

    def everything() -> list[object]:
        return [kube.objects.list(kind)["items"] for kind in ("pods", "services")]

    before, offset = everything(), len(kube.api.requests)
    connection = kube.send(method, path, body)
    connection.sock.settimeout(SHORT_TIMEOUT_S)
    with pytest.raises(TimeoutError):
        code_of(connection)
    wait_until(lambda: len(kube.api.requests) > offset, "request is logged")
    assert kube.api.requests[offset].split()[2] == "499"
    assert everything() == before


@pytest.fixture
def kube(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Kubernetes:
    """An API server whose webhook timeout exceeds every client timeout."""
    monkeypatch.setitem(webhook.DELAYS_S, "gone", 2 * LONG_TIMEOUT_S)
    return Kubernetes(tmp_path)


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("PATCH", POD, labelled({"role": "primary"})),
        ("PATCH", POD, labelled({EXEMPT_LABEL: "true"})),
        ("PATCH", SERVICE, {"spec": {"selector": {"role": "primary"}}}),
        ("POST", "/services", {"metadata": {"name": "extra"}, "spec": SPEC}),
        ("DELETE", SERVICE, None),
    ],
)
def test_write_is_dropped_if_client_disconnects(
    kube: Kubernetes, method: str, path: str, body: object
):
    kube.model_operator = "gone"
    assert_is_dropped(kube, method, path, body)


def test_reads_bypass_webhook(kube: Kubernetes):
    kube.model_operator = "gone"
    assert [kube.request("GET", path) for path in (POD, SERVICE, "/pods")] == [200] * 3


def test_exemption_needs_label_before_and_after_write(kube: Kubernetes):
    assert kube.request("PATCH", POD, labelled({EXEMPT_LABEL: "true"})) == 200
    kube.model_operator = "gone"
    assert kube.request("PATCH", POD, labelled({"role": "primary"})) == 200
    assert_is_dropped(kube, "PATCH", POD, labelled({EXEMPT_LABEL: None}))
    assert kube.labels() == {EXEMPT_LABEL: "true", "role": "primary"}


@pytest.mark.parametrize("model_operator", ["slow", "gone"])
def test_write_succeeds_after_webhook_delay(
    kube: Kubernetes, monkeypatch: pytest.MonkeyPatch, model_operator: str
):
    monkeypatch.setitem(webhook.DELAYS_S, model_operator, 0.2)
    kube.model_operator = model_operator
    assert kube.request("PATCH", POD, labelled({"role": "primary"})) == 200
    assert kube.labels() == {"role": "primary"}


def test_patch_conflicts_if_object_changes_during_admission(kube: Kubernetes):
    def versioned_patch() -> dict[str, object]:
        version = kube.objects.get("pods", "app-0")["metadata"]["resourceVersion"]
        return {"metadata": {"resourceVersion": version, "labels": {"role": "primary"}}}

    kube.model_operator = "gone"
    waiting = kube.send("PATCH", POD, versioned_patch())
    kube.objects.set_part("pods", "app-0", "status", {"phase": "Running"})
    kube.model_operator = "ok"
    assert code_of(waiting) == 409
    assert kube.labels() == {}
    assert kube.request("PATCH", POD, versioned_patch()) == 200
