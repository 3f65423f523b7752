# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Certificates from an authority that is another application, and how they are changed."""

from __future__ import annotations

import json
import time
from pathlib import Path

from tests.lab.helpers.lab_cluster import APP
from tests.lab.security.helpers.checks import not_renewed, tls_not
from tests.lab.security.helpers.leaks import strangers_python
from tests.lab.security.helpers.tls_cluster import TlsCluster

CHARM = Path(__file__).parents[1] / "ca-charm"
LIMIT_S = 300.0


def go_to_tls(cluster: TlsCluster, days: int = 90) -> None:
    """Relate a formed cluster to an authority, whose certificates last so long, and enable TLS."""
    cluster.model.deploy(CHARM, app="ca", config={"days": days})
    cluster.model.integrate(f"{APP}:certificates", "ca:certificates")
    cluster.model.wait_idle(120)
    cluster.use_tls("not known yet", either=True)
    more = "redis.example.com, 10.0.0.1"
    cluster.model.config(APP, {"enable-tls": True, "certificate-extra-sans": more})
    cluster.until(lambda: tls_not(cluster, "tls"), limit_s=LIMIT_S)
    cluster.use_tls(authorities(cluster))


def authorities(cluster: TlsCluster) -> str:
    """Return every authority that the units name."""
    records = [json.loads(cluster.bags()[unit]["tls"]) for unit in cluster.units()]
    return "".join(sorted({pem for record in records for pem in record["authorities"]}))


def served(cluster: TlsCluster) -> dict[str, str]:
    """Return the names of the certificates and authorities that each Redis serves."""
    return {u: json.loads(cluster.bags()[u]["tls"])["redis"] for u in cluster.units()}


def follow_renewal(cluster: TlsCluster, before: dict[str, str], has_new_authority: bool) -> None:
    """Have the clients trust each authority that comes, until nothing of before is served.

    Args:
        cluster: whose certificates are being changed.
        before: what was served until then.
        has_new_authority: the authority is to be another too.
    """
    started_s, seen = time.monotonic(), authorities(cluster)
    cluster.use_tls(seen)
    while missing := not_renewed(cluster, before, has_new_authority):
        now = authorities(cluster)
        if now not in seen:
            # A client that is to survive the change trusts both.
            seen += now
            cluster.use_tls(seen)
        assert time.monotonic() - started_s < LIMIT_S, missing
        time.sleep(0.3)


def unverified_names(cluster: TlsCluster, ca: str) -> list[str]:
    """Return the errors of redis-py, which checks the host name, for each documented name."""
    program = """
import json, sys, redis
hosts, login = json.load(sys.stdin)
errors = []
for host in hosts:
    try:
        redis.Redis(host, ssl=True, ssl_check_hostname=True, retry=None, **login).ping()
    except redis.ConnectionError as error:
        errors.append(str(error))
print(json.dumps(errors))
"""
    hosts = [cluster.host(unit) for unit in cluster.units()]
    domain = hosts[0].split(".", 2)[2]
    hosts += [f"{APP}{each}.{domain}" for each in ("", "-endpoints", "-primary", "-replicas")]
    access = cluster.access
    login = {"username": access.redis_user, "password": access.redis_password, "ssl_ca_data": ca}
    errors = strangers_python(cluster, program, [hosts, login])
    assert isinstance(errors, list)
    return errors
