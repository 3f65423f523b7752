# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs Debian's Prometheus and promtool from a lab image, without installing them."""

import json
import os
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
        lab.images.ImageError: the image could not be built.
    """
    return f"{image(recipe, cache()).root}/usr/bin/{name}"


def promtool(*words: str | Path) -> str:
    """Run ``promtool``; return its output if it fails, and otherwise an empty string."""
    command = [program("promtool"), *map(str, words)]
    # With Go's defaults, a third of the CPU time goes into garbage collection.
    env = {**os.environ, "GOGC": "400", "GOMAXPROCS": "1"}
    done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stdout + done.stderr


def files() -> list[Path]:
    """Return the charm's alert rule files."""
    return sorted(RULES.glob("*.rules"))


def rules() -> dict[str, dict[str, Any]]:
    """Return the charm's alert rules by alert name."""
    texts = [yaml.safe_load(path.read_text()) for path in files()]
    found = [rule for text in texts for group in text["groups"] for rule in group["rules"]]
    assert len({rule["alert"] for rule in found}) == len(found)
    return {rule["alert"]: rule for rule in found}


class Prometheus:
    """A client of the Prometheus API on 127.0.0.1, in the network namespace of ``spawn``."""

    def __init__(self, spawn: Spawn, port: int):
        self._spawn = spawn
        self._address = f"http://127.0.0.1:{port}/api/v1"

    def ask(self, path: str, **query: str) -> Any:
        """Send an API request, and return the ``data`` field of the response."""
        return json.loads(servers.ask(self._spawn, f"{self._address}/{path}", **query))["data"]

    def query(self, expression: str) -> list[dict[str, Any]]:
        """Run an instant query."""
        return self.ask("query", query=expression)["result"]

    def alerts(self) -> dict[str, set[str]]:
        """Return the states, ``pending`` or ``firing``, of all alerts that have one, by name."""
        found: dict[str, set[str]] = {}
        for each in self.ask("alerts")["alerts"]:
            found.setdefault(each["labels"]["alertname"], set()).add(each["state"])
        return found

    def query_range(
        self, expression: str, since_s: float, until_s: float, step_s: float
    ) -> list[dict[str, Any]]:
        """Run a range query."""
        times = {"start": f"{since_s:.3f}", "end": f"{until_s:.3f}", "step": f"{step_s:.3f}"}
        return self.ask("query_range", query=expression, **times)["result"]


class Running(Prometheus):
    """A Prometheus process that a test has started, with its files in ``folder``."""

    def __init__(self, process: Popen[Any], folder: Path, spawn: Spawn, port: int):
        super().__init__(spawn, port)
        self._process, self._folder = process, folder

    def follow(self, config: Mapping[str, Any], groups: Sequence[Mapping[str, Any]]) -> None:
        """Replace the scrape configuration and the rule groups, and reload."""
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
    """Run Prometheus from the lab image ``recipe`` for the duration of the block."""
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
