# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for the local imitation of the charm on Charmhub; see charmhub-charm/README.md."""

from pathlib import Path

from lab.client import Model
from tests.lab.helpers.lab_cluster import APP, cli

CHARMHUB_CHARM = Path(__file__).parents[1] / "charmhub-charm"
PASSWORD_KEYS = {"redis": "redis-password", "sentinel": "sentinel-password"}
"""Peer databag keys of the admin passwords, by server."""


def peer_databag(model: Model) -> dict[str, str]:
    """Return the application databag of the peer relation."""
    bags = [each for name, each in model.databags(APP).items() if "redis-peers" in name]
    return bags[0][APP]


def run_commands(
    model: Model, unit: str, kind: str, *commands: str, tls: bool = False
) -> list[str]:
    """Run commands on a unit's Redis or Sentinel. The Charmhub charm's Sentinel has no TLS."""
    text = "\n".join([f"AUTH {peer_databag(model)[PASSWORD_KEYS[kind]]}", *commands]) + "\n"
    argv = cli(kind, *(["--tls", "--insecure"] if tls else []))
    return model.exec(unit, kind, argv, stdin=text).stdout.splitlines()[1:]
