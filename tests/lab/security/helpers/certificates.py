# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for certificates issued through the ``certificates`` relation."""

import json
from pathlib import Path

from lab.waiting import wait_until_clear
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S, not_renewed, transport_mismatch
from tests.lab.security.helpers.leaks import run_python

CHARM = Path(__file__).parents[1] / "ca-charm"
EXTRA_SANS = "redis.example.com, 10.0.0.1"


def enable_tls_with_provider(cluster: Cluster, days: int = 90) -> None:
    """Deploy and relate a CA charm that issues certificates for ``days``, and enable TLS."""
    cluster.model.deploy(CHARM, app="ca", config={"days": days})
    cluster.model.integrate(f"{APP}:certificates", "ca:certificates")
    cluster.model.wait_idle()
    cluster.use_tls("not known yet", either=True)
    cluster.model.config(APP, {"enable-tls": True, "certificate-extra-sans": EXTRA_SANS})
    cluster.until(lambda: transport_mismatch(cluster, "tls"), limit_s=SWITCH_LIMIT_S)
    cluster.use_tls(ca_bundle(cluster))


def ca_bundle(cluster: Cluster) -> str:
    """Return the CA certificates of all units as one PEM bundle."""
    records = [json.loads(cluster.peer_databags()[unit]["tls"]) for unit in cluster.units()]
    return "".join(sorted({pem for record in records for pem in record["authorities"]}))


def certificate_ids(cluster: Cluster) -> dict[str, str]:
    """Return, by unit, the ID of the certificate and CA bundle that Redis serves."""
    return {u: json.loads(cluster.peer_databags()[u]["tls"])["redis"] for u in cluster.units()}


def wait_for_renewal(cluster: Cluster, before: dict[str, str], has_new_ca: bool) -> None:
    """Wait until the certificates in ``before`` are replaced, adding new CAs to the clients."""
    trusted = ca_bundle(cluster)
    cluster.use_tls(trusted)

    def poll() -> list[str]:
        nonlocal trusted
        problems = not_renewed(cluster, before, has_new_ca)
        if problems and (current := ca_bundle(cluster)) not in trusted:
            # Clients must trust both the old and the new CA during the rotation.
            trusted += current
            cluster.use_tls(trusted)
        return problems

    wait_until_clear(poll, SWITCH_LIMIT_S, interval_s=0.3)


def hostname_errors(cluster: Cluster, ca: str) -> list[str]:
    """Connect to each documented host name with hostname verification; return the errors."""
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
    errors = run_python(cluster, program, [hosts, login])
    assert isinstance(errors, list)
    return errors
