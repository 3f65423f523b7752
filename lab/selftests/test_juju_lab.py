"""End-to-end tests of hooks, actions and Pebble events, using the probe charm."""

import json
import time

import pytest

from lab import LabError, LabTimeout, Model
from lab.selftests.helpers.probe import (
    IDLE_S,
    PEBBLE,
    Recorder,
    agent_of,
    block_at,
    file_of,
    on_hooks,
    open_gate,
    python,
    sh,
)

MAX_EVENT_DELAY_S = 20.0
"""Generous limit for an immediate event, far below the 300 s update-status interval."""


# Events.


def test_deploy_runs_initial_hooks_in_order(shared: Model):
    for unit in ("probe/0", "probe/1"):
        names = [h.name for h in shared.hooks() if h.unit == unit]
        once = [name for name in names if not name.startswith("peers-") and "pebble" not in name]
        leader = ["leader-elected"] if unit == "probe/0" else []
        start = ["install", *leader, "data-storage-attached", "config-changed", "start"]
        assert once[: len(start)] == start
        assert names[1] == "peers-relation-created"
        assert {"one-pebble-ready", "two-pebble-ready"} <= set(names)
        assert names.index("start") == names.index("config-changed") + 1
        assert names.count("peers-relation-joined") == 2


def test_hook_records_include_timing_and_tool_calls(shared: Model):
    install = next(h for h in shared.hooks() if h.name == "install")
    assert (install.rc, install.tools) == (0, {"config-get": 1})
    python(shared, "probe/0", "result = 0")
    action = shared.hooks()[-1]
    assert 0.02 < action.cpu_s < 5 and action.wall_s > 0.02


def test_hooks_and_actions_get_juju_environment(shared: Model):
    env = dict(line.split("=", 1) for line in sh(shared, "probe/1", "env").splitlines())
    assert "HOME" not in env
    assert env["JUJU_HOOK_NAME"] == "" and env["JUJU_DISPATCH_PATH"] == "actions/sh"
    assert env["JUJU_CHARM_DIR"] == "/var/lib/juju/agents/unit-probe-1/charm"
    assert env["JUJU_UNIT_NAME"] == "probe/1" and env["JUJU_MODEL_NAME"] == "shared"
    assert env["PATH"].startswith("/var/lib/juju/tools/unit-probe-1:")
    on_hooks(shared, update_status="env > /tmp/env; pwd >> /tmp/env")
    recorder = Recorder(shared)
    shared.update_status("probe/1")
    recorder.wait("probe/1", "update-status")
    text = file_of(shared, "probe/1", "/tmp/env")
    assert "JUJU_HOOK_NAME=update-status\n" in text
    assert "JUJU_DISPATCH_PATH=hooks/update-status\n" in text
    assert text.endswith("/var/lib/juju/agents/unit-probe-1/charm\n")


def test_ops_reads_and_updates_model(shared: Model):
    found = python(
        shared,
        "probe/0",
        "\n".join(
            [
                "relation = charm.model.get_relation('peers')",
                "binding = charm.model.get_binding('peers').network",
                "result = {",
                " 'units': sorted(u.name for u in relation.units),",
                " 'leader': charm.unit.is_leader(),",
                " 'planned': charm.app.planned_units(),",
                " 'bind': str(binding.bind_address),",
                " 'storage': str(charm.model.storages['data'][0].location),",
                " 'text': charm.model.resources.fetch('text').read_text()[:8],",
                " 'image': charm.model.resources.fetch('one-image').name,",
                " 'connect': [c.can_connect() for c in charm.unit.containers.values()],",
                " 'status': charm.unit.status.name,",
                " 'secret': None,",
                "}",
                "charm.unit.set_workload_version('1.2')",
                "charm.unit.set_ports(80)",
                "try: charm.model.get_secret(label='nope')",
                "except ops.SecretNotFoundError: result['secret'] = 'not found'",
            ]
        ),
    )
    unit = shared.status()["applications"]["probe"]["units"]["probe/0"]
    assert found == {
        "units": ["probe/1", "probe/2"],
        "leader": True,
        "planned": 3,
        "bind": unit["address"],
        "storage": "/srv/data",
        "text": "options:",
        "image": "content.yaml",
        "connect": [True, True],
        "status": "waiting",
        "secret": "not found",
    }
    assert unit["version"] == "1.2"
    assert sh(shared, "probe/0", "opened-ports") == "80/tcp\n"


def test_ops_handles_all_hooks_of_pod_restart(shared: Model):
    on_hooks(shared, ops="")
    recorder = Recorder(shared)
    shared.kill_pod("probe/2", graceful=True)
    assert len(recorder.started("probe/2")) == 6
    assert {h.rc for h in shared.hooks(recorder.start)} == {0}
    text = "\n".join(shared.log())
    for event in ("stop", "upgrade_charm", "config_changed", "start", "one_pebble_ready"):
        assert f"unit.probe/2.juju-log Emitting Juju event {event}." in text
    on_hooks(shared)


