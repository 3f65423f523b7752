# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Run ordinary workloads through routine operations: ``make bench-workloads``.

The reference is a bare Redis with the same memory limit, ``maxmemory`` and persistence. It is left
undisturbed, except for the restart, so that what an operation does to it excuses nothing.
"""

import os
import re
import shlex
import subprocess
import time
from argparse import ArgumentError, ArgumentParser, Namespace
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from lab.memory import MemoryLimit, remove_cgroups
from lab.waiting import wait_until
from trials import object_store, preload, servers
from trials.bench import impact, runner
from trials.bench.impact import Impact
from trials.bench.large_cluster import LargeCluster
from trials.bench.runner import Report, Reports
from trials.chaos import freezes
from trials.chaos.mixed.checks import crashes
from trials.clients import wire
from trials.clients.load import LoadProcess
from trials.cluster import APP, ROLL_LIMIT_S, ROOT, SETTLE_LIMIT_S, TRIAL_ERRORS, ClusterError
from trials.logs import LogMarks
from trials.redis_server import RedisServer
from trials.writers import service_host

LEAST_S, AFTER_S = 15.0, 7.0
"""The shortest measurement, and how long it goes on after the operation."""
STORE_RATE = 4_000_000
MAXMEMORY_PERCENT = 60
"""The charm's default."""
POLL_S = 1.0
"""Polling takes CPU time from Redis and its clients."""
HEAD = ("workload", "operation", "errors", "evictions", "worst 5 s", "longest", "result")


@dataclass(frozen=True)
class Workload:
    """The data and the deployment for a workload of ``trials.clients.load``."""

    operations: str
    policy: str
    memory_mb: int
    keys: int
    value_bytes: int = 1000
    units: int = 3


WORKLOADS = {
    "sessions": Workload("stalled-reader replace switchover memory", "allkeys-lru", 512, 80_000),
    "cache": Workload("none backup rewrite replace switchover", "allkeys-lru", 256, 160_000),
    "queue": Workload(
        "stalled-reader slow-command backup rewrite switchover", "noeviction", 512, 80_000
    ),
    "unwaiting": Workload("backup rewrite replace switchover memory", "noeviction", 256, 120_000),
    "pubsub": Workload("none replace switchover", "noeviction", 256, 40_000),
    "retrying": Workload("restart", "noeviction", 1024, 2_000_000, value_bytes=100, units=1),
}


class Deployment(LargeCluster):
    """The application for a workload. Each operation returns when its own work is done."""

    def __init__(self, workload: Workload, charm: Path, config: Mapping[str, int]):
        super().__init__("workloads", workload.keys)
        self.charm, self.workload = charm, workload
        self.config = {"maxmemory-policy": workload.policy, **config}
        self.settings |= {"memory_mb": workload.memory_mb, "storage_mb": 4 * workload.memory_mb}

    def info(self, unit: str) -> dict[str, str]:
        """Return the fields of ``INFO``; none if Redis does not reply."""
        try:
            lines = self.ask(unit, "redis", "INFO")
        except TRIAL_ERRORS:
            return {}
        return dict(line.split(":", 1) for line in lines if ":" in line)

    @contextmanager
    def replacing(self, *units: str) -> Iterator[None]:
        """Wait after the block until these units have another Redis process, which has loaded."""
        before = {unit: self.info(unit)["run_id"] for unit in units}
        yield
        for unit in units:

            def is_replaced(unit: str = unit) -> bool:
                now = self.info(unit)
                return now.get("loading") == "0" and now["run_id"] != before[unit]

            wait_until(is_replaced, f"{unit} is replaced", ROLL_LIMIT_S, interval_s=POLL_S)

    def replace(self) -> None:
        unit = self.replicas()[-1]
        with self.replacing(unit):
            self.model.kill_pod(unit, graceful=True)

    def run_slow_command(self) -> None:
        self.ask(self.the_primary(), "redis", freezes.slow_script(freezes.FREEZE_S))

    def add_memory(self) -> None:
        with self.replacing(*self.alive()):
            self.model.config(APP, {"memory": f"{self.workload.memory_mb + 64}M"})

    def restart(self) -> None:
        with self.replacing(unit := self.the_primary()):
            self.model.kill_process(unit, "redis", wire.SERVER)

    def rewrite(self) -> None:
        """Rewrite the primary's AOF. An ended fork leaves no error, so wait for a new base."""
        unit = self.the_primary()

        def bases() -> str:
            command = ["sh", "-c", "cat /var/lib/redis/appendonlydir/*.manifest | grep 'type b'"]
            return self.model.exec(unit, "redis", command).stdout

        before = bases()
        self.ask(unit, "redis", "BGREWRITEAOF")
        wait_until(lambda: bases() != before, "a rewrite", SETTLE_LIMIT_S, interval_s=POLL_S)

    def until_recovered(self) -> None:
        def is_recovered() -> bool:
            units = self.workload.units
            if self.rolling() or self.not_active(units) or self.problems(units):
                return False
            replicas = [self.info(each) for each in self.replicas()]
            if units < 3:  # One of two units is eligible only in a handover.
                return all(each.get("aof_rewrite_in_progress") == "0" for each in replicas)
            return all(each.get("slave_priority") == "1" for each in replicas)

        wait_until(is_recovered, "all units can take over", ROLL_LIMIT_S, interval_s=POLL_S)

    def slowed_forks(self) -> dict[str, float]:
        """Return for how many forks each unit has slowed writes."""
        pattern = re.compile(r'^redis_memory_interventions_total{action="slow-writes"} (.+)', re.M)
        found = {}
        for unit in self.alive():
            text = servers.ask(self.model.spawn, f"http://{self.host(unit)}:9121/metrics")
            found[unit] = sum(map(float, pattern.findall(text)))
        return found


