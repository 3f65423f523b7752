# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Debian's Prometheus: its programs, and one that runs for a test.

They come from an image of the lab, so no package is installed here, and no service is started.
"""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from subprocess import Popen
from typing import Any

import yaml

from lab.client import cache
from lab.images import image
from trials import servers
from trials.servers import Spawn

RULES = Path(__file__).parents[1] / "src/prometheus_alert_rules"


def program(name: str, recipe: str = "prometheus") -> str:
    """Return the path of ``prometheus`` or ``promtool``.

    Raises:
        lab.images.ImageError: they could not be fetched.
    """
    return f"{image(recipe, cache()).root}/usr/bin/{name}"


def promtool(*words: str | Path) -> str:
    """Return what ``promtool`` finds wrong; empty: nothing."""
    command = [program("promtool"), *map(str, words)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stdout + done.stderr


def files() -> list[Path]:
    """Return the files of rules that the charm carries."""
    return sorted(RULES.glob("*.rules"))


def rules() -> dict[str, dict[str, Any]]:
    """Return the rules of the charm by the name of their alert."""
    texts = [yaml.safe_load(path.read_text()) for path in files()]
    found = [rule for text in texts for group in text["groups"] for rule in group["rules"]]
    assert len({rule["alert"] for rule in found}) == len(found)
    return {rule["alert"]: rule for rule in found}


class Prometheus:
    """One that answers somewhere.

    Args:
        spawn: starts a process where it can be reached.
        port: of 127.0.0.1 there.
    """

    def __init__(self, spawn: Spawn, port: int):
        self._spawn = spawn
        self._address = f"http://127.0.0.1:{port}/api/v1"

    def ask(self, path: str, **query: str) -> Any:
        """Return the data that its API gives to a question.

        Raises:
            servers.NoAnswerError: it gives none.
        """
        return json.loads(servers.ask(self._spawn, f"{self._address}/{path}", **query))["data"]

    def query(self, expression: str) -> list[dict[str, Any]]:
        """Return the samples of an expression, now."""
        return self.ask("query", query=expression)["result"]

    def alerts(self) -> dict[str, set[str]]:
        """Return the states, ``pending`` or ``firing``, of all alerts that have one, by name."""
        found: dict[str, set[str]] = {}
        for each in self.ask("alerts")["alerts"]:
            found.setdefault(each["labels"]["alertname"], set()).add(each["state"])
        return found

    def course(
        self, expression: str, since_s: float, until_s: float, step_s: float
    ) -> list[dict[str, Any]]:
        """Return each series of an expression with its ``values`` over time."""
        times = {"start": f"{since_s:.3f}", "end": f"{until_s:.3f}", "step": f"{step_s:.3f}"}
        return self.ask("query_range", query=expression, **times)["result"]


class Running(Prometheus):
    """One that was started here, and scrapes what it is told.

    Args:
        process: that runs.
        folder: with its files.
        spawn: as ``Prometheus`` has it.
        port: likewise.
    """

    def __init__(self, process: Popen[Any], folder: Path, spawn: Spawn, port: int):
        super().__init__(spawn, port)
        self._process, self._folder = process, folder

    def follow(self, config: Mapping[str, Any], groups: Sequence[Mapping[str, Any]]) -> None:
        """Scrape something else, by other rules, from now on."""
        _configure(self._folder, config, groups)
        self._process.send_signal(signal.SIGHUP)


def _configure(
    folder: Path, config: Mapping[str, Any], groups: Sequence[Mapping[str, Any]]
) -> None:
    (folder / "charm.rules").write_text(yaml.safe_dump({"groups": list(groups)}))
    whole = {**config, "rule_files": [str(folder / "charm.rules")]}
    (folder / "prometheus.yml").write_text(yaml.safe_dump(whole))


@contextmanager
def running(
    folder: Path,
    spawn: Spawn,
    port: int,
    config: Mapping[str, Any],
    groups: Sequence[Mapping[str, Any]],
    recipe: str = "prometheus",
) -> Iterator[Running]:
    """Run one with rules, until the block ends.

    Args:
        folder: for its files.
        spawn: starts a process where what it scrapes can be reached.
        port: of 127.0.0.1 on which it answers there.
        config: what it scrapes.
        groups: of rules.
        recipe: the lab's image that has the program.
    """
    _configure(folder, config, groups)
    command = [
        program("prometheus", recipe),
        f"--config.file={folder}/prometheus.yml",
        f"--storage.tsdb.path={folder}/data",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    found = Prometheus(spawn, port)
    with servers.running(spawn, command, folder / "log", found.alerts) as process:
        yield Running(process, folder, spawn, port)