def test_peer_tracks_secret_revisions_through_ops(shared: Model):
    recorder = Recorder(shared)
    secret = python(
        shared,
        "probe/0",
        "s = charm.app.add_secret({'token': 'one'}, label='pair'); result = s.id",
    )
    read = "result = charm.model.get_secret(label='pair').get_content()"
    assert python(shared, "probe/1", read) == {"token": "one"}
    change = "charm.model.get_secret(label='pair').set_content({'token': 'two'}); result = 0"
    python(shared, "probe/0", change)
    recorder.wait("probe/1", "secret-changed")
    assert python(shared, "probe/1", read) == {"token": "one"}
    refresh = "result = charm.model.get_secret(label='pair').get_content(refresh=True)"
    assert python(shared, "probe/1", refresh) == {"token": "two"}
    # ops reads a secret when it looks it up by label, so the leader also tracks revision 1 until
    # it refreshes.
    assert python(shared, "probe/0", refresh) == {"token": "two"}
    recorder.wait("probe/0", "secret-remove")
    (found,) = shared.secrets("probe").values()
    assert found["latest"] == 2 and found["owner"] == "probe"
    python(
        shared,
        "probe/0",
        "charm.model.get_secret(label='pair').remove_all_revisions(); result = 0",
    )
    assert shared.secrets("probe") == {} and str(secret).startswith("secret:")


def test_failed_hook_discards_writes_and_reruns_on_resolved(shared: Model):
    write = (
        "relation-set -r $(relation-ids peers) k=v; status-set blocked 'as it was'; "
        "test -e /srv/data/go"
    )
    recorder = Recorder(shared)
    shared.config("probe", {"hooks": json.dumps({"update-status": write})})
    shared.wait_idle(IDLE_S)
    shared.update_status("probe/2")
    status = shared.wait(lambda s: agent_of(s, "probe/2") == "error", IDLE_S)
    unit = status["applications"]["probe"]["units"]["probe/2"]
    assert unit["agent"]["message"] == 'hook failed: "update-status"'
    assert unit["workload"] == {"current": "blocked", "message": "as it was"}
    assert "k" not in shared.databags("probe")["peers:0"]["probe/2"]
    with pytest.raises(LabTimeout, match="idle units"):
        shared.wait_idle(0.2)
    # Actions run between a failure and its retry.
    assert sh(shared, "probe/2", "touch /srv/data/go; echo done") == "done\n"
    shared.resolved("probe/2")
    shared.wait_idle(IDLE_S)
    assert shared.databags("probe")["peers:0"]["probe/2"]["k"] == "v"
    assert recorder.names("probe/2").count("update-status") == 2
    assert recorder.names("probe/0").count("peers-relation-changed") == 1
    on_hooks(shared)


def test_failed_hook_is_retried_automatically(shared: Model):
    once = "test -e /tmp/failed || { touch /tmp/failed; exit 1; }"
    on_hooks(shared, update_status=once)
    recorder = Recorder(shared)
    begin = time.monotonic()
    shared.update_status("probe/1")
    recorder.wait("probe/1", "update-status", 2)
    assert 5 <= time.monotonic() - begin < 60
    assert [h.rc for h in shared.hooks(recorder.start) if h.name == "update-status"] == [1, 0]
    on_hooks(shared)


def test_killed_hook_is_requeued(shared: Model):
    once = "test -e /tmp/killed || { touch /tmp/killed; kill -9 $PPID; sleep 60; }"
    on_hooks(shared, update_status=once)
    recorder = Recorder(shared)
    shared.update_status("probe/1")
    recorder.wait("probe/1", "update-status", 2)
    assert [h.rc for h in shared.hooks(recorder.start)] == [-9, 0]
    on_hooks(shared)


def test_failed_action_does_not_put_unit_in_error(shared: Model):
    failed = shared.run("probe/0", "python", {"code": "event.fail('no'); result = 1"})
    assert (failed.status, failed.message) == ("failed", "no")
    crashed = shared.run("probe/0", "python", {"code": "1 / 0"})
    assert crashed.status == "failed" and "ZeroDivisionError" in crashed.results["stderr"]
    logged = shared.run("probe/0", "python", {"code": "event.log('half'); result = 1"})
    assert logged.log == ["half"]
    with pytest.raises(LabError, match="not defined"):
        shared.run("probe/0", "nope")
    with pytest.raises(LabError, match="is missing"):
        shared.run("probe/0", "sh")
    shared.wait_idle(IDLE_S)


def test_units_run_hooks_concurrently(shared: Model):
    units = [f"probe/{number}" for number in range(3)]
    on_hooks(shared, update_status=block_at("all-run"))
    for unit in units:
        shared.update_status(unit)
    shared.wait(lambda s: {agent_of(s, unit) for unit in units} == {"executing"}, IDLE_S)
    for unit in units:
        open_gate(shared, unit, "all-run")
    on_hooks(shared)


