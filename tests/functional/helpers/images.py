# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The lab images that tests run, and how the charm's adapters reach their servers."""

from collections.abc import Iterable
from typing import Any

import pytest

import constants as c
from core.values.access import Access
from lab import images
from tests.functional.helpers.addresses import BLOCK
from trials import server_image
from trials.redis_server import RedisServer

HOST, REPLICA_HOST = f"{BLOCK}.61", f"{BLOCK}.62"
ACCESS = Access("redis-k8s", "pw")


def selected_and(*, extended: Iterable[str] = (), long: Iterable[str] = ()) -> list[Any]:
    """Return the selected image as a test parameter, and other recipes with the mark of a level.

    The lab builds an image on first use, which is too slow for ``make test``.
    """
    selected = server_image.selected()
    marks = dict.fromkeys(extended, pytest.mark.extended) | dict.fromkeys(long, pytest.mark.long)
    marks.pop(selected, None)
    first = pytest.param(selected, id=selected if selected in images.names() else "selected")
    return [first, *(pytest.param(name, marks=mark) for name, mark in marks.items())]


FROM_DEBIAN = tuple(name for name in server_image.SUPPORTED if not images.recipe(name).conda)
FROM_CONDA = tuple(name for name in server_image.SUPPORTED if name not in FROM_DEBIAN)
IMAGES = selected_and(extended=FROM_DEBIAN)
"""The selected server, and the supported ones that need no micromamba."""
ALL_IMAGES = selected_and(extended=FROM_DEBIAN, long=FROM_CONDA)
"""The selected server, and all supported ones."""


def running(image: str, *options: str, users: str = "", host: str = HOST) -> RedisServer:
    """Start an image's server, with the user of ``ACCESS`` and ``users`` in its ACL file."""
    acl = f"user {c.OPERATOR_USER} on >pw ~* &* +@all\n{users}"
    return RedisServer(
        *options, host=host, image=image, user=c.OPERATOR_USER, password="pw", acl=acl
    )
