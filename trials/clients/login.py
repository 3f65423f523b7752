# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that logs in repeatedly, on a new connection each time, and records the results.

It cycles through all Redis and Sentinel nodes. Further JSON lines on stdin update its passwords,
which simulates a client that tracks a Juju secret.
"""

import itertools
import json
import sys
import threading
import time
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from redis.exceptions import RedisError

from trials.clients import wire
from trials.clients.checker import RecordLog


@dataclass(frozen=True)
class Login:
    """One login attempt.

    Attributes:
        end_s: monotonic time of the result.
        node: host and port.
        error: the exception's class and message; ``None`` on success.
    """

    end_s: float
    node: str
    error: str | None = None


class LoginLog(RecordLog[Login]):
    """Reads the login client's log."""

    def __init__(self, path: Path):
        super().__init__(path, Login)


def log_in(access: wire.Access, host: str, port: int) -> Login:
    access = replace(access, timeout_s=wire.CHECK_TIMEOUT_S)
    password = access.redis_password if port == wire.REDIS_PORT else access.sentinel_password
    error = None
    try:
        with wire.connect(host, port, password, access) as client:
            client.ping()
    except (RedisError, OSError) as e:
        error = f"{type(e).__name__}: {e}"
    return Login(time.monotonic(), f"{host}:{port}", error)


def main() -> None:
    """Log in until standard input is closed; see `trials.clients.process.ClientProcess`."""
    settings = wire.read_settings()
    known: list[dict[str, Any]] = [settings]
    ended = threading.Event()

    def read_updates() -> None:
        for line in sys.stdin:
            known[:] = [{**settings, **json.loads(line)}]
        ended.set()

    threading.Thread(target=read_updates, daemon=True).start()
    nodes = itertools.cycle(
        [(h, p) for h in settings["hosts"] for p in (wire.REDIS_PORT, wire.SENTINEL_PORT)]
    )
    with open(settings["log"], "a", encoding="utf-8") as log:
        while not ended.wait(settings["period_s"]):
            login = log_in(wire.Access.from_mapping(known[0]), *next(nodes))
            print(json.dumps(asdict(login)), file=log, flush=True)


if __name__ == "__main__":
    main()
