# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm at work, seen live: deployed, disturbed, grown, shrunk, restored, under writes.

``make demo``. One client follows Sentinel, one holds on to the address it has, and two know only
the primary Service: one of them reconnects after an error, one keeps its connection. All number
their writes, and after every step all that was acknowledged must be there, and every Sentinel
must be right. In the end somebody deletes all data, and a restore to just before that brings
back every write. It exits with 1 for lost writes or a cluster that does not recover, never for a
slow machine.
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
from trials import object_store, rewinding
from trials.clients import chart, checker, table, wire
from trials.clients.writer import Write
from trials.cluster import APP, ROOT, TROUBLE, Cluster, ClusterError
from trials.waiting import HOLD_S, LOOK_EVERY_S
from trials.writers import TITLES, Writers

GROWN = 5
"""How many units there are at most."""
BEFORE_S = 3.0
"""Writes that nothing disturbs, so that the picture shows what is normal."""
STEP_LIMIT_S = 300.0
SLOW_STEP_S = 60.0
"""On an idle machine a step takes 20 s at most."""
SILENT_S = 1.0
"""A client without a reply for longer is not served. A busy machine causes shorter pauses."""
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
"""The clients whose gaps the table has."""
COLUMNS = ("gap: Sentinel", "gap: Service", "gap: pooled", "lost", "deleted", "healthy after")
CLIENT_NOTES = tuple(f"The {TITLES[client]} {text}." for client, text in CLIENTS.items())
COLUMN_NOTES = (
    "Gap: the longest time for which that client could not write.",
    "Lost: acknowledged writes of any client that are gone. Deleted: on purpose, by the step.",
    "The restore brings back all that FLUSHALL has deleted, and deletes what was written since.",
)


def short(text: str) -> str:
    """Return a text as one line that a terminal can show."""
    line = " ".join(text.splitlines())
    return line if len(line) <= LINE_WIDTH else f"{line[: LINE_WIDTH - 3]}..."


def busy_note(load: float, steps: Sequence["Step"]) -> str | None:
    """Return that the timings mean little; ``load`` is the load average before the demo."""
    is_slow = any(step.end_s - step.start_s > SLOW_STEP_S for step in steps)
    if load < (os.cpu_count() or 1) / 2 and not is_slow:
        return None
    return "This machine was too busy for meaningful timings. Lost writes are counted exactly."


class Progress:
    """One line that changes on a terminal; a line now and then in a file."""

    def __init__(self) -> None:
        self._live = sys.stdout.isatty()
        self._shown_s = 0.0

    def update(self, text: str) -> None:
        """Show what is so at this moment."""
        if self._live:
            width = shutil.get_terminal_size().columns
            print("\r\033[K" + text[: width - 1], end="", flush=True)
        elif time.monotonic() - self._shown_s > 5:
            self._shown_s = time.monotonic()
            print(short(text), flush=True)

    def say(self, text: str) -> None:
        """Show a line that stays."""
        print(("\r\033[K" if self._live else "") + text, flush=True)


@dataclass
class Step:
    """One step and what came of it.

    Attributes:
        name: what was done.
        start_s: when, on the monotonic clock.
        end_s: when it was over.
        settled_s: seconds until every Sentinel was right and the clients wrote; ``None`` if that
            never came.
        gaps_s: by client, the longest time without an acknowledged write.
        deletes: by a client, its records and what is stored, the numbers that the step deletes.
        lost: by client, how many acknowledged writes are gone.
        deleted: by client, those that the step itself has deleted, which are not lost.
        wrong: what was not as it must be, in sentences.
    """

    name: str
    start_s: float
    end_s: float = 0.0
    settled_s: float | None = None
    gaps_s: dict[str, float] = field(default_factory=dict)
    deletes: Callable[[str, Sequence[Write], Sequence[int]], Collection[int]] = lambda *_: ()
    lost: Counter[str] = field(default_factory=Counter)
    deleted: Counter[str] = field(default_factory=Counter)
    wrong: list[str] = field(default_factory=list)

    def cells(self) -> tuple[str, ...]:
        """Return the texts of its row in the table."""
        settled = "never" if self.settled_s is None else f"{self.settled_s:.1f} s"
        gaps = (f"{self.gaps_s.get(client, 0.0):.2f} s" for client in TIMED)
        return *gaps, str(self.lost.total()), str(self.deleted.total()), settled

    def summary(self) -> str:
        """Return what came of it in one line; the table has the gap of each client."""
        *_, lost, _, settled = self.cells()
        health = "never healthy again" if self.settled_s is None else f"healthy after {settled}"
        gap_s = max(self.gaps_s.values(), default=0.0)
        return f"{health}; writes paused for {gap_s:.2f} s at most; {lost} writes lost"


