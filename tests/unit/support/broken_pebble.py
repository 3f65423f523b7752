# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A container stub for Pebble failures."""

from collections.abc import Callable
from typing import Any

import ops
from ops import pebble

FAILURES = [
    pebble.ConnectionError("no socket"),
    pebble.APIError({}, 500, "Internal Server Error", "no space left on device"),
    pebble.TimeoutError("too slow"),
    ops.ModelError("no such container"),
    OSError("broken pipe"),
]


class BrokenContainer:
    """A container whose every method raises the given error."""

    name = "redis"

    def __init__(self, error: Exception):
        self._error = error

    @property
    def pebble(self) -> BrokenContainer:
        return self

    def __getattr__(self, name: str) -> Callable[..., Any]:
        def fail(*_: Any, **__: Any) -> Any:
            raise self._error

        return fail
