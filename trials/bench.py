# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a charm costs: the hooks of a deployment and of a quiet model, for several sizes.

``make bench``, ``make bench CHARM=DIR``, or ``make bench BESIDE=DIR`` for the charm and another
one in turn, with their ratio and the bars (``beside``). It knows nothing of the charm but that its
units become active, and that check-service, where there is one, is an action that changes nothing.
Beside another one, a charm that tells the passwords of Redis and Sentinel also loses pods.
"""

import argparse
import json
import os
import platform
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from lab.client import Model, cache
from lab.model import HookRecord
from lab.packing import pack, read_meta
from trials import comparison, waiting
from trials.clients import checker, table, topology
from trials.clients.writer import WriterProcess

ROOT = Path(__file__).parents[1]
SIZES = (1, 3, 5, 9)
HOLD_S = 3.0
"""How long all units must be active and idle before a deployment counts as done."""
POLL_S = 0.1
LIMIT_S = 120.0
FIELD = {"profile": "field"}
"""Hook tools, pods and names take the time that they take in the field."""
LIMIT_PER_UNIT_S = 20.0
STUCK_S = 12.0
"""After so long without a hook nothing but update-status is to come."""
LOOK = "check-service"
LOGINS = {"get-initial-admin-password", "get-sentinel-password"}
"""The actions that tell a client how to log in."""
SENTINEL_LEARNS_S = 12.0
"""A Sentinel asks the primary for its replicas every 10 s; before that it cannot fail over."""
WRITE_PERIOD_S = 0.05


@dataclass
class Cost:
    """What some runs of dispatch cost together."""

    hooks: int = 0
    failed: int = 0
    cpu_s: float = 0.0
    wall_s: float = 0.0
    tools: int = 0

    def add(self, record: HookRecord) -> None:
        """Count one more run."""
        self.hooks += 1
        self.failed += record.rc != 0
        self.cpu_s += record.cpu_s
        self.wall_s += record.wall_s
        self.tools += sum(record.tools.values())


@dataclass
class Costs:
    """Costs in all, by the name of the hook, and how often each hook tool was called."""

    total: Cost = field(default_factory=Cost)
    by_hook: dict[str, Cost] = field(default_factory=dict)
    by_tool: dict[str, int] = field(default_factory=dict)

    @property
    def cpu_per_hook_s(self) -> float:
        """Processor time of one run; 0 without any."""
        return self.total.cpu_s / max(1, self.total.hooks)


def costs(records: Sequence[HookRecord]) -> Costs:
    """Return what these runs cost."""
    found = Costs()
    tools: Counter[str] = Counter()
    for record in records:
        found.total.add(record)
        found.by_hook.setdefault(record.name, Cost()).add(record)
        tools.update(record.tools)
    found.by_tool = dict(tools.most_common())
    return found


@dataclass
class Comeback:
    """What followed the deletion of pods.

    Attributes:
        no_write_s: the longest time without a write for a client that follows Sentinel; ``None``
            if it never wrote again.
        active_s: from the deletion until all units showed the status active, and kept it.
        idle_s: until they had no hook left either, as ``Run.active_s``.
        stuck: as in ``Run``.
        hooks: those from the deletion on.
    """

    no_write_s: float | None
    active_s: float | None
    idle_s: float | None
    stuck: int
    hooks: Costs


@dataclass
class Run:
    """One deployment of one size.

    Attributes:
        units: how many.
        active_s: from the order until all units were active and idle and stayed so, without the
            time in which they waited for update-status; ``None`` if that never came, and then
            ``states`` says what they were.
        stuck: how often they waited for update-status, and got it at once.
        deploy: the hooks until then.
        rest: the update-status hooks on the quiet model that come after another one.
        look: those that come after an action; none where the charm has no such action.
        states: the units' last statuses.
        related: as ``rest`` and ``look``, once the application is related to another one.
        one_pod: after the primary's pod was deleted; ``None`` if that was not tried.
        all_pods: the same for all pods at once.
    """

    units: int
    active_s: float | None
    stuck: int
    deploy: Costs
    rest: Costs
    look: Costs
    states: dict[str, str]
    related: tuple[Costs, Costs] | None = None
    one_pod: Comeback | None = None
    all_pods: Comeback | None = None

    @property
    def cpu_per_unit_s(self) -> float:
        """Processor time of the deployment's hooks for each unit."""
        return self.deploy.total.cpu_s / self.units


