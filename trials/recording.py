# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What continuous backup costs, and what it loses with all pods and volumes: ``make recording``.

Three units and a real S3 server. It exits with 1 if a figure misses its goal.
"""

import argparse
import re
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from trials import object_store, throughput
from trials.clients import checker, table
from trials.cluster import APP, PORTS, Cluster, ClusterError
from trials.waiting import until
from trials.writers import Writers

UNITS = 3
LIMIT_S = 180.0
USUAL_RATE = 1000
"""Writes a second, of about 100 bytes."""
MOST_LOSS_S, LEAST_RATIO, MOST_GROWTH = 10.0, 0.9, 1.2
RUNS_A_TURN = 5
RECORDER_PORT = "port=65537"
PROCESSES = {"charm": "backups.archiver", "sentinel": "pod-agent record"}
"""By container of the leader."""
BATCHES_A_SECOND = 20
BATCH = (
    "for n = 1, ARGV[1] do redis.call('SET', 'load:' .. n, "
    "string.rep(redis.sha1hex(n .. redis.call('TIME')[2]), 2)) end"
)


@dataclass(frozen=True)
class Figure:
    name: str
    value: str
    goal: str = ""
    is_met: bool = True


def wait(missing: Callable[[], list[str]]) -> None:
    found = until(missing, LIMIT_S, hold_s=0.0)
    if found.since_s is None:
        raise ClusterError("; ".join(found.missing))


def act(cluster: Cluster, action: str, params: dict[str, str] | None = None) -> dict[str, str]:
    done = cluster.model.run(cluster.leader(), action, params or {})
    if done.status != "completed":
        raise ClusterError(f"{action} failed: {done.message}")
    return done.results


def records(cluster: Cluster) -> bool:
    infos = (cluster.ask(unit, "redis", "INFO replication") for unit in cluster.units())
    return any(RECORDER_PORT in line for info in infos for line in info)


def switch(cluster: Cluster, is_on: bool) -> None:
    """Set the option, and wait until nothing but the recording is going on."""
    cluster.model.config(APP, {"continuous-backup": is_on})
    before = act(cluster, "list-backups").get("periods")

    def missing() -> list[str]:
        if records(cluster) != is_on:
            return ["the recorder has not followed the option"]
        stands_still = is_on and act(cluster, "list-backups").get("periods") == before
        return ["no period grows"] if stands_still else []

    wait(missing)
    cluster.restore(UNITS)


def primary(cluster: Cluster) -> str:
    unit = cluster.primary()
    if unit is None:
        raise ClusterError("There is not one primary")
    return unit


def measure_throughput(cluster: Cluster, turns: int) -> list[Figure]:
    options = f"-p {PORTS['redis']} -a {cluster.password('redis')}"
    rates: dict[bool, list[float]] = {False: [], True: []}
    for turn in range(turns):
        for is_on in (False, True) if turn % 2 else (True, False):
            switch(cluster, is_on)
            unit = primary(cluster)
            runs = [throughput.rates(cluster, unit, options)["SET"] for _ in range(RUNS_A_TURN)]
            rates[is_on].append(median(runs))
    ratio = median(on / off for on, off in zip(rates[True], rates[False], strict=True))
    return [
        Figure("SET a second, option off", f"{median(rates[False]):.0f}"),
        Figure("SET a second, option on", f"{median(rates[True]):.0f}"),
        Figure("median ratio", f"{ratio:.2f}", f"{LEAST_RATIO} or more", ratio >= LEAST_RATIO),
    ]


def recorder_mb(cluster: Cluster) -> float:
    """Return the resident memory of both processes."""
    unit = cluster.leader()
    pids = [cluster.model.pids(unit, where, name)[0] for where, name in PROCESSES.items()]
    command = ["cat", *(f"/proc/{pid}/status" for pid in pids)]
    text, _ = cluster.model.spawn(command, stdout=subprocess.PIPE, text=True).communicate()
    return sum(map(int, re.findall(r"VmRSS:\s+(\d+)", text))) / 1000


def memory_under(cluster: Cluster, rate: int, seconds: int) -> tuple[list[float], float]:
    """Return the memory of each second under a rate of writes, and the rate that was reached."""
    login = ["-p", str(PORTS["redis"]), "-a", cluster.password("redis")]
    pace = ["-r", str(seconds * BATCHES_A_SECOND), "-i", str(1 / BATCHES_A_SECOND)]
    command = ["redis-cli", *login, *pace, "EVAL", BATCH, "0", str(rate // BATCHES_A_SECOND)]
    unit, began_s, samples = primary(cluster), time.monotonic(), []
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(cluster.model.exec, unit, "redis", command, timeout_s=10 * seconds)
        while not load.done():
            samples.append(recorder_mb(cluster))
            time.sleep(1)
    if load.result().returncode:
        raise ClusterError(f"The load has failed: {load.result().stderr}")
    return samples, rate * seconds / (time.monotonic() - began_s)


def measure_memory(cluster: Cluster, seconds: int) -> list[Figure]:
    usual, usual_rate = memory_under(cluster, USUAL_RATE, seconds // 4)
    samples, rate = memory_under(cluster, 10 * USUAL_RATE, seconds)
    half = len(samples) // 2
    first, second = max(samples[:half]), max(samples[half:])
    name = f"recorder at {rate:.0f} writes a second"
    is_flat = second <= MOST_GROWTH * first
    return [
        Figure(f"recorder at {usual_rate:.0f} writes a second", f"{max(usual):.0f} MB"),
        Figure(f"{name}, first half", f"{first:.0f} MB"),
        Figure(f"{name}, second half", f"{second:.0f} MB", "as in the first", is_flat),
    ]


def lose_everything(cluster: Cluster) -> None:
    # The recorder goes first, which is the worst order.
    units = sorted(cluster.alive(), key=lambda unit: unit != cluster.leader())
    for unit in units:
        cluster.model.kill_pod(unit, hold_s=LIMIT_S)
    for unit in units:
        cluster.model.empty_disk(unit, "database")


def begin_anew(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.return_pod(unit)

    def unsaid() -> list[str]:
        status = cluster.model.status()["applications"][APP]["status"]
        return [] if "start-empty" in status["message"] else [f"{APP} says {status['message']}"]

    wait(unsaid)
    act(cluster, "start-empty", {"application": APP})
    cluster.restore(UNITS)


def measure_loss(cluster: Cluster, folder: Path) -> list[Figure]:
    writers = Writers(cluster.model, cluster.access, folder)
    try:
        wait(writers.silent)
        time.sleep(2 * MOST_LOSS_S)
        lose_everything(cluster)
    finally:
        writers.stop()
    begin_anew(cluster)
    act(cluster, "restore", {"restore-to-time": "latest"})

    def unrestored() -> list[str]:
        message = cluster.units()[cluster.leader()]["workload"]["message"]
        return [] if "was restored" in message else [f"the leader says {message}"]

    wait(unrestored)
    writes = [each for each in writers.written()["follow"] if each.error is None]
    lost = set(checker.lost(writes, writers.stored(cluster.access)[writers.keys["follow"]]))
    first_s = min((each.end_s for each in writes if each.number in lost), default=writes[-1].end_s)
    loss_s = writes[-1].end_s - first_s
    name = "writes lost with all pods and volumes"
    return [Figure(name, f"{loss_s:.1f} s", f"{MOST_LOSS_S:.0f} s at most", loss_s <= MOST_LOSS_S)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=6, help="with the option on and off")
    parser.add_argument("--seconds", type=int, default=120, help="at ten times the usual rate")
    arguments = parser.parse_args()
    cluster = Cluster("recording")
    try:
        cluster.form(UNITS)
        with TemporaryDirectory() as name, object_store.related(cluster.model, APP, Path(name)):
            cluster.restore(UNITS)
            figures = measure_throughput(cluster, arguments.turns)
            switch(cluster, True)
            figures += measure_memory(cluster, arguments.seconds)
            figures += measure_loss(cluster, Path(name))
    finally:
        cluster.destroy()
    rows = [(f.name, f.value, f.goal + ("" if f.is_met else ": MISSED")) for f in figures]
    print(table.render(("continuous backup", "measured", "goal"), rows))
    sys.exit(not all(each.is_met for each in figures))


if __name__ == "__main__":
    main()
