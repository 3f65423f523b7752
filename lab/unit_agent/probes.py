"""The unit agent's HTTP endpoint for kubelet probes."""

import contextlib
import socket
import threading
from collections.abc import Callable

from lab.pods import Pod

PORT = 65301


class ProbeServer:
    """Serves ``/liveness?detailed=true`` on every path, listing the uniter while it runs.

    Source: Juju 3.6 and 4.0, worker/caasprober and worker/caasprobebinder.
    """

    def __init__(self, pod: Pod, uniter_runs: Callable[[], bool]) -> None:
        self._listener = pod.listen(PORT)
        self._uniter_runs = uniter_runs
        threading.Thread(target=self._serve, daemon=True).start()

    def close(self) -> None:
        """Stop listening, as when the agent exits."""
        # Unlike close(), shutdown() interrupts a blocked accept().
        self._listener.shutdown(socket.SHUT_RDWR)

    def _serve(self) -> None:
        with self._listener:
            while True:
                try:
                    connection, _ = self._listener.accept()
                except OSError:
                    return
                # A client that only checks the port disconnects without a request.
                with connection, contextlib.suppress(OSError):
                    connection.settimeout(1)
                    connection.recv(4096)
                    details = b"+ uniter\n" if self._uniter_runs() else b""
                    connection.sendall(b"HTTP/1.0 200 OK\r\n\r\nOK: probe liveness\n" + details)
