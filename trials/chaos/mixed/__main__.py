# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Run operator commands and random faults together, on configurations that a seed draws.

``make soak-mixed SEED=7`` runs for an hour, and exits with 1 if a guarantee is broken, a hook
fails, the application does not recover by itself, or its status contradicts its clients.
``ARGS="--deployment 4 --round 2"`` repeats one round.
"""

import argparse
import itertools
import random
import shutil
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from trials.chaos import nemesis
from trials.chaos.injector import Injector
from trials.chaos.mixed import checks, commands, plans, shortages
from trials.chaos.mixed.configurations import ALL_PAIRS, Pair, configurations
from trials.chaos.mixed.deployment import Deployment
from trials.cluster import ROOT, TRIAL_ERRORS
from trials.logs import LogMarks

ROUNDS = 3


def _disturb(
    deployment: Deployment, injector: Injector, plan: plans.Round, backup: commands.Backup | None
) -> None:
    """Run a round's command and faults, each in its own thread, and record their errors."""

    def later(at_s: float, act: Callable[[], None]) -> None:
        time.sleep(at_s)
        try:
            act()
        except TRIAL_ERRORS as e:
            injector.failures.append(str(e))

    acts = [(plan.at_s, partial(commands.run, deployment, injector, plan, backup))]
    for fault in plan.faults:
        if fault.verb in plans.SHORTAGES:
            acts.append((fault.at_s, partial(shortages.inject, deployment, injector, plan, fault)))
        else:
            acts.append((fault.at_s, partial(nemesis.inject, injector, fault)))
    with ThreadPoolExecutor(len(acts)) as pool:
        for future in [pool.submit(later, *each) for each in acts]:
            future.result()
    # A unit that was added again may have the volume that was filled before its removal.
    shortages.free_volumes(deployment)
    deployment.confirm_for(plan.before.units)


def run_round(deployment: Deployment, plan: plans.Round, number: int) -> list[str]:
    """Run one round on a healthy application, print its result, and return its failures."""
    model = deployment.model
    print(f"  round {number}: {plan}", flush=True)
    backup = commands.back_up(deployment) if plan.command == "restore" else None
    logs, hooks = LogMarks.now(model), len(model.hooks())
    injector = Injector(deployment, number, deployment.folder)
    failures, lost = injector.failures, 0
    try:
        _disturb(deployment, injector, plan, backup)
        checks.until_recovered(deployment)
        injector.log("recovered")
        with deployment.configured_transport():
            lost, broken = checks.broken_guarantees(
                deployment, plan, injector.start_s, backup, model.log(logs.lines)
            )
            failures += broken + checks.differing_replicas(deployment)
            failures += checks.unapplied_options(deployment)
        checks.until_archived(deployment)
    except TRIAL_ERRORS as e:
        failures.append(str(e))
    failures += checks.failed_hooks_and_containers(deployment, hooks, model.log(logs.lines))
    failures += deployment.writers.ended()
    print(f"    {time.monotonic() - injector.start_s:.0f} s, {lost} writes lost", flush=True)
    if failures:
        began = time.strftime(
            "%X", time.localtime(time.time() - time.monotonic() + injector.start_s)
        )
        print(f"    began at {began}", *injector.events, sep="\n    ", flush=True)
    return failures


def run_deployment(deployment: Deployment, rounds: Sequence[tuple[int, plans.Round]]) -> bool:
    """Deploy and run rounds until one fails; return whether all passed, or else keep the logs."""
    failures: list[str] = []
    try:
        with deployment.running():
            checks.until_recovered(deployment)
            for number, plan in rounds:
                failures = failures or run_round(deployment, plan, number)
    except TRIAL_ERRORS as e:
        failures.append(str(e))
    finally:
        if failures:
            LogMarks(deployment.model).keep(deployment.folder / "logs")
        deployment.destroy()
    for text in failures:
        print(f"    FAILED: {text}", flush=True)
    if failures:
        print(f"    logs: {deployment.folder}", flush=True)
    shutil.rmtree(deployment.folder / "data" if failures else deployment.folder, True)
    return not failures


def main() -> int:
    parser = argparse.ArgumentParser(prog="mixed", description=__doc__)
    parser.add_argument("--seconds", type=float, default=3600, help="when to stop deploying")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 24))
    parser.add_argument("--deployment", type=int, default=1, help="the deployment to start at")
    parser.add_argument("--rounds", type=int, default=ROUNDS, help="rounds per deployment")
    parser.add_argument("--round", type=int, help="run only this round of one deployment")
    options = parser.parse_args()
    seed, deadline_s = options.seed, time.monotonic() + options.seconds
    name = f"mixed-{seed}-{options.deployment}"
    folder = ROOT / "build" / "mixed" / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
    numbers = [options.round] if options.round else range(1, options.rounds + 1)
    print(f"seed {seed}", flush=True)
    results: list[bool] = []
    covered: set[Pair] = set()
    drawn = itertools.islice(enumerate(configurations(seed), 1), options.deployment - 1, None)
    for index, configuration in drawn:
        print(f"deployment {index}: {configuration}", flush=True)
        rounds = [(number, plans.draw(seed, index, number, configuration)) for number in numbers]
        results.append(
            run_deployment(Deployment(name, configuration, folder / str(index)), rounds)
        )
        covered |= configuration.pairs
        if options.round or time.monotonic() > deadline_s:
            break
    print(
        f"{len(results)} deployments, {results.count(False)} failed; "
        f"{len(covered)} of {len(ALL_PAIRS)} pairs of values"
    )
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
