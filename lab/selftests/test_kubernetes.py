"""The Kubernetes API as called from hooks, and label-based Service routing."""

import json
import time
from collections.abc import Iterator

import pytest

from lab import LabError, Model
from lab.kubernetes.patches import MERGE, STRATEGIC, merged
from lab.selftests.helpers.hostname_server import PORT, serve
from lab.selftests.helpers.kubernetes_api import ACCOUNT, CALL, api, label, select
from lab.selftests.helpers.probe import (
    IDLE_S,
    PROBE,
    RESOURCES,
    Recorder,
    python,
    sh,
    temporary_model,
)
from lab.waiting import wait_until

SERVICE = "probe.kube.svc.cluster.local"


@pytest.fixture(scope="module")
def kube() -> Iterator[Model]:
    """Three units that serve their host name on an open port."""
    with temporary_model("kube") as model:
        model.deploy(PROBE, units=3, resources=RESOURCES)
        model.wait_idle(IDLE_S)
        for number in range(3):
            unit = f"probe/{number}"
            serve(model, unit)
            sh(model, unit, f"open-port {PORT}")
        yield model


def backends(model: Model, host: str = SERVICE) -> set[str]:
    """Connect to a Service repeatedly; return the pods that replied, with "" for a refusal."""
    script = f"""
import socket
for _ in range(20):
    try:
        print(socket.create_connection(("{host}", {PORT}), 60).recv(64).decode())
    except ConnectionRefusedError:
        print()
"""
    process = model.spawn(["python3", "-c", script], stdout=-1, text=True)
    return set(process.communicate(timeout=120)[0].splitlines())


def wait_for_backends(model: Model, host: str, pods: set[str]) -> None:
    wait_until(lambda: backends(model, host) == pods, f"{host} routes to {pods}")


def service_ports(model: Model) -> list[int]:
    """Return the Service's ports, which are updated shortly after open-port."""
    return [port["port"] for port in model.objects("services")["probe"]["spec"]["ports"]]


def test_untrusted_application_reads_pods_and_services(kube: Model):
    status, pod = api(kube, "GET", "/pods/probe-1")
    assert status == 200 and pod["kind"] == "Pod"
    assert pod["metadata"]["namespace"] == "kube"
    assert pod["metadata"]["labels"]["app.kubernetes.io/name"] == "probe"
    assert pod["metadata"]["ownerReferences"][0]["kind"] == "StatefulSet"
    unit = kube.status()["applications"]["probe"]["units"]["probe/1"]
    assert pod["status"]["podIP"] == unit["address"]
    _, found = api(kube, "GET", "/pods?labelSelector=app.kubernetes.io/name%3Dprobe")
    assert [each["metadata"]["name"] for each in found["items"]] == [
        "probe-0",
        "probe-1",
        "probe-2",
    ]
    assert api(kube, "GET", "/pods?labelSelector=role")[1]["items"] == []
    among = "statefulset.kubernetes.io/pod-name+in+(probe-1,probe-9),app.kubernetes.io/name"
    _, found = api(kube, "GET", f"/pods?labelSelector={among}")
    assert [each["metadata"]["name"] for each in found["items"]] == ["probe-1"]
    _, services = api(kube, "GET", "/services")
    names = [each["metadata"]["name"] for each in services["items"]]
    assert names == ["probe", "probe-endpoints"]
    spec = services["items"][0]["spec"]
    assert spec["selector"] == {"app.kubernetes.io/name": "probe"}
    assert [port["port"] for port in spec["ports"]] == [PORT]
    assert services["items"][1]["spec"]["clusterIP"] == "None"


@pytest.mark.long
def test_forbidden_and_unknown_resources_are_refused(kube: Model):
    offset = len(kube.api_requests())
    assert api(kube, "GET", "/pods/probe-9")[0] == 404
    for method, path in (
        ("POST", "/services"),
        ("DELETE", "/services/probe"),
        ("DELETE", "/pods/probe-0"),
        ("PUT", "/services/probe"),
        ("GET", "/secrets"),
        ("GET", "=/api/v1/namespaces/other/pods"),
        ("GET", "=/apis/apps/v1/namespaces/kube/statefulsets"),
        ("GET", "=/api/v1/nodes"),
    ):
        status, answer = api(kube, method, path, {})
        assert (status, answer["reason"]) == (403, "Forbidden"), (method, path, answer)
        assert 'User "system:serviceaccount:kube:probe" cannot' in answer["message"]
    for authorization in ("Bearer wrong", "Bearer ", "Basic x"):
        assert api(kube, "GET", "/pods", headers={"Authorization": authorization})[0] == 401
    assert len(kube.api_requests(offset)) == 12
    assert kube.api_requests(offset)[0].startswith("GET /api/v1/namespaces/kube/pods/probe-9 404 ")


