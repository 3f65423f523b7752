"""Client side of the controller's socket."""

import json
import os
import socket
from typing import Any

from lab.client.errors import LabError
from lab.client.paths import home


class Connection:
    """Sends requests to the controller of a named model."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.dir = home() / name

    def _is_reachable(self) -> bool:
        try:
            with self._connect():
                return True
        except OSError:
            return False

    def _connect(self) -> socket.socket:
        # Connect through a directory descriptor: socket paths are limited to 107 bytes.
        folder = os.open(self.dir, os.O_PATH | os.O_DIRECTORY)
        try:
            connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
            try:
                connection.connect(f"/proc/self/fd/{folder}/controller.sock")
            except OSError:
                connection.close()
                raise
            return connection
        finally:
            os.close(folder)

    def _request(self, op: str, wait_s: float = 0.0, **arguments: Any) -> Any:
        """Send a request and return its result. ``wait_s`` extends the 60 s timeout."""
        try:
            connection = self._connect()
        except OSError as e:
            raise LabError(f"model {self.name} does not run") from e
        with connection:
            connection.settimeout(60.0 + wait_s)
            try:
                connection.sendall(json.dumps({"op": op, **arguments}).encode() + b"\n")
                with connection.makefile("rb") as lines:
                    text = lines.readline()
            except OSError as e:
                raise LabError(f"the controller of {self.name} gives no answer: {e}") from e
        if not text:
            raise LabError(f"the controller of {self.name} has ended")
        answer = json.loads(text)
        if "error" in answer:
            raise LabError(answer["error"])
        return answer["result"]
