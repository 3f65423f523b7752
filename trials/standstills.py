# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Faults in which a primary gives no answer for a while, and lives: nobody is to replace it."""

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

from trials.logs import LogMarks
from trials.scene import Scene

CONTENTION_S = 60.0
BUSY_EACH = 4
"""Endless loops for each processor while there is contention."""
STILL_S = 2.0
"""What everyday things take: `make stalls` measures them."""
LATE_S = 1.5
"""A failover for which the Sentinels have reason begins within this time."""
REPLACED = "the Sentinels failed over from a primary that served"
# Newer versions stop the clock for a script, so it looks at it for a limited number of times.
_SCRIPT = (
    "local function now() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end "
    "local ends, looks = now() + ARGV[1], 0 "
    "repeat looks = looks + 1 until now() >= ends or looks >= ARGV[1] * 700 "
    "return redis.call('SET', KEYS[1], 'done')"
)


@contextmanager
def unreplaced(scene: Scene) -> Iterator[None]:
    """Note as wrong that the Sentinels fail over meanwhile, or soon after."""
    marks = LogMarks.now(scene.model)
    yield
    time.sleep(LATE_S)
    printed = b"".join(data for _, data in marks.printed())
    scene.say(f"over; the primary was taken for down {printed.count(b'+sdown master')} times")
    if b"+try-failover" in printed:
        scene.wrong.append(REPLACED)


def long_command(scene: Scene, seconds: float = STILL_S) -> None:
    """Have the primary run a script for a while, whose result is acknowledged and has to stay."""
    unit = scene.the_primary()
    key = f"long-command-{time.monotonic_ns()}"
    scene.say(f"a script of {seconds:g} s on {unit}")
    with unreplaced(scene):
        begun_s = time.monotonic()
        said = scene.cluster.ask(unit, "redis", f'EVAL "{_SCRIPT}" 1 {key} {seconds * 1000:.0f}')
        scene.say(f"it said {' '.join(said)} after {time.monotonic() - begun_s:.1f} s")
    if scene.cluster.ask(scene.the_primary(), "redis", f"GET {key}") != ["done"]:
        scene.wrong.append("what the script wrote is lost, though it was acknowledged")


def still_pod(scene: Scene, seconds: float = STILL_S) -> None:
    """Stop all processes of the primary's pod for a while, as a machine that is moved does."""
    unit = scene.the_primary()
    scene.say(f"all processes of {unit} stand still for {seconds:g} s")
    with unreplaced(scene):
        scene.model.freeze(unit)
        time.sleep(seconds)
        scene.model.thaw(unit)


def contention(scene: Scene) -> None:
    """Have more processes than processors run without pause."""
    count = BUSY_EACH * (os.cpu_count() or 1)
    scene.say(f"{count} busy processes for {CONTENTION_S:.0f} s")
    loop = (
        f"import time\nend = time.monotonic() + {CONTENTION_S}\nwhile time.monotonic() < end: pass"
    )
    with unreplaced(scene):
        busy = [subprocess.Popen([sys.executable, "-c", loop]) for _ in range(count)]
        for process in busy:
            process.wait()
