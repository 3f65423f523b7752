# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the workload sends: the operations of typical applications, drawn from a seed.

A key's name starts with its type, so that no command meets a wrong type. Each type has few keys,
so that operations build on each other and the data stays small.
"""

from __future__ import annotations

import hashlib
import random
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from trials.clients.raw import Command, Word

SWAPPED = (1, 2)
FLUSHED = 9
DATABASES = (0, 0, 0, 0, 0, *SWAPPED, FLUSHED, 15)
"""Database 0 is never swapped or flushed, so others can keep their own keys in it."""
SHORT_TTL_MS = (20, 3000)
LONG_TTL_MS = (86_400_000, 30 * 86_400_000)
LARGE_BYTES = (70_000, 700_000)
MANY = 600
"""More elements than any compact encoding holds by default."""
TYPES = ("string", "counter", "list", "set", "zset", "hash")
UNSAFE_ON_REDIS_8 = ("vector_updates", "fields_kept_in_time")
"""Operations after which a replica of Redis 8.0.2 or 8.8.0 differs, without any error.

It does not replicate a ``VADD`` that updates an element. And its replica drops a hash field whose
first TTL has passed by the time that it applies the command that removes or extends that TTL.
"""


class Dice(random.Random):
    """Draws the arguments of commands."""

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


Draw = Callable[[Dice], Sequence[Command]]


@dataclass(frozen=True)
class Operation:
    """One kind of request of an application, sent as one pipeline.

    Attributes:
        weight: how often it is drawn, relative to the others.
        needs: a command that not all servers have, and optionally an option of it.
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
def strings(dice: Dice) -> list[Command]:
    key, other = dice.key("string"), dice.key("string")
    return dice.some(
        ("SET", key, dice.value(), dice.choice(("NX", "XX", "GET", "KEEPTTL"))),
        ("MSET", key, dice.value(), other, dice.value()),
        ("MSETNX", key, dice.value(), other, dice.value()),
        ("APPEND", key, dice.value()),
        ("SETRANGE", key, dice.randrange(100), dice.value()),
        ("GETSET", key, dice.value()),
        ("GETDEL", other),
    )


@_operation(3)
def counters(dice: Dice) -> list[Command]:
    return dice.some(
        ("INCR", dice.key("counter")),
        ("DECRBY", dice.key("counter"), dice.randrange(1000)),
        ("INCRBYFLOAT", dice.key("float"), dice.random()),
        ("HINCRBY", dice.key("hash"), "visits", 1),
        ("HINCRBYFLOAT", dice.key("hash"), "amount", dice.random()),
    )


@_operation(2)
def bitmaps(dice: Dice) -> list[Command]:
    key = dice.key("bits")
    return dice.some(
        ("SETBIT", key, dice.randrange(10_000), 1),
        ("BITFIELD", key, "OVERFLOW", "SAT", "INCRBY", "u8", dice.randrange(100), 77),
        ("BITOP", dice.choice(("AND", "OR", "XOR")), dice.key("bits"), key, dice.key("bits")),
    )


@_operation(2)
def hyperloglogs(dice: Dice) -> list[Command]:
    key, count = dice.key("hll"), dice.choice((1, 1, 5, MANY))
    return dice.some(
        ("PFADD", key, *(dice.randrange(10**9) for _ in range(count))),
        ("PFCOUNT", key),
        ("PFMERGE", dice.key("hll"), key),
    )


@_operation(1)
def places(dice: Dice) -> list[Command]:
    key, around = dice.key("geo"), ("FROMLONLAT", 13, 52, "BYRADIUS", 200, "km")
    return [
        ("GEOADD", key, dice.uniform(10, 16), dice.uniform(50, 54), dice.member()),
        ("GEOSEARCHSTORE", dice.key("nearby"), key, *around),
    ]


@_operation(5)
def lists(dice: Dice) -> list[Command]:
    key, other = dice.key("list"), dice.key("list")
    return [
        ("RPUSH", key, dice.member(), dice.value(), dice.value()),
        dice.choice(
            (
                ("LPUSH", key, dice.value()),
                ("LPOP", key, 2),
                ("BRPOP", key, 0.01),
                ("BLMOVE", key, other, "LEFT", "RIGHT", 0.01),
                ("RPOPLPUSH", key, other),
                ("LSET", key, 0, dice.value()),
                ("LINSERT", key, "BEFORE", dice.member(), dice.value()),
                ("LREM", key, 0, dice.member()),
                ("LTRIM", key, -50, -1),
                ("SORT", key, "ALPHA", "LIMIT", 0, 20, "BY", "nosort", "STORE", other),
            )
        ),
    ]


