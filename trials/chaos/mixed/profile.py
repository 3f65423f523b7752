# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The profile of ``make soak-mixed``: a command beside the faults, and the checks of features."""

import time
from collections.abc import Sequence
from dataclasses import replace

from trials import writers
from trials.chaos import events
from trials.chaos.injector import Injector
from trials.chaos.mixed import checks, commands, conditions, plans, shortages
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.results import Trial
from trials.chaos.rounds import Event, Round
from trials.chaos.runner import Profile
from trials.clients.writer import Write


class Mixed(Profile):
    """Runs operator commands under faults on a deployment whose writers are running."""

    def __init__(self, deployment: Deployment):
        super().__init__(deployment)
        self.deployment, self.writers = deployment, deployment.writers

    def play(self, operation: plans.Operation, name: str) -> list[str]:
        """Run one round on a healthy application, print its result, and return its failures.

        A fault may keep an action from having its effect. It then runs again, and must succeed.
        """
        print(f"  round {name}: {operation}", flush=True)
        deployment, units = self.deployment, operation.before.units
        conditions.begin(deployment, operation)
        self._operation = operation
        self._backup = commands.back_up(deployment) if operation.command == "restore" else None
        self._password, self._primary = deployment.access.redis_password, deployment.primary()
        self._began, self._result = time.strftime("%X"), "writes not checked"
        self._has_effect = True

        def act(injector: Injector) -> None:
            commands.run(deployment, injector, operation, self._backup)

        plan = Round(f"round {name}", 0, units, units, operation.allowed, operation.faults, act)
        trial = self.run(plan, deployment.folder / f"round-{name}")
        if trial.wrong:
            return trial.wrong
        conditions.end(deployment, operation)
        if self._has_effect:
            return []
        return self.play(replace(operation, faults=(), conditions=()), f"{name}-again")

    def inject(self, event: Event, injector: Injector) -> None:
        if event.verb in (*plans.SHORTAGES, plans.STALE_REPLICAS):
            shortages.inject(self.deployment, injector, self._operation, event)
            return
        unit = events.target_unit(injector, event)
        if event.verb in plans.ISOLATIONS and self.deployment.primary() in (unit, None):
            injector.has_isolated_primary = True
        events.attempt(injector, event, unit)

    def until_recovered(self, plan: Round, injector: Injector, trial: Trial) -> None:
        # These writers may have ended with their pod, which is no failure.
        writers.stop([each.process for each in injector.partitions])
        # A unit that was added again may have the volume that was filled before its removal.
        shortages.free_volumes(self.deployment)
        self.deployment.confirm_for(plan.units)
        checks.until_recovered(self.deployment)
        injector.log("recovered")
        self._log = injector.model.log(injector.logs.lines)

    def excuse(
        self, injector: Injector, key: str, writes: Sequence[Write], stored: Sequence[int]
    ) -> None:
        if backup := self._backup:
            discarded, found = backup.check_restore(writes, stored, injector.start_s, self._log)
            self.excused[key] |= discarded
            injector.failures += [f"{key}: {text}" for text in found]

    def check(self, plan: Round, injector: Injector, trial: Trial) -> None:
        deployment, failures = self.deployment, injector.failures
        with deployment.configured_transport():
            super().check(plan, injector, trial)
            lost = trial.lost + trial.lost_hold + trial.lost_name + trial.lost_keep
            gaps_s = trial.gap_s, trial.gap_hold_s, trial.gap_name_s, trial.gap_keep_s
            outage_s = max(each or 0.0 for each in gaps_s)
            self._result = f"{lost} writes lost, longest outage {outage_s:.0f} s"
            if outage_s > checks.OUTAGE_LIMIT_S:
                failures.append(f"a client could not write for {outage_s:.0f} s")
            failures += checks.differing_replicas(deployment)
            failures += checks.unapplied_options(deployment)
        checks.until_archived(deployment)
        self._has_effect = {
            "rotate": deployment.access.redis_password != self._password,
            "switchover": deployment.primary() != self._primary,
            "restore": bool(self._backup and self._backup.is_reported("was restored", self._log)),
        }.get(self._operation.command, True)

    def conclude(self, injector: Injector, trial: Trial) -> None:
        super().conclude(injector, trial)
        trial.wrong += checks.crashes(self.deployment) + checks.restart_loops(injector.logs)
        if not self._has_effect and not self._operation.faults:
            trial.wrong.append(f"{self._operation.command} has had no effect")
        summary = f"    {time.monotonic() - injector.start_s:.0f} s, {self._result}"
        details = [f"began at {self._began}", *trial.story] if trial.wrong else injector.skipped
        print(summary, *details, sep="\n    ", flush=True)
