# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Configuration files, system users and the process environment of Redis and Sentinel."""

import contextlib
import os
from pathlib import Path

import pytest
import redis
from redis.exceptions import NoPermissionError

import constants as c
from tests.functional.helpers.pod_agent import RESOLVER_ENV
from tests.functional.helpers.real_cluster import CREDENTIALS, NO_RETRY, RealCluster, wait_until


def test_config_rewrite_leaves_charm_config_file_unchanged(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    before = node.host_path(c.REDIS_CONF).read_text()
    node.client().config_set("maxmemory-samples", 7)
    node.client().config_rewrite()
    assert "maxmemory-samples 7" in node.host_path(f"{c.LIVE_DIR}/redis.conf").read_text()
    assert node.host_path(c.REDIS_CONF).read_text() == before


def client(
    host: str, port: int, user: str | None = None, password: str | None = None
) -> redis.Redis:
    return redis.Redis(host, port, username=user, password=password, retry=NO_RETRY)


def test_login_without_password_is_refused(real_cluster: RealCluster):
    for port in (c.REDIS_PORT, c.SENTINEL_PORT):
        with pytest.raises(redis.AuthenticationError):
            client(real_cluster.hosts[0], port).execute_command("PING")


@pytest.mark.parametrize(
    ("user", "password", "command"),
    [
        (c.REPLICATION_USER, CREDENTIALS["replication"], ["SET", "k", "v"]),
        (c.REPLICATION_USER, CREDENTIALS["replication"], ["CONFIG", "GET", "*"]),
        (c.SENTINEL_USER, CREDENTIALS["sentinel"], ["GET", "k"]),
        (c.SENTINEL_USER, CREDENTIALS["sentinel"], ["CONFIG", "GET", "*"]),
        (c.EXPORTER_USER, CREDENTIALS["exporter"], ["GET", "k"]),
        (c.EXPORTER_USER, CREDENTIALS["exporter"], ["CONFIG", "SET", "maxmemory", "1"]),
    ],
)
def test_system_users_cannot_access_data_or_settings(
    real_cluster: RealCluster, user, password, command
):
    with pytest.raises(NoPermissionError):
        client(real_cluster.primary, c.REDIS_PORT, user, password).execute_command(*command)


def test_sentinel_peer_user_cannot_run_admin_commands(real_cluster: RealCluster):
    peer = client(real_cluster.hosts[0], c.SENTINEL_PORT, c.PEERS_USER, CREDENTIALS["peers"])
    with pytest.raises(NoPermissionError):
        peer.execute_command("SENTINEL", "RESET", "redis-k8s")


def test_redis_does_not_use_dns_search_domains(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    # Capture the environment in a shim, because Redis overwrites /proc/PID/environ.
    shim = 'env >/charm/environment\nPATH="${PATH#*:}" exec redis-server "$@"'
    node.script("charm/shims/redis-server", f"#!/bin/sh\n{shim}\n")
    node.start_redis()
    wait_until(lambda: node.redis.view().link_up, "Redis is running")
    assert set(RESOLVER_ENV) <= set(node.host_path("/charm/environment").read_text().splitlines())
    node.host_path("/charm/shims/redis-server").unlink()


def test_command_lines_contain_no_passwords(real_cluster: RealCluster):
    # Check only this cluster's processes: concurrent tests use the same passwords.
    nodes = real_cluster.nodes.values()
    sessions = {os.getsid(node.pid(name)) for node in nodes for name in ("redis", "sentinel")}
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if os.getsid(int(path.parent.name)) in sessions:
                found.append(path.read_bytes())

    assert len(found) >= 3 * len(nodes), "an agent, a Redis and a Sentinel on each node"
    assert not any(p.encode() in each for p in CREDENTIALS.passwords.values() for each in found)
