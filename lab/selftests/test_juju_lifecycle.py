"""End-to-end tests of pod restarts, faults, scaling and the CLI, using the probe charm."""

import json
import os
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path

import pytest
import yaml

from lab import LabError, Model, sandbox
from lab.cli import main as cli
from lab.selftests.helpers.probe import (
    IDLE_S,
    PROBE,
    Recorder,
    agent_of,
    block_at,
    leader_of,
    on_hooks,
    open_gate,
    python,
    sh,
    wait_at_gate,
)
from lab.waiting import wait_until

# Pods.


def test_killed_pod_is_replaced_and_keeps_storage(shared: Model):
    unit = "probe/1"
    before = shared.status()["applications"]["probe"]["units"][unit]["address"]
    sh(shared, unit, "touch /srv/data/kept charm-file /tmp/pod-file")
    recorder = Recorder(shared)
    shared.kill_pod(unit)
    names = recorder.started(unit)
    assert names[:3] == ["upgrade-charm", "config-changed", "start"]
    assert sorted(names[3:]) == ["one-pebble-ready", "two-pebble-ready"]
    assert recorder.names("probe/0") == []
    assert shared.status()["applications"]["probe"]["units"][unit]["address"] != before
    assert "kept" in shared.exec(unit, "one", ["ls", "/srv/data"]).stdout
    found = sh(shared, unit, "ls /srv/data /tmp .")
    assert "kept" in found and "charm-file" not in found and "pod-file" not in found


def test_graceful_pod_deletion_runs_stop_first(shared: Model):
    recorder = Recorder(shared)
    shared.kill_pod("probe/1", graceful=True)
    names = recorder.started("probe/1")
    assert names[:4] == ["stop", "upgrade-charm", "config-changed", "start"]


def test_hook_interrupted_by_pod_kill_is_retried_first(shared: Model):
    on_hooks(
        shared, update_status="test -e /srv/data/second || { touch /srv/data/second; sleep 60; }"
    )
    recorder = Recorder(shared)
    shared.update_status("probe/2")
    shared.wait(
        lambda _: "second" in shared.exec("probe/2", "one", ["ls", "/srv/data"]).stdout, IDLE_S
    )
    shared.kill_pod("probe/2")
    names = recorder.started("probe/2")
    assert names[:3] == ["update-status", "update-status", "start"]
    assert "upgrade-charm" not in names
    on_hooks(shared)


def test_interrupted_stop_hook_is_retried_before_start(shared: Model):
    on_hooks(shared, stop="test -e /srv/data/cut || { touch /srv/data/cut; sleep 60; }")
    recorder = Recorder(shared)
    shared.kill_pod("probe/2", graceful=True, grace_s=1.0)
    names = recorder.started("probe/2")
    assert names[:3] == ["stop", "stop", "start"]
    assert sorted(names[3:]) == ["one-pebble-ready", "two-pebble-ready"]
    assert [h.rc for h in shared.hooks(recorder.start)][:3] == [-signal.SIGKILL, 0, 0]
    # The retried stop is not final: the next restart runs the usual hooks.
    shared.kill_pod("probe/2", graceful=True)
    assert recorder.settled("probe/2")[5:9] == ["stop", "upgrade-charm", "config-changed", "start"]
    on_hooks(shared)


def test_dns_record_tracks_pod_address(shared: Model):
    host = "probe-1.probe-endpoints"
    resolve = ["python3", "-c", f"import socket; print(socket.gethostbyname({host!r}))"]

    def address() -> str:
        return shared.status()["applications"]["probe"]["units"]["probe/1"]["address"]

    assert shared.exec("probe/0", "one", resolve).stdout.strip() == address()
    shared.kill_pod("probe/1", hold_s=10 * IDLE_S)
    gone = shared.exec("probe/0", "one", resolve)
    assert gone.returncode != 0
    shared.return_pod("probe/1")
    shared.wait_idle(IDLE_S)
    old = address()
    shared.settings({"dns_vanish_s": 30})
    shared.kill_pod("probe/1", hold_s=10 * IDLE_S)
    assert shared.exec("probe/0", "one", resolve).stdout.strip() == old
    shared.settings({"dns_vanish_s": 0})
    shared.return_pod("probe/1")
    shared.wait_idle(IDLE_S)
    assert address() != old
    assert shared.exec("probe/0", "one", resolve).stdout.strip() == address()
    spawned = shared.spawn(resolve, stdout=subprocess.PIPE, text=True)
    assert spawned.communicate()[0].strip() == address()


