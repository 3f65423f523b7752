# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A live demo: deploy, kill, scale and restore the application while four clients write.

Run ``make demo``. After each step, every acknowledged write must be present and the cluster must
be healthy. The last steps run FLUSHALL, then restore to just before it. The exit code is 1 for
lost writes or a cluster that does not recover, never for a slow machine.
"""

import argparse
import os
import shutil
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from lab.client import LabError, Model
from lab.packing import read_meta
from trials import object_store, pitr, server_image
from trials.clients import chart, checker, table, wire
from trials.clients.writer import Write
from trials.cluster import APP, HOLD_S, POLL_S, ROOT, TRIAL_ERRORS, Cluster, ClusterError
from trials.writers import TITLES, Writers

MAX_UNITS = 5
BASELINE_S = 3.0
"""Duration of undisturbed writes at the start, as the chart's baseline."""
STEP_LIMIT_S = 300.0
SLOW_STEP_S = 60.0
"""A step slower than this indicates a busy machine; on an idle one, none exceeds 20 s."""
OUTAGE_S = 1.0
"""Time without a successful write that counts as an outage, rather than as a busy machine."""
LINE_WIDTH = 120
GAP_SHOWN_S = 0.25
LOG_TAIL = 20
CLIENTS = {
    "follow": "asks Sentinel for the primary after every error",
    "name": "connects to the primary's Kubernetes Service, and reconnects after every error",
    "keep": "connects to that Service too, but keeps its connection open, as redis-py does",
    "hold": "stays with one unit, and asks Sentinel only when that unit takes no writes",
}
TIMED = ("follow", "name", "keep")
"""The clients whose write gaps appear in the table."""
COLUMNS = ("gap: Sentinel", "gap: Service", "gap: pooled", "lost", "deleted", "healthy after")
CLIENT_NOTES = tuple(f"The {TITLES[client]} {text}." for client, text in CLIENTS.items())
COLUMN_NOTES = (
    "Gap: the longest time for which that client could not write.",
    "Lost: acknowledged writes of any client that are gone. Deleted: on purpose, by the step.",
    "The restore brings back all that FLUSHALL has deleted, and deletes what was written since.",
)


def short(text: str) -> str:
    """Join text into one line, truncated to ``LINE_WIDTH``."""
    line = " ".join(text.splitlines())
    return line if len(line) <= LINE_WIDTH else f"{line[: LINE_WIDTH - 3]}..."


def busy_note(load: float, steps: Sequence[Step]) -> str | None:
    """Return a warning if timings are unreliable; ``load`` is the load average at the start."""
    is_slow = any(step.end_s - step.start_s > SLOW_STEP_S for step in steps)
    if load < (os.cpu_count() or 1) / 2 and not is_slow:
        return None
    return "This machine was too busy for meaningful timings. Lost writes are counted exactly."


class Progress:
    """A status line, updated in place on a terminal and printed periodically otherwise."""

    def __init__(self) -> None:
        self._live = sys.stdout.isatty()
        self._shown_s = 0.0

    def update(self, text: str) -> None:
        """Replace the status line."""
        if self._live:
            width = shutil.get_terminal_size().columns
            print("\r\033[K" + text[: width - 1], end="", flush=True)
        elif time.monotonic() - self._shown_s > 5:
            self._shown_s = time.monotonic()
            print(short(text), flush=True)

    def say(self, text: str) -> None:
        """Print a permanent line."""
        print(("\r\033[K" if self._live else "") + text, flush=True)


@dataclass
class Step:
    """One step of the demo and its results; times are monotonic.

    Attributes:
        settled_s: seconds until the cluster was healthy and writable; ``None`` on a timeout.
        gaps_s: the longest write gap, by client.
        deletes: given a client, its records and its stored numbers, returns the numbers that the
            step deletes on purpose.
        lost: the count of lost acknowledged writes, by client.
        deleted: the count of writes deleted on purpose, by client.
        failures: a message for each failed check.
    """

    name: str
    start_s: float
    end_s: float = 0.0
    settled_s: float | None = None
    gaps_s: dict[str, float] = field(default_factory=dict)
    deletes: Callable[[str, Sequence[Write], Sequence[int]], Collection[int]] = lambda *_: ()
    lost: Counter[str] = field(default_factory=Counter)
    deleted: Counter[str] = field(default_factory=Counter)
    failures: list[str] = field(default_factory=list)

    def cells(self) -> tuple[str, ...]:
        """Return the cells of the step's table row."""
        settled = "never" if self.settled_s is None else f"{self.settled_s:.1f} s"
        gaps = (f"{self.gaps_s.get(client, 0.0):.2f} s" for client in TIMED)
        return *gaps, str(self.lost.total()), str(self.deleted.total()), settled

    def summary(self) -> str:
        """Return a one-line summary, with the longest gap of any client."""
        *_, lost, _, settled = self.cells()
        health = "never healthy again" if self.settled_s is None else f"healthy after {settled}"
        gap_s = max(self.gaps_s.values(), default=0.0)
        return f"{health}; writes paused for {gap_s:.2f} s at most; {lost} writes lost"


