# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Turning TLS on and off while clients write."""

import time

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S, longest_gap_s, transport_mismatch
from tests.lab.security.helpers.rounds import maybe_kill_leader
from trials.ca import CertificateAuthority

UNITS = 3


def switch_tls(
    cluster: Cluster, on: bool, ca: CertificateAuthority, number: int
) -> tuple[float, bool]:
    """Turn TLS on or off; return the longest write pause and whether a pod was killed."""
    cluster.use_tls(ca.pem, either=True)
    started_s = time.monotonic()
    cluster.model.config(APP, {"enable-tls": on})
    killed = maybe_kill_leader(cluster, number)
    cluster.until(
        lambda: transport_mismatch(cluster, "tls" if on else "plain"), limit_s=SWITCH_LIMIT_S
    )
    cluster.settle(UNITS)
    gap_s = longest_gap_s(cluster, started_s)
    cluster.use_tls(ca.pem if on else "")
    return gap_s, killed