class Demo:
    """Runs the steps one after the other on one cluster.

    Args:
        cluster: formed.
        folder: for the records of the writers.
        progress: shows what happens.

    Attributes:
        steps: those so far.
        logs: the records of the clients.
        started_s: when the first could write, on the monotonic clock.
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
        """Stop the writers; one that had ended by itself is the last step's failure."""
        wrong = self._writers.stop()
        if self.steps:
            self.steps[-1].wrong += wrong

    def run(self) -> None:
        """Run all steps."""
        self._progress.say("Four clients write all the time; every step checks for lost writes")
        for note in CLIENT_NOTES:
            self._progress.say(f"   {note}")
        self._watch("normal operation", BEFORE_S)
        with self._step("kill the primary's process") as step:
            self._model.kill_process(self._primary(), "redis", wire.SERVER)
            self._until_right(step, units=3)
        with self._step("kill the primary's pod") as step:
            self._model.kill_pod(self._primary())
            self._until_right(step, units=3)
        with self._step("scale from 3 to 5 units") as step:
            self._model.add_unit(APP, GROWN - 3)
            self._until_right(step, units=GROWN)
        highest = f"{APP}/{GROWN - 1}"
        with self._step(f"make {highest} the primary") as step:
            self._act(step, self._cluster.leader(), "switchover", {"unit": highest})
            self._until_right(step, units=5)
            if self._primary() != highest:
                step.wrong.append(f"{self._primary()} is the primary, not {highest}")
        with self._step("scale back to 3, removing the primary") as step:
            self._model.remove_unit(APP, 2)
            self._until_right(step, units=3)
        # What follows needs it; meanwhile the actions run.
        with object_store.related(self._model, APP, self._folder):
            self._run_the_actions()
            self._lose_all_and_restore()
            self._finish()

    def _run_the_actions(self) -> None:
        with self._step("run the actions") as step:
            for unit in self._cluster.units():
                said = self._act(step, unit, "check-service").get("result")
                if said != "Service is running":
                    step.wrong.append(f"check-service on {unit} says {said}")
            # Their values were used all the time; shown they are not.
            self._act(step, f"{APP}/0", "get-initial-admin-password")
            self._act(step, f"{APP}/0", "get-sentinel-password")
            self._until_right(step, units=3)

    def _lose_all_and_restore(self) -> None:
        cluster = self._cluster
        with self._step("turn on continuous backup to S3") as step:
            self._model.config(APP, {"continuous-backup": True})
            now = rewinding.moment_at(step.start_s)
            self._until_right(step, units=3, more=lambda: rewinding.not_recorded(cluster, now))
        with self._step("FLUSHALL deletes all data") as step:
            cluster.ask(self._primary(), "redis", "FLUSHALL")
            self._until_right(step, units=3, more=self._flush_not_listed)
            # So it is known to the write which of them came before the command.
            left = self._writers.stored(cluster.access)
            first = {client: left[key][0] for client, key in self._writers.keys.items()}
            step.deletes = lambda client, *_: range(first[client])
        with self._step("restore to just before FLUSHALL") as step:

            def since_flush(
                client: str, writes: Sequence[Write], stored: Sequence[int]
            ) -> set[int]:
                if first[client] in stored:
                    step.wrong.append(f"the {TITLES[client]} has a write from after FLUSHALL")
                later = [write for write in writes if write.number >= first[client]]
                return checker.newer_than(later, stored, 0.0)

            step.deletes = since_flush
            leader = cluster.leader()
            moment = rewinding.listed(cluster, "flushes")[0]["restore-to-time"]
            self._progress.say(f"   list-backups shows FLUSHALL: restore restore-to-time={moment}")
            self._act(step, leader, "restore", {"restore-to-time": moment})
            self._until_right(
                step, units=3, more=lambda: rewinding.not_restored(cluster, leader, moment)
            )

    def _flush_not_listed(self) -> list[str]:
        return [] if rewinding.listed(self._cluster, "flushes") else ["FLUSHALL is not listed yet"]

    def _primary(self) -> str:
        primary = self._cluster.primary()
        if primary is None:
            raise ClusterError("There should be one primary")
        return primary

    def _act(
        self, step: Step, unit: str, action: str, params: dict[str, str] | None = None
    ) -> dict[str, str]:
        result = self._model.run(unit, action, params)
        if result.status != "completed":
            step.wrong.append(f"{action} on {unit} failed: {result.message}")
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
        except TROUBLE as e:
            step.end_s = step.end_s or time.monotonic()
            step.wrong.append(str(e))
            raise
        self._progress.say(f"   {step.summary()}")
        for text in step.wrong:
            self._progress.say(short(f"   WRONG: {text}"))
        # The next step shall not meet what this one left to do.
        self._model.wait_idle(STEP_LIMIT_S)

    def _until_right(self, step: Step, units: int, more: Callable[[], list[str]] = list) -> None:
        broken: set[str] = set()

        def all_more() -> list[str]:
            broken.update(self._cluster.broken())
            return more() + self._writers.silent(SILENT_S)

        def tell(found: list[str]) -> None:
            self._show(
                step.start_s, found[0] if found else "checking that the cluster stays healthy"
            )

        left_s = step.start_s + STEP_LIMIT_S - time.monotonic()
        outcome = self._cluster.until_right(units, all_more, left_s, tell)
        if outcome.since_s is None:
            step.wrong += outcome.missing
        else:
            step.settled_s = outcome.since_s - step.start_s
        step.wrong += sorted(broken)

    def _show(self, since_s: float, text: str) -> None:
        count = len(checker.acknowledged(self.logs["follow"].read()))
        state = next(iter(self._writers.silent(GAP_SHOWN_S)), text)
        self._progress.update(f"   {time.monotonic() - since_s:5.1f} s  {count:6} writes  {state}")

    def _watch(self, text: str, seconds: float) -> None:
        start_s = time.monotonic()
        while time.monotonic() < start_s + seconds:
            self._show(start_s, text)
            time.sleep(LOOK_EVERY_S)

    def _check(self, step: Step) -> None:
        """Read everything back, and put what is newly missing down to this step."""
        written = self._writers.written()
        stored = self._writers.stored(self._cluster.access)
        step.wrong += self._writers.ended()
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
                step.wrong.append(f"{len(missing)} writes of the {TITLES[client]} are lost")

    def _finish(self) -> None:
        """Look once more when the writers have ended: nothing may have gone since its step."""
        last = self.steps[-1]
        self._watch("the last writes", HOLD_S)
        self._check(last)
        last.wrong += self._cluster.not_active(3)


