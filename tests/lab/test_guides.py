# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Follows the tutorial and the two walk-throughs as a reader does, and checks their listings."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from lab import Model
from lab.timeouts import scaled
from lab.waiting import wait_until_clear
from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT

pytestmark = pytest.mark.long

STEP = re.compile(r"```shell\n(.*?)```\n(?:(?:(?!```).)*```text\n(.*?)```)?", re.DOTALL)
"""A block of commands, and the listing that follows it."""
REPEATED = re.compile(r"juju (status( --relations)?|run \S+ (status|list-backups|count))$")
"""The last commands of a block that the pages tell the reader to repeat."""


def shape(line: str) -> str:
    """Drop what differs between runs: padding, numbers, the leader's star and timeline IDs."""
    line = re.sub(r"(?<=Z)-[a-z0-9]{8}\b|\*", "", line)
    return re.sub(r"\d+(\.\d+)*", "0", " ".join(line.split()))


def missing(listing: str, output: str) -> list[str]:
    """Return the lines of a listing that the output lacks, in that order."""
    shapes = map(shape, output.splitlines())
    return [line for line in listing.splitlines() if line and shape(line) not in shapes]


class Reader:
    """A shell with the lab's ``juju`` and ``kubectl``, which keeps variables and functions."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        (folder / "trials").symlink_to(ROOT / "trials")
        (folder / "shell").touch()

    def run(self, commands: str) -> subprocess.CompletedProcess[str]:
        path = f"{ROOT}/trials/bin:{Path(sys.executable).parent}:{os.environ['PATH']}"
        keep = "trap '{ export -p; declare -f; } >shell' EXIT"
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", f". ./shell; {keep}; set -a\n{commands}"],
            cwd=self._folder,
            env={**os.environ, "PATH": path, "PYTHONPATH": str(ROOT)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=scaled(ROLL_LIMIT_S),
            check=False,
        )
        print(f"$ {commands.strip()}\n{done.stdout}{done.stderr}")
        return done

    def follow(self, page: str) -> None:
        steps = STEP.findall((ROOT / "docs" / page).read_text())
        assert any(listing for _, listing in steps)
        for commands, listing in steps:
            if not commands.startswith("make setup"):
                self._take(commands, listing)
                for name in Model.list():
                    wait_until_active(Model(name))

    def _take(self, commands: str, listing: str) -> None:
        before, _, last = commands.strip().rpartition("\n")
        is_repeated = REPEATED.match(last)
        done = self.run(before if is_repeated else commands)
        assert done.returncode == 0, done.stderr
        if is_repeated:
            wait_until_clear(
                lambda: missing(listing, self.run(last).stdout), ROLL_LIMIT_S, interval_s=3
            )
        else:
            assert not missing(listing, done.stdout)


def wait_until_active(model: Model) -> None:
    def problems() -> list[str]:
        return [
            f"{name}: {unit['workload']}, {unit['agent']}"
            for app in model.wait_idle(ROLL_LIMIT_S)["applications"].values()
            for name, unit in app["units"].items()
            if unit["workload"]["current"] != "active"
        ]

    wait_until_clear(problems, ROLL_LIMIT_S)


@pytest.fixture
def reader(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path_factory.mktemp("lab")))
    reader = Reader(tmp_path_factory.mktemp("reader"))
    yield reader
    for name in Model.list():
        print(*Model(name).log()[-40:], sep="\n")
        reader.run(f"juju destroy-model {name}")
        Model(name).destroy()


def test_tutorial_runs_as_printed_and_removes_its_model(reader: Reader):
    reader.follow("tutorial.md")
    assert not Model.list()


def test_cache_guide_runs_as_printed(reader: Reader):
    reader.follow("how-to/cache.md")


def test_production_guide_runs_as_printed_and_leaves_no_advice(reader: Reader):
    reader.follow("how-to/production.md")
    results = Model("prod").run(f"{APP}/leader", "status").results
    assert not {"advice", "volume", "nodes"} & set(results), results
