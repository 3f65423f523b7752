# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs one trial: start clients, inject a fault, wait for recovery, and check the history.

The caller supplies the fault; see `faults` and `nemesis`.
"""

import json
import shutil
import statistics
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path

from lab import LabError
from lab.waiting import WaitTimeout, wait_until, wait_until_clear
from trials.chaos.injector import CLIENT_LIMIT_S, Injector, wait_for_writes
from trials.clients import checker, history, replies
from trials.clients.checker import RecordLog, WriteLog
from trials.clients.reader import Read, ReaderProcess
from trials.clients.writer import Write
from trials.cluster import IDLE_LIMIT_S, POLL_S, TRIAL_ERRORS, Cluster
from trials.logs import LogMarks
from trials.writers import BY_SENTINEL, Writers, service_host, stop

WARM_UP_S = 1.0
"""Duration of undisturbed writes before the fault."""
GRACE_S = 1.0
"""How long past ``min-replicas-max-lag`` a partitioned primary may accept writes."""


@dataclass
class Trial:
    """The results of one trial, as saved in results.json. `writers` describes the clients.

    Attributes:
        name: the fault's name.
        number: the run or round number.
        units: the unit count before the fault.
        gap_s: the longest write gap of the ``follow`` client.
        gap_hold_s: the longest write gap of the ``hold`` client.
        gap_name_s: the longest write gap of the ``name`` client, if it ran.
        gap_keep_s: the longest write gap of the ``keep`` client, if it ran.
        error_replies: error counts of the `replies` clients, by error code and client.
        failed_retries: counts of requests that failed twice, by client and cause.
        retry_s: the longest request that succeeded on retry.
        moves: how often the ``follow`` client changed hosts.
        lost: lost acknowledged writes of the ``follow`` client.
        lost_hold: lost acknowledged writes of the ``hold`` client.
        lost_name: lost acknowledged writes of the ``name`` client.
        lost_keep: lost acknowledged writes of the ``keep`` client.
        unreplicated: how many lost writes of ``follow`` and ``hold`` were the last before the
            primary became unreachable; see `checker.unreplicated`.
        lost_inside: lost acknowledged writes of clients in a partitioned primary's pod.
        inside_s: how long a partitioned primary kept acknowledging writes, if there was one.
        two_primaries_s: how long two hosts both acknowledged writes.
        settled_s: time from the end of the fault until healthy; ``None`` on a timeout.
        shown_s: further time until all statuses were active; ``None`` on a timeout.
        waited_for: the last problems seen before recovery.
        reads: the number of successful reads from replicas.
        wrong: a message for each failed check.
        kept: the folder with the logs and the history, if they were saved.
        story: the timed log of injected events.
    """

    name: str
    number: int
    units: int
    gap_s: float = 0.0
    gap_hold_s: float = 0.0
    gap_name_s: float | None = None
    gap_keep_s: float | None = None
    error_replies: dict[str, dict[str, int]] = field(default_factory=dict)
    failed_retries: dict[str, int] = field(default_factory=dict)
    retry_s: float = 0.0
    moves: int = 0
    lost: int = 0
    lost_hold: int = 0
    lost_name: int = 0
    lost_keep: int = 0
    unreplicated: int = 0
    lost_inside: int = 0
    inside_s: float | None = None
    two_primaries_s: float = 0.0
    settled_s: float | None = None
    shown_s: float | None = None
    waited_for: list[str] = field(default_factory=list)
    reads: int = 0
    wrong: list[str] = field(default_factory=list)
    kept: str = ""
    story: list[str] = field(default_factory=list)

    def line(self) -> str:
        """Return a one-line summary."""
        settled = "never" if self.settled_s is None else f"{self.settled_s:.1f} s"
        if self.shown_s is not None:
            settled += f", active {self.shown_s:.1f} s later"
        name, lost = "", f"{self.lost} / {self.lost_hold}"
        if self.gap_name_s is not None and self.gap_keep_s is not None:
            name = f", name {self.gap_name_s:.2f} s, keep {self.gap_keep_s:.2f} s"
            lost += f" / {self.lost_name} / {self.lost_keep}"
        inside = "" if self.inside_s is None else f", cut off {self.inside_s:.1f} s"
        return (
            f"{self.name}, {self.units} units, {self.number}: gap {self.gap_s:.2f} s{name}, "
            f"lost {lost}, two primaries {self.two_primaries_s:.1f} s"
            f"{inside}, settled {settled}, error replies: {error_replies([self])}"
            f", retry {self.retry_s:.2f} s" + ("" if not self.wrong else "  FAILED")
        )


def error_replies(trials: Sequence[Trial]) -> str:
    """Summarise the trials' error replies by code, such as ``12 READONLY``."""
    total = Counter[str]()
    for trial in trials:
        total.update({kind: sum(by.values()) for kind, by in trial.error_replies.items()})
    return ", ".join(f"{number} {kind}" for kind, number in total.most_common()) or "none"


