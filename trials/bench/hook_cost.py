# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark the hooks of a charm, during deployment and when idle, at several sizes.

Run ``make bench``, ``make bench CHARM=DIR``, or ``make bench BESIDE=DIR`` to compare two charms.
Any charm whose units become active will do; its check-service action, if any, must be read-only. A
comparison also measures scaling and pod deletion, if the charm has the password actions.
"""

import json
import os
import platform
import sys
import tempfile
import time
from argparse import ArgumentError, ArgumentParser, Namespace
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from functools import partial
from pathlib import Path

from lab.client import Model, cache
from lab.model import HookRecord
from lab.packing import pack, read_meta
from lab.waiting import WaitTimeout, wait_until, wait_until_clear
from trials import server_image
from trials.bench import comparison, runner
from trials.bench.runner import Report, Reports
from trials.clients import checker, table, topology
from trials.clients.writer import WriterProcess
from trials.cluster import ROOT

SIZES = (1, 3, 5, 9)
HOLD_S = 3.0
"""How long all units must be active and idle before a deployment counts as done."""
POLL_S = 0.1
LIMIT_S = 120.0
FIELD_PROFILE = {"profile": "field"}
"""Lab settings that add a real cluster's delays to hook tools, pod starts and DNS."""
LIMIT_PER_UNIT_S = 20.0
STUCK_S = 12.0
"""Idle time after which non-active units are assumed to be waiting for update-status."""
READ_ONLY_ACTION = "check-service"
PASSWORD_ACTIONS = {"get-initial-admin-password", "get-sentinel-password"}
"""The actions that return the Redis and Sentinel passwords."""
REPLICA_DISCOVERY_S = 12.0
"""Wait before a pod deletion, because Sentinel needs up to 10 s to discover replicas."""
WRITE_PERIOD_S = 0.05


@dataclass
class Cost:
    """The total cost of several hook runs."""

    hooks: int = 0
    failed: int = 0
    cpu_s: float = 0.0
    wall_s: float = 0.0
    tools: int = 0

    def add(self, record: HookRecord) -> None:
        self.hooks += 1
        self.failed += record.rc != 0
        self.cpu_s += record.cpu_s
        self.wall_s += record.wall_s
        self.tools += sum(record.tools.values())


@dataclass
class Costs:
    """Hook costs in total and by hook name, and call counts by hook tool."""

    total: Cost = field(default_factory=Cost)
    by_hook: dict[str, Cost] = field(default_factory=dict)
    by_tool: dict[str, int] = field(default_factory=dict)

    @property
    def cpu_per_hook_s(self) -> float:
        """Mean CPU time of a hook; 0 if none ran."""
        return self.total.cpu_s / max(1, self.total.hooks)


def costs(records: Sequence[HookRecord]) -> Costs:
    found = Costs()
    tools: Counter[str] = Counter()
    for record in records:
        found.total.add(record)
        found.by_hook.setdefault(record.name, Cost()).add(record)
        tools.update(record.tools)
    found.by_tool = dict(tools.most_common())
    return found


@dataclass
class Recovery:
    """Measurements of the recovery from a pod deletion.

    Attributes:
        no_write_s: the longest write gap of a Sentinel client; ``None`` if writes never resumed.
        active_s: time from the deletion until all units stayed active.
        idle_s: time from the deletion until all units stayed active and idle.
        stuck: how often the units needed an update-status to make progress.
        hooks: cost of the hooks since the deletion.
    """

    no_write_s: float | None
    active_s: float | None
    idle_s: float | None
    stuck: int
    hooks: Costs


@dataclass
class Scaling:
    """The time until all units stayed active, and also idle, after a change of their number."""

    active_s: float | None
    idle_s: float | None
    hooks: Costs


