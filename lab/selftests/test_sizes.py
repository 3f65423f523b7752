"""The expansion of claims, and memory requests in the pod template."""

import pytest

from lab import LabError, Model
from lab.kubernetes.claims import KIND
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES
from lab.waiting import wait_until


def test_claim_grows_at_a_restart_and_never_shrinks(model: Model):
    settings = {"storage_mb": 4, "expansion": "forbidden", "storage_quota_mb": 16}
    settings["imported_volumes"] = True
    model.deploy(PROBE, units=1, resources=RESOURCES, settings=settings)
    model.wait_idle(IDLE_S)
    name = next(iter(model.objects(KIND)))

    def request(size: str) -> None:
        model.patch_object(KIND, name, {"spec": {"resources": {"requests": {"storage": size}}}})

    def status() -> dict:
        return model.objects(KIND)[name]["status"]

    with pytest.raises(LabError, match="must support resize"):
        request("8Mi")
    model.settings({"expansion": "restart"})
    for size, why in (("2Mi", "can not be less"), ("1Gi", "exceeded quota")):
        with pytest.raises(LabError, match=why):
            request(size)
    request("8Mi")
    wait_until(lambda: "FileSystemResizePending" in str(status()), "a grown device", IDLE_S)
    assert status()["capacity"] == {"storage": "4Mi"}
    model.kill_pod("probe/0")
    grown = {"phase": "Bound", "capacity": {"storage": "8Mi"}}
    wait_until(lambda: status() == grown, "a grown file system", IDLE_S)
    assert model.fill_disk("probe/0", name.removesuffix("-probe-0")) > 7 << 20
    assert not model.objects(KIND)[name]["metadata"].get("labels")

    model.settings({"expansion": "node-failing"})
    request("12Mi")
    wait_until(lambda: "NodeResizeError" in str(status()), "a failure on the node", IDLE_S)
    assert "FileSystemResizePending" in str(status())


def test_request_survives_refresh_but_not_a_new_statefulset(model: Model):
    model.deploy(PROBE, units=1, resources=RESOURCES, settings={"node_memory_mb": 1024})
    model.wait_idle(IDLE_S)
    template = model.objects("statefulsets")["probe"]["spec"]["template"]
    template["spec"]["containers"][1]["resources"] = {"requests": {"memory": "2Gi"}}
    model.patch_object("statefulsets", "probe", {"spec": {"template": template}})
    wait_until(lambda: "Insufficient memory" in str(model.objects("pods")), "Pending", IDLE_S)

    model.refresh("probe", PROBE)
    assert "2Gi" in str(model.objects("statefulsets"))
    model.recreate_statefulset("probe")
    wait_until(lambda: "Running" in str(model.objects("pods")), "a running pod", IDLE_S)
