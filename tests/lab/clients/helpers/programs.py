# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Builds and runs the examples in ``languages``, which docs/how-to/connect.md links.

Their packages are fetched and built once, into the cache.
"""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.client import paths
from tests.lab.helpers.lab_cluster import Cluster
from trials.clients import checker
from trials.clients.writer import Write

HERE = Path(__file__).parents[1] / "languages"


@dataclass(frozen=True)
class Language:
    """Commands that build and run a language's example, in the example's directory."""

    needs: Sequence[str]
    """Executables that must be on PATH."""
    build: Sequence[str]
    """Shell commands."""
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


def missing_tools(name: str) -> list[str]:
    """Return the language's tools that are not on PATH; ``make setup`` does not install them."""
    return [each for each in LANGUAGES[name].needs if shutil.which(each) is None]


def build_cached(source: Path, build: Sequence[str]) -> Path:
    """Build a copy of ``source`` in the cache if necessary, and return its path."""
    files = {each.name: each.read_text() for each in sorted(source.iterdir()) if each.is_file()}
    digest = hashlib.sha256(repr((files, build)).encode()).hexdigest()[:16]
    directory = paths.cache() / "languages" / f"{source.name}-{digest}"
    if not directory.exists():
        directory.parent.mkdir(parents=True, exist_ok=True)
        staging = Path(tempfile.mkdtemp(dir=directory.parent))
        for file, text in files.items():
            (staging / file).write_text(text)
        for command in build:
            subprocess.run(["sh", "-c", command], cwd=staging, check=True)
        staging.rename(directory)
    return directory


def environment(connection: Mapping[str, str]) -> dict[str, str]:
    """Return the environment of a program, with the addresses and credentials of the relation."""
    return {
        **os.environ,
        "REDIS_URL": connection["url"],
        "SENTINELS": ",".join(f"{host}:{port}" for host, port in connection["sentinels"]),
        "SENTINEL_NAME": connection["name"],
        **({"REDIS_CA": connection["ca"]} if connection["ca"] else {}),
    }


class Program:
    """A running example client, which writes until it is stopped.

    ``name`` is the language. ``way`` selects how it finds the primary: ``name`` (the Service) or
    ``sentinel``.
    """

    def __init__(
        self, cluster: Cluster, name: str, way: str, connection: Mapping[str, str], folder: Path
    ):
        self.key = f"{name}-{way}"
        self._cluster = cluster
        self._log = folder / self.key
        # Use a separate list per test: entries left by an earlier test would hide a lost write.
        self._list = f"{folder.name}:{self.key}"
        settings = {**environment(connection), "KEY": self._list, "WAY": way}
        directory = build_cached(HERE / name, LANGUAGES[name].build)
        with self._log.open("w") as log:
            self._process = cluster.model.spawn(
                LANGUAGES[name].run, cwd=directory, env=settings, stdout=log
            )

    def writes(self) -> list[Write]:
        """Return the outcome of each write so far, with Unix timestamps."""
        text = self._log.read_text()
        lines = text[: text.rfind("\n") + 1].splitlines()
        rows = [line.split("\t") for line in lines]
        return [
            Write(int(number), float(start_s), float(end_s), "", error or None)
            for number, start_s, end_s, error in rows
        ]

    def not_served(self, since_s: float) -> list[str]:
        """Return a problem until several writes started after ``since_s`` have succeeded."""
        writes = self.writes()
        acknowledged = [each for each in checker.acknowledged(writes) if each.start_s > since_s]
        return [] if len(acknowledged) > 5 else [f"{self.key} is not served: {writes[-1:]}"]

    def stop(self) -> list[int]:
        """Stop the program, and return the acknowledged writes that Redis has lost."""
        assert self._process.poll() is None, f"{self.key} exited unexpectedly"
        self._process.kill()
        self._process.wait()
        return checker.lost(self.writes(), self._cluster.stored(self._list)[self._list])
