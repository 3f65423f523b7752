# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Volume faults: a corrupt AOF tail, and the loss of all volumes."""

from lab.waiting import wait_until_clear
from trials.chaos.injector import Injector, TrialError
from trials.clients import wire
from trials.cluster import APP

AWAY_S = 3.0
STATUS_LIMIT_S = 150.0
"""Timeout for the data loss status, which follows a one-minute wait for the primary."""
SYNC_LIMIT_S = 90.0
APPEND_GARBAGE = """cd /var/lib/redis/appendonlydir
printf %512s x >>$(ls *.incr.aof | tail -n 1)
/charm/bin/pebble signal KILL redis"""
LOST = "No unit has any data"


def corrupt_aof(injector: Injector) -> None:
    """Corrupt the AOF of a replica, then of the primary, and wait for each to resync."""
    primary = injector.primary()
    replica = next(unit for unit in injector.cluster.alive() if unit != primary)
    for unit in (replica, primary):
        injector.log(
            f"512 stray bytes at the end of the append-only file of {unit}; Redis is killed"
        )
        # Freeze Redis first, or it could overwrite these bytes before it is killed.
        injector.model.freeze(unit, "redis", wire.SERVER)
        injector.run_shell(unit, APPEND_GARBAGE)
        _wait_for_resync(injector, unit)
        injector.log(f"{unit} has resynced")


def lose_all_volumes(injector: Injector) -> None:
    """Kill all pods and wipe all volumes; run ``start-empty`` once the loss is reported."""
    units = injector.cluster.alive()
    injector.log(f"kill {', '.join(units)} and empty their volumes")
    for unit in units:
        injector.model.kill_pod(unit, hold_s=AWAY_S)
    for unit in units:
        injector.model.empty_disk(unit, "database")
    wait_until_clear(lambda: _loss_not_reported(injector), STATUS_LIMIT_S)
    injector.log("the data loss is reported; run start-empty")
    done = injector.model.run(injector.cluster.leader(), "start-empty", {"application": APP})
    if done.status != "completed":
        raise TrialError(f"start-empty failed: {done.message}")


def _wait_for_resync(injector: Injector, unit: str) -> None:
    """Wait until a replica also has the writes that its primary took during the full sync."""
    wait_until_clear(lambda: _not_in_sync(injector, unit), SYNC_LIMIT_S)
    # The link is up before the primary sends them, which can take another second.
    offset = _offset(injector, injector.primary())
    wait_until_clear(
        lambda: [] if _offset(injector, unit) >= offset else [f"{unit} has not caught up"],
        SYNC_LIMIT_S,
    )


def _offset(injector: Injector, unit: str) -> int:
    lines = injector.cluster.ask(unit, "redis", "INFO replication")
    return int(dict(line.split(":", 1) for line in lines if ":" in line)["master_repl_offset"])


def _not_in_sync(injector: Injector, unit: str) -> list[str]:
    try:
        lines = injector.cluster.ask(unit, "redis", "INFO replication")
    except RuntimeError as e:
        return [str(e)]
    return [] if "master_link_status:up" in lines else [f"{unit} is not in sync: {lines[1:4]}"]


def _loss_not_reported(injector: Injector) -> list[str]:
    status = injector.model.status()["applications"][APP]["status"]
    is_reported = status["current"] == "blocked" and status["message"].startswith(LOST)
    return [] if is_reported else [f"{APP} reports {status['current']}: {status['message']}"]
