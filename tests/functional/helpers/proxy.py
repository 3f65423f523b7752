# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A proxy between a pod agent and the servers: it notes, delays and answers commands."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from io import BufferedReader
from typing import NamedTuple

import constants as c
from tests.functional.helpers.real_cluster import Node

SHIFT = 10000
"""What the proxy adds to the number of a port."""


class Command(NamedTuple):
    host: str
    port: int
    words: str


Rule = Callable[[Command], str | None]
"""Returns the answer in place of the server's, such as ``+OK``; None: the server is asked.

It may take its time. An empty text closes the connection."""
Edit = Callable[[Command, bytes], bytes]
"""Returns what becomes of an answer of the server."""


class Proxy:
    """Stands at each host, at other ports."""

    def __init__(self, hosts: Iterable[str], rule: Rule, edit: Edit):
        self.commands: list[Command] = []
        self.rule = rule
        self.edit = edit
        self._listeners = []
        for host in hosts:
            for port in (c.REDIS_PORT, c.SENTINEL_PORT):
                listener = socket.create_server((host, port + SHIFT), backlog=128)
                self._listeners.append(listener)
                threading.Thread(target=self._accept, args=(listener, host, port)).start()

    def close(self) -> None:
        for listener in self._listeners:
            # Closing alone wakes nobody who waits for a connection.
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def words(self, host: str | None = None, port: int = c.REDIS_PORT) -> list[str]:
        """Return the commands for the nodes of one kind, or for one of them."""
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
            questions = open_.enter_context(client).makefile("rb")
            server, answers = None, None
            while True:
                words, text = _command(questions)
                # The rest of the first is a password.
                words = words[:1] if words[0].upper() == "HELLO" else words
                command = Command(host, port, " ".join(words))
                self.commands.append(command)
                answer = self.rule(command)
                if answer == "":
                    return
                if answer is not None:
                    client.sendall(answer.encode() + b"\r\n")
                    continue
                if server is None or answers is None:
                    server = open_.enter_context(socket.create_connection((host, port)))
                    answers = server.makefile("rb")
                # Whom to follow is told by the port of the proxy.
                server.sendall(text.replace(b"$5\r\n16379", b"$4\r\n6379"))
                client.sendall(self.edit(command, _reply(answers)))


def _line(stream: BufferedReader) -> bytes:
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise EOFError
    return line


def _reply(stream: BufferedReader) -> bytes:
    """Read one answer whole."""
    line = _line(stream)
    size = int(line[1:]) if line[:1] in b"$*" else -1
    if line[:1] == b"$" and size >= 0:
        return line + stream.read(size + 2)
    if line[:1] == b"*" and size > 0:
        return line + b"".join(_reply(stream) for _ in range(size))
    return line


def _command(stream: BufferedReader) -> tuple[list[str], bytes]:
    text = _reply(stream)
    return [word.decode(errors="replace") for word in text.split(b"\r\n")[2::2]], text


@contextlib.contextmanager
def proxy_for(
    node: Node,
    hosts: Iterable[str],
    rule: Rule = lambda _: None,
    edit: Edit = lambda _, answer: answer,
    sentinels_only: bool = False,
) -> Iterator[Proxy]:
    """Have the pod agent of a node ask all servers by a proxy.

    Args:
        node: whose agent.
        hosts: of the servers.
        rule: what the proxy answers by itself.
        edit: what it changes in an answer.
        sentinels_only: Redis is asked directly, and so is the primary that this node follows.
    """
    proxy = Proxy(hosts, rule, edit)
    ports = {"sentinelPort": c.SENTINEL_PORT + SHIFT}
    if not sentinels_only:
        ports["redisPort"] = c.REDIS_PORT + SHIFT
    node.set(**ports)
    try:
        yield proxy
    finally:
        node.write_files()
        proxy.close()
