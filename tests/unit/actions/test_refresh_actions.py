# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Statuses and actions based on the pod agent's report on refreshes and pod placement."""

import json
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ops import testing

import constants as c
from tests.unit.support.juju import APP, Juju, host, image_of
from workload.agent import PodAgent

PAUSE = "pause-after-unit-refresh"
CONSTRAINT = (
    f"tags=anti-pod.app.kubernetes.io/name={APP},anti-pod.topology-key=kubernetes.io/hostname"
)
NO_WORKLOAD, NO_DATA = {"check-workload-container": False}, {"check-compatibility": False}
IN_YAML = "Rollback: see juju status --format=yaml"
NOT_REFRESHED = f"Not refreshed yet. To roll back: juju refresh {APP} --path OLD_FILE (+1 more)"
NO_OTHERS = {"run-pre-refresh-checks": False}


def config_dir(juju: Juju, number: int) -> Path:
    return Path(juju.container(number, c.SENTINEL).mounts["etc"].source)


def report(juju: Juju, **fields: Any) -> None:
    """Stub every pod agent's maintenance report, as a file and as ``show-refresh`` output."""
    text = json.dumps({"isForbidden": False, "refresh": None, **fields})
    status = json.dumps({"maintenance": json.loads(text)})
    for number in range(juju.size):
        (config_dir(juju, number) / Path(c.HELPERS_STATUS).name).write_text(status)
        shows = testing.Exec([c.AGENT, "show-refresh"], stdout=text)
        juju.set_container(number, c.SENTINEL, execs={shows, *image_of()})


def refresh(phase: str, refreshed: tuple[int, ...] = (2,), image: str = "") -> dict[str, Any]:
    pod = min(refreshed) - (phase in ("paused", "replacing"))
    pods = [f"{APP}-{number}" for number in refreshed]
    return {"phase": phase, "pod": f"{APP}-{pod}", "refreshed": pods, "pods": 3, "oldImage": image}


@pytest.fixture
def released(monkeypatch: pytest.MonkeyPatch) -> list[bool]:
    """Record the ``ends_pause`` argument of each ``release_pod`` call."""
    found: list[bool] = []

    def release(_: PodAgent, ends_pause: bool) -> str:
        found.append(ends_pause)
        return f"{APP}-1"

    monkeypatch.setattr(PodAgent, "release_pod", release)
    return found


def test_paused_refresh_shows_resume_and_rollback_commands(juju: Juju):
    report(juju, refresh=refresh("paused", image="redis:7.2.16"))
    Path(juju.context(0).charm_root, ".juju-charm").write_text("ch:amd64/redis-k8s-57\n")
    command = f"juju refresh {APP} --revision 57 --resource redis-image=redis:7.2.16"
    paused = f"Refresh paused, 1 of 3 pods: juju run {APP}/2 resume-refresh"
    text = f"{paused}; Rollback: see juju run {APP}/0 status"
    own = f"Not refreshed yet. To roll back: {command}"
    after = juju.update_status(0)
    assert after.app_status == testing.BlockedStatus(f"{text} (+1 more)")
    assert after.unit_status == testing.ActiveStatus(f"{own} (+1 more)")
    shown = {"app_status": after.app_status, "unit_status": after.unit_status}
    juju.run(0, lambda on, _: on.action("status"), **shown)
    results = juju.context(0).action_results
    assert results["app-status"] == f"blocked: {text}; To roll back: {command}"
    assert results["unit-status"] == f"active: {own}; {paused}"
    assert juju.update_status(1).unit_status == testing.ActiveStatus()
    assert juju.action(0, "status")["rollback"] == command
    assert juju.action(2, "status")["rollback"] == IN_YAML


def test_rollback_undoes_change_of_base(juju: Juju):
    report(juju, refresh=refresh("paused") | {"oldBase": "ubuntu@24.04"})
    flags = "--base ubuntu@24.04 --force-base"
    command = f"juju refresh {APP} --path OLD_FILE {flags}"
    shown = juju.update_status(0).unit_status.message
    assert shown == f"Not refreshed yet. To roll back: {command} (+1 more)"
    assert juju.action(0, "status")["rollback"] == command
    assert juju.action(2, "status")["rollback"] == f"A rollback needs {flags}; {IN_YAML}"


def test_change_of_pod_resources_is_not_called_refresh(juju: Juju):
    report(juju, refresh=refresh("copying", image="redis:7.2.16") | {"keepsCharm": True})
    assert juju.update_status(0).app_status == testing.MaintenanceStatus(
        f"Pod update, 1 of 3 pods: {APP}/2 cannot take over yet"
    )
    report(juju, refresh=refresh("paused") | {"keepsCharm": True})
    assert juju.update_status(0).app_status.message.endswith("undo the change to the pods")


