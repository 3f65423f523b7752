# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the tests of passwords and TLS look at."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Mapping

from tests.lab.helpers.lab_cluster import APP, PORTS, cli
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.clients import checker


def longest_gap_s(cluster: TlsCluster, since_s: float) -> float:
    """Return the longest time without an acknowledged write since a moment, of any client."""
    until_s = time.monotonic()
    return max(
        checker.longest_gap_s(list(log.read()), since_s, until_s) for log in cluster.logs.values()
    )


def refused(cluster: TlsCluster) -> list[str]:
    """Return what the nodes have refused, by their own logs."""
    found = []
    for unit in cluster.units():
        for kind in PORTS:
            lines = [line for line in cluster.ask(unit, kind, "ACL LOG") if line]
            if lines:
                found.append(f"{unit} {kind}: {lines}")
    return found


def secret(cluster: TlsCluster) -> dict[str, str]:
    """Return the newest content of the application's passwords."""
    (found,) = [s for s in cluster.model.secrets(APP).values() if s["label"] == "credentials"]
    revisions = found["revisions"]
    return revisions[max(revisions, key=int)]


def speaks(cluster: TlsCluster, unit: str, kind: str) -> str:
    """Return how a node answers who speaks plain text without a password."""
    done = cluster.model.exec(unit, kind, ["timeout", "2", *cli(kind, "PING")])
    return "plain" if "NOAUTH" in done.stdout + done.stderr else "tls"


def metrics(cluster: TlsCluster, unit: str, kind: str, authority: str = "") -> list[str]:
    """Return what is wrong when the metrics of a Redis are read in plain text, or in TLS."""
    program = """
import ssl, sys, urllib.request
url = ("https" if sys.argv[1] == "tls" else "http") + "://127.0.0.1:9121/metrics"
context = None
if sys.argv[1] == "tls":
    context = ssl.create_default_context(cadata=sys.argv[2])
    context.check_hostname = False
print(urllib.request.urlopen(url, timeout=60, context=context).read().decode())
"""
    # Python is no part of an image.
    process = cluster.model.spawn(
        [sys.executable, "-c", program, kind, authority],
        beside=unit,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    out, err = process.communicate(timeout=120)
    return [] if "redis_up 1" in out else [f"{unit}: no metrics in {kind}: {err}"]


def tls_not(cluster: TlsCluster, wanted: str) -> list[str]:
    """Return which units have not gone to TLS, or back, with all connections."""
    found = []
    for unit in cluster.units():
        record = json.loads(cluster.bags()[unit].get("tls") or '{"wants": "plain"}')
        modes = [
            "plain" if record.get(key, "plain") in ("plain", "") else "tls"
            for key in ("wants", "redis", "sentinel", "connections")
        ]
        if modes != [wanted] * 4:
            found.append(f"{unit} is at {modes}")
    return found


def turn_on(cluster: TlsCluster, ca: str) -> None:
    """Turn TLS on, with the certificates that it has, and wait until all is right with it.

    Args:
        cluster: in plain text.
        ca: the authority of those certificates.
    """
    cluster.use_tls(ca, either=True)
    cluster.model.config(APP, {"enable-tls": True})
    cluster.until(lambda: tls_not(cluster, "tls"), limit_s=240)
    cluster.use_tls(ca)
    cluster.settle()


def not_renewed(cluster: TlsCluster, before: Mapping[str, str], authority: bool) -> list[str]:
    """Return which nodes still serve a certificate, or trust an authority, of before.

    Args:
        cluster: all of its units are looked at.
        before: what each Redis served, by unit.
        authority: the authority is to be another too.
    """
    found = []
    for unit in cluster.units():
        record = json.loads(cluster.bags()[unit]["tls"])
        for kind in PORTS:
            old, now = before[unit].split("/"), record[kind].split("/")
            if old[0] == now[0] or (authority and old[1] == now[1]):
                found.append(f"{unit} {kind} still serves {record[kind]}")
        if record["restart"] or len(record["authorities"]) > 1:
            found.append(f"{unit} still has to restart its Sentinel, or two authorities")
    return found