@pytest.mark.parametrize("is_cut", [False, True])
def test_elect_waits_for_running_leader_hook(shared: Model, is_cut: bool):
    leader = leader_of(shared.status())
    other = "probe/1" if leader == "probe/0" else "probe/0"
    gate = f"elect-{is_cut}"
    on_hooks(shared, update_status=f"{block_at(gate)}; sleep 1.5; test $(is-leader) = True")
    shared.wait_idle(IDLE_S)
    shared.update_status(leader)
    wait_at_gate(shared, leader, gate)
    since = len(shared.hooks())
    if is_cut:
        shared.cut(leader)
        shared.heal(leader)
    open_gate(shared, leader, gate)
    shared.elect(other)
    assert leader_of(shared.status()) == other
    ended = [(each.name, each.rc) for each in shared.hooks(since) if each.unit == leader]
    assert ended[:1] == [("update-status", 0)]
    shared.elect(leader)
    on_hooks(shared)


def test_partitioned_agent_disconnects_and_restarts_on_heal(shared: Model):
    on_hooks(shared, update_status=f"{block_at('cut')}; is-leader")
    recorder = Recorder(shared)
    shared.update_status("probe/2")
    wait_at_gate(shared, "probe/2", "cut")
    shared.cut("probe/2")
    open_gate(shared, "probe/2", "cut")
    recorder.wait("probe/2", "update-status")
    assert agent_of(shared.status(), "probe/2") == "lost"
    assert [record.cut_off for record in shared.hooks() if record.unit == "probe/2"][-1]
    shared.config("probe", {"number": 5})
    recorder.wait("probe/0", "config-changed")
    assert recorder.names("probe/2") == ["update-status"]
    shared.heal("probe/2")
    names = recorder.started("probe/2")
    assert names[:3] == ["update-status", "update-status", "start"]
    assert "config-changed" in names and "one-pebble-ready" in names
    on_hooks(shared)


def test_hook_record_shows_disconnect_even_after_heal(shared: Model):
    on_hooks(shared, update_status=f"{block_at('lost')}; is-leader || {{ {block_at('healed')}; }}")
    recorder = Recorder(shared)
    shared.update_status("probe/2")
    wait_at_gate(shared, "probe/2", "lost")
    since = len(shared.hooks())
    shared.cut("probe/2")
    open_gate(shared, "probe/2", "lost")
    wait_at_gate(shared, "probe/2", "healed")
    shared.heal("probe/2")
    open_gate(shared, "probe/2", "healed")
    recorder.wait("probe/2", "start")
    assert next(record for record in shared.hooks(since) if record.unit == "probe/2").cut_off
    on_hooks(shared)


def test_frozen_pod_runs_no_hooks_until_thawed(shared: Model):
    recorder = Recorder(shared)
    shared.freeze("probe/2")
    shared.config("probe", {"number": 6})
    recorder.wait("probe/0", "config-changed")
    time.sleep(0.5)
    assert recorder.names("probe/2") == []
    shared.thaw("probe/2")
    assert recorder.settled("probe/2") == ["config-changed"]


# Scaling, relations, disks and teardown.


