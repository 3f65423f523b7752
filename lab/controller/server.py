"""The controller's entry point and socket server."""

import faulthandler
import json
import os
import signal
import socket
import sys
import threading
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lab import sandbox
from lab.controller.applications import Applications
from lab.controller.core import Controller
from lab.controller.faults import Faults
from lab.controller.kubectl import Kubectl
from lab.controller.status import StatusQueries
from lab.kubernetes.errors import ApiError
from lab.model import ModelError
from lab.network import NetworkError
from lab.pods import PodError

SOCKET = "controller.sock"
_REFUSALS = (ModelError, ApiError, PodError, NetworkError, sandbox.SandboxError, OSError)


class Server:
    """Dispatches client requests to their handlers."""

    def __init__(self, controller: Controller) -> None:
        self._requests: dict[str, Callable[..., Any]] = {}
        for family in (Applications, Kubectl, StatusQueries, Faults):
            self._requests.update(family(controller).table())

    def serve(self, listener: socket.socket) -> None:
        """Serve requests forever, with one thread per connection."""
        while True:
            connection, _ = listener.accept()
            threading.Thread(target=self._handle, args=(connection,), daemon=True).start()

    def _handle(self, connection: socket.socket) -> None:
        with connection:
            try:
                with connection.makefile("rb") as lines:
                    line = lines.readline()
                if not line:
                    # The client only checked that the controller is listening.
                    return
                request = json.loads(line)
                answer = {"result": self._requests[request.pop("op")](**request)}
            except _REFUSALS as e:
                answer = {"error": str(e)}
            except Exception as e:
                # A bug in the lab: log the traceback and report it to the client.
                traceback.print_exc()
                answer = {"error": f"the lab failed: {e!r}"}
            try:
                connection.sendall(json.dumps(answer).encode() + b"\n")
            except OSError:
                # The client has disconnected.
                return


def main(model_dir: Path) -> None:
    """Run the controller of the model in ``model_dir`` until it is killed."""
    sandbox.prepare()
    # To debug a hung model, SIGUSR1 dumps all thread stacks to the log.
    faulthandler.register(signal.SIGUSR1)
    server = Server(Controller(model_dir))
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    # Bind through a directory descriptor: socket paths are limited to 107 bytes.
    folder = os.open(model_dir, os.O_PATH | os.O_DIRECTORY)
    listener.bind(f"/proc/self/fd/{folder}/{SOCKET}.new")
    listener.listen(128)
    os.rename(model_dir / f"{SOCKET}.new", model_dir / SOCKET)
    os.close(folder)
    # The default GIL switch interval of 5 ms would add latency to every hook tool call.
    sys.setswitchinterval(0.001)
    server.serve(listener)
