# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs helper servers for tests, including inside a lab model's network."""

import sys
import urllib.parse
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, Popen
from typing import Any

from lab.waiting import WaitTimeout, wait_until

START_LIMIT_S = 30.0
type Spawn = Callable[..., "Popen[Any]"]
_HTTP_GET = """
import sys, urllib.request
print(urllib.request.urlopen(sys.argv[1], timeout=10).read().decode())
"""


class NoAnswerError(Exception):
    """A server was unreachable or rejected the request."""


class ServerError(RuntimeError):
    """A server failed to start; the message includes the tail of its log."""


def ask(spawn: Spawn, address: str, **query: str) -> str:
    """Send an HTTP GET from a process started by ``spawn``, and return the body.

    Raises:
        NoAnswerError: the request failed.
    """
    url = f"{address}?{urllib.parse.urlencode(query)}"
    done = spawn([sys.executable, "-c", _HTTP_GET, url], stdout=PIPE, stderr=PIPE, text=True)
    out, err = done.communicate(timeout=20)
    if done.returncode:
        raise NoAnswerError(err.strip().rpartition("\n")[2])
    return out


@contextmanager
def running(
    spawn: Spawn, command: Sequence[str], log: Path, check_ready: Callable[[], object]
) -> Iterator[Popen[Any]]:
    """Start a server, wait until it is ready, and stop it after the block.

    Args:
        log: receives its stdout and stderr.
        check_ready: raises ``NoAnswerError`` until the server is ready.

    Raises:
        ServerError: it exited or did not become ready in time.
    """
    with log.open("w") as file:
        process = spawn(command, stdout=file, stderr=file)

        def is_ready() -> bool:
            try:
                check_ready()
            except NoAnswerError:
                if process.poll() is not None:
                    raise
                return False
            return True

        try:
            try:
                wait_until(is_ready, command[0], START_LIMIT_S, interval_s=0.5)
            except (NoAnswerError, WaitTimeout) as e:
                raise ServerError(f"{command[0]} did not start: {log.read_text()[-2000:]}") from e
            yield process
        finally:
            process.terminate()
            process.wait(20)