@_operation(4)
def sets(dice: Dice) -> list[Command]:
    key, other = dice.key("set"), dice.key("set")
    return dice.some(
        ("SADD", key, dice.member(), dice.member(), dice.randrange(1000)),
        ("SREM", key, dice.member()),
        ("SPOP", key),
        ("SPOP", key, 2),
        ("SMOVE", key, other, dice.member()),
        (dice.choice(("SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE")), dice.key("set"), key, other),
    )


@_operation(4)
def sorted_sets(dice: Dice) -> list[Command]:
    key, other = dice.key("zset"), dice.key("zset")
    return dice.some(
        ("ZADD", key, dice.score(), dice.member(), dice.score(), dice.member()),
        ("ZADD", key, "GT", "CH", dice.score(), dice.member()),
        ("ZADD", key, "+inf", "last"),
        ("ZINCRBY", key, dice.random(), dice.member()),
        ("ZREM", key, dice.member()),
        ("ZPOPMIN", key),
        ("ZREMRANGEBYSCORE", key, 0, 10),
        ("ZUNIONSTORE", other, 2, key, other, "WEIGHTS", 0.5, 0.25),
        ("ZRANGESTORE", other, key, 0, 5),
    )


@_operation(4)
def hashes(dice: Dice) -> list[Command]:
    key = dice.key("hash")
    return dice.some(
        ("HSET", key, dice.member(), dice.value(), dice.member(), dice.value()),
        ("HSETNX", key, dice.member(), dice.value()),
        ("HMSET", key, dice.member(), dice.value()),
        ("HDEL", key, dice.member()),
    )


@_operation(1, "LMPOP")
def multi_key_pops(dice: Dice) -> list[Command]:
    return [
        ("LMPOP", 2, dice.key("list"), dice.key("list"), "LEFT", "COUNT", 2),
        ("ZMPOP", 2, dice.key("zset"), dice.key("zset"), "MAX"),
    ]


def _add_vector(dice: Dice, key: bytes, member: str) -> Command:
    return ("VADD", key, "VALUES", 4, *(dice.uniform(-1, 1) for _ in range(4)), member)


@_operation(2, "VADD")
def vector_sets(dice: Dice) -> list[Command]:
    key, member = dice.key("vectors"), dice.member()
    return [
        ("VREM", key, member),
        _add_vector(dice, key, member),
        ("VSETATTR", key, dice.member(), dice.choice(("", f'{{"year": {dice.randrange(99)}}}'))),
    ]


@_operation(1, "VADD")
def vector_updates(dice: Dice) -> list[Command]:
    key, member = dice.key("vectors"), dice.member()
    return [_add_vector(dice, key, member), _add_vector(dice, key, member)]


