# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The operator's commands. Each returns after its last Juju command, before recovery."""

import tarfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from lab import LabError, LabTimeout
from lab.waiting import wait_until_clear
from trials import pitr
from trials.chaos.injector import Injector, TrialError
from trials.chaos.mixed import conditions
from trials.chaos.mixed.configurations import Configuration
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.plans import CHANGES, Operation
from trials.clients import checker
from trials.clients.writer import Write
from trials.cluster import APP, ROOT

RESTART_SETTING = "tcp-backlog 600"
"""A line of redis.conf that needs a rolling restart."""
LIMIT_S = 300.0
"""Timeout for an action or a rollback, which may have to wait for a shortage to end."""
CHANGE_LIMIT_S = 200.0
IDLE_S = 5.0
AFTER_BACKUP_S = 3.0
"""How long the clients write between a backup and its restore."""


@dataclass(frozen=True)
class Backup:
    """A backup to restore: the parameters of ``restore``, and its start and end times."""

    params: dict[str, Any]
    began_s: float
    ended_s: float

    @property
    def name(self) -> str:
        (name,) = self.params.values()
        return name

    def is_reported(self, outcome: str, log: Sequence[str]) -> bool:
        """Whether the charm has logged this outcome of the restore."""
        return f"{self.name} {outcome}" in "\n".join(log)

    def check_restore(
        self, writes: Sequence[Write], stored: Sequence[int], began_s: float, log: Sequence[str]
    ) -> tuple[set[int], list[str]]:
        """Compare a client's data with the charm's log of a round that began at ``began_s``.

        Returns:
            The writes that the restore has rightly discarded, and the contradictions.
        """
        accepted = checker.acknowledged(writes)
        later = {each.number for each in accepted if self.ended_s < each.start_s < began_s}
        kept, discarded, found = later.intersection(stored), set[int](), []
        if kept and self.is_reported("was restored", log):
            found.append(f"the restore was reported, but {len(kept)} later writes remain")
        if kept != later and not self.is_reported("was not restored", log):
            discarded = checker.newer_than(writes, stored, self.began_s)
        return discarded, found


def back_up(deployment: Deployment) -> Backup:
    """Take a backup of a healthy application, or choose a point in time if it archives."""
    began_s = time.monotonic()
    if deployment.configuration.continuous_backup:
        timestamp = pitr.moment_at(began_s)
        wait_until_clear(lambda: pitr.not_recorded(deployment, timestamp), LIMIT_S, interval_s=3)
        # Point-in-time recovery is exact to within a second.
        backup = Backup({"restore-to-time": timestamp}, began_s - 1, began_s + 1)
    else:
        result = deployment.model.run(deployment.leader(), "create-backup")
        if result.status != "completed":
            raise TrialError(f"create-backup failed: {result.message}")
        wait_until_clear(lambda: deployment.not_active(deployment.configuration.units), LIMIT_S)
        backup = Backup({"backup-id": result.results["backup-id"]}, began_s, time.monotonic())
    time.sleep(AFTER_BACKUP_S)
    return backup


def run(
    deployment: Deployment, injector: Injector, plan: Operation, backup: Backup | None
) -> None:
    """Run a round's command, when it is due."""
    time.sleep(plan.at_s)
    model = deployment.model
    if plan.command in CHANGES:
        deployment.confirm_for(max(plan.before.units, plan.during.units))
        _change(deployment, injector, plan, lambda: _apply(deployment, plan.during))
        _apply(deployment, plan.before)
    elif plan.command == "redis-conf":
        lines = conditions.redis_conf(plan)
        options = {"redis-conf": f"{lines}\n{RESTART_SETTING}".strip()}
        _change(deployment, injector, plan, lambda: model.config(APP, options))
        model.config(APP, {"redis-conf": lines or None})
    elif plan.command == "rotate":
        _run_action(deployment, injector, "rotate-passwords", {})
    elif plan.command == "switchover":
        _run_action(deployment, injector, "switchover", {})
    elif plan.command == "restore":
        assert backup is not None
        _run_action(deployment, injector, "restore", backup.params)
    else:
        if plan.command == "rollback":
            _roll_back(deployment, injector)
        injector.log("refresh to this revision")
        # Juju has forgotten the options that the release lacks.
        model.refresh(APP, deployment.charm, config=plan.before.options)


def _apply(deployment: Deployment, configuration: Configuration) -> None:
    deployment.model.config(APP, configuration.options)
    deployment.model.scale_application(APP, configuration.units)


def _change(
    deployment: Deployment, injector: Injector, plan: Operation, change: Callable[[], object]
) -> None:
    """Make a change, and wait until it is time to take it back."""
    injector.log(f"change {plan.command}")
    change()
    if plan.undo_s is not None:
        time.sleep(plan.undo_s)
    else:
        # Hooks may keep running for as long as a fault holds the change up.
        with suppress(LabTimeout):
            deployment.model.wait_idle(CHANGE_LIMIT_S, hold_s=IDLE_S)
    injector.log("take the change back")


def _run_action(
    deployment: Deployment, injector: Injector, action: str, params: dict[str, Any]
) -> None:
    """Run an action on the leader. A fault is reason enough for it to fail."""
    leader = deployment.leader()
    injector.log(f"{action} {params or ''} on {leader}")
    try:
        result = deployment.model.run(leader, action, params, LIMIT_S)
    except LabError as e:
        raise TrialError(f"{action} has not ended: {e}") from e
    injector.log(f"{action} {result.status}: {result.message or result.results}")


def _roll_back(deployment: Deployment, injector: Injector) -> None:
    charm = deployment.folder / "released"
    (source,) = ROOT.glob("tests/golden/*/charm.tar.xz")
    with tarfile.open(source) as archive:
        archive.extractall(charm)
    injector.log(f"roll back to {source.parent.name}")
    deployment.model.refresh(APP, charm)
    units = deployment.configuration.units
    wait_until_clear(
        lambda: deployment.not_rolled_out() + deployment.not_active(units), LIMIT_S, hold_s=IDLE_S
    )