def _states(model: Model, app: str) -> dict[str, str]:
    units = model.status()["applications"][app]["units"]
    return {
        name: f"{unit['workload']['current']} {unit['agent']['current']}"
        for name, unit in units.items()
    }


class Watch:
    """Tells when a deployment has come to its end, from what the units show.

    Attributes:
        stuck: how often nobody had anything to do though not all were active.
    """

    def __init__(self, units: int):
        self.stuck = 0
        self._units = units
        self._active_s: float | None = None
        self._idle_s: float | None = None
        self._shown_s: float | None = None
        self._waited_s = 0.0
        self._done = False

    def see(self, states: Sequence[str], now_s: float) -> str:
        """Return "done", "stuck" (update-status is to come now) or "" for what is seen now."""
        active = list(states) == ["active idle"] * self._units
        idle = len(states) == self._units and all(each.endswith(" idle") for each in states)
        self._active_s = (self._active_s or now_s) if active else None
        shown = [each.split()[0] for each in states] == ["active"] * self._units
        self._shown_s = (self._shown_s or now_s) if shown else None
        self._idle_s = (self._idle_s or now_s) if idle and not active else None
        if self._active_s is not None and now_s - self._active_s >= HOLD_S:
            self._done = True
            return "done"
        if self._idle_s is not None and now_s - self._idle_s >= STUCK_S:
            self.stuck += 1
            self._waited_s += now_s - self._idle_s
            self._idle_s = None
            return "stuck"
        return ""

    def taken_s(self, start_s: float) -> float | None:
        """Return how long it took from ``start_s``, without waiting; None if it is not over."""
        if self._active_s is None or not self._done:
            return None
        return self._active_s - start_s - self._waited_s

    def shown_s(self, start_s: float) -> float | None:
        """Return the same until all showed the status active, though hooks may have run on."""
        if self._shown_s is None or not self._done:
            return None
        return self._shown_s - start_s - self._waited_s


def wait_for(model: Model, app: str, units: int, limit_s: float) -> Watch:
    """Wait until a deployment has come to its end, or its time is over."""
    watch = Watch(units)
    deadline_s = time.monotonic() + limit_s
    while (now_s := time.monotonic()) < deadline_s:
        states = _states(model, app)
        seen = watch.see(list(states.values()), now_s)
        if seen == "done":
            break
        if seen == "stuck":
            # Juju's own comes within five minutes.
            for name in states:
                model.update_status(name)
        time.sleep(POLL_S)
    return watch


def update_status(model: Model, unit: str) -> list[HookRecord]:
    """Let one unit run update-status, and return its record; empty if none came in time."""
    before = len(model.hooks())
    model.update_status(unit)
    deadline_s = time.monotonic() + LIMIT_PER_UNIT_S
    while time.monotonic() < deadline_s:
        for record in model.hooks(since=before):
            if (record.unit, record.name) == (unit, "update-status"):
                return [record]
        time.sleep(POLL_S)
    return []


@dataclass(frozen=True)
class Related:
    """Another application, which a charm is related to once it has rested.

    Attributes:
        charm: packed, or its directory.
        endpoints: which have the same name on both sides.
    """

    charm: Path
    endpoints: tuple[str, ...]

    def join(self, model: Model, app: str) -> None:
        """Relate it, and wait until nobody has anything to do."""
        other = read_meta(self.charm).name
        model.deploy(self.charm, app=other)
        for endpoint in self.endpoints:
            model.integrate(f"{app}:{endpoint}", f"{other}:{endpoint}")
        model.wait_idle(LIMIT_S, hold_s=HOLD_S)


def rested(model: Model, app: str, rounds: int, looks: bool) -> tuple[Costs, Costs]:
    """Return what update-status costs, after another one and after an action that looks.

    Args:
        model: it is quiet.
        app: whose units run it, one at a time: nothing else wants the processor.
        rounds: how often each does.
        looks: whether there is such an action.
    """
    rest: list[HookRecord] = []
    look: list[HookRecord] = []
    for name in list(_states(model, app)) * rounds:
        if looks:
            model.run(name, LOOK)
            look += update_status(model, name)
        rest += update_status(model, name)
    return costs(rest), costs(look)


