# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent reuses connections, and an open connection hides no fault."""

from pathlib import Path

import pytest
import redis

import constants as c
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    start_single,
    switch_to_tls,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, wait_until

pytestmark = pytest.mark.extended

NO_REPLY = "watch: Redis does not answer"


@pytest.fixture
def node(make_cluster: ClusterFactory) -> Node:
    """Return a node whose agent has open connections that outlast the test."""
    node = start_single(make_cluster(1))
    node.set(connectionTTL=10 * TIMEOUT_S)
    node.wait_for_check()
    node.clear_logs()
    return node


def wait_for_reuse(client: redis.Redis) -> None:
    """Wait until the control loop has sent a request on a connection that is seconds old."""
    wait_until(
        lambda: any(
            each["user"] == c.OPERATOR_USER
            and each["cmd"] in ("ping", "pubsub|numsub")
            and int(each["age"]) - int(each["idle"]) >= 2
            for each in client.client_list("normal")
        ),
        "the agent reuses a connection",
    )


@pytest.mark.parametrize("tls", [False, True])
def test_connection_closed_by_redis_fails_no_request(node: Node, tls: bool):
    client = switch_to_tls(node) if tls else node.client()
    wait_for_reuse(client)
    node.clear_logs()
    client.client_kill_filter(_type="normal")
    wait_for_reuse(client)
    assert NO_REPLY not in node.log("redis")


def test_open_connection_does_not_hide_frozen_server(node: Node):
    node.freeze("redis")
    wait_for_log(node, NO_REPLY)


def test_open_connection_does_not_hide_dead_server(node: Node):
    node.kill("sentinel")
    wait_for_log(node, f"{node.host}:{c.SENTINEL_PORT}: connect: connection refused")


def test_open_connection_does_not_hide_new_address(node: Node):
    hosts, unused = Path(f"/proc/{node.agent_pid}/root/etc/hosts"), f"{BLOCK}.29"
    hosts.write_text(f"{node.host} pod # redis-k8s\n")
    node.set(local="pod")
    node.wait_for_check()
    # The servers still answer at the old address, like another pod that has been given it.
    with hosts.open("r+") as in_place:
        in_place.write(f"{unused} pod # redis-k8s\n")
    wait_for_log(node, f"{unused}:{c.SENTINEL_PORT}: connect: connection refused")


def test_open_connection_does_not_hide_new_password_of_agent(node: Node):
    node.set(password="unknown to Redis")
    wait_for_log(node, NO_REPLY)
    assert "WRONGPASS" in node.log("redis")


@pytest.mark.parametrize(
    "command", [f"ACL SETUSER {c.OPERATOR_USER} resetpass >new", "CONFIG SET maxclients 1"]
)
def test_open_connection_does_not_hide_that_new_clients_are_refused(node: Node, command: str):
    node.set(connectionTTL=2)
    node.wait_for_check()
    with node.client() as client:
        client.execute_command(*command.split())
        wait_for_log(node, NO_REPLY)
