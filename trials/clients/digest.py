# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A digest of all data in Redis, for comparing servers of any version or two points in time.

It covers every key of every database (type, value, absolute expiry time), hash field expiry,
stream consumer groups and function libraries. It uses only read commands, so it works on a replica
or a fenced primary. Writes must be stopped while it is taken.

Keys and fields keep expiring, so two digests are compared as of the time when the later one
finished. Items that expire before that time count as absent in both.
"""

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from trials.clients import contents, wire
from trials.clients.contents import Parts, fingerprint, pairs, printable
from trials.clients.raw import Connection, Reply, Server

LIMIT_S = 300
_KEY = "key"
_GONE, _PERSISTENT = -2, -1


@dataclass(frozen=True)
class Item:
    """A key or a function library.

    Attributes:
        kind: the result of ``TYPE``, or ``library``.
        parts: fingerprints of the value; a hash has one per field.
        expiry_ms: Unix expiry time by part; the entry ``key`` applies to the whole item.
    """

    kind: str
    parts: Parts
    expiry_ms: dict[str, int] = field(default_factory=dict)


@dataclass(frozen=True)
class Digest:
    """All data of one server.

    Attributes:
        items: keyed by a name such as ``db0 user:1`` or ``library mylib``.
        finished_ms: the server's Unix time when the last item had been read.
    """

    items: dict[str, Item]
    finished_ms: int


# Taking a digest


def take(server: Server) -> Digest:
    """Return the digest of a directly reachable server; raise ``redis.RedisError`` on failure."""
    with closing(Connection(server)) as connection:
        reader = _Reader(connection)
        items = dict(reader.libraries())
        for database in connection.info("keyspace"):
            connection.call("SELECT", database.removeprefix("db"))
            items.update((f"{database} {printable(key)}", item) for key, item in reader.keys())
        return Digest(items, _milliseconds(connection.call("TIME")))


def take_through(spawn: Callable[..., subprocess.Popen], server: Server) -> Digest:
    """Take the digest in a subprocess started by ``spawn``; raise ``RuntimeError`` on failure."""
    process = spawn(
        [sys.executable, "-m", __name__],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    )
    out, err = process.communicate(server.access.to_json(port=server.port) + "\n", LIMIT_S)
    if process.returncode:
        raise RuntimeError(f"No digest of {server.host}: {err[-300:]}")
    found = json.loads(out)
    items = {name: Item(**item) for name, item in found["items"].items()}
    return Digest(items, found["finished_ms"])


class _Reader:
    def __init__(self, connection: Connection):
        self._connection = connection
        self._has_expiry_times = connection.has("PEXPIRETIME")
        self._has_field_expiry = connection.has("HPEXPIRETIME")

    def libraries(self) -> Iterator[tuple[str, Item]]:
        if self._connection.has("FUNCTION"):
            for library in map(pairs, self._connection.call("FUNCTION", "LIST", "WITHCODE")):
                item = Item("library", {"code": fingerprint(library[b"library_code"])})
                yield f"library {printable(library[b'library_name'])}", item

    def keys(self) -> Iterator[tuple[bytes, Item]]:
        """Yield the keys of the selected database."""
        cursor = None
        while cursor != b"0":
            cursor, keys = self._connection.call("SCAN", cursor or 0, "COUNT", 1000)
            kinds = self._connection.pipeline([("TYPE", key) for key in keys])
            for key, kind in zip(keys, kinds, strict=True):
                if kind != b"none" and (item := self._item(key, kind.decode())):
                    yield key, item

    def _item(self, key: bytes, kind: str) -> Item | None:
        if kind == "hash":
            item = self._hash(key)
        else:
            item = Item(kind, contents.read(self._connection, kind, key))
        # Read the expiry last: a key that still exists also existed while its value was read.
        expiry_ms = self._expiry_ms(key)
        if expiry_ms >= 0:
            item.expiry_ms[_KEY] = expiry_ms
        return None if expiry_ms == _GONE else item

    def _hash(self, key: bytes) -> Item:
        values = pairs(self._connection.call("HGETALL", key))
        times = [_PERSISTENT] * len(values)
        if values and self._has_field_expiry:
            times = self._connection.call("HPEXPIRETIME", key, "FIELDS", len(values), *values)
        item = Item("hash", {})
        for (name, value), expiry_ms in zip(values.items(), times, strict=True):
            part = f"field {printable(name)}"
            if expiry_ms != _GONE:
                item.parts[part] = fingerprint(value)
            if expiry_ms >= 0:
                item.expiry_ms[part] = expiry_ms
        return item

    def _expiry_ms(self, key: bytes) -> int:
        if self._has_expiry_times:
            return self._connection.call("PEXPIRETIME", key)
        # TIME + PTTL is exact only if both TIME calls return the same millisecond.
        while True:
            before, ttl_ms, after = self._connection.pipeline(
                [("TIME",), ("PTTL", key), ("TIME",)]
            )
            if ttl_ms < 0:
                return ttl_ms
            if _milliseconds(before) == _milliseconds(after):
                return _milliseconds(before) + ttl_ms


def _milliseconds(time: Reply) -> int:
    seconds, microseconds = map(int, time)
    return seconds * 1000 + microseconds // 1000


# Comparing two digests


def differences(original: Digest, copy: Digest, drift_ms: int = 0) -> list[str]:
    """Return one line for each key or library that differs; none if the data is equal.

    Args:
        original: the expected data.
        copy: may be taken earlier or later, from a server with the same clock.
        drift_ms: by how much expiry times may differ. Redis 6.2 replicates a TTL as a duration,
            so on its replicas keys expire later by the replication lag.
    """
    now_ms = max(original.finished_ms, copy.finished_ms)
    found = []
    for name in sorted(original.items.keys() | copy.items.keys()):
        ours, theirs = (_as_of(each.items.get(name), now_ms) for each in (original, copy))
        if ours and theirs:
            if parts := list(_differing(ours, theirs, drift_ms)):
                more = f" and {len(parts) - 5} more" if parts[5:] else ""
                found.append(f"{name}: {', '.join(parts[:5])}{more}")
        elif _as_of(ours or theirs, now_ms + drift_ms):
            found.append(f"{name}: {'missing' if ours else 'only'} in the copy")
    return found


def _as_of(item: Item | None, now_ms: int) -> Item | None:
    """Return an item without its expired parts, or None if it has expired entirely."""
    if item is None:
        return None
    expired = {part for part, expiry_ms in item.expiry_ms.items() if expiry_ms <= now_ms}
    parts = {part: value for part, value in item.parts.items() if part not in expired}
    return replace(item, parts=parts) if parts and _KEY not in expired else None


def _differing(original: Item, copy: Item, drift_ms: int) -> Iterator[str]:
    if original.kind != copy.kind:
        yield f"type {copy.kind} instead of {original.kind}"
        return
    common = original.parts.keys() & copy.parts.keys()
    for part in sorted(original.parts.keys() | copy.parts.keys()):
        if part in common:
            if original.parts[part] != copy.parts[part]:
                yield f"different {part}"
        elif part not in contents.SINCE_REDIS_7:
            yield f"{part} {'missing' if part in original.parts else 'only'} in the copy"
    for part in (_KEY, *sorted(common)):
        ours, theirs = original.expiry_ms.get(part), copy.expiry_ms.get(part)
        if ours != theirs and (ours is None or theirs is None or abs(ours - theirs) > drift_ms):
            yield f"{part} expires at {theirs or 'no time'} instead of {ours or 'no time'}"


def main() -> None:
    """Read settings from stdin, and print the digest as JSON."""
    settings = wire.read_settings()
    server = Server.first_of(wire.Access.from_mapping(settings), settings["port"])
    print(json.dumps(asdict(take(server))))


if __name__ == "__main__":
    main()