def picture(demo: Demo) -> str:
    """Return the SVG of the writes of the client that follows Sentinel."""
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
                    not step.wrong,
                )
                for step in demo.steps
            ],
            end_s=end_s - start_s,
            notes=(*COLUMN_NOTES, *CLIENT_NOTES),
        )
    )


def deploy(cluster: Cluster, name: str, progress: Progress, image: str = "") -> None:
    """Deploy three units and wait until they serve.

    Raises:
        ClusterError: they never did; the text has what is not right.
    """
    start_s = time.monotonic()
    progress.say(f"Deploying 3 units of {name} in the lab, with real Redis and Pebble")
    if image:
        progress.say(f"   made from image {image}")

    def tell(found: list[str]) -> None:
        if found:
            progress.update(f"   {time.monotonic() - start_s:5.1f} s  {found[0]}")

    cluster.form(3, tell=tell)
    progress.say(f"   3 units serve after {time.monotonic() - start_s:.1f} s")
    cluster.model.wait_idle(STEP_LIMIT_S)


def show(demo: Demo, svg: Path, progress: Progress) -> bool:
    """Show the table, write the picture, and tell whether all was right."""
    rows = [(step.name, *step.cells(), "WRONG" if step.wrong else "ok") for step in demo.steps]
    progress.say(table.render(("step", *COLUMNS, "result"), rows))
    print(*COLUMN_NOTES, sep="\n")
    svg.write_text(picture(demo))
    wrong = [f"{step.name}: {text}" for step in demo.steps for text in step.wrong]
    for text in wrong:
        print(short(f"WRONG: {text}"))
    acknowledged = sum(len(checker.acknowledged(log.read())) for log in demo.logs.values())
    lost = sum(step.lost.total() for step in demo.steps)
    print(f"Redis acknowledged {acknowledged:,} writes of the four clients, and lost {lost}.")
    deleted = [step.deleted.total() for step in demo.steps if step.deleted.total()]
    if len(deleted) == 2 and not wrong:
        print(
            f"FLUSHALL deleted {deleted[0]:,} writes, and the restore brought back all of them: "
            "0 acknowledged writes lost.\n"
            f"It undid the {deleted[1]:,} writes since FLUSHALL, which the old timeline keeps."
        )
    progress.say(f"A picture of the writes over time: {svg}")
    return not wrong


