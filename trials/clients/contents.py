# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the value of a key in a form that is the same for every encoding and server version."""

import hashlib
from collections.abc import Callable

from trials.clients.raw import Connection, Reply

type Parts = dict[str, str]
"""Fingerprints of a value's parts, keyed by the name used in difference reports."""

_COUNTERS = ("entries-added", "max-deleted-entry-id")
_DANGLING = "pending entries of deleted messages"
SINCE_REDIS_7 = (*_COUNTERS, _DANGLING)
"""Stream properties that are ignored when one of the compared servers is Redis 6.2.

Redis 6.2 lacks these counters, and keeps deleted messages pending where later versions drop them.
"""
_HLL_REGISTERS = 16384
_HLL_HEADER_BYTES = 16
_DUMP_FOOTER_BYTES = 10


def fingerprint(value: Reply) -> str:
    return hashlib.sha256(repr(value).encode()).hexdigest()[:20]


def printable(name: bytes) -> str:
    """Escape a key or field name as text, without collisions."""
    return name.decode("latin-1").encode("unicode_escape").decode()


def pairs(reply: list[Reply]) -> dict[bytes, Reply]:
    return dict(zip(reply[::2], reply[1::2], strict=True))


def read(connection: Connection, kind: str, key: bytes) -> Parts:
    """Return the fingerprints of a key. Not for hashes, whose fields can expire individually."""
    return _READERS.get(kind, _module_type)(connection, key)


def _string(connection: Connection, key: bytes) -> Parts:
    value = connection.call("GET", key) or b""
    registers = _hll_registers(value)
    return {"value": fingerprint(value if registers is None else registers)}


def _hll_registers(value: bytes) -> list[int] | None:
    """Decode a HyperLogLog, sparse or dense, without its cached count; None for another string."""
    header, body = value[:_HLL_HEADER_BYTES], value[_HLL_HEADER_BYTES:]
    if header.startswith(b"HYLL\x00") and len(body) * 8 == _HLL_REGISTERS * 6:
        words = (int.from_bytes(body[at : at + 3], "little") for at in range(0, len(body), 3))
        return [word >> shift & 63 for word in words for shift in (0, 6, 12, 18)]
    if not header.startswith(b"HYLL\x01"):
        return None
    registers: list[int] = []
    opcodes = iter(body)
    for opcode in opcodes:
        if opcode & 0x80:
            registers += [(opcode >> 2 & 31) + 1] * ((opcode & 3) + 1)
        elif opcode & 0x40:
            registers += [0] * (((opcode & 63) << 8 | next(opcodes, 0)) + 1)
        else:
            registers += [0] * (opcode + 1)
    return registers if len(registers) == _HLL_REGISTERS else None


def _list(connection: Connection, key: bytes) -> Parts:
    return {"value": fingerprint(connection.call("LRANGE", key, 0, -1))}


def _set(connection: Connection, key: bytes) -> Parts:
    return {"value": fingerprint(sorted(connection.call("SMEMBERS", key)))}


def _sorted_set(connection: Connection, key: bytes) -> Parts:
    scores = pairs(connection.call("ZRANGE", key, 0, -1, "WITHSCORES"))
    # Compare scores as floats, because server versions format the same score differently.
    return {"value": fingerprint([(member, float(score)) for member, score in scores.items()])}


def _stream(connection: Connection, key: bytes) -> Parts:
    (reply,) = connection.attempt([("XINFO", "STREAM", key, "FULL", "COUNT", 0)])
    if isinstance(reply, Exception):
        if connection.call("EXISTS", key):
            raise reply
        return {}
    stream = pairs(reply)
    parts = {name: stream[name.encode()] for name in ("entries", "last-generated-id")}
    messages = {message_id for message_id, _ in stream[b"entries"]}
    dangling: list[Reply] = []
    # Omit seen-time and entries-read, because Redis does not replicate them reliably.
    for group in map(pairs, stream[b"groups"]):
        name = f"group {printable(group[b'name'])}"
        parts[f"{name} last-delivered-id"] = group[b"last-delivered-id"]
        parts[f"{name} consumers"] = [pairs(each)[b"name"] for each in group[b"consumers"]]
        # A pending entry has its ID, consumer, delivery time and delivery count.
        parts[f"{name} pending entries"] = [e for e in group[b"pending"] if e[0] in messages]
        dangling += [(name, e) for e in group[b"pending"] if e[0] not in messages]
    if b"entries-added" in stream:
        parts |= {name: stream[name.encode()] for name in _COUNTERS} | {_DANGLING: dangling}
    return {name: fingerprint(value) for name, value in parts.items()}


def _vector_set(connection: Connection, key: bytes) -> Parts:
    """Fingerprint a vector set without its index links, which are random on each server."""
    count = connection.call("VCARD", key)
    members = sorted(connection.call("VRANDMEMBER", key, count)) if count else []
    vectors = connection.pipeline([("VEMB", key, member) for member in members])
    attributes = connection.pipeline([("VGETATTR", key, member) for member in members])
    return {"value": fingerprint([members, vectors]), "attributes": fingerprint(attributes)}


def _module_type(connection: Connection, key: bytes) -> Parts:
    """Fingerprint a module value by its DUMP payload, without the RDB version and checksum."""
    return {"value": fingerprint((connection.call("DUMP", key) or b"")[:-_DUMP_FOOTER_BYTES])}


_READERS: dict[str, Callable[[Connection, bytes], Parts]] = {
    "string": _string,
    "list": _list,
    "set": _set,
    "zset": _sorted_set,
    "stream": _stream,
    "vectorset": _vector_set,
}
