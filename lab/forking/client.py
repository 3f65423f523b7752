"""Takes the place of a hook's Python process: has the server run the hook, and ends as it did."""

import marshal
import os
import signal
import socket
import sys
import zlib

READ_AT_START = ("PYTHON", "LD_", "FAKETIME", "SSL_", "JUJU_VERSION")
"""Prefixes of the variables that may affect imports. Each set of values has its own server."""


def connect(entry_point: str) -> socket.socket:
    """Connect to the server for this environment, and start it if it is not running."""
    settings = sorted(each for each in os.environ.items() if each[0].startswith(READ_AT_START))
    address = f"/tmp/.fork-server-{zlib.crc32(ascii(settings).encode())}"
    connection = socket.socket(socket.AF_UNIX)
    if connection.connect_ex(address):
        start_server(address, entry_point)
        connection.connect(address)
    return connection


def start_server(address: str, entry_point: str) -> None:
    """Start a server in its own session, with the listening socket as its standard input."""
    import subprocess  # Not at the top, since every hook would pay for it.

    if os.path.exists(address):
        os.unlink(address)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(address)
        listener.listen()
        server = os.path.join(os.path.dirname(__file__), "server.py")
        subprocess.Popen(
            [sys.executable, server, entry_point],
            stdin=listener.fileno(),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )


def main() -> None:
    """Send the environment and the standard streams, and wait for the hook's exit code."""
    connection = connect(sys.argv[1])
    socket.send_fds(connection, [b"\0"], [0, 1, 2])
    connection.sendall(marshal.dumps(dict(os.environ)))
    # There is no reply if the server was killed.
    code = int(connection.recv(16) or -signal.SIGKILL)
    if code < 0:
        os.kill(os.getpid(), -code)
    os._exit(code)


if __name__ == "__main__":
    main()
