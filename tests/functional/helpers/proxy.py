# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A proxy between a pod agent and the servers that records, delays or answers commands."""

import contextlib
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from io import BufferedReader
from typing import NamedTuple

import constants as c
from tests.functional.helpers.real_cluster import Node

PORT_OFFSET = 10000
"""The offset from a server's port to its proxy port."""


class Command(NamedTuple):
    host: str
    port: int
    words: str


type Rule = Callable[[Command], str | None]
"""Returns a reply such as ``+OK``, or None to forward the command to the server.

A rule may block. An empty reply closes the connection."""
type Edit = Callable[[Command, bytes], bytes]
"""Rewrites a reply of the server."""


class Proxy:
    """Listens on each host at the Redis and Sentinel ports plus ``PORT_OFFSET``."""

    def __init__(self, hosts: Iterable[str], rule: Rule, edit: Edit):
        self.commands: list[Command] = []
        self.rule = rule
        self.edit = edit
        self._listeners = []
        for host in hosts:
            for port in (c.REDIS_PORT, c.SENTINEL_PORT):
                listener = socket.create_server((host, port + PORT_OFFSET), backlog=128)
                self._listeners.append(listener)
                threading.Thread(target=self._accept, args=(listener, host, port)).start()

    def close(self) -> None:
        for listener in self._listeners:
            # close() alone does not interrupt a blocked accept().
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def words(self, host: str | None = None, port: int = c.REDIS_PORT) -> list[str]:
        """Return the commands sent to ``port``, on one host or on all."""
        found = [each for each in self.commands if each.port == port]
        return [each.words for each in found if host in (None, each.host)]

    def _accept(self, listener: socket.socket, host: str, port: int) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = listener.accept()
                serve = threading.Thread(target=self._serve, args=(client, host, port))
                serve.daemon = True
                serve.start()

    def _serve(self, client: socket.socket, host: str, port: int) -> None:
        with contextlib.suppress(OSError, EOFError), contextlib.ExitStack() as open_:
            requests = open_.enter_context(client).makefile("rb")
            server, replies = None, None
            while True:
                words, text = _read_command(requests)
                # Drop the arguments of HELLO, which include the password.
                words = words[:1] if words[0].upper() == "HELLO" else words
                command = Command(host, port, " ".join(words))
                # The agent's fsync loop runs independently of the behaviour under test.
                if not command.words.startswith("CONFIG SET appendfsync "):
                    self.commands.append(command)
                answer = self.rule(command)
                if answer == "":
                    return
                if answer is not None:
                    client.sendall(answer.encode() + b"\r\n")
                    continue
                if server is None or replies is None:
                    server = open_.enter_context(socket.create_connection((host, port)))
                    replies = server.makefile("rb")
                # REPLICAOF must name the real port, not the proxy's.
                server.sendall(text.replace(b"$5\r\n16379", b"$4\r\n6379"))
                client.sendall(self.edit(command, _read_value(replies)))


def _read_line(stream: BufferedReader) -> bytes:
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise EOFError
    return line


def _read_value(stream: BufferedReader) -> bytes:
    """Read one complete RESP value."""
    line = _read_line(stream)
    size = int(line[1:]) if line[:1] in b"$*" else -1
    if line[:1] == b"$" and size >= 0:
        return line + stream.read(size + 2)
    if line[:1] == b"*" and size > 0:
        return line + b"".join(_read_value(stream) for _ in range(size))
    return line


def _read_command(stream: BufferedReader) -> tuple[list[str], bytes]:
    text = _read_value(stream)
    return [word.decode(errors="replace") for word in text.split(b"\r\n")[2::2]], text


@contextlib.contextmanager
def proxy_for(
    node: Node,
    hosts: Iterable[str],
    rule: Rule = lambda _: None,
    edit: Edit = lambda _, answer: answer,
    sentinels_only: bool = False,
) -> Iterator[Proxy]:
    """Route the requests of a node's pod agent through a proxy.

    Args:
        hosts: the hosts of the servers to proxy.
        rule: intercepts commands.
        edit: rewrites replies.
        sentinels_only: leave the Redis port unproxied, which replication also uses.
    """
    proxy = Proxy(hosts, rule, edit)
    ports = {"sentinelPort": c.SENTINEL_PORT + PORT_OFFSET}
    if not sentinels_only:
        ports["redisPort"] = c.REDIS_PORT + PORT_OFFSET
    node.set(**ports)
    try:
        yield proxy
    finally:
        node.write_files()
        proxy.close()
