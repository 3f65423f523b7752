# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Finds the hosts on which a network policy has closed a port."""

import socket
from collections.abc import Iterable

from workload.parallel import query_all

_CONNECT_TIMEOUT_S = 0.5


def drop_connections(hosts: Iterable[str], port: int) -> dict[str, bool]:
    """Return for each host whether a connection is neither accepted nor refused."""

    def times_out(host: str) -> bool:
        try:
            socket.create_connection((host, port), _CONNECT_TIMEOUT_S).close()
        except OSError as e:
            return isinstance(e, TimeoutError)
        return False

    # A query that outlasts its budget is an error value, and has timed out too.
    return {host: bool(result) for host, result in query_all(hosts, times_out).items()}
