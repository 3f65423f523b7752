# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Sample values of every Redis data type."""

import redis

LATER = 4102444800
MANY = range(1000)
"""Enough elements to make Redis switch from the compact encoding."""
PAIRS = " ".join(f"{number} m{number}" for number in MANY)
WORDS = " ".join(f"m{number}" for number in MANY)
COMMON = [
    ("SET text precious", "GET text"),
    ("SET number 12345", "GET number"),
    (f"SET compressed {'x' * 1000}", "GET compressed"),
    (f"SET expiring 1 PXAT {LATER * 1000}", "EXPIRETIME expiring"),
    ("SETBIT bits 100 1", "BITPOS bits 1"),
    ("PFADD estimate a b c", "PFCOUNT estimate"),
    (f"PFADD estimate:large {WORDS} {PAIRS.replace('m', 'n')}", "PFCOUNT estimate:large"),
    ("GEOADD places 13.4 52.5 berlin", "GEOHASH places berlin"),
    ("RPUSH list a b", "LRANGE list 0 -1"),
    (f"RPUSH list:large {PAIRS} {PAIRS}", "LRANGE list:large 0 -1"),
    ("SADD set a b", "SMEMBERS set"),
    ("SADD set:numbers 1 2", "SMEMBERS set:numbers"),
    (f"SADD set:large {WORDS}", "SMEMBERS set:large"),
    ("HSET hash a 1", "HGETALL hash"),
    (f"HSET hash:large {PAIRS}", "HGETALL hash:large"),
    ("ZADD sorted 1.5 a", "ZRANGE sorted 0 -1 WITHSCORES"),
    (f"ZADD sorted:large {PAIRS}", "ZRANGE sorted:large 0 -1 WITHSCORES"),
    ("XADD stream 1-1 a 1", "XRANGE stream - +"),
    ("XGROUP CREATE stream workers 0", "XLEN stream"),
    ("XREADGROUP GROUP workers first STREAMS stream >", "XPENDING stream workers"),
]
"""Pairs of a write command and the command that reads the value back."""
BY_COMMAND = {
    "HEXPIREAT": [
        (f"HEXPIREAT hash {LATER} FIELDS 1 a", "HEXPIRETIME hash FIELDS 1 a"),
        (f"HEXPIREAT hash:large {LATER} FIELDS 1 7", "HEXPIRETIME hash:large FIELDS 2 7 8"),
    ],
    "VADD": [("VADD vectors VALUES 2 1 0 east", "VEMB vectors east")],
    "SEXPIREAT": [
        (f"SEXPIREAT set {LATER} MEMBERS 1 a", "SEXPIRETIME set MEMBERS 2 a b"),
        (f"SEXPIREAT set:large {LATER} MEMBERS 1 m7", "SEXPIRETIME set:large MEMBERS 2 m7 m8"),
    ],
    "ARSET": [("ARSET array 1000 a b", "ARGET array 1001")],
    "HIMPORT": [
        ("HIMPORT PREPARE fields a b", "PING"),
        ("HIMPORT SET hash:template fields 1 2", "HGETALL hash:template"),
    ],
    "BITRANGEINTARRAY": [
        ("CONFIG SET bitmap-default-roaring yes", "PING"),
        ("SETBIT bits:roaring 1000000 1", "BITPOS bits:roaring 1"),
        ("BITOP OR bits:union bits bits:roaring", "BITCOUNT bits:union"),
        ("CONFIG SET bitmap-default-roaring no", "TYPE bits:roaring"),
    ],
    "BLESS": [("BLESS SET text NO-EVICT", "BLESS GET text")],
    "PHSET": [("PHSET paths a/b FIELDS 1 c 1", "PHGETALL paths a/b")],
}
"""Write and read pairs for optional types, keyed by the command that the server must support."""
LIBRARY = "#!lua name=kept\nredis.register_function('answer', function() return 42 end)"


def write_each_type(client: redis.Redis) -> list[str]:
    """Write a value of each supported type, and return the commands that read them back."""
    known = {name.upper() for name in client.execute_command("COMMAND", "LIST")}
    cases = COMMON + [case for name in BY_COMMAND if name in known for case in BY_COMMAND[name]]
    for write, _ in cases:
        client.execute_command(*write.split())
    client.function_load(LIBRARY)
    return [*(read for _, read in cases), "FCALL answer 0", "DBSIZE"]
