# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Deploys and inspects ``tenant-charm``, a test client of the ``valkey-client`` relation."""

import json
import shutil
from pathlib import Path
from typing import Any

from tests.lab.clients.helpers.shops import HERE, Shop
from tests.lab.helpers.lab_cluster import Cluster

FORMS = ("v1", "v0")


def charm(folder: Path, version: str) -> Path:
    """Assemble the tenant charm for an interface version in ``folder``; return its path."""
    charm_dir = folder / f"tenant-{version}"
    if not charm_dir.exists():
        shutil.copytree(HERE / "tenant-charm", charm_dir)
        shutil.copyfile(charm_dir / "forms" / f"{version}.py", charm_dir / "src/requirer.py")
        shutil.copyfile(charm_dir / "forms" / f"{version}.txt", charm_dir / "requirements.txt")
        shutil.copyfile(HERE / "shop-charm/src/app.py", charm_dir / "src/app.py")
    return charm_dir


class Tenant(Shop):
    """A deployed client application that uses one version of the valkey_client interface."""

    provider_endpoint, requirer_endpoint = "valkey-client", "valkey"

    def __init__(
        self,
        cluster: Cluster,
        name: str,
        folder: Path,
        version: str,
        units: int = 1,
        reads: str = "always",
    ):
        super().__init__(cluster, name, charm(folder, version), units, **{"reads-address": reads})

    def response(self) -> dict[str, Any]:
        """Return the provider's response: ``url``, ``readers`` and ``sentinels``."""
        return json.loads(self._read("response.json") or "{}")
