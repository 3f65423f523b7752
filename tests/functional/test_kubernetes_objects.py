# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The leader keeps Kubernetes objects with lightkube, here against the lab's API server."""

import importlib
import logging
import threading
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers.options import Config
from core.state import ClientsView, ClusterState
from core.values.exposure import ExposureRecord, ExposureView, ExternalReport
from core.values.maintenance import MaintenanceView, ObjectsRecord, Resize
from decisions.kubernetes import claims, plan, services
from lab.kubernetes.api import Api
from lab.kubernetes.ca import make_ca, write_account
from lab.kubernetes.objects import NAME_LABEL, Objects
from lab.kubernetes.webhook import Webhook
from loop import kubernetes
from tests.unit.support.states import at_rest
from workload.kubernetes import Kubernetes

APP, NAMESPACE, ADDRESS, GIB = "redis-k8s", "demo", "127.0.0.1", 2**30
PRIMARY, REPLICAS, BUDGET = (
    f"{APP}-{e}" for e in ("primary-external", "replicas-external", "majority")
)
PLAIN = APP + c.PLAIN_SUFFIX
SELECTOR = {NAME_LABEL: APP, "role": "primary"}
BUDGETS, CLAIMS = "poddisruptionbudgets", "persistentvolumeclaims"
IN_USE = "NodeResizeError=rpc error: code = FailedPrecondition desc = the volume is in use"
CORRUPT = "NodeResizeError=rpc error: code = Internal desc = resize2fs has failed"
PENDING = "FileSystemResizePending="


class Server:
    """An API server with a StatefulSet and two pods, and the state of a leader."""

    def __init__(self, folder: Path):
        self.is_trusted, self.model_operator = True, "ok"
        self.objects = Objects(threading.RLock(), lambda: "10.152.183.99")
        self.objects.admission[CLAIMS] = lambda *_: None
        self.state = replace(at_rest(), now_s=time.time() + 10)
        authority, self.account = make_ca(ADDRESS, ()), folder / "account"
        write_account(self.account, "secret", NAMESPACE, authority)
        (folder / "api.pem").write_text(authority.api)
        self.api = Api(
            self.objects,
            ADDRESS,
            folder / "api.pem",
            namespace=lambda: NAMESPACE,
            account=lambda token: APP if token == "secret" else None,
            is_trusted=lambda _: self.is_trusted,
            changed=lambda: None,
            webhook=Webhook(lambda: self.model_operator),
            port=0,
        )
        self.make_statefulset()
        for number, kind in enumerate(("ExternalIP", "InternalIP")):
            status = {"addresses": [{"type": kind, "address": f"203.0.113.{number}"}]}
            self.objects.make("nodes", "", f"n{number}", {}, spec={}, status=status)
            volumes = [{"name": "a", "persistentVolumeClaim": {"claimName": f"data-{number}"}}]
            spec = {"containers": [], "nodeName": f"n{number}", "volumes": volumes}
            labels, status = {NAME_LABEL: APP}, {"hostIP": f"10.2.0.{number}"}
            self.objects.make(
                "pods", NAMESPACE, f"{APP}-{number}", labels, spec=spec, status=status
            )

    def make_statefulset(self) -> dict:
        strategy = {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}
        spec = {"selector": {}, "template": {}, "updateStrategy": strategy}
        parts = {"spec": spec, "status": {"replicas": 2}}
        return self.objects.make("statefulsets", NAMESPACE, APP, {}, **parts)["metadata"]

    def add(self, kind: str, name: str, spec: dict, **metadata: Any) -> None:
        self.objects.create(
            kind, NAMESPACE, {"metadata": {"name": name, **metadata}, "spec": spec}
        )

    def add_service(self, name: str, kind: str, **metadata: Any) -> None:
        spec = {"type": kind, "selector": SELECTOR, "ports": [{"port": 6379}]}
        self.add("services", name, spec, labels={NAME_LABEL: APP}, **metadata)

    def hook(self, **changes: Any) -> ObjectsRecord:
        self.state = state = replace(self.state, **changes)
        self.api.requests.clear()
        self.seen = kubernetes.converge(Kubernetes(lambda: False), state)
        self.is_unfinished = plan.is_unfinished(state, self.seen)
        return plan.record(state, self.seen)

    def expose(self, kind: str, **fields: Any) -> ExternalReport:
        self.hook(exposure=ExposureView(ExposureRecord(kind, is_closing=not kind, **fields)))
        report = services.report(self.state, self.seen)
        assert report
        return replace(report, id="")

    def spec(self, name: str, kind: str = "services") -> dict:
        return self.objects.get(kind, name)["spec"]

    def names(self, kind: str = "services") -> set[str]:
        return set(self.objects.of_kind(kind))

    @property
    def writes(self) -> list[str]:
        return [each for each in self.api.requests if not each.startswith("GET")]


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    made = Server(tmp_path)
    monkeypatch.setattr(c, "SERVICE_ACCOUNT", str(made.account))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", ADDRESS)
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(made.api.port))
    return made


