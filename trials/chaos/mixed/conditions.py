# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Conditions that last for a whole round: slow full syncs, and a nearly full Redis."""

from collections.abc import Sequence

from lab.waiting import wait_until_clear
from trials.chaos.injector import TrialError
from trials.chaos.mixed import checks
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.plans import NEARLY_FULL, SLOW_SYNC, Operation
from trials.clients import memory
from trials.cluster import APP

FULL_RATIO = 0.9
"""The share of ``maxmemory`` that a nearly full Redis uses."""
LARGE_KEY_BYTES = 1 << 20
"""The memory that a value of ``memory.KEY_BYTES`` takes."""
KEY_DELAY_US = 200
SLOW_KEYS = 40_000
"""With ``KEY_DELAY_US``, a load takes about 10 s. The delay is short and the keys are many,
because it also applies to each command in an AOF."""
_SLOW_LOADING = f"key-load-delay {KEY_DELAY_US}\nloading-process-events-interval-bytes 1024"
# Large batches keep the AOF short.
_EACH_BATCH = (
    f"for batch = 1, {SLOW_KEYS // 1000} do local words = {{}} for n = 1, 1000 do "
    "words[2 * n - 1] = 'slow:' .. batch .. ':' .. n words[2 * n] = 'x' end "
    "redis.call(ARGV[1], unpack(words)) end return 0"
)


def redis_conf(plan: Operation) -> str:
    """Return the value of ``redis-conf`` that a round's conditions need."""
    return _SLOW_LOADING if SLOW_SYNC in plan.conditions else ""


def begin(deployment: Deployment, plan: Operation) -> None:
    """Put a healthy application under a round's conditions, and wait until it is healthy."""
    if SLOW_SYNC in plan.conditions:
        _write(deployment, [f'EVAL "{_EACH_BATCH}" 0 MSET'])
        _configure(deployment, redis_conf(plan), KEY_DELAY_US)
    if NEARLY_FULL in plan.conditions:
        lines = _ask_primary(deployment, ["INFO memory"])
        info = dict(line.split(":", 1) for line in lines if ":" in line)
        room = int(FULL_RATIO * int(info["maxmemory"])) - int(info["used_memory"])
        numbers = range(room // LARGE_KEY_BYTES)
        _write(deployment, [f"SETRANGE ballast:{n} {memory.KEY_BYTES} x" for n in numbers])
    if plan.conditions:
        checks.until_recovered(deployment)


def end(deployment: Deployment, plan: Operation) -> None:
    """Undo ``begin`` on a healthy application."""
    if NEARLY_FULL in plan.conditions:
        _write(deployment, [f"DEL {' '.join(f'ballast:{n}' for n in range(memory.MAX_KEYS))}"])
    if SLOW_SYNC in plan.conditions:
        _write(deployment, [f'EVAL "{_EACH_BATCH}" 0 DEL'])
        _configure(deployment, None, 0)
    if plan.conditions:
        checks.until_recovered(deployment)


def _ask_primary(deployment: Deployment, commands: Sequence[str]) -> list[str]:
    if (primary := deployment.primary()) is None:
        raise TrialError("There is no single primary")
    with deployment.configured_transport():
        return deployment.ask(primary, "redis", *commands)


def _write(deployment: Deployment, commands: Sequence[str]) -> None:
    """Run commands that reply with a number, or raise ``TrialError``."""
    replies = _ask_primary(deployment, commands)
    if errors := [each for each in replies if not each.isdigit()]:
        raise TrialError(f"the keys of the round's conditions cannot be changed: {errors[0]}")


def _configure(deployment: Deployment, lines: str | None, delay_us: int) -> None:
    """Set ``redis-conf``, and wait until every Redis has the resulting ``key-load-delay``."""

    def problems() -> list[str]:
        return [
            f"{unit} does not have key-load-delay {delay_us}"
            for unit in deployment.alive()
            if deployment.ask(unit, "redis", "CONFIG GET key-load-delay")[-1] != str(delay_us)
        ]

    deployment.model.config(APP, {"redis-conf": lines})
    with deployment.configured_transport():
        wait_until_clear(problems, checks.AGREE_LIMIT_S, interval_s=1.0)
