# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers shared by all action handlers."""

import functools
from collections.abc import Callable

import ops

import messages
from errors import ActionError, AdapterError
from model.hook import Hook


def action(act: Callable[..., dict[str, str]]) -> Callable[..., None]:
    """Have an action return its results, or fail with the text of an ``AdapterError``."""

    @functools.wraps(act)
    def handle(self: ops.Object, event: ops.ActionEvent) -> None:
        try:
            event.set_results(act(self, event))
        except AdapterError as e:
            event.fail(str(e))

    return handle


def must_lead(hook: Hook) -> None:
    if not hook.model.unit.is_leader():
        raise ActionError(messages.NOT_ON_LEADER)
