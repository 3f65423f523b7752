# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark the CPU time, memory and connections of three idle units: ``make bench-idle``.

Memory is the proportional set size (PSS). Its anonymous part is heaps and stacks; the rest is
mostly pages of the executables, which the kernel can reclaim.
"""

import json
import subprocess
import sys
import time
from argparse import ArgumentParser, Namespace
from pathlib import Path
from typing import NamedTuple

from trials.bench import runner
from trials.bench.runner import Report, Reports
from trials.clients import table
from trials.cluster import CONTAINERS, IDLE_LIMIT_S, ROOT, Cluster

UNITS = 3
AGENT, SERVERS = "pod-agent", "Redis and Sentinel"
# Runs inside the model, which has its own process IDs.
_PROBE = """
import contextlib, json, os, pathlib, sys, time

def sample():
    found = {}
    for pid in sys.argv[2:]:
        process = pathlib.Path("/proc", pid)
        with contextlib.suppress(OSError, KeyError):  # The process has exited.
            ticks = list(map(int, (process / "stat").read_text().rsplit(")")[-1].split()[11:15]))
            lines = (process / "smaps_rollup").read_text().splitlines()[1:]
            mib = {line.split()[0]: int(line.split()[1]) / 1024 for line in lines}
            words = (process / "cmdline").read_text().replace(chr(0), " ").split()
            found[pid] = words, sum(ticks[:2]), sum(ticks[2:]), mib["Pss:"], mib["Pss_Anon:"]
    return found

before, began = sample(), time.monotonic()
time.sleep(float(sys.argv[1]))
scale = 1000 / os.sysconf("SC_CLK_TCK") / (time.monotonic() - began)
print(json.dumps([
    (words, (own - before[pid][1]) * scale, (children - before[pid][2]) * scale, *memory)
    for pid, (words, own, children, *memory) in sample().items() if pid in before
]))
"""


class Usage(NamedTuple):
    """The resources that one process uses."""

    name: str
    millicores: float
    pss_mib: float
    anonymous_mib: float


def measure_processes(cluster: Cluster, seconds: float) -> list[Usage]:
    """Measure the agents, servers and readiness checks of all units."""
    model = cluster.model
    pids = [pid for unit in cluster.alive() for box in CONTAINERS for pid in model.pids(unit, box)]
    command = [sys.executable, "-c", _PROBE, str(seconds), *map(str, pids)]
    output, _ = model.spawn(command, stdout=subprocess.PIPE).communicate()
    found = []
    for words, own, children, *memory in json.loads(output):
        program = Path(words[0]).name
        if program == AGENT:
            found.append(Usage(f"{AGENT} {words[1]}", own + children, *memory))
        elif program.endswith("-server"):
            found.append(Usage(SERVERS, own + children, *memory))
        elif program == "pebble":
            found.append(Usage("readiness checks", children, 0, 0))
    return found


def measure(cluster: Cluster, seconds: float) -> str:
    """Return a report of the cluster's resource use during the given time."""
    primary = str(cluster.primary())

    def counters() -> tuple[float, int, int]:
        lines = cluster.ask(primary, "redis", "INFO stats")
        info = dict(line.split(":", 1) for line in lines if ":" in line)
        connections = int(info["total_connections_received"])
        return time.monotonic(), connections, int(info["total_commands_processed"])

    before = counters()
    usages = measure_processes(cluster, seconds)
    took_s, connections, commands = (b - a for a, b in zip(before, counters(), strict=True))
    rows = []
    for name in sorted({AGENT, *(each.name for each in usages)}):
        group = [each[1:] for each in usages if each.name.startswith(name)]
        rows.append((name, *(f"{sum(column):.1f}" for column in zip(*group, strict=True))))
    return (
        table.render((f"{UNITS} units", "millicores", "PSS, MiB", "anonymous, MiB"), rows)
        + f"\nThe primary gets {connections / took_s:.2f} new connections"
        + f" and {commands / took_s:.0f} commands a second."
    )


def benchmark(options: Namespace, _: Path) -> Reports:
    for charm in filter(None, (options.charm, options.beside)):
        with runner.deployed(
            "idle", UNITS, charm=charm.resolve(), tls=options.production
        ) as cluster:
            cluster.model.wait_idle(IDLE_LIMIT_S, hold_s=10)
            yield Report(f"{charm}\n{measure(cluster, options.seconds)}\n")


if __name__ == "__main__":
    parser = ArgumentParser(prog="idle-cost", description=__doc__)
    parser.add_argument("--charm", type=Path, default=ROOT, help="charm directory")
    parser.add_argument("--beside", type=Path, help="a second charm to compare with")
    parser.add_argument("--production", action="store_true", help="with TLS")
    parser.add_argument("--seconds", type=float, default=60, help="duration of the measurement")
    runner.main(parser, benchmark)
