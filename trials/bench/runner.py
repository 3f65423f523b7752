# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The runner of all benchmarks.

A case is a generator that takes its options and a temporary folder, sets up what it needs,
measures, and yields reports. The runner prints them, and exits with 1 if one of them failed.
"""

import sys
from argparse import ArgumentError, ArgumentParser, Namespace
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, NoReturn

from lab import Model
from trials.clients import table
from trials.cluster import Cluster, ClusterError


@dataclass(frozen=True)
class Report:
    text: str
    has_failed: bool = False


type Reports = Generator[Report]


@dataclass(frozen=True)
class Figure:
    """A measured value, with its goal if it has one."""

    name: str
    value: str
    goal: str = ""
    is_met: bool = True


def main(parser: ArgumentParser, case: Callable[[Namespace, Path], Reports]) -> NoReturn:
    """Run a case with the options of the command line, and exit."""
    options, has_failed = parser.parse_args(), False
    with TemporaryDirectory() as folder, closing(case(options, Path(folder))) as reports:
        try:
            for report in reports:
                print(report.text, flush=True)
                has_failed |= report.has_failed
        except ArgumentError as e:
            parser.error(str(e))
    sys.exit(int(has_failed))


# Set-up


@contextmanager
def destroying[Deployment: (Cluster, Model)](deployment: Deployment) -> Iterator[Deployment]:
    """Destroy a cluster or a model after the block."""
    try:
        yield deployment
    finally:
        deployment.destroy()


@contextmanager
def deployed(
    name: str, units: int, resources: Mapping[str, str] | None = None, **arguments: Any
) -> Iterator[Cluster]:
    """Run a healthy ``Cluster`` with these arguments during the block."""
    with destroying(Cluster(name, **arguments)) as cluster:
        cluster.form(units, resources)
        yield cluster


def run_action(
    cluster: Cluster, action: str, params: Mapping[str, Any] | None = None
) -> dict[str, Any]:
    """Run an action on the leader; return its results, or raise ``ClusterError``."""
    done = cluster.model.run(cluster.leader(), action, params)
    if done.status != "completed":
        raise ClusterError(f"{action} failed: {done.message}")
    return done.results


# Measurement


def alternate[Side, Value](
    sides: Sequence[Side], turns: int, measure: Callable[[Side], Value]
) -> dict[Side, list[Value]]:
    """Measure each side once in a turn, and reverse the order after each turn to cancel drift."""
    values: dict[Side, list[Value]] = {side: [] for side in sides}
    for turn in range(turns):
        for side in reversed(sides) if turn % 2 else sides:
            values[side].append(measure(side))
    return values


def median_ratio(ours: Iterable[float], theirs: Iterable[float]) -> float:
    """Return the median of the ratios within each turn."""
    return median(one / other for one, other in zip(ours, theirs, strict=True))


# Reports


def tabulate(
    head: Sequence[str], rows: Sequence[Sequence[str]], has_failed: bool = False
) -> Report:
    return Report(table.render(head, rows), has_failed)


def judge(head: Sequence[str], figures: Sequence[Figure]) -> Report:
    """Return a table of figures and their goals, which fails if a goal is missed."""
    rows = [
        (f.name, f.value, f.goal if f.is_met else f"{f.goal}: MISSED".removeprefix(": "))
        for f in figures
    ]
    return tabulate(head, rows, has_failed=not all(each.is_met for each in figures))
