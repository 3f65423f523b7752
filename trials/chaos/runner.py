# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The fault runner: inject a round under writers, wait for recovery, and check the history."""

import json
import shutil
import time
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, nullcontext
from dataclasses import asdict
from functools import partial
from pathlib import Path

from trials.chaos import events, guarantees
from trials.chaos.injector import Injector
from trials.chaos.results import Trial
from trials.chaos.rounds import Event, Round
from trials.clients import checker
from trials.clients.writer import Write
from trials.cluster import TRIAL_ERRORS, Cluster
from trials.writers import BY_SENTINEL, Writers


class Profile(ABC):
    """Runs rounds on one deployment. A subclass supplies the clients, and defines recovery.

    Attributes:
        keeps_writing: the writers outlive a round, and may be refused when a fault begins.
        excused: by key, the writes that earlier rounds have lost or discarded.
    """

    writers: Writers
    keeps_writing = True

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.excused: dict[str, set[int]] = defaultdict(set)

    def run(self, plan: Round, folder: Path) -> Trial:
        """Run one round on a healthy cluster, and return its results.

        Args:
            folder: receives records and logs. Its name prefixes the keys of the round's own
                clients, so it must be unique per cluster.
        """
        folder.mkdir(parents=True)
        trial = Trial(plan.name, plan.number, plan.units)
        injector = Injector(self.cluster, plan.number, folder, not self.keeps_writing)
        try:
            with self.observing(injector, folder):
                self._disturb(plan, injector)
                self.until_recovered(plan, injector, trial)
            self.check(plan, injector, trial)
        except TRIAL_ERRORS as e:
            injector.failures.append(str(e))
        trial.wrong, trial.story = injector.failures, injector.events
        self.conclude(injector, trial)
        if self.should_keep(trial):
            trial.kept = str(folder)
            injector.logs.keep(folder)
            (folder / "trial.json").write_text(json.dumps(asdict(trial), indent=1) + "\n")
        else:
            shutil.rmtree(folder)
        return trial

    def _disturb(self, plan: Round, injector: Injector) -> None:
        """Run the round's act and its events, each in a thread, until all have ended."""

        def later(at_s: float, act: Callable[[Injector], None]) -> None:
            time.sleep(at_s)
            try:
                act(injector)
            except TRIAL_ERRORS as e:
                injector.failures.append(str(e))

        injector.start_s = injector.end_s = time.monotonic()
        with ThreadPoolExecutor(len(plan.events) + 1) as pool:
            futures = [pool.submit(later, e.at_s, partial(self.inject, e)) for e in plan.events]
            if plan.act:
                later(0.0, plan.act)
        for future in futures:
            future.result()

    def observing(self, injector: Injector, folder: Path) -> AbstractContextManager[None]:
        """Run the round's own clients during the block, which ends after the recovery."""
        return nullcontext()

    def inject(self, event: Event, injector: Injector) -> None:
        """Inject one event, and return when it has ended."""
        events.attempt(injector, event, events.target_unit(injector, event))

    @abstractmethod
    def until_recovered(self, plan: Round, injector: Injector, trial: Trial) -> None:
        """Wait for the application to recover, and fail the trial if it does not."""

    def excuse(
        self, injector: Injector, key: str, writes: Sequence[Write], stored: Sequence[int]
    ) -> None:
        """Add the writes that the round has discarded on purpose to ``excused``."""
        return

    def check(self, plan: Round, injector: Injector, trial: Trial) -> None:
        """Check the writers' records against the data, and measure their gaps and losses."""
        began_s, now_s, allowed = injector.start_s, time.monotonic(), plan.allowed
        written, keys = self.writers.written(), self.writers.keys
        inside = {
            each.process.key: checker.WriteLog(each.process.log).read()
            for each in injector.partitions
        }
        stored = dict(self.writers.stored(self.cluster.access, list(inside)))
        for key, writes in ({keys[c]: written[c] for c in written} | inside).items():
            if self.keeps_writing:
                # The client has gone on writing since its records were read.
                last = writes[-1].number if writes else -1
                stored[key] = [number for number in stored[key] if number <= last]
            if count := len(checker.never_written(writes, stored[key])):
                injector.failures.append(
                    f"{key}: {count} values are duplicates or were never sent"
                )
        lost: dict[str, set[int]] = defaultdict(set)
        gaps_s: dict[str, float] = {}
        for client, writes in written.items():
            key = keys[client]
            writes = guarantees.promised(allowed, writes, began_s)
            self.excuse(injector, key, writes, stored[key])
            lost[client] = set(checker.lost(writes, stored[key])) - self.excused[key]
            self.excused[key] |= lost[client]
            broken = guarantees.forbidden_losses(
                allowed, writes, lost[client], began_s, injector.has_isolated_primary
            )
            injector.failures += [f"{client}: {text}" for text in broken]
            until_s = now_s if self.keeps_writing else writes[-1].end_s
            gaps_s[client] = guarantees.longest_outage_s(writes, began_s, until_s)
        trial.gap_s, trial.gap_hold_s = gaps_s["follow"], gaps_s["hold"]
        trial.gap_name_s, trial.gap_keep_s = gaps_s.get("name"), gaps_s.get("keep")
        trial.lost, trial.lost_hold = len(lost["follow"]), len(lost["hold"])
        trial.lost_name, trial.lost_keep = len(lost["name"]), len(lost["keep"])
        trial.lost_inside = sum(len(checker.lost(inside[key], stored[key])) for key in inside)
        trial.unreplicated = sum(
            len(checker.unreplicated(written[client], lost[client])) for client in BY_SENTINEL
        )
        trial.moves = checker.moves(written["follow"])
        if not allowed.split_brain:
            # Service clients do not know which host replied, so this check omits them.
            by_host = {client: written[client] for client in BY_SENTINEL} | inside
            guarantees.check_split_brain(injector, trial, by_host)

    def conclude(self, injector: Injector, trial: Trial) -> None:
        """Make the checks that apply even if the round was cut short."""
        if self.keeps_writing:
            trial.wrong += self.writers.ended()

    def should_keep(self, trial: Trial) -> bool:
        """Whether to keep a trial's records and logs."""
        return bool(trial.wrong)
