# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The workload's operations: typical application commands, generated from a seed.

Key names start with their type, which avoids WRONGTYPE errors. Each type has few keys, so that
operations build on each other and the data stays small.
"""

import hashlib
import random
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from trials.clients.raw import Command, Word

SWAPPED = (1, 2)
FLUSHED = 9
DATABASES = (0, 0, 0, 0, 0, *SWAPPED, FLUSHED, 15)
"""Databases to pick from. Database 0 is never swapped or flushed, so tests can keep keys in it."""
SHORT_TTL_MS = (20, 3000)
LONG_TTL_MS = (86_400_000, 30 * 86_400_000)
LARGE_BYTES = (70_000, 700_000)
MANY = 600
"""An element count above the default size limits of the listpack and intset encodings."""
TYPES = ("string", "counter", "list", "set", "zset", "hash")
UNSAFE_ON_REDIS_8 = ("vector_updates", "extended_field_ttls")
"""Operations that make a replica of Redis 8 diverge silently.

A ``VADD`` that updates an element is not replicated. And a replica drops a hash field whose
original TTL passes before it applies the command that removes or extends that TTL.
"""


class Randomizer(random.Random):
    """Generates random command arguments."""

    def key(self, kind: str) -> bytes:
        suffix = self.choice((b"1", b"2", b"3", b"{tag} 4", "é".encode(), b"\x00\xff\r\n"))
        return kind.encode() + b":" + suffix

    def any_key(self) -> bytes:
        return self.key(self.choice(TYPES))

    def member(self) -> str:
        return self.choice(("m", "")) + str(self.randrange(12))

    def value(self) -> Word:
        text = f'{{"id": {self.randrange(10**6)}, "name": "Zoë"}}'
        return self.choice(
            (text, text * 20, self.randrange(-(2**63), 2**63), self.randbytes(40), "007", "")
        )

    def score(self) -> float:
        return self.choice((self.randrange(100), self.uniform(-1, 1), self.random() * 1e18))

    def short_ms(self) -> int:
        return self.randint(*SHORT_TTL_MS)

    def long_ms(self) -> int:
        return self.randint(*LONG_TTL_MS)

    def ttl_ms(self) -> int:
        return self.choice((self.short_ms(), self.long_ms()))

    def ttl_s(self) -> int:
        return 1 + self.ttl_ms() // 1000

    def deadline_ms(self) -> int:
        """Return an absolute expiry time, which is sometimes in the past."""
        return int(time.time() * 1000) + self.ttl_ms() - 500

    def some(self, *commands: Command) -> list[Command]:
        """Return the first command, which creates the key, and two of the others."""
        return [commands[0], *self.sample(commands[1:], 2)]


type Draw = Callable[[Randomizer], Sequence[Command]]


@dataclass(frozen=True)
class Operation:
    """One kind of application request, sent as a pipeline.

    Attributes:
        weight: relative frequency.
        needs: a command, and optionally one of its options, that the server must support.
    """

    name: str
    draw: Draw
    weight: float
    needs: tuple[str, ...]


OPERATIONS: list[Operation] = []


def _operation(weight: float, *needs: str) -> Callable[[Draw], Draw]:
    def register(draw: Draw) -> Draw:
        OPERATIONS.append(Operation(draw.__name__, draw, weight, needs))
        return draw

    return register


# Data types


@_operation(6)
def strings(rng: Randomizer) -> list[Command]:
    key, other = rng.key("string"), rng.key("string")
    return rng.some(
        ("SET", key, rng.value(), rng.choice(("NX", "XX", "GET", "KEEPTTL"))),
        ("MSET", key, rng.value(), other, rng.value()),
        ("MSETNX", key, rng.value(), other, rng.value()),
        ("APPEND", key, rng.value()),
        ("SETRANGE", key, rng.randrange(100), rng.value()),
        ("GETSET", key, rng.value()),
        ("GETDEL", other),
    )


@_operation(3)
def counters(rng: Randomizer) -> list[Command]:
    return rng.some(
        ("INCR", rng.key("counter")),
        ("DECRBY", rng.key("counter"), rng.randrange(1000)),
        ("INCRBYFLOAT", rng.key("float"), rng.random()),
        ("HINCRBY", rng.key("hash"), "visits", 1),
        ("HINCRBYFLOAT", rng.key("hash"), "amount", rng.random()),
    )


@_operation(2)
def bitmaps(rng: Randomizer) -> list[Command]:
    key = rng.key("bits")
    return rng.some(
        ("SETBIT", key, rng.randrange(10_000), 1),
        ("BITFIELD", key, "OVERFLOW", "SAT", "INCRBY", "u8", rng.randrange(100), 77),
        ("BITOP", rng.choice(("AND", "OR", "XOR")), rng.key("bits"), key, rng.key("bits")),
    )


@_operation(2)
def hyperloglogs(rng: Randomizer) -> list[Command]:
    key, count = rng.key("hll"), rng.choice((1, 1, 5, MANY))
    return rng.some(
        ("PFADD", key, *(rng.randrange(10**9) for _ in range(count))),
        ("PFCOUNT", key),
        ("PFMERGE", rng.key("hll"), key),
    )


@_operation(1)
def geospatial(rng: Randomizer) -> list[Command]:
    key, around = rng.key("geo"), ("FROMLONLAT", 13, 52, "BYRADIUS", 200, "km")
    return [
        ("GEOADD", key, rng.uniform(10, 16), rng.uniform(50, 54), rng.member()),
        ("GEOSEARCHSTORE", rng.key("nearby"), key, *around),
    ]


@_operation(5)
def lists(rng: Randomizer) -> list[Command]:
    key, other = rng.key("list"), rng.key("list")
    return [
        ("RPUSH", key, rng.member(), rng.value(), rng.value()),
        rng.choice(
            (
                ("LPUSH", key, rng.value()),
                ("LPOP", key, 2),
                ("BRPOP", key, 0.01),
                ("BLMOVE", key, other, "LEFT", "RIGHT", 0.01),
                ("RPOPLPUSH", key, other),
                ("LSET", key, 0, rng.value()),
                ("LINSERT", key, "BEFORE", rng.member(), rng.value()),
                ("LREM", key, 0, rng.member()),
                ("LTRIM", key, -50, -1),
                ("SORT", key, "ALPHA", "LIMIT", 0, 20, "BY", "nosort", "STORE", other),
            )
        ),
    ]


@_operation(4)
def sets(rng: Randomizer) -> list[Command]:
    key, other = rng.key("set"), rng.key("set")
    return rng.some(
        ("SADD", key, rng.member(), rng.member(), rng.randrange(1000)),
        ("SREM", key, rng.member()),
        ("SPOP", key),
        ("SPOP", key, 2),
        ("SMOVE", key, other, rng.member()),
        (rng.choice(("SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE")), rng.key("set"), key, other),
    )


@_operation(4)
def sorted_sets(rng: Randomizer) -> list[Command]:
    key, other = rng.key("zset"), rng.key("zset")
    return rng.some(
        ("ZADD", key, rng.score(), rng.member(), rng.score(), rng.member()),
        ("ZADD", key, "GT", "CH", rng.score(), rng.member()),
        ("ZADD", key, "+inf", "last"),
        ("ZINCRBY", key, rng.random(), rng.member()),
        ("ZREM", key, rng.member()),
        ("ZPOPMIN", key),
        ("ZREMRANGEBYSCORE", key, 0, 10),
        ("ZUNIONSTORE", other, 2, key, other, "WEIGHTS", 0.5, 0.25),
        ("ZRANGESTORE", other, key, 0, 5),
    )


@_operation(4)
def hashes(rng: Randomizer) -> list[Command]:
    key = rng.key("hash")
    return rng.some(
        ("HSET", key, rng.member(), rng.value(), rng.member(), rng.value()),
        ("HSETNX", key, rng.member(), rng.value()),
        ("HMSET", key, rng.member(), rng.value()),
        ("HDEL", key, rng.member()),
    )


@_operation(1, "LMPOP")
def multi_key_pops(rng: Randomizer) -> list[Command]:
    return [
        ("LMPOP", 2, rng.key("list"), rng.key("list"), "LEFT", "COUNT", 2),
        ("ZMPOP", 2, rng.key("zset"), rng.key("zset"), "MAX"),
    ]


def _add_vector(rng: Randomizer, key: bytes, member: str) -> Command:
    return ("VADD", key, "VALUES", 4, *(rng.uniform(-1, 1) for _ in range(4)), member)


@_operation(2, "VADD")
def vector_sets(rng: Randomizer) -> list[Command]:
    key, member = rng.key("vectors"), rng.member()
    return [
        ("VREM", key, member),
        _add_vector(rng, key, member),
        ("VSETATTR", key, rng.member(), rng.choice(("", f'{{"year": {rng.randrange(99)}}}'))),
    ]


@_operation(1, "VADD")
def vector_updates(rng: Randomizer) -> list[Command]:
    key, member = rng.key("vectors"), rng.member()
    return [_add_vector(rng, key, member), _add_vector(rng, key, member)]


@_operation(0.3)
def large_strings(rng: Randomizer) -> list[Command]:
    size = rng.randint(*LARGE_BYTES)
    return [("SET", "large", rng.choice((rng.randbytes(size), b"compressible" * (size // 12))))]


@_operation(0.5)
def large_collections(rng: Randomizer) -> list[Command]:
    command, kind = rng.choice(
        (("RPUSH", "list"), ("SADD", "set"), ("ZADD", "zset"), ("HSET", "hash"))
    )
    return [(command, rng.key(kind), *(rng.randrange(2 * MANY) for _ in range(2 * MANY)))]


# Expiry


@_operation(6)
def expiring_keys(rng: Randomizer) -> list[Command]:
    key = rng.key("string")
    return rng.some(
        ("SET", key, rng.value(), "PX", rng.ttl_ms()),
        ("SET", rng.key("string"), rng.value(), "PXAT", rng.deadline_ms()),
        ("SETEX", f"session:{rng.randrange(20)}", rng.ttl_s(), rng.value()),
        ("GETEX", key, "EX", rng.ttl_s()),
        ("EXPIRE", rng.any_key(), rng.ttl_s()),
        ("PEXPIREAT", rng.any_key(), rng.deadline_ms()),
        ("PERSIST", rng.any_key()),
    )


@_operation(2)
def extended_key_ttls(rng: Randomizer) -> list[Command]:
    """Extend or remove a key's short TTL; a delayed replay must not expire the key."""
    key = f"kept:{rng.randrange(20)}"
    return [
        ("SET", key, rng.randrange(100), "PX", rng.short_ms()),
        ("INCR", key),
        rng.choice((("PERSIST", key), ("GETEX", key, "PERSIST"), ("PEXPIRE", key, rng.long_ms()))),
    ]


