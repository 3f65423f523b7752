# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers shared by the pod agent tests."""

import contextlib
import json
import os
import secrets
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from pathlib import Path
from typing import Any

import redis
from msgspec.structs import replace

import constants as c
from core.values.promotion import PromotionRequest
from redis_client import connect
from tests.functional.helpers.real_cluster import (
    ACCESS,
    CREDENTIALS,
    TIMEOUT_S,
    Node,
    RealCluster,
    Writer,
    wait_until,
)
from trials import processes
from trials.ca import CertificateAuthority

NOTICE = f"notify {c.NOTICE_KEY}"
type ClusterFactory = Callable[..., RealCluster]
RESOLVER_ENV = ("LOCALDOMAIN=.", "RES_OPTIONS=ndots:1 timeout:1 attempts:1")
"""The resolver environment that the pod agent sets for Redis and Sentinel."""
KEYS = 4000
"""The number of keys that ``fill`` writes."""


def last_start_message(node: Node) -> str:
    """Return the last message that the pod agent logged while deciding how to start Redis."""
    return node.log("redis").rsplit("guarded start: ", 1)[-1].splitlines()[0]


def wait_for_log(node: Node, text: str) -> None:
    wait_until(lambda: text in node.log("redis"), f"the log contains: {text}")


def start_single(cluster: RealCluster, image_root: str = "") -> Node:
    """Start a single-node cluster, and return its node once it accepts writes."""
    (node,) = cluster.nodes.values()
    cluster.start_sentinels()
    node.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    node.start_redis(image_root)
    wait_until(lambda: is_writable_primary(node), "the primary accepts writes")
    return node


def switch_to_tls(node: Node) -> redis.Redis:
    """Turn TLS on for a running Redis and its agent, and return a client."""
    folder = f"{c.CONFIG_DIR}/served"
    paths = CertificateAuthority("ca").issue(node.host).write(node.host_path(folder))
    settings = {f"tls-{name}": f"{folder}/{Path(path).name}" for name, path in paths.items()}
    # Sentinel would keep connecting without TLS, and start a failover.
    node.kill("sentinel")
    with node.client() as plain:
        plain.config_set("port", 0, "tls-auth-clients", "no", *chain(*settings.items()))
        plain.config_set("tls-port", c.REDIS_PORT)
    node.set(tls="tls")
    return redis.Redis(
        node.host,
        password=CREDENTIALS["default"],
        ssl=True,
        ssl_cert_reqs="none",
        socket_timeout=TIMEOUT_S,
    )


def wait_for_sentinel_pings(cluster: RealCluster, hosts: Iterable[str]) -> None:
    """Wait until the Sentinels on ``hosts`` have received a new PING reply from the primary."""
    begun_s = time.monotonic()

    def has_new_reply(host: str) -> bool:
        waited_ms = (time.monotonic() - begun_s) * 1000
        with cluster.nodes[host].client(c.SENTINEL_PORT) as sentinel:
            state = sentinel.sentinel_master(cluster.app)
        return state["last-ok-ping-reply"] < waited_ms and state["flags"] == "master"

    for host in hosts:
        wait_until(lambda h=host: has_new_reply(h), f"the Sentinel of {host} reaches the primary")


def wait_for_link(node: Node) -> None:
    wait_until(node.has_stream, f"{node.host} is a replica in sync")


def wait_for_eligibility(node: Node) -> None:
    wait_until(lambda: node.redis.view().priority == c.ELIGIBLE, f"{node.host} is eligible")


def wait_until_fit_for_handover(node: Node) -> None:
    """Wait for the replica of two units, at the point where one of three becomes eligible."""
    wait_for_log(node, "it takes over only in a handover")


def wait_for_aof(node: Node) -> None:
    """Wait for the rewrite that follows a full sync."""
    wait_until(lambda: node.redis.view().is_aof_complete, f"the AOF of {node.host} is complete")


def wait_for_position(node: Node) -> dict[str, Any]:
    """Wait until the position beside the AOF includes all writes, and return it."""
    path = node.host_path(c.POSITION_FILE)

    def is_stored() -> bool:
        text = path.read_text() if path.exists() else ""
        size = sum(each.stat().st_size for each in path.parent.glob("appendonly.aof.*.*.*"))
        return bool(text) and json.loads(text)["AOF"]["Bytes"] == size

    wait_until(is_stored, f"{node.host} has stored its position")
    return json.loads(path.read_text())


def wait_for_no_replicas(primary: Node) -> None:
    """Wait until a primary and its pod agent have noticed that no replica is connected."""
    wait_until(lambda: primary.redis.view().connected_replicas == 0, "no replica is left")
    primary.wait_for_check()


def hand_over(node: Node, *target: str) -> int:
    """Run the agent's hand-over command, as the charm does, and return the exit code."""
    (node.directory / "hand-over.log").unlink(missing_ok=True)
    process = node.spawn(c.AGENT, "hand-over", node.host, *target, log="hand-over")
    return process.wait(timeout=TIMEOUT_S)


