# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refresh faults: roll out an unchanged, a slow-loading or a broken charm revision."""

import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from lab import LabError
from lab.waiting import wait_until_clear
from trials.chaos.injector import Injector, TrialError
from trials.clients import wire
from trials.cluster import APP, ROLL_LIMIT_S

STARTUP_ERROR = "Bad directive or wrong number of arguments"
STATUS_LIMIT_S = 150.0
"""Timeout for a unit to report that its Redis crashes at startup."""
HALTED_S = 15.0
"""How long the rollout must stay halted; the kubelet probes every 5 s."""
_IGNORED = shutil.ignore_patterns(".*", "build", "tests", "selftests", "trials", "__pycache__")


@contextmanager
def changed(charm: Path, file: str, change: Callable[[str], str]) -> Iterator[Path]:
    """Yield a copy of a charm with one file edited; raise ``TrialError`` for a no-op edit."""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / "charm"
        shutil.copytree(charm, copy, ignore=_IGNORED)
        before = (copy / file).read_text()
        after = change(before)
        if after == before:
            raise TrialError(f"the edit did not change {file}")
        (copy / file).write_text(after)
        yield copy


def slow_to_load(charm: Path, key_s: float) -> AbstractContextManager[Path]:
    """Yield a copy of a charm whose Redis takes ``key_s`` to load each key."""
    lines = f"key-load-delay {key_s * 1e6:.0f}\nloading-process-events-interval-bytes 1024\n"
    return changed(charm, "templates/redis.conf.j2", lambda text: text + lines)


def broken(charm: Path) -> AbstractContextManager[Path]:
    """Yield a copy of a charm whose Redis exits at startup with ``STARTUP_ERROR``."""
    return changed(charm, "templates/redis.conf.j2", lambda text: text + "no-such-directive\n")


def roll_out_broken(injector: Injector, charm: Path) -> None:
    """Refresh to a broken revision, check that the rollout halts, then roll back.

    Kubernetes considers the first pod ready until its probe fails, so a second pod may be
    replaced, but no third. The replaced units must report the error, and the primary must stay
    writable.
    """
    model, units = injector.model, injector.cluster.units()
    order = sorted(units, key=lambda name: -int(name.rpartition("/")[2]))

    def running(name: str) -> list[int]:
        try:
            return model.pids(name, "redis", wire.SERVER)
        except LabError:
            # No Redis process is running.
            return []

    pids = {name: running(name) for name in order}

    def replaced() -> list[str]:
        return [name for name in order if running(name) != pids[name]]

    def error_not_reported() -> list[str]:
        now = injector.cluster.units()
        # A terminating pod keeps its Redis running for a while, and may hand over at the end.
        stopping = [name for name in order if now[name]["workload"]["current"] == "maintenance"]
        reported = {name: now[name]["workload"] for name in {order[0], *replaced(), *stopping}}
        return [
            f"{name} reports {status['current']}: {status['message']}"
            for name, status in reported.items()
            if not (status["current"] == "blocked" and STARTUP_ERROR in status["message"])
        ]

    injector.log("refresh to a revision whose Redis crashes at startup")
    with broken(charm) as copy:
        model.refresh(APP, copy)
    wait_until_clear(error_not_reported, STATUS_LIMIT_S, hold_s=HALTED_S)
    gone = replaced()
    if len(gone) > 2:
        raise TrialError(f"the rollout went on to {', '.join(gone[2:])}")
    others = sorted(set(order) - set(gone))
    # The cause leaves no room for this in `juju status`.
    shown = model.run(injector.cluster.leader(), "status").results["app-status"]
    if f"Charm refresh in progress: waiting for {', '.join(others)}" not in shown:
        raise TrialError(f"the application status does not list the pending units: {shown}")
    reported = injector.cluster.ask(injector.primary(), "redis", "SET rollout stands")
    if reported != ["OK"]:
        raise TrialError(f"the primary takes no writes: {reported}")
    roll_out(injector, charm, "the previous revision")


def roll_out(injector: Injector, charm: Path, description: str) -> None:
    """Refresh to a revision, and wait until all pods are replaced and ready."""
    injector.log(f"refresh to {description}")
    injector.model.refresh(APP, charm)
    wait_until_clear(injector.cluster.rolling, ROLL_LIMIT_S)
    injector.log(f"{description} is rolled out")
