# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Time and memory of backups and of replay, at two sizes: ``make bench-backup``.

A backup is compared with ``redis-cli --rdb - | rclone rcat`` to the same S3 server, over TLS. A
dry run of a point-in-time restore is compared with Redis loading the same commands from an AOF.
The charm's times start when the action is requested.
"""

import json
import os
import random
import shutil
import subprocess
import sys
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import NamedTuple

from lab.network import CLIENTS
from lab.waiting import wait_until, wait_until_clear
from trials import object_store, pitr, preload
from trials.bench import runner
from trials.bench.runner import Reports
from trials.ca import CertificateAuthority
from trials.cluster import APP, Cluster, ClusterError

UNIT = f"{APP}/0"
TIMEOUT_S = 600.0
JOB_DIR = f"/var/lib/juju/agents/unit-{APP}-0/charm/job"
SCRATCH = "/var/lib/redis/benchmark"
BATCH_COMMANDS = 100_000
COLUMNS = ("job", "charm s", "baseline s", "ratio", "worker MB", "agent MB")
# When its input closes, it prints the peak resident MB of the worker and of the pod agent.
MEMORY_SAMPLER = r"""
import contextlib, pathlib, re, select, sys
peaks = {rb"\0backups\.worker\0": 0, rb"pod-agent\0(dump|restore)\0": 0}
while not select.select([sys.stdin], [], [], 0.25)[0]:
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            command = (process / "cmdline").read_bytes()
            for pattern in peaks:
                if re.search(pattern, command):
                    for size in re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text()):
                        peaks[pattern] = max(peaks[pattern], int(size) // 1000)
print(*peaks.values())
"""


class Cost(NamedTuple):
    seconds: float
    worker_mb: int
    agent_mb: int


def run_job(cluster: Cluster, action: str, params: dict[str, object]) -> Cost:
    """Run an action, and wait for the backup or restore that it starts."""
    model = cluster.model
    model.wait_idle(TIMEOUT_S)
    pipe = subprocess.PIPE
    sampler = model.spawn([sys.executable, "-c", MEMORY_SAMPLER], stdin=pipe, stdout=pipe)
    requested_s = time.time()
    runner.run_action(cluster, action, params)
    report_file = f"{JOB_DIR}/{action.removeprefix('create-')}.json"

    def ended_s() -> float:
        # Polling with list-backups would run a hook each time, and compete for the CPU.
        report = json.loads(model.exec(UNIT, "charm", ["cat", report_file]).stdout)
        if report["ended_s"] and report["state"] != "done":
            raise ClusterError(report["text"])
        return report["ended_s"]

    seconds = wait_until(ended_s, f"the end of {action}", TIMEOUT_S, interval_s=1.0) - requested_s
    cost = Cost(seconds, *map(int, sampler.communicate()[0].split()))
    model.wait_idle(TIMEOUT_S)
    return cost


def run_rclone(cluster: Cluster, ca_file: Path) -> float:
    """Stream an RDB file to the store with rclone's defaults; return the seconds."""
    environment = {
        "PATH": os.environ["PATH"],
        "REDISCLI_AUTH": cluster.password("redis"),
        "RCLONE_CONFIG": os.devnull,
        "RCLONE_CA_CERT": str(ca_file),
        "RCLONE_S3_PROVIDER": "SeaweedFS",
        "RCLONE_S3_ENDPOINT": f"https://{CLIENTS}:{object_store.TLS_PORT}",
        "RCLONE_S3_ACCESS_KEY_ID": object_store.KEYS["access-key"],
        "RCLONE_S3_SECRET_ACCESS_KEY": object_store.KEYS["secret-key"],
    }
    script = (
        f"redis-cli -h {cluster.host(UNIT)} --user {cluster.access.redis_user} --rdb - "
        f"| rclone rcat :s3:{object_store.BUCKET}/rclone.rdb"
    )
    started_s = time.monotonic()
    command = ["bash", "-o", "pipefail", "-c", script]
    process = cluster.model.spawn(command, env=environment, stderr=subprocess.PIPE, text=True)
    errors = process.communicate(timeout=TIMEOUT_S)[1]
    if process.returncode:
        raise ClusterError(errors)
    return time.monotonic() - started_s


def run_shell(cluster: Cluster, script: str, stdin: str = "") -> str:
    """Run a script in the scratch folder of the redis container; return its output."""
    command = ["sh", "-ec", f"mkdir -p {SCRATCH}/appendonlydir; cd {SCRATCH}; {script}"]
    result = cluster.model.exec(UNIT, "redis", command, stdin, TIMEOUT_S)
    if result.returncode:
        raise ClusterError(result.stderr or result.stdout)
    return result.stdout


def load_aof(cluster: Cluster) -> float:
    """Start a bare Redis from the scratch AOF; return the seconds that it logs for loading."""
    script = """
        echo 'file writes seq 1 type i' >appendonlydir/appendonly.aof.manifest
        rm -f log; mkfifo log
        redis-server --port 0 --unixsocket socket --save '' --appendonly yes >log &
        grep -m 1 'DB loaded from append only file' log
        kill -KILL $!
    """
    return float(run_shell(cluster, script).split()[-2])


def set_commands() -> str:
    """Return one batch of SET commands in RESP, with distinct keys and 100-byte values."""
    rng = random.Random(0)
    return "".join(
        f"*3\r\n$3\r\nSET\r\n$10\r\nkey:{n:06}\r\n$100\r\n{rng.randbytes(50).hex()}\r\n"
        for n in range(BATCH_COMMANDS)
    )


def wait_until_archived(cluster: Cluster) -> None:
    now = pitr.moment_at(time.monotonic())
    wait_until_clear(lambda: pitr.not_recorded(cluster, now), TIMEOUT_S, interval_s=3.0)


def compare(
    name: str, runs: int, charm: Callable[[], Cost], baseline: Callable[[], float]
) -> tuple[str, ...]:
    """Run both in turn; return a row with the median times and the peak memory."""
    pairs = [(charm(), baseline()) for _ in range(runs)]
    costs, theirs = zip(*pairs, strict=True)
    ours = [cost.seconds for cost in costs]
    print(f"{name}:", ", ".join(f"{c.seconds:.1f} s against {s:.1f} s" for c, s in pairs))
    return (
        name,
        f"{median(ours):.1f}",
        f"{median(theirs):.1f}",
        f"{runner.median_ratio(ours, theirs):.2f}",
        str(max(cost.worker_mb for cost in costs)),
        str(max(cost.agent_mb for cost in costs)),
    )


def measure_replay(cluster: Cluster, batches: int, runs: int) -> list[tuple[str, ...]]:
    """Replay a tenth of the batches and then all of them, on an empty base backup."""
    cluster.model.config(APP, {"continuous-backup": True})
    wait_until_archived(cluster)
    run_shell(cluster, "cat >batch", set_commands())
    write = """
        export REDISCLI_AUTH=$(cat)
        redis-cli --pipe <batch
        cat batch >>appendonlydir/writes
    """
    params: dict[str, object] = {"restore-to-time": "latest", "dry-run": True}
    rows = []
    for written in range(1, batches + 1):
        run_shell(cluster, write, cluster.password("redis"))
        if written in (batches // 10, batches):
            wait_until_archived(cluster)
            if len(pitr.listed(cluster, "periods")) != 1:
                raise ClusterError("The archive has a gap, so not all writes would be replayed")
            rows.append(
                compare(
                    f"replay of {written * BATCH_COMMANDS:,} writes",
                    runs,
                    lambda: run_job(cluster, "restore", params),
                    lambda: load_aof(cluster),
                )
            )
    cluster.model.config(APP, {"continuous-backup": False})
    cluster.model.wait_idle(TIMEOUT_S)
    run_shell(cluster, f"rm -r {SCRATCH}")
    cluster.ask(UNIT, "redis", "FLUSHALL")
    return rows


def measure_backup(cluster: Cluster, size_mb: int, runs: int, ca_file: Path) -> tuple[str, ...]:
    preload.fill_mb(cluster, size_mb)
    return compare(
        f"backup of {size_mb} MB",
        runs,
        lambda: run_job(cluster, "create-backup", {}),
        lambda: run_rclone(cluster, ca_file),
    )


def benchmark(options: Namespace, folder: Path) -> Reports:
    if not shutil.which("rclone"):
        sys.exit("rclone is missing: install the Debian package rclone")
    storage_mb = 1000 + 5 * max(options.mb, 100 * options.millions)
    ca, ca_file = CertificateAuthority("the store's CA"), folder / "ca.pem"
    ca_file.write_text(ca.pem)
    with (
        runner.deployed("backup-speed", 1, settings={"storage_mb": str(storage_mb)}) as cluster,
        object_store.related(cluster.model, APP, folder, ca),
    ):
        cluster.model.wait_idle(TIMEOUT_S)
        rows = measure_replay(cluster, options.millions * 10**6 // BATCH_COMMANDS, options.runs)
        for size_mb in (options.mb // 10, options.mb):
            rows.append(measure_backup(cluster, size_mb, options.runs, ca_file))
    yield runner.tabulate(COLUMNS, rows)


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--mb", type=int, default=1000, help="size of the larger backup")
    parser.add_argument("--millions", type=int, default=10, help="writes in the larger replay")
    parser.add_argument("--runs", type=int, default=3, help="repetitions of each comparison")
    runner.main(parser, benchmark)