@dataclass
class Run:
    """Measurements of one deployment.

    Attributes:
        active_s: time until all units stayed active and idle, excluding waits for update-status;
            ``None`` on a timeout.
        stuck: how often the units needed an update-status to make progress.
        deploy: cost of the deployment's hooks.
        rest: cost of idle update-status hooks that follow another update-status.
        look: cost of idle update-status hooks that follow a read-only action.
        states: the units' final statuses.
        related: ``rest`` and ``look``, measured again with a related application.
        one_pod: recovery from deleting the primary's pod, if measured.
        all_pods: recovery from deleting all pods at once, if measured.
        scaled: adding two units and removing them again, by a title such as ``3 to 5``.
    """

    units: int
    active_s: float | None
    stuck: int
    deploy: Costs
    rest: Costs
    look: Costs
    states: dict[str, str]
    related: tuple[Costs, Costs] | None = None
    one_pod: Recovery | None = None
    all_pods: Recovery | None = None
    scaled: dict[str, Scaling] = field(default_factory=dict)

    @property
    def cpu_per_unit_s(self) -> float:
        """CPU time of the deployment's hooks, per unit."""
        return self.deploy.total.cpu_s / self.units

    def failures(self) -> Iterator[str]:
        """Describe a deployment or recovery that timed out, or in which a hook failed."""
        if self.active_s is None:
            yield str(self.states)
        elif self.deploy.total.failed or self.rest.total.failed:
            yield "hooks failed"
        for each in filter(None, (self.one_pod, self.all_pods)):
            if None in (each.no_write_s, each.active_s) or each.hooks.total.failed:
                yield "did not recover cleanly from pod deletion"
        for title, scaling in self.scaled.items():
            if scaling.active_s is None or scaling.hooks.total.failed:
                yield f"did not scale cleanly from {title}"


def _states(model: Model, app: str) -> dict[str, str]:
    units = model.status()["applications"][app]["units"]
    return {
        name: f"{unit['workload']['current']} {unit['agent']['current']}"
        for name, unit in units.items()
    }


class Watch:
    """Detects from the unit statuses when a deployment has finished.

    Attributes:
        stuck: how often all units stayed idle although some were not active.
    """

    def __init__(self, units: int):
        self.stuck = 0
        self._units = units
        self._active_s: float | None = None
        self._idle_s: float | None = None
        self._shown_s: float | None = None
        self._waited_s = 0.0
        self._done = False

    def observe(self, states: Sequence[str], now_s: float) -> str:
        """Record the unit states; return "done", "stuck" (needs an update-status) or ""."""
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

    def until_idle_s(self, start_s: float) -> float | None:
        """Return the time until all units were active and idle; None if that has not happened.

        Time spent waiting for an update-status hook is excluded.
        """
        if self._active_s is None or not self._done:
            return None
        return self._active_s - start_s - self._waited_s

    def shown_s(self, start_s: float) -> float | None:
        """Return the time until all units were active, even if still running hooks, or None."""
        if self._shown_s is None or not self._done:
            return None
        return self._shown_s - start_s - self._waited_s


def wait_for(model: Model, app: str, units: int, limit_s: float) -> Watch:
    """Wait until a deployment has finished or ``limit_s`` has passed."""
    watch = Watch(units)

    def is_done() -> bool:
        now_s, states = time.monotonic(), _states(model, app)
        progress = watch.observe(list(states.values()), now_s)
        if progress == "stuck":
            # Juju would take up to five minutes to fire update-status.
            for name in states:
                model.update_status(name)
        return progress == "done"

    with suppress(WaitTimeout):
        wait_until(is_done, "active, idle units", limit_s, interval_s=POLL_S)
    return watch


def update_status(model: Model, unit: str) -> list[HookRecord]:
    """Run update-status on a unit and return its record; an empty list on a timeout."""
    before = len(model.hooks())
    model.update_status(unit)

    def records() -> list[HookRecord]:
        new = model.hooks(since=before)
        return [each for each in new if (each.unit, each.name) == (unit, "update-status")][:1]

    try:
        return wait_until(records, "update-status", LIMIT_PER_UNIT_S, interval_s=POLL_S)
    except WaitTimeout:
        return []


