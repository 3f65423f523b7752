# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A new deployment forms a working cluster and exposes no secrets."""

import json
import os
import re
import threading
from collections import Counter
from collections.abc import Iterator
from typing import Self

import pytest

from lab.pods.root import ACCOUNT
from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster, cli

pytestmark = pytest.mark.extended


AGENT = "/opt/redis-k8s/pod-agent"
PASSWORD_RESULT = re.compile(r"\S*action-set( (redis-password|sentinel-password|username)=\S+)+ ")
"""The only command line that may contain a password: action-set accepts results only as
arguments."""


class CommandLineRecorder:
    """A context manager that records the command lines of all processes on the machine."""

    def __init__(self) -> None:
        self.seen: set[bytes] = set()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join()

    def _watch(self) -> None:
        scans = Counter[str]()
        while not self._stop.wait(0.01):
            names = filter(str.isdigit, os.listdir("/proc"))
            scans = Counter({name: scans[name] + 1 for name in names})
            # A new process may still call exec, so read it on every scan. Read older processes
            # only on every 50th scan.
            for name in (n for n, count in scans.items() if count < 50 or count % 50 == 0):
                try:
                    with open(f"/proc/{name}/cmdline", "rb", 0) as file:
                        self.seen.add(file.read())
                except OSError:
                    # The process has exited since /proc was listed.
                    continue


@pytest.fixture(scope="module")
def command_lines() -> Iterator[CommandLineRecorder]:
    """The command lines of all processes, recorded from before the cluster is deployed."""
    with CommandLineRecorder() as found:
        yield found


def test_three_units_form_cluster(command_lines: CommandLineRecorder, trio: Cluster):
    views = trio.complete_views()
    primary = trio.primary()
    host = trio.host(primary)
    assert trio.recorded_primary() == primary == trio.leader()
    for unit, view in views.items():
        assert view.redis and view.sentinel
        if unit != primary:
            assert (view.redis.primary_host, view.redis.link_up) == (host, True)
        assert view.sentinel.primary_host == host
        assert (view.sentinel.quorum, view.sentinel.replicas, view.sentinel.others) == (2, 2, 2)
        assert view.sentinel.checked == "OK"
    assert trio.health_problems(3) == []


def test_service_exposes_redis_and_sentinel_ports(trio: Cluster):
    ports = set(trio.model.status()["applications"][APP]["ports"])
    assert {"6379/tcp", "26379/tcp"} <= ports <= {"6379/tcp", "26379/tcp", "9121/tcp"}


@pytest.mark.parametrize("kind", PORTS)
def test_login_without_password_is_refused(trio: Cluster, kind: str):
    for unit in trio.units():
        assert "NOAUTH" in trio.model.exec(unit, kind, cli(kind, "INFO")).stdout


def test_no_secret_is_exposed(command_lines: CommandLineRecorder, trio: Cluster):
    model = trio.model
    # Run a switchover and a restart first, so that their logs are searched too.
    trio.switch_to(trio.replicas()[0])
    trio.settle()
    trio.kill_server(trio.primary(), "redis")
    trio.settle()
    secrets = trio.secret_values()
    assert len(secrets) >= 7
    seen = [
        line.replace(b"\0", b" ").decode(errors="replace") for line in command_lines.seen.copy()
    ]
    texts = {
        "the databags": json.dumps(model.databags(APP)),
        "the debug log": "\n".join(model.log()),
        "the statuses": json.dumps(model.status()),
        "the arguments": "\n".join(line for line in seen if not PASSWORD_RESULT.fullmatch(line)),
    }
    for unit in trio.units():
        for container in PORTS:
            pebble = "/charm/bin/pebble"
            for args in (["plan"], ["logs", "-n", "all"], ["notices"], ["changes"]):
                result = model.exec(unit, container, [pebble, *args])
                assert result.returncode == 0, result
                texts[f"pebble {args[0]} of {unit} {container}"] = result.stdout
    # Make sure that the searched command lines and logs are not empty.
    assert "redis-server" in texts["the arguments"]
    assert "guarded start" in texts[f"pebble logs of {trio.primary()} redis"]
    assert [name for name, text in texts.items() if any(each in text for each in secrets)] == []


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_redis_user_has_no_token_pebble_or_new_privileges(trio: Cluster, container: str):
    def run(script: str, user: str = "redis") -> str:
        argv = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "sh", "-c"]
        done = trio.model.exec(trio.leader(), container, [*argv, script])
        return done.stdout + done.stderr

    read_token = f"head -c 0 {ACCOUNT}/token"
    assert run(read_token, "root") == ""
    assert "Permission denied" in run(read_token)
    assert "Permission denied" in run("mv /charm/container/pebble.socket /charm/container/moved")
    assert "Permission denied" in run(f"touch {AGENT}")
    pebble = "HOME=/tmp PEBBLE_SOCKET=/charm/container/pebble.socket /charm/bin/pebble"
    for command in ("exec id", f"pull {ACCOUNT}/token /tmp/token", f"stop {container}"):
        assert "access denied" in run(f"{pebble} {command}")
    servers = "$(grep -lE '^Name:.(redis-server|pod-agent)' /proc/[0-9]*/task/*/status)"
    flags = run(
        f"grep -hs NoNewPrivs $(grep -ls '^Uid:.'$(id -u redis || id -u valkey) {servers})", "root"
    )
    assert set(flags.splitlines()) == {"NoNewPrivs:\t1"}


def test_containers_of_a_pod_run_one_file_of_the_agent(trio: Cluster):
    argv = ["stat", "--dereference", "--format=%h links to %d:%i", AGENT]
    (found,) = {trio.model.exec(trio.leader(), container, argv).stdout for container in PORTS}
    assert found.startswith("2 links")


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_server_does_not_inherit_timer_slack_of_the_agent(trio: Cluster, container: str):
    script = "grep -ls redis-server /proc/[0-9]*/comm | sed s/comm/timerslack_ns/ | xargs cat"
    done = trio.model.exec(trio.leader(), container, ["sh", "-c", script])
    assert set(done.stdout.split()) == {"50000"}, done


def test_hooks_run_without_root(trio: Cluster):
    stored_state = "stat -c %u /var/lib/juju/agents/*/charm/.unit-state.db"
    assert trio.model.exec(trio.leader(), "charm", ["sh", "-c", stored_state]).stdout == "170\n"


def test_secret_files_are_unreadable_by_other_container_users(trio: Cluster):
    patterns = "\n".join(trio.secret_values())
    search = ["grep", "-rlsFf", "-", "/etc/redis-k8s", "/var", "/tmp", "/run"]
    other = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", *search]
    for unit in trio.units():
        for container in PORTS:
            found = trio.model.exec(unit, container, search, stdin=patterns).stdout
            assert "/etc/redis-k8s/cluster.json" in found
            assert trio.model.exec(unit, container, other, stdin=patterns).stdout == ""
