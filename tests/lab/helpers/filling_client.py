# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that fills a queue or a store until it is refused, empties or overwrites it.

It prints JSON.
"""

import functools
import json
import os
import sys
import time
from collections.abc import Callable
from typing import Any

import redis

from trials import writers
from trials.clients import wire

VALUE_BYTES = 40_000
PAUSE_S = 0.003
"""Between two writes, for about 10 MB a second."""
REFUSED_S = 3.0
"""How long growth must be refused to count as stopped."""
HANDOVER_S = 20.0


def repeat(request: Callable[[], Any]) -> Any:
    """Repeat a request that a handover or a full volume has refused."""
    deadline_s = time.monotonic() + HANDOVER_S
    while True:
        try:
            return request()
        except (redis.ConnectionError, redis.ResponseError) as e:
            if isinstance(e, redis.OutOfMemoryError) or time.monotonic() > deadline_s:
                raise
            time.sleep(0.05)


def fill(client: redis.Redis, shape: str, random_bytes: int) -> int:
    """Return how many values Redis has acknowledged. Each begins with its number."""
    count, written_s = 0, time.monotonic()
    while time.monotonic() - written_s < REFUSED_S:
        value = (b"%08d" % count + os.urandom(random_bytes)).ljust(VALUE_BYTES)
        command = ("RPUSH", "jobs", value) if shape == "queue" else ("SET", count, value)
        try:
            repeat(functools.partial(client.execute_command, *command))
        except redis.OutOfMemoryError:
            time.sleep(0.05)
        else:
            count, written_s = count + 1, time.monotonic()
            time.sleep(PAUSE_S)
    return count


def empty(client: redis.Redis, shape: str, count: int) -> list[int]:
    """Take the values out one by one, and return the numbers that were missing."""
    if shape == "queue":
        values = iter(lambda: repeat(lambda: client.lpop("jobs")), None)
    else:
        values = (repeat(functools.partial(client.getdel, str(n))) for n in range(count))
    return sorted(set(range(count)) - {int(value[:8]) for value in values if value})


def overwrite(client: redis.Redis, _: str, count: int) -> int:
    """Write each of ``count`` keys four times, and return how often Redis has refused that."""
    refusals = 0
    for number in range(4 * count):
        value = b"%08d" % (number % count) + os.urandom(VALUE_BYTES - 8)
        while True:
            try:
                repeat(functools.partial(client.set, str(number % count), value))
                break
            except redis.OutOfMemoryError:
                refusals += 1
                time.sleep(0.05)
        time.sleep(PAUSE_S)
    return refusals


def main() -> None:
    step, shape, number = sys.argv[1:]
    access = wire.Access.from_mapping(wire.read_settings())
    client = redis.Redis(
        writers.service_host(access),
        password=access.redis_password,
        retry=wire.Retry(wire.NoBackoff(), 0),
        socket_timeout=HANDOVER_S,
    )
    steps = {"fill": fill, "empty": empty, "overwrite": overwrite}
    print(json.dumps(steps[step](client, shape, int(number))))


if __name__ == "__main__":
    main()
