"""Production-like behaviour: profiles, slow pod starts, rollouts and memory limits."""

import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from lab import LabError, Model, bases, juju
from lab.model import PROFILES, ModelError, Settings
from lab.network import Network
from lab.pods import ContainerSpec, Pod, PodSpec
from lab.selftests.helpers.probe import (
    IDLE_S,
    PROBE,
    Recorder,
    on_hooks,
    sh,
)
from lab.selftests.helpers.sandboxed import sandboxed
from lab.waiting import wait_until

ENV = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}


def copy_of_probe(folder: Path, **changes: object) -> Path:
    """Copy the probe charm, overriding the given metadata keys."""
    changed = folder / "changed"
    shutil.copytree(PROBE, changed)
    meta = yaml.safe_load((changed / "metadata.yaml").read_text(encoding="utf-8"))
    (changed / "metadata.yaml").write_text(yaml.safe_dump({**meta, **changes}), encoding="utf-8")
    return changed


def metadata() -> dict:
    return yaml.safe_load((PROBE / "metadata.yaml").read_text(encoding="utf-8"))


# Profiles.


def test_explicit_settings_override_profile():
    settings = Settings()
    settings.update({"storage_mb": "64", "profile": "field", "lease_s": 9})
    assert settings.pod_start_s == PROFILES["field"]["pod_start_s"]
    assert (settings.storage_mb, settings.lease_s) == (64, 9.0)


def test_profile_none_restores_defaults():
    settings = Settings()
    settings.update({"profile": "field", "lease_s": 9})
    settings.update({"profile": "none"})
    assert settings == Settings(lease_s=9.0)


def test_unknown_profile_is_rejected_without_changes():
    settings = Settings()
    with pytest.raises(ModelError, match="profile"):
        settings.update({"profile": "moon"})
    assert settings == Settings()


# Pods.


@pytest.mark.long
def test_pod_start_is_delayed_by_setting(model: Model):
    model.deploy(PROBE, settings={"pod_start_s": 2})
    model.wait_idle(IDLE_S)
    killed = time.monotonic()
    recorder = Recorder(model)
    model.kill_pod("probe/0")
    with pytest.raises(LabError, match=r"is not up|has no running container"):
        model.exec("probe/0", "one", ["true"])
    recorder.wait("probe/0", "start")
    assert time.monotonic() - killed > 2


@pytest.mark.long
def test_pod_counts_as_ready_before_first_hook(model: Model, tmp_path: Path):
    """Observed on Juju: unit 1 was stopped 2 s before the new unit 2 ran its first hook."""
    model.deploy(PROBE, units=3, settings={"probe_s": 5})
    model.wait_idle(IDLE_S)
    on_hooks(model, upgrade_charm="sleep 4")
    recorder = Recorder(model)
    model.refresh("probe", copy_of_probe(tmp_path))
    model.wait_idle(3 * IDLE_S)
    times = {(h.unit, h.name): h.started for h in model.hooks(recorder.start)}
    assert times[("probe/1", "stop")] < times[("probe/2", "start")]


@pytest.mark.long
def test_rollout_waits_for_all_higher_ordinals(model: Model, tmp_path: Path):
    model.deploy(PROBE, units=3, settings={"probe_s": 1, "pod_start_s": 2})
    model.wait_idle(IDLE_S)
    on_hooks(model, upgrade_charm="sleep 6")
    recorder = Recorder(model)
    model.refresh("probe", copy_of_probe(tmp_path))
    model.wait_idle(3 * IDLE_S)
    times = {(h.unit, h.name): h.started for h in model.hooks(recorder.start)}
    # Units 2 and 1 pass their first probe before ``start``; later probes hold the rollout.
    assert times[("probe/2", "start")] < times[("probe/0", "stop")]


@pytest.mark.long
def test_oom_kill_discards_container_processes_and_files(model: Model):
    model.deploy(PROBE)
    model.wait_idle(IDLE_S)
    model.exec("probe/0", "one", ["sh", "-c", "echo x >/file; sleep 600 >/dev/null 2>&1 &"])
    recorder = Recorder(model)
    model.oom("probe/0", "one")
    recorder.wait("probe/0", "one-pebble-ready")
    assert model.exec("probe/0", "one", ["ls", "/file"]).returncode != 0
    assert model.exec("probe/0", "one", ["pgrep", "sleep"]).returncode == 1
    with pytest.raises(LabError, match="no workload container charm"):
        model.oom("probe/0", "charm")


