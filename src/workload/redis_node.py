# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The state of one Redis server, and the commands that change it.

Functions raise UnreachableError if there is no reply, and RefusedError for an error reply.
"""

import contextlib
import logging
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import redis

import constants as c
import messages
from core.state import ClusterState
from core.values.access import Access, Mode, ServedCertificate, served_by, tls_settings
from core.values.nodes import Progress, RedisView
from core.values.server_setup import module_name
from errors import ErrorKind, RedisClientError, RefusedError, RewriteError
from redis_client import ask, connect, flat, pipelined, speaks_tls
from sentinel import check_primary
from workload.parallel import query_all

logger = logging.getLogger(__name__)


BACKUP_PORT = 6380
"""The port on which the pod agent serves a backup during a restore.

The primary loads the backup by replicating from this port.
"""


class LoadingError(RefusedError):
    """Redis is loading its data, and has reported how far it has come."""

    def __init__(self, text: str, progress: Progress):
        super().__init__(text, ErrorKind.LOADING)
        self.progress = progress


def _is_full(info: Mapping[str, Any]) -> bool:
    limit = int(info.get("maxmemory", 0))
    # Replica and AOF buffers do not count towards maxmemory.
    taken = int(info.get("used_memory", 0)) - int(info.get("mem_not_counted_for_evict", 0))
    policy = str(info.get("maxmemory_policy"))
    has_ttls = any(each["expires"] for each in _databases(info))
    evicts = has_ttls if policy.startswith("volatile-") else policy != "noeviction"
    return not evicts and 0 < limit < taken


def _has_disk_error(client: redis.Redis, info: Mapping[str, Any]) -> bool:
    # Redis keeps reporting the last error after the AOF is turned off.
    if info.get("aof_last_write_status") == "err" and info.get("aof_enabled") != 0:
        return True
    # A failed snapshot stops writes only with some settings, and then PING fails too.
    has_failed_save = info.get("rdb_last_bgsave_status") == "err"
    return has_failed_save and "MISCONF" in str(pipelined(client, ("PING",))[0])


def _databases(info: Mapping[str, Any]) -> list[Mapping[str, int]]:
    """Return the statistics of each database that has keys."""
    return [each for name, each in info.items() if name[:2] == "db" and name[2:].isdecimal()]


def _progress(info: Mapping[str, Any]) -> Progress:
    # The size of a full sync is unknown until it has ended, and Redis then reports 0 or 1 byte.
    size, loaded = (int(info.get(f"loading_{n}_bytes", 0)) for n in ("total", "loaded"))
    keys, saved = (int(info.get(f"current_save_keys_{n}", 0)) for n in ("total", "processed"))
    is_syncing = info.get("master_sync_in_progress")
    return Progress(
        keys=sum(each["keys"] for each in _databases(info)),
        loaded_percent=100 * loaded // size if size > 1 else None,
        received_bytes=int(info.get("master_sync_read_bytes", 0)) if is_syncing else None,
        fork_percent=100 * saved // max(1, keys),
    )


def _count_handover_locks(client: redis.Redis) -> int:
    """Count the connections that hold the handover lock.

    Connections older than ``CLAIM_LIMIT_S`` are ignored, because their process is presumed dead.
    """
    # A process holds the lock by subscribing to HANDOVER_CHANNEL as the operator user. The same
    # user also subscribes to STOPPING_CHANNEL, so exclude those connections by their client name.
    found = ask(client, "CLIENT LIST", "TYPE", "pubsub")
    return sum(
        each["user"] == c.OPERATOR_USER
        and each["name"] != c.STOPPING_CHANNEL
        and int(each["age"]) <= c.CLAIM_LIMIT_S
        for each in found
    )


def version_in(info: Mapping[str, Any]) -> str:
    # Valkey's ``redis_version`` is only the Redis version that it is compatible with.
    name = str(info.get("server_name", "redis"))
    version = str(info.get(f"{name}_version", info["redis_version"]))
    return version if name == "redis" else f"{name} {version}"


def replicas_in_sync(info: Mapping[str, Any]) -> int:
    """Return how many of a primary's replicas lag by at most ``min-replicas-max-lag``.

    Redis reports this only if ``min-replicas-to-write`` is set; otherwise count online replicas.
    """
    if "min_slaves_good_slaves" in info:
        return int(info["min_slaves_good_slaves"])
    return sum(each.get("state") == "online" for each in _listed_replicas(info))


def _listed_replicas(info: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    replicas = (info.get(f"slave{number}") for number in range(int(info["connected_slaves"])))
    # Backup processes and standby deployments also connect as replicas. They announce an invalid
    # port, so use the port to filter them out.
    return [each for each in replicas if isinstance(each, dict) and 0 < int(each["port"]) < 2**16]


def _follows_source(info: Mapping[str, Any]) -> bool:
    is_local = str(info.get("master_host")).startswith("127.")
    return is_local and info.get("master_port") == c.RELAY_PORT


def _slow_write_ms(latest: Iterable[Any], now_s: int) -> int:
    """Return the duration of a recent slow AOF write, or 0 if none was slow."""
    recent = (each for each in latest if now_s - int(each[1]) < c.RECENT_S)
    return max((int(ms) for name, _, ms, *_ in recent if name.startswith("aof-write")), default=0)


def value_of_class(value: str, kind: str) -> str:
    """Return the limits of client class ``kind`` in a value like ``normal 0 0 0 slave 1 2 3``.

    Without a class, return the whole value.
    """
    if not kind:
        return value
    words = value.replace("replica", "slave").split()
    at = words.index(kind) + 1
    return " ".join(words[at : at + 3])


def _named_settings(found: Mapping[str, str], names: Iterable[str]) -> dict[str, str]:
    """Pick settings from a ``CONFIG GET`` reply. A name may end with a client class."""
    parts = ((name, *name.partition(" ")) for name in names)
    return {name: value_of_class(found[key], kind) for name, key, _, kind in parts if key in found}


def _modules(client: redis.Redis) -> frozenset[str]:
    # Built-in modules have no path.
    paths = (flat(each).get("path", "") for each in ask(client, "MODULE", "LIST"))
    return frozenset(module_name(path) for path in paths if path.startswith("/"))


class RedisNode:
    def __init__(self, host: str, access: Access):
        self.host = host
        self._access = access

    def _connect(self) -> contextlib.AbstractContextManager[redis.Redis]:
        return connect(self.host, c.REDIS_PORT, self._access)

    def mode(self) -> Mode | None:
        """Return whether Redis speaks TLS or plain text, or None if it does not answer."""
        try:
            return Mode.TLS if speaks_tls(self.host, c.REDIS_PORT) else Mode.PLAIN
        except OSError:
            return None

    def view(self, settings: Iterable[str] = (), asks_modules: bool = False) -> RedisView:
        commands: list[tuple[Any, ...]] = [
            ("INFO", "everything"),
            ("PUBSUB NUMSUB", c.HANDOVER_CHANNEL, c.STOPPING_CHANNEL),
            ("LATENCY LATEST",),
        ]
        names = sorted(settings)
        if names:
            commands.append(("CONFIG GET", *dict.fromkeys(n.partition(" ")[0] for n in names)))
        with self._connect() as client:
            has_primary_role, (info, channels, latest, *config) = check_primary(client, *commands)
            subscribers = dict(channels)
            handover_locks = (
                _count_handover_locks(client) if subscribers[c.HANDOVER_CHANNEL] else 0
            )
            has_modules = asks_modules and info.get("modules") and not info["loading"]
            modules = _modules(client) if has_modules else frozenset[str]()
            persists = not _has_disk_error(client, info)
        if info["loading"] or info.get("master_port") == BACKUP_PORT:
            # Report Redis as loading, because its replies would mislead. Redis looks empty while
            # it loads data, and a primary reports the replica role while it restores a backup.
            text = messages.NODE_LOADS.format(host=self.host, port=c.REDIS_PORT)
            raise LoadingError(text, _progress(info))
        follows_source = _follows_source(info)
        is_primary = has_primary_role or follows_source
        return RedisView(
            role="primary" if is_primary else "replica",
            primary_host=None if is_primary else str(info["master_host"]),
            link_up=not is_primary and info["master_link_status"] == "up",
            follows_source=follows_source,
            offset_bytes=int(info["master_repl_offset" if is_primary else "slave_repl_offset"]),
            history=str(info.get("master_replid", "")),
            priority=int(info.get("slave_priority", -1)),
            connected_replicas=replicas_in_sync(info),
            replicas=frozenset(str(each["ip"]) for each in _listed_replicas(info)),
            handover_locks=handover_locks,
            is_stopping=subscribers[c.STOPPING_CHANNEL] > 0,
            persists=persists,
            aof_enabled=info.get("aof_enabled", 1) == 1,
            is_rewriting_aof=bool(
                info.get("aof_rewrite_in_progress") or info.get("aof_rewrite_scheduled")
            ),
            rewrite_failed=info.get("aof_last_bgrewrite_status", "ok") != "ok",
            slow_write_ms=_slow_write_ms(latest, int(info["server_time_usec"]) // 1_000_000),
            progress=_progress(info),
            has_keys=bool(_databases(info)),
            has_functions=bool(info.get("number_of_libraries")),
            memory_bytes=int(info.get("used_memory", 0)),
            dataset_bytes=int(info.get("used_memory_dataset", 0)),
            aof_bytes=int(info.get("aof_current_size", 0)),
            is_full=_is_full(info),
            clients=int(info.get("connected_clients", 0)),
            version=version_in(info),
            uptime_s=int(info["uptime_in_seconds"]),
            settings=_named_settings(flat(config[0]), names) if names else {},
            modules=modules,
        )

    def format(self) -> int:
        """Return the server's RDB version."""
        with self._connect() as client:
            # FUNCTION DUMP output ends with a 2-byte RDB version, followed by an 8-byte checksum.
            return int.from_bytes(client.function_dump()[-10:-8], "little")  # type: ignore

    def rewrite_aof(self, base_files: Callable[[], frozenset[str]]) -> None:
        """Rewrite the AOF and wait for completion. A rewrite that is under way does not count.

        Redis reports no error for a rewrite that the pod agent has ended to save memory. So the
        rewrite is repeated until ``base_files`` returns a new name. The wait for an earlier
        rewrite has a time limit of its own.
        """
        deadline_s = time.monotonic() + c.MODULE_OFF_LIMIT_S
        old_files: frozenset[str] | None = None
        with self._connect() as client:
            while time.monotonic() < deadline_s:
                info = ask(client, "INFO", "persistence")
                if not (info["aof_rewrite_in_progress"] or info["aof_rewrite_scheduled"]):
                    if old_files is None:
                        old_files = base_files()
                        deadline_s = time.monotonic() + c.MODULE_OFF_LIMIT_S
                    elif info["aof_last_bgrewrite_status"] != "ok":
                        raise RewriteError("the append-only file could not be rewritten")
                    elif base_files() - old_files:
                        return
                    ask(client, "BGREWRITEAOF")
                time.sleep(c.PASS_PAUSE_S)
        raise RewriteError(
            f"the append-only file was not rewritten within {c.MODULE_OFF_LIMIT_S:g} s"
        )

    def set(self, settings: Mapping[str, str]) -> None:
        with self._connect() as client:
            for name, value in settings.items():
                setting, _, kind = name.partition(" ")
                ask(client, "CONFIG SET", setting, f"{kind} {value}" if kind else value)


