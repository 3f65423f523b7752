"""A TCP server that replies with its pod's host name, and a client for it."""

import subprocess
from collections.abc import Callable

from lab import Model

PORT = 7000
_LISTEN = f"""
import os, socket
listener = socket.create_server(("", {PORT}), family=socket.AF_INET{{}})
if os.fork():
    os._exit(0)
while True:
    connection, _ = listener.accept()
    connection.sendall(os.uname().nodename.encode())
    connection.close()
"""
_ASK = """
import socket, sys
try:
    print(socket.create_connection((sys.argv[1], int(sys.argv[2])), 3).recv(64).decode())
except ConnectionRefusedError:
    print("refused")
except socket.gaierror:
    print("no such name")
except TimeoutError:
    print("silent")
except OSError as e:
    print(e.strerror)
"""


def serve(model: Model, unit: str, ipv6: bool = False) -> None:
    """Start the host name server in a unit's pod, on ``PORT``."""
    code = _LISTEN.format("6" if ipv6 else "")
    done = model.exec(unit, "one", ["sh", "-c", 'setsid -w python3 -c "$0" >/dev/null 2>&1', code])
    assert done.returncode == 0


def query_hostname(spawn: Callable[..., subprocess.Popen], host: str, port: int = PORT) -> str:
    """Connect and return the name of the pod that replied, or a description of the error."""
    process = spawn(["python3", "-c", _ASK, host, str(port)], stdout=subprocess.PIPE, text=True)
    return process.communicate(timeout=120)[0].strip()
