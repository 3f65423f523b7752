# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients that use Redis in five styles, and record every error reply.

They reconnect after a closed connection, a timeout or an error reply. They read the protocol
themselves, because redis-py drops some error codes and reports others as connection errors.
"""

from __future__ import annotations

import itertools
import json
import queue
import socket
import ssl
import subprocess
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client

PERIOD_S = 0.025
TIMEOUT_S = 3.0
_KEY = "error-replies"
_WRITE = f"INCR {_KEY}"
STYLES: dict[str, Sequence[str]] = {
    "plain": (_WRITE,),
    "blocked": (f"BLPOP {_KEY}:empty 1",),
    "subscribed": (f"SUBSCRIBE {_KEY}", "PING"),
    "pipelined": (_WRITE, f"GET {_KEY}", f"PUBLISH {_KEY}:unheard 1", _WRITE),
    "transactional": ("MULTI", _WRITE, _WRITE, "EXEC"),
}
"""What each sends at once, again and again. ``plain`` opens a new connection each time."""

Reply = str | list["Reply"] | None


@dataclass(frozen=True)
class Seen(Record):
    """An error reply, or the first success of a client.

    Attributes:
        client: its route and style, such as ``Service blocked``.
        kind: the error code, such as ``READONLY``; empty for the success.
    """

    client: str
    kind: str


class _RefusedError(Exception):
    """The server has sent error replies; the arguments are their codes."""


class _Connection:
    """Raises ``OSError`` if there is no reply."""

    def __init__(self, host: str, port: int, access: wire.Access):
        is_tls = access.ca and not (access.either and not wire.speaks_tls(host, port))
        self._socket = socket.create_connection((host, port), wire.SOCKET_TIMEOUT_S)
        self._socket.settimeout(TIMEOUT_S)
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

    def ask(self, *commands: Sequence[str]) -> list[Reply]:
        """Send a pipeline and return its replies; raises _RefusedError."""
        text = "".join(
            f"*{len(words)}\r\n" + "".join(f"${len(w.encode())}\r\n{w}\r\n" for w in words)
            for words in commands
        )
        self._socket.sendall(text.encode())
        try:
            return [self._read() for _ in commands]
        finally:
            # They count even if the connection is closed before the last reply.
            if self._errors:
                raise _RefusedError(*self._errors)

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
def _logged_in(host: str, port: int, access: wire.Access) -> Iterator[_Connection]:
    user, password = access.redis_user, access.redis_password
    if port == wire.SENTINEL_PORT:
        user, password = access.sentinel_user, access.sentinel_password
    with closing(_Connection(host, port, access)) as connection:
        if password is not None:
            connection.ask(("AUTH", user, password))
        yield connection


def _by_sentinel(access: wire.Access) -> Callable[[], str]:
    """Return a function that asks the next Sentinel for the primary, as redis-py asks."""
    hosts = itertools.cycle(access.hosts)

    def find() -> str:
        with _logged_in(next(hosts), wire.SENTINEL_PORT, access) as sentinel:
            (reply,) = sentinel.ask(("SENTINEL", "MASTER", access.name))
        return wire.pairs(reply)["ip"]

    return find


def _use(
    access: wire.Access,
    route: str,
    style: str,
    find: Callable[[], str],
    record: Callable[[Seen], None],
    ended: threading.Event,
) -> None:
    client, is_served = f"{route} {style}", False
    commands = [command.split() for command in STYLES[style]]
    while not ended.wait(PERIOD_S):
        try:
            with _logged_in(find(), wire.REDIS_PORT, access) as connection:
                while True:
                    connection.ask(*commands)
                    if not is_served:
                        is_served = True
                        record(Seen(client, ""))
                    if style == "plain" or ended.wait(PERIOD_S):
                        break
        except _RefusedError as e:
            for kind in e.args:
                record(Seen(client, kind))
        except OSError:
            continue  # A delay or a closed connection is no error reply.


@contextmanager
def running(access: wire.Access, service: str, record: Callable[[Seen], None]) -> Iterator[None]:
    """Run a client of each style by Sentinel, and by the Service unless its name is empty."""
    ended = threading.Event()
    with ExitStack() as threads:
        for style in STYLES:
            routes = {"Sentinel": _by_sentinel(access)}
            if service:
                routes["Service"] = lambda: service
            for route, find in routes.items():
                arguments = (access, route, style, find, record, ended)
                thread = threading.Thread(target=_use, args=arguments)
                thread.start()
                threads.callback(thread.join)
        threads.callback(ended.set)
        yield


def count(seen: Sequence[Seen]) -> dict[str, dict[str, int]]:
    """Return the number of error replies by kind, then by client."""
    kinds = sorted({each.kind for each in seen if each.kind})
    return {k: dict(Counter(each.client for each in seen if each.kind == k)) for k in kinds}


class RepliesProcess(ClientProcess):
    """These clients as a process on the model's network; the arguments are as for `running`."""

    def __init__(
        self, spawn: Callable[..., subprocess.Popen], access: wire.Access, service: str, log: Path
    ):
        self._clients = len(STYLES) * (2 if service else 1)
        super().__init__(spawn, __name__, access, log=log, settings={"service": service})

    def seen(self) -> list[Seen]:
        """Return the records so far."""
        *lines, _unfinished = self.log.read_text().split("\n")
        return [Seen(**each) for line in lines for each in json.loads(line)]

    def are_served(self) -> bool:
        """Return whether every client has had a success."""
        return sum(not each.kind for each in self.seen()) == self._clients


def main() -> None:
    """Run the clients with the settings on standard input, until that is closed."""
    settings = wire.read_settings()
    records = queue.SimpleQueue[Seen]()

    def collect() -> tuple[str, float]:
        lines = [records.get().to_json() for _ in range(records.qsize())]
        return f"[{', '.join(lines)}]", 0.1

    with running(wire.Access.from_mapping(settings), settings["service"], records.put):
        run_client(collect, settings)


if __name__ == "__main__":
    main()