def run(cluster: Cluster, svg: Path, progress: Progress, load: float) -> bool:
    """Run the demo on a formed cluster, show its results, and tell whether all was right."""
    with tempfile.TemporaryDirectory() as folder:
        demo = Demo(cluster, Path(folder), progress)
        complete = False
        try:
            demo.run()
            complete = True
        except TROUBLE as e:
            progress.say(short(f"WRONG, and the demo stops: {e}"))
        finally:
            demo.close()
        is_right = show(demo, svg, progress) and complete
        if note := busy_note(load, demo.steps):
            progress.say(note)
        return is_right


def keep_log(model: Model, file: Path) -> None:
    """Write the model's log to a file and print its last warnings, if it still has one."""
    try:
        lines = model.log()
    except LabError as e:
        print(f"There is no log: {e}")
        return
    file.write_text("\n".join(lines) + "\n")
    loud = [line for line in lines if " WARNING " in line or " ERROR " in line]
    print(f"The log is in {file}. Its last warnings:", *map(short, loud[-LOG_TAIL:]), sep="\n  ")


def main() -> int:
    """Run the demo; return 0 when everything was right."""
    parser = argparse.ArgumentParser(prog="demo", description=__doc__)
    parser.add_argument("--charm", type=Path, default=ROOT, help="the charm's directory")
    parser.add_argument("--image", default="", help="of the containers, see lab/README.md")
    parser.add_argument("--svg", type=Path, default=Path("demo.svg"), help="the picture")
    parser.add_argument("--model", default="demo", help="the model's name")
    parser.add_argument("--keep", action="store_true", help="leave the model running")
    options = parser.parse_args()
    progress = Progress()
    start_s, load = time.monotonic(), os.getloadavg()[0]

    charm = options.charm.resolve()
    cluster = Cluster(options.model, charm, image=options.image)
    model = cluster.model
    right = False
    try:
        deploy(cluster, read_meta(charm).name, progress, options.image)
        right = run(cluster, options.svg, progress, load)
    except TROUBLE as e:
        print(short(f"WRONG: {e}"))
    except KeyboardInterrupt:
        return 130
    finally:
        if not right:
            keep_log(model, options.svg.with_suffix(".log"))
        if options.keep:
            cluster.close()
            print(f"The model {model.name} is kept: .venv/bin/python -m trials --help")
        else:
            cluster.destroy()
    print(f"{'All right' if right else 'NOT RIGHT'} in {time.monotonic() - start_s:.0f} s")
    return 0 if right else 1


if __name__ == "__main__":
    sys.exit(main())
