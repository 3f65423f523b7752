# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Settings and non-retrying connections shared by the client programs.

Settings arrive as a JSON line on stdin, which keeps passwords out of argv and the environment.
"""

import json
import socket
import ssl
import sys
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Any, Self

import redis
from redis.backoff import NoBackoff
from redis.exceptions import RedisError
from redis.retry import Retry

REDIS_PORT = 6379
SENTINEL_PORT = 26379
SOCKET_TIMEOUT_S = 0.5
CHECK_TIMEOUT_S = 10.0
"""The reply timeout of clients that check a result, and measure no outage."""
SERVER = "-server "
"""Matches the command line of any Redis, Valkey or Sentinel process."""
CLI = "$(command -v redis-cli || command -v valkey-cli)"
"""Shell expression for the path of a container's redis-cli or valkey-cli."""
DOWN_FLAGS = ("s_down", "o_down")
"""Flags with which Sentinel marks a node as down."""


class NoPrimaryError(Exception):
    """No Sentinel reported a usable primary; the message has each one's reason."""


@dataclass(frozen=True)
class Access:
    """Connection settings for one Redis application.

    Attributes:
        name: Sentinel's master name.
        hosts: the Sentinel hosts; may include hosts that do not exist yet.
        redis_password: ``None`` skips authentication with Redis.
        sentinel_password: ``None`` skips authentication with Sentinel.
        ca: trusted CA certificates in PEM format; empty disables TLS.
        certificate: path of a file with the client certificate and key, if any.
        either: detect TLS or plain text per node, for use while TLS is being switched.
        timeout_s: how long to wait for a reply.
    """

    name: str
    hosts: tuple[str, ...]
    redis_password: str | None = field(default=None, repr=False)
    sentinel_password: str | None = field(default=None, repr=False)
    ca: str = field(default="", repr=False)
    certificate: str = ""
    either: bool = False
    redis_user: str = "default"
    sentinel_user: str = "default"
    timeout_s: float = SOCKET_TIMEOUT_S

    def to_json(self, **more: Any) -> str:
        """Serialise the settings, plus ``more``, as the line that a client reads from stdin."""
        return json.dumps({**asdict(self), **more})

    @classmethod
    def from_mapping(cls, settings: Mapping[str, Any]) -> Self:
        """Build the settings from parsed ``to_json`` output, ignoring extra keys."""
        return cls(
            name=settings["name"],
            hosts=tuple(settings["hosts"]),
            redis_password=settings.get("redis_password"),
            sentinel_password=settings.get("sentinel_password"),
            ca=settings.get("ca", ""),
            certificate=settings.get("certificate", ""),
            either=settings.get("either", False),
            redis_user=settings.get("redis_user", "default"),
            sentinel_user=settings.get("sentinel_user", "default"),
            timeout_s=settings.get("timeout_s", SOCKET_TIMEOUT_S),
        )


def read_settings() -> dict[str, Any]:
    """Read one line of settings from stdin; exit unless it is a JSON object."""
    line = sys.stdin.readline()
    try:
        settings = json.loads(line)
    except ValueError as e:
        raise SystemExit("One line of JSON with the settings is expected on standard input") from e
    if not isinstance(settings, dict):
        raise SystemExit("The settings must be a JSON object")
    return settings


def _options(password: str | None) -> dict[str, Any]:
    # Disable redis-py's retries: they would distort the measured gaps and could duplicate writes.
    return {
        "password": password,
        "socket_timeout": SOCKET_TIMEOUT_S,
        "socket_connect_timeout": SOCKET_TIMEOUT_S,
        "decode_responses": True,
        "retry": Retry(NoBackoff(), 0),
        "driver_info": None,
        "protocol": 2,
    }


class _TlsConnection(redis.SSLConnection):
    """A TLS connection without the system CAs; loading them would add to measured outages."""

    def _wrap_socket_with_ssl(self, sock: socket.socket) -> ssl.SSLSocket:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(cadata=self.ca_data)
        if self.certfile:
            context.load_cert_chain(self.certfile)
        return context.wrap_socket(sock)