@pytest.mark.long
def test_invalid_patch_changes_nothing(kube: Model):
    before = kube.objects("pods")["probe-0"], kube.objects("services")["probe"]
    for path, patch, code in (
        ("/pods/probe-0", {"metadata": {"labels": {"role": "two words"}}}, 422),
        ("/pods/probe-0", {"metadata": {"labels": {"role": "x" * 64}}}, 422),
        ("/pods/probe-0", {"metadata": {"name": "other"}}, 422),
        ("/pods/probe-0", {"metadata": {"resourceVersion": "1"}}, 409),
        ("/pods/probe-0", {"spec": {"containers": []}}, 422),
        ("/services/probe", {"spec": {"clusterIP": "10.0.0.1"}}, 422),
        ("/services/probe", {"spec": {"ports": []}}, 422),
    ):
        assert api(kube, "PATCH", path, patch)[0] == code, patch
    assert api(kube, "PATCH", "/pods/probe-0", {}, kind="application/json")[0] == 415
    assert (kube.objects("pods")["probe-0"], kube.objects("services")["probe"]) == before


def test_api_certificate_is_signed_by_cluster_ca(kube: Model):
    code = CALL.format(
        account=ACCOUNT, method="GET", path="/pods", body="", kind=MERGE, headers={}
    )
    assert python(kube, "probe/0", code)[0] == 200  # type: ignore[index]
    without_ca = code.replace('cafile=account + "/ca.crt"', "")
    failed = kube.run("probe/0", "python", {"code": without_ca})
    assert failed.status == "failed" and "CERTIFICATE_VERIFY_FAILED" in failed.results["stderr"]
    for container in ("charm", "one", "two"):
        files = kube.exec("probe/0", container, ["ls", ACCOUNT]).stdout.split()
        assert files == ["ca.crt", "namespace", "token"]


def test_service_routes_to_ready_pods_matching_selector(kube: Model):
    wait_for_backends(kube, SERVICE, {"probe-0", "probe-1", "probe-2"})
    select(kube, role="primary")
    wait_for_backends(kube, SERVICE, {""})
    label(kube, 1, role="primary")
    wait_for_backends(kube, SERVICE, {"probe-1"})
    label(kube, 2, role="primary")
    label(kube, 1, role="replica")
    wait_for_backends(kube, SERVICE, {"probe-2"})
    # Opening another port preserves the selector.
    sh(kube, "probe/0", "open-port 7001")
    kube.wait(lambda _: service_ports(kube) == [PORT, 7001], 20)
    assert kube.objects("services")["probe"]["spec"]["selector"]["role"] == "primary"
    sh(kube, "probe/0", "close-port 7001")
    # A recreated pod has only the labels from the StatefulSet's template.
    recorder = Recorder(kube)
    kube.kill_pod("probe/2")
    recorder.wait("probe/2", "start")
    recorder.settled("probe/2")
    serve(kube, "probe/2")
    assert "role" not in kube.objects("pods")["probe-2"]["metadata"]["labels"]
    wait_for_backends(kube, SERVICE, {""})
    select(kube, role=None)
    wait_for_backends(kube, SERVICE, {"probe-0", "probe-1", "probe-2"})


@pytest.mark.long
def test_terminating_or_unstarted_pod_gets_no_connections(kube: Model):
    label(kube, 0, role="primary")
    select(kube, role="primary")
    wait_for_backends(kube, SERVICE, {"probe-0"})
    kube.config("probe", {"hooks": json.dumps({"stop": "sleep 2", "start": "sleep 2"})})
    kube.wait_idle(IDLE_S)
    kube.kill_pod("probe/0", graceful=True)
    assert backends(kube) == {""}
    kube.wait(
        lambda _: (
            kube.objects("pods").get("probe-0", {}).get("status", {}).get("podIP") is not None
        ),
        20,
    )
    assert backends(kube) == {""}
    kube.config("probe", {"hooks": "{}"})
    kube.wait_idle(IDLE_S, hold_s=0.5)
    serve(kube, "probe/0")
    select(kube, role=None)


@pytest.mark.long
def test_publish_not_ready_addresses_routes_to_unready_pods(kube: Model):
    def publish(value: bool) -> None:
        patch = {"spec": {"publishNotReadyAddresses": value}}
        assert api(kube, "PATCH", "/services/probe", patch)[0] == 200

    kube.config(
        "probe", {"hooks": json.dumps({"start": "until [ -e /tmp/go ]; do sleep 0.1; done"})}
    )
    kube.wait_idle(IDLE_S)
    recorder = Recorder(kube)
    kube.kill_pod("probe/2")
    recorder.wait("probe/2", "config-changed")
    serve(kube, "probe/2")
    label(kube, 2, role="starting")
    select(kube, role="starting")
    wait_for_backends(kube, SERVICE, {""})
    publish(True)
    wait_for_backends(kube, SERVICE, {"probe-2"})
    publish(False)
    select(kube, role=None)
    kube.exec("probe/2", "charm", ["touch", "/tmp/go"])
    kube.config("probe", {"hooks": "{}"})
    kube.wait_idle(IDLE_S, hold_s=0.5)


