# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Ordinary workloads at a fixed rate, on plain sockets, so that one process can hold thousands.

All clients connect to one name, reconnect at once, and repeat what was not answered.
"""

import errno
import itertools
import json
import os
import random
import resource
import selectors
import socket
import time
from collections import Counter, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client

SAMPLE_S = 0.25
TICK_S = 0.01
PATIENCE_S = 1.0
"""A request is given up if no connection of its pool is free for this long."""
CLOSED = "closed"
"""Counted like an error reply, for a healthy connection that Redis has closed."""
LARGE_REPLIES = 265
"""How many replies of 1 MB the stalled reader asks for."""

_SOURCE_PORTS = itertools.cycle(range(10_000, 26_000))
"""Taken in turn. For 10 s after a server has reset a connection, conntrack sends a new one from
the same port to the same pod, wherever the Service points by then."""

type Command = tuple[str | bytes, ...]


@dataclass(frozen=True)
class Sample(Record):
    """What the clients saw in the ``length_s`` before the monotonic time ``at_s``.

    Attributes:
        done: the requests that succeeded.
        longest_s: the longest of the requests that ended, with all its tries.
        server: the run ID of the Redis that last served the name.
    """

    at_s: float
    length_s: float
    offered: float
    done: int
    errors: dict[str, int]
    longest_s: float
    evictions: int
    server: str


class LoadProcess(ClientProcess):
    """Runs one of ``WORKLOADS`` on the first host of ``access``, and keys of ``preload``."""

    def __init__(
        self, spawn: Callable[..., Any], access: wire.Access, log: Path, **settings: str | int
    ):
        """Take the settings ``workload``, ``keys`` and ``value_bytes``."""
        super().__init__(spawn, "trials.clients.load", access, log=log, settings=settings)

    def samples(self, since_s: float = 0.0) -> list[Sample]:
        if not self.running():
            raise RuntimeError("The clients have exited")
        lines = self.log.read_text().split("\n")[:-1]
        return [each for line in lines if (each := Sample(**json.loads(line))).at_s > since_s]

    def stall_a_reader(self) -> None:
        self.reconfigure(stalls=True)


def _encode(command: Command) -> bytes:
    words = (each if isinstance(each, bytes) else each.encode() for each in command)
    return b"*%d\r\n" % len(command) + b"".join(b"$%d\r\n%b\r\n" % (len(w), w) for w in words)


def _end_of_reply(data: bytes, start: int) -> int:
    """Return where the reply at ``start`` ends, or 0 if it is incomplete."""
    end = data.find(b"\n", start) + 1
    if not end or data[start] not in b"$*":
        return end
    size = int(data[start + 1 : end])
    if data[start] == ord("$") and size >= 0:
        return end + size + 2 if end + size + 2 <= len(data) else 0
    for _ in range(size):
        if not (end := _end_of_reply(data, end)):
            break
    return end


@dataclass
class _Batch:
    """Requests that are sent together. Only those of the workload count as done."""

    text: bytes
    size: int
    began_s: float
    counts: bool = True
    answered: int = 0
    failed: int = 0


def _open(address: tuple[str, int]) -> socket.socket:
    """Start a connection from the next free port of ``_SOURCE_PORTS``."""
    while True:
        link = socket.socket()
        link.setblocking(False)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        link.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            link.bind(("", next(_SOURCE_PORTS)))
            link.connect(address)
        except OSError as e:
            if e.errno in (errno.EADDRINUSE, errno.EADDRNOTAVAIL):
                link.close()
                continue
        return link  # Any other error shows when the connection is used.


class _Link:
    """A connection, which is opened when it has something to send."""

    def __init__(self, load: Load, retries: bool = False, greeting: Sequence[Command] = ()):
        self.waiting: deque[_Batch] = deque()
        self.last_reply = b""
        self._load, self._retries, self._greeting = load, retries, greeting
        self._socket: socket.socket | None = None
        self._unsent, self._received = bytearray(), b""

    def send(self, commands: Sequence[Command], counts: bool = True) -> None:
        text = b"".join(map(_encode, commands))
        self._queue(_Batch(text, len(commands), time.monotonic(), counts))

    def _queue(self, batch: _Batch) -> None:
        batch.answered = batch.failed = 0
        self.waiting.append(batch)
        self._unsent += batch.text
        self.flush()

    def flush(self) -> None:
        self._load.blocked.add(self)
        try:
            self._socket = self._socket or self._connect()
            del self._unsent[: self._socket.send(self._unsent)]
        except BlockingIOError:
            return
        except OSError as e:
            # A refused connection is tried again. A broken one is noticed by ``receive``.
            self._load.errors[type(e).__name__] += 1
        if not self._unsent:
            self._load.blocked.discard(self)

    def _connect(self) -> socket.socket:
        link = _open(self._load.address)
        self._load.selector.register(link, selectors.EVENT_READ, self)
        first = [self._load.login, *self._greeting]
        text = b"".join(map(_encode, first))
        self.waiting.appendleft(_Batch(text, len(first), time.monotonic(), counts=False))
        self._unsent = bytearray(b"".join(each.text for each in self.waiting))
        return link

    def receive(self) -> None:
        assert self._socket is not None
        try:
            data = self._socket.recv(1 << 18)
        except OSError:
            data = b""
        if not data:
            self._load.selector.unregister(self._socket)
            self._socket.close()
            self._load.errors[CLOSED] += 1
            self._socket, self._received = None, b""
            self.waiting = deque(each for each in self.waiting if each.counts)
            for each in self.waiting:
                each.answered = each.failed = 0
            if self.waiting or self._greeting:
                self._load.blocked.add(self)
            else:
                self._load.blocked.discard(self)
            return
        data, start = self._received + data, 0
        while end := _end_of_reply(data, start):
            self.last_reply, count = data[start:end], 1
            if self.waiting:  # Otherwise it is a message for a subscriber.
                # Take equal replies at once, or a client that retries would be slower than Redis.
                left = self.waiting[0].size - self.waiting[0].answered
                count = left if data.startswith(self.last_reply * left, start) else 1
                self._count_replies(count)
            start += count * len(self.last_reply)
        self._received = data[start:]

    def _count_replies(self, count: int) -> None:
        batch, load = self.waiting[0], self._load
        batch.answered += count
        if self.last_reply.startswith(b"-"):
            batch.failed += count
            load.errors[self.last_reply[1:].split(maxsplit=1)[0].decode()] += count
        if batch.answered < batch.size:
            return
        self.waiting.popleft()
        if batch.counts and batch.failed and self._retries:
            self._queue(batch)
        elif batch.counts:
            load.done += batch.size - batch.failed
            load.longest_s = max(load.longest_s, time.monotonic() - batch.began_s)


class Pool:
    """Sends ``rate`` requests a second in batches, over its connections in turn.

    Args:
        waits: a connection sends only when it has all replies.
        retries: a batch with an error reply is sent again at once.
    """

    def __init__(
        self,
        load: Load,
        commands: Iterator[Command],
        rate: int,
        connections: int = 16,
        batch: int = 10,
        waits: bool = True,
        retries: bool = False,
    ):
        self.rate = rate
        self._commands, self._batch, self._waits = commands, batch, waits
        self._links = deque(_Link(load, retries) for _ in range(connections))
        self._due_s = time.monotonic()
        for link in self._links:
            link.flush()

    def tick(self, now_s: float) -> None:
        if self._waits:
            self._due_s = max(self._due_s, now_s - PATIENCE_S)
        busy = 0
        while self._due_s <= now_s and busy < len(self._links):
            self._links.rotate()
            if self._waits and self._links[0].waiting:
                busy += 1
                continue
            self._links[0].send([*itertools.islice(self._commands, self._batch)])
            self._due_s += self._batch / self.rate


class Load:
    """The event loop of one workload."""

    def __init__(self, settings: Mapping[str, Any]):
        access = wire.Access.from_mapping(settings)
        self.address = (socket.gethostbyname(access.hosts[0]), wire.REDIS_PORT)
        self.login: Command = ("AUTH", str(access.redis_password))
        self.selector = selectors.DefaultSelector()
        self.blocked: set[_Link] = set()
        self.errors: Counter[str] = Counter()
        self.done, self.longest_s = 0, 0.0
        self.stalled: Iterator[object] = iter(())
        """Advanced at each tick, for a client that does not read."""
        self._keys, self._value_bytes = settings["keys"], settings["value_bytes"]
        self._monitor, self._server, self._evicted = _Link(self), "", 0
        self._pools = WORKLOADS[settings["workload"]](self)
        self._sampled_s = time.monotonic()

    def each_key(self, command: Callable[[str], Command]) -> Iterator[Command]:
        """Yield commands on random keys of ``preload``."""
        while True:
            yield command(f"filler-{self._value_bytes}:{random.randint(1, self._keys)}")

    def value(self) -> bytes:
        return os.urandom(self._value_bytes)

    def stall(self, requests: Sequence[Command], hold_s: float) -> Iterator[None]:
        """Send a request every other tick, and read no reply for ``hold_s``."""
        with socket.socket() as link:
            link.settimeout(wire.SOCKET_TIMEOUT_S)
            until_s = time.monotonic() + hold_s
            try:
                link.connect(self.address)
                for command in (self.login, *requests):
                    link.sendall(_encode(command))
                    yield from (None, None)
            except OSError:
                return  # Redis is right to close it.
            while time.monotonic() < until_s:
                yield

    def stall_a_reader(self) -> None:
        first: Command = ("SETRANGE", "report", "999999", "x")
        self.stalled = self.stall([first, *[("GET", "report")] * LARGE_REPLIES], hold_s=15)

    def run_sample(self) -> tuple[str, float]:
        if not self._monitor.waiting:
            self._monitor.send([("INFO",)], counts=False)
        while (now_s := time.monotonic()) < self._sampled_s + SAMPLE_S:
            for pool in self._pools:
                pool.tick(now_s)
            for link in [*self.blocked]:
                link.flush()
            next(self.stalled, None)
            while (left_s := now_s + TICK_S - time.monotonic()) > 0:
                for key, _ in self.selector.select(left_s):
                    key.data.receive()
        length_s, evictions = now_s - self._sampled_s, self._new_evictions()
        offered = length_s * sum(pool.rate for pool in self._pools)
        seen = offered, self.done, dict(self.errors), self.longest_s, evictions, self._server
        self.done, self.longest_s, self._sampled_s = 0, 0.0, now_s
        self.errors.clear()
        return Sample(now_s, length_s, *seen).to_json(), 0.0

    def _new_evictions(self) -> int:
        lines = self._monitor.last_reply.decode().splitlines()
        info = dict(line.split(":", 1) for line in lines if ":" in line)
        if info.get("loading") != "0":
            return 0
        # A replica evicts nothing, so a new primary's count is from an earlier term of its own.
        before = self._evicted if info["run_id"] == self._server else int(info["evicted_keys"])
        self._server, self._evicted = info["run_id"], int(info["evicted_keys"])
        return self._evicted - before


def _sessions(load: Load) -> list[Pool]:
    return [
        Pool(load, load.each_key(lambda key: ("SET", key, load.value(), "EX", "86400")), 500),
        Pool(load, load.each_key(lambda key: ("GET", key)), 1400),
        Pool(load, load.each_key(lambda key: ("GET", key)), 100, connections=3000, batch=1),
    ]


def _cache(load: Load) -> list[Pool]:
    pages = (("SET", f"page:{number}", load.value()) for number in itertools.count())
    return [Pool(load, pages, 1500), Pool(load, load.each_key(lambda key: ("GET", key)), 500)]


def _queue(load: Load) -> list[Pool]:
    jobs = (("RPUSH", "jobs", load.value()) for _ in itertools.count())
    return [Pool(load, jobs, 1000), Pool(load, itertools.repeat(("BLPOP", "jobs", "1")), 1000)]


def _unwaiting(load: Load) -> list[Pool]:
    updates = load.each_key(lambda key: ("SETRANGE", key, "0", "seen"))
    return [Pool(load, updates, 2000, connections=1, waits=False)]


def _pubsub(load: Load) -> list[Pool]:
    subscribe: Command = ("SUBSCRIBE", "news")
    for _ in range(2):
        _Link(load, greeting=[subscribe]).flush()
    stalls = (load.stall([subscribe], hold_s=20) for _ in itertools.count())
    load.stalled = itertools.chain.from_iterable(itertools.chain(each, [None]) for each in stalls)
    return [Pool(load, itertools.repeat(("PUBLISH", "news", os.urandom(3000))), 1000)]


def _retrying(load: Load) -> list[Pool]:
    reads = itertools.repeat(("GET", "flag"))
    return [Pool(load, reads, 10_000, connections=100, batch=100, retries=True)]


WORKLOADS: Mapping[str, Callable[[Load], list[Pool]]] = {
    "sessions": _sessions,
    "cache": _cache,
    "queue": _queue,
    "unwaiting": _unwaiting,
    "pubsub": _pubsub,
    "retrying": _retrying,
}


def main() -> None:
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    settings = wire.read_settings()
    load = Load(settings)
    run_client(load.run_sample, settings, lambda _: load.stall_a_reader())


if __name__ == "__main__":
    main()
