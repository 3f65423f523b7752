# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Loopback addresses reserved for this test process."""

from __future__ import annotations

import socket

import constants as c


def _reserve_block() -> tuple[socket.socket, str]:
    """Return a block of loopback addresses that no other run of these tests uses.

    The block is held by a bound socket, so the kernel frees it when this process ends.
    """
    for number in range(255):
        holder = socket.socket()
        try:
            holder.bind((f"127.0.{number}.1", c.SENTINEL_PORT))
        except OSError:
            holder.close()
        else:
            return holder, f"127.0.{number}"
    raise RuntimeError("all blocks of loopback addresses are in use")


_HOLDER, BLOCK = _reserve_block()
HOSTS = tuple(f"{BLOCK}.{number}" for number in (11, 12, 13))
EXTERNAL_HOST = f"{BLOCK}.14"
UNUSED_HOST = f"{BLOCK}.19"
