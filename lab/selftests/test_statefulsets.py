"""StatefulSet revisions and partitioned rollouts."""

import shutil
import time
from pathlib import Path

import pytest

from lab import Model
from lab.kubernetes.objects import POD_GRACE_S
from lab.selftests.helpers.kubernetes_api import api
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES, Recorder, sh
from lab.waiting import wait_until


def path_of(model: Model) -> str:
    return f"=/apis/apps/v1/namespaces/{model.name}/statefulsets/probe"


def set_partition(model: Model, partition: object) -> int:
    patch = {"spec": {"updateStrategy": {"rollingUpdate": {"partition": partition}}}}
    # Patch from unit 1: lowering the partition restarts unit 0, which would kill its action.
    return api(model, "PATCH", path_of(model), patch, unit="probe/1")[0]


def revisions(model: Model) -> tuple[str, str]:
    """Wait until the model is idle; return the current and the update revision."""
    model.wait_idle(IDLE_S, hold_s=0.3)
    status = model.objects("statefulsets")["probe"]["status"]
    return status["currentRevision"], status["updateRevision"]


def pod_revisions(model: Model) -> list[str]:
    pods = model.objects("pods").values()
    return [pod["metadata"]["labels"]["controller-revision-hash"] for pod in pods]


def has_new_charm(model: Model, unit: str) -> bool:
    return sh(model, unit, "cat version || true") == "two\n"


def test_partition_pauses_refresh_and_rollback(model: Model, tmp_path: Path):
    changed = shutil.copytree(PROBE, tmp_path / "changed")
    (changed / "version").write_text("two\n")
    model.deploy(PROBE, units=2, resources=RESOURCES)
    old, update = revisions(model)
    assert pod_revisions(model) == [old, old] and update == old
    assert api(model, "GET", path_of(model))[0] == set_partition(model, 1) == 403
    model.trust("probe")
    assert api(model, "GET", path_of(model))[1]["spec"]["replicas"] == 2
    assert api(model, "PATCH", path_of(model), {"spec": {"replicas": 1}})[0] == 400
    assert set_partition(model, -1) == 422
    assert set_partition(model, 1) == 200

    model.refresh("probe", changed)
    current, new = revisions(model)
    assert current == old != new and pod_revisions(model) == [old, new]

    assert [has_new_charm(model, unit) for unit in ("probe/0", "probe/1")] == [False, True]

    # A rollback is a new revision, so the partition applies to it too.
    model.refresh("probe", PROBE)
    current, back = revisions(model)
    assert current == old and back not in (old, new) and pod_revisions(model) == [old, back]
    assert not has_new_charm(model, "probe/1")

    recorder = Recorder(model)
    assert set_partition(model, 0) == 200
    assert revisions(model) == (back, back) and pod_revisions(model) == [back, back]
    assert "stop" in recorder.names("probe/0") and "stop" not in recorder.names("probe/1")


def test_juju_4_1_counts_partition_from_start_and_drops_resources(model: Model):
    model.deploy(PROBE, units=3, resources=RESOURCES, settings={"juju_version": "4.1.0"})
    model.trust("probe")
    old, _ = revisions(model)
    assert model.remove_unit("probe") == ["probe/0"]
    revisions(model)
    assert set_partition(model, 1) == 200

    limit = {"name": "one", "resources": {"requests": {"cpu": "1"}}}
    pod = model.objects("statefulsets")["probe"]["spec"]["template"]["spec"]
    containers = [each | limit if each["name"] == "one" else each for each in pod["containers"]]
    patch = {"spec": {"template": {"spec": {"containers": containers}}}}
    assert api(model, "PATCH", path_of(model), patch, unit="probe/1")[0] == 200
    _, new = revisions(model)
    assert new != old and pod_revisions(model) == [old, new]

    model.restart_controller()
    assert revisions(model) == (old, old) and pod_revisions(model) == [old, old]
    spec = model.objects("statefulsets")["probe"]["spec"]
    assert (spec["ordinals"], spec["replicas"]) == ({"start": 1}, 2)
    assert spec["updateStrategy"]["rollingUpdate"] == {"partition": 1}


def test_untrusted_application_can_replace_pod_by_deadline(model: Model):
    model.deploy(PROBE, units=2, resources=RESOURCES)
    revisions(model)
    before = model.objects("pods")["probe-1"]
    assert api(model, "PATCH", "/pods/probe-1", {"spec": {"activeDeadlineSeconds": 1}})[0] == 200

    def is_gone() -> bool:
        metadata = model.objects("pods").get("probe-1", {}).get("metadata", {})
        assert "deletionTimestamp" not in metadata
        return metadata.get("uid") != before["metadata"]["uid"]

    wait_until(is_gone, "the pod has stopped", IDLE_S)
    revisions(model)
    after = model.objects("pods")["probe-1"]
    assert after["metadata"]["uid"] != before["metadata"]["uid"]
    assert after["spec"] == before["spec"]


