# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Real Redis and Sentinel processes, each node on its own loopback address.

Each node has a mount namespace with the fixed paths of the workload containers
(``/etc/redis-k8s``, ``/var/lib/redis``, ``/charm/bin/pebble``), so the pod agent runs unmodified.
Two things differ from a pod: the local servers are at the node's address instead of ``127.0.0.1``,
and ``pebble notify`` appends to a file.
"""

import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import redis
from msgspec.structs import replace
from redis.backoff import NoBackoff
from redis.retry import Retry

import constants as c
from constants import ELIGIBLE, SENTINEL_PERIODS_MS
from core.parsers.options import Config
from core.state import ClusterState
from core.values.access import Access
from core.values.nodes import RedisView, SentinelView
from core.values.pod import Image
from decisions.settings.redis_config import FAILOVER_TIMEOUT_MS, pause_ms
from errors import RedisClientError, RefusedError
from lab.timeouts import scaled
from lab.waiting import wait_until_clear
from redis_client import ask, connect
from sentinel import Sentinel
from tests.functional.helpers import chroot
from tests.unit.support.states import CREDENTIALS
from trials import processes
from workload import agent_reports, pod_files
from workload.redis_node import RedisNode

APP = "redis-k8s"
ACCESS = Access(APP, CREDENTIALS["operator"])
IMAGE = Image(server="redis-server", user="redis", group="redis")
ROOT = Path(__file__).parents[3]
DOWN_AFTER_MS = Config().down_after_ms
WAIT_S = 60.0
"""The default timeout of ``wait_until``, before it is scaled; the longest waits take 10 s."""
TIMEOUT_S = scaled(WAIT_S)
"""A generous timeout for operations that take seconds on an idle machine."""
REPLY_TIMEOUT_S = scaled(10.0)
"""The socket timeout for replies from a running server."""
NO_RETRY = Retry(NoBackoff(), 0)
"""Disables retries. By default redis-py retries a refused password for up to 20 seconds."""

_PERIODS_MS = {**SENTINEL_PERIODS_MS, "publish-period": "2000"}
"""The SENTINEL DEBUG periods of the charm, and the default period of hello messages."""
_FORMING_PERIODS_MS = {"info-period": "100", "publish-period": "100"}
"""Short periods, with which new Sentinels find the replicas and each other at once."""
_USUAL_SETTINGS = {"replica-priority": str(ELIGIBLE), "min-replicas-to-write": "1"}
"""The settings that an interrupted handover leaves changed."""
_PEBBLE = """#!/bin/sh
echo "$@" >>/charm/notices
"""


@dataclass(frozen=True)
class Timeouts:
    """The failure detection timeouts of a cluster's Sentinels and pod agents."""

    down_after_ms: int
    limits_s: Mapping[str, float]
    """Fields of the pod agent's ``Limits`` that differ from its defaults."""


PRODUCTION = Timeouts(DOWN_AFTER_MS, {})
RELAXED = Timeouts(
    600_000, {"replyTimeout": scaled(3), "catchUpTimeout": scaled(5), "syncTimeout": scaled(5)}
)
"""Timeouts so long that a stall of the test machine causes no failover."""
_REVISIONS = itertools.count(1)
_TIME_LIMITS = {
    name[0].lower() + name[1:]
    for name in re.findall(
        r"^\t(\w+) +time\.Duration",
        (Path(__file__).parents[3] / "agent/internal/config/cluster.go").read_text(),
        re.MULTILINE,
    )
}
"""The durations among the pod agent's ``Limits``. The agent would ignore a misspelt name."""


def wait_until(
    condition: Callable[[], object],
    description: str,
    timeout_s: float = WAIT_S,
    interval_s: float = 0.05,
) -> None:
    """Wait like ``lab.waiting.wait_until``, but treat a Redis error as an unmet condition."""

    def problems() -> list[str]:
        try:
            return [] if condition() else [f"still waiting: {description}"]
        except (RedisClientError, redis.RedisError) as e:
            return [f"still waiting: {description} ({e!r})"]

    wait_until_clear(problems, timeout_s, interval_s=interval_s)