@dataclass(frozen=True)
class Partner:
    """An application to relate to the benchmarked charm after the first idle measurement.

    Attributes:
        charm: a packed charm or a source directory.
        endpoints: endpoint names, which must be the same in both charms.
    """

    charm: Path
    endpoints: tuple[str, ...]

    def join(self, model: Model, app: str) -> None:
        """Deploy and relate the application, then wait until the model is idle."""
        other = read_meta(self.charm).name
        model.deploy(self.charm, app=other)
        for endpoint in self.endpoints:
            model.integrate(f"{app}:{endpoint}", f"{other}:{endpoint}")
        model.wait_idle(LIMIT_S, hold_s=HOLD_S)


def measure_idle(model: Model, app: str, rounds: int, has_action: bool) -> tuple[Costs, Costs]:
    """Return the cost of update-status after another update-status, and after an action.

    The units run one at a time, ``rounds`` times each, so that they do not compete for CPU.
    """
    rest: list[HookRecord] = []
    look: list[HookRecord] = []
    for name in list(_states(model, app)) * rounds:
        if has_action:
            model.run(name, READ_ONLY_ACTION)
            look += update_status(model, name)
        rest += update_status(model, name)
    return costs(rest), costs(look)


def scale(model: Model, app: str, units: int, limit_s: float) -> Scaling:
    before, start_s = len(model.hooks()), time.monotonic()
    model.scale_application(app, units)
    watch = wait_for(model, app, units, limit_s)
    return Scaling(watch.shown_s(start_s), watch.until_idle_s(start_s), costs(model.hooks(before)))


def delete_pods(model: Model, app: str, limit_s: float) -> tuple[Recovery, Recovery]:
    """Delete the primary's pod, then all pods, as kubectl does, while a client writes."""
    access = topology.fetch_access(model, app)
    units = model.status()["applications"][app]["units"]
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "writes"
        writer = WriterProcess(model.spawn, access, key="bench", log=file, period_s=WRITE_PERIOD_S)
        try:
            log = checker.WriteLog(file)
            time.sleep(REPLICA_DISCOVERY_S)
            host = checker.acknowledged(log.read())[-1].host
            primary = [name for name, unit in units.items() if unit["host"] == host]
            one_pod = _measure_recovery(model, app, primary, log, limit_s)
            time.sleep(REPLICA_DISCOVERY_S)
            return one_pod, _measure_recovery(model, app, list(units), log, limit_s)
        finally:
            writer.stop()


def _measure_recovery(
    model: Model, app: str, deleted: Sequence[str], log: checker.WriteLog, limit_s: float
) -> Recovery:
    units, before = len(_states(model, app)), len(model.hooks())
    start_s = time.monotonic()
    for name in deleted:
        model.kill_pod(name, graceful=True)

    def not_started() -> list[str]:
        started = {record.unit for record in model.hooks(since=before) if record.name == "start"}
        return [name for name in deleted if name not in started]

    # Before its start hook, a unit may still show the status from its old pod.
    with suppress(WaitTimeout):
        wait_until_clear(not_started, limit_s)
    watch = wait_for(model, app, units, limit_s)
    active_s = time.monotonic()

    def not_served() -> list[str]:
        return [] if checker.acknowledged(log.read())[-1].start_s > active_s else ["no write"]

    try:
        wait_until_clear(not_served, limit_s)
        is_served = True
    except WaitTimeout:
        is_served = False
    gap_s = checker.longest_gap_s(log.read(), start_s, time.monotonic())
    return Recovery(
        no_write_s=gap_s if is_served else None,
        active_s=watch.shown_s(start_s),
        idle_s=watch.until_idle_s(start_s),
        stuck=watch.stuck,
        hooks=costs(model.hooks(since=before)),
    )