def delete_pods(model: Model, app: str, limit_s: float) -> tuple[Comeback, Comeback]:
    """Delete the primary's pod, then all pods, as kubectl does, while a client writes."""
    access = topology.ask_access(model, app)
    units = model.status()["applications"][app]["units"]
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "writes"
        writer = WriterProcess(model.spawn, access, key="bench", log=file, period_s=WRITE_PERIOD_S)
        try:
            log = checker.WriteLog(file)
            time.sleep(SENTINEL_LEARNS_S)
            host = checker.acknowledged(log.read())[-1].host
            primary = [name for name, unit in units.items() if unit["host"] == host]
            one_pod = _comeback(model, app, primary, log, limit_s)
            time.sleep(SENTINEL_LEARNS_S)
            return one_pod, _comeback(model, app, list(units), log, limit_s)
        finally:
            writer.stop()


def _comeback(
    model: Model, app: str, deleted: Sequence[str], log: checker.WriteLog, limit_s: float
) -> Comeback:
    units, before = len(_states(model, app)), len(model.hooks())
    start_s = time.monotonic()
    for name in deleted:
        model.kill_pod(name, graceful=True)

    def not_started() -> list[str]:
        started = {record.unit for record in model.hooks(since=before) if record.name == "start"}
        return [name for name in deleted if name not in started]

    # Until then a unit may show the status that it had in the pod before.
    waiting.until(not_started, limit_s, hold_s=0.0)
    watch = wait_for(model, app, units, limit_s)
    active_s = time.monotonic()

    def not_served() -> list[str]:
        return [] if checker.acknowledged(log.read())[-1].start_s > active_s else ["no write"]

    is_served = waiting.until(not_served, limit_s, hold_s=0.0).since_s is not None
    gap_s = checker.longest_gap_s(log.read(), start_s, time.monotonic())
    return Comeback(
        no_write_s=gap_s if is_served else None,
        active_s=watch.shown_s(start_s),
        idle_s=watch.taken_s(start_s),
        stuck=watch.stuck,
        hooks=costs(model.hooks(since=before)),
    )


def measure(
    charm: Path,
    app: str,
    units: int,
    rounds: int,
    image: str = "",
    settings: Mapping[str, str] = FIELD,
    related: Related | None = None,
    deletes: bool = False,
) -> Run:
    """Deploy a packed charm, let it rest, and return what that cost.

    Args:
        charm: a charm that `pack` made, so that installing its packages is no part of it.
        app: the name of the application.
        units: how many units.
        rounds: how many update-status hooks each unit runs at rest.
        image: what the containers start from; empty for the one that the charm names.
        settings: of the lab.
        related: to whom it is related then, to rest once more.
        deletes: whether it loses pods in the end, if it has the actions ``LOGINS``.
    """
    limit_s = LIMIT_S + LIMIT_PER_UNIT_S * units
    model = Model(f"bench-{os.getpid()}-{units}")
    try:
        # No update-status but those that are asked for.
        model.start({"update_status_s": 86400, **settings})
        meta = read_meta(charm)
        model.deploy(charm, app=app, units=units, resources=meta.made_from(image))
        start_s = time.monotonic()
        watch = wait_for(model, app, units, limit_s)
        active_s = watch.taken_s(start_s)
        deployed = model.hooks()
        rounds, looks = rounds if active_s is not None else 0, LOOK in meta.actions
        rest, look = rested(model, app, rounds, looks)
        again = None
        if related is not None and rounds:
            related.join(model, app)
            again = rested(model, app, rounds, looks)
        one_pod = all_pods = None
        if deletes and active_s is not None and LOGINS <= meta.actions.keys():
            one_pod, all_pods = delete_pods(model, app, limit_s)
        return Run(
            units=units,
            active_s=active_s,
            stuck=watch.stuck,
            deploy=costs(deployed),
            rest=rest,
            look=look,
            states=_states(model, app),
            related=again,
            one_pod=one_pod,
            all_pods=all_pods,
        )
    finally:
        model.destroy()


def growth(runs: Sequence[Run]) -> dict[str, float]:
    """Return how much more a unit of nine costs than one of three, as factors.

    Returns:
        ``deploy`` and ``rest`` (CPU of the hooks of a deployment, and of one update-status);
        empty when one of the two sizes was not measured. A unit gets two hooks for each of its
        peers, so the first grows with any charm.
    """
    by_size = {run.units: run for run in runs}
    if not {3, 9} <= by_size.keys():
        return {}
    three, nine = by_size[3], by_size[9]
    pairs = {
        "deploy": (three.cpu_per_unit_s, nine.cpu_per_unit_s),
        "rest": (three.rest.cpu_per_hook_s, nine.rest.cpu_per_hook_s),
    }
    return {name: more / less for name, (less, more) in pairs.items() if less}


