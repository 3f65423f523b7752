# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The figures of ``make bench-large-data``: the costs of a step, and their growth."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import astuple, dataclass

from trials.bench.runner import Figure
from trials.clients import table
from trials.clients.sampler import State

HEAD = (
    "step".ljust(len("switchover")),
    "time s",
    "pause s",
    "lost",
    "hooks",
    "redis MiB",
    "sentinel MiB",
    "charm MiB",
    "disk MiB",
    "one copy s",
)
IN_SYNC_GOAL, AOF_GOAL = 1.3, 2.5
"""Goals for a replaced replica, as multiples of the time in which a bare Redis loads the data."""


@dataclass(frozen=True)
class Costs:
    """What one step took, in the order of ``HEAD``. Memory and disk are the peaks of any unit."""

    time_s: float
    pause_s: float
    lost: int
    hooks: int
    redis_mib: int
    sentinel_mib: int
    charm_mib: int
    disk_mib: int
    one_copy_s: float


def head() -> str:
    return table.render(HEAD, [])


def row(step: str, costs: Costs) -> str:
    """Return one line that is aligned with ``head``."""
    cells = [f"{each:.1f}" if isinstance(each, float) else str(each) for each in astuple(costs)]
    return table.render(HEAD, [[step, *cells]]).splitlines()[-1]


def violations(step: str, costs: Costs) -> list[str]:
    """Describe the costs that a step must not have."""
    found = [f"{costs.lost} acknowledged writes are lost"] * bool(costs.lost)
    # A restore replaces the data of the primary first, and then that of all replicas at once.
    if costs.one_copy_s and step != "restore":
        found.append(f"fewer than two units had the data for {costs.one_copy_s:.2f} s")
    return found


def growth(small: Mapping[str, Costs], large: Mapping[str, Costs], data_ratio: float) -> str:
    """Return a table of each cost's ratio, with ``!`` where it exceeds that of the data."""

    def cell(before: float, after: float) -> str:
        if not before:
            return "new!" if after else "-"
        return f"{after / before:.1f}" + "!" * (after / before > data_ratio)

    rows = [
        [step, *map(cell, astuple(small[step]), astuple(large[step]), strict=True)]
        for step in small
        if step in large
    ]
    return table.render([name.removesuffix(" s").removesuffix(" MiB") for name in HEAD], rows)


def one_copy_s(states: Iterable[State], keys: int, since_s: float, until_s: float) -> float:
    """Return for how long, in an interval, fewer than two units had the data.

    A Redis has the data from when it is in sync until it ends or begins to replace its dataset.
    So a stall or a broken link costs no copy, and a restarted Redis with old data is not one.
    """
    holders: dict[str, State] = {}
    changes: list[tuple[float, int]] = []
    for state in states:
        last = holders.pop(state.unit, None)
        is_whole = state.keys >= keys and not state.is_replacing
        if last and last.run_id == state.run_id and is_whole:
            changes += [(last.at_s, 1), (state.at_s, -1)]
            holders[state.unit] = state
        elif state.is_in_sync(keys):
            holders[state.unit] = state
    total_s, copies, last_s = 0.0, 0, since_s
    for at_s, change in sorted([*changes, (until_s, 0)]):
        at_s = min(max(at_s, since_s), until_s)
        total_s += (at_s - last_s) * (copies < 2)
        copies, last_s = copies + change, at_s
    return total_s


def rejoin(states: Sequence[State], keys: int, load_s: float) -> list[Figure]:
    """Compare a replica's times with a bare load, given its states from its start to its AOF."""
    in_sync = [each for each in states if each.is_in_sync(keys)]
    figures = [Figure("a bare Redis loads the data", f"{load_s:.1f} s")]
    for name, state, goal in (
        ("the replaced replica is in sync", in_sync[0], IN_SYNC_GOAL),
        ("its AOF is complete", next(each for each in in_sync if each.has_aof), AOF_GOAL),
    ):
        taken_s = state.at_s - states[0].at_s
        value = f"{taken_s:.1f} s, {taken_s / load_s:.2f} times"
        figures.append(Figure(name, value, f"{goal} times", taken_s <= goal * load_s))
    return figures