@_operation(0.3)
def large_strings(dice: Dice) -> list[Command]:
    size = dice.randint(*LARGE_BYTES)
    return [("SET", "large", dice.choice((dice.randbytes(size), b"compressible" * (size // 12))))]


@_operation(0.5)
def large_collections(dice: Dice) -> list[Command]:
    command, kind = dice.choice(
        (("RPUSH", "list"), ("SADD", "set"), ("ZADD", "zset"), ("HSET", "hash"))
    )
    return [(command, dice.key(kind), *(dice.randrange(2 * MANY) for _ in range(2 * MANY)))]


# Expiry


@_operation(6)
def expiring_keys(dice: Dice) -> list[Command]:
    key = dice.key("string")
    return dice.some(
        ("SET", key, dice.value(), "PX", dice.ttl_ms()),
        ("SET", dice.key("string"), dice.value(), "PXAT", dice.deadline_ms()),
        ("SETEX", f"session:{dice.randrange(20)}", dice.ttl_s(), dice.value()),
        ("GETEX", key, "EX", dice.ttl_s()),
        ("EXPIRE", dice.any_key(), dice.ttl_s()),
        ("PEXPIREAT", dice.any_key(), dice.deadline_ms()),
        ("PERSIST", dice.any_key()),
    )


@_operation(2)
def keys_kept_in_time(dice: Dice) -> list[Command]:
    """A key outlives its first TTL, which a server that applies the commands late must respect."""
    key = f"kept:{dice.randrange(20)}"
    return [
        ("SET", key, dice.randrange(100), "PX", dice.short_ms()),
        ("INCR", key),
        dice.choice(
            (("PERSIST", key), ("GETEX", key, "PERSIST"), ("PEXPIRE", key, dice.long_ms()))
        ),
    ]


@_operation(1, "EXPIRE", "GT")
def conditional_expiry(dice: Dice) -> list[Command]:
    return [("EXPIRE", dice.any_key(), dice.ttl_s(), dice.choice(("NX", "XX", "GT", "LT")))]


def _token(dice: Dice) -> tuple[bytes, str]:
    """Return a hash and a new field, which no later operation changes."""
    return dice.key("tokens"), f"t{dice.getrandbits(64):x}"


@_operation(3, "HEXPIRE")
def expiring_fields(dice: Dice) -> list[Command]:
    key, field, (tokens, token) = dice.key("hash"), dice.member(), _token(dice)
    condition = dice.choice(("NX", "GT", "LT"))
    return [
        ("HSET", tokens, token, dice.value()),
        ("HPEXPIREAT", tokens, dice.deadline_ms(), "FIELDS", 1, token),
        *dice.some(
            ("HSET", key, field, dice.value()),
            ("HPEXPIRE", key, dice.long_ms(), "FIELDS", 2, field, dice.member()),
            ("HEXPIRE", key, dice.long_ms() // 1000, condition, "FIELDS", 1, field),
            ("HPERSIST", key, "FIELDS", 1, dice.member()),
        ),
    ]


@_operation(2, "HSETEX")
def fields_set_with_expiry(dice: Dice) -> list[Command]:
    key, field, (tokens, token) = dice.key("hash"), dice.member(), _token(dice)
    return dice.some(
        ("HSETEX", key, "PX", dice.long_ms(), "FIELDS", 1, field, dice.value()),
        ("HSETEX", tokens, "PX", dice.short_ms(), "FIELDS", 1, token, dice.value()),
        ("HSETEX", key, "FXX", "KEEPTTL", "FIELDS", 1, field, dice.value()),
        ("HGETEX", key, "EX", dice.long_ms() // 1000, "FIELDS", 1, dice.member()),
        ("HGETEX", key, "PERSIST", "FIELDS", 1, field),
    )


@_operation(2, "HGETEX")
def fields_kept_in_time(dice: Dice) -> list[Command]:
    """A hash field outlives its first TTL. No other operation changes a field with a short TTL."""
    key, field = dice.key("seats"), dice.member()
    fields = ("FIELDS", 1, field)
    return [
        ("HSET", key, field, dice.randrange(100)),
        dice.choice(
            (
                ("HPEXPIRE", key, dice.short_ms(), *fields),
                ("HGETEX", key, "PX", dice.short_ms(), *fields),
                ("HSETEX", key, "PX", dice.short_ms(), *fields, dice.randrange(100)),
            )
        ),
        ("HINCRBY", key, field, 1),
        dice.choice(
            (
                ("HPERSIST", key, *fields),
                ("HGETEX", key, "PERSIST", *fields),
                ("HPEXPIRE", key, dice.long_ms(), *fields),
            )
        ),
    ]


@_operation(1, "HGETDEL")
def fields_taken(dice: Dice) -> list[Command]:
    return [("HGETDEL", dice.key("hash"), "FIELDS", 2, dice.member(), dice.member())]


@_operation(1, "MSETEX")
def keys_set_with_expiry(dice: Dice) -> list[Command]:
    return [("MSETEX", 2, "session:a", dice.value(), "session:b", 1, "PX", dice.ttl_ms())]


@_operation(1, "SET", "IFEQ")
def compare_and_set(dice: Dice) -> list[Command]:
    key = dice.key("lock")
    return [("SET", key, 0, "NX"), ("SET", key, dice.randrange(2), "IFEQ", dice.randrange(2))]


@_operation(1, "DELIFEQ")
def compare_and_delete(dice: Dice) -> list[Command]:
    return [("DELIFEQ", dice.key("lock"), dice.randrange(2))]


# Streams


def _stream(dice: Dice) -> tuple[str, str, str]:
    """Return a stream, a consumer group and a consumer."""
    return f"stream:{dice.randrange(2)}", dice.choice(("mail", "audit")), f"c{dice.randrange(3)}"


_READ_AND_SETTLE = """
local read = redis.call('XREADGROUP', 'GROUP', ARGV[1], ARGV[2], 'STREAMS', KEYS[1], '>')
if not read then return 0 end
local id = read[1][2][1][1]
if ARGV[3] == 'claim' then return redis.call('XCLAIM', KEYS[1], ARGV[1], 'rescuer', 0, id) end
redis.call('XACK', KEYS[1], ARGV[1], id)
if ARGV[3] == 'delete' then redis.call('XDEL', KEYS[1], id) end
"""


@_operation(4)
def stream_producers(dice: Dice) -> list[Command]:
    key, _, _ = _stream(dice)
    trim = dice.choice(((), (), ("MAXLEN", 150), ("MAXLEN", "~", 20)))
    return [("XADD", key, *trim, "*", "event", dice.value(), dice.member(), 1) for _ in range(3)]


@_operation(5)
def stream_consumers(dice: Dice) -> list[Command]:
    key, group, consumer = _stream(dice)
    read = ("XREADGROUP", "GROUP", group, consumer, "COUNT", 2)
    settle = dice.choice(("ack", "claim", "delete"))
    # Redis does not replicate a consumer that a read without a result has created.
    return [
        ("XGROUP", "CREATE", key, group, 0, "MKSTREAM"),
        ("XGROUP", "CREATECONSUMER", key, group, consumer),
        dice.choice(
            (
                (*read, "STREAMS", key, ">"),
                (*read, "NOACK", "STREAMS", key, ">"),
                ("EVAL", _READ_AND_SETTLE, 1, key, group, consumer, settle),
                ("XAUTOCLAIM", key, group, consumer, 0, 0, "COUNT", 2),
            )
        ),
    ]


@_operation(0.7)
def stream_upkeep(dice: Dice) -> list[Command]:
    key, group, consumer = _stream(dice)
    return [
        ("XGROUP", "CREATE", key, group, "$", "MKSTREAM"),
        dice.choice(
            (
                ("XTRIM", key, "MAXLEN", 10),
                ("XTRIM", key, "MINID", int(time.time() * 1000) - dice.short_ms()),
                ("XGROUP", "DELCONSUMER", key, group, consumer),
                ("XGROUP", "SETID", key, group, dice.choice((0, "$"))),
                ("XGROUP", "DESTROY", key, group),
            )
        ),
    ]


# Transactions, scripts and functions


@_operation(4)
def transactions(dice: Dice) -> list[Command]:
    body = [*counters(dice), ("SELECT", dice.choice(DATABASES)), *expiring_keys(dice)]
    return [("WATCH", dice.any_key()), ("MULTI",), *body, ("EXEC",)]


@_operation(1, "HSETEX")
def transactions_with_fields(dice: Dice) -> list[Command]:
    return [("MULTI",), *counters(dice), *fields_set_with_expiry(dice), ("EXEC",)]


_SCRIPTS = (
    "return redis.call('EXISTS', KEYS[1])",
    "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.call('LTRIM', KEYS[1], -30, -1)",
    # These two give another result wherever they run again.
    "return redis.call('RPUSH', KEYS[1], table.concat(redis.call('TIME'), '.'))",
    "return redis.call('LPUSH', KEYS[1], redis.call('SPOP', KEYS[2]) or 'none')",
)


@_operation(4)
def scripts(dice: Dice) -> list[Command]:
    script, arguments = dice.choice(_SCRIPTS), (2, dice.key("list"), dice.key("set"), dice.value())
    if dice.randrange(2):
        return [("EVAL", script, *arguments)]
    sha = hashlib.sha1(script.encode()).hexdigest()
    return [("SCRIPT", "LOAD", script), ("EVALSHA", sha, *arguments)]


@_operation(1, "FCALL")
def functions(dice: Dice) -> list[Command]:
    name = f"library{dice.randrange(3)}"
    body = f"return redis.call('INCRBY', keys[1], {dice.randrange(1000)})"
    code = f"#!lua name={name}\nredis.register_function('{name}_add', function(keys) {body} end)"
    return [
        ("FUNCTION", "LOAD", "REPLACE", code),
        ("FCALL", f"{name}_add", 1, dice.key("counter")),
        *([("FUNCTION", "DELETE", name)] if dice.random() < 0.2 else []),
    ]


# Keys and databases


@_operation(3)
def keys(dice: Dice) -> list[Command]:
    kind = dice.choice(TYPES)
    key, other, database = dice.key(kind), dice.key(kind), dice.choice(DATABASES)
    restore = "local d = redis.call('DUMP', KEYS[1]) "
    restore += "return d and redis.call('RESTORE', KEYS[2], ARGV[1], d, 'REPLACE')"
    return [
        dice.choice(
            (
                (dice.choice(("DEL", "UNLINK")), key),
                (dice.choice(("RENAME", "RENAMENX")), key, other),
                ("COPY", key, other, "DB", database, "REPLACE"),
                ("COPY", _stream(dice)[0], "stream:copy", "REPLACE"),
                ("MOVE", key, database),
                ("EVAL", restore, 2, key, other, dice.choice((0, dice.ttl_ms()))),
            )
        )
    ]


@_operation(0.3)
def databases(dice: Dice) -> list[Command]:
    if dice.randrange(3):
        return [("SWAPDB", *SWAPPED)]
    return [("SELECT", FLUSHED), ("FLUSHDB", dice.choice(("SYNC", "ASYNC")))]


@_operation(2)
def messages(dice: Dice) -> list[Command]:
    """Messages change no data, but advance the replication offset, also on a fenced server."""
    return [("PUBLISH", "news", dice.value())]


@_operation(0.5, "SPUBLISH")
def shard_messages(dice: Dice) -> list[Command]:
    return [("SPUBLISH", "news", dice.value())]
