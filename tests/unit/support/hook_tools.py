# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Failures of Juju's hook tools, and records of their use."""

from unittest.mock import Mock

import ops
import pytest
from ops import hookcmds


def failure(tool: str, text: str = "ERROR connection is shut down") -> ops.ModelError:
    """Return the error that ops raises when a hook tool fails."""
    error = ops.ModelError(text)
    error.__cause__ = hookcmds.Error(returncode=1, cmd=[tool], stderr=text)
    return error


def fails(tool: str) -> Mock:
    """Return a replacement for the function that calls a hook tool, which always fails."""
    error = failure(tool)
    # The charm calls goal-state through hookcmds, whose errors ops does not wrap.
    return Mock(side_effect=error.__cause__ if tool == "goal-state" else error)


def record_secret_reads(monkeypatch: pytest.MonkeyPatch) -> list[str | None]:
    """Return a list that receives the label of each secret that the charm gets."""
    read: list[str | None] = []
    get_secret = ops.Model.get_secret

    def get(model: ops.Model, *, id: str | None = None, label: str | None = None) -> ops.Secret:
        read.append(label)
        return get_secret(model, id=id, label=label)

    monkeypatch.setattr(ops.Model, "get_secret", get)
    return read