def rows_of(run: Run) -> list[tuple[str, float | None]]:
    """Return the lines of a table about one run."""
    deploy, rest, look = run.deploy.total, run.rest.total, run.look.total
    each, resting, looking = (max(1, cost.hooks) for cost in (deploy, rest, look))
    return [
        ("deploy: until active, s", run.active_s),
        ("deploy: hooks", deploy.hooks),
        ("deploy: hooks that failed", deploy.failed),
        ("deploy: hook tool calls", deploy.tools),
        ("deploy: CPU of all hooks, s", deploy.cpu_s),
        ("deploy: CPU of hooks per unit, s", run.cpu_per_unit_s),
        ("deploy: CPU per hook, ms", run.deploy.cpu_per_hook_s * 1000),
        ("deploy: wall per hook, ms", deploy.wall_s / each * 1000),
        ("update-status at rest: CPU, ms", run.rest.cpu_per_hook_s * 1000),
        ("update-status at rest: wall, ms", rest.wall_s / resting * 1000),
        ("update-status at rest: tool calls", rest.tools / resting),
        ("update-status after an action: CPU, ms", run.look.cpu_per_hook_s * 1000),
        ("update-status after an action: wall, ms", look.wall_s / looking * 1000),
        ("update-status after an action: tool calls", look.tools / looking),
        *(_related_rows(*run.related) if run.related else ()),
    ]


def _related_rows(rest: Costs, look: Costs) -> list[tuple[str, float | None]]:
    return [
        ("related, update-status at rest: CPU, ms", rest.cpu_per_hook_s * 1000),
        ("related, update-status after an action: CPU, ms", look.cpu_per_hook_s * 1000),
    ]


def _number(value: float | None) -> str:
    if value is None:
        return "never"
    return f"{value:g}" if value == int(value) else f"{value:.1f}"


def show(results: dict[str, list[Run]]) -> str:
    """Return the table of all charms, with their ratio when there are two."""
    names = list(results)
    head = ["units", *names]
    if len(names) == 2:
        head.append(f"{names[0]} / {names[1]}")
    rows = []
    for runs in zip(*results.values(), strict=True):
        for lines in zip(*map(rows_of, runs), strict=True):
            values = [value for _, value in lines]
            row = [f"{runs[0].units}  {lines[0][0]}", *map(_number, values)]
            if len(values) == 2:
                first, second = values
                row.append(f"{first / second:.2f}" if first is not None and second else "-")
            rows.append(row)
    grown = [growth(runs) for runs in results.values()]
    for name, text in (("deploy", "deploy: CPU per unit"), ("rest", "update-status: CPU")):
        if any(grown):
            cells = [f"{factors[name]:.2f}" if name in factors else "-" for factors in grown]
            rows.append(
                [f"{text}, 9 units / 3 units", *cells, *["-"] * (len(head) - len(cells) - 1)]
            )
    return table.render(head, rows)


def show_hooks(run: Run) -> str:
    """Return the table of the hooks of one deployment, the dearest first."""
    ordered = sorted(run.deploy.by_hook.items(), key=lambda item: -item[1].cpu_s)
    rows = [
        (
            name,
            str(cost.hooks),
            f"{cost.tools / cost.hooks:.1f}",
            f"{cost.cpu_s / cost.hooks * 1000:.0f}",
            f"{cost.wall_s / cost.hooks * 1000:.0f}",
        )
        for name, cost in ordered
    ]
    return table.render(("hook", "runs", "tools each", "CPU ms each", "wall ms each"), rows)


def show_tools(run: Run) -> str:
    """Return the table of the hook tools: in one hook at rest, and in the deployment."""
    deployed, rest = run.deploy.by_tool, run.rest.by_tool
    resting = max(1, run.rest.total.hooks)
    rows = [
        (name, f"{rest.get(name, 0) / resting:.1f}", str(deployed.get(name, 0)))
        for name in sorted(
            {*deployed, *rest}, key=lambda n: (-rest.get(n, 0), -deployed.get(n, 0), n)
        )
    ]
    rows.append(("all", f"{run.rest.total.tools / resting:.1f}", str(run.deploy.total.tools)))
    return table.render(("hook tool", "calls at rest", "calls in the deployment"), rows)


