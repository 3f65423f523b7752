# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Client subprocesses: the parent's handle and the child's main loop.

A client reads its settings from stdin, logs one JSON line per operation to a file, and exits when
stdin is closed.
"""

import json
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from trials.clients import wire

# Time for a client to finish its current operation, which may include primary discovery, a failed
# DNS lookup and a socket timeout.
STOP_TIMEOUT_S = 60


@dataclass(frozen=True)
class Record:
    """The result of one operation."""

    def to_json(self) -> str:
        return json.dumps(vars(self))


class ClientProcess:
    """A handle on a client subprocess.

    Args:
        spawn: ``model.spawn`` to run on the model's network, or ``subprocess.Popen``.
        module: the module to run.
        log: the file for the records; truncated first.
        settings: client-specific settings.
    """

    def __init__(
        self,
        spawn: Callable[..., subprocess.Popen],
        module: str,
        access: wire.Access,
        *,
        log: Path,
        settings: Mapping[str, Any],
    ):
        self.log = log
        log.write_text("")
        self._name = module.rpartition(".")[2]
        self._process = spawn(
            [sys.executable, "-m", module],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            text=True,
            cwd=Path(__file__).parents[2],
        )
        assert self._process.stdin is not None
        self._process.stdin.write(access.to_json(log=str(log.resolve()), **settings) + "\n")
        self._process.stdin.flush()

    def reconfigure(self, **settings: Any) -> None:
        """Send updated settings to the running client."""
        assert self._process.stdin is not None
        self._process.stdin.write(json.dumps(settings) + "\n")
        self._process.stdin.flush()

    def running(self) -> bool:
        return self._process.poll() is None

    def stop(self) -> None:
        """Stop the client after its current operation, if it is still running.

        Raises:
            RuntimeError: it exited with a non-zero code.
        """
        if self._process.stdin is not None:
            with suppress(BrokenPipeError):
                self._process.stdin.close()
        try:
            code = self._process.wait(timeout=STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            self._process.kill()
            code = self._process.wait()
        if code:
            raise RuntimeError(f"The {self._name} {self.log.name} exited with code {code}")


def run_client(
    operate: Callable[[], tuple[str, float]],
    settings: Mapping[str, Any],
    on_update: Callable[[dict[str, Any]], None] = lambda _: None,
) -> None:
    """Repeat an operation until stdin is closed or SIGTERM arrives.

    Args:
        operate: runs one operation; returns its log line and the delay before the next.
        settings: ``log`` is the path of the log file, which is flushed after each line.
        on_update: called with each further line of settings from stdin.
    """
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    signal.signal(signal.SIGINT, signal.SIG_IGN)

    def read_updates() -> None:
        for line in sys.stdin:
            on_update(json.loads(line))
        stop.set()

    threading.Thread(target=read_updates, daemon=True).start()
    wait_s = 0.0
    with open(settings["log"], "a", encoding="utf-8") as log:
        while not stop.wait(wait_s):
            line, wait_s = operate()
            print(line, file=log, flush=True)