class Demo:
    """Runs the demo's steps on a deployed cluster.

    Args:
        folder: receives the writers' records.

    Attributes:
        started_s: monotonic time at which the writers started.
    """

    def __init__(self, cluster: Cluster, folder: Path, progress: Progress):
        self.steps: list[Step] = []
        self._cluster = cluster
        self._folder = folder
        self._model = cluster.model
        self._progress = progress
        self._writers = Writers(
            cluster.model, cluster.access, folder, prefix="demo-", one_name=True
        )
        self.logs = self._writers.logs
        self._lost: dict[str, set[int]] = {client: set() for client in CLIENTS}
        self.started_s = time.monotonic()

    def close(self) -> None:
        """Stop the writers; a crashed writer fails the last step."""
        failures = self._writers.stop()
        if self.steps:
            self.steps[-1].failures += failures

    def run(self) -> None:
        self._progress.say("Four clients write all the time; every step checks for lost writes")
        for note in CLIENT_NOTES:
            self._progress.say(f"   {note}")
        self._watch("normal operation", BASELINE_S)
        with self._step("kill the primary's process") as step:
            self._model.kill_process(self._primary(), "redis", wire.SERVER)
            self._wait_until_healthy(step, units=3)
        with self._step("kill the primary's pod") as step:
            self._model.kill_pod(self._primary())
            self._wait_until_healthy(step, units=3)
        with self._step("scale from 3 to 5 units") as step:
            self._model.add_unit(APP, MAX_UNITS - 3)
            self._wait_until_healthy(step, units=MAX_UNITS)
        highest = f"{APP}/{MAX_UNITS - 1}"
        with self._step(f"make {highest} the primary") as step:
            self._run_action(step, self._cluster.leader(), "switchover", {"unit": highest})
            self._wait_until_healthy(step, units=5)
            if self._primary() != highest:
                step.failures.append(f"{self._primary()} is the primary, not {highest}")
        with self._step("scale back to 3, removing the primary") as step:
            self._model.remove_unit(APP, 2)
            self._wait_until_healthy(step, units=3)
        # Relate the S3 store early to save time: its hooks run in parallel with the actions.
        with object_store.related(self._model, APP, self._folder):
            self._run_read_only_actions()
            self._flush_and_restore()
            self._finish()

    def _run_read_only_actions(self) -> None:
        with self._step("run the actions") as step:
            for unit in self._cluster.units():
                result = self._run_action(step, unit, "check-service").get("result")
                if result != "Service is running":
                    step.failures.append(f"check-service on {unit} returned {result}")
            # Do not print the passwords; the clients already prove that they work.
            self._run_action(step, f"{APP}/0", "get-initial-admin-password")
            self._run_action(step, f"{APP}/0", "get-sentinel-password")
            self._wait_until_healthy(step, units=3)

    def _flush_and_restore(self) -> None:
        cluster = self._cluster
        with self._step("turn on continuous backup to S3") as step:
            self._model.config(APP, {"continuous-backup": True})
            now = pitr.moment_at(step.start_s)
            self._wait_until_healthy(step, units=3, more=lambda: pitr.not_recorded(cluster, now))
        with self._step("FLUSHALL deletes all data") as step:
            cluster.ask(self._primary(), "redis", "FLUSHALL")
            self._wait_until_healthy(step, units=3, more=self._flush_not_listed)
            # Each client numbers its writes in order, so FLUSHALL has deleted exactly those below
            # the first number still in Redis.
            left = self._writers.stored(cluster.access)
            first = {client: left[key][0] for client, key in self._writers.keys.items()}
            step.deletes = lambda client, *_: range(first[client])
        with self._step("restore to just before FLUSHALL") as step:

            def since_flush(
                client: str, writes: Sequence[Write], stored: Sequence[int]
            ) -> set[int]:
                if first[client] in stored:
                    step.failures.append(f"the {TITLES[client]} has a write from after FLUSHALL")
                later = [write for write in writes if write.number >= first[client]]
                return checker.newer_than(later, stored, 0.0)

            step.deletes = since_flush
            leader = cluster.leader()
            moment = pitr.listed(cluster, "flushes")[0]["restore-to-time"]
            self._progress.say(f"   list-backups shows FLUSHALL: restore restore-to-time={moment}")
            self._run_action(step, leader, "restore", {"restore-to-time": moment})
            self._wait_until_healthy(
                step, units=3, more=lambda: pitr.not_restored(cluster, leader, moment)
            )

    def _flush_not_listed(self) -> list[str]:
        return [] if pitr.listed(self._cluster, "flushes") else ["FLUSHALL is not listed yet"]

    def _primary(self) -> str:
        primary = self._cluster.primary()
        if primary is None:
            raise ClusterError("There should be one primary")
        return primary

    def _run_action(
        self, step: Step, unit: str, action: str, params: dict[str, str] | None = None
    ) -> dict[str, str]:
        result = self._model.run(unit, action, params)
        if result.status != "completed":
            step.failures.append(f"{action} on {unit} failed: {result.message}")
        return result.results

    @contextmanager
    def _step(self, name: str) -> Iterator[Step]:
        step = Step(name, time.monotonic())
        self.steps.append(step)
        self._progress.say(f"{len(self.steps)}. {name}")
        try:
            yield step
            step.end_s = time.monotonic()
            self._check(step)
        except TRIAL_ERRORS as e:
            step.end_s = step.end_s or time.monotonic()
            step.failures.append(str(e))
            raise
        self._progress.say(f"   {step.summary()}")
        for text in step.failures:
            self._progress.say(short(f"   FAILED: {text}"))
        # Let pending hooks finish, so that they do not affect the next step.
        self._model.wait_idle(STEP_LIMIT_S)

    def _wait_until_healthy(
        self, step: Step, units: int, more: Callable[[], list[str]] = list
    ) -> None:
        broken: set[str] = set()

        def other_problems() -> list[str]:
            broken.update(self._cluster.broken())
            return more() + self._writers.silent(OUTAGE_S)

        def report(found: list[str]) -> None:
            self._show(
                step.start_s, found[0] if found else "checking that the cluster stays healthy"
            )

        left_s = step.start_s + STEP_LIMIT_S - time.monotonic()
        outcome = self._cluster.until_right(units, other_problems, left_s, report)
        if outcome.since_s is None:
            step.failures += outcome.missing
        else:
            step.settled_s = outcome.since_s - step.start_s
        step.failures += sorted(broken)

    def _show(self, since_s: float, text: str) -> None:
        count = len(checker.acknowledged(self.logs["follow"].read()))
        state = next(iter(self._writers.silent(GAP_SHOWN_S)), text)
        self._progress.update(f"   {time.monotonic() - since_s:5.1f} s  {count:6} writes  {state}")

    def _watch(self, text: str, seconds: float) -> None:
        start_s = time.monotonic()
        while time.monotonic() < start_s + seconds:
            self._show(start_s, text)
            time.sleep(POLL_S)

    def _check(self, step: Step) -> None:
        """Read all writes back, and attribute new losses to this step."""
        written = self._writers.written()
        stored = self._writers.stored(self._cluster.access)
        step.failures += self._writers.ended()
        for client, key in self._writers.keys.items():
            writes = written[client]
            missing = set(checker.lost(writes, stored[key])) - self._lost[client]
            own = missing.intersection(step.deletes(client, writes, stored[key]))
            missing -= own
            self._lost[client] |= missing
            step.lost[client] += len(missing)
            step.deleted[client] = len(own)
            step.gaps_s[client] = checker.longest_gap_s(writes, step.start_s, step.end_s)
            if missing:
                step.failures.append(f"{len(missing)} writes of the {TITLES[client]} are lost")

    def _finish(self) -> None:
        """Run a final check for writes lost since the last step."""
        last = self.steps[-1]
        self._watch("the last writes", HOLD_S)
        self._check(last)
        # A restore begins a timeline, whose base backup may still run.
        last.failures += self._cluster.until_idle() or self._cluster.not_active(3)