def names_of(charms: Sequence[Path]) -> list[str]:
    """Return a short name for each charm: its directory's, numbered if they are the same."""
    names = [charm.name for charm in charms]
    if len(set(names)) == len(names):
        return names
    return [f"{number}:{name}" for number, name in enumerate(names, 1)]


def main() -> int:
    """Measure; return 0 when all units became active each time and no hook failed."""
    parser = argparse.ArgumentParser(prog="bench", description=__doc__)
    parser.add_argument("--charm", type=Path, nargs="+", default=[ROOT], help="charm directories")
    parser.add_argument("--image", default="", help="of the containers, see lab/README.md")
    parser.add_argument("--beside", type=Path, help="another charm, in turn with the first")
    parser.add_argument("--turns", type=int, default=3, help="deployments of each, with --beside")
    parser.add_argument("--sizes", type=int, nargs="+", help="units; 1 3 5 9, beside another 3")
    parser.add_argument("--rounds", type=int, default=3, help="update-status per unit at rest")
    parser.add_argument("--relate", nargs="+", default=[], help="a charm and shared endpoints")
    parser.add_argument("--set", nargs="+", default=[], metavar="K=V", help="settings of the lab")
    parser.add_argument("--json", type=Path, default=Path("bench.json"), help="all figures")
    options = parser.parse_args()
    paths = [*options.charm, *([options.beside] if options.beside else [])]
    charms = [charm.resolve() for charm in paths]
    if options.beside and len(charms) != 2:
        parser.error("--beside compares one charm with another")
    names = names_of(charms)
    settings = {**FIELD, **dict(each.split("=", 1) for each in options.set)}
    sizes = options.sizes or ([3] if options.beside else list(SIZES))
    turns = options.turns if options.beside else 1
    deletes = options.beside is not None
    related = None
    if options.relate:
        related = Related(Path(options.relate[0]).resolve(), tuple(options.relate[1:]))
    results: dict[str, list[Run]] = {name: [] for name in names}
    with tempfile.TemporaryDirectory() as folder:
        packed = {}
        for name, charm in zip(names, charms, strict=True):
            packed[name] = Path(folder) / name.replace(":", "-")
            pack(charm, packed[name], cache())
        for units in sizes:
            for turn in range(turns):
                # Each comes first in turn, so that what drifts on the machine meets both alike.
                for name in reversed(names) if turn % 2 else names:
                    print(f"{name}: {units} units ...", file=sys.stderr, flush=True)
                    app = read_meta(packed[name]).name
                    rounds, image = options.rounds, options.image
                    run = measure(
                        packed[name], app, units, rounds, image, settings, related, deletes
                    )
                    results[name].append(run)
    report: dict[str, Any] = {
        "machine": {"cpus": os.cpu_count(), "python": platform.python_version()},
        "charms": {
            name: {"directory": str(charm), "growth_3_to_9": growth(results[name])}
            | {"runs": [asdict(run) for run in results[name]]}
            for name, charm in zip(names, charms, strict=True)
        },
    }
    options.json.write_text(json.dumps(report, indent=1) + "\n")
    if options.beside:
        print(comparison.show(results))
    else:
        print(show(results))
        for name, runs in results.items():
            for run in runs:
                if run.units == min(sizes, key=lambda size: abs(size - 3)):
                    print(f"\n{name}, {run.units} units: the hooks of the deployment")
                    print(show_hooks(run))
                    print(f"\n{name}, {run.units} units: the hook tools")
                    print(show_tools(run))
    wrong = [
        f"{name}, {run.units} units: {run.states if run.active_s is None else 'hooks failed'}"
        for name, runs in results.items()
        for run in runs
        if run.active_s is None or run.deploy.total.failed or run.rest.total.failed
    ]
    wrong += [
        f"{name}, {run.units} units: did not come back well after a deletion of pods"
        for name, runs in results.items()
        for run in runs
        for back in (run.one_pod, run.all_pods)
        if back is not None
        and (None in (back.no_write_s, back.active_s) or back.hooks.total.failed)
    ]
    for text in wrong:
        print(f"WRONG: {text}")
    print(f"\nAll figures: {options.json}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