@sandboxed
def test_exceeding_memory_limit_kills_whole_container() -> None:
    spec = PodSpec(
        name="app-0",
        app="app",
        model="m",
        hosts=("app-0.endpoints",),
        containers=(ContainerSpec("one"), ContainerSpec("two", index=1)),
        charm_dir=Path(__file__).parent / "probe-charm",
        memory_mb=64,
    )
    pod = Pod(spec, Network("m"))
    deaths: list[str] = []
    pod.on_death(lambda name, _: deaths.append(name))
    pod.start()
    limit = ["sh", "-c", "cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes"]
    assert pod.run("one", limit, env=ENV).stdout == f"{64 << 20}\n"
    for limit_mb in (96, 72):
        pod.resize_memory(limit_mb)
        assert pod.run("one", limit, env=ENV).stdout == f"{limit_mb << 20}\n"
    # Start it through Pebble, as a charm would, so that it runs in the container's cgroup.
    pebble = {**ENV, "PEBBLE_SOCKET": "/charm/container/pebble.socket"}
    greedy = ["/charm/bin/pebble", "exec", "tail", "/dev/zero"]
    assert pod.run("one", greedy, env=pebble, timeout_s=30).returncode != 0
    wait_until(lambda: deaths, "container is killed")
    assert deaths == ["one"]
    pod.restart_container("one")
    assert pod.run("one", limit, env=ENV).stdout == f"{72 << 20}\n"
    pod.kill()


# Refresh validation.


@pytest.fixture
def related(model: Model) -> Iterator[Model]:
    model.deploy(PROBE, app="probe")
    model.deploy(PROBE, app="other")
    model.integrate("probe:downstream", "other:upstream")
    model.wait_idle(IDLE_S)
    yield model


def test_refresh_dropping_related_endpoint_is_rejected(related: Model, tmp_path: Path):
    provides = {n: spec for n, spec in metadata()["provides"].items() if n != "downstream"}
    charm = copy_of_probe(tmp_path, provides=provides)
    with pytest.raises(LabError, match="would break relation"):
        related.refresh("probe", charm)
    related.remove_relation("probe", "other")
    related.wait_idle(IDLE_S)
    related.refresh("probe", charm)
    related.wait_idle(IDLE_S)


def test_refresh_changing_storage_is_rejected(model: Model, tmp_path: Path):
    model.deploy(PROBE)
    model.wait_idle(IDLE_S)
    storage = metadata()["storage"]
    changed = {name: {**spec, "description": "other words"} for name, spec in storage.items()}
    with pytest.raises(LabError, match="does not support updating storage"):
        model.refresh("probe", copy_of_probe(tmp_path, storage=changed))


@pytest.mark.parametrize("version", ["3.6.25", "4.0.18"])
def test_refresh_changes_base_only_on_request(
    model: Model, version: str, capsys: pytest.CaptureFixture[str]
):
    def refresh(*flags: str) -> str:
        code = juju.main(["refresh", "--model", model.name, "probe", *flags])
        error = capsys.readouterr().err
        assert bool(code) == bool(error)
        return error

    def image() -> str:
        spec = model.objects("statefulsets")["probe"]["spec"]["template"]["spec"]
        return spec["containers"][0]["image"].rpartition("/")[2]

    try:
        bases.interpreter("ubuntu@24.04")
    except bases.BaseError as e:
        pytest.skip(str(e))
    model.deploy(PROBE, base="ubuntu@24.04", settings={"juju_version": version})
    path, base = ("--path", str(PROBE)), ("--base", "ubuntu@26.04")
    assert "requires either --path or --switch" in refresh("--revision", "1", *base)
    assert "--path and --revision are mutually exclusive" in refresh(*path, "--revision", "1")
    assert "--switch and --path are mutually exclusive" in refresh(*path, "--switch", str(PROBE))
    assert "unrecognized resource" in refresh(*path, "--resource", "absent=x")
    assert refresh("--switch", str(PROBE), "--force-base") == ""
    assert refresh(*path, "--base", "ubuntu@24.04") == ""
    model.wait_idle(IDLE_S)
    assert image() == "charm-base:ubuntu-24.04"
    if version.startswith("4."):
        assert "incompatible base" in refresh(*path, *base)
        assert model.status()["applications"]["probe"]["base"] == "ubuntu@24.04"
        base += ("--force-base",)
    assert refresh(*path, *base) == ""
    model.wait_idle(IDLE_S)
    assert image() == "charm-base:ubuntu-26.04"


# Status history.


def test_status_history_survives_unit_removal(model: Model):
    model.deploy(PROBE)
    model.wait_idle(IDLE_S)
    sh(model, "probe/0", "status-set waiting 'for a moment'; status-set active")
    sh(model, "probe/0", "status-set --application blocked all")
    assert model.status_log("probe")[-1] == {"current": "blocked", "message": "all"}
    model.remove_unit("probe")
    model.wait(lambda s: not s["applications"]["probe"]["units"], IDLE_S, "the unit to leave")
    assert {"current": "waiting", "message": "for a moment"} in model.status_log("probe/0")