def median_and_worst(values: Sequence[float | None]) -> tuple[float | None, float | None]:
    """Return the median and maximum, treating ``None`` as infinity; ``None`` for no values."""
    if not values:
        return None, None
    numbers = sorted(float("inf") if value is None else value for value in values)
    found = statistics.median(numbers), numbers[-1]
    middle, worst = (None if value == float("inf") else value for value in found)
    return middle, worst


class _Clients:
    """The clients of one trial and their records."""

    def __init__(self, cluster: Cluster, folder: Path, one_name: bool):
        self._cluster = cluster
        self.writers = Writers(
            cluster.model, cluster.access, folder, prefix=f"{folder.name}-", one_name=one_name
        )
        keys = [self.writers.keys[client] for client in BY_SENTINEL]
        self._reader = ReaderProcess(
            cluster.model.spawn, cluster.access, keys=keys, log=folder / "reader"
        )
        self.reads = RecordLog(folder / "reader", Read)
        service = service_host(cluster.access) if one_name else ""
        self.replies = replies.RepliesProcess(
            cluster.model.spawn, cluster.access, service, folder / "replies"
        )

    def warm_up(self) -> None:
        for client, log in self.writers.logs.items():
            wait_for_writes(log, f"the writer {client}")
        if len(self._cluster.alive()) > 1:
            wait_until(
                lambda: any(r.error is None for r in self.reads.read()),
                "the reader",
                CLIENT_LIMIT_S,
                interval_s=POLL_S,
            )
        wait_until(self.replies.are_served, "the retry clients", CLIENT_LIMIT_S, interval_s=POLL_S)
        time.sleep(WARM_UP_S)

    def stop(self) -> list[str]:
        """Stop all clients, and describe those that exited unexpectedly."""
        return [*self.writers.stop(), *stop([self._reader, self.replies])]


def run(
    cluster: Cluster,
    act: Callable[[Injector], None],
    *,
    name: str,
    number: int,
    units_after: int,
    folder: Path,
    may_lose: bool = False,
    silent: bool = False,
    planned: bool = False,
    keep: bool = False,
    one_name: bool = True,
) -> Trial:
    """Run one trial on a healthy cluster, and return its results.

    Args:
        act: injects the fault, and returns when it has ended.
        units_after: the expected final unit count.
        folder: receives records and logs. Its name prefixes the clients' keys, so it must be
            unique per cluster.
        may_lose: lost writes are counted, but do not fail the trial.
        silent: the primary drops off the network, so each client's last acknowledged write may be
            lost; see `checker.unreplicated`.
        planned: an error reply or failed retry fails the trial, unless there is only one unit.
        keep: keep the folder even if the trial passes.
        one_name: also run the clients of the primary Service.
    """
    folder.mkdir(parents=True)
    trial = Trial(name, number, len(cluster.alive()))
    logs = LogMarks.now(cluster.model)
    clients = _Clients(cluster, folder, one_name)
    injector = Injector(cluster, number, folder)
    try:
        try:
            clients.warm_up()
            _inject_and_recover(cluster, clients, injector, trial, act, units_after)
        finally:
            for partition in injector.partitions:
                partition.process.stop()
            trial.wrong += clients.stop()
        _check_history(cluster, clients, injector, trial, may_lose=may_lose, silent=silent)
        _check_replies(trial, clients.replies.seen(), planned=planned)
    except TRIAL_ERRORS as e:
        trial.wrong.append(str(e))
    trial.story = injector.events
    if trial.wrong or keep:
        trial.kept = str(folder)
        logs.keep(folder)
        (folder / "trial.json").write_text(json.dumps(asdict(trial), indent=1) + "\n")
    else:
        shutil.rmtree(folder)
    return trial


def _inject_and_recover(
    cluster: Cluster,
    clients: _Clients,
    injector: Injector,
    trial: Trial,
    act: Callable[[Injector], None],
    units_after: int,
) -> None:
    broken: set[str] = set()
    ended = threading.Event()

    def watch() -> None:
        # Poll during the fault too, because a unit's error state may be brief.
        while not ended.wait(POLL_S):
            with suppress(LabError):
                broken.update(cluster.broken())

    active_since_s: float | None = None

    def not_active() -> list[str]:
        nonlocal active_since_s
        polled_s = time.monotonic()
        found = cluster.not_active(units_after)
        active_since_s = None if found else active_since_s or polled_s
        return found

    def not_writing() -> list[str]:
        not_active()
        return clients.writers.silent()

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    injector.start_s = injector.end_s = time.monotonic()
    try:
        act(injector)
        outcome = cluster.until_right(units_after, not_writing)
        trial.waited_for = outcome.missing
        if outcome.since_s is None:
            trial.wrong += outcome.missing
        else:
            trial.settled_s = max(0.0, outcome.since_s - injector.end_s)
            with suppress(WaitTimeout):
                wait_until_clear(not_active, IDLE_LIMIT_S)
            if active_since_s is not None:
                trial.shown_s = max(0.0, active_since_s - outcome.since_s)
            trial.wrong += cluster.until_idle()
    finally:
        ended.set()
        watcher.join()
        trial.wrong += [*injector.failures, *sorted(broken)]


