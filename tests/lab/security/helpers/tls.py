# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Turning TLS on and off while clients write."""

from __future__ import annotations

import time

from tests.lab.helpers.lab_cluster import APP
from tests.lab.security.helpers.checks import longest_gap_s, tls_not
from tests.lab.security.helpers.rounds import disturb
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority

UNITS = 3
SWITCH_LIMIT_S = 240.0
"""For a busy machine: it takes a dozen hooks of each unit."""


def switch(cluster: TlsCluster, on: bool, authority: Authority, number: int) -> tuple[float, bool]:
    """Turn TLS on or off.

    Returns:
        The longest time without a write meanwhile, in seconds, and whether a pod was killed.
    """
    cluster.use_tls(authority.pem, either=True)
    started_s = time.monotonic()
    cluster.model.config(APP, {"enable-tls": on})
    killed = disturb(cluster, number)
    cluster.until(lambda: tls_not(cluster, "tls" if on else "plain"), limit_s=SWITCH_LIMIT_S)
    cluster.settle(UNITS)
    gap_s = longest_gap_s(cluster, started_s)
    cluster.use_tls(authority.pem if on else "")
    return gap_s, killed