@pytest.mark.parametrize(
    "departed",
    ["early", *(pytest.param(name, marks=pytest.mark.long) for name in ("late", "never"))],
)
def test_scale_down_honours_departed_setting(model: Model, departed: str):
    model.deploy(PROBE, units=3, settings={"departed": departed, "juju_version": "4.1.0"})
    model.wait_idle(IDLE_S)
    recorder = Recorder(model)
    assert model.remove_unit("probe", 2) == ["probe/0", "probe/1"]
    model.wait_idle(IDLE_S, hold_s=1.5)
    left = "probe/2"
    assert list(model.status()["applications"]["probe"]["units"]) == [left]
    for leaver in ("probe/0", "probe/1"):
        names = recorder.names(leaver)
        assert names[0] == "data-storage-detaching" and names[-2:] == ["stop", "remove"]
        assert "peers-relation-broken" not in names
    ended = {(h.unit, h.name): h.started + h.wall_s for h in model.hooks(recorder.start)}
    departures = [
        h for h in model.hooks(recorder.start) if h.unit == left and "departed" in h.name
    ]
    assert len(departures) == (0 if departed == "never" else 2)
    removed = max(ended[(name, "remove")] for name in ("probe/0", "probe/1"))
    for hook in departures:
        assert (hook.started < removed) == (departed == "early")
    listed = sh(model, left, "relation-list -r $(relation-ids peers)").split()
    assert listed == (["probe/0", "probe/1"] if departed == "never" else [])
    assert recorder.names(left).count("leader-elected") == 1


def test_new_unit_with_same_ordinal_inherits_old_volume(model: Model):
    model.deploy(PROBE)
    model.wait_idle(IDLE_S)
    sh(model, "probe/0", "echo old > /srv/data/file")
    model.remove_unit("probe")
    model.wait_idle(IDLE_S)
    assert model.add_unit("probe") == ["probe/0"]
    model.wait_idle(IDLE_S)
    assert model.exec("probe/0", "one", ["cat", "/srv/data/file"]).stdout == "old\n"


def test_failed_remove_hook_blocks_whole_scale_down(model: Model):
    hooks = {"remove": "test $JUJU_UNIT_NAME != probe/1 || test -e /srv/data/go"}
    model.deploy(PROBE, units=2, config={"hooks": json.dumps(hooks)})
    model.wait_idle(IDLE_S)
    recorder = Recorder(model)
    model.remove_unit("probe", 2)
    recorder.wait("probe/1", "remove")
    recorder.wait("probe/0", "remove")
    assert model.exec("probe/0", "one", ["true"]).returncode == 0
    model.exec("probe/1", "one", ["touch", "/srv/data/go"])
    model.resolved("probe/1")
    model.wait(lambda s: not s["applications"]["probe"]["units"], IDLE_S)
    assert model.status()["applications"]["probe"]["scale"] == 0


@pytest.mark.long
def test_lost_leader_is_replaced_after_lease_expires(model: Model):
    model.deploy(PROBE, units=2, settings={"lease_s": 4})
    model.wait_idle(IDLE_S)
    recorder = Recorder(model)
    begin = time.monotonic()
    model.kill_pod("probe/0", hold_s=20)
    recorder.wait("probe/1", "leader-elected")
    assert 1.5 <= time.monotonic() - begin < 19
    model.wait_idle(IDLE_S)
    assert "leader-elected" not in recorder.names("probe/0")
    assert sh(model, "probe/0", "is-leader") == "False\n"
    model.elect("probe/0")
    recorder.wait("probe/0", "leader-elected")
    assert sh(model, "probe/1", "is-leader") == "False\n"


@pytest.mark.long
def test_refresh_rolls_pods_from_highest_ordinal(model: Model, tmp_path: Path):
    model.deploy(PROBE, units=2)
    model.wait_idle(IDLE_S)
    changed = tmp_path / "changed"
    subprocess.run(["cp", "-r", str(PROBE), str(changed)], check=True)
    (changed / "version").write_text("two\n", encoding="utf-8")
    recorder = Recorder(model)
    model.refresh("probe", changed)
    model.wait_idle(IDLE_S)
    for unit in ("probe/0", "probe/1"):
        names = recorder.names(unit)
        assert names[:4] == ["stop", "upgrade-charm", "config-changed", "start"]
        assert sh(model, unit, "cat version") == "two\n"
    times = {(h.unit, h.name): h.started for h in model.hooks(recorder.start)}
    assert times[("probe/1", "start")] < times[("probe/0", "stop")]
    model.attach_resource("probe", "text", str(changed / "version"))
    model.wait_idle(IDLE_S)
    assert sh(model, "probe/1", "cat $(resource-get text)") == "two\n"