def test_requests_that_succeed_are_not_logged(server: Server, caplog: pytest.LogCaptureFixture):
    importlib.import_module("charm")
    caplog.set_level(logging.DEBUG)
    server.hook()
    assert server.api.requests
    assert [each.name for each in caplog.records if each.name.startswith("http")] == []


# The disruption budget and owners


def test_budget_keeps_majority_but_allows_one_eviction(server: Server):
    for units, limit in {1: 1, 2: 1, 4: 1, 5: 2, 7: 3, 3: 1}.items():
        assert server.hook(planned=tuple(map(str, range(units)))) == ObjectsRecord()
        assert server.spec(BUDGET, BUDGETS)["maxUnavailable"] == limit and not server.is_unfinished


def test_objects_of_previous_version_are_not_written(server: Server):
    owned = {"ownerReferences": [{"apiVersion": "a", "kind": "b", "name": APP, "uid": "1"}]}
    stage = {
        "key": "redis-k8s/stage",
        "operator": "NotIn",
        "values": ["no-data", "synced"],
    }  # codespell:ignore
    expressions = [{"key": "role", "operator": "Exists"}, stage]
    selector = {"matchLabels": {NAME_LABEL: APP}, "matchExpressions": expressions}
    server.add(BUDGETS, BUDGET, {"selector": selector, "maxUnavailable": 1}, **owned)
    spec = {"type": "NodePort", "selector": SELECTOR, "ports": [{"name": "redis", "port": 6379}]}
    spec["publishNotReadyAddresses"] = True
    server.add("services", PRIMARY, spec, annotations={"redis-k8s/annotations": ""}, **owned)
    assert server.expose("NodePort", is_primary_only=True).primary and server.writes == []

    server.objects.of_kind(BUDGETS)[BUDGET]["spec"]["selector"] = {"matchLabels": {}}
    server.hook()
    assert server.spec(BUDGET, BUDGETS)["selector"] == selector


@pytest.mark.parametrize(
    ("selector", "selects"),
    [
        (None, False),
        ({}, True),
        ({"matchLabels": {NAME_LABEL: "web"}}, False),
        ({"matchExpressions": [{"key": NAME_LABEL, "operator": "In", "values": [APP]}]}, True),
        ({"matchExpressions": [{"key": "tier", "operator": "Exists"}]}, False),
        ({"matchExpressions": [{"key": "tier", "operator": "DoesNotExist"}]}, True),
    ],
)
def test_budget_of_user_replaces_own_if_it_selects_the_pods(server: Server, selector, selects):
    server.hook()
    server.add(BUDGETS, "team", {"selector": selector, "minAvailable": "50%"})
    assert server.hook().other_budget == ("team" if selects else "")
    assert (BUDGET in server.names(BUDGETS)) != selects