@_operation(1, "EXPIRE", "GT")
def conditional_expiry(rng: Randomizer) -> list[Command]:
    return [("EXPIRE", rng.any_key(), rng.ttl_s(), rng.choice(("NX", "XX", "GT", "LT")))]


def _token(rng: Randomizer) -> tuple[bytes, str]:
    """Return a hash key and a unique field name, so that no later operation changes the field."""
    return rng.key("tokens"), f"t{rng.getrandbits(64):x}"


@_operation(3, "HEXPIRE")
def expiring_fields(rng: Randomizer) -> list[Command]:
    key, field, (tokens, token) = rng.key("hash"), rng.member(), _token(rng)
    condition = rng.choice(("NX", "GT", "LT"))
    return [
        ("HSET", tokens, token, rng.value()),
        ("HPEXPIREAT", tokens, rng.deadline_ms(), "FIELDS", 1, token),
        *rng.some(
            ("HSET", key, field, rng.value()),
            ("HPEXPIRE", key, rng.long_ms(), "FIELDS", 2, field, rng.member()),
            ("HEXPIRE", key, rng.long_ms() // 1000, condition, "FIELDS", 1, field),
            ("HPERSIST", key, "FIELDS", 1, rng.member()),
        ),
    ]


@_operation(2, "HSETEX")
def fields_set_with_expiry(rng: Randomizer) -> list[Command]:
    key, field, (tokens, token) = rng.key("hash"), rng.member(), _token(rng)
    return rng.some(
        ("HSETEX", key, "PX", rng.long_ms(), "FIELDS", 1, field, rng.value()),
        ("HSETEX", tokens, "PX", rng.short_ms(), "FIELDS", 1, token, rng.value()),
        ("HSETEX", key, "FXX", "KEEPTTL", "FIELDS", 1, field, rng.value()),
        ("HGETEX", key, "EX", rng.long_ms() // 1000, "FIELDS", 1, rng.member()),
        ("HGETEX", key, "PERSIST", "FIELDS", 1, field),
    )


@_operation(2, "HGETEX")
def extended_field_ttls(rng: Randomizer) -> list[Command]:
    """Extend or remove a hash field's short TTL, which no other operation does."""
    key, field = rng.key("seats"), rng.member()
    fields = ("FIELDS", 1, field)
    return [
        ("HSET", key, field, rng.randrange(100)),
        rng.choice(
            (
                ("HPEXPIRE", key, rng.short_ms(), *fields),
                ("HGETEX", key, "PX", rng.short_ms(), *fields),
                ("HSETEX", key, "PX", rng.short_ms(), *fields, rng.randrange(100)),
            )
        ),
        ("HINCRBY", key, field, 1),
        rng.choice(
            (
                ("HPERSIST", key, *fields),
                ("HGETEX", key, "PERSIST", *fields),
                ("HPEXPIRE", key, rng.long_ms(), *fields),
            )
        ),
    ]


@_operation(1, "HGETDEL")
def get_and_delete_fields(rng: Randomizer) -> list[Command]:
    return [("HGETDEL", rng.key("hash"), "FIELDS", 2, rng.member(), rng.member())]


@_operation(1, "MSETEX")
def keys_set_with_expiry(rng: Randomizer) -> list[Command]:
    return [("MSETEX", 2, "session:a", rng.value(), "session:b", 1, "PX", rng.ttl_ms())]


@_operation(1, "SET", "IFEQ")
def compare_and_set(rng: Randomizer) -> list[Command]:
    key = rng.key("lock")
    return [("SET", key, 0, "NX"), ("SET", key, rng.randrange(2), "IFEQ", rng.randrange(2))]


@_operation(1, "DELIFEQ")
def compare_and_delete(rng: Randomizer) -> list[Command]:
    return [("DELIFEQ", rng.key("lock"), rng.randrange(2))]


# Streams


def _stream(rng: Randomizer) -> tuple[str, str, str]:
    """Return a stream, a consumer group and a consumer."""
    return f"stream:{rng.randrange(2)}", rng.choice(("mail", "audit")), f"c{rng.randrange(3)}"


_READ_AND_SETTLE = """
local read = redis.call('XREADGROUP', 'GROUP', ARGV[1], ARGV[2], 'STREAMS', KEYS[1], '>')
if not read then return 0 end
local id = read[1][2][1][1]
if ARGV[3] == 'claim' then return redis.call('XCLAIM', KEYS[1], ARGV[1], 'rescuer', 0, id) end
redis.call('XACK', KEYS[1], ARGV[1], id)
if ARGV[3] == 'delete' then redis.call('XDEL', KEYS[1], id) end
"""


@_operation(4)
def stream_producers(rng: Randomizer) -> list[Command]:
    key, _, _ = _stream(rng)
    trim = rng.choice(((), (), ("MAXLEN", 150), ("MAXLEN", "~", 20)))
    return [("XADD", key, *trim, "*", "event", rng.value(), rng.member(), 1) for _ in range(3)]


@_operation(5)
def stream_consumers(rng: Randomizer) -> list[Command]:
    key, group, consumer = _stream(rng)
    read = ("XREADGROUP", "GROUP", group, consumer, "COUNT", 2)
    settle = rng.choice(("ack", "claim", "delete"))
    # Create the consumer explicitly: one created by an empty read is not replicated.
    return [
        ("XGROUP", "CREATE", key, group, 0, "MKSTREAM"),
        ("XGROUP", "CREATECONSUMER", key, group, consumer),
        rng.choice(
            (
                (*read, "STREAMS", key, ">"),
                (*read, "NOACK", "STREAMS", key, ">"),
                ("EVAL", _READ_AND_SETTLE, 1, key, group, consumer, settle),
                ("XAUTOCLAIM", key, group, consumer, 0, 0, "COUNT", 2),
            )
        ),
    ]


@_operation(0.7)
def stream_maintenance(rng: Randomizer) -> list[Command]:
    key, group, consumer = _stream(rng)
    return [
        ("XGROUP", "CREATE", key, group, "$", "MKSTREAM"),
        rng.choice(
            (
                ("XTRIM", key, "MAXLEN", 10),
                ("XTRIM", key, "MINID", int(time.time() * 1000) - rng.short_ms()),
                ("XGROUP", "DELCONSUMER", key, group, consumer),
                ("XGROUP", "SETID", key, group, rng.choice((0, "$"))),
                ("XGROUP", "DESTROY", key, group),
            )
        ),
    ]


# Transactions, scripts and functions


@_operation(4)
def transactions(rng: Randomizer) -> list[Command]:
    body = [*counters(rng), ("SELECT", rng.choice(DATABASES)), *expiring_keys(rng)]
    return [("WATCH", rng.any_key()), ("MULTI",), *body, ("EXEC",)]


@_operation(1, "HSETEX")
def transactions_with_fields(rng: Randomizer) -> list[Command]:
    return [("MULTI",), *counters(rng), *fields_set_with_expiry(rng), ("EXEC",)]


_SCRIPTS = (
    "return redis.call('EXISTS', KEYS[1])",
    "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.call('LTRIM', KEYS[1], -30, -1)",
    # The next two scripts are non-deterministic.
    "return redis.call('RPUSH', KEYS[1], table.concat(redis.call('TIME'), '.'))",
    "return redis.call('LPUSH', KEYS[1], redis.call('SPOP', KEYS[2]) or 'none')",
)


@_operation(4)
def scripts(rng: Randomizer) -> list[Command]:
    script, arguments = rng.choice(_SCRIPTS), (2, rng.key("list"), rng.key("set"), rng.value())
    if rng.randrange(2):
        return [("EVAL", script, *arguments)]
    sha = hashlib.sha1(script.encode()).hexdigest()
    return [("SCRIPT", "LOAD", script), ("EVALSHA", sha, *arguments)]


@_operation(1, "FCALL")
def functions(rng: Randomizer) -> list[Command]:
    name = f"library{rng.randrange(3)}"
    body = f"return redis.call('INCRBY', keys[1], {rng.randrange(1000)})"
    code = f"#!lua name={name}\nredis.register_function('{name}_add', function(keys) {body} end)"
    return [
        ("FUNCTION", "LOAD", "REPLACE", code),
        ("FCALL", f"{name}_add", 1, rng.key("counter")),
        *([("FUNCTION", "DELETE", name)] if rng.random() < 0.2 else []),
    ]


# Keys and databases


@_operation(3)
def keys(rng: Randomizer) -> list[Command]:
    kind = rng.choice(TYPES)
    key, other, database = rng.key(kind), rng.key(kind), rng.choice(DATABASES)
    restore = "local d = redis.call('DUMP', KEYS[1]) "
    restore += "return d and redis.call('RESTORE', KEYS[2], ARGV[1], d, 'REPLACE')"
    return [
        rng.choice(
            (
                (rng.choice(("DEL", "UNLINK")), key),
                (rng.choice(("RENAME", "RENAMENX")), key, other),
                ("COPY", key, other, "DB", database, "REPLACE"),
                ("COPY", _stream(rng)[0], "stream:copy", "REPLACE"),
                ("MOVE", key, database),
                ("EVAL", restore, 2, key, other, rng.choice((0, rng.ttl_ms()))),
            )
        )
    ]


@_operation(0.3)
def databases(rng: Randomizer) -> list[Command]:
    if rng.randrange(3):
        return [("SWAPDB", *SWAPPED)]
    return [("SELECT", FLUSHED), ("FLUSHDB", rng.choice(("SYNC", "ASYNC")))]


@_operation(2)
def messages(rng: Randomizer) -> list[Command]:
    """Publish a message, which advances the replication offset even on a fenced server."""
    return [("PUBLISH", "news", rng.value())]


@_operation(0.5, "SPUBLISH")
def shard_messages(rng: Randomizer) -> list[Command]:
    return [("SPUBLISH", "news", rng.value())]
