# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark the overhead and the RPO of continuous backup: ``make bench-archiver``.

Uses three units and a real S3 server. Exits with 1 if a measurement misses its goal.
"""

import re
import subprocess
import time
from argparse import ArgumentParser, Namespace
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

from lab.waiting import wait_until_clear
from trials import object_store
from trials.bench import runner, throughput
from trials.bench.runner import Figure, Reports, run_action
from trials.clients import checker
from trials.cluster import APP, PORTS, Cluster, ClusterError
from trials.writers import Writers

UNITS = 3
LIMIT_S = 180.0
USUAL_RATE = 1000
"""Writes per second, of about 100 bytes each."""
MAX_LOSS_S, MIN_RATIO, MAX_GROWTH = 10.0, 0.9, 1.2
RUNS_PER_TURN = 5
ARCHIVER_PORT = "port=65537"
PROCESSES = {"charm": "backups.archiver", "sentinel": "pod-agent record"}
"""Command-line patterns of the archiver's processes, by container of the leader."""
BATCHES_PER_SECOND = 20
BATCH = (
    "for n = 1, ARGV[1] do redis.call('SET', 'load:' .. n, "
    "string.rep(redis.sha1hex(n .. redis.call('TIME')[2]), 2)) end"
)


def is_archiving(cluster: Cluster) -> bool:
    infos = (cluster.ask(unit, "redis", "INFO replication") for unit in cluster.units())
    return any(ARCHIVER_PORT in line for info in infos for line in info)


def set_continuous_backup(cluster: Cluster, is_on: bool) -> None:
    """Set ``continuous-backup``, and wait until it has taken effect and the cluster is idle."""
    cluster.model.config(APP, {"continuous-backup": is_on})
    before = run_action(cluster, "list-backups").get("periods")

    def problems() -> list[str]:
        if is_archiving(cluster) != is_on:
            return [f"the archiver has not {'started' if is_on else 'stopped'}"]
        is_stalled = is_on and run_action(cluster, "list-backups").get("periods") == before
        return ["the recovery window is not growing"] if is_stalled else []

    wait_until_clear(problems, LIMIT_S)
    cluster.restore(UNITS)


def primary(cluster: Cluster) -> str:
    unit = cluster.primary()
    if unit is None:
        raise ClusterError("There is no single primary")
    return unit


def measure_throughput(cluster: Cluster, turns: int) -> list[Figure]:
    def rate(is_on: bool) -> float:
        set_continuous_backup(cluster, is_on)
        unit = primary(cluster)
        return median(throughput.rates(cluster, unit)["SET"] for _ in range(RUNS_PER_TURN))

    on, off = runner.alternate((True, False), turns, rate).values()
    ratio = runner.median_ratio(on, off)
    return [
        Figure("SET/s, option off", f"{median(off):.0f}"),
        Figure("SET/s, option on", f"{median(on):.0f}"),
        Figure("median ratio", f"{ratio:.2f}", f"{MIN_RATIO} or more", ratio >= MIN_RATIO),
    ]


def archiver_mb(cluster: Cluster) -> float:
    """Return the total resident memory of the archiver's processes."""
    unit = cluster.leader()
    pids = [cluster.model.pids(unit, where, name)[0] for where, name in PROCESSES.items()]
    command = ["cat", *(f"/proc/{pid}/status" for pid in pids)]
    text, _ = cluster.model.spawn(command, stdout=subprocess.PIPE, text=True).communicate()
    return sum(map(int, re.findall(r"VmRSS:\s+(\d+)", text))) / 1000


