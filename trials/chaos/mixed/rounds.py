# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs one round: a command and its faults, the recovery, and the checks."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from trials import writers
from trials.chaos import nemesis
from trials.chaos.injector import Injector
from trials.chaos.mixed import checks, commands, guarantees, plans, shortages
from trials.chaos.mixed.deployment import Deployment
from trials.cluster import TRIAL_ERRORS
from trials.logs import LogMarks


def run_round(deployment: Deployment, plan: plans.Round, name: str) -> list[str]:
    """Run one round on a healthy application, print its result, and return its failures.

    A fault may keep an action from having its effect. It then runs again, and must succeed.
    """
    print(f"  round {name}: {plan}", flush=True)
    backup = commands.back_up(deployment) if plan.command == "restore" else None
    password, primary = deployment.access.redis_password, deployment.primary()
    folder = deployment.folder / f"round-{name}"
    folder.mkdir()
    logs, began = LogMarks.now(deployment.model), time.strftime("%X")
    injector = Injector(deployment, 0, folder, expects_writes=False)
    failures, result, has_effect = injector.failures, "writes not checked", True
    try:
        isolates_primary = _disturb(deployment, injector, plan, backup)
        checks.until_recovered(deployment)
        injector.log("recovered")
        log = deployment.model.log(logs.lines)
        events = guarantees.Events(plan, injector.start_s, isolates_primary, backup, log)
        with deployment.configured_transport():
            result = _check_history(deployment, injector, events)
            failures += checks.differing_replicas(deployment)
            failures += checks.unapplied_options(deployment)
        checks.until_archived(deployment)
        has_effect = {
            "rotate": deployment.access.redis_password != password,
            "switchover": deployment.primary() != primary,
            "restore": events.reports("was restored"),
        }.get(plan.command, True)
    except TRIAL_ERRORS as e:
        failures.append(str(e))
    failures += checks.crashes(deployment) + checks.restart_loops(logs)
    failures += deployment.writers.ended()
    failures += [f"{plan.command} has had no effect"] * (not has_effect and not plan.faults)
    summary = f"    {time.monotonic() - injector.start_s:.0f} s, {result}"
    details = [f"began at {began}", *injector.events] if failures else injector.skipped
    print(summary, *details, sep="\n    ", flush=True)
    if failures or has_effect:
        return failures
    return run_round(deployment, replace(plan, faults=()), f"{name}-again")


def _disturb(
    deployment: Deployment, injector: Injector, plan: plans.Round, backup: commands.Backup | None
) -> bool:
    """Run the command and the faults, each in a thread; return whether a primary was isolated."""
    isolations: list[bool] = []

    def inject(fault: nemesis.Event) -> None:
        if fault.verb in plans.SHORTAGES:
            shortages.inject(deployment, injector, plan, fault)
            return
        unit = nemesis.target_unit(deployment, fault)
        if fault.verb in plans.ISOLATIONS:
            isolations.append(deployment.primary() in (unit, None))
        nemesis.inject(injector, fault, unit)

    def later(at_s: float, act: Callable[[], None]) -> None:
        time.sleep(at_s)
        try:
            act()
        except TRIAL_ERRORS as e:
            injector.failures.append(str(e))

    acts = [(plan.at_s, partial(commands.run, deployment, injector, plan, backup))]
    acts += [(fault.at_s, partial(inject, fault)) for fault in plan.faults]
    with ThreadPoolExecutor(len(acts)) as pool:
        for future in [pool.submit(later, *each) for each in acts]:
            future.result()
    # These writers may have ended with their pod, which is no failure.
    writers.stop([each.process for each in injector.partitions])
    # A unit that was added again may have the volume that was filled before its removal.
    shortages.free_volumes(deployment)
    deployment.confirm_for(plan.before.units)
    return any(isolations)


def _check_history(deployment: Deployment, injector: Injector, events: guarantees.Events) -> str:
    """Add the broken guarantees to the failures, and summarize the losses and the outage."""
    now_s, written = time.monotonic(), deployment.writers.written()
    stored = deployment.writers.stored(deployment.access)
    total = 0
    for client, writes in written.items():
        numbers = stored[deployment.writers.keys[client]]
        excused = deployment.excused.setdefault(client, set())
        count, broken = guarantees.check_writes(events, writes, numbers, excused)
        injector.failures += [f"{client}: {each}" for each in broken]
        total += count
    max_lag_s = deployment.max_lag_s()
    injector.failures += guarantees.split_brain(events, written, injector.partitions, max_lag_s)
    outage_s = guarantees.longest_outage_s(events, written, now_s)
    if outage_s > checks.OUTAGE_LIMIT_S:
        injector.failures.append(f"a client could not write for {outage_s:.0f} s")
    return f"{total} writes lost, longest outage {outage_s:.0f} s"