def test_rollout_for_an_option_names_it(juju: Juju):
    report(juju, refresh=refresh("copying") | {"keepsCharm": True, "option": "memory"})
    assert juju.update_status(0).app_status == testing.MaintenanceStatus(
        f"Applying memory, 1 of 3 pods: {APP}/2 cannot take over yet"
    )
    report(juju, refresh=refresh("paused") | {"keepsCharm": True, "option": "memory"})
    hint = "To roll back, set memory to its former value"
    assert juju.update_status(0).app_status.message.endswith(hint)


def test_refreshed_leader_refers_to_unit_statuses_for_rollback_command(juju: Juju):
    """The units that know the command may run no actions."""
    report(juju, refresh=refresh("paused"))
    juju.leader = 2
    progress = f"Refresh paused, 1 of 3 pods: juju run {APP}/2 resume-refresh"
    assert juju.update_status(2).app_status.message == f"{progress}; {IN_YAML}"
    shown = juju.update_status(0).unit_status.message
    assert shown == NOT_REFRESHED


def test_second_unit_shows_rollback_command_if_first_was_refreshed_out_of_order(juju: Juju):
    early = {"pod": f"{APP}-1", "ahead": [f"{APP}-0"]}
    report(juju, refresh=refresh("paused", (0, 2)) | early)
    progress = (
        f"Refresh paused, 2 of 3 pods: juju run {APP}/2 resume-refresh; "
        f"Refreshed out of order: {APP}/0 (+1 more)"
    )
    after = juju.update_status(0)
    assert after.app_status == testing.BlockedStatus(progress)
    assert after.unit_status == testing.ActiveStatus()
    assert juju.update_status(1).unit_status.message == NOT_REFRESHED.replace("+1", "+2")


def test_highest_unit_lists_units_on_which_juju_runs_no_hooks(juju: Juju):
    report(juju, refresh=refresh("paused"))
    assert juju.update_status(2).unit_status == testing.ActiveStatus()
    report(juju, refresh=refresh("paused") | {"withoutHooks": [f"{APP}-0", f"{APP}-1"]})
    shown = juju.update_status(2).unit_status.message
    assert shown.endswith("resume-refresh; Juju runs no hooks or actions on units 0, 1 (+1 more)")


def test_broken_image_blocks_app_until_unit_starts(juju: Juju):
    report(juju, refresh=refresh("starting", image="redis:7.2.16"))
    ended = juju.path(2, c.SENTINEL, c.SENTINEL_STATUS)
    ended.parent.mkdir(exist_ok=True)
    ended.write_text(json.dumps({"ended": "exit status 127: no libssl"}))
    juju.cluster.freeze(host(2))
    own = juju.update_status(2).unit_status
    assert own.name == "blocked" and "exit status 127: no libssl" in own.message
    assert juju.peers_changed(0, by=2).app_status == testing.BlockedStatus(
        f"Refresh failed, {APP}/2 cannot start; Rollback: see juju run {APP}/0 status (+2 more)"
    )
    ended.unlink()
    juju.update_status(2)
    assert juju.peers_changed(0, by=2).app_status.name == "maintenance"


def test_only_pausing_refresh_requires_juju_trust(juju: Juju):
    report(juju, isForbidden=True)
    assert juju.update_status(0).app_status == testing.ActiveStatus()
    juju.config = {PAUSE: " First"}
    shown = juju.config_changed(0).app_status
    assert (shown.name, shown.message.split(":")[0]) == ("blocked", f"{PAUSE} needs trust")
    assert json.loads((config_dir(juju, 0) / "cluster.json").read_text())["pauseAfter"] == "first"


def test_config_changed_signals_possible_trust_change_to_agent(juju: Juju):
    signal = config_dir(juju, 1) / Path(c.TRUST_SIGNAL).name
    juju.update_status(1)
    assert not signal.exists()
    juju.config_changed(1)
    assert signal.exists()


@pytest.mark.parametrize("is_only_node", [False, True])
def test_shared_node_warns_only_on_multi_node_cluster(juju: Juju, is_only_node: bool):
    nodes = {f"{APP}-{number}": "worker-1" for number in range(3)}
    report(juju, nodes=nodes, isModelSpread=not is_only_node)
    note = juju.action(1, "status")["nodes"]
    assert "worker-1" in note and CONSTRAINT in note
    warning = "Most units share one node: run the status action to spread them (worker-1)"
    assert juju.update_status(0).app_status == testing.ActiveStatus(
        "" if is_only_node else warning
    )


