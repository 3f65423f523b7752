# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks the writers' records against the data in Redis.

An acknowledged write that is missing is lost. An unacknowledged write may be present or not.
"""

import itertools
import json
import subprocess
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from trials.clients import wire
from trials.clients.writer import Write

CHUNK = 10_000

_RESTORE_PAUSE_S = 0.1
"""Minimum time for which a restore pauses writes."""


@dataclass(frozen=True)
class Gap:
    """An interval without an acknowledged write, in monotonic time."""

    start_s: float
    end_s: float

    @property
    def length_s(self) -> float:
        return self.end_s - self.start_s


class RecordLog[T]:
    """Incrementally reads a client's log of JSON lines.

    Args:
        make: builds a record from the fields of one line.
    """

    def __init__(self, path: Path, make: Callable[..., T]):
        self._path = path
        self._make = make
        self._records: list[T] = []
        self._offset = 0

    def read(self) -> list[T]:
        """Return all records so far, oldest first."""
        with self._path.open("rb") as file:
            file.seek(self._offset)
            data = file.read()
        # The last line may be half written.
        whole = data[: data.rfind(b"\n") + 1]
        self._offset += len(whole)
        self._records.extend(self._make(**json.loads(line)) for line in whole.splitlines())
        return self._records


class WriteLog(RecordLog[Write]):
    """Reads a writer's log."""

    def __init__(self, path: Path):
        super().__init__(path, Write)


def acknowledged(writes: Iterable[Write]) -> list[Write]:
    """Return the writes that Redis acknowledged."""
    return [write for write in writes if write.error is None]


def lost(writes: Iterable[Write], stored: Iterable[int]) -> list[int]:
    """Return the sequence numbers of acknowledged writes that are missing from Redis, sorted."""
    present = set(stored)
    return sorted(write.number for write in acknowledged(writes) if write.number not in present)


def unreplicated(writes: Iterable[Write], lost: Iterable[int]) -> list[int]:
    """Return the sequence numbers of the writes lost only because replication is asynchronous.

    Redis replies before it replicates. When a primary abruptly drops off the network, each
    client's last acknowledged write, but no earlier one, may not have reached a replica. In the
    records, that write is followed by an unanswered attempt on the same host.

    Args:
        writes: the records of one sequential writer.
        lost: the result of `lost` for that writer.
    """
    gone = set(lost)
    network_errors = ("TimeoutError", "ConnectionError", "OSError")
    return [
        write.number
        for write, following in itertools.pairwise(writes)
        if write.number in gone
        and following.host == write.host
        and following.error is not None
        and following.error.partition(":")[0] in network_errors
    ]


def newer_than(writes: Iterable[Write], stored: Iterable[int], backup_s: float) -> set[int]:
    """Return the sequence numbers of the writes that restoring a backup is expected to discard.

    Args:
        writes: the records of one writer, until after the restore.
        stored: the numbers in Redis after the restore.
        backup_s: when the backup was requested.

    Returns:
        The first consecutive missing writes after the backup, up to the last pause among them.
        That pause is when the primary loaded the backup, so any write missing after it is a real
        loss.
    """
    present = set(stored)
    since = [write for write in acknowledged(writes) if write.end_s >= backup_s]
    since = list(itertools.dropwhile(lambda write: write.number in present, since))
    run = len(list(itertools.takewhile(lambda write: write.number not in present, since)))
    while 0 < run < len(since) and since[run].end_s - since[run - 1].end_s < _RESTORE_PAUSE_S:
        run -= 1
    return {write.number for write in since[:run]}


def never_written(writes: Iterable[Write], stored: Iterable[int]) -> list[int]:
    """Return the sequence numbers in Redis that were never sent or appear twice, sorted."""
    tried = {write.number for write in writes}
    seen: set[int] = set()
    unexpected = []
    for number in stored:
        if number not in tried or number in seen:
            unexpected.append(number)
        seen.add(number)
    return sorted(unexpected)


def gaps(
    writes: Iterable[Write], since_s: float, until_s: float, at_least_s: float = 0.0
) -> list[Gap]:
    """Return one writer's outages of ``at_least_s`` or more, clipped to the given interval."""
    ends = [w.end_s for w in acknowledged(writes) if since_s <= w.end_s <= until_s]
    edges = [since_s, *sorted(ends), until_s]
    found = [Gap(a, b) for a, b in zip(edges, edges[1:], strict=False)]
    return [gap for gap in found if gap.length_s >= at_least_s]


def moves(writes: Iterable[Write]) -> int:
    """Return how often a writer's acknowledged writes switched from one host to another."""
    return sum(a.host != b.host for a, b in itertools.pairwise(acknowledged(writes)))


def longest_gap_s(writes: Iterable[Write], since_s: float, until_s: float) -> float:
    """Return the longest time without an acknowledged write in the given interval."""
    return max((gap.length_s for gap in gaps(writes, since_s, until_s)), default=0.0)


def per_second(
    writes: Sequence[Write], since_s: float, until_s: float, bucket_s: float
) -> list[tuple[float, float]]:
    """Return (bucket midpoint relative to ``since_s``, acknowledged writes per second) pairs."""
    count = max(1, round((until_s - since_s) / bucket_s))
    totals = [0] * count
    for write in acknowledged(writes):
        index = int((write.end_s - since_s) / bucket_s)
        if 0 <= index < count:
            totals[index] += 1
    return [((i + 0.5) * bucket_s, total / bucket_s) for i, total in enumerate(totals)]


def stored_numbers(
    spawn: Callable[..., subprocess.Popen], access: wire.Access, keys: Iterable[str]
) -> dict[str, list[int]]:
    """Read the writers' lists from the primary, by key.

    Args:
        spawn: starts a process on the model's network.

    Raises:
        RuntimeError: the primary is unknown or unreachable.
    """
    process = spawn(
        [sys.executable, "-m", "trials.clients.checker"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    )
    out, err = process.communicate(access.to_json(keys=list(keys)) + "\n", timeout=300)
    if process.returncode:
        reason = err.strip().splitlines()[-1:] or ["no reason given"]
        raise RuntimeError(f"Reading back failed: {reason[0]}")
    return json.loads(out)


def read_numbers(access: wire.Access, keys: Iterable[str]) -> dict[str, list[int]]:
    """Read the writers' lists from the primary, in a process that can reach it."""
    access = replace(access, timeout_s=wire.CHECK_TIMEOUT_S)
    host = wire.Sentinels(access).primary_host()
    found: dict[str, list[int]] = {}
    with wire.connect(host, wire.REDIS_PORT, access.redis_password, access) as client:
        for key in keys:
            numbers = found[key] = []
            # Read in chunks: one large reply would block Redis and delay Sentinel's PING.
            while True:
                chunk: Any = client.lrange(key, len(numbers), len(numbers) + CHUNK - 1)
                if not chunk:
                    break
                numbers.extend(int(number) for number in chunk)
    return found


def main() -> None:
    """Read settings from stdin, and print the writers' lists on the primary as JSON."""
    settings = wire.read_settings()
    print(json.dumps(read_numbers(wire.Access.from_mapping(settings), settings["keys"])))


if __name__ == "__main__":
    main()
