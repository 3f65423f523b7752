# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Replies of the fake Redis and Sentinel, in the form that redis-py returns."""

import itertools
from typing import Any

import redis

import constants as c
from tests.fakes.clients import FakeClient
from tests.fakes.nodes import FakeRedis, FakeSentinel, MonitoredReplica
from tests.fakes.processes import Processes

NON_NUMERIC_SETTINGS = {
    "maxmemory-policy",
    "notify-keyspace-events",
    "appendfsync",
    "propagation-error-behavior",
}


class CommandHandler(Processes):
    """Handles client commands for the simulated processes."""

    def _client(self, host: str, port: int, username: str, password: str, **_: Any) -> FakeClient:
        return FakeClient(self, host, port, username, password)

    def _connect(self, nodes: dict[str, Any], host: str) -> Any:
        if host in self.unresolvable or host not in nodes:
            raise redis.ConnectionError(
                f"Error -2 connecting to {host}. Name or service not known."
            )
        node = nodes[host]
        if node.frozen or (
            host != self.client_host and self.partitioned & {host, self.client_host}
        ):
            raise redis.TimeoutError("Timeout connecting to server")
        if not node.running:
            raise redis.ConnectionError(f"Error 111 connecting to {host}. Connection refused.")
        return node

    def answer(self, client: FakeClient, command: tuple[Any, ...]) -> Any:
        """Execute one command; replies and exceptions are those of redis-py."""
        with self._lock:
            self.before_command(client.host, command)
            words = " ".join(str(word) for word in command).split()
            self.command_log.append((client.host, client.port, tuple(words)))
            is_redis = client.port == c.REDIS_PORT
            kind = "redis" if is_redis else "sentinel"
            node = self._connect(self.redises if is_redis else self.sentinels, client.host)
            if client.password != self._password_of(client.username, kind, client.host):
                raise redis.AuthenticationError("WRONGPASS invalid username-password pair")
            if words[:3] == ["ACL", "SETUSER", c.OPERATOR_USER]:
                self.passwords.pop((kind, client.host), None)
                return "OK"
            if words == ["ACL", "LIST"]:
                # ACL users are faked separately, in tests/unit/support/node_users.py.
                raise redis.ResponseError("unknown command 'ACL'")
            if is_redis:
                return self._answer_redis(node, client, words)
            return self._answer_sentinel(node, words)

    def _password_of(self, user: str, kind: str, host: str) -> str | None:
        if user == c.OPERATOR_USER:
            return self.passwords.get((kind, host), self.password)
        own = "admin-pw" if kind == "redis" else "sentinel-admin-pw"
        return self.admin_passwords.get((kind, host), own) if user == "default" else None

    def _answer_redis(self, node: FakeRedis, client: FakeClient, words: list[str]) -> Any:
        # While loading, Redis accepts only administrative commands.
        if node.loading and words[0] not in ("ROLE", "INFO", "CONFIG", "CLIENT"):
            raise redis.BusyLoadingError("LOADING Redis is loading the dataset in memory")
        match words:
            case ["ROLE"]:
                if node.primary is None:
                    return ["master", node.offset, []]
                state = "connected" if node.linked else "connect"
                return ["slave", node.primary, c.REDIS_PORT, state, node.offset]
            case ["INFO", *_]:
                return self._info(node)
            case ["FUNCTION", "DUMP"]:
                return bytes([node.format, 0, *range(8)])
            case ["LATENCY", "LATEST"]:
                return []
            case ["CONFIG", "GET", *names]:
                return {name: node.settings[name] for name in names if name in node.settings}
            case ["CONFIG", "SET", "client-output-buffer-limit", "pubsub", *limits]:
                kept = node.settings[words[2]].partition(" pubsub ")[0]
                node.settings[words[2]] = " ".join((kept, "pubsub", *limits))
                return True
            case ["CONFIG", "SET", name, *values]:
                value = "".join(values)
                is_text = name in NON_NUMERIC_SETTINGS
                if name not in node.settings or not (value.lstrip("-").isdigit() or is_text):
                    raise redis.ResponseError(f"CONFIG SET failed (possibly related to '{name}')")
                node.settings[name] = value
                return True
            case ["REPLICAOF", host, _port]:
                if node.primary != host:
                    node.primary, node.linked = host, False
                return True
            case ["CLIENT", "KILL", "TYPE", _]:
                return 0
            case ["CLIENT", "PAUSE", ms, "WRITE"]:
                # A shorter pause does not shorten a longer one.
                node.paused_until = max(node.paused_until, self.now + int(ms) / 1000)
                return "OK"
            case ["CLIENT", "UNPAUSE"]:
                node.paused_until = 0.0
                return "OK"
            case ["PUBSUB", "NUMSUB", *channels]:
                subscribed = [
                    channel for host, channel, _ in self.subscriptions if host == client.host
                ]
                return [(channel, subscribed.count(channel)) for channel in channels]
            case ["CLIENT", "LIST", "TYPE", "pubsub"]:
                began = [time for host, _, time in self.subscriptions if host == client.host]
                return [
                    {"name": "", "user": c.OPERATOR_USER, "age": str(int(self.now - time))}
                    for time in began
                ]
            case ["SUBSCRIBE", channel]:
                self.subscriptions.append((client.host, channel, self.now))
                return None
        raise redis.ResponseError(f"unknown command {words}")

    def _info(self, node: FakeRedis) -> dict[str, Any]:
        in_sync = len(self._synced_replicas(node.host))
        info: dict[str, Any] = {
            "redis_version": node.version,
            "uptime_in_seconds": "100",
            "server_time_usec": int(self.now * 1e6),
            "loading": int(node.loading),
            "aof_last_write_status": "ok" if node.persists else "err",
            "role": "master" if node.primary is None else "slave",
            "connected_slaves": in_sync,
            "master_repl_offset": node.offset,
            "used_memory": 1_000_000,
        }
        for number, host in enumerate(self._synced_replicas(node.host)):
            info[f"slave{number}"] = {"ip": host, "port": 6379, "state": "online"}
        if node.keys:
            info["db0"] = {"keys": len(node.keys), "expires": 0}
        if node.primary is not None:
            info |= {
                "master_host": node.primary,
                "master_link_status": "up" if node.linked else "down",
                "slave_repl_offset": node.offset,
                "slave_priority": node.priority,
            }
        if node.settings["min-replicas-to-write"] != "0":
            info["min_slaves_good_slaves"] = in_sync
        return info

    def _answer_sentinel(self, node: FakeSentinel, words: list[str]) -> Any:
        match words:
            case ["INFO", "sentinel"]:
                return {
                    "sentinel_tilt": int(node.tilt),
                    "sentinel_masters": int(bool(node.primary)),
                }
            case ["SENTINEL", "FLUSHCONFIG"]:
                return "OK"
            case ["SENTINEL", "DEBUG"]:
                return [text for n, v in node.periods_ms.items() for text in (n.upper(), v)]
            case ["SENTINEL", "DEBUG", name, value] if name in node.periods_ms:
                node.periods_ms[name] = value
                return "OK"
            case ["SENTINEL", "MONITOR", name, host, _port, quorum]:
                if host in self.unresolvable or host not in self.redises:
                    raise redis.ResponseError("Invalid IP address or hostname specified")
                if node.primary and name == self.app:
                    raise redis.ResponseError("Duplicate master name.")
                node.watch(host, int(quorum), self.now)
                node.info_at = -99.0
                return "OK"
        if node.primary is None or words[2] != self.app:
            raise redis.ResponseError("No such master with that name")
        match words:
            case ["SENTINEL", "MASTER", _]:
                return self._master_state(node)
            case ["SENTINEL", "REPLICAS", _]:
                return [self._replica_state(node, h, k) for h, k in node.replicas.items()]
            case ["SENTINEL", "SENTINELS", _]:
                return [["name", h, "ip", h, "flags", "sentinel"] for h in node.others]
            case ["SENTINEL", "CKQUORUM", _]:
                usable = 1 + sum(not node.is_down(at, self.now) for at in node.others.values())
                majority = (1 + len(node.others)) // 2 + 1
                if usable < max(node.quorum, majority):
                    lacks = "the majority" if usable < majority else "the specified quorum"
                    text = f"Not enough available Sentinels to reach {lacks}"
                    raise redis.ResponseError(f"NOQUORUM {usable} usable Sentinels. {text}")
                return f"OK {usable} usable Sentinels."
            case ["SENTINEL", "SET", _, *pairs]:
                for name, value in itertools.zip_longest(pairs[::2], pairs[1::2]):
                    self._set_option(node, name, value)
                return "OK"
            case ["SENTINEL", "REMOVE", _]:
                node.primary, node.failover = None, None
                return "OK"
            case ["SENTINEL", "RESET", _]:
                node.forget(self.now)
                return 1
            case ["SENTINEL", "FAILOVER", _]:
                if node.failover:
                    raise redis.ResponseError("INPROG Failover already in progress")
                if not self._start_failover(node, forced=True):
                    raise redis.ResponseError("NOGOODSLAVE No suitable replica to promote")
                return "OK"
        raise redis.ResponseError(f"unknown command {words}")

    def _set_option(self, node: FakeSentinel, name: str, value: str) -> None:
        if name in ("auth-user", "auth-pass"):
            return
        if name != "quorum" and name not in node.options:
            raise redis.ResponseError(
                f"Unknown option or number of arguments for SENTINEL SET '{name}'"
            )
        if not value.isdigit() or int(value) < 1:
            raise redis.ResponseError(f"Invalid argument '{value}' for SENTINEL SET '{name}'")
        if name == "quorum":
            node.quorum = int(value)
        else:
            node.options[name] = value

    def _master_state(self, node: FakeSentinel) -> list[str]:
        flags, state = "master", {}
        if node.primary_is_down(self.now):
            flags = "s_down," + flags
            down_s = self.now - node.ok_at - node.down_after_s
            state["s-down-time"] = str(int(down_s * 1000))
        if node.failover:
            flags += ",failover_in_progress" + (",force_failover" if node.failover.forced else "")
        state |= {
            "name": self.app,
            "ip": str(node.primary),
            "flags": flags,
            "last-ok-ping-reply": str(int((self.now - node.ok_at) * 1000)),
            "role-reported": "master",
            "config-epoch": str(node.epoch),
            "num-slaves": str(len(node.replicas)),
            "num-other-sentinels": str(len(node.others)),
            "quorum": str(node.quorum),
            **node.options,
        }
        return [text for pair in state.items() for text in pair]

    def _replica_state(self, node: FakeSentinel, host: str, known: MonitoredReplica) -> list[str]:
        flags = "slave,s_down,disconnected" if node.is_down(known.ok_at, self.now) else "slave"
        state = {
            "ip": host,
            "flags": flags,
            "slave-priority": str(known.priority),
            "master-link-status": "ok" if known.linked else "err",
            "info-refresh": str(int((self.now - known.info_at) * 1000)),
        }
        return [text for pair in state.items() for text in pair]