@dataclass(frozen=True)
class Operation:
    """``may_pause``: it has a handover or a restart. ``keeps_copy``: it may slow writes."""

    run: Callable[[Deployment, LoadProcess], object]
    may_pause: bool = False
    keeps_copy: bool = False
    stalls: bool = False


OPERATIONS = {
    "none": Operation(lambda *_: None),
    "stalled-reader": Operation(lambda _, load: load.stall_a_reader()),
    "slow-command": Operation(lambda app, _: app.run_slow_command(), stalls=True),
    "backup": Operation(lambda app, _: app.back_up()),
    "rewrite": Operation(lambda app, _: app.rewrite(), keeps_copy=True),
    "replace": Operation(lambda app, _: app.replace(), keeps_copy=True),
    "switchover": Operation(lambda app, _: app.switch_over(), may_pause=True),
    "memory": Operation(lambda app, _: app.add_memory(), may_pause=True, keeps_copy=True),
    "restart": Operation(lambda app, _: app.restart(), may_pause=True),
}


@contextmanager
def loaded(
    spawn: Callable[..., subprocess.Popen], access: wire.Access, name: str, log: Path
) -> Iterator[LoadProcess]:
    """Run a workload during the block, which begins once its connections have settled."""
    data = {"keys": WORKLOADS[name].keys, "value_bytes": WORKLOADS[name].value_bytes}
    load = LoadProcess(spawn, access, log, workload=name, **data)
    try:
        wait_until(lambda: any(e.done and e.server for e in load.samples()), "the clients", 60)
        time.sleep(impact.WINDOW_S)
        yield load
    finally:
        load.stop()


def observe(load: LoadProcess, operate: Callable[[], object], stalls: bool = False) -> Impact:
    began_s = time.monotonic()
    time.sleep(POLL_S)
    operate()
    time.sleep(max(AFTER_S, began_s + LEAST_S - time.monotonic()))
    return impact.measure(load.samples(began_s), stalls)


