# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Removes an application, and checks that it leaves nothing behind."""

from lab import Model, network, sandbox
from lab.kubernetes.kinds import KINDS
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster

PROGRAMS = ("redis-server", "valkey-server", "-sentinel ", "pod-agent", "-m backups.")
"""Parts of the command lines of all that the charm starts."""


def remains(model: Model) -> list[str]:
    """Return the application's Kubernetes objects, Juju secrets and processes."""
    found = [f"{kind}/{name}" for kind in KINDS for name in model.objects(kind) if APP in name]
    owners = (secret["owner"] for secret in model.secrets().values())
    found += [f"secret of {owner}" for owner in owners if owner.startswith(APP)]
    # A standby's source runs at the clients' address.
    running = [line for line in sandbox.leftovers(model.dir) if network.CLIENTS not in line]
    return found + [line for line in running if any(each in line for each in PROGRAMS)]


def wait_until_removed(cluster: Cluster, *apps: str, limit_s: float = LIMIT_S) -> None:
    """Wait until the applications are gone; assert that no hook failed and nothing is left."""
    model = cluster.model

    def problems() -> list[str]:
        assert [(hook.unit, hook.name) for hook in model.hooks() if hook.rc > 0] == []
        return sorted(model.status()["applications"].keys() & apps)

    cluster.until(problems, limit_s)
    assert cluster.errors() == []
    assert remains(model) == []


def remove(cluster: Cluster, limit_s: float = LIMIT_S) -> None:
    cluster.model.remove_application(APP)
    wait_until_removed(cluster, APP, limit_s=limit_s)
