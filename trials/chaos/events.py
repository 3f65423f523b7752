# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Injects the events of a round, by their verbs."""

from dataclasses import replace

from lab import LabError
from lab.waiting import WaitTimeout
from trials.chaos import rollouts
from trials.chaos.injector import Injector, TrialError
from trials.chaos.rounds import Event
from trials.clients import wire
from trials.cluster import APP

SWITCHOVER_LIMIT_S = 240.0
"""Outlasts the faults of a round, because an action that is still queued would run in the next."""


def target_unit(injector: Injector, event: Event) -> str:
    """Return the unit that an event's target stands for now."""
    cluster = injector.cluster
    if event.target == "ranked":
        return injector.ranked[event.pick]
    if event.target == "leader":
        return cluster.leader()
    alive = cluster.alive()
    picked = alive[event.pick % len(alive)]
    return (cluster.primary() or picked) if event.target == "primary" else picked


def attempt(injector: Injector, event: Event, unit: str) -> None:
    """Inject an event, unless an earlier one has taken down the pod or removed the unit."""
    try:
        inject(injector, event, unit)
    except (LabError, TrialError, WaitTimeout) as e:
        injector.skip(f"{event.verb} {unit}", e)


def inject(injector: Injector, event: Event, unit: str) -> None:
    """Inject an event into a unit now, and return when it has ended."""
    model, verb, seconds = injector.model, event.verb, event.duration_s
    if verb in ("cut", "cut-in", "cut-out"):
        injector.partition(unit, seconds, verb.partition("-")[2] or None)
    elif verb in ("cut-link", "isolate"):
        others = [injector.ranked[event.peer]] if verb == "cut-link" else []
        injector.cut_links(unit, others, seconds, event.direction)
    elif verb == "freeze":
        injector.freeze(unit, seconds)
    elif verb == "freeze-pod":
        injector.freeze_pod(unit, seconds)
    elif verb == "delete-pod":
        injector.delete_pods(unit)
    elif verb == "lose-pod":
        injector.log(f"kill the pod of {unit}, for {seconds:.1f} s")
        model.kill_pod(unit, hold_s=seconds)
    elif verb == "cut-power":
        injector.log(f"cut the power of {unit}, for {seconds:.1f} s")
        model.cut_power([unit], hold_s=seconds)
    elif verb == "empty":
        injector.wipe_volume(unit)
    elif verb == "kill-busy":
        injector.kill_on_a_busy_disk(unit, seconds / 5)
    elif verb == "kill-all":
        for name in injector.cluster.alive():
            # One event each, so that a pod that is already down does not spare the rest.
            attempt(injector, replace(event, verb="kill-pod"), name)
    elif verb == "refresh":
        rollouts.roll_out(injector, injector.cluster.charm, "the same revision")
    elif verb == "scale":
        injector.log(f"scale to {event.pick} units")
        model.scale_application(APP, event.pick)
    elif verb == "switchover":
        injector.log(verb)
        # The action may fail, because concurrent kills can leave no eligible replica.
        result = model.run(injector.cluster.leader(), verb, timeout_s=SWITCHOVER_LIMIT_S)
        injector.log(f"switchover {result.status}: {result.message}")
    else:
        injector.log(f"{verb} {unit}")
        {
            "add": lambda: model.add_unit(APP),
            "remove": lambda: model.remove_unit(APP),
            "elect": lambda: model.elect(unit),
            "update-status": lambda: model.update_status(unit),
            "kill-process": lambda: model.kill_process(unit, "redis", wire.SERVER),
            "kill-sentinel": lambda: model.kill_process(unit, "sentinel", wire.SERVER),
            "kill-pod": lambda: model.kill_pod(unit),
            "oom": lambda: model.oom(unit, "redis"),
        }[verb]()
