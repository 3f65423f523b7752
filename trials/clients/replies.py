# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients with five usage patterns that record every error reply and failed retry.

After a closed connection or a timeout they retry without delay, by default once, like the Ruby
client. They parse RESP themselves, because redis-py drops some error codes and reports others as
connection errors.
"""

import json
import queue
import socket
import ssl
import subprocess
import threading
import time
from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client

PERIOD_S = 0.025
TIMEOUT_S = 3.0
SLOW_S = 0.1
"""The duration from which a request is recorded even if it needed no retry."""
_KEY = "error-replies"
_WRITE = f"INCR {_KEY}"
STYLES: dict[str, Sequence[str]] = {
    "plain": (_WRITE,),
    "blocked": (f"BLPOP {_KEY}:empty 1",),
    "subscribed": (f"SUBSCRIBE {_KEY}", "PING"),
    "pipelined": (_WRITE, f"GET {_KEY}", f"PUBLISH {_KEY}:unheard 1", _WRITE),
    "transactional": ("MULTI", _WRITE, _WRITE, "EXEC"),
}
"""The commands that each kind of client repeats. ``plain`` reconnects for every request."""

type Reply = str | list[Reply] | None


@dataclass(frozen=True)
class Observation(Record):
    """An error reply, a retry, a slow request, or the first success of a client.

    Attributes:
        client: how it finds the primary and its key in ``STYLES``, such as ``Service blocked``.
        kind: the error code, such as ``READONLY``; empty without an error reply.
        took_s: the duration of a successful request that was slow or retried.
        retries: how many that request needed.
        retry_error: why the last attempt of a request got no reply either.
        at_s: the monotonic time at which the request ended.
    """

    client: str
    kind: str = ""
    took_s: float = 0.0
    retries: int = 0
    retry_error: str = ""
    at_s: float = field(default_factory=time.monotonic, compare=False)


class RefusedError(Exception):
    """The server has sent error replies; the arguments are their codes."""


class _Connection:
    """A minimal RESP connection; raises ``OSError`` if there is no reply."""

    def __init__(self, host: str, port: int, access: wire.Access, timeout_s: float):
        is_tls = access.ca and not (access.either and not wire.speaks_tls(host, port))
        self._socket = socket.create_connection((host, port), wire.SOCKET_TIMEOUT_S)
        self._socket.settimeout(timeout_s)
        if is_tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.load_verify_locations(cadata=access.ca)
            if access.certificate:
                context.load_cert_chain(access.certificate)
            self._socket = context.wrap_socket(self._socket)
        self._stream = self._socket.makefile("rb")
        self._errors: list[str] = []

    def close(self) -> None:
        self._stream.close()
        self._socket.close()

    def send(self, *commands: Sequence[str]) -> list[Reply]:
        """Send a pipeline and return its replies; raises RefusedError."""
        text = "".join(
            f"*{len(words)}\r\n" + "".join(f"${len(w.encode())}\r\n{w}\r\n" for w in words)
            for words in commands
        )
        self._socket.sendall(text.encode())
        try:
            return [self._read() for _ in commands]
        finally:
            # Report error replies even if the connection closed before the last reply.
            if self._errors:
                raise RefusedError(*self._errors)

    def _read(self) -> Reply:
        line = self._stream.readline().decode()
        if not line.endswith("\r\n"):
            raise ConnectionResetError
        mark, text = line[0], line[1:-2]
        if mark == "-":
            self._errors.append(text.partition(" ")[0])
        elif mark in "$*" and int(text) < 0:
            return None
        elif mark == "$":
            return self._stream.read(int(text) + 2)[:-2].decode()
        elif mark == "*":
            return [self._read() for _ in range(int(text))]
        return text


@contextmanager
def logged_in(
    host: str, port: int, access: wire.Access, timeout_s: float = TIMEOUT_S
) -> Iterator[_Connection]:
    user, password = access.redis_user, access.redis_password
    if port == wire.SENTINEL_PORT:
        user, password = access.sentinel_user, access.sentinel_password
    with closing(_Connection(host, port, access, timeout_s)) as connection:
        if password is not None:
            connection.send(("AUTH", user, password))
        yield connection


def by_sentinel(access: wire.Access) -> Callable[[], str]:
    """Return a function that discovers the primary like redis-py, rotating through Sentinels."""
    hosts = deque(access.hosts)

    def find() -> str:
        for _ in access.hosts:
            hosts.rotate()
            with suppress(OSError), logged_in(hosts[0], wire.SENTINEL_PORT, access) as sentinel:
                (reply,) = sentinel.send(("SENTINEL", "MASTER", access.name))
                return wire.pairs(reply)["ip"]
        raise ConnectionError("no Sentinel answers")

    return find


class _Client:
    """Sends the same commands in a loop to the primary, whose host ``find`` returns.

    ``style`` selects the commands: plain, blocked, subscribed, pipelined or transactional.
    """

    def __init__(
        self, access: wire.Access, name: str, style: str, find: Callable[[], str], retries: int
    ):
        self._access = access
        self._name = name
        self._style = style
        self._find = find
        self._retries = retries
        self._connection: _Connection | None = None
        self._cleanup = ExitStack()

    def run(self, record: Callable[[Observation], None], ended: threading.Event) -> None:
        is_served = False
        while not ended.wait(PERIOD_S):
            try:
                took_s, retries = self._request()
            except RefusedError as e:
                for kind in e.args:
                    record(Observation(self._name, kind))
            except OSError as e:
                record(Observation(self._name, retry_error=type(e).__name__))
            else:
                if took_s or not is_served:
                    record(Observation(self._name, took_s=took_s, retries=retries))
                is_served = True
        self._disconnect()

    def _request(self) -> tuple[float, int]:
        """Send a request; return its duration if slow or retried, else 0, and its retries."""
        start_s, retries = time.monotonic(), 0
        while True:
            try:
                self._attempt()
            except OSError:
                if retries == self._retries:
                    raise
                retries += 1
            else:
                took_s = time.monotonic() - start_s
                return took_s if retries or took_s >= SLOW_S else 0.0, retries

    def _attempt(self) -> None:
        try:
            if self._connection is None:
                login = logged_in(self._find(), wire.REDIS_PORT, self._access)
                self._connection = self._cleanup.enter_context(login)
            self._connection.send(*(command.split() for command in STYLES[self._style]))
        except OSError, RefusedError:
            self._disconnect()
            raise
        if self._style == "plain":
            self._disconnect()

    def _disconnect(self) -> None:
        self._cleanup.close()
        self._connection = None


@contextmanager
def running(
    access: wire.Access, service: str, record: Callable[[Observation], None], retries: int = 1
) -> Iterator[None]:
    """Run one client thread for each command pattern in ``STYLES`` during the block.

    These find the primary through Sentinel. If ``service`` is set, a second set of clients
    connects to that Kubernetes Service.
    """
    ended = threading.Event()
    with ExitStack() as threads:
        for style in STYLES:
            routes = {"Sentinel": by_sentinel(access)}
            if service:
                routes["Service"] = lambda: service
            for route, find in routes.items():
                client = _Client(access, f"{route} {style}", style, find, retries)
                thread = threading.Thread(target=client.run, args=(record, ended))
                thread.start()
                threads.callback(thread.join)
        threads.callback(ended.set)
        yield


def count(seen: Sequence[Observation]) -> dict[str, dict[str, int]]:
    """Return the number of error replies by kind, then by client."""
    kinds = sorted({each.kind for each in seen if each.kind})
    return {k: dict(Counter(each.client for each in seen if each.kind == k)) for k in kinds}


def served(seen: Sequence[Observation]) -> set[str]:
    """Return the clients with at least one successful request."""
    return {each.client for each in seen if not each.kind and not each.retry_error}


def failed_retries(seen: Sequence[Observation]) -> dict[str, int]:
    """Return how many requests failed at every attempt, by client and cause."""
    return dict(Counter(f"{s.client} ({s.retry_error})" for s in seen if s.retry_error))


def longest_request_s(seen: Sequence[Observation]) -> float:
    """Return the longest duration of a request with its retries, excluding blocking commands."""
    return max((each.took_s for each in seen if not each.client.endswith("blocked")), default=0.0)


class RepliesProcess(ClientProcess):
    """Runs the clients that record error replies, in a subprocess on the model's network."""

    def __init__(
        self,
        spawn: Callable[..., subprocess.Popen],
        access: wire.Access,
        service: str,
        log: Path,
        retries: int = 1,
    ):
        self._clients = len(STYLES) * (2 if service else 1)
        super().__init__(
            spawn, __name__, access, log=log, settings={"service": service, "retries": retries}
        )

    def seen(self) -> list[Observation]:
        """Return the records so far."""
        *lines, _unfinished = self.log.read_text().split("\n")
        return [Observation(**each) for line in lines for each in json.loads(line)]

    def are_served(self) -> bool:
        """Return whether every client has completed a request."""
        return len(served(self.seen())) == self._clients


def main() -> None:
    """Read settings from stdin, and run the clients until stdin is closed."""
    settings = wire.read_settings()
    records = queue.SimpleQueue[Observation]()

    def collect() -> tuple[str, float]:
        lines = [records.get().to_json() for _ in range(records.qsize())]
        return f"[{', '.join(lines)}]", 0.1

    access = wire.Access.from_mapping(settings)
    with running(access, settings["service"], records.put, settings["retries"]):
        run_client(collect, settings)


if __name__ == "__main__":
    main()
