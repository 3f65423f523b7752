# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A version-independent checksum of string keys, for comparing two servers."""

import hashlib
import json
import subprocess
import sys
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import redis

from trials.clients import wire

PAGE = 500


@dataclass(frozen=True)
class Checksum:
    """The number of keys, and a digest of their names and values."""

    keys: int
    digest: str


def of(spawn: Callable[..., subprocess.Popen], access: wire.Access, pattern: str) -> Checksum:
    """Return the checksum of the strings that match a pattern, on the first host of ``access``.

    Raises:
        RuntimeError: the server did not reply.
    """
    process = spawn(
        [sys.executable, "-m", "trials.clients.checksum"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    )
    out, err = process.communicate(access.to_json(pattern=pattern) + "\n", timeout=300)
    if process.returncode:
        raise RuntimeError(f"No checksum of {access.hosts[0]}: {err[-300:]}")
    return Checksum(**json.loads(out))


def main() -> None:
    """Read settings from stdin, and print the checksum as JSON."""
    settings = wire.read_settings()
    access = wire.Access.from_mapping(settings)
    client: Any = redis.Redis(access.hosts[0], password=access.redis_password, socket_timeout=60)
    keys = sorted(set(client.scan_iter(settings["pattern"], count=PAGE)))
    digest = hashlib.sha256()
    for first in range(0, len(keys), PAGE):
        page = keys[first : first + PAGE]
        for key, value in zip(page, client.mget(page), strict=True):
            digest.update(b"%d %d %b%b" % (len(key), len(value), key, value))
    print(json.dumps(asdict(Checksum(len(keys), digest.hexdigest()))))


if __name__ == "__main__":
    main()