# Pebble.


def test_notice_triggers_hook_promptly(shared: Model):
    command = "echo $JUJU_WORKLOAD_NAME $JUJU_NOTICE_TYPE $JUJU_NOTICE_KEY >> /tmp/notice"
    on_hooks(shared, one_pebble_custom_notice=command)
    recorder = Recorder(shared)
    begin = time.time()
    shared.exec("probe/0", "one", [PEBBLE, "notify", "example.com/a"])
    recorder.wait("probe/0", "one-pebble-custom-notice")
    assert shared.hooks(recorder.start)[0].started - begin < MAX_EVENT_DELAY_S
    assert file_of(shared, "probe/0", "/tmp/notice") == "one custom example.com/a\n"
    shared.exec("probe/0", "one", [PEBBLE, "notify", "example.com/a"])
    recorder.wait("probe/0", "one-pebble-custom-notice", 2)
    on_hooks(shared)


def test_notice_of_any_user_is_an_event(shared: Model):
    notify = f"HOME=/tmp setpriv --reuid=1000 --clear-groups {PEBBLE} notify"
    recorder = Recorder(shared)
    assert shared.exec("probe/0", "one", ["sh", "-c", f"{notify} a.com/1"]).returncode == 0
    assert shared.exec("probe/0", "one", [PEBBLE, "notify", "a.com/2"]).returncode == 0
    recorder.wait("probe/0", "one-pebble-custom-notice", 2)


def test_repeated_notices_during_hook_are_coalesced(shared: Model):
    on_hooks(shared, one_pebble_custom_notice=block_at("all-told"))
    recorder = Recorder(shared)
    shared.exec("probe/0", "one", [PEBBLE, "notify", "example.com/b"])
    shared.wait(lambda s: agent_of(s, "probe/0") == "executing", IDLE_S)
    for _ in range(4):
        shared.exec("probe/0", "one", [PEBBLE, "notify", "example.com/b"])
        time.sleep(0.05)
    open_gate(shared, "probe/0", "all-told")
    assert recorder.settled("probe/0").count("one-pebble-custom-notice") == 2
    on_hooks(shared)


def test_check_failure_and_recovery_trigger_hooks(shared: Model):
    layer = {
        "checks": {
            "up": {
                "override": "replace",
                "period": "200ms",
                "timeout": "100ms",
                "threshold": 2,
                "exec": {"command": "test -e /tmp/up"},
            }
        }
    }
    recorder = Recorder(shared)
    shared.exec("probe/1", "one", ["touch", "/tmp/up"])
    code = f"charm.unit.get_container('one').add_layer('c', {layer!r}, combine=True); result = 0"
    python(shared, "probe/1", code)
    shared.exec("probe/1", "one", ["rm", "/tmp/up"])
    recorder.wait("probe/1", "one-pebble-check-failed")
    shared.exec("probe/1", "one", ["touch", "/tmp/up"])
    recorder.wait("probe/1", "one-pebble-check-recovered")


def test_container_restart_triggers_only_pebble_ready(shared: Model):
    shared.exec("probe/1", "two", ["touch", "/tmp/gone"])
    recorder = Recorder(shared)
    shared.kill_process("probe/1", "two", "pebble run")
    recorder.wait("probe/1", "two-pebble-ready")
    assert recorder.settled("probe/1") == ["two-pebble-ready"]
    assert shared.exec("probe/1", "two", ["ls", "/tmp"]).stdout == ""


def test_agent_restart_runs_start_and_replays_pebble_events(shared: Model):
    shared.exec("probe/2", "one", [PEBBLE, "notify", "example.com/c"])
    shared.wait_idle(IDLE_S)
    recorder = Recorder(shared)
    shared.kill_process("probe/2", "charm", "lab-init")
    recorder.wait("probe/2", "one-pebble-custom-notice")
    names = recorder.started("probe/2")
    assert names[0] == "start" and "upgrade-charm" not in names
    assert sorted(names[1:]) == [
        "one-pebble-custom-notice",
        "one-pebble-ready",
        "two-pebble-ready",
    ]


TRUNCATED_CALLS = """
import os, socket
for said in (b"", b'{"context_id": '):
    with socket.socket(socket.AF_UNIX) as tool:
        tool.connect(os.environ["JUJU_AGENT_SOCKET_ADDRESS"])
        tool.sendall(said)
result = "asked nothing"
"""


def test_truncated_hook_tool_request_logs_no_error(shared: Model):
    before = len(shared.log())
    assert python(shared, "probe/0", TRUNCATED_CALLS) == "asked nothing"
    assert sh(shared, "probe/0", "is-leader") != ""
    assert [line for line in shared.log()[before:] if " ERROR " in line] == []