@pytest.mark.long
def test_relation_between_two_applications_is_added_and_removed(model: Model):
    model.deploy(PROBE, app="probe")
    model.deploy(PROBE, app="other")
    model.wait_idle(IDLE_S)
    assert model.integrate("probe:downstream", "other:upstream")
    model.wait_idle(IDLE_S)
    grant = "\n".join(
        [
            "secret = charm.app.add_secret({'token': 'abc'})",
            "relation = charm.model.get_relation('downstream')",
            "secret.grant(relation)",
            "relation.data[charm.app]['secret'] = secret.id",
            "result = relation.name",
        ]
    )
    assert python(model, "probe/0", grant) == "downstream"
    model.wait_idle(IDLE_S)
    read = "\n".join(
        [
            "relation = charm.model.get_relation('upstream')",
            "id = relation.data[relation.app]['secret']",
            "result = charm.model.get_secret(id=id).get_content()",
        ]
    )
    assert python(model, "other/0", read) == {"token": "abc"}
    recorder = Recorder(model)
    model.remove_relation("probe", "other")
    assert recorder.settled("other/0") == [
        "upstream-relation-departed",
        "upstream-relation-broken",
    ]
    model.remove_application("other")
    model.wait(lambda s: "other" not in s["applications"], IDLE_S)
    assert model.exec("probe/0", "one", ["true"]).returncode == 0


def test_application_removal_waits_for_remote_relation_hooks(model: Model):
    hooks = {"downstream-relation-departed": f"{block_at('go')}; relation-set last=word"}
    model.deploy(PROBE, app="probe", config={"hooks": json.dumps(hooks)})
    model.deploy(PROBE, app="other")
    model.integrate("probe:downstream", "other:upstream")
    model.wait_idle(IDLE_S)
    recorder = Recorder(model)
    model.remove_application("other")
    model.wait(lambda s: not s["applications"]["other"]["units"], IDLE_S)
    open_gate(model, "probe/0", "go")
    model.wait(lambda s: "other" not in s["applications"], IDLE_S)
    assert recorder.names("probe/0") == [
        "downstream-relation-departed",
        "downstream-relation-broken",
    ]
    assert {hook.rc for hook in model.hooks()} == {0}


def test_new_pod_of_dying_application_runs_no_hook_and_blocks_removal(model: Model):
    model.deploy(PROBE, app="probe", units=2, settings={"cleanup_delay_s": 1})
    model.wait_idle(IDLE_S)
    model.kill_pod("probe/1", hold_s=3600)
    recorder = Recorder(model)
    model.remove_application("probe")
    model.return_pod("probe/1")

    def lives() -> list[str]:
        return [unit["life"] for unit in model.status()["applications"]["probe"]["units"].values()]

    wait_until(lambda: "not provisioned" in "".join(model.log()), "the pod is refused", IDLE_S)
    wait_until(lambda: lives() == ["dead", "dying"], "the other unit is dead", IDLE_S)
    assert recorder.names("probe/1") == []


def test_full_disk_rejects_writes_until_freed(shared: Model):
    write = ["sh", "-c", "echo x > /srv/data/new"]
    assert shared.fill_disk("probe/0", "data") > 3 << 20
    assert shared.exec("probe/0", "one", write).returncode != 0
    shared.free_disk("probe/0", "data")
    assert shared.exec("probe/0", "one", write).returncode == 0


def test_empty_disk_deletes_all_files(shared: Model):
    make = "mkdir -p /srv/data/a/b && touch /srv/data/a/b/c /srv/data/.hidden"
    assert shared.exec("probe/0", "one", ["sh", "-c", make]).returncode == 0
    shared.empty_disk("probe/0", "data")
    assert shared.exec("probe/0", "one", ["ls", "-A", "/srv/data"]).stdout.split() == [
        "lost+found"
    ]


