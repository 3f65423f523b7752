# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Loopback addresses reserved for this test process."""

import contextlib
import socket
import sys
from pathlib import Path

import constants as c

_LISTEN = "0A"
"""The state of a listening socket in /proc/net/tcp."""


def _has_server(block: str) -> bool:
    """Return whether a TCP socket listens on an address of the block."""
    for line in Path("/proc/net/tcp").read_text().splitlines()[1:]:
        _, local, _, state, *_ = line.split()
        address = socket.inet_ntoa(int(local[:8], 16).to_bytes(4, sys.byteorder))
        if state == _LISTEN and address.startswith(f"{block}."):
            return True
    return False


def reserve_block() -> tuple[socket.socket, str]:
    """Return a block of loopback addresses that no other run of these tests uses or has left used.

    The block is held by a bound socket, so the kernel frees it when this process ends.
    """
    for block in (f"127.0.{number}" for number in range(1, 255)):
        holder = socket.socket()
        with contextlib.suppress(OSError):
            holder.bind((f"{block}.1", c.SENTINEL_PORT))
            if not _has_server(block):
                return holder, block
        holder.close()
    raise RuntimeError("all blocks of loopback addresses are in use")


_HOLDER, BLOCK = reserve_block()
HOSTS = tuple(f"{BLOCK}.{number}" for number in (11, 12, 13))
EXTERNAL_HOST = f"{BLOCK}.14"
UNUSED_HOST = f"{BLOCK}.19"