def connect(
    host: str, port: int, password: str | None, access: Access | None = None
) -> redis.Redis:
    """Return a single-connection client for Redis or Sentinel.

    ``access`` supplies the user name and TLS settings. The host name is not verified, because all
    units may share one certificate from file resources.

    Raises:
        redis.RedisError: the connection or the authentication failed.
    """
    options: dict[str, Any] = {"host": host, "port": port, **_options(password)}
    if access:
        options["socket_timeout"] = access.timeout_s
    if access and password is not None:
        options["username"] = access.redis_user if port == REDIS_PORT else access.sentinel_user
    if access and access.ca and not (access.either and not speaks_tls(host, port)):
        options |= {"connection_class": _TlsConnection, "ssl_ca_data": access.ca}
        options["ssl_certfile"] = access.certificate or None
    # A pooled client would silently reconnect to the same address.
    return redis.Redis(
        connection_pool=redis.ConnectionPool(**options), single_connection_client=True
    )


def speaks_tls(host: str, port: int) -> bool:
    """Return whether a node requires TLS, detected by sending a plain-text PING.

    Raises:
        OSError: the node is unreachable.
    """
    with socket.create_connection((host, port), SOCKET_TIMEOUT_S) as probe:
        probe.sendall(b"PING\r\n")
        try:
            return probe.recv(1) not in (b"-", b"+")
        except ConnectionError:
            return True


def pairs(reply: Any) -> dict[str, str]:
    """Return the mapping that Sentinel sends as a flat list of names and values."""
    return dict(zip(reply[::2], reply[1::2], strict=True))


class Sentinels:
    """Discovers an application's primary and replicas through its Sentinels.

    Responsive Sentinels move to the front of the list and unresponsive ones to the back, so that a
    dead host causes only one timeout.
    Source: https://redis.io/docs/latest/develop/reference/sentinel-clients/
    """

    def __init__(self, access: Access):
        self._access = access
        self._hosts = list(access.hosts)

    def primary_host(self) -> str:
        """Return the primary's host from the first Sentinel that reports it as up.

        Raises:
            NoPrimaryError: every Sentinel is unreachable or reports the primary as down.
        """
        reasons = []
        for host in tuple(self._hosts):
            self._hosts.remove(host)
            try:
                primary = self._query_primary(host)
            except (RedisError, OSError) as e:
                reasons.append(f"{host}: {e}")
                self._hosts.append(host)
                continue
            self._hosts.insert(0, host)
            if any(flag in primary["flags"] for flag in DOWN_FLAGS):
                reasons.append(f"{host}: the primary is {primary['flags']}")
                continue
            return primary["ip"]
        raise NoPrimaryError(f"No Sentinel names a primary ({'; '.join(reasons)})")

    def replica_hosts(self) -> list[str]:
        """Return the healthy replicas according to the first reachable Sentinel.

        Raises:
            NoPrimaryError: no Sentinel answered.
        """
        reasons = []
        for host in tuple(self._hosts):
            try:
                with connect(
                    host, SENTINEL_PORT, self._access.sentinel_password, self._access
                ) as client:
                    replies: Any = client.execute_command(
                        "SENTINEL", "REPLICAS", self._access.name
                    )
            except (RedisError, OSError) as e:
                reasons.append(f"{host}: {e}")
                continue
            return [
                replica["ip"]
                for replica in map(pairs, replies)
                if replica["master-link-status"] == "ok"
                and not any(flag in replica["flags"] for flag in DOWN_FLAGS)
            ]
        raise NoPrimaryError(f"No Sentinel names the replicas ({'; '.join(reasons)})")

    def _query_primary(self, host: str) -> dict[str, str]:
        with connect(host, SENTINEL_PORT, self._access.sentinel_password, self._access) as client:
            return pairs(client.execute_command("SENTINEL", "MASTER", self._access.name))
