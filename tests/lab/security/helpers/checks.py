# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks shared by the password and TLS tests."""

import json
import re
import subprocess
import sys
import time
from collections.abc import Mapping

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster, cli
from trials.clients import checker

SWITCH_LIMIT_S = 240.0
"""Timeout for a change of TLS or of certificates, which takes up to 25 hooks on each unit."""


def longest_gap_s(cluster: Cluster, since_s: float) -> float:
    """Return the longest write pause of any client after ``since_s``."""
    until_s = time.monotonic()
    return max(
        checker.longest_gap_s(list(log.read()), since_s, until_s) for log in cluster.logs.values()
    )


def acl_denials(cluster: Cluster) -> list[str]:
    """Return the ACL LOG entries of every Redis and Sentinel, except those of an election."""
    found = []
    for unit in cluster.units():
        for kind in PORTS:
            log = "\n".join(cluster.ask(unit, kind, "ACL LOG"))
            for entry in re.split(r"^count\n", log, flags=re.MULTILINE):
                if entry.strip() and not _is_lockout(cluster, unit, kind, entry):
                    found.append(f"{unit} {kind}: {entry.splitlines()}")
    return found


def _is_lockout(cluster: Cluster, unit: str, kind: str, entry: str) -> bool:
    """Whether a replica has tried a user that does not exist, as it must until it has joined.

    A wrong password for the user of the present generation is a fault.
    """
    users = r"replication/(?:fenced|new|[^/\n]+/\d+)"
    login = re.search(rf"^object\nAUTH\nusername\n({users})$", entry, re.MULTILINE)
    if kind != "redis" or login is None:
        return False
    return login[1] not in cluster.ask(unit, kind, "ACL USERS")


def credentials(cluster: Cluster) -> dict[str, str]:
    """Return the latest revision of the application's credentials secret."""
    (found,) = [s for s in cluster.model.secrets(APP).values() if s["label"] == "credentials"]
    revisions = found["revisions"]
    return revisions[max(revisions, key=int)]


def detect_transport(cluster: Cluster, unit: str, kind: str) -> str:
    """Return "plain" if the node answers a plaintext PING, otherwise "tls"."""
    result = cluster.model.exec(unit, kind, ["timeout", "2", *cli(kind, "PING")])
    return "plain" if "NOAUTH" in result.stdout + result.stderr else "tls"


def scrape_problems(cluster: Cluster, unit: str, kind: str, ca: str = "") -> list[str]:
    """Scrape a unit over "plain" or "tls", and return a problem if that fails."""
    program = """
import ssl, sys, urllib.request
url = ("https" if sys.argv[1] == "tls" else "http") + "://127.0.0.1:9121/metrics"
context = None
if sys.argv[1] == "tls":
    context = ssl.create_default_context(cadata=sys.argv[2])
    context.check_hostname = False
print(urllib.request.urlopen(url, timeout=60, context=context).read().decode())
"""
    # The images have no Python, so run the host's in the pod's network namespace.
    process = cluster.model.spawn(
        [sys.executable, "-c", program, kind, ca],
        beside=unit,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    out, err = process.communicate(timeout=120)
    return [] if "redis_up 1" in out else [f"{unit}: no metrics in {kind}: {err}"]


def transport_mismatch(cluster: Cluster, wanted: str) -> list[str]:
    """Return the units that have not completely switched to "tls" or "plain"."""
    found = []
    for unit in cluster.units():
        record = json.loads(cluster.peer_databags()[unit].get("tls") or '{"wants": "plain"}')
        modes = [
            "plain" if record.get(key, "plain") in ("plain", "") else "tls"
            for key in ("wants", "redis", "sentinel")
        ]
        modes.append(record.get("connections") or "plain")  # "either" until the old ones close.
        if modes != [wanted] * 4:
            found.append(f"{unit} is at {modes}")
    return found


def enable_tls(cluster: Cluster, ca: str) -> None:
    """Enable TLS with the attached certificates, signed by ``ca``, and wait until settled."""
    cluster.use_tls(ca, either=True)
    cluster.model.config(APP, {"enable-tls": True})
    cluster.until(lambda: transport_mismatch(cluster, "tls"), SWITCH_LIMIT_S)
    cluster.use_tls(ca)
    cluster.settle()


def not_renewed(cluster: Cluster, before: Mapping[str, str], has_new_ca: bool) -> list[str]:
    """Return a problem for each node that has not finished replacing its certificate.

    ``before`` has the old certificate IDs. With ``has_new_ca``, the CA must have changed too.
    """
    found = []
    for unit in cluster.units():
        record = json.loads(cluster.peer_databags()[unit]["tls"])
        for kind in PORTS:
            old, now = before[unit].split("/"), record[kind].split("/")
            if old[0] == now[0] or (has_new_ca and old[1] == now[1]):
                found.append(f"{unit} {kind} still serves {record[kind]}")
        if record["restart"] or len(record["authorities"]) > 1:
            found.append(f"{unit} has a pending Sentinel restart, or still trusts two CAs")
    return found
