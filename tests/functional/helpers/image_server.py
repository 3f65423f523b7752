# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs the server of a lab image without the pod agent."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest
import redis

import constants as c
from core.values.access import Access
from lab.client import cache
from lab.images import image
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.real_cluster import wait_until
from workload.redis_node import RedisNode, connect

HOST = f"{BLOCK}.61"
ACCESS = Access("redis-k8s", "pw")
IMAGES = ("redis-7.0", "redis-8.0", "valkey-8.1", "valkey-9")
ALL_IMAGES = (
    *IMAGES,
    *(pytest.param(name, marks=pytest.mark.long) for name in ("redis-7.2", "redis-8.8")),
)


@contextmanager
def running(
    name: str, *arguments: str, users: str = "", files: Sequence[Path] = (), host: str = HOST
) -> Iterator[redis.Redis]:
    """Run a server with ``users`` added to its ACL file and ``files`` copied to its /tmp."""
    root = image(name, cache()).root
    program = "valkey-server" if name.startswith("valkey") else "redis-server"
    with tempfile.TemporaryDirectory() as folder:
        for file in files:
            shutil.copy(file, folder)
        Path(folder, "users.acl").write_text(f"user {c.OPERATOR_USER} on >pw ~* &* +@all\n{users}")
        # The mount is private because other tests use the image concurrently.
        command = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
        command += ["sh", "-c", 'mount --bind "$0" "$1/tmp" && exec chroot "$@"', folder, root]
        # Without /proc, a server from conda-forge does not find its libraries.
        command += ["env", "LD_LIBRARY_PATH=/usr/local/lib"]
        command += [program, "--bind", host, "--save", "", "--dir", "/tmp"]
        command += ["--aclfile", "/tmp/users.acl", *arguments]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            try:
                wait_until(
                    lambda: RedisNode(host, ACCESS).view().is_primary, "the server responds"
                )
                with connect(host, c.REDIS_PORT, ACCESS) as client:
                    yield client
            finally:
                process.terminate()