def test_orphans_are_adopted_only_by_new_statefulset(server: Server):
    def owners() -> dict[str, list[str]]:
        found = server.objects.of_kind("services") | server.objects.of_kind(BUDGETS)
        return {
            name: [owner["uid"] for owner in each["metadata"].get("ownerReferences", [])]
            for name, each in found.items()
        }

    own = (PRIMARY, f"{APP}-primary", f"{APP}-replicas", BUDGET)
    server.add_service(PRIMARY, "LoadBalancer", annotations={c.OWN_ANNOTATIONS: ""})
    for name in (*own[1:3], REPLICAS, "mine"):
        server.add_service(name, "ClusterIP")
    server.add(BUDGETS, BUDGET, {"maxUnavailable": 1})
    server.make_statefulset()["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    server.hook()
    assert not any(owners().values())
    uid = server.make_statefulset()["uid"]
    server.hook()
    assert owners() == {REPLICAS: [], "mine": []} | {name: [uid] for name in own}


def test_other_nodes_are_looked_for_only_if_pods_share_one(server: Server):
    assert not server.hook().has_other_nodes and "/nodes" not in str(server.api.requests)
    nodes = {f"{APP}-{number}": "n0" for number in range(3)}
    assert server.hook(maintenance=MaintenanceView(nodes=nodes)).has_other_nodes


# Services


def test_load_balancers_are_created_reported_updated_and_deleted(server: Server):
    both = {"example.com/kept": "1", "example.com/dropped": "2"}
    found = server.expose("LoadBalancer", annotations={"primary": both, "replicas": both})
    assert found == ExternalReport("", pending=PRIMARY) and server.is_unfinished
    for name, role, ingress in (
        (PRIMARY, "primary", {"ip": "2001:db8::1"}),
        (REPLICAS, "replica", {"hostname": "lb.example.com"}),
    ):
        made = server.objects.get("services", name)
        assert made["metadata"]["ownerReferences"][0]["name"] == APP
        assert made["metadata"]["annotations"]["example.com/dropped"] == "2"
        assert [port["targetPort"] for port in made["spec"]["ports"]] == [6379]
        assert made["spec"]["selector"] == {NAME_LABEL: APP, "role": role}
        server.objects.set_part(
            "services", name, "status", {"loadBalancer": {"ingress": [ingress]}}
        )

    live = server.objects.of_kind("services")[PRIMARY]
    live["metadata"]["annotations"]["cloud.example.com/id"] = "7"
    live["spec"]["ports"].append({"name": "sentinel", "port": 26379, "targetPort": 26379})
    live["spec"]["selector"]["zone"] = "a"
    found = server.expose("LoadBalancer", annotations={"primary": {"example.com/kept": "3"}})
    assert (found.primary, found.replicas) == (("[2001:db8::1]:6379",), ("lb.example.com:6379",))
    assert not server.is_unfinished
    assert server.objects.get("services", PRIMARY)["metadata"]["annotations"] == {
        "example.com/kept": "3",
        "cloud.example.com/id": "7",
        "redis-k8s/annotations": "example.com/kept",
    }
    assert [port["port"] for port in server.spec(PRIMARY)["ports"]] == [6379]
    assert server.spec(PRIMARY)["selector"] == SELECTOR
    assert server.expose("").is_closed and server.names() == set()


def test_service_that_is_being_deleted_is_awaited(server: Server):
    server.expose("LoadBalancer", is_primary_only=True)
    metadata = server.objects.of_kind("services")[PRIMARY]["metadata"]
    metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert not server.expose("").is_closed and server.is_unfinished
    assert server.expose("LoadBalancer", is_primary_only=True).pending == PRIMARY


@pytest.mark.parametrize("keeps_trust", [True, False])
def test_node_ports_are_reported_and_closed_even_after_trust_is_gone(server: Server, keeps_trust):
    def exposed() -> set[str]:
        return {name for name in server.names() if server.spec(name)["type"] != "ClusterIP"}

    found, port = server.expose("NodePort"), server.spec(PRIMARY)["ports"][0]["nodePort"]
    assert found.primary == (f"10.2.0.1:{port}", f"203.0.113.0:{port}") and found.replicas
    server.is_trusted = keeps_trust
    found = server.expose("NodePort", is_primary_only=True)
    assert exposed() == {PRIMARY} and f"10.2.0.1:{port}" in found.primary and not found.error
    assert server.expose("") == ExternalReport("", is_closed=True) and exposed() == set()
    assert not server.is_unfinished


def test_service_of_user_is_reported_but_not_modified_without_trust(server: Server):
    server.is_trusted = False
    assert server.expose("LoadBalancer") == ExternalReport("", is_closed=True, needs_trust=True)
    for name, app, port in (("a-stranger", "other", 30001), ("mine", APP, 30002)):
        ports = [{"port": 7000, "targetPort": 6379, "nodePort": port}]
        spec = {"type": "NodePort", "selector": SELECTOR | {NAME_LABEL: app}, "ports": ports}
        server.add("services", name, spec)
    addresses = ("10.2.0.0:30002", "10.2.0.1:30002")
    assert server.expose("NodePort") == ExternalReport("", is_closed=True, primary=addresses)
    assert server.writes == [] and not server.is_unfinished
    assert server.expose("").is_closed and server.writes == []


def test_foreign_service_with_same_name_is_reported_and_not_adopted(server: Server):
    server.add("services", PRIMARY, {"selector": {"app": "web"}, "ports": [{"port": 80}]})
    found = server.expose("LoadBalancer")
    assert found.is_refused and found.error == f'services "{PRIMARY}" already exists'
    assert server.expose("").is_closed and server.spec(PRIMARY)["selector"] == {"app": "web"}


def test_closing_succeeds_without_service_account(server: Server):
    (server.account / "token").unlink()
    found = server.expose("NodePort")
    assert found.is_refused and found.error == "no service account"
    assert server.expose("") == ExternalReport("", is_closed=True)


def test_token_is_not_sent_to_server_without_cluster_certificate(server: Server):
    write_account(server.account, "secret", NAMESPACE, make_ca(ADDRESS, ()))
    found = server.expose("")
    assert "certificate" in found.error and not (found.is_closed or found.is_refused)
    assert server.api.requests == [] and server.is_unfinished


def test_plain_port_has_its_own_service_that_stays_internal(server: Server):
    clients = ClientsView(without_tls=frozenset({"flask"}))
    assert not server.hook(clients=clients).has_plain_service
    server.expose("NodePort")
    assert server.hook(config=Config(tls=True)).has_plain_service
    ports = {
        name: [each["port"] for each in server.spec(name)["ports"]] for name in server.names()
    }
    assert ports == {PRIMARY: [6379], REPLICAS: [6379], PLAIN: [c.PLAIN_PORT]}
    assert server.spec(PLAIN)["selector"] == SELECTOR | {"role": "replica"}
    server.objects.of_kind("services")[PLAIN]["spec"]["type"] = "NodePort"
    server.is_trusted = False
    assert server.hook().has_plain_service and server.spec(PLAIN)["type"] == "ClusterIP"
    server.is_trusted = True
    assert not server.hook(clients=ClientsView()).has_plain_service and PLAIN not in server.names()


# A slow API


def test_failover_ends_the_wait_for_a_slow_request(server: Server):
    server.model_operator = "gone"
    api, state = Kubernetes(lambda: server.names() == {PRIMARY}), server.state
    exposure = ExposureView(ExposureRecord("NodePort", is_primary_only=True))
    # The Service is exempt from the webhook, but the patch of this budget takes 10 s.
    server.add(BUDGETS, BUDGET, {"maxUnavailable": 0})
    seen = kubernetes.converge(api, replace(state, exposure=exposure))
    assert server.spec(BUDGET, BUDGETS)["maxUnavailable"] == 0 and plan.is_unfinished(state, seen)


# Claims


def growing(server: Server, *conditions: list[str], request: str = "2Gi") -> ClusterState:
    """Add claims of 1 GiB with conditions as ``TYPE=MESSAGE``; return the state an hour later."""
    since = datetime.fromtimestamp(int(server.state.now_s), UTC).isoformat()
    for name, texts in (*((f"data-{n}", e) for n, e in enumerate(conditions)), ("web", [CORRUPT])):
        found = [
            {"type": kind, "status": "True", "message": message, "lastTransitionTime": since}
            for kind, _, message in (each.partition("=") for each in texts)
        ]
        status = {"phase": "Bound", "capacity": {"storage": "1Gi"}, "conditions": found}
        spec = {"resources": {"requests": {"storage": request}}}
        server.objects.make(CLAIMS, NAMESPACE, name, {}, spec=spec, status=status)
    return replace(server.state, config=Config(volume_bytes=2 * GIB))


def is_restart_requested(server: Server) -> bool:
    metadata = server.objects.get("statefulsets", APP)["metadata"]
    return c.RESTART_REQUEST in metadata.get("annotations", {})


@pytest.mark.parametrize(
    ("conditions", "cause", "number", "restarts"),
    [
        ([["Resizing="]], "growing", 0, False),
        ([["Resizing="], []], "ignored", 1, False),
        ([["Unused="]], "ignored", 0, False),
        ([["Resizing=", "ControllerResizeError=no space"]], "refused", 0, False),
        ([[PENDING]], "awaits-restart", 0, True),
        ([[PENDING, IN_USE]], "awaits-restart", 0, True),
        ([[PENDING], [PENDING, CORRUPT]], "refused", 1, False),
    ],
)
def test_claim_has_the_state_of_its_resize_conditions(server, conditions, cause, number, restarts):
    server.state = growing(server, *conditions)
    first = server.hook().volume
    assert first and first.cause == ("refused" if cause == "refused" else "growing")
    assert not is_restart_requested(server)
    later = server.hook(now_s=server.state.now_s + claims.ONLINE_RESIZE_S).volume
    assert later and (later.cause, later.pod) == (cause, f"{APP}-{number}")
    assert is_restart_requested(server) == restarts and server.is_unfinished


def test_volume_that_is_still_in_use_after_a_restart_is_refused(server: Server):
    server.state = growing(server, [PENDING, IN_USE])
    server.hook(now_s=server.state.now_s + 3600)
    pod = server.objects.of_kind("pods")[f"{APP}-0"]
    pod["metadata"]["creationTimestamp"] = "2100-01-01T00:00:00Z"
    detail = IN_USE.partition("=")[2]
    assert server.hook().volume == Resize(2 * GIB, "refused", f"{APP}-0", detail=detail)
    assert not is_restart_requested(server)


@pytest.mark.parametrize(
    ("before", "condition", "after"),
    [("1Gi", [], "2048Mi"), ("3Gi", [], "3Gi"), ("3Gi", ["ControllerResizeError=full"], "2048Mi")],
)
def test_request_is_lowered_only_if_the_driver_refuses_it(server, before, condition, after):
    server.state = growing(server, condition, request=before)
    server.hook()
    sizes = [server.spec(name, CLAIMS)["resources"]["requests"] for name in ("data-0", "web")]
    assert sizes == [{"storage": after}, {"storage": before}]
    server.hook()
    assert server.writes == []


def test_size_needs_trust_and_is_not_polled_for_without_it(server: Server):
    server.state, server.is_trusted = growing(server, []), False
    assert server.hook().volume == Resize(2 * GIB, "forbidden") and not server.is_unfinished