def wait_for_port(address: str, port: int) -> None:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((address, port)) == 0

    wait_until(listens, f"{address}:{port} accepts connections", interval_s=0.01)


def login(
    host: str,
    user: str | None = None,
    password: str | None = None,
    port: int = c.REDIS_PORT,
    timeout_s: float = TIMEOUT_S,
) -> redis.Redis:
    """Return a plain redis-py client that decodes replies and never retries."""
    return redis.Redis(
        host,
        port,
        username=user,
        password=password,
        decode_responses=True,
        socket_timeout=timeout_s,
        retry=NO_RETRY,
        # Otherwise redis-py reads its package metadata for each new client, which is slow.
        driver_info=None,
    )


class Node:
    """One Redis and one Sentinel, as in a pod."""

    cluster: RealCluster
    """Set by the cluster that creates the node as one of its units."""

    def __init__(
        self, directory: Path, host: str, planned: tuple[str, ...], timeouts: Timeouts = RELAXED
    ):
        self.host = host
        self.planned = planned
        self.directory = directory
        self.config = Config(down_after_ms=timeouts.down_after_ms)
        self._limits_s = {"checkInterval": 0.2, "readinessDelay": 0, **timeouts.limits_s}
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._spawned: list[subprocess.Popen[bytes]] = []
        for name in ("etc/live", "data/sentinel", "charm/bin", "charm/shims", "root"):
            (directory / name).mkdir(parents=True)
        self.script("charm/bin/pebble", _PEBBLE)
        self.write_files()

    @property
    def state(self) -> ClusterState:
        return ClusterState(
            app=APP,
            host=self.host,
            planned=self.planned,
            credentials=CREDENTIALS,
            config=self.config,
        )

    def script(self, name: str, text: str) -> None:
        path = self.directory / name
        path.write_text(text)
        path.chmod(0o755)

    def write_files(self, **changes: object) -> None:
        """Write the charm's configuration files, with the servers bound to the node's address."""
        cluster_state = replace(self.state, **changes)  # type: ignore[arg-type]
        files = (
            *pod_files.sentinel_files(cluster_state, IMAGE),
            *pod_files.redis_files(cluster_state, IMAGE),
        )
        for file in {file.path: file for file in files}.values():
            path = self.host_path(file.path)
            text = self._bind_to_host(file.text)
            if file.path == c.CLUSTER_JSON:
                limits = {name: round(s * 10**9) for name, s in self._limits_s.items()}
                text = json.dumps({**json.loads(text), "local": self.host, "limits": limits})
            # Replace the file atomically, as Pebble does.
            fresh = path.with_name(f".{path.name}")
            fresh.write_text(text)
            fresh.chmod(file.mode)
            fresh.replace(path)

    def set(self, **values: object) -> None:
        """Override values in cluster.json until the next ``write_files``.

        Args:
            values: fields of ``Cluster`` or ``Limits`` of the pod agent; times in seconds.
        """
        path = self.host_path(c.CLUSTER_JSON)
        cluster = json.loads(path.read_text())
        for name, value in values.items():
            # False and empty values are omitted from the file.
            if name in cluster or isinstance(value, bool) or name == "failoverQuorum":
                cluster[name] = value
            else:
                assert name in _TIME_LIMITS or name in ("largeBytes", "revision"), name
                limit = round(float(str(value)) * 10**9) if name in _TIME_LIMITS else value
                cluster.setdefault("limits", {})[name] = limit
        fresh = path.with_name(".cluster.json")
        fresh.write_text(json.dumps(cluster))
        fresh.replace(path)

    def apply(self, **values: object) -> None:
        """Override values in cluster.json, and wait until the running agent has read them."""
        revision = next(_REVISIONS)
        self.set(**values, revision=revision)
        line = f"new limits apply revision={revision}\n"
        wait_until(lambda: line in self.log("redis"), f"the agent of {self.host} reads its file")

    def wait_for_check(self) -> None:
        """Wait until the pod agent has started and finished a new check of its Redis."""
        self.apply()
        self.apply()

    def has_stream(self) -> bool:
        """Return whether this replica gets writes, which begins up to 1 s after a full sync."""
        with self.client() as client:
            info = client.info("replication")
        return info.get("master_link_status") == "up" and info["repl_backlog_histlen"] > 0

    def write_sentinel_conf(self, primary: str, **changes: object) -> None:
        cluster_state = replace(self.state, **changes)  # type: ignore[arg-type]
        conf = pod_files.sentinel_conf(cluster_state, primary)
        self.host_path(conf.path).write_text(self._bind_to_host(conf.text))

    def _bind_to_host(self, text: str) -> str:
        return text.replace("bind * -::*", f"bind {self.host}")

    def host_path(self, path: str) -> Path:
        """Translate a container path to the host path."""
        for prefix, name in chroot.VOLUMES.items():
            if path.startswith(prefix):
                return self.directory / name / path.removeprefix(prefix).lstrip("/")
        raise ValueError(path)

    def status_text(self, path: str = c.REDIS_STATUS) -> str:
        file = self.host_path(path)
        return file.read_text() if file.exists() else "{}"

    @property
    def redis_status(self) -> agent_reports.RedisStatus:
        return agent_reports.redis_status(self.status_text())

    @property
    def sentinel_status(self) -> agent_reports.SentinelStatus:
        return agent_reports.sentinel_status(self.status_text(c.SENTINEL_STATUS))

    def spawn(
        self, *argv: str, log: str, through: Sequence[str] = (), image_root: str = ""
    ) -> subprocess.Popen[bytes]:
        """Start a command in the node's chroot.

        Args:
            log: the name of the log that receives its output.
            through: a wrapper command on the host; if given, both run in a new network namespace.
            image_root: the root of an image with the programs; by default the selected one.
        """
        namespaces = ["--mount"] if os.geteuid() == 0 else ["--mount", "--map-root-user"]
        network = ["--net", *through] if through else []
        enter = ["unshare", *namespaces, *network, *chroot.prepare(self.directory, image_root)]
        with (self.directory / f"{log}.log").open("ab") as output:
            process = processes.start(
                [*enter, *argv], stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        self._spawned.append(process)
        return process

    def run(self, *argv: str) -> int:
        """Run a command in the node's chroot, and return its exit code."""
        return self.spawn(*argv, log="run").wait(timeout=TIMEOUT_S)

    def start_redis(self, image_root: str = "") -> None:
        """Start Redis through the pod agent, as its Pebble service does."""
        self._start("redis", c.AGENT, "run-redis", image_root=image_root)

    def restart_redis(self) -> None:
        """Kill Redis and its pod agent, and start them again."""
        self.kill("redis")
        self.start_redis()

    def start_sentinel(self, *argv: str, image_root: str = "") -> None:
        """Start Sentinel, by default without the pod agent, and wait until it listens."""
        argv = argv or ("redis-server", c.SENTINEL_CONF, "--sentinel")
        self._start("sentinel", *argv, image_root=image_root)
        wait_for_port(self.host, c.SENTINEL_PORT)

    def _start(self, name: str, *argv: str, image_root: str = "") -> None:
        if not self.is_running(name):
            self._processes[name] = self.spawn(*argv, log=name, image_root=image_root)

    def is_running(self, name: str) -> bool:
        process = self._processes.get(name)
        return process is not None and process.poll() is None

    def pid(self, name: str) -> int:
        """Return the PID of the "redis" or "sentinel" server."""
        pid = self._processes[name].pid
        # Any thread of the pod agent may have started the server; Sentinel has other children.
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            with contextlib.suppress(OSError):
                for child in children.read_text().split():
                    if "-server" in Path(f"/proc/{child}/comm").read_text():
                        return int(child)
        return pid

    def is_handling(self, event: str) -> bool:
        """Return whether Sentinel is running the pod agent as its script for ``event``."""
        pid = self.pid("sentinel")
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            with contextlib.suppress(OSError):
                if event in Path(f"/proc/{child}/cmdline").read_text().split("\0"):
                    return True
        return False

    @property
    def agent_pid(self) -> int:
        """The PID of the pod agent that supervises Redis."""
        return self._processes["redis"].pid

    def wipe(self) -> None:
        """Delete the Redis data on the volume, keeping Sentinel's state."""
        for path in self.host_path(c.STORAGE_DIR).iterdir():
            if path.name == "appendonlydir":
                shutil.rmtree(path)
            elif path.is_file():
                path.unlink()

    def stop(self) -> subprocess.Popen[bytes]:
        """Send SIGTERM to the Redis service, as Pebble does, and return its process."""
        process = self._processes["redis"]
        os.killpg(process.pid, signal.SIGTERM)
        return process

    def kill(self, *names: str) -> None:
        """Kill the named services, or all, and wait until they have exited."""
        for name in names or tuple(self._processes):
            if name in self._processes:
                processes.kill(self._processes.pop(name))

    def close(self) -> None:
        """Kill the services, and all commands from ``spawn`` that still run."""
        self.kill()
        for process in self._spawned:
            processes.kill(process)

    def freeze(self, *names: str) -> None:
        """Send SIGSTOP to the servers: connections stay open but get no replies."""
        self._signal(signal.SIGSTOP, names)

    @property
    def agent_groups(self) -> list[int]:
        """Return the process groups of the pod agents, which ``freeze`` leaves running."""
        return [each.pid for each in self._processes.values()]

    def thaw(self) -> None:
        self._signal(signal.SIGCONT, ())

    def _signal(self, number: signal.Signals, names: tuple[str, ...]) -> None:
        for name, process in self._processes.items():
            if process.poll() is None and (name in names or not names):
                os.kill(self.pid(name), number)

    def log(self, name: str) -> str:
        path = self.directory / f"{name}.log"
        return path.read_text() if path.exists() else ""

    def clear_logs(self) -> None:
        """Clear the logs and the recorded Pebble notices."""
        for path in self.directory.glob("*.log"):
            # Writers append, so they continue at the new end.
            os.truncate(path, 0)
        (self.directory / "charm/notices").unlink(missing_ok=True)

    @property
    def notices(self) -> list[str]:
        path = self.directory / "charm/notices"
        return path.read_text().splitlines() if path.exists() else []

    @property
    def redis(self) -> RedisNode:
        return RedisNode(self.host, ACCESS)

    @property
    def sentinel(self) -> Sentinel:
        return Sentinel(self.host, ACCESS)

    def client(self, port: int = c.REDIS_PORT, timeout_s: float = REPLY_TIMEOUT_S) -> redis.Redis:
        """Return a plain redis-py client that logs in as the default user."""
        password = (
            CREDENTIALS["default"] if port == c.REDIS_PORT else CREDENTIALS["sentinel-default"]
        )
        return login(self.host, None, password, port, timeout_s)


def _is_settled(views: Mapping[str, tuple[RedisView, SentinelView]]) -> bool:
    primaries = {sentinel.primary_host for _, sentinel in views.values()}
    if len(primaries) != 1:
        return False
    (primary,) = primaries
    is_pair = len(views) == 2  # Only a handover makes its replica eligible.
    return all(
        (is_pair or node.settings["replica-priority"] == str(ELIGIBLE))
        and (node.is_primary if host == primary else node.link_up and node.primary_host == primary)
        and (host != primary or node.connected_replicas >= len(views) - 1)
        and not node.is_rewriting_aof
        and sentinel.has_majority
        and not sentinel.failing_over
        and not sentinel.primary_down_ms
        and sentinel.others == views.keys() - {host}
        and {r.host for r in sentinel.replicas} == views.keys() - {primary}
        and all(r.link_up and not r.down for r in sentinel.replicas)
        and (is_pair or all(r.priority == ELIGIBLE for r in sentinel.replicas))
        for host, (node, sentinel) in views.items()
    )


class RealCluster:
    """The nodes of one application, with the same interface as ``fakes.Cluster``."""

    app = APP
    access = ACCESS

    def __init__(self, directory: Path, hosts: Iterable[str], timeouts: Timeouts = RELAXED):
        self._directory = directory
        self.timeouts = timeouts
        self.down_after_ms = timeouts.down_after_ms
        self.hosts = tuple(hosts)
        self.nodes = {h: Node(directory / h, h, self.hosts, timeouts) for h in self.hosts}
        for node in self.nodes.values():
            node.cluster = self

    # Processes

    def form(self) -> RealCluster:
        """Bootstrap the cluster with the first host as primary."""
        self.start_sentinels()
        first = self.nodes[self.hosts[0]]
        first.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
        for node in self.nodes.values():
            node.start_redis()
        self.settle(_FORMING_PERIODS_MS)
        for node in self.nodes.values():
            self.tune_sentinel(node)
        return self

    def start_sentinels(self, primary: str | None = None) -> None:
        for node in self.nodes.values():
            if not node.host_path(c.SENTINEL_CONF).exists():
                node.write_sentinel_conf(primary or self.hosts[0])
            node.start_sentinel()
        for node in self.nodes.values():
            self.tune_sentinel(node)

    def tune_sentinel(self, node: Node, periods_ms: Mapping[str, str] | None = None) -> None:
        """Apply the charm's SENTINEL DEBUG periods. With relaxed timeouts, also disable TILT."""
        settings = {**_PERIODS_MS, **(periods_ms or {})}
        if self.timeouts is RELAXED:
            # Otherwise a 2 s stall triggers TILT mode, which blocks handovers.
            settings["tilt-trigger"] = str(self.down_after_ms)

        def is_set() -> bool:
            with connect(node.host, c.SENTINEL_PORT, ACCESS) as client:
                ask(client, "SENTINEL", "DEBUG", *itertools.chain(*settings.items()))
            return True

        wait_until(is_set, f"Sentinel of {node.host} answers")

    def start(self, host: str) -> None:
        """Start the node's Sentinel and Redis unless they are running."""
        node = self.nodes[host]
        if not node.is_running("sentinel"):
            node.start_sentinel()
            self.tune_sentinel(node)
        node.start_redis()

    def kill(self, host: str, *names: str) -> None:
        self.nodes[host].kill(*names)

    def freeze(self, host: str) -> None:
        self.nodes[host].freeze()

    def thaw(self, host: str) -> None:
        self.nodes[host].thaw()

    def add_external_node(self, host: str) -> None:
        """Add a replica and a Sentinel on a host that is not part of the application."""
        node = Node(self._directory / host, host, self.hosts, self.timeouts)
        primary = self.primary
        node.write_sentinel_conf(primary)
        self.nodes[host] = node
        self.start(host)

    def remove_external_node(self, host: str) -> None:
        self.nodes.pop(host).close()

    def close(self) -> None:
        for node in self.nodes.values():
            node.close()

    def pause_agent_checks(self) -> None:
        """Stop the pod agents from reverting a test's Redis settings, until ``settle``."""
        for node in self.nodes.values():
            node.set(checkInterval=0)
        for node in self.nodes.values():
            if node.is_running("redis"):
                node.apply()

    def make_ineligible(self, *hosts: str) -> None:
        """Keep replicas from being promoted until ``settle``; wait until all Sentinels know."""
        self.pause_agent_checks()
        for host in hosts:
            self.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})

        def is_known(host: str) -> bool:
            replicas = self.sentinel(host).view().replicas
            return {r.host for r in replicas if r.priority == c.NOT_ELIGIBLE} >= set(hosts)

        wait_until(lambda: all(map(is_known, self.hosts)), "the Sentinels see the priorities")

    def lose_replica(self, host: str) -> None:
        """Kill a replica's Redis, after ruling it out for the Sentinels as ``s_down`` would.

        Otherwise each attempt to reconnect makes it look promotable, which aborts a handover.
        """
        self.make_ineligible(host)
        self.kill(host, "redis")
        for node in self.nodes.values():
            node.write_files()

    def shorten_failover_timeout(self) -> None:
        """Make the Sentinels abort a stuck failover after 2 s, until ``settle``."""
        for host in self.hosts:
            self.sentinel(host).set_option("failover-timeout", "2000")

    def hand_over(self, source: str, target: str) -> None:
        """Run a handover on the pod agent of ``source``. Raises RefusedError if it fails."""
        node = self.nodes[source]
        (node.directory / "hand-over.log").unlink(missing_ok=True)
        process = node.spawn(c.AGENT, "hand-over", source, target, log="hand-over")
        if process.wait(timeout=TIMEOUT_S):
            raise RefusedError(node.log("hand-over"))

    # State

    def redis(self, host: str) -> RedisNode:
        return RedisNode(host, self.access)

    def sentinel(self, host: str) -> Sentinel:
        return Sentinel(host, self.access)

    @property
    def named(self) -> set[str | None]:
        """The hosts that the Sentinels report as primary; a single host if they agree."""
        return {self.sentinel(h).view().primary_host for h in self.hosts}

    def primaries_seen_by_others(self, host: str) -> set[str | None]:
        """Return the primaries reported by all Sentinels except the one on ``host``."""
        return {self.sentinel(h).view().primary_host for h in self.hosts if h != host}

    @property
    def primary(self) -> str:
        """The primary's host. Waits until all Sentinels agree on it."""
        named: set[str | None] = set()

        def agree() -> bool:
            nonlocal named
            named = self.named
            return len(named) == 1

        wait_until(agree, "all Sentinels name the same primary")
        return str(named.pop())

    @property
    def primary_node(self) -> Node:
        return self.nodes[self.primary]

    @property
    def replicas(self) -> list[str]:
        primary = self.primary
        return [h for h in self.hosts if h != primary]

    @property
    def replica_nodes(self) -> list[Node]:
        return [self.nodes[host] for host in self.replicas]

    def keys(self, host: str) -> set[str]:
        return {str(key) for key in self.nodes[host].client().keys()}

    def write(self, host: str, key: str) -> None:
        """Write a key. Raises redis.RedisError if the node refuses."""
        self.nodes[host].client().set(key, "1")

    def replicate(self, key: str) -> None:
        """Write a key to the primary, and wait until all replicas have it."""
        self.write(self.primary, key)
        wait_until(lambda: all(key in self.keys(h) for h in self.hosts), "the key is replicated")

    def write_unpaused(self, host: str, key: str) -> None:
        """Write a key with a short timeout, so that a leftover CLIENT PAUSE fails the write."""
        node = self.nodes[host]
        node.client(timeout_s=pause_ms(node.state) / 1000 / 3).set(key, "1")

    def eventually(self, condition: Callable[[], bool], description: str) -> None:
        wait_until(condition, description)

    def is_settled(self) -> bool:
        """Return whether all replicas are in sync and promotable, and all Sentinels agree."""
        return _is_settled({host: self._views(host) for host in self.hosts})

    def _views(self, host: str) -> tuple[RedisView, SentinelView]:
        return self.redis(host).view(_USUAL_SETTINGS), self.sentinel(host).view()

    def settle(self, periods_ms: Mapping[str, str] | None = None) -> None:
        """Undo a test's faults and settings, and wait until the cluster is healthy."""
        for host in list(self.nodes):
            if host not in self.hosts:
                self.remove_external_node(host)
        for host, node in self.nodes.items():
            node.write_files()
            node.thaw()
            self._renew_sentinel(host)
            self.start(host)
            self.tune_sentinel(node, periods_ms)
            (node.directory / "charm/notices").unlink(missing_ok=True)

        def repair() -> bool:
            views = {}
            for host in self.hosts:
                node, sentinel = views[host] = self._views(host)
                if node.write_guard > 2:
                    return False  # The pod agent still fences this node.
                self._repair_redis(host, node)
                self._repair_sentinel(host, sentinel)
            replicas = (self.nodes[h] for h, (node, _) in views.items() if not node.is_primary)
            return _is_settled(views) and all(node.has_stream() for node in replicas)

        # Each poll opens six connections, so faster polling would take CPU from the servers.
        wait_until(repair, "the cluster is settled", interval_s=0.2)

    def _repair_redis(self, host: str, view: RedisView) -> None:
        if not (view.is_primary or view.link_up):
            self.redis(host).set({"masterauth": CREDENTIALS["replication"]})
        elif view.settings != _USUAL_SETTINGS:
            self.redis(host).set(_USUAL_SETTINGS)

    def _repair_sentinel(self, host: str, view: SentinelView) -> None:
        sentinel = self.sentinel(host)
        if view.quorum != 2:
            sentinel.set_quorum(2)
        for name, value in (
            ("failover-timeout", FAILOVER_TIMEOUT_MS),
            ("down-after-milliseconds", str(self.down_after_ms)),
        ):
            if view.options[name] != value:
                sentinel.set_option(name, value)
        external = ({r.host for r in view.replicas} | view.others) - set(self.hosts)
        if external and not view.failing_over:
            sentinel.reset(2, 2, TIMEOUT_S)

    def reset(self) -> None:
        """Make the cluster healthy, and clear the keys, logs and notices of earlier tests."""
        self.settle()
        with self.nodes[self.primary].client() as client:
            wait_until(client.flushall, "the primary accepts writes")
            replicas = len(self.hosts) - 1
            wait_until(lambda: client.wait(replicas, 100) >= replicas, "the replicas are empty")
        for node in self.nodes.values():
            node.clear_logs()

    def _renew_sentinel(self, host: str) -> None:
        """Rewrite sentinel.conf if SENTINEL REMOVE has dropped its script settings."""
        node = self.nodes[host]
        if c.AGENT not in node.host_path(c.SENTINEL_CONF).read_text():
            primary = next(h for h in self.hosts if self.redis(h).view().is_primary)
            node.kill("sentinel")
            node.write_sentinel_conf(primary)

    # Writers

    @contextlib.contextmanager
    def writer(self) -> Iterator[Writer]:
        """Write continuously, in a thread, to the primary that Sentinel reports."""
        writer = Writer(self)
        writer.start()
        try:
            yield writer
        finally:
            writer.stop()


