# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes across bases, by the commands that the documents and the statuses print."""

import contextlib
import re
import shlex
from pathlib import Path

import pytest

from lab import bases, cli
from tests.lab.helpers.lab_cluster import ROLL_LIMIT_S, ROOT, Cluster

BASE = "ubuntu@26.04"
GUIDE, CHANGELOG = "docs/how-to/upgrade.md", "CHANGELOG.md"
JUJU_3, JUJU_4 = "3.6.25", "4.0.18"


def require_python(base: str) -> None:
    try:
        bases.interpreter(base)
    except bases.BaseError as e:
        pytest.skip(str(e))


def printed(page: str, heading: str) -> list[str]:
    """Return the ``juju refresh`` commands of a page, from a heading up to the next."""
    section = (ROOT / page).read_text().split(f"# {heading}\n")[1].split("\n#")[0]
    return re.findall(r"^ *(juju refresh .*)$", section, re.MULTILINE)


def without_base(command: str) -> str:
    return command.partition(" --base ")[0]


def run(cluster: Cluster, folder: Path, command: str) -> int:
    """Run a ``juju`` command in the folder of the charm files, and return its exit code."""
    program, *words = shlex.split(command)
    assert program == "juju"
    print(f"$ {command}")
    with contextlib.chdir(folder):
        return cli.main(["-m", cluster.model.name, *words], program)


def command_in_status(cluster: Cluster, unit: str, current: str, lead: str) -> str:
    """Wait until a unit's status has a command after ``lead``, and return the command."""
    found: list[str] = []

    def problems() -> list[str]:
        status = cluster.units()[unit]["workload"]
        pattern = re.escape(lead) + r"(juju refresh [^;(]*[^;( ])"
        found[:] = re.findall(pattern, status["message"])
        return [] if found and status["current"] == current else [f"{unit}: {status}"]

    cluster.until(problems, ROLL_LIMIT_S)
    return found[0]


def pythons(cluster: Cluster) -> set[str]:
    """Return the versions of Python in the charm containers."""
    argv = ["/charm/python/bin/python3", "-c", "import sys; print('%d.%d' % sys.version_info[:2])"]
    return {cluster.model.exec(unit, "charm", argv).stdout.strip() for unit in cluster.units()}
