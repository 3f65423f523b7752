# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What tests know of the stand-in for the charm on Charmhub, see charmhub-charm/README.md."""

from __future__ import annotations

from pathlib import Path

from lab.client import Model
from tests.lab.helpers.lab_cluster import APP, cli

CHARMHUB_CHARM = Path(__file__).parents[1] / "charmhub-charm"
PASSWORDS = {"redis": "redis-password", "sentinel": "sentinel-password"}
"""Whose administrator's they are, and where it has them in the databag of its peers."""


def bag(model: Model) -> dict[str, str]:
    """Return the databag of its application."""
    bags = [each for name, each in model.databags(APP).items() if "redis-peers" in name]
    return bags[0][APP]


def ask(model: Model, unit: str, kind: str, *commands: str, tls: bool = False) -> list[str]:
    """Return what its Redis or its Sentinel answers; the latter never speaks TLS."""
    text = "\n".join([f"AUTH {bag(model)[PASSWORDS[kind]]}", *commands]) + "\n"
    words = cli(kind, *(["--tls", "--insecure"] if tls else []))
    return model.exec(unit, kind, words, stdin=text).stdout.splitlines()[1:]