class Writer:
    """A background client that writes numbered keys and records the acknowledged ones."""

    def __init__(self, cluster: RealCluster):
        self._cluster = cluster
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._prefix = f"w{time.monotonic_ns()}"
        self.acknowledged: set[str] = set()

    def start(self) -> None:
        self._thread.start()
        self.wait_for_writes()

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join()

    def wait_for_writes(self, count: int = 20) -> None:
        """Wait until ``count`` more writes are acknowledged."""
        target_count = len(self.acknowledged) + count
        wait_until(lambda: len(self.acknowledged) >= target_count, "more writes are acknowledged")

    def lost(self) -> set[str]:
        """Return the acknowledged writes that the current primary lacks."""
        return self.acknowledged - self._cluster.keys(self._cluster.primary)

    def _run(self) -> None:
        number = 0
        client: redis.Redis | None = None
        while not self._stopped.is_set():
            number += 1
            key = f"{self._prefix}-{number}"
            try:
                client = client or self._connect_to_primary()
                client.set(key, "1")
                self.acknowledged.add(key)
                # Without a pause the loop would use a whole core.
                self._stopped.wait(0.001)
            except redis.RedisError:
                client = None
                self._stopped.wait(0.02)

    def _connect_to_primary(self) -> redis.Redis:
        for node in list(self._cluster.nodes.values()):
            with (
                contextlib.suppress(redis.RedisError),
                node.client(c.SENTINEL_PORT, 0.5) as sentinel,
            ):
                answer: Any = sentinel.execute_command(
                    "SENTINEL", "GET-MASTER-ADDR-BY-NAME", self._cluster.app
                )
                return self._cluster.nodes[answer[0]].client(timeout_s=0.5)
        raise redis.ConnectionError("no Sentinel answers")