@pytest.mark.long
def test_power_failure_keeps_only_synced_data(model: Model):
    model.deploy(PROBE, settings={"disks": True})
    model.wait_idle(IDLE_S)
    write = "echo kept > /srv/data/kept && sync /srv/data/kept && echo gone > /srv/data/kept.new"
    assert model.exec("probe/0", "one", ["sh", "-c", write]).returncode == 0
    recorder = Recorder(model)
    model.cut_power(["probe/0"])
    assert "start" in recorder.settled("probe/0")
    read = ["sh", "-c", "cat /srv/data/kept*"]
    assert model.exec("probe/0", "one", read).stdout == "kept\n"


@pytest.mark.long
def test_power_failure_changes_boot_id_only_of_its_units(model: Model):
    model.deploy(PROBE, units=2, settings={"disks": True})
    model.wait_idle(IDLE_S)
    before = boot_id(model, "probe/0")
    assert boot_id(model, "probe/1") == before
    recorder = Recorder(model)
    model.cut_power(["probe/0"])
    model.kill_pod("probe/1")
    for unit in ("probe/0", "probe/1"):
        recorder.started(unit)
    after = boot_id(model, "probe/0")
    assert after != before == boot_id(model, "probe/1")

    recorder = Recorder(model)
    model.kill_pod("probe/0")
    recorder.started("probe/0")
    assert boot_id(model, "probe/0") == after


def test_boot_id_changes_with_the_node_but_not_with_a_restart(model: Model):
    unit = "probe/0"
    model.deploy(PROBE, units=2, settings={"nodes": 2})
    model.wait_idle(IDLE_S)
    first, second = boot_id(model, unit), boot_id(model, "probe/1")
    assert first != second
    recorder = Recorder(model)
    model.oom(unit, "one")
    wait_until(lambda: "one-pebble-ready" in recorder.settled(unit), "the new container", IDLE_S)
    assert boot_id(model, unit) == first
    for graceful in (False, True):
        recorder = Recorder(model)
        model.kill_pod(unit, graceful)
        recorder.started(unit)
        assert boot_id(model, unit) == first

    sh(model, unit, "echo kept >/srv/data/file")
    recorder = Recorder(model)
    model.drain("node-0")
    recorder.started(unit)
    assert boot_id(model, unit) == second
    assert model.exec(unit, "one", ["cat", "/srv/data/file"]).stdout == "kept\n"


def boot_id(model: Model, unit: str) -> uuid.UUID:
    """Return the boot ID, which must be the same in the charm's container and a workload's."""
    read = ["cat", "/proc/sys/kernel/random/boot_id"]
    (text,) = {model.exec(unit, container, read).stdout for container in ("charm", "one")}
    return uuid.UUID(text.removesuffix("\n"))


@pytest.mark.parametrize("disks", [False, pytest.param(True, marks=pytest.mark.long)])
def test_volume_returns_to_snapshot_of_running_or_stopped_pod(model: Model, disks: bool):
    unit = "probe/0"
    model.deploy(PROBE, settings={"disks": disks})
    model.wait_idle(IDLE_S)

    def run(script: str) -> str:
        done = model.exec(unit, "one", ["sh", "-ec", f"cd /srv/data; {script}"])
        assert done.returncode == 0, done.stderr
        return done.stdout

    def start_from(snapshot: str) -> None:
        model.restore_volume(unit, "data", snapshot)
        recorder = Recorder(model)
        model.return_pod(unit)
        recorder.started(unit)

    run("mkdir a; echo old >a/file; chown 7:8 a/file; chmod 640 a/file")
    running = model.snapshot_volume(unit, "data")
    run("echo new >a/file; touch a/added")
    with pytest.raises(LabError, match="is up"):
        model.restore_volume(unit, "data", running)
    model.kill_pod(unit, graceful=True, hold_s=3600)
    stopped = model.snapshot_volume(unit, "data")
    assert model.spawn(["test", "-f", f"{model.volume_path(unit, 'data')}/a/added"]).wait() == 0
    with pytest.raises(LabError, match="no snapshot"):
        model.restore_volume(unit, "data", "missing")
    start_from(running)
    assert run("ls a; cat a/file; stat -c '%u:%g %a' a/file").split() == [
        "file",
        "old",
        "7:8",
        "640",
    ]

    if disks:
        model.cut_power([unit], hold_s=3600)
    else:
        model.kill_pod(unit, hold_s=3600)
    start_from(stopped)
    assert run("ls a; cat a/file").split() == ["added", "file", "new"]


