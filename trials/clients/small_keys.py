# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Writes millions of small keys, as fast as Redis and its replicas accept them.

Every batch is the same encoded ``MSET`` with another batch number, so the client does no work per
key. A key takes about 117 bytes of memory, and its value does not compress.
"""

import hashlib
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import redis

from trials.clients import wire

BATCH = 10_000
MAX_KEYS = 10_000 * BATCH
BATCHES_PER_WAIT = 10
REPLY_LIMIT_S = 60
_PLACEHOLDER = "####"


def _pair(batch: str, index: int) -> tuple[str, str]:
    return f"key:{batch}{index:04}", hashlib.sha256(b"%d" % index).hexdigest()[:36] + batch


def pair(number: int) -> tuple[str, str]:
    """Return the key and the value with this number, counted from 0."""
    return _pair(f"{number // BATCH:04}", number % BATCH)


def sample(keys: int, count: int = 500) -> dict[str, str]:
    """Return evenly spaced keys with their values, including the first and the last."""
    return dict(pair(n * (keys - 1) // (count - 1)) for n in range(count))


def fill(connection: redis.Connection, keys: int, replicas: int) -> None:
    """Write ``keys`` keys, a multiple of ``BATCH``.

    Raises:
        redis.RedisError: a write was refused, or did not reach all replicas.
    """
    words = [word for index in range(BATCH) for word in _pair(_PLACEHOLDER, index)]
    template = b"".join(connection.pack_command("MSET", *words))
    batches = keys // BATCH
    for batch in range(batches):
        connection.send_packed_command([template.replace(_PLACEHOLDER.encode(), b"%04d" % batch)])
        connection.read_response()
        # A replica that overruns its buffer would need a full sync.
        if (batches - 1 - batch) % BATCHES_PER_WAIT == 0:
            connection.send_command("WAIT", replicas, REPLY_LIMIT_S * 1000 // 2)
            if (count := connection.read_response()) != replicas:
                raise redis.RedisError(f"{count} of {replicas} replicas have batch {batch}")


def write(
    spawn: Callable[..., subprocess.Popen], access: wire.Access, keys: int, replicas: int
) -> None:
    """Run ``fill`` on the primary from a subprocess, without TLS, or raise ``RuntimeError``."""
    process = spawn(
        [sys.executable, "-m", "trials.clients.small_keys"],
        stdin=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    )
    _, errors = process.communicate(access.to_json(keys=keys, replicas=replicas) + "\n")
    if process.returncode:
        reason = errors.strip().rpartition("\n")[2]
        raise RuntimeError(f"The keys were not written: {reason}")


def main() -> None:
    settings = wire.read_settings()
    access = wire.Access.from_mapping(settings)
    connection = redis.Connection(
        host=wire.Sentinels(access).primary_host(),
        username=access.redis_user,
        password=access.redis_password,
        socket_timeout=REPLY_LIMIT_S,
        protocol=2,
    )
    fill(connection, settings["keys"], settings["replicas"])


if __name__ == "__main__":
    main()