def measure_bare(name: str, restarts: bool, log: Path) -> Impact:
    workload, pid = WORKLOADS[name], os.getpid()
    options = [
        *("--appendonly", "yes", "--maxmemory-policy", workload.policy),
        *("--maxmemory", str((workload.memory_mb << 20) * MAXMEMORY_PERCENT // 100)),
    ]
    host, group = f"127.99.{pid >> 8 & 255}.{pid & 255}", f"workloads-{pid}"
    with ExitStack() as stack:
        cgroup = MemoryLimit(group, "bare", workload.memory_mb).mount[0] / "cgroup.procs"
        stack.callback(remove_cgroups, group)
        bare = stack.enter_context(RedisServer(*options, host=host, password="of-the-reference"))
        bare.command[:0] = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(cgroup)]

        def restart() -> None:
            bare.kill()
            bare.start(SETTLE_LIMIT_S)

        def is_idle() -> bool:
            return not bare.info("aof_rewrite_in_progress")

        restart()
        bare.client.config_set("auto-aof-rewrite-percentage", 0)
        for script in preload.scripts(workload.keys, workload.value_bytes):
            bare.client.execute_command(*shlex.split(script))
        bare.client.bgrewriteaof()
        wait_until(is_idle, "the rewrite", SETTLE_LIMIT_S)
        bare.client.config_set("auto-aof-rewrite-percentage", 100)
        with loaded(subprocess.Popen, bare.address.access, name, log) as load:
            return observe(load, restart if restarts else lambda: None)


def row(name: str, operation: str, found: Impact, result: str) -> tuple[str, ...]:
    errors = ", ".join(f"{count} {error}" for error, count in found.errors.items()) or "none"
    figures = f"{found.evictions:,}", f"{found.throughput:.0%}", f"{found.longest_s:.2f} s"
    return name, operation, errors, *figures, result


def run_operation(
    app: Deployment, load: LoadProcess, operation: Operation, reference: Impact
) -> tuple[Impact, list[str], bool]:
    """Return what the clients saw, what is wrong, and whether writes were slowed for a copy."""
    failures: list[str] = []
    slowed, crashed = app.slowed_forks(), crashes(app)

    def operate() -> None:
        try:
            operation.run(app, load)
        except ClusterError as e:
            failures.append(str(e))
        app.until_recovered()

    found = observe(load, operate, operation.stalls)
    is_slowed = operation.keeps_copy and any(n > slowed[u] for u, n in app.slowed_forks().items())
    failures += impact.violations(found, reference, operation.may_pause, is_slowed)
    return found, failures + [each for each in crashes(app) if each not in crashed], is_slowed


def run_workload(
    app: Deployment, name: str, operations: Sequence[str], folder: Path
) -> Iterator[tuple[tuple[str, ...], list[str]]]:
    """Yield the row of the reference and of each operation, with its failures."""
    workload, restarts = app.workload, "restart" in operations
    reference = measure_bare(name, restarts, folder / "bare")
    yield row(name, "bare Redis" + ", restart" * restarts, reference, "reference"), []
    with ExitStack() as stack:
        app.form(workload.units)
        if "backup" in operations:
            stack.enter_context(object_store.related(app.model, APP, folder, rate=STORE_RATE))
        preload.fill(app, workload.keys, workload.value_bytes)
        app.rewrite()  # An automatic rewrite may have taken the place of that in ``fill``.
        app.restore(workload.units)
        access = wire.Access("", (service_host(app.access),), app.access.redis_password)
        load = stack.enter_context(loaded(app.model.spawn, access, name, folder / "charm"))
        for each in operations:
            found, failures, is_slowed = run_operation(app, load, OPERATIONS[each], reference)
            passed = "passed, writes slowed for a copy" if is_slowed else "passed"
            yield row(name, each, found, "FAILED" if failures else passed), failures


def chosen_pairs(patterns: Sequence[str]) -> dict[str, list[str]]:
    """Return the operations of each workload that WORKLOAD or WORKLOAD:OPERATION selects."""
    pairs: dict[str, list[str]] = {}
    for pattern in patterns:
        name, _, operation = pattern.partition(":")
        operations = WORKLOADS[name].operations.split() if name in WORKLOADS else []
        if not operations or operation not in ("", *operations):
            known = "; ".join(f"{name}: {each.operations}" for name, each in WORKLOADS.items())
            raise ArgumentError(None, f"there is no pair {pattern}. {known}")
        pairs.setdefault(name, []).extend([operation] if operation else operations)
    return pairs


def run_charm(charm: Path, options: Namespace, folder: Path) -> Reports:
    rows = []
    config = {"down-after": options.down_after} if options.down_after else {}
    for name, operations in chosen_pairs(options.pairs).items():
        (files := folder / name).mkdir(parents=True)
        app = Deployment(WORKLOADS[name], charm, config)
        with runner.destroying(app):
            has_failed = False
            try:
                for cells, failures in run_workload(app, name, operations, files):
                    rows.append(cells)
                    has_failed |= bool(failures)
                    yield Report("\n  ".join([" | ".join(cells), *failures]), bool(failures))
            except (*TRIAL_ERRORS, servers.NoAnswerError) as e:
                has_failed = True
                rows.append((name, "the rest", *"----", "FAILED: not run"))
                yield Report(f"{name} FAILED: {e}", has_failed=True)
            if has_failed and (files / "charm").exists():
                kept = ROOT / "build" / "workloads" / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
                kept.mkdir(parents=True)
                (kept / "samples").write_text((files / "charm").read_text())
                LogMarks(app.model).keep(kept)
                yield Report(f"  logs: {kept}")
    yield Report(f"\n{charm}")
    yield runner.tabulate(HEAD, rows)


def benchmark(options: Namespace, folder: Path) -> Reports:
    for number, charm in enumerate(options.charm):
        yield from run_charm(charm, options, folder / str(number))


def parser() -> ArgumentParser:
    found = ArgumentParser(description=__doc__)
    found.add_argument("pairs", nargs="*", default=[*WORKLOADS], metavar="WORKLOAD[:OPERATION]")
    found.add_argument("--charm", type=Path, nargs="+", default=[ROOT], help="revisions, in turn")
    found.add_argument("--down-after", type=int, help="the charm's option, for a busy machine")
    return found


if __name__ == "__main__":
    runner.main(parser(), benchmark)