def promotion_request(cluster: RealCluster, primary: Node, *permitted: Node) -> str:
    """Return the argument with which the charm has the successor of a lost primary chosen."""
    others = [host for host in cluster.hosts if host != primary.host]
    hosts = [node.host for node in permitted]
    request = PromotionRequest(
        primary=primary.host, permitted=hosts, redis=others, sentinels=others, dataTimes={}
    )
    return json.dumps(request)


@contextlib.contextmanager
def handover_lock(node: Node) -> Iterator[None]:
    """Hold the handover lock of a primary, as a concurrent handover would."""
    with connect(node.host, c.REDIS_PORT, ACCESS) as client, client.pubsub() as held:
        held.subscribe(c.HANDOVER_CHANNEL)
        assert held.get_message(timeout=TIMEOUT_S)
        yield


@contextlib.contextmanager
def no_writes_lost(cluster: RealCluster) -> Iterator[Writer]:
    """Write during the block; assert that writes go on after it, and that none is lost."""
    with cluster.writer() as writer:
        yield writer
        writer.wait_for_writes()
    assert writer.lost() == set()


def wait_for_new_primary(cluster: RealCluster, *previous: str) -> str:
    """Wait until all Sentinels agree on a primary other than the given hosts, and return it."""
    wait_until(
        lambda: len(cluster.named) == 1 and not cluster.named & {*previous},
        "a new primary is reported",
    )
    return cluster.primary


@contextlib.contextmanager
def seen_as_stopping(nodes: Iterable[Node]) -> Iterator[None]:
    """Mark pods as stopping, as their agents do shortly after SIGTERM."""
    with contextlib.ExitStack() as stack:
        for node in nodes:
            listener = stack.enter_context(node.client().pubsub())
            listener.subscribe(c.STOPPING_CHANNEL)
            assert listener.get_message(timeout=TIMEOUT_S)
        yield


def has_reader(pipe: Path) -> bool:
    """Return whether a process has opened the named pipe for reading."""
    try:
        os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
    except OSError:
        return False
    return True


@contextlib.contextmanager
def notice_service(node: Node, *sender: str) -> Iterator[subprocess.Popen[bytes]]:
    """Run the service that sends Pebble notices to the charm. Its socket has the node's name."""
    process = node.spawn(c.AGENT, "wake-charm", node.host, *sender, log="wake")
    try:
        wait_until(
            lambda: has_reader(node.host_path(f"{c.CONFIG_DIR}/requests")),
            "the service reads its pipe",
        )
        yield process
    finally:
        processes.kill(process)


def is_reachable(node: Node) -> bool:
    try:
        return node.redis.view() is not None
    except Exception:
        return False


def is_writable_primary(node: Node) -> bool:
    """Return whether the node is a primary that accepts writes."""
    view = node.redis.view(["min-replicas-to-write"])
    return view.is_primary and not view.refuses_writes


def write_guard(node: Node) -> int:
    """Return the node's min-replicas-to-write."""
    return node.redis.view(["min-replicas-to-write"]).write_guard


def fill(node: Node) -> None:
    with node.client() as client, client.pipeline(transaction=False) as batch:
        for number in range(KEYS):
            batch.set(f"filler:{number}", secrets.token_hex(50))
        batch.execute()


def delay_next_load(node: Node) -> None:
    """Make the node's Redis take 20 s to load its data on later starts."""
    wait_for_aof(node)
    with node.client() as client:
        client.bgrewriteaof()
        wait_until(lambda: has_rewritten(client.info("persistence")), "the AOF is rewritten")
    conf = node.host_path(c.REDIS_CONF)
    slow = "key-load-delay 5000\nloading-process-events-interval-bytes 1024\n"
    conf.write_text(conf.read_text() + slow)


def remove_load_delay(node: Node) -> None:
    """Remove the load delay, for the current load and for later full syncs."""
    with node.client() as client:
        client.config_set("key-load-delay", 0)


def has_rewritten(info: dict[str, Any]) -> bool:
    in_progress = info["aof_rewrite_in_progress"] or info["aof_rewrite_scheduled"]
    return not in_progress and info["aof_base_size"] > 50 * KEYS


def stop_redis(node: Node) -> int:
    """Stop the Redis service as Pebble does, and return its exit code."""
    return node.stop().wait(timeout=TIMEOUT_S)


def set_persistence(cluster: RealCluster, mode: str) -> None:
    """Set the persistence option in the configuration files of all nodes."""
    for node in cluster.nodes.values():
        node.config = replace(node.config, persistence=mode)
        node.write_files()


def peak_memory_bytes(pid: int) -> int:
    """Return the peak resident memory of a process, or 0 once it has exited."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return sum(int(line.split()[1]) << 10 for line in lines if line.startswith("VmHWM:"))
