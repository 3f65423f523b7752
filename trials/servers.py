# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Servers that run for a trial, also where only a process of their own can reach them."""

from __future__ import annotations

import sys
import time
import urllib.parse
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, Popen
from typing import Any

from lab.client import cache
from lab.images import image

START_LIMIT_S = 30.0
Spawn = Callable[..., "Popen[Any]"]
_ASK = """
import sys, urllib.request
print(urllib.request.urlopen(sys.argv[1], timeout=10).read().decode())
"""


class NoAnswerError(Exception):
    """A server gave no answer, or refused the question."""


class ServerError(RuntimeError):
    """A server did not start; the text has the end of what it printed."""


def server_of(name: str) -> list[str]:
    """Return the command that runs the Redis or Valkey server of an image outside a container.

    The image's own loader starts it, because the image's C library may be newer than the
    machine's. The image is built if the lab does not have it yet.

    Args:
        name: one of the lab's images, such as ``redis-6.2``.

    Raises:
        ImageError: there is no such image, or it could not be built.
    """
    root = Path(image(name, cache()).root)
    program = next(root.glob("usr/local/bin/*-server"))
    libraries = next(root.glob("usr/lib/*-linux-gnu"))
    loader = next(libraries.glob("ld-linux*"))
    return [str(loader), "--library-path", f"{libraries}:{root}/usr/local/lib", str(program)]


def ask(spawn: Spawn, address: str, **query: str) -> str:
    """Return what a server answers.

    Args:
        spawn: starts a process that can reach it.
        address: without the query.
        query: what is asked, by key.

    Raises:
        NoAnswerError: it gives no answer.
    """
    url = f"{address}?{urllib.parse.urlencode(query)}"
    done = spawn([sys.executable, "-c", _ASK, url], stdout=PIPE, stderr=PIPE, text=True)
    out, err = done.communicate(timeout=20)
    if done.returncode:
        raise NoAnswerError(err.strip().rpartition("\n")[2])
    return out


@contextmanager
def running(
    spawn: Spawn, command: Sequence[str], log: Path, look: Callable[[], object]
) -> Iterator[Popen[Any]]:
    """Run a server, from its first answer until the block ends.

    Args:
        spawn: starts its process.
        command: of that.
        log: the file for what it prints.
        look: asks it anything, with a ``NoAnswerError`` where it does not answer.

    Raises:
        ServerError: it ended, or did not answer in time.
    """
    with log.open("w") as file:
        process = spawn(command, stdout=file, stderr=file)
        try:
            since_s = time.monotonic()
            while not _answers(look):
                if process.poll() is not None or time.monotonic() - since_s > START_LIMIT_S:
                    raise ServerError(f"{command[0]} does not answer: {log.read_text()[-2000:]}")
                time.sleep(0.5)
            yield process
        finally:
            process.terminate()
            process.wait(20)


def _answers(look: Callable[[], object]) -> bool:
    try:
        look()
    except NoAnswerError:
        return False
    return True
