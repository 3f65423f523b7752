# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Faults of volumes: the end of a file is damaged, or all that they had is gone."""

from collections.abc import Callable

from trials.clients import wire
from trials.cluster import APP
from trials.scene import Scene, TrialError
from trials.waiting import until

AWAY_S = 3.0
SAID_LIMIT_S = 180.0
"""For the application to say that no unit has data: the primary is waited for, for a minute."""
SYNC_LIMIT_S = 180.0
ZEROS = """cd /var/lib/redis/appendonlydir
head -c 512 /dev/zero >>$(ls *.incr.aof | tail -n 1)
/charm/bin/pebble signal KILL redis"""
"""What a file system leaves of a file whose length it had written, but not its content."""
LOST = "No unit has any data"


def damaged_log(scene: Scene) -> None:
    """Damage the append-only file of a replica, then that of the primary.

    Raises:
        TrialError: one is not in sync again.
    """
    primary = scene.the_primary()
    replica = next(unit for unit in scene.cluster.alive() if unit != primary)
    for unit in (replica, primary):
        scene.say(f"512 zero bytes at the end of the append-only file of {unit}; Redis is killed")
        # A Redis that runs may write over the zeros before it is killed.
        scene.model.freeze(unit, "redis", wire.SERVER)
        scene.in_shell(unit, ZEROS)
        _wait(lambda unit=unit: _not_in_sync(scene, unit), SYNC_LIMIT_S)
        scene.say(f"{unit} has copied the data of another")


def lost_volume(scene: Scene) -> None:
    """Kill all pods and empty all volumes; begin anew by the action, when the units say so.

    Raises:
        TrialError: they do not, or it fails.
    """
    units = scene.cluster.alive()
    scene.say(f"kill {', '.join(units)} and empty their volumes")
    for unit in units:
        scene.model.kill_pod(unit, hold_s=AWAY_S)
    for unit in units:
        scene.model.empty_disk(unit, "database")
    _wait(lambda: _unsaid(scene), SAID_LIMIT_S)
    scene.say("the application says so; start-empty")
    done = scene.model.run(scene.cluster.leader(), "start-empty", {"application": APP})
    if done.status != "completed":
        raise TrialError(f"start-empty failed: {done.message}")


def _wait(missing: Callable[[], list[str]], limit_s: float) -> None:
    found = until(missing, limit_s, hold_s=0.0)
    if found.since_s is None:
        raise TrialError("; ".join(found.missing))


def _not_in_sync(scene: Scene, unit: str) -> list[str]:
    try:
        lines = scene.cluster.ask(unit, "redis", "INFO replication")
    except RuntimeError as e:
        return [str(e)]
    return [] if "master_link_status:up" in lines else [f"{unit} is not in sync: {lines[1:4]}"]


def _unsaid(scene: Scene) -> list[str]:
    status = scene.model.status()["applications"][APP]["status"]
    said = status["current"] == "blocked" and status["message"].startswith(LOST)
    return [] if said else [f"{APP} says {status['current']}: {status['message']}"]