def measure(
    charm: Path,
    app: str,
    units: int,
    rounds: int,
    settings: Mapping[str, str] = FIELD_PROFILE,
    related: Partner | None = None,
    delete: bool = False,
) -> Run:
    """Deploy a charm in a new model, and measure its hooks during deployment and when idle.

    Args:
        charm: already packed, so that installing its packages is not measured.
        rounds: the number of idle update-status hooks per unit.
        settings: lab settings.
        related: an application to relate for a second idle measurement.
        delete: also measure scaling and pod deletion, if the charm has the ``PASSWORD_ACTIONS``.
    """
    limit_s = LIMIT_S + LIMIT_PER_UNIT_S * units
    with runner.destroying(Model(f"bench-{os.getpid()}-{units}")) as model:
        # Disable the periodic update-status.
        model.start({"update_status_s": 86400, **settings})
        meta = read_meta(charm)
        model.deploy(charm, app=app, units=units, resources=server_image.resources(charm))
        start_s = time.monotonic()
        watch = wait_for(model, app, units, limit_s)
        active_s = watch.until_idle_s(start_s)
        deployed = model.hooks()
        rounds = rounds if active_s is not None else 0
        has_action = READ_ONLY_ACTION in meta.actions
        rest, look = measure_idle(model, app, rounds, has_action)
        again = None
        if related is not None and rounds:
            related.join(model, app)
            again = measure_idle(model, app, rounds, has_action)
        one_pod = all_pods = None
        scaled: dict[str, Scaling] = {}
        if delete and active_s is not None and PASSWORD_ACTIONS <= meta.actions.keys():
            for old, new in ((units, units + 2), (units + 2, units)):
                scaled[f"{old} to {new}"] = scale(model, app, new, limit_s)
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
            scaled=scaled,
        )


def growth(runs: Sequence[Run]) -> dict[str, float]:
    """Return the per-unit CPU cost with nine units, relative to three.

    Returns:
        Ratios for ``deploy`` and ``rest`` (one idle update-status); empty unless both sizes were
        measured. ``deploy`` grows for any charm, because a unit runs two hooks per peer.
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
    """Return the table rows of one run, as label and value."""
    deploy, rest, look = run.deploy.total, run.rest.total, run.look.total
    each, idle_hooks, action_hooks = (max(1, cost.hooks) for cost in (deploy, rest, look))
    return [
        ("deploy: until active, s", run.active_s),
        ("deploy: hooks", deploy.hooks),
        ("deploy: hooks that failed", deploy.failed),
        ("deploy: hook tool calls", deploy.tools),
        ("deploy: CPU of all hooks, s", deploy.cpu_s),
        ("deploy: CPU of hooks per unit, s", run.cpu_per_unit_s),
        ("deploy: CPU per hook, ms", run.deploy.cpu_per_hook_s * 1000),
        ("deploy: wall per hook, ms", deploy.wall_s / each * 1000),
        ("update-status when idle: CPU, ms", run.rest.cpu_per_hook_s * 1000),
        ("update-status when idle: wall, ms", rest.wall_s / idle_hooks * 1000),
        ("update-status when idle: tool calls", rest.tools / idle_hooks),
        ("update-status after an action: CPU, ms", run.look.cpu_per_hook_s * 1000),
        ("update-status after an action: wall, ms", look.wall_s / action_hooks * 1000),
        ("update-status after an action: tool calls", look.tools / action_hooks),
        *(_related_rows(*run.related) if run.related else ()),
    ]


def _related_rows(rest: Costs, look: Costs) -> list[tuple[str, float | None]]:
    return [
        ("related, update-status when idle: CPU, ms", rest.cpu_per_hook_s * 1000),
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
    """Return a table of one deployment's hooks, the most expensive first."""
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
    """Return a table of hook tool calls, per idle hook and for the whole deployment."""
    deployed, rest = run.deploy.by_tool, run.rest.by_tool
    idle_hooks = max(1, run.rest.total.hooks)
    rows = [
        (name, f"{rest.get(name, 0) / idle_hooks:.1f}", str(deployed.get(name, 0)))
        for name in sorted(
            {*deployed, *rest}, key=lambda n: (-rest.get(n, 0), -deployed.get(n, 0), n)
        )
    ]
    rows.append(("all", f"{run.rest.total.tools / idle_hooks:.1f}", str(run.deploy.total.tools)))
    return table.render(("hook tool", "calls when idle", "calls in the deployment"), rows)


