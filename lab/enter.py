"""Runs a command in the namespaces of a rootless model: ``enter.py PID NET COMMAND…``.

Only a single-threaded process can enter a user namespace, so non-root clients go through this
script. The command is killed when the script dies.
"""

import ctypes
import os
import signal
import sys

NETWORK = 0x40000000
NAMESPACES = 0x10000000 | 0x00020000 | 0x40000000 | 0x20000000
PR_SET_PDEATHSIG = 1


def main(pid: int, network_path: str, argv: list[str]) -> int:
    """Enter user, mount, network and pid namespaces of ``pid``; return the command's exit code.

    A non-empty ``network_path``, resolved inside the sandbox, selects another network namespace.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    here = os.getcwd()
    if libc.setns(os.pidfd_open(pid), NAMESPACES) != 0:
        number = ctypes.get_errno()
        print(f"cannot enter the model: {os.strerror(number)}", file=sys.stderr)
        return 125
    if network_path:
        network = os.open(network_path, os.O_RDONLY)
        if libc.setns(network, NETWORK) != 0:
            print(f"cannot enter the network: {os.strerror(ctypes.get_errno())}", file=sys.stderr)
            return 125
        os.close(network)
    # Resolve the working directory again in the new mount namespace.
    os.chdir(here)
    child = os.fork()
    if child == 0:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        try:
            os.execvp(argv[0], argv)
        except OSError as e:
            print(f"{argv[0]}: {e.strerror}", file=sys.stderr)
            os._exit(127)
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda number, _: os.kill(child, number))
    _, status = os.waitpid(child, 0)
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), sys.argv[2], sys.argv[3:]))