def formats(hosts: Iterable[str], state: ClusterState) -> dict[str, int]:
    """Return the RDB version of each reachable host."""
    answers = query_all(hosts, lambda host: RedisNode(host, state.access).format())
    for host, answer in answers.items():
        if isinstance(answer, RedisClientError):
            logger.info("The data format of %s is not known: %s", host, answer)
    return {host: found for host, found in answers.items() if isinstance(found, int)}


def served_certificate(host: str, access: Access) -> ServedCertificate:
    names = tls_settings(ServedCertificate("any"))
    with connect(host, c.REDIS_PORT, access) as client:
        now = flat(ask(client, "CONFIG GET", *names))
    return served_by(now)


def serve_certificate(
    host: str, serves: ServedCertificate, access: Access, plain_port: int = 0
) -> None:
    """Apply a TLS configuration at run time. Existing connections stay open."""
    pairs = [text for pair in tls_settings(serves, plain_port).items() for text in pair]
    with connect(host, c.REDIS_PORT, access) as client:
        ask(client, "CONFIG SET", *pairs)


def close_plain_port(host: str, access: Access) -> None:
    """Stop listening on the plain port of a Redis with TLS, and close that port's connections."""
    with connect(host, c.REDIS_PORT, access) as client:
        ask(client, "CONFIG SET", "port", "0")
        for address in sorted({each["laddr"] for each in client.client_list()}):
            if address.endswith(f":{c.PLAIN_PORT}"):
                ask(client, "CLIENT KILL", "LADDR", address)


def close_connections(host: str, access: Access) -> None:
    """Close a Redis server's connections to clients, to standby deployments and to its primary."""
    with connect(host, c.REDIS_PORT, access) as client:
        for kind in ("master", "pubsub", "normal"):
            ask(client, "CLIENT KILL", "TYPE", kind, "SKIPME", "yes")
        # Do not disconnect this application's own replicas. Each replica closes its link to the
        # primary itself, so that the primary does not lose all replicas at once.
        users = {each["user"] for each in client.client_list("replica")}
        for user in sorted(users):
            if user.partition("/")[0] not in c.OWN_USERS:
                ask(client, "CLIENT KILL", "TYPE", "replica", "USER", user)