def names_of(charms: Sequence[Path]) -> list[str]:
    """Return each charm's directory name, numbered if the names collide."""
    names = [charm.name for charm in charms]
    if len(set(names)) == len(names):
        return names
    return [f"{number}:{name}" for number, name in enumerate(names, 1)]


def as_json(results: Mapping[str, Sequence[Run]], charms: Sequence[Path]) -> str:
    machine = {"cpus": os.cpu_count(), "python": platform.python_version()}
    by_name = {
        name: {"directory": str(charm), "growth_3_to_9": growth(runs)}
        | {"runs": [asdict(each) for each in runs]}
        for (name, runs), charm in zip(results.items(), charms, strict=True)
    }
    return json.dumps({"machine": machine, "charms": by_name}, indent=1) + "\n"


def benchmark(options: Namespace, folder: Path) -> Reports:
    if options.beside and len(options.charm) != 1:
        raise ArgumentError(None, "--beside compares one charm with another")
    charms = [charm.resolve() for charm in filter(None, (*options.charm, options.beside))]
    names = names_of(charms)
    settings = {**FIELD_PROFILE, **dict(each.split("=", 1) for each in options.set)}
    sizes = options.sizes or ([3] if options.beside else list(SIZES))
    related = None
    if options.relate:
        related = Partner(Path(options.relate[0]).resolve(), tuple(options.relate[1:]))
    packed = {name: folder / name.replace(":", "-") for name in names}
    for name, charm in zip(names, charms, strict=True):
        pack(charm, packed[name], cache())

    def deploy(units: int, name: str) -> Run:
        print(f"{name}: {units} units ...", file=sys.stderr, flush=True)
        charm, delete = packed[name], options.beside is not None
        app = read_meta(charm).name
        return measure(charm, app, units, options.rounds, settings, related, delete)

    results: dict[str, list[Run]] = {name: [] for name in names}
    turns = options.turns if options.beside else 1
    for units in sizes:
        for name, runs in runner.alternate(names, turns, partial(deploy, units)).items():
            results[name] += runs
    options.json.write_text(as_json(results, charms))
    yield Report(comparison.show(results) if options.beside else show(results))
    every_run = [(f"{n}, {each.units} units", each) for n in names for each in results[n]]
    for title, each in every_run:
        if not options.beside and each.units == min(sizes, key=lambda size: abs(size - 3)):
            yield Report(f"\n{title}: the hooks of the deployment\n{show_hooks(each)}")
            yield Report(f"\n{title}: the hook tools\n{show_tools(each)}")
    for title, each in every_run:
        for failure in each.failures():
            yield Report(f"FAILED: {title}: {failure}", has_failed=True)
    yield Report(f"\nFull results: {options.json}")


if __name__ == "__main__":
    parser = ArgumentParser(prog="bench", description=__doc__)
    parser.add_argument("--charm", type=Path, nargs="+", default=[ROOT], help="charm directories")
    server_image.add_option(parser)
    parser.add_argument("--beside", type=Path, help="a second charm to compare with")
    parser.add_argument("--turns", type=int, default=3, help="runs per charm, with --beside")
    parser.add_argument("--sizes", type=int, nargs="+", help="units (1 3 5 9; 3 with --beside)")
    parser.add_argument("--rounds", type=int, default=3, help="idle update-status hooks per unit")
    parser.add_argument("--relate", nargs="+", default=[], help="a charm and shared endpoints")
    parser.add_argument("--set", nargs="+", default=[], metavar="K=V", help="lab settings")
    parser.add_argument("--json", type=Path, default=Path("bench.json"), help="results file")
    runner.main(parser, benchmark)
