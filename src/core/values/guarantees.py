# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Redis settings that can break docs/explanation/guarantees.md, and when they do."""

import re

from core.values.base import Value


class Guarded(Value):
    """A Redis setting that can cause data loss unless it keeps its default value."""

    default: str
    harm: str
    persistence: tuple[str, ...] = ("durable", "fast", "none")
    """The persistence modes in which a non-default value is unsafe."""
    harmless: tuple[str, ...] = ()
    """Values that are as safe as the default."""
    safe_versions: str = ""
    """A regex of the servers, as in ``RedisView.version``, on which every value is safe."""
    durable_versions: str = ""
    """Further servers on which it is safe with ``persistence=durable``."""


_GUARDED = {
    # Up to Redis 7.4 and Valkey 7.2, the threads send replies only after the AOF is written. The
    # previews of version 8 are numbered 7.9. Some later servers wait with ``appendfsync always``;
    # Redis 8.8 does not.
    "io-threads": Guarded(
        "1",
        "it may lose writes",
        ("durable",),
        safe_versions=r"(7\.[024]|valkey 7\.2)\.\d+",
        durable_versions=r"(8\.0|valkey (8\.1|9\.[12]))\.\d+",
    ),
    "no-appendfsync-on-rewrite": Guarded(
        "no", "it suspends the fsync of persistence=durable", ("durable",)
    ),
    "aof-load-corrupt-tail-max-size": Guarded(
        "0", "Redis would drop acknowledged writes from a corrupt file", ("durable", "fast")
    ),
    "replica-ignore-disk-write-errors": Guarded(
        "no", "a replica could be promoted without its data on disk", ("durable", "fast")
    ),
    "replica-ignore-maxmemory": Guarded("yes", "replicas would evict keys that the primary has"),
    "repl-disable-tcp-nodelay": Guarded("no", "it delays replication, so failovers lose more"),
    # Valkey 9.2's lz4 compresses the header too, which has the format and the offset.
    "rdbcompression": Guarded(
        "yes", "the charm reads snapshots only with yes or no", harmless=("no", "lzf")
    ),
    # A standby and a point-in-time restore replicate from the pod agent. Redis' default is 0.
    "repl-compression": Guarded(
        "no", "standbys and restores need an uncompressed stream", harmless=("0",)
    ),
    # A forkless full sync has its offset at the end, and the pod agent cannot end it as a fork.
    "forkless-policy": Guarded("require-fork", "the charm supervises only snapshots that fork"),
    "maxclients-reserved": Guarded("0", "it takes the connections that failovers need"),
}

UNKNOWN_VERSION = ""
"""Stands for a server whose version is not known. No guarded setting is safe on it."""


def canonical_name(name: str) -> str:
    """Return a setting's canonical name, resolving old Redis and new Valkey aliases."""
    return name.replace("slave", "replica").replace("primary", "master")


def sends_before_aof_write(io_threads: str, version: str) -> bool:
    """Whether a server may send a write to clients or replicas before it is in the AOF."""
    guarded = _GUARDED["io-threads"]
    return io_threads != guarded.default and not re.fullmatch(guarded.safe_versions, version)


def violated(
    persistence: str, name: str, value: str, version: str = UNKNOWN_VERSION
) -> Guarded | None:
    """Return the rule that forbids a setting's value on a server of this version, if any."""
    guarded = _GUARDED.get(canonical_name(name))
    if guarded is None or value.lower() in (guarded.default, *guarded.harmless):
        return None
    safe = (guarded.safe_versions, guarded.durable_versions)
    if version and any(re.fullmatch(each, version) for each in safe):
        return None
    return guarded if persistence in guarded.persistence else None
