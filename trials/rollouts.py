# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rollouts of another revision as faults: one that is as before, slow to load, or broken."""

import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from lab import LabError
from trials.clients import wire
from trials.cluster import APP, ROLL_LIMIT_S
from trials.scene import Scene, TrialError
from trials.waiting import until

LAST_WORDS = "Bad directive or wrong number of arguments"
SAID_LIMIT_S = 300.0
"""For a unit to say that its Redis ends at once."""
STILL_S = 15.0
"""So long a rollout is to stand still; the kubelet looks every 5 s."""
_LEFT_OUT = shutil.ignore_patterns(".*", "build", "tests", "selftests", "trials", "__pycache__")


@contextmanager
def changed(charm: Path, file: str, change: Callable[[str], str]) -> Iterator[Path]:
    """Yield a copy of a charm whose file of that name has another text.

    Raises:
        TrialError: the change changes nothing.
    """
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / "charm"
        shutil.copytree(charm, copy, ignore=_LEFT_OUT)
        before = (copy / file).read_text()
        after = change(before)
        if after == before:
            raise TrialError(f"{file} has not what was to be changed")
        (copy / file).write_text(after)
        yield copy


def slow_to_load(charm: Path, key_s: float) -> AbstractContextManager[Path]:
    """Yield a copy whose Redis takes so long for each key that it loads or copies."""
    lines = f"key-load-delay {key_s * 1e6:.0f}\nloading-process-events-interval-bytes 1024\n"
    return changed(charm, "templates/redis.conf.j2", lambda text: text + lines)


def broken(charm: Path) -> AbstractContextManager[Path]:
    """Yield a copy whose Redis ends at once, with LAST_WORDS."""
    return changed(charm, "templates/redis.conf.j2", lambda text: text + "no-such-directive\n")


def stop_early(scene: Scene, charm: Path) -> None:
    """Refresh to a broken revision, which the first pods are to name and to stop; then go back.

    Kubernetes takes the first pod for ready until its check has failed, so the second may go too.

    Raises:
        TrialError: their units do not say so, a third pod has been replaced, or those that are
            left take no writes.
    """
    model, units = scene.model, scene.cluster.units()
    order = sorted(units, key=lambda name: -int(name.rpartition("/")[2]))

    def running(name: str) -> list[int]:
        try:
            return model.pids(name, "redis", wire.SERVER)
        except LabError:
            # There is none.
            return []

    pids = {name: running(name) for name in order}

    def replaced() -> list[str]:
        return [name for name in order if running(name) != pids[name]]

    def unsaid() -> list[str]:
        now = scene.cluster.units()
        # A pod that stops keeps its Redis running for a while, and may hand over at the end.
        stopping = [name for name in order if now[name]["workload"]["current"] == "maintenance"]
        said = {name: now[name]["workload"] for name in {order[0], *replaced(), *stopping}}
        return [
            f"{name} says {status['current']}: {status['message']}"
            for name, status in said.items()
            if not (status["current"] == "blocked" and LAST_WORDS in status["message"])
        ]

    scene.say("refresh to a revision whose Redis ends at once")
    with broken(charm) as copy:
        model.refresh(APP, copy)
    found = until(unsaid, SAID_LIMIT_S, hold_s=STILL_S)
    if found.since_s is None:
        raise TrialError(found.missing[0])
    gone = replaced()
    if len(gone) > 2:
        raise TrialError(f"the rollout went on to {', '.join(gone[2:])}")
    others = sorted(set(order) - set(gone))
    shown = model.status()["applications"][APP]["status"]["message"]
    if f"Charm refresh in progress: waiting for {', '.join(others)}" not in shown:
        raise TrialError(f"the application does not say who has yet to come: {shown}")
    said = scene.cluster.ask(scene.the_primary(), "redis", "SET rollout stands")
    if said != ["OK"]:
        raise TrialError(f"the primary takes no writes: {said}")
    roll_out(scene, charm, "the revision before")


def roll_out(scene: Scene, charm: Path, what: str) -> None:
    """Refresh to a revision, and wait until the pods of all units are new and ready.

    Raises:
        TrialError: they are not after ``ROLL_LIMIT_S``.
    """
    scene.say(f"refresh to {what}")
    scene.model.refresh(APP, charm)
    found = until(scene.cluster.rolling, ROLL_LIMIT_S, hold_s=0.0)
    if found.since_s is None:
        raise TrialError(f"{what} is not rolled out after {ROLL_LIMIT_S:.0f} s")
    scene.say(f"{what} is rolled out")
