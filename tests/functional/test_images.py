# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Version detection and ACLs on the server of each supported image."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from core.acl_policy import acl
from core.state import ClusterState
from core.values.access import Access
from lab.client import cache
from lab.images import image
from tests.functional.helpers import client_commands as commands
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.real_cluster import CREDENTIALS, IMAGE, wait_until
from workload import pod_files
from workload.redis_node import RedisNode, connect

HOST = f"{BLOCK}.15"
ACCESS = Access("redis-k8s", "pw")
NODE = RedisNode(HOST, ACCESS)
ENV = {**os.environ, "LD_LIBRARY_PATH": "/usr/local/lib"}
"""Without /proc, a program from conda-forge cannot find the libraries beside it."""
VERSIONS = {
    "charmed-redis": ("redis-server", "7.0."),
    "redis-8.0": ("redis-server", "8.0."),
    "redis-8.8": ("redis-server", "8.8."),
    "valkey-8.1": ("valkey-server", "valkey 8.1."),
    "valkey-9": ("valkey-server", "valkey 9."),
}


@pytest.fixture(
    scope="module",
    params=[
        pytest.param(name, marks=[pytest.mark.long] * (name == "redis-8.8")) for name in VERSIONS
    ],
)
def name(request: pytest.FixtureRequest) -> Iterator[str]:
    """Run an image's server at ``HOST`` without persistence, and yield the image's name."""
    program, _ = VERSIONS[request.param]
    root = Path(image(request.param, cache()).root)
    command = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
    command += ["chroot", str(root), program, "--bind", HOST, "--save", ""]
    command += ["--user", c.OPERATOR_USER, "on", ">pw", "~*", "&*", "+@all"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, env=ENV) as process:
        try:
            wait_until(lambda: NODE.view().is_primary, "the server responds")
            yield request.param
        finally:
            process.terminate()


def test_view_reports_server_version(name: str):
    assert NODE.view().version.startswith(VERSIONS[name][1])


def test_lab_image_lacks_ca_bundle_as_official_images_do(name: str):
    root = Path(image(name, cache()).root)
    assert [*root.glob("etc/ssl/**/*.pem"), *root.glob("etc/ssl/certs/*")] == []


def test_sentinel_user_may_run_failover_commands(name: str):
    """Without these commands, a Valkey 9 failover ends in ``-failover-abort-slave-timeout``."""
    state = ClusterState(app="redis-k8s", host=HOST, planned=(HOST,), credentials=CREDENTIALS)
    files = {file.path: file.text for file in pod_files.redis_files(state, IMAGE)}
    users = [line.split() for line in files[c.USERS_ACL].splitlines()]
    (rights,) = [words[2:] for words in users if words[:2] == ["user", c.SENTINEL_USER]]
    with connect(HOST, c.REDIS_PORT, ACCESS) as client:
        client.execute_command("ACL", "SETUSER", c.SENTINEL_USER, *rights)
        for command in ("REPLICAOF NO ONE", "FAILOVER", "CONFIG REWRITE", "INFO", "SCRIPT KILL"):
            reply = client.execute_command("ACL", "DRYRUN", c.SENTINEL_USER, *command.split())
            assert reply in ("OK", b"OK"), (command, reply)


def is_allowed(kind: str, user: str, command: str) -> bool:
    with connect(HOST, c.NODE_PORTS[kind], ACCESS) as client:
        reply = client.execute_command("ACL", "DRYRUN", user, *command.split())
        return reply in ("OK", b"OK")


def test_client_acl_on_redis_is_same_for_each_image(name: str):
    with connect(HOST, c.REDIS_PORT, ACCESS) as client:
        client.execute_command("ACL", "SETUSER", "relation-1", *acl.REDIS_CLIENT_RULES.split())
    wrong = [
        each for each in commands.REDIS_ALLOWED if not is_allowed(c.REDIS, "relation-1", each)
    ]
    wrong += [each for each in commands.REDIS_DENIED if is_allowed(c.REDIS, "relation-1", each)]
    assert wrong == []


def test_client_acl_on_sentinel_is_same_for_each_image(name: str):
    root = Path(image(name, cache()).root)
    program, _ = VERSIONS[name]
    conf = f"bind {HOST}\nuser {c.OPERATOR_USER} on >pw ~* &* +@all\n"
    conf += f"user relation-1 on >pw {acl.SENTINEL_CLIENT_RULES}\n"
    # Sentinel rewrites its configuration, so use a tmpfs to keep the shared image unchanged.
    script = f"mount -t tmpfs tmpfs {root}/tmp && cat >{root}/tmp/sentinel.conf && exec "
    script += f"chroot {root} {program} /tmp/sentinel.conf --sentinel"
    namespaces = ["--mount"] if os.geteuid() == 0 else ["--mount", "--map-root-user"]
    command = ["unshare", *namespaces, "sh", "-c", script]
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True, env=ENV
    ) as process:
        assert process.stdin is not None
        process.stdin.write(conf)
        process.stdin.close()
        try:
            wait_until(lambda: is_allowed(c.SENTINEL, "relation-1", "PING"), "the server responds")
            allowed, denied = commands.SENTINEL_ALLOWED, commands.SENTINEL_DENIED
            wrong = [each for each in allowed if not is_allowed(c.SENTINEL, "relation-1", each)]
            wrong += [each for each in denied if is_allowed(c.SENTINEL, "relation-1", each)]
        finally:
            process.terminate()
    assert wrong == []
