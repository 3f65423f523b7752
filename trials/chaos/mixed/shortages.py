# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Full volumes and memory pressure. Each lasts until the status has been compared with clients."""

import time
from contextlib import suppress

from lab import LabError
from lab.waiting import WaitTimeout, wait_until_clear
from trials.chaos import events
from trials.chaos.injector import Injector, TrialError
from trials.chaos.mixed import checks
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.plans import STALE_REPLICAS, Operation
from trials.chaos.rounds import Event
from trials.clients import memory

LIMIT_S = 120.0
"""Timeout for a primary to accept the deletion of the memory client's keys."""
ATTEMPTS, RETRY_S = 8, 3.0
STORAGE = "database"
OUTAGE_S = 85.0
"""How long a lost primary stays away. The charm waits for a minute."""
_FILLER = "/var/lib/redis/filler"
_LEAVE_LITTLE = f"""set -- $(stat -f -c '%a %S' /var/lib/redis); more=$(($1 * $2 - 300000))
[ $more -le 0 ] || head -c $more /dev/zero >>{_FILLER} || true"""
"""Leaves room for the state of Sentinel, without which no failover could happen anyway."""


def inject(deployment: Deployment, injector: Injector, plan: Operation, fault: Event) -> None:
    """Cause a shortage, check the status, and end the shortage."""
    if fault.verb == "full-volumes":
        _fill_volumes(deployment, injector, deployment.alive(), fault.duration_s, False)
    elif fault.verb == "full-volume":
        units = [events.target_unit(injector, fault)]
        _fill_volumes(deployment, injector, units, fault.duration_s, plan.survives_full_volume)
    elif fault.verb == STALE_REPLICAS:
        _lose_primary_of_full_replicas(deployment, injector, events.target_unit(injector, fault))
    elif fault.verb == "full-memory":
        _use_memory(deployment, injector, "fill")
    else:
        _use_memory(deployment, injector, "slow-readers")


def _fill_volumes(
    deployment: Deployment, injector: Injector, units: list[str], seconds: float, must_serve: bool
) -> None:
    injector.log(f"fill the volume of {', '.join(units)}")
    for unit in units:
        try:
            deployment.model.fill_disk(unit, STORAGE)
        except LabError as e:
            injector.skip(f"filling the volume of {unit}", e)
    try:
        time.sleep(seconds)
        checks.until_status_agrees(deployment, must_serve)
    finally:
        injector.log(f"free the volumes; the status was {deployment.app_status()}")
        free_volumes(deployment)


def _lose_primary_of_full_replicas(deployment: Deployment, injector: Injector, unit: str) -> None:
    """Leave room only to ``unit``, and take it away once it alone has the latest writes."""
    others = [each for each in deployment.alive() if each != unit]

    def run_on_others(script: str) -> list[str]:
        problems = []
        for each in others:
            try:
                injector.run_shell(each, script)
            except (LabError, TrialError) as e:
                problems.append(f"{each}: {e}")
        return problems

    def not_stale() -> list[str]:
        # Again each time, because the pod agent releases its reserve.
        found = run_on_others(_LEAVE_LITTLE)
        roles = _roles(deployment)
        return found + [f"the roles are {roles}"] * (roles != {unit: "primary"})

    injector.log(f"fill the volume of {', '.join(others)}")
    try:
        wait_until_clear(not_stale, LIMIT_S, hold_s=checks.STABLE_S, interval_s=1.0)
    except WaitTimeout as e:
        injector.skip("stopping the replicas", e)
    else:
        _keep_away(deployment, injector, unit, others[0])
    finally:
        injector.log("free the volumes")
        wait_until_clear(lambda: run_on_others(f"rm -f {_FILLER}"), LIMIT_S, interval_s=1.0)


def _keep_away(deployment: Deployment, injector: Injector, primary: str, leader: str) -> None:
    """Take the primary's node away, fail if a replica is promoted, and bring the node back."""
    model = deployment.model
    injector.log(f"the node of {primary} is lost")
    model.kill_pod(primary, hold_s=checks.RECOVERY_LIMIT_S)
    try:
        model.elect(leader)  # Saves the wait for Juju's lease.
        until_s = time.monotonic() + OUTAGE_S
        while "primary" not in (roles := _roles(deployment)).values():
            if time.monotonic() > until_s:
                break
            time.sleep(RETRY_S)
        else:
            injector.failures.append(f"a stale replica with a full volume is promoted: {roles}")
        checks.until_status_agrees(deployment, must_serve=False)
    finally:
        injector.log(f"the node returns; the status was {deployment.app_status()}")
        model.return_pod(primary)
    # Room on a replica would permit its promotion while the primary is still starting.
    wait_until_clear(
        lambda: [] if primary in _roles(deployment) else [f"{primary} has not started"], LIMIT_S
    )


def _roles(deployment: Deployment) -> dict[str, str]:
    """Return the role of each Redis that answers."""
    deployment.follow_passwords()
    return {unit: view.redis.role for unit, view in deployment.views().items() if view.redis}


def free_volumes(deployment: Deployment) -> None:
    """Free the volumes of all current units."""
    for unit in deployment.units():
        # A unit may be gone by now.
        with suppress(LabError):
            deployment.model.free_disk(unit, STORAGE)


def _use_memory(deployment: Deployment, injector: Injector, task: memory.Task) -> None:
    injector.log(f"memory: {task}")
    error = ""
    try:
        # The round's command or its other fault may interrupt the client.
        for _ in range(ATTEMPTS):
            deployment.follow_passwords()
            with memory.running(deployment.model.spawn, deployment.access, task) as error:
                if not error:
                    checks.until_status_agrees(deployment, must_serve=False)
                    return
            time.sleep(RETRY_S)
        injector.skip(task, error)
    finally:
        injector.log(f"delete the keys; the status was {deployment.app_status()}")
        clean_memory(deployment)


def clean_memory(deployment: Deployment) -> None:
    """Delete the keys of the memory client, as soon as a primary accepts that."""

    def problems() -> list[str]:
        deployment.follow_passwords()
        with memory.running(deployment.model.spawn, deployment.access, "clean") as error:
            return [f"keys cannot be deleted: {error}"] if error else []

    wait_until_clear(problems, LIMIT_S, interval_s=RETRY_S)
