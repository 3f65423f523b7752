# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ACLs of the system users, on real Redis and Sentinel."""

import pytest
import redis
from redis.exceptions import NoPermissionError

import constants as c
from tests.functional.helpers.real_cluster import APP, CREDENTIALS, Node, login

HELLO = "__sentinel__:hello"
REDIS_COMMANDS = {
    "PING": {"replication", "sentinel", "exporter"},
    "INFO": {"sentinel", "exporter"},
    "DBSIZE": {"exporter"},
    "SLOWLOG LEN": {"exporter"},
    "LATENCY LATEST": {"exporter"},
    "PSYNC ? -1": {"replication"},
    "REPLCONF ACK 1": {"replication"},
    "REPLICAOF NO ONE": {"sentinel"},
    "CLIENT KILL TYPE normal": {"sentinel"},
    "CONFIG REWRITE": {"sentinel"},
    f"SUBSCRIBE {HELLO}": {"sentinel"},
    f"PUBLISH {HELLO} x": {"sentinel"},
    # Commands that expose passwords, other clients' commands, or data.
    "CONFIG GET masterauth": set(),
    "CONFIG SET masterauth x": set(),
    "ACL LIST": set(),
    "ACL GETUSER default": set(),
    "ACL SETUSER default nopass": set(),
    "ACL LOG": set(),
    "SLOWLOG GET 1": set(),
    "MONITOR": set(),
    "CLIENT LIST": set(),
    "DEBUG OBJECT k": set(),
    "SYNC": set(),
    "GET k": set(),
    "SET k v": set(),
    "KEYS *": set(),
    "SCAN 0": set(),
    "RANDOMKEY": set(),
    "DUMP k": set(),
    "MEMORY USAGE k": set(),
    "OBJECT FREQ k": set(),
    "EVAL 0 0": set(),
    "SORT k": set(),
    "SUBSCRIBE news": set(),
    "PUBLISH news x": set(),
    "MODULE LOAD x": set(),
    "FLUSHALL": set(),
    "SHUTDOWN": set(),
}
"""The users that may run each command, besides the unrestricted ``default`` and ``operator``."""
SENTINEL_COMMANDS = {
    "PING": {"peers", "exporter"},
    "INFO": {"exporter"},
    "SENTINEL MASTERS": {"exporter"},
    f"SENTINEL SENTINELS {APP}": {"exporter"},
    f"SENTINEL REPLICAS {APP}": {"exporter"},
    f"SENTINEL CKQUORUM {APP}": {"exporter"},
    f"PUBLISH {HELLO} x": {"peers"},
    f"SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {c.REDIS_PORT} 0 *": {"peers"},
    f"SENTINEL MASTER {APP}": set(),
    f"SENTINEL SET {APP} auth-pass x": set(),
    "SENTINEL CONFIG GET sentinel-pass": set(),
    f"SENTINEL FAILOVER {APP}": set(),
    f"SENTINEL RESET {APP}": set(),
    f"SENTINEL REMOVE {APP}": set(),
    "SENTINEL FLUSHCONFIG": set(),
    "ACL LIST": set(),
    "ACL SETUSER default nopass": set(),
    "CLIENT LIST": set(),
    "SUBSCRIBE +switch-master": set(),
    "SHUTDOWN": set(),
}
ADMINS = {c.OPERATOR_USER, "default"}
REDIS_USERS = {*ADMINS, c.REPLICATION_USER, c.SENTINEL_USER, c.EXPORTER_USER}


def allowed(client: redis.Redis, users: set[str], command: str) -> set[str]:
    """Return the users that may run a command, according to ACL DRYRUN."""
    return {u for u in users if client.execute_command("ACL DRYRUN", u, *command.split()) == "OK"}


@pytest.mark.parametrize("command", REDIS_COMMANDS)
def test_redis_command_is_allowed_only_for_users_that_need_it(shared_node: Node, command: str):
    client = shared_node.client()
    assert {line.split()[1] for line in client.acl_list()} == REDIS_USERS
    assert allowed(client, REDIS_USERS, command) == ADMINS | REDIS_COMMANDS[command]


@pytest.mark.parametrize("command", SENTINEL_COMMANDS)
def test_sentinel_command_is_allowed_only_for_users_that_need_it(shared_node: Node, command: str):
    client = shared_node.client(c.SENTINEL_PORT)
    users = {*ADMINS, c.PEERS_USER, c.EXPORTER_USER}
    assert {line.split()[1] for line in client.acl_list()} == users
    assert allowed(client, users, command) == ADMINS | SENTINEL_COMMANDS[command]


@pytest.mark.parametrize(
    "command",
    ["CONFIG GET masterauth", "SLOWLOG GET", "ACL LIST", "MONITOR", "GET k", "PSYNC ? -1"],
)
def test_exporter_password_gives_access_to_no_secret(shared_node: Node, command: str):
    client = login(shared_node.host, c.EXPORTER_USER, CREDENTIALS["exporter"])
    secrets = (CREDENTIALS["replication"], CREDENTIALS["default"], CREDENTIALS["operator"])
    assert not any(secret in str(client.execute_command("INFO")) for secret in secrets)
    with pytest.raises(NoPermissionError):
        client.execute_command(*command.split())
