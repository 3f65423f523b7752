# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The lab images that tests run, and how the charm's adapters reach their servers."""

import pytest

import constants as c
from core.values.access import Access
from tests.functional.helpers.addresses import BLOCK
from trials.redis_server import RedisServer

HOST, REPLICA_HOST = f"{BLOCK}.61", f"{BLOCK}.62"
ACCESS = Access("redis-k8s", "pw")
IMAGES = (
    "redis-7.0",
    # The lab builds these images on first use, which is too slow for `make test`.
    pytest.param("redis-8.0", marks=pytest.mark.extended),
    pytest.param("valkey-8.1", marks=pytest.mark.extended),
    pytest.param("valkey-9", marks=pytest.mark.extended),
)
ALL_IMAGES = (
    *IMAGES,
    *(pytest.param(name, marks=pytest.mark.long) for name in ("redis-7.2", "redis-8.8")),
)


def running(image: str, *options: str, users: str = "", host: str = HOST) -> RedisServer:
    """Start an image's server, with the user of ``ACCESS`` and ``users`` in its ACL file."""
    acl = f"user {c.OPERATOR_USER} on >pw ~* &* +@all\n{users}"
    return RedisServer(
        *options, host=host, image=image, user=c.OPERATOR_USER, password="pw", acl=acl
    )
