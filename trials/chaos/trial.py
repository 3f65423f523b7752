# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The profile of the fault matrix: new clients for each trial, and a timed recovery.

Beside the writers, a reader checks the replicas, and ten clients count error replies.
"""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from lab import LabError
from lab.waiting import WaitTimeout, wait_until, wait_until_clear
from trials.chaos.injector import CLIENT_LIMIT_S, Injector, wait_for_writes
from trials.chaos.results import Trial
from trials.chaos.rounds import Allowed, Round
from trials.chaos.runner import Profile
from trials.clients import history, replies
from trials.clients.checker import RecordLog
from trials.clients.reader import Read, ReaderProcess
from trials.cluster import IDLE_LIMIT_S, POLL_S, Cluster
from trials.writers import BY_SENTINEL, Writers, service_host, stop

WARM_UP_S = 1.0
"""Duration of undisturbed writes before the fault."""
SHUTDOWN_WAIT_S = 15.0
"""How long a stopping primary waits for a replica; ``PrimaryShutdownWait`` in the pod agent."""
GIVING_UP_S = 5.0
"""How long before its exit a primary without a successor may refuse writes; about 2 s if idle."""


class Measured(Profile):
    """Measures one trial on a healthy cluster.

    Args:
        keep: keep the records and logs even if the trial passes.
        one_name: also run the clients of the primary Service.
    """

    keeps_writing = False

    def __init__(self, cluster: Cluster, keep: bool = False, one_name: bool = True):
        super().__init__(cluster)
        self._keep, self._one_name = keep, one_name

    @contextmanager
    def observing(self, injector: Injector, folder: Path) -> Iterator[None]:
        model, access = self.cluster.model, self.cluster.access
        self.writers = Writers(model, access, folder, f"{folder.name}-", one_name=self._one_name)
        keys = [self.writers.keys[client] for client in BY_SENTINEL]
        reader = ReaderProcess(model.spawn, access, keys=keys, log=folder / "reader")
        self._reads = RecordLog(folder / "reader", Read)
        service = service_host(access) if self._one_name else ""
        self._replies = replies.RepliesProcess(model.spawn, access, service, folder / "replies")
        try:
            self._warm_up()
            with _watching_units(injector):
                yield
        finally:
            injector.failures += self.writers.stop() + stop([reader, self._replies])
            for partition in injector.partitions:
                partition.process.stop()

    def _warm_up(self) -> None:
        for client, log in self.writers.logs.items():
            wait_for_writes(log, f"the writer {client}")
        if len(self.cluster.alive()) > 1:
            wait_until(
                lambda: any(r.error is None for r in self._reads.read()),
                "the reader",
                CLIENT_LIMIT_S,
                interval_s=POLL_S,
            )
        wait_until(
            self._replies.are_served, "the retry clients", CLIENT_LIMIT_S, interval_s=POLL_S
        )
        time.sleep(WARM_UP_S)

    def until_recovered(self, plan: Round, injector: Injector, trial: Trial) -> None:
        active_since_s: float | None = None

        def not_active() -> list[str]:
            nonlocal active_since_s
            polled_s = time.monotonic()
            found = self.cluster.not_active(plan.units_after)
            active_since_s = None if found else active_since_s or polled_s
            return found

        def not_writing() -> list[str]:
            not_active()
            return self.writers.silent()

        outcome = self.cluster.until_right(plan.units_after, not_writing)
        trial.waited_for = outcome.missing
        if outcome.since_s is None:
            injector.failures += outcome.missing
            return
        trial.settled_s = max(0.0, outcome.since_s - injector.end_s)
        with suppress(WaitTimeout):
            wait_until_clear(not_active, IDLE_LIMIT_S)
        if active_since_s is not None:
            trial.shown_s = max(0.0, active_since_s - outcome.since_s)
        injector.failures += self.cluster.until_idle()

    def check(self, plan: Round, injector: Injector, trial: Trial) -> None:
        super().check(plan, injector, trial)
        reads, written = self._reads.read(), self.writers.written()
        writes = {key: written[client] for client, key in self.writers.keys.items()}
        trial.reads = sum(read.error is None for read in reads)
        verdict = history.Verdict(invalid_reads=history.invalid_reads(writes, reads))
        injector.failures += history.problems(verdict)
        seen = self._replies.seen()
        trial.error_replies = replies.count(seen)
        trial.failed_retries = replies.failed_retries(seen)
        trial.retry_s = replies.longest_request_s(seen)
        if not plan.allowed.errors and plan.units > 1:
            exit_s = injector.primary_exit_s
            injector.failures += planned_change_errors(seen, exit_s - GIVING_UP_S)
            if exit_s < injector.start_s + SHUTDOWN_WAIT_S:
                injector.failures.append("the primary did not wait for a replica to take over")

    def should_keep(self, trial: Trial) -> bool:
        return self._keep or super().should_keep(trial)


def planned_change_errors(seen: list[replies.Observation], until_s: float) -> list[str]:
    """Describe the error replies and failed retries before a monotonic time."""
    seen = [each for each in seen if each.at_s < until_s]
    found = replies.count(seen) | {"Failed retry": replies.failed_retries(seen)}
    return [
        f"{kind} in a planned change: {', '.join(f'{n} to {to}' for to, n in by_client.items())}"
        for kind, by_client in found.items()
        if by_client
    ]


@contextmanager
def _watching_units(injector: Injector) -> Iterator[None]:
    """Fail the trial if a unit is in error during the block, however briefly."""
    broken: set[str] = set()
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(POLL_S):
            with suppress(LabError):
                broken.update(injector.cluster.broken())

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        ended.set()
        watcher.join()
        injector.failures += sorted(broken)


def run(
    cluster: Cluster,
    act: Callable[[Injector], None],
    *,
    name: str,
    number: int,
    units_after: int,
    folder: Path,
    may_lose: bool = False,
    planned: bool = False,
) -> Trial:
    """Measure a fault that is not in the matrix; see `faults.Fault` for the arguments."""
    allowed = Allowed(any_loss=may_lose, errors=not planned)
    plan = Round(name, number, len(cluster.alive()), units_after, allowed, act=act)
    return Measured(cluster).run(plan, folder)