@pytest.mark.long
def test_trust_allows_creating_and_deleting_services(kube: Model):
    owner = kube.objects("pods")["probe-0"]["metadata"]["ownerReferences"]
    wanted = {
        "metadata": {"name": "probe-extra", "ownerReferences": owner},
        "spec": {"selector": {"role": "extra"}, "ports": [{"name": "p", "port": PORT}]},
    }
    assert api(kube, "POST", "/services", wanted)[0] == 403
    recorder = Recorder(kube)
    kube.trust("probe")
    recorder.wait("probe/0", "config-changed")
    assert api(kube, "POST", "/services", wanted)[0] == 201
    assert api(kube, "POST", "/services", wanted)[0] == 409
    label(kube, 1, role="extra")
    wait_for_backends(kube, "probe-extra.kube.svc.cluster.local", {"probe-1"})
    assert api(kube, "DELETE", "/services/probe-extra")[0] == 200
    assert api(kube, "GET", "/services/probe-extra")[0] == 404
    kube.trust("probe", False)
    assert api(kube, "POST", "/services", wanted)[0] == 403
    kube.wait_idle(IDLE_S)


def test_patch_times_out_without_model_operator(kube: Model):
    patch = json.dumps({"metadata": {"labels": {"asked": "yes"}}})
    code = CALL.format(
        account=ACCOUNT, method="PATCH", path="/pods/probe-0", body=patch, kind=MERGE, headers={}
    )
    offset = len(kube.api_requests())
    kube.settings({"model_operator": "gone"})
    failed = kube.run("probe/0", "python", {"code": code})
    assert failed.status == "failed" and "TimeoutError" in failed.results["stderr"]
    kube.wait(lambda _: kube.api_requests(offset) != [], 60)
    kube.settings({"model_operator": "ok"})
    assert kube.api_requests(offset)[0].split()[2] == "499"
    assert "asked" not in kube.objects("pods")["probe-0"]["metadata"]["labels"]


@pytest.mark.long
def test_kube_api_setting_simulates_outages(kube: Model):
    kube.settings({"kube_api": "forbidden"})
    status, answer = api(kube, "GET", "/pods/probe-0")
    assert (status, answer["reason"]) == (403, "Forbidden")
    for mode, error in (("off", "ConnectionRefusedError"), ("silent", "TimeoutError")):
        kube.settings({"kube_api": mode})
        time.sleep(0.2)
        failed = kube.run(
            "probe/0",
            "python",
            {
                "code": CALL.format(
                    account=ACCOUNT, method="GET", path="/pods", body="", kind=MERGE, headers={}
                )
            },
        )
        assert failed.status == "failed" and error in failed.results["stderr"], mode
    with pytest.raises(LabError, match="kube_api"):
        kube.settings({"kube_api": "broken"})
    kube.settings({"kube_api": "absent"})
    kube.kill_pod("probe/0")
    recorder = Recorder(kube)
    recorder.wait("probe/0", "start")
    kube.wait_idle(IDLE_S)
    assert "KUBERNETES" not in sh(kube, "probe/0", "env")
    assert kube.exec("probe/0", "charm", ["ls", ACCOUNT]).returncode != 0
    kube.settings({"kube_api": "ok"})


def test_application_removal_deletes_its_services(model: Model):
    model.deploy(PROBE, resources=RESOURCES, trust=True)
    model.wait_idle(IDLE_S)
    owner = model.objects("pods")["probe-0"]["metadata"]["ownerReferences"]
    wanted = {
        "metadata": {"name": "probe-extra", "ownerReferences": owner},
        "spec": {"selector": {"role": "extra"}, "ports": [{"port": PORT}]},
    }
    assert api(model, "POST", "/services", wanted)[0] == 201
    model.deploy(PROBE, app="other", resources=RESOURCES)
    model.remove_application("probe")
    model.wait(lambda status: "probe" not in status["applications"], IDLE_S)
    assert sorted(model.objects("services")) == ["other", "other-endpoints"]


@pytest.mark.parametrize("kind", [MERGE, STRATEGIC])
def test_patch_merges_maps_and_deletes_null_keys(kind: str):
    old = {"spec": {"selector": {"a": "1"}, "type": "ClusterIP"}}
    new = merged(old, {"spec": {"selector": {"b": "2", "a": None}}}, kind)
    assert new == {"spec": {"selector": {"b": "2"}, "type": "ClusterIP"}}
    assert old == {"spec": {"selector": {"a": "1"}, "type": "ClusterIP"}}


def test_only_strategic_patch_merges_lists():
    old = {"ports": [{"port": 1, "name": "one"}, {"port": 2, "name": "two"}]}
    patch = {"ports": [{"port": 2, "name": "zwei"}, {"port": 3, "name": "three"}]}
    assert merged(old, patch, MERGE) == patch
    assert [port["name"] for port in merged(old, patch, STRATEGIC)["ports"]] == [
        "one",
        "zwei",
        "three",
    ]
    gone = {"ports": [{"port": 1, "$patch": "delete"}], "$patch": "merge"}
    assert merged(old, gone, STRATEGIC)["ports"] == [{"port": 2, "name": "two"}]
    assert merged(old, {"$patch": "replace", "x": 1}, STRATEGIC) == {"x": 1}
