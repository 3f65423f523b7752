# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The command and category names that ACL rules can use."""

from collections.abc import Iterable

from core.values.base import Value

_CATEGORIES = """
    @admin @all @bitmap @blocking @connection @dangerous @fast @geo @hash @hyperloglog @keyspace
    @list @pubsub @read @scripting @set @slow @sortedset @stream @string @transaction @write
"""
_CLIENT_COMMANDS = """
    acl|cat acl|genpass acl|help acl|whoami append asking auth bitcount bitfield bitfield_ro bitop
    bitpos blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin client client|caching
    client|getname client|getredir client|help client|id client|info client|list client|reply
    client|setname client|tracking client|trackinginfo cluster|countkeysinslot
    cluster|getkeysinslot cluster|help cluster|info cluster|keyslot cluster|links cluster|myid
    cluster|nodes cluster|shards cluster|slots command command|count command|docs command|getkeys
    command|getkeysandflags command|help command|info command|list config|help copy dbsize decr
    decrby del discard dump echo eval eval_ro evalsha evalsha_ro exec exists expire expireat
    expiretime fcall fcall_ro flushdb geoadd geodist geohash geopos georadius georadius_ro
    georadiusbymember georadiusbymember_ro geosearch geosearchstore get getbit getdel getex
    getrange getset hdel hello hexists hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset
    hrandfield hscan hset hsetnx hstrlen hvals incr incrby incrbyfloat info keys latency|help lcs
    lindex linsert llen lmove lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim memory
    memory|doctor memory|help memory|malloc-stats memory|purge memory|stats memory|usage mget
    module|help move mset msetnx multi object object|encoding object|freq object|help
    object|idletime object|refcount persist pexpire pexpireat pexpiretime pfadd pfcount pfmerge
    ping psetex psubscribe pttl publish pubsub pubsub|channels pubsub|help pubsub|numpat
    pubsub|numsub pubsub|shardchannels pubsub|shardnumsub punsubscribe quit randomkey readonly
    readwrite rename renamenx reset role rpop rpoplpush rpush rpushx sadd scan scard script
    script|exists script|help script|load sdiff sdiffstore select set setbit setex setnx setrange
    sinter sintercard sinterstore sismember slowlog|help smembers smismember smove sort sort_ro
    spop spublish srandmember srem sscan ssubscribe strlen subscribe substr sunion sunionstore
    sunsubscribe time touch ttl type unlink unsubscribe unwatch wait watch xack xadd xautoclaim
    xclaim xdel xgroup xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy
    xgroup|help xgroup|setid xinfo xinfo|consumers xinfo|groups xinfo|help xinfo|stream xlen
    xpending xrange xread xreadgroup xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore
    zincrby zinter zintercard zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember
    zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank
    zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion
    zunionstore
"""
_MONITORING_COMMANDS = """
    cluster latency latency|doctor latency|graph latency|histogram latency|history latency|latest
    slowlog slowlog|get slowlog|len
"""
_FUNCTION_COMMANDS = "function function|delete function|list function|load"
_ADMIN_COMMANDS = """
    acl acl|deluser acl|dryrun acl|getuser acl|list acl|load acl|log acl|save acl|setuser acl|users
    bgrewriteaof bgsave client|kill client|no-evict client|pause client|unblock client|unpause
    cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports
    cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget
    cluster|meet cluster|replicas cluster|replicate cluster|reset cluster|saveconfig
    cluster|set-config-epoch cluster|setslot cluster|slaves config config|get config|resetstat
    config|rewrite config|set debug failover flushall function|dump function|flush function|help
    function|kill function|restore function|stats lastsave latency|reset migrate module module|list
    module|load module|loadex module|unload monitor pfdebug pfselftest psync replconf replicaof
    restore restore-asking save script|debug script|flush script|kill shutdown slaveof
    slowlog|reset swapdb sync
"""

RESERVED = frozenset(_ADMIN_COMMANDS.split())
"""Administrator-only commands: they affect users, settings, replication or shared state."""
PORTABLE = RESERVED | frozenset(
    f"{_CATEGORIES} {_CLIENT_COMMANDS} {_MONITORING_COMMANDS} {_FUNCTION_COMMANDS}".split()
)
"""The commands and categories that every supported server has."""
ONE_DATABASE = "select|N"
"""Placeholder for rules such as ``select|0``, which Redis has deprecated and may remove."""
BUILT_IN = ("vectorset", "lua")
"""Built-in features that appear in ``MODULE LIST``. Their commands respect ACL key patterns."""


class Module(Value):
    name: str
    version: int
    """The module's version number, as reported by ``MODULE LIST``."""
    commands: frozenset[str]

    @staticmethod
    def of(name: str, version: int, commands: Iterable[str]) -> Module:
        return Module(name, version, frozenset(each.lower() for each in commands))


class Server(Value):
    """The commands, ACL categories and modules of one Redis server.

    The defaults describe the features that every supported server has.
    """

    known: frozenset[str] = PORTABLE
    modules: tuple[Module, ...] = ()

    @staticmethod
    def of(
        commands: Iterable[str], categories: Iterable[str], modules: Iterable[Module]
    ) -> Server:
        """Build an instance from the replies to ``COMMAND LIST`` and ``ACL CAT``."""
        names = (*commands, *(f"@{each}" for each in ("all", *categories)))
        return Server(frozenset({ONE_DATABASE, *(each.lower() for each in names)}), tuple(modules))
