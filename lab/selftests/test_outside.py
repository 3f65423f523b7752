"""External access through node ports and load balancers."""

import threading
from collections.abc import Iterator

import pytest

from lab import LabError, Model
from lab.kubernetes.errors import ApiError
from lab.kubernetes.objects import Objects
from lab.kubernetes.patches import MERGE
from lab.selftests.helpers.hostname_server import PORT, query_hostname, serve
from lab.selftests.helpers.kubernetes_api import api, label
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES, temporary_model


@pytest.fixture(scope="module")
def kube() -> Iterator[Model]:
    """Two trusted units on two nodes, each serving its host name."""
    with temporary_model("outside") as model:
        model.deploy(PROBE, units=2, resources=RESOURCES, settings={"nodes": 2}, trust=True)
        model.wait_idle(IDLE_S, hold_s=0.3)
        for unit in ("probe/0", "probe/1"):
            serve(model, unit)
        yield model


def service(name: str, kind: str, **port: object) -> dict:
    ports = [{"name": "p", "port": 80, "targetPort": PORT, **port}]
    spec = {"type": kind, "selector": {name: "yes"}, "ports": ports}
    return {"metadata": {"name": name}, "spec": spec}


def node_addresses(model: Model) -> list[str]:
    return [node["status"]["addresses"][0]["address"] for node in model.objects("nodes").values()]


def ingress(model: Model, name: str) -> list[str]:
    balancer = model.objects("services")[name]["status"]["loadBalancer"]
    return [each["ip"] for each in balancer.get("ingress", [])]


def wait_for_reply(model: Model, host: str, port: int, answer: str) -> None:
    model.wait(lambda _: query_hostname(model.spawn_outside, host, port) == answer, 60, answer)


def test_node_port_routes_by_label_on_every_node(kube: Model):
    status, made = api(kube, "POST", "/services", service("ported", "NodePort"))
    assert status == 201
    port = made["spec"]["ports"][0]["nodePort"]
    first, second = node_addresses(kube)
    wait_for_reply(kube, first, port, "refused")
    label(kube, 1, ported="yes")
    for address in (first, second):
        wait_for_reply(kube, address, port, "probe-1")
    label(kube, 0, ported="yes")
    label(kube, 1, ported=None)
    wait_for_reply(kube, second, port, "probe-0")


def test_load_balancer_routes_once_address_is_assigned(kube: Model):
    kube.settings({"load_balancer": "pending"})
    label(kube, 1, balanced="yes")
    made = kube.create_object("services", service("balanced", "LoadBalancer"))
    wait_for_reply(kube, node_addresses(kube)[0], made["spec"]["ports"][0]["nodePort"], "probe-1")
    assert ingress(kube, "balanced") == []
    kube.settings({"load_balancer": "ok"})
    kube.wait(lambda _: ingress(kube, "balanced") != [], 60)
    (address,) = ingress(kube, "balanced")
    wait_for_reply(kube, address, 80, "probe-1")
    assert api(kube, "PATCH", "/services/balanced", {"spec": {"type": "ClusterIP"}})[0] == 200
    wait_for_reply(kube, address, 80, "silent")
    assert ingress(kube, "balanced") == []
    kube.delete_object("services", "balanced")
    with pytest.raises(LabError, match="not found"):
        kube.delete_object("services", "balanced")


def test_external_client_cannot_reach_pods_cluster_ips_or_dns(kube: Model):
    label(kube, 0, inner="yes")
    made = kube.create_object("services", service("inner", "ClusterIP"))
    name = "inner.outside.svc.cluster.local"
    kube.wait(lambda _: query_hostname(kube.spawn, name, 80) == "probe-0", 60)
    pod = kube.objects("pods")["probe-0"]["status"]["podIP"]
    assert query_hostname(kube.spawn_outside, pod) == "Network is unreachable"
    assert (
        query_hostname(kube.spawn_outside, made["spec"]["clusterIP"], 80)
        == "Network is unreachable"
    )
    assert query_hostname(kube.spawn_outside, name, 80) == "no such name"


@pytest.mark.long
def test_external_access_works_over_ipv6(model: Model):
    model.deploy(PROBE, resources=RESOURCES, settings={"ip_families": "ipv6,ipv4"})
    model.wait_idle(IDLE_S, hold_s=0.3)
    serve(model, "probe/0", ipv6=True)
    label(model, 0, six="yes")
    made = model.create_object("services", service("six", "LoadBalancer"))
    wait_for_reply(
        model, node_addresses(model)[0], made["spec"]["ports"][0]["nodePort"], "probe-0"
    )
    wait_for_reply(model, ingress(model, "six")[0], 80, "probe-0")


@pytest.fixture
def objects() -> Objects:
    made = Objects(threading.RLock(), lambda: "10.152.183.11")
    made.create("services", "m", service("first", "NodePort", nodePort=30001))
    return made


def test_node_port_is_kept_until_type_becomes_cluster_ip(objects: Objects):
    def node_port(patch: dict) -> int | None:
        patched = objects.patch("services", "first", {"spec": patch}, MERGE)
        return patched["spec"]["ports"][0].get("nodePort")

    assert node_port(service("first", "LoadBalancer")["spec"]) == 30001
    assert node_port({"type": "ClusterIP"}) is None
    assert node_port({"type": "NodePort"}) in range(30000, 32768)


@pytest.mark.parametrize(
    ("wanted", "words"),
    [
        (service("second", "NodePort", nodePort=30001), "already allocated"),
        (service("second", "NodePort", nodePort=80), "not in the valid range"),
        (service("second", "ClusterIP", nodePort=30002), "may not be used"),
        (service("second", "nodeport"), "Unsupported value"),
        ({"metadata": {"name": "second", "annotations": {"a": 1}}}, "expected string"),
        ({"metadata": {"name": "second", "annotations": {"a b": ""}}}, "annotations: Invalid"),
    ],
)
def test_invalid_service_is_rejected(objects: Objects, wanted: dict, words: str):
    with pytest.raises(ApiError, match=words):
        objects.create("services", "m", wanted)
    assert list(objects.of_kind("services")) == ["first"]
