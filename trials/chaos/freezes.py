# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Faults that make the primary briefly unresponsive, and must not cause a failover."""

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

from trials.chaos.injector import Injector
from trials.logs import LogMarks

CONTENTION_S = 60.0
LOOPS_PER_CPU = 4
"""Busy-looping processes per CPU in the ``contention`` fault."""
FREEZE_S = 3.5
"""Longer than the default ``down-after``, and shorter than Redis needs to answer ``BUSY``."""
FAILOVER_DELAY_S = 1.5
"""Time after a fault within which any resulting failover starts."""
NEEDLESS_FAILOVER = "Sentinel failed over from a healthy primary"
# Newer Redis versions freeze TIME during a script, so the loop then counts its iterations.
_WAIT = (
    "local function now() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end "
    "local began, looks = now(), 0 repeat looks = looks + 1 "
    "until now() >= began + ARGV[1] or looks >= ARGV[1] * 700 and now() == began"
)


def slow_script(seconds: float, key: str = "") -> str:
    """Return a redis-cli line that blocks Redis, and then sets ``key``, if any, to "done"."""
    if key:
        return f"EVAL \"{_WAIT} return redis.call('SET', KEYS[1], 'done')\" 1 {key} {seconds:g}e3"
    return f'EVAL "{_WAIT}" 0 {seconds:g}e3'


@contextmanager
def expect_no_failover(injector: Injector) -> Iterator[None]:
    """Fail the trial if Sentinel attempts a failover during the block or shortly after."""
    marks = LogMarks.now(injector.model)
    yield
    time.sleep(FAILOVER_DELAY_S)
    printed = b"".join(data for _, data in marks.printed())
    injector.log(f"done; the primary was marked sdown {printed.count(b'+sdown master')} times")
    if b"+try-failover" in printed:
        injector.failures.append(NEEDLESS_FAILOVER)


def long_command(injector: Injector, seconds: float = FREEZE_S) -> None:
    """Block the primary with a Lua script, and check that the script's write survives."""
    unit = injector.primary()
    key = f"long-command-{time.monotonic_ns()}"
    injector.log(f"a script of {seconds:g} s on {unit}")
    with expect_no_failover(injector):
        begun_s = time.monotonic()
        reply = injector.cluster.ask(unit, "redis", slow_script(seconds, key))
        injector.log(f"reply {' '.join(reply)} after {time.monotonic() - begun_s:.1f} s")
    if injector.cluster.ask(injector.primary(), "redis", f"GET {key}") != ["done"]:
        injector.failures.append("the script's acknowledged write was lost")


def freeze_pod(injector: Injector, seconds: float = FREEZE_S) -> None:
    """Freeze all processes of the primary's pod, as in a VM live migration."""
    with expect_no_failover(injector):
        injector.freeze_pod(injector.primary(), seconds)


def contention(injector: Injector) -> None:
    """Oversubscribe all CPUs with busy loops."""
    count = LOOPS_PER_CPU * (os.cpu_count() or 1)
    injector.log(f"{count} busy processes for {CONTENTION_S:.0f} s")
    loop = (
        f"import time\nend = time.monotonic() + {CONTENTION_S}\nwhile time.monotonic() < end: pass"
    )
    with expect_no_failover(injector):
        busy = [subprocess.Popen([sys.executable, "-c", loop]) for _ in range(count)]
        for process in busy:
            process.wait()
