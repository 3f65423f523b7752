# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs VictoriaLogs, a Loki-compatible log server, at the version in ``victoria-logs``."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lab import programs
from trials import servers
from trials.servers import Spawn

MODULE = Path(__file__).parents[1] / "victoria-logs"
NAME = "victoria-logs"
PACKAGE = f"github.com/VictoriaMetrics/VictoriaLogs/app/{NAME}"
PORT = 9428


class VictoriaLogs:
    """A client for a running VictoriaLogs. ``spawn`` starts processes on the server's network."""

    def __init__(self, spawn: Spawn, host: str):
        self._spawn = spawn
        self._address = f"http://{host}:{PORT}"
        self.push_url = f"{self._address}/insert/loki/api/v1/push"

    def query(self, expression: str) -> list[dict[str, str]]:
        """Run a LogsQL query; each row has the log line in ``_msg``, and its labels."""
        found = servers.ask(self._spawn, f"{self._address}/select/logsql/query", query=expression)
        return [json.loads(line) for line in found.splitlines() if line]


@contextmanager
def running(folder: Path, spawn: Spawn, host: str) -> Iterator[VictoriaLogs]:
    """Run VictoriaLogs during the block. The first call compiles it, which takes minutes."""
    command = [
        str(programs.built(MODULE, {NAME: PACKAGE}) / NAME),
        f"-storageDataPath={folder}/data",
        f"-httpListenAddr={host}:{PORT}",
    ]
    found = VictoriaLogs(spawn, host)
    with servers.running(spawn, command, folder / "log", lambda: found.query("* | limit 1")):
        yield found