def test_deletion_can_shorten_grace_period(model: Model):
    model.deploy(PROBE, units=2, resources=RESOURCES, trust=True)
    revisions(model)
    before = model.objects("pods")["probe-1"]["metadata"]["uid"]
    model.freeze("probe/1")
    assert api(model, "DELETE", "/pods/probe-1", {"gracePeriodSeconds": 0})[0] == 400
    assert api(model, "DELETE", "/pods/probe-1", {"gracePeriodSeconds": 1})[0] == 200
    began_s = time.monotonic()

    def is_gone() -> bool:
        return model.objects("pods").get("probe-1", {}).get("metadata", {}).get("uid") != before

    wait_until(is_gone, "the pod is killed", IDLE_S)
    assert time.monotonic() - began_s < POD_GRACE_S * 2 / 3


@pytest.mark.parametrize("cause", ["recreated", "reconnected"])
def test_restarted_uniter_on_old_revision_runs_no_hooks(model: Model, cause: str):
    model.deploy(PROBE, units=2, resources=RESOURCES, trust=True)
    revisions(model)
    model.elect("probe/0")
    assert set_partition(model, 1) == 200
    model.refresh("probe", PROBE)
    old, new = revisions(model)

    recorder = Recorder(model)
    if cause == "recreated":
        model.kill_pod("probe/0")
    else:
        model.restart_controller()

    def unit() -> dict:
        return model.status()["applications"]["probe"]["units"]["probe/0"]

    model.wait(lambda _: "not communicating" in unit()["agent"]["message"], IDLE_S)
    assert pod_revisions(model) == [old, new] and unit()["leader"]

    def is_charm_ready() -> bool | None:
        # A pod that has just been created reports no containers yet.
        containers = model.objects("pods")["probe-0"]["status"].get("containerStatuses", ())
        return next((each["ready"] for each in containers if each["name"] == "charm"), None)

    if cause == "recreated":
        wait_until(lambda: is_charm_ready() is False, "the charm container is not ready", IDLE_S)

    on_delete = {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}}
    assert api(model, "PATCH", path_of(model), on_delete, unit="probe/1")[0] == 200
    assert set_partition(model, 0) == 422
    other = {"preconditions": {"uid": "of-another-pod"}}
    assert api(model, "DELETE", "/pods/probe-0", other, unit="probe/1")[0] == 409
    assert recorder.names("probe/0") == []
    assert api(model, "DELETE", "/pods/probe-0", unit="probe/1")[0] == 200
    recorder.wait("probe/0", "start")
    assert pod_revisions(model) == [new, new] and "stop" not in recorder.names("probe/0")


@pytest.mark.parametrize(("version", "is_seen"), [("3.6.28", False), ("4.0.18", True)])
def test_unit_on_old_revision_sees_config_changes_only_on_juju_4(
    model: Model, version: str, is_seen: bool
):
    model.deploy(PROBE, units=2, resources=RESOURCES, trust=True)
    model.settings({"juju_version": version})
    revisions(model)
    assert set_partition(model, 1) == 200
    model.refresh("probe", PROBE)
    revisions(model)

    recorder = Recorder(model)
    model.config("probe", {"number": 7})
    revisions(model)
    assert ("config-changed" in recorder.names("probe/0")) == is_seen
    assert ("7" in sh(model, "probe/0", "config-get number")) == is_seen
    assert "7" in sh(model, "probe/1", "config-get number")

    assert set_partition(model, 0) == 200
    revisions(model)
    assert "7" in sh(model, "probe/0", "config-get number")


def test_recreated_statefulset_adopts_only_pods(model: Model):
    model.deploy(PROBE, resources=RESOURCES)
    before = revisions(model)
    pod = model.objects("pods")["probe-0"]["metadata"]
    metadata = {"name": "owned", "ownerReferences": pod["ownerReferences"]}
    model.create_object("services", {"metadata": metadata, "spec": {"ports": [{"port": 80}]}})

    model.recreate_statefulset("probe")
    uid = model.objects("statefulsets")["probe"]["metadata"]["uid"]
    adopted = model.objects("pods")["probe-0"]["metadata"]
    assert adopted["ownerReferences"][0]["uid"] == uid != pod["ownerReferences"][0]["uid"]
    assert adopted["uid"] == pod["uid"] and revisions(model) == before
    assert "ownerReferences" not in model.objects("services")["owned"]["metadata"]

    model.remove_application("probe")
    model.wait_idle(IDLE_S, hold_s=0.3)
    assert list(model.objects("services")) == ["owned"]
