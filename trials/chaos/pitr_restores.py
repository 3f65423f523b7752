# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Inject random faults with continuous backup on, then restore to five points in time.

``make chaos-pitr`` injects faults for ten minutes, or as long as ``--seconds`` says. Each restore
must contain exactly the writes acknowledged before its target time, within a second, and
archiving must not stall. Exits with 1 if a check fails.
"""

import argparse
import functools
import random
import re
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from lab import server_image
from lab.waiting import wait_until_clear
from trials import object_store, pitr
from trials.chaos import archive_lag, nemesis
from trials.chaos.injector import Injector
from trials.chaos.rounds import Allowed, Round, within
from trials.chaos.trial import Measured
from trials.clients import checker, table
from trials.clients.writer import Write
from trials.cluster import APP, ROOT, TRIAL_ERRORS, Cluster, ClusterError
from trials.logs import LogMarks
from trials.writers import Writers

RESTORES = 5
TOLERANCE_S = 1.0
"""Writes this close to the target time may or may not be restored."""
LIMIT_S = 120.0
"""Timeout for the archive to catch up, and for a restore."""
HEAD = ("restored to", "writes", "missing", "too new", "off by s", "result")


@dataclass(frozen=True)
class Verdict:
    """The accuracy of a restore, for one client's writes.

    Attributes:
        missing: absent writes that were acknowledged more than ``TOLERANCE_S`` before the target.
        too_new: restored writes that were never sent, are duplicated, or were sent more than
            ``TOLERANCE_S`` after the target.
        off_s: the longest time between the target and a write that was wrongly kept or omitted.
    """

    missing: int
    too_new: int
    off_s: float


def check(
    writes: Sequence[Write], survivors: Sequence[int], restored: Sequence[int], at_s: float
) -> Verdict:
    """Compare the result of a point-in-time restore with a client's records.

    Args:
        survivors: the numbers stored after the faults; writes lost in a failover are not required.
        restored: the numbers stored after the restore.
        at_s: the target, in monotonic time.
    """
    present = set(restored)
    absent = set(survivors) - present
    early_s = [at_s - w.end_s for w in checker.acknowledged(writes) if w.number in absent]
    late_s = [w.start_s - at_s for w in writes if w.number in present]
    return Verdict(
        sum(each > TOLERANCE_S for each in early_s),
        sum(each > TOLERANCE_S for each in late_s) + len(checker.never_written(writes, restored)),
        max([0.0, *early_s, *late_s]),
    )


def _wait_until_archived(cluster: Cluster, at_s: float) -> None:
    timestamp = pitr.moment_at(at_s)
    wait_until_clear(lambda: pitr.not_recorded(cluster, timestamp), LIMIT_S)


@dataclass(frozen=True)
class Span:
    """An interval between two timestamps in the format of ``list-backups``."""

    first: str
    last: str

    def contains(self, timestamp: str) -> bool:
        return self.first < timestamp < self.last


def _rounds(seed: int) -> Iterator[Round]:
    """Yield rounds of random faults; before every third, add a failover with a stale replica."""
    for plan in nemesis.rounds(seed):
        if plan.number % 3 == 1 and plan.units >= nemesis.INITIAL_UNITS:
            rng = random.Random(f"{seed}/stale/{plan.number}")
            act = functools.partial(_fail_over_with_stale_replica, rng)
            name, allowed = "stale-replica", Allowed(any_loss=True)
            yield Round(name, plan.number, plan.units, plan.units, allowed, act=act)
        yield plan


def _fail_over_with_stale_replica(rng: random.Random, injector: Injector) -> None:
    """Kill the primary while a replica is partitioned, which random faults rarely do."""
    model, primary = injector.model, injector.primary()
    stale, *others = replicas = [unit for unit in injector.cluster.alive() if unit != primary]
    model.elect(rng.choice([primary, primary, *others]))
    injector.log(f"partition {stale}")
    model.cut(stale)
    time.sleep(rng.uniform(3.0, 15.0))
    # Keep the old primary down for longer than the allowed archive lag. Otherwise its return could
    # unblock a stalled archiver before the stall is detected.
    away_s = 2 * archive_lag.LIMIT_S
    back_s = time.monotonic() + away_s
    injector.log(f"kill the pod of {primary}, for {away_s:.0f} s")
    model.kill_pod(primary, hold_s=away_s)
    time.sleep(rng.uniform(0.0, 5.0))
    model.heal(stale)
    time.sleep(rng.uniform(0.0, 10.0))
    model.elect(rng.choice(replicas))
    time.sleep(max(0.0, back_s - time.monotonic()))
    injector.log(f"the pod of {primary} returns")


def is_stream_lost(replication_id: str, log: str) -> bool:
    """Whether Redis's logs show that no unit kept the replication stream, which excuses a gap.

    A primary without the stream creates a new backlog. Any replica that still has the stream then
    asks to continue it, and the primary logs the refusal.

    Args:
        replication_id: the ID of the stream before the faults.
        log: the output of all units since then.
    """
    stream_ids = {replication_id, *re.findall(r"New replication ID is (\w+)", log)}
    refused_ids = re.findall(r"Replication ID mismatch \(Replica asked for '(\w+)'", log)
    return "Replication backlog created" in log and stream_ids.isdisjoint(refused_ids)


def _replication_id(cluster: Cluster) -> str:
    lines = cluster.ask(cluster.alive()[0], "redis", "INFO replication")
    return re.findall(r"master_replid:(\w+)", "\n".join(lines))[0]


def _inject_faults(
    cluster: Cluster, seconds: float, seed: int, folder: Path
) -> tuple[list[str], list[Span]]:
    """Run rounds of faults; return the failures, and the intervals in which a gap is allowed."""
    failures, allowed_gaps = [], []
    for plan in within(seconds, _rounds(seed)):
        print(plan, flush=True)
        cluster.restore(plan.units)
        began = pitr.moment_at(time.monotonic())
        logs, replication_id = LogMarks.now(cluster.model), _replication_id(cluster)
        name = f"{plan.name}-{plan.number}"
        found = Measured(cluster, one_name=False).run(plan, folder / name)
        print(found.line(), flush=True)
        failures += [f"{name}: {text}" for text in found.wrong]
        # Wait for the archive now, because the next round could clear a stall and hide it.
        _wait_until_archived(cluster, time.monotonic())
        log = b"\n".join(output for _, output in logs.printed()).decode(errors="replace")
        if is_stream_lost(replication_id, log):
            print("no replica offered the replication stream, so a gap is allowed", flush=True)
            allowed_gaps.append(Span(began, pitr.moment_at(time.monotonic())))
    return failures, allowed_gaps


def _list_gaps(cluster: Cluster) -> list[Span]:
    periods = pitr.listed(cluster, "periods")
    rows = [(each["from"], each["to"], each.get("timeline", "gap")) for each in periods]
    print(table.render(("from", "to", "timeline"), rows), flush=True)
    return [Span(each["from"], each["to"]) for each in periods if not each["restorable"]]


def _check_gap(cluster: Cluster, gap: Span, allowed_gaps: Sequence[Span]) -> list[str]:
    failures = []
    if not any(each.first < gap.last and gap.first < each.last for each in allowed_gaps):
        failures.append(f"There is a gap from {gap.first} to {gap.last}")
    inside = datetime.fromisoformat(gap.first[:-1]) + timedelta(milliseconds=1)
    action = cluster.model.run(cluster.leader(), "restore", {"restore-to-time": str(inside)})
    if "in a gap" not in action.message:
        failures.append(f"{inside} is in a gap, and not refused as such: {action.message}")
    return failures


def _pick_targets_s(
    began_s: float, ended_s: float, gaps: Sequence[Span], seed: int
) -> list[float]:
    """Return a restorable time from each fifth of the run, shuffled.

    Each restore starts a new timeline, so all but the first also test reading an earlier one.
    """
    rng = random.Random(seed)
    every_s = sorted(rng.uniform(began_s, ended_s) for _ in range(1000))
    usable_s = [s for s in every_s if not any(h.contains(pitr.moment_at(s)) for h in gaps)]
    size = len(usable_s) // RESTORES
    parts = rng.sample(range(RESTORES), RESTORES)
    return [usable_s[part * size + rng.randrange(size)] for part in parts]


def _restore(cluster: Cluster, timestamp: str) -> None:
    leader = cluster.leader()
    action = cluster.model.run(leader, "restore", {"restore-to-time": timestamp})
    if action.status != "completed":
        raise ClusterError(action.message)
    outcome = cluster.until_right(
        len(cluster.alive()), lambda: pitr.not_restored(cluster, leader, timestamp), LIMIT_S
    )
    if outcome.since_s is None:
        raise ClusterError("; ".join(outcome.missing))


def run(cluster: Cluster, seconds: float, seed: int, folder: Path) -> list[str]:
    """Run the trial on a cluster with continuous backup enabled, and return the failures."""
    _wait_until_archived(cluster, time.monotonic())
    writers = Writers(cluster.model, cluster.access, folder, prefix="all-along-")
    try:
        began_s = time.monotonic()
        with archive_lag.sampled(cluster) as samples:
            failures, allowed_gaps = _inject_faults(cluster, seconds, seed, folder)
        ended_s = time.monotonic()
    finally:
        stopped = writers.stop()
    failures += stopped
    written, survivors = writers.written(), writers.stored(cluster.access)
    stall = archive_lag.longest_stall(samples, written["follow"])
    text = f"{stall.length_s:.0f} s, until {pitr.moment_at(stall.until_s)}"
    print(f"Longest lag of the archive while writes were accepted: {text}", flush=True)
    if stall.length_s > archive_lag.LIMIT_S:
        failures.append(f"Archiving stalled for {text}")
    _wait_until_archived(cluster, ended_s)
    gaps, rows = _list_gaps(cluster), []
    for gap in gaps:
        failures += _check_gap(cluster, gap, allowed_gaps)
    for at_s in _pick_targets_s(began_s, ended_s, gaps, seed):
        timestamp = pitr.moment_at(at_s)
        try:
            _restore(cluster, timestamp)
        except ClusterError as e:
            failures.append(f"{timestamp}: {e}")
            continue
        restored = writers.stored(cluster.access)
        verdicts = [
            check(written[client], survivors[key], restored[key], at_s)
            for client, key in writers.keys.items()
        ]
        missing, too_new = sum(v.missing for v in verdicts), sum(v.too_new for v in verdicts)
        if missing or too_new:
            failures.append(f"{timestamp}: {missing} writes are missing, {too_new} are too new")
        counts = (sum(map(len, restored.values())), missing, too_new)
        off = f"{max(each.off_s for each in verdicts):.3f}"
        rows.append((timestamp, *map(str, counts), off, "FAILED" if missing or too_new else "ok"))
    print(table.render(HEAD, rows))
    return failures


def main() -> int:
    parser = argparse.ArgumentParser(prog="pitr-restores", description=__doc__)
    parser.add_argument("--seconds", type=float, default=600, help="duration of the faults")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 24))
    server_image.add_option(parser)
    parser.add_argument("--model", default="points", help="the model's name")
    options = parser.parse_args()
    print(f"seed {options.seed}")
    folder = ROOT / "build" / "points-in-time" / time.strftime("%Y%m%d-%H%M%S")
    folder.mkdir(parents=True)
    cluster = Cluster(options.model, settings={"profile": "field"})
    try:
        cluster.form(nemesis.INITIAL_UNITS)
        with object_store.related(cluster.model, APP, folder):
            cluster.model.config(APP, {"continuous-backup": True})
            cluster.model.wait_idle(LIMIT_S)
            failures = run(cluster, options.seconds, options.seed, folder)
    except TRIAL_ERRORS as e:
        failures = [str(e)]
    except KeyboardInterrupt:
        return 130
    finally:
        LogMarks(cluster.model).keep(folder / "logs")
        cluster.destroy()
    for text in failures:
        print(f"FAILED: {text}")
    print(f"{'FAILED' if failures else 'Passed'}: {folder}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