def draw_chart(demo: Demo) -> str:
    """Return an SVG chart of the Sentinel client's writes."""
    writes = demo.logs["follow"].read()
    start_s, end_s = demo.started_s, time.monotonic()
    acked = checker.acknowledged(writes)
    if acked:
        end_s = acked[-1].end_s
    lost = sum(step.lost["follow"] for step in demo.steps)
    gaps = checker.gaps(writes, acked[0].end_s if acked else start_s, end_s, GAP_SHOWN_S)
    return chart.draw(
        chart.Chart(
            title="Writes to redis-k8s while it is killed, grown, shrunk and restored",
            subtitle=f"{lost} acknowledged writes lost, of the Sentinel client's {len(acked):,}. "
            f"Red: over {GAP_SHOWN_S} s without one.",
            unit="writes per second",
            rates=checker.per_second(writes, start_s, end_s, 0.5),
            gaps=[(gap.start_s - start_s, gap.end_s - start_s) for gap in gaps],
            columns=COLUMNS,
            steps=[
                chart.Step(
                    step.name,
                    step.start_s - start_s,
                    step.end_s - start_s,
                    step.cells(),
                    not step.failures,
                )
                for step in demo.steps
            ],
            end_s=end_s - start_s,
            notes=(*COLUMN_NOTES, *CLIENT_NOTES),
        )
    )


