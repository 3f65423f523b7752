# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Builds and runs the examples in ``languages``, which docs/how-to/client-libraries.md links.

Their packages are fetched and built once, into the cache.
"""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.client import places
from tests.lab.helpers.lab_cluster import Cluster
from trials.clients import checker
from trials.clients.writer import Write

HERE = Path(__file__).parents[1] / "languages"


@dataclass(frozen=True)
class Language:
    """How its program is built and run; all commands in the program's own directory."""

    needs: Sequence[str]
    """Programs of this machine."""
    build: Sequence[str]
    """For a shell."""
    run: Sequence[str]


LANGUAGES = {
    "python": Language(
        (),
        (f"{sys.executable} -m pip install --quiet --target . -r requirements.txt",),
        (sys.executable, "main.py"),
    ),
    "node": Language(
        ("node", "npm"),
        ("npm ci --silent --ignore-scripts",),
        ("node", "main.js"),
    ),
    "go": Language(("go",), ("go build -o client .",), ("./client",)),
    "java": Language(
        ("java", "javac", "mvn"),
        (
            "mvn --quiet --batch-mode dependency:copy-dependencies -DoutputDirectory=lib",
            "javac -cp 'lib/*' *.java",
        ),
        ("java", "-cp", ".:lib/*", "Main"),
    ),
}


def missing(name: str) -> list[str]:
    """Return what a language needs and this machine has not; ``make setup`` brings none of it."""
    return [each for each in LANGUAGES[name].needs if shutil.which(each) is None]


def installed(source: Path, build: Sequence[str]) -> Path:
    """Return a copy of a directory in which the build commands have run."""
    files = {each.name: each.read_text() for each in sorted(source.iterdir()) if each.is_file()}
    digest = hashlib.sha256(repr((files, build)).encode()).hexdigest()[:16]
    place = places.cache() / "languages" / f"{source.name}-{digest}"
    if not place.exists():
        place.parent.mkdir(parents=True, exist_ok=True)
        made = Path(tempfile.mkdtemp(dir=place.parent))
        for file, text in files.items():
            (made / file).write_text(text)
        for command in build:
            subprocess.run(["sh", "-c", command], cwd=made, check=True)
        made.rename(place)
    return place


def environment(given: Mapping[str, str]) -> dict[str, str]:
    """Return the environment of a program, with the addresses and credentials of the relation."""
    return {
        **os.environ,
        "REDIS_URL": given["url"],
        "SENTINELS": ",".join(f"{host}:{port}" for host, port in given["sentinels"]),
        "SENTINEL_NAME": given["name"],
        **({"REDIS_CA": given["ca"]} if given["ca"] else {}),
    }


class Program:
    """One such program, which writes until it is stopped.

    Args:
        cluster: on whose network it runs.
        name: of the language.
        way: to the primary: ``name`` or ``sentinel``.
        given: what the application has from the relation.
        folder: for its record.
    """

    def __init__(
        self, cluster: Cluster, name: str, way: str, given: Mapping[str, str], folder: Path
    ):
        self.key = f"{name}-{way}"
        self._cluster = cluster
        self._log = folder / self.key
        # Numbers left by an earlier test would hide a lost write.
        self._list = f"{folder.name}:{self.key}"
        settings = {**environment(given), "KEY": self._list, "WAY": way}
        place = installed(HERE / name, LANGUAGES[name].build)
        with self._log.open("w") as log:
            self._process = cluster.model.spawn(
                LANGUAGES[name].run, cwd=place, env=settings, stdout=log
            )

    def writes(self) -> list[Write]:
        """Return what became of its writes so far; times are in seconds since 1970."""
        text = self._log.read_text()
        lines = text[: text.rfind("\n") + 1].splitlines()
        rows = [line.split("\t") for line in lines]
        return [
            Write(int(number), float(start_s), float(end_s), "", error or None)
            for number, start_s, end_s, error in rows
        ]

    def not_served(self, since_s: float) -> list[str]:
        """Say that nothing that was begun since then was acknowledged; for ``until``."""
        writes = self.writes()
        good = [each for each in checker.acknowledged(writes) if each.start_s > since_s]
        return [] if len(good) > 5 else [f"{self.key} is not served: {writes[-1:]}"]

    def stop(self) -> list[int]:
        """End it; return the numbers that were acknowledged and are not there."""
        assert self._process.poll() is None, f"{self.key} has ended by itself"
        self._process.kill()
        self._process.wait()
        stored = checker.stored_numbers(
            self._cluster.model.spawn, self._cluster.access, [self._list]
        )
        return checker.lost(self.writes(), stored[self._list])