def _check_replies(trial: Trial, seen: Sequence[replies.Observation], *, planned: bool) -> None:
    trial.error_replies = replies.count(seen)
    trial.failed_retries = replies.failed_retries(seen)
    trial.retry_s = replies.longest_retry_s(seen)
    if not planned or trial.units == 1:
        return
    for kind, by_client in (trial.error_replies | {"Failed retry": trial.failed_retries}).items():
        if by_client:
            clients_text = ", ".join(f"{n} to {client}" for client, n in by_client.items())
            trial.wrong.append(f"{kind} in a planned change: {clients_text}")


def _check_history(
    cluster: Cluster,
    clients: _Clients,
    injector: Injector,
    trial: Trial,
    *,
    may_lose: bool,
    silent: bool,
) -> history.Verdict:
    keys = clients.writers.keys
    written = clients.writers.written()
    # Service clients do not know which host replied, so the split-brain check omits them.
    writes = {keys[client]: written[client] for client in BY_SENTINEL}
    inside = {
        client.process.key: WriteLog(client.process.log).read() for client in injector.partitions
    }

    def check_losses(key: str, records: Sequence[Write], lost: Sequence[int]) -> int:
        """Fail the trial for unexpected losses; return how many replication lag explains."""
        unreplicated = len(checker.unreplicated(records, lost))
        count = len(lost) - (unreplicated if silent else 0)
        if count and not may_lose:
            trial.wrong.append(f"{count} acknowledged writes lost ({key})")
        return unreplicated

    stored = clients.writers.stored(cluster.access, list(inside))

    def check_service_client(client: str) -> tuple[float, int]:
        """Return a Service client's longest write gap and its number of lost writes."""
        records = written[client]
        lost = checker.lost(records, stored[keys[client]])
        check_losses(keys[client], records, lost)
        end_s = max((write.end_s for write in records), default=0.0)
        return checker.longest_gap_s(records, injector.start_s, end_s), len(lost)

    reads = clients.reads.read()
    verdict = history.check(history.History({**writes, **inside}, reads, stored))
    follow, hold = (keys[client] for client in BY_SENTINEL)
    ends_s = [w.end_s for w in writes[follow]]
    trial.gap_s, trial.gap_hold_s = (
        checker.longest_gap_s(writes[key], injector.start_s, max(ends_s, default=0.0))
        for key in (follow, hold)
    )
    trial.moves = checker.moves(writes[follow])
    if "name" in written:
        trial.gap_name_s, trial.lost_name = check_service_client("name")
        trial.gap_keep_s, trial.lost_keep = check_service_client("keep")
    trial.lost, trial.lost_hold = len(verdict.lost[follow]), len(verdict.lost[hold])
    trial.lost_inside = sum(len(verdict.lost[key]) for key in inside)
    trial.two_primaries_s = verdict.two_primaries_s
    trial.reads = sum(read.error is None for read in reads)
    trial.wrong += history.problems(verdict)
    trial.unreplicated = sum(
        check_losses(key, writes[key], verdict.lost[key]) for key in (follow, hold)
    )
    allowed_s = cluster.max_lag_s() + GRACE_S
    if trial.two_primaries_s > allowed_s:
        pairs = sorted({" and ".join(o.hosts) for o in verdict.overlaps})
        trial.wrong.append(
            f"two primaries acknowledged for {trial.two_primaries_s:.1f} s: {'; '.join(pairs)}"
        )
    for partition in injector.partitions:
        length_s = history.acknowledged_after_s(
            inside[partition.process.key], partition.host, partition.cut_s, partition.healed_s
        )
        trial.inside_s = max(length_s, trial.inside_s or 0.0)
        # With fewer than three units, an isolated primary may keep accepting writes:
        # min-replicas-to-write is 0, and no failover can replace it.
        if partition.units >= 3 and length_s > allowed_s:
            trial.wrong.append(
                f"partitioned {partition.host} acknowledged writes for {length_s:.1f} s"
            )
    return verdict
