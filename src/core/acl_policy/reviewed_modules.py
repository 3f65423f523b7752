# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Lists which commands of well-known Redis modules respect ACL key patterns.

Redis checks ACLs only for the keys that a command declares. A command is listed in ``own_keys`` if
its source code declares every key that it uses, or does its own ACL checks. To add a module, see
docs/contribute/extend.md.
"""

from collections.abc import Mapping

from core.acl_policy.commands import Module
from core.values.base import Value

_ANY = range(2**31)
_REDIS_8 = range(80000, 2**31)
_REDISEARCH_2 = range(20000, 30000)
_VALKEY_SEARCH_1_0 = range(10000, 20000)
_VALKEY_SEARCH_1_1 = range(0x010100, 0x011000)
"""Since 1.1, valkey-search encodes each version component in one byte."""


class Review(Value):
    names: tuple[str, ...]
    versions: tuple[range, ...] = (_ANY,)
    own_keys: str = ""
    """Commands that are safe for any user."""
    reads_others: str = ""
    """Commands that may read any key, but write only the keys that they declare to Redis."""
    beyond_limits: Mapping[str, str] = {}
    """Commands in ``@admin`` or ``@dangerous`` that only affect data, so clients may use them.
    Maps each command to its ACL categories."""


_REVIEWS = (
    # RedisJSON and valkey-json.
    Review(
        ("ReJSON", "json"),
        own_keys="""
            json.arrappend json.arrindex json.arrinsert json.arrlen json.arrpop json.arrtrim
            json.clear json.del json.forget json.get json.merge json.mset json.numincrby
            json.nummultby json.numpowby json.objkeys json.objlen json.resp json.set
            json.strappend json.strlen json.toggle json.type
        """,
    ),
    # In RedisJSON, only the first key of JSON.MGET is checked against the ACL.
    Review(("ReJSON",), own_keys="json.debug", reads_others="json.mget"),
    Review(
        ("json",),
        own_keys="""
            json.mget json.debug json.debug|depth json.debug|fields json.debug|help
            json.debug|memory
        """,
    ),
    # RedisBloom and valkey-bloom. In some versions, the source keys of the MERGE commands are not
    # checked against the ACL.
    Review(
        ("bf",),
        own_keys="""
            bf.add bf.card bf.debug bf.exists bf.info bf.insert bf.loadchunk bf.madd bf.mexists
            bf.reserve bf.scandump cf.add cf.addnx cf.compact cf.count cf.debug cf.del cf.exists
            cf.info cf.insert cf.insertnx cf.loadchunk cf.mexists cf.reserve cf.scandump cms.incrby
            cms.info cms.initbydim cms.initbyprob cms.query tdigest.add tdigest.byrank
            tdigest.byrevrank tdigest.cdf tdigest.create tdigest.info tdigest.max tdigest.min
            tdigest.quantile tdigest.rank tdigest.reset tdigest.revrank tdigest.trimmed_mean
            topk.add topk.count topk.incrby topk.info topk.list topk.query topk.reserve
        """,
        reads_others="cms.merge tdigest.merge",
    ),
    # RedisTimeSeries. Before version 8, label queries and compaction rules ignore ACL key
    # patterns.
    Review(
        ("timeseries",),
        own_keys="""
            ts.add ts.alter ts.create ts.decrby ts.del ts.get ts.incrby ts.info ts.madd ts.range
            ts.read ts.revrange
        """,
        reads_others="""
            ts.mget ts.mrange ts.mrevrange ts.nrange ts.nrevrange ts.queryindex ts.querylabels
        """,
    ),
    Review(
        ("timeseries",),
        (_REDIS_8,),
        own_keys="ts.createrule ts.deleterule ts.mget ts.mrange ts.mrevrange",
    ),
    # RediSearch (named ft in version 1) and valkey-search. An index can include any key, so a
    # query may read keys that the user cannot access.
    Review(
        ("search", "ft"),
        own_keys="ft.sugadd ft.sugdel ft.sugget ft.suglen",  # codespell:ignore sugget
        reads_others="""
            ft._list ft.aggregate ft.aliaslist ft.cursor ft.cursor|del ft.cursor|read ft.dictdump
            ft.explain ft.explaincli ft.get ft.hybrid ft.info ft.mget ft.profile ft.search
            ft.spellcheck ft.syndump ft.tagvals
        """,
    ),
    # RediSearch 8 allows a query only if the user may access the index's key prefixes. Creating an
    # index, dropping an index and FT.CURSOR have no such check, so they are not listed.
    Review(
        ("search",),
        (_REDIS_8,),
        own_keys="""
            ft.aggregate ft.explain ft.explaincli ft.hybrid ft.info ft.profile ft.search
            ft.spellcheck ft.syndump
        """,
    ),
    Review(
        ("search",),
        (_REDISEARCH_2, _REDIS_8),
        beyond_limits={
            "ft._list": "@search @admin @slow",
            "ft.tagvals": "@search @read @slow @dangerous",
            **dict.fromkeys(
                ("ft.dropindex", "ft._dropindexifx", "ft.drop", "ft._dropifx"),
                "@search @write @slow @dangerous",
            ),
        },
    ),
    # Since 1.1, valkey-search requires access to all key prefixes of an index. Version 1.0 is
    # unsafe, because access to a single prefix is enough.
    Review(
        ("search",),
        (_VALKEY_SEARCH_1_1,),
        own_keys="ft.aggregate ft.create ft.dropindex ft.info ft.search",
    ),
    Review(
        ("search",),
        (_VALKEY_SEARCH_1_0, _VALKEY_SEARCH_1_1),
        beyond_limits={"ft._list": "@search @admin @read @slow"},
    ),
)


def reviews_of(module: Module) -> list[Review]:
    """Return the reviews that apply to a module's name and version."""
    return [
        review
        for review in _REVIEWS
        if module.name in review.names and any(module.version in each for each in review.versions)
    ]