def test_snapshot_leaves_frozen_processes_frozen(shared: Model):
    unit = "probe/0"
    (pid,) = shared.pids(unit, "one", "pebble")
    is_stopped = ["grep", "-q", "^State:.T", f"/proc/{pid}/status"]
    shared.snapshot_volume(unit, "data")
    assert shared.spawn(is_stopped).wait() == 1
    shared.freeze(unit)
    try:
        shared.snapshot_volume(unit, "data")
        assert shared.spawn(is_stopped).wait() == 0
    finally:
        shared.thaw(unit)


def test_partition_affects_process_in_pod_network(shared: Model):
    units = shared.status()["applications"]["probe"]["units"]
    own, other = (units[f"probe/{n}"]["address"] for n in (0, 1))
    script = (
        "import socket, sys; socket.create_connection((sys.argv[1], 38813), 1).close(); "
        "print(socket.create_connection((sys.argv[1], 38813), 1).getsockname()[0])"
    )

    def reach(address: str) -> str:
        process = shared.spawn(
            ["python3", "-c", script, address],
            beside="probe/0",
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        return process.communicate()[0].strip()

    assert reach(own) == own
    assert reach(other) == own
    shared.cut("probe/0")
    assert reach(own) == own
    assert reach(other) == ""
    recorder = Recorder(shared)
    shared.heal("probe/0")
    assert reach(other) == own
    recorder.started("probe/0")


def test_container_logs_outlive_their_pods(shared: Model):
    log = shared.dir / "logs" / "probe-0" / "one.log"
    first = log.read_bytes()
    assert first
    shared.kill_pod("probe/0")
    shared.wait_idle(IDLE_S)
    both = log.read_bytes()
    assert both.startswith(first)
    assert len(both) > len(first)


def test_destroy_cleans_up_after_controller_crash(model: Model):
    model.deploy(PROBE, units=2)
    model.wait_idle(IDLE_S)
    spawned = model.spawn(["sleep", "1000"])
    everything = sandbox.leftovers(model.dir)
    assert sum("pebble run" in line for line in everything) == 4
    controllers = [
        int(line.split()[1].rstrip(":"))
        for line in everything
        if line.startswith("process") and "lab.controller" in line and "sandbox.py" not in line
    ]
    assert len(controllers) == 1
    os.kill(controllers[0], signal.SIGKILL)
    # The kernel removes all processes and namespaces; only the files need destroy().
    wait_until(lambda: len(sandbox.leftovers(model.dir)) <= 1, "all processes exit")
    assert sandbox.leftovers(model.dir) == [f"directory {model.dir.resolve()}"]
    assert spawned.wait(60) == -signal.SIGKILL
    with pytest.raises(LabError, match="does not run"):
        model.status()
    model.destroy()
    assert sandbox.leftovers(model.dir) == []
    model.destroy()


def test_destroy_kills_spawned_processes(model: Model):
    model.deploy(PROBE)
    model.wait_idle(IDLE_S)
    spawned = model.spawn(["sleep", "1000"])
    model.destroy()
    assert spawned.poll() == -signal.SIGKILL
    assert sandbox.leftovers(model.dir) == []


def test_cli_accepts_documented_commands(shared: Model, capsys: pytest.CaptureFixture[str]):
    def out(*argv: str, rc: int = 0) -> str:
        assert cli(["-m", shared.name, *argv]) == rc
        captured = capsys.readouterr()
        return captured.out if rc == 0 else captured.err

    command = "command=echo $JUJU_UNIT_NAME"
    assert leader_of(shared.status()) in out("run", "probe/leader", "sh", command)
    assert out("exec", "probe/leader", "one", "hostname").strip().startswith("probe-")

    secret = out("add-secret", "users", "default=abc").strip()
    assert "already exists" in out("add-secret", "users", "default=abc", rc=1)
    assert "not valid" in out("add-secret", "others", "Default=abc", rc=1)
    read = f"result = charm.model.get_secret(id={secret!r}).peek_content()"
    assert shared.run("probe/0", "python", {"code": read}).status == "failed"
    out("grant-secret", "users", "probe")
    out("update-secret", "users", "default=def")
    assert python(shared, "probe/0", read) == {"default": "def"}
    shared.remove_secret("users")

    # Other tests may have changed these options in the shared model.
    out("config", "probe", "--reset", "number,flag")
    defaults = out("config", "probe", "number"), out("config", "probe", "flag")
    out("config", "probe", "number=7", "flag=true")
    assert (out("config", "probe", "number"), out("config", "probe", "flag")) == ("7\n", "true\n")
    out("config", "probe", "--reset", "number,flag")
    assert (out("config", "probe", "number"), out("config", "probe", "flag")) == defaults
    assert 'key "nope" not found' in out("config", "probe", "nope", rc=1)

    assert list(yaml.safe_load(out("status", "probe", "--format", "yaml"))["applications"]) == [
        "probe"
    ]
    assert 'application "nope" not found' in out("status", "nope", "--watch", "2s", rc=1)
    assert "requires either --path or --switch" in out("refresh", "probe", rc=1)

    assert out("scale-application", "probe", "4") == "probe scaled to 4 units\n"
    shared.wait_idle(IDLE_S)
    out("scale-application", "probe", "3")
    assert len(shared.wait_idle(IDLE_S)["applications"]["probe"]["units"]) == 3


@pytest.mark.parametrize("name", ["Bad_Name", "redis-1", "1redis", "redis-", ""])
def test_invalid_application_name_is_rejected(name: str, capsys: pytest.CaptureFixture[str]):
    assert cli(["-m", "never", "deploy", str(PROBE), name]) == 1
    assert capsys.readouterr().err == f'ERROR invalid application name "{name}"\n'
    assert "never" not in Model.list()


@pytest.mark.long
def test_cli_manages_model_across_invocations(model: Model, capsys: pytest.CaptureFixture[str]):
    command = [sys.executable, "-m", "lab", "-m", model.name]
    root = Path(__file__).resolve().parents[2]
    subprocess.run([*command, "deploy", str(PROBE), "-n", "2"], cwd=root, check=True)
    model.wait_idle(IDLE_S)

    def out(*argv: str, rc: int = 0) -> str:
        assert cli(["-m", model.name, *argv]) == rc
        return capsys.readouterr().out

    shown = out("status")
    assert "probe/0*" in shown and "idle" in shown and "Workload" in shown
    assert json.loads(out("status", "--format", "json"))["model"] == model.name
    assert out("exec", "probe/0", "one", "--", "echo", "hi") == "hi\n"
    assert out("exec", "probe/0", "one", "false", rc=1) == ""
    piped = subprocess.run(
        [*command, "exec", "-i", "probe/0", "one", "cat"],
        cwd=root,
        input="given",
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    assert piped.stdout == "given"
    assert "out: |\n" in out("run", "probe/0", "sh", "command=env")
    assert "flag: false" in out("config", "probe")
    out("config", "probe", "flag=true")
    assert "flag: true" in out("config", "probe")
    assert 'ran "install" hook' in out("debug-log", "--replay", "--no-tail")
    assert out("add-unit", "probe") == "probe/2\n"
    model.wait_idle(IDLE_S)
    assert out("remove-unit", "probe") == "removing probe/2\n"
    assert out("kill", "probe/1", "--container", "one", "--process", "pebble run") == "1\n"
    model.wait_idle(IDLE_S)
    out("kill", "probe/1")
    model.wait_idle(IDLE_S)
    out("elect", "probe/1")
    model.wait_idle(IDLE_S)
    assert "probe/1*" in out("status")
    out("run", "probe/0", "nope", rc=1)
    out("deploy", "/nonexistent", rc=1)
    assert model.name in out("models").split()
    out("destroy")
    assert model.name not in out("models").split()