def deploy(cluster: Cluster, name: str, progress: Progress) -> None:
    """Deploy three units and wait until they are healthy, or raise ``ClusterError``."""
    start_s = time.monotonic()
    progress.say(f"Deploying 3 units of {name} in the lab, with real Redis and Pebble")
    progress.say(f"   the server is {server_image.describe()}")

    def report(found: list[str]) -> None:
        if found:
            progress.update(f"   {time.monotonic() - start_s:5.1f} s  {found[0]}")

    cluster.form(3, report=report)
    progress.say(f"   3 units serve after {time.monotonic() - start_s:.1f} s")
    cluster.model.wait_idle(STEP_LIMIT_S)


def show(demo: Demo, svg: Path, progress: Progress) -> bool:
    """Print the results, write the chart, and return whether all steps passed."""
    rows = [(step.name, *step.cells(), "FAILED" if step.failures else "ok") for step in demo.steps]
    progress.say(table.render(("step", *COLUMNS, "result"), rows))
    print(*COLUMN_NOTES, sep="\n")
    svg.write_text(draw_chart(demo))
    failures = [f"{step.name}: {text}" for step in demo.steps for text in step.failures]
    for text in failures:
        print(short(f"FAILED: {text}"))
    acknowledged = sum(len(checker.acknowledged(log.read())) for log in demo.logs.values())
    lost = sum(step.lost.total() for step in demo.steps)
    print(f"Redis acknowledged {acknowledged:,} writes of the four clients, and lost {lost}.")
    deleted = [step.deleted.total() for step in demo.steps if step.deleted.total()]
    if len(deleted) == 2 and not failures:
        print(
            f"FLUSHALL deleted {deleted[0]:,} writes, and the restore brought back all of them: "
            "0 acknowledged writes lost.\n"
            f"It undid the {deleted[1]:,} writes since FLUSHALL, which the old timeline keeps."
        )
    progress.say(f"A picture of the writes over time: {svg}")
    return not failures


def run(cluster: Cluster, svg: Path, progress: Progress, load: float) -> bool:
    """Run the demo on a deployed cluster, print the results, and return whether it passed."""
    with tempfile.TemporaryDirectory() as folder:
        demo = Demo(cluster, Path(folder), progress)
        complete = False
        try:
            demo.run()
            complete = True
        except TRIAL_ERRORS as e:
            progress.say(short(f"FAILED, stopping the demo: {e}"))
        finally:
            demo.close()
        passed = show(demo, svg, progress) and complete
        if note := busy_note(load, demo.steps):
            progress.say(note)
        return passed


def save_log(model: Model, file: Path) -> None:
    """Save the model's log, if available, and print its last warnings."""
    try:
        lines = model.log()
    except LabError as e:
        print(f"There is no log: {e}")
        return
    file.write_text("\n".join(lines) + "\n")
    warnings = [line for line in lines if " WARNING " in line or " ERROR " in line]
    print(
        f"The log is in {file}. Its last warnings:", *map(short, warnings[-LOG_TAIL:]), sep="\n  "
    )


def main() -> int:
    parser = argparse.ArgumentParser(prog="demo", description=__doc__)
    parser.add_argument("--charm", type=Path, default=ROOT, help="the charm's directory")
    server_image.add_option(parser)
    parser.add_argument("--svg", type=Path, default=Path("demo.svg"), help="chart output file")
    parser.add_argument("--model", default="demo", help="the model's name")
    parser.add_argument("--keep", action="store_true", help="leave the model running")
    options = parser.parse_args()
    progress = Progress()
    start_s, load = time.monotonic(), os.getloadavg()[0]

    charm = options.charm.resolve()
    cluster = Cluster(options.model, charm)
    model = cluster.model
    passed = False
    try:
        deploy(cluster, read_meta(charm).name, progress)
        passed = run(cluster, options.svg, progress, load)
    except TRIAL_ERRORS as e:
        print(short(f"FAILED: {e}"))
    except KeyboardInterrupt:
        return 130
    finally:
        if not passed:
            save_log(model, options.svg.with_suffix(".log"))
        if options.keep:
            cluster.close()
            print(f"The model {model.name} is kept: .venv/bin/python -m trials --help")
        else:
            cluster.destroy()
    print(f"{'Passed' if passed else 'FAILED'} in {time.monotonic() - start_s:.0f} s")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
