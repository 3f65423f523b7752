# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Full volumes and memory pressure. Each lasts until the status has been compared with clients."""

import time
from contextlib import suppress

from lab import LabError
from lab.waiting import wait_until_clear
from trials.chaos import events
from trials.chaos.injector import Injector
from trials.chaos.mixed import checks
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.plans import Operation
from trials.chaos.rounds import Event
from trials.clients import memory

LIMIT_S = 120.0
"""Timeout for a primary to accept the deletion of the memory client's keys."""
ATTEMPTS, RETRY_S = 8, 3.0
STORAGE = "database"


def inject(deployment: Deployment, injector: Injector, plan: Operation, fault: Event) -> None:
    """Cause a shortage, check the status, and end the shortage."""
    if fault.verb == "full-volumes":
        _fill_volumes(deployment, injector, deployment.alive(), fault.duration_s, False)
    elif fault.verb == "full-volume":
        units = [events.target_unit(injector, fault)]
        _fill_volumes(deployment, injector, units, fault.duration_s, plan.survives_full_volume)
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
