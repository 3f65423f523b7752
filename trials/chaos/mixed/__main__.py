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
from collections.abc import Sequence

from trials.chaos.mixed import checks, plans
from trials.chaos.mixed.configurations import ALL_PAIRS, Pair, configurations
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.profile import Mixed
from trials.cluster import ROOT, TRIAL_ERRORS
from trials.logs import LogMarks

ROUNDS = 3


def run_deployment(deployment: Deployment, rounds: Sequence[tuple[int, plans.Operation]]) -> bool:
    """Deploy and run rounds until one fails; return whether all passed, or else keep the logs."""
    failures: list[str] = []
    try:
        with deployment.running():
            checks.until_recovered(deployment)
            profile = Mixed(deployment)
            for number, plan in rounds:
                failures = failures or profile.play(plan, str(number))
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
