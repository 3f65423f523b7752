"""Nodes, the scheduler, disruption budgets and drains."""

from collections.abc import Iterator

import pytest

from lab import LabError, Model
from lab.cli import main as cli
from lab.kubernetes import budgets
from lab.kubernetes.errors import InvalidError
from lab.selftests.helpers.kubernetes_api import api
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES, Recorder, temporary_model

BUDGETS = "=/apis/policy/v1/namespaces/nodes/poddisruptionbudgets"
NODES = ["node-0", "node-1", "node-2"]


@pytest.fixture(scope="module")
def kube() -> Iterator[Model]:
    """Three units on three nodes."""
    with temporary_model("nodes") as model:
        model.deploy(PROBE, units=3, resources=RESOURCES, settings={"nodes": 3})
        model.wait_idle(IDLE_S, hold_s=0.3)
        yield model


def pod_nodes(model: Model) -> list[str | None]:
    return [pod["spec"].get("nodeName") for pod in model.objects("pods").values()]


def budget(model: Model, **limit: object) -> dict:
    owners = model.objects("pods")["probe-0"]["metadata"]["ownerReferences"]
    selector = {"matchLabels": {"app.kubernetes.io/name": "probe"}}
    return {
        "metadata": {"name": "probe", "ownerReferences": owners},
        "spec": {"selector": selector, **limit},
    }


def test_nodes_and_budgets_are_readable_only_with_trust(kube: Model):
    assert pod_nodes(kube) == NODES
    pod = api(kube, "GET", "/pods/probe-1")[1]
    for path in ("=/api/v1/nodes/node-1", BUDGETS):
        assert api(kube, "GET", path)[0] == 403
    kube.trust("probe")
    node = api(kube, "GET", "=/api/v1/nodes/node-1")[1]
    assert {"type": "InternalIP", "address": pod["status"]["hostIP"]} in node["status"][
        "addresses"
    ]
    assert node["metadata"]["labels"]["kubernetes.io/hostname"] == pod["spec"]["nodeName"]
    assert len(api(kube, "GET", "=/api/v1/nodes")[1]["items"]) == 3
    with pytest.raises(LabError, match="cannot be lowered"):
        kube.settings({"nodes": 2})
    with pytest.raises(LabError, match='"node-9" not found'):
        kube.drain("node-0", "node-9")
    assert kube.objects("nodes")["node-0"]["spec"] == {}


def test_drain_respects_disruption_budget(kube: Model):
    kube.trust("probe")
    assert api(kube, "POST", BUDGETS, budget(kube, maxUnavailable=0))[0] == 201
    recorder = Recorder(kube)
    with pytest.raises(LabError, match="probe-0: its eviction would violate"):
        kube.drain("node-0", timeout_s=0)
    assert api(kube, "PATCH", f"{BUDGETS}/probe", {"spec": {"maxUnavailable": 1}})[0] == 200
    assert api(kube, "GET", f"{BUDGETS}/probe")[1]["status"]["disruptionsAllowed"] == 1
    kube.drain("node-0", "node-1")
    kube.wait_idle(IDLE_S, hold_s=0.3)
    assert pod_nodes(kube) == ["node-2"] * 3
    ran = [(h.unit, h.name) for h in kube.hooks(recorder.start) if h.name in ("stop", "start")]
    assert ran == [(unit, name) for unit in ("probe/0", "probe/1") for name in ("stop", "start")]
    assert api(kube, "DELETE", f"{BUDGETS}/probe")[0] == 200
    kube.uncordon(*NODES)


def test_pods_are_pending_while_all_nodes_are_cordoned(
    kube: Model, capsys: pytest.CaptureFixture[str]
):
    kube.settings({"scheduler": "pack"})
    assert cli(["-m", kube.name, "drain", *NODES]) == 0
    kube.wait(lambda _: pod_nodes(kube) == [None] * 3, 60)
    assert cli(["-m", kube.name, "uncordon", "node-1", "node-2"]) == 0
    kube.wait(lambda _: pod_nodes(kube) == ["node-1"] * 3, 60)
    assert cli(["-m", kube.name, "nodes"]) == 0
    assert [line.split() for line in capsys.readouterr().out.splitlines()[1:3]] == [
        ["node-0", "cordoned", "10.2.0.10"],
        ["node-1", "ready", "10.2.0.11", "probe-0", "probe-1", "probe-2"],
    ]
    kube.wait_idle(IDLE_S, hold_s=0.3)


def test_budget_is_deleted_with_owning_statefulset(kube: Model):
    kube.create_object("poddisruptionbudgets", budget(kube, minAvailable=3))
    kube.create_object("poddisruptionbudgets", {"metadata": {"name": "unowned"}})
    kube.remove_application("probe")
    kube.wait(lambda status: status["applications"] == {}, IDLE_S)
    assert list(kube.objects("poddisruptionbudgets")) == ["unowned"]
    assert kube.objects("statefulsets") == {}


@pytest.mark.parametrize(
    ("limit", "ready", "evicts_ready", "evicts_unready"),
    [
        ({"maxUnavailable": 1}, 3, True, True),
        ({"maxUnavailable": 1}, 2, False, True),
        ({"maxUnavailable": 1}, 1, False, False),
        ({"maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow"}, 1, False, True),
        ({"maxUnavailable": "34%"}, 2, True, True),
        ({"minAvailable": 2}, 3, True, True),
        ({"minAvailable": "50%"}, 2, False, True),
    ],
)
def test_budget_allows_eviction_by_ready_count(
    limit: dict, ready: int, evicts_ready: bool, evicts_unready: bool
):
    owned = {"labels": {}, "ownerReferences": [{"name": "app"}]}
    pods = [{"metadata": {"name": name, **owned}} for name in "abc"]
    found = {"spec": {"selector": {}, **limit}}
    found["status"] = budgets.status(found, pods, set("abc"[:ready]), {"app": 3})
    assert (budgets.allows(found, True), budgets.allows(found, False)) == (
        evicts_ready,
        evicts_unready,
    )


def test_pod_that_leaves_selector_counts_as_unavailable_from_next_recount():
    owned = {"resourceVersion": "1", "ownerReferences": [{"name": "app"}]}
    pods = [{"metadata": {"name": n, "uid": n, "labels": {"role": n}, **owned}} for n in "abc"]
    selector = {"matchExpressions": [{"key": "role", "operator": "Exists"}]}
    found = {"metadata": {"uid": "1"}, "spec": {"selector": selector, "maxUnavailable": 1}}
    controller = budgets.Controller()

    def allowed() -> int:
        found["status"] = controller.status(found, pods, set("abc"), {"app": 3})
        return found["status"]["disruptionsAllowed"]

    assert allowed() == 1
    pods[0]["metadata"] |= {"labels": {}, "resourceVersion": "2"}
    assert allowed() == 1
    pods[1]["metadata"]["resourceVersion"] = "3"
    assert allowed() == 0


@pytest.mark.parametrize(
    "spec",
    [
        {"minAvailable": 1, "maxUnavailable": 1},
        {"minAvailable": -1},
        {"minAvailable": "1"},
        {"selector": {"matchExpressions": [{"key": "role", "operator": "In"}]}},
    ],
)
def test_invalid_budget_is_rejected(spec: dict):
    with pytest.raises(InvalidError):
        budgets.check(spec)