def test_anti_affinity_command_keeps_existing_constraints(juju: Juju):
    report(juju, nodes={f"{APP}-0": "worker-1", f"{APP}-2": "worker-1"}, isModelSpread=True)
    _, commands = juju.action(0, "status")["nodes"].split("replaces all pods: ")
    fake = 'juju() { if [ "$1" = constraints ]; then echo arch=amd64 mem=4G; else echo "$@"; fi; }'
    sets, applies = subprocess.check_output(
        f"{fake}; {commands}", shell=True, text=True
    ).splitlines()
    assert sets == f"set-constraints {APP} arch=amd64 mem=4G {CONSTRAINT}"
    assert re.fullmatch(r"model-config extra-info=spread-\d+", applies)


@pytest.mark.parametrize(
    ("action", "params", "phase"),
    [
        ("resume-refresh", {}, "paused"),
        ("resume-refresh", {"check-health-of-refreshed-units": False}, "starting"),
        ("force-refresh-start", NO_DATA, "copying"),
        ("force-refresh-start", NO_DATA | NO_WORKLOAD, "starting"),
    ],
)
def test_refresh_action_releases_next_pod(
    juju: Juju, released: list[bool], action: str, params: dict[str, bool], phase: str
):
    report(juju, refresh=refresh(phase))
    results = juju.action(1, action, **params)
    assert results == {"result": f"Kubernetes is replacing the pod of {APP}/1"}
    assert released == [action == "resume-refresh"]


@pytest.mark.parametrize(
    ("action", "params", "fields", "words"),
    [
        ("resume-refresh", {}, {}, "No refresh is paused"),
        ("resume-refresh", {}, {"refresh": refresh("replacing")}, "No refresh is paused"),
        ("resume-refresh", {}, {"isForbidden": True}, "juju trust"),
        ("resume-refresh", {}, {"refresh": refresh("copying")}, "cannot take over yet"),
        ("force-refresh-start", {}, {"refresh": refresh("paused")}, "at least one"),
        ("force-refresh-start", NO_DATA, {"refresh": refresh("starting")}, "container=false"),
        ("force-refresh-start", NO_OTHERS, {"refresh": refresh("copying")}, "compatibility=false"),
        ("force-refresh-start", NO_DATA, {"refresh": refresh("copying", (1, 2))}, "past its"),
    ],
)
def test_rejected_refresh_action_gives_reason(
    juju: Juju,
    released: list[bool],
    action: str,
    params: dict[str, bool],
    fields: dict[str, Any],
    words: str,
):
    report(juju, **fields)
    with pytest.raises(testing.ActionFailed, match=words):
        juju.action(0, action, **params)
    assert released == []


def test_force_refresh_start_checks_other_units(juju: Juju, released: list[bool]):
    report(juju, refresh=refresh("copying"))
    juju.cluster.redises[host(1)].frozen = True
    with pytest.raises(testing.ActionFailed, match=f"{APP}/1.*run-pre-refresh-checks=false"):
        juju.action(0, "force-refresh-start", **NO_DATA)
    juju.action(0, "force-refresh-start", **NO_DATA, **NO_OTHERS)
    assert released == [False]


def test_status_action_has_the_statuses_that_juju_status_cuts(juju: Juju):
    long = "a cause; " * 20
    statuses = {"unit_status": testing.ActiveStatus(), "app_status": testing.BlockedStatus(long)}
    for number, expected in ((0, f"blocked: {long}"), (1, None)):
        juju.run(number, lambda on, _: on.action("status"), **statuses)
        results = juju.context(number).action_results
        assert (results["unit-status"], results.get("app-status")) == ("active", expected)


def test_status_action_shows_charm_version_of_its_unit(juju: Juju):
    juju.charms = {0: "9+0123456789ab", 1: "10+ba9876543210"}
    assert {n: juju.action(n, "status")["charm-version"] for n in juju.charms} == juju.charms


def test_pre_refresh_check_warns_only_without_trust(juju: Juju):
    report(juju)
    assert "warning" not in juju.action(0, "pre-refresh-check")
    report(juju, isForbidden=True)
    warning = juju.action(0, "pre-refresh-check")["warning"]
    assert "the only copy" in warning and warning.endswith(f"juju trust {APP} --scope=cluster")


def test_pre_refresh_check_warns_a_single_unit_without_persistence(deploy):
    juju = deploy(1).form()
    assert "warning" not in juju.action(0, "pre-refresh-check")
    juju.config = {"persistence": "none"}
    juju.config_changed(0)
    assert "erases the data" in juju.action(0, "pre-refresh-check")["warning"]
