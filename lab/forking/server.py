"""Imports a charm once, and runs each hook that a client requests in a fork.

The server never runs a hook itself, so no state passes from one hook to the next.
"""

import atexit
import contextlib
import gc
import importlib
import marshal
import os
import runpy
import select
import signal
import socket
import sys
from typing import TextIO


def serve(listener: socket.socket) -> None:
    """Serve one client at a time. Return only in a fork, which is then ready to run its hook."""
    while True:
        # A collection in the fork would otherwise copy every page of the heap.
        gc.freeze()
        client, _ = listener.accept()
        try:
            _, streams, _, _ = socket.recv_fds(client, 1, 3)
            with client.makefile("rb") as request:
                environment = marshal.load(request)
        except (EOFError, OSError):
            # The client was killed before it had sent its request.
            client.close()
            continue
        imported = os.fdopen(os.memfd_create("imported"), "w+")
        pid = os.fork()
        if pid == 0:
            listener.close()
            client.close()
            become_hook(streams, environment, imported)
            return
        for fd in streams:
            os.close(fd)
        with client:
            code = wait_for_hook(pid, client)
            with contextlib.suppress(OSError):
                client.sendall(str(code).encode())
        with imported:
            imported.seek(0)
            preload(imported.read().split())


def become_hook(streams: list[int], environment: dict[str, str], imported: TextIO) -> None:
    """Take over the client's streams and environment, and list new modules at exit."""
    os.setsid()
    for target, fd in enumerate(streams):
        os.dup2(fd, target)
        os.close(fd)
    os.environ.clear()
    os.environ.update(environment)
    known = set(sys.modules)
    atexit.register(
        lambda: print(*(m for m in sys.modules if m not in known), file=imported, flush=True)
    )


def wait_for_hook(pid: int, client: socket.socket) -> int:
    """Return the hook's exit code. Juju's signals reach the client, so the hook dies with it."""
    process = os.pidfd_open(pid)
    if process not in select.select([process, client], [], [])[0]:
        os.kill(pid, signal.SIGKILL)
        # The group does not exist if the fork has not yet created it.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)
    os.close(process)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def preload(modules: list[str]) -> None:
    """Import the modules that a hook imported on demand, so that later hooks find them loaded."""
    for name in modules:
        # Not every entry of sys.modules can be imported by its name.
        with contextlib.suppress(ImportError):
            importlib.import_module(name)


def main() -> None:
    """Serve the listening socket on standard input; the argument is the charm's entry point."""
    sys.argv = sys.argv[1:]
    sys.path[0] = os.path.dirname(os.path.realpath(sys.argv[0]))
    # A charm that cannot be imported fails again in its hook, where the traceback is logged.
    with contextlib.suppress(Exception):
        runpy.run_path(sys.argv[0], run_name="preloaded")
    serve(socket.socket(fileno=os.dup(0)))
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