def sample_memory(cluster: Cluster, rate: int, seconds: int) -> tuple[list[float], float]:
    """Apply a write load; return the archiver's memory each second, and the achieved rate."""
    login = ["-p", str(PORTS["redis"]), "-a", cluster.password("redis")]
    pace = ["-r", str(seconds * BATCHES_PER_SECOND), "-i", str(1 / BATCHES_PER_SECOND)]
    command = ["redis-cli", *login, *pace, "EVAL", BATCH, "0", str(rate // BATCHES_PER_SECOND)]
    unit, began_s, samples = primary(cluster), time.monotonic(), []
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(cluster.model.exec, unit, "redis", command, timeout_s=10 * seconds)
        while not load.done():
            samples.append(archiver_mb(cluster))
            time.sleep(1)
    if load.result().returncode:
        raise ClusterError(f"The load has failed: {load.result().stderr}")
    return samples, rate * seconds / (time.monotonic() - began_s)


def measure_memory(cluster: Cluster, seconds: int) -> list[Figure]:
    usual, usual_rate = sample_memory(cluster, USUAL_RATE, seconds // 4)
    samples, rate = sample_memory(cluster, 10 * USUAL_RATE, seconds)
    half = len(samples) // 2
    first, second = max(samples[:half]), max(samples[half:])
    name = f"archiver at {rate:.0f} writes/s"
    is_flat = second <= MAX_GROWTH * first
    return [
        Figure(f"archiver at {usual_rate:.0f} writes/s", f"{max(usual):.0f} MB"),
        Figure(f"{name}, first half", f"{first:.0f} MB"),
        Figure(f"{name}, second half", f"{second:.0f} MB", "as in the first", is_flat),
    ]


def lose_everything(cluster: Cluster) -> None:
    # Kill the leader, which runs the archiver, first: that is the worst case.
    units = sorted(cluster.alive(), key=lambda unit: unit != cluster.leader())
    for unit in units:
        cluster.model.kill_pod(unit, hold_s=LIMIT_S)
    for unit in units:
        cluster.model.empty_disk(unit, "database")


def start_empty(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.return_pod(unit)

    def loss_not_reported() -> list[str]:
        status = cluster.model.status()["applications"][APP]["status"]
        return [] if "start-empty" in status["message"] else [f"{APP} reports {status['message']}"]

    wait_until_clear(loss_not_reported, LIMIT_S)
    run_action(cluster, "start-empty", {"application": APP})
    cluster.restore(UNITS)


def measure_loss(cluster: Cluster, folder: Path) -> list[Figure]:
    writers = Writers(cluster.model, cluster.access, folder)
    try:
        wait_until_clear(writers.silent, LIMIT_S)
        time.sleep(2 * MAX_LOSS_S)
        lose_everything(cluster)
    finally:
        writers.stop()
    start_empty(cluster)
    run_action(cluster, "restore", {"restore-to-time": "latest"})

    def unrestored() -> list[str]:
        message = cluster.units()[cluster.leader()]["workload"]["message"]
        return [] if "was restored" in message else [f"the leader reports {message}"]

    wait_until_clear(unrestored, LIMIT_S)
    writes = [each for each in writers.written()["follow"] if each.error is None]
    lost = set(checker.lost(writes, writers.stored(cluster.access)[writers.keys["follow"]]))
    first_s = min((each.end_s for each in writes if each.number in lost), default=writes[-1].end_s)
    loss_s = writes[-1].end_s - first_s
    name = "writes lost with all pods and volumes"
    return [Figure(name, f"{loss_s:.1f} s", f"{MAX_LOSS_S:.0f} s at most", loss_s <= MAX_LOSS_S)]


def benchmark(options: Namespace, folder: Path) -> Reports:
    with (
        runner.deployed("recording", UNITS) as cluster,
        object_store.related(cluster.model, APP, folder),
    ):
        cluster.model.wait_idle()
        cluster.restore(UNITS)
        figures = measure_throughput(cluster, options.turns)
        set_continuous_backup(cluster, True)
        figures += measure_memory(cluster, options.seconds)
        figures += measure_loss(cluster, folder)
    yield runner.judge(("continuous backup", "measured", "goal"), figures)


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=6, help="throughput comparisons")
    parser.add_argument("--seconds", type=int, default=120, help="duration of the peak load")
    runner.main(parser, benchmark)
