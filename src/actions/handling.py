# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers shared by all action handlers."""

import functools
import logging
from collections.abc import Callable

import ops

import messages
from context.hook import Hook
from errors import ActionError, AdapterError

logger = logging.getLogger(__name__)


def action(handler: Callable[..., dict[str, str]]) -> Callable[..., None]:
    """Turn a handler's return value into action results, and an ``AdapterError`` into a failure.

    Logs the start and the outcome, but no parameters or results, which may contain passwords.
    The failure text is left out too, since it may quote a parameter.
    """

    @functools.wraps(handler)
    def handle(self: ops.Object, event: ops.ActionEvent) -> None:
        name = event.handle.kind.removesuffix("_action").replace("_", "-")
        logger.info("Action %s started", name)
        try:
            event.set_results(handler(self, event))
        except AdapterError as e:
            logger.info("Action %s failed; juju show-task has the reason", name)
            event.fail(str(e))
        else:
            logger.info("Action %s succeeded", name)

    return handle


def require_leader(hook: Hook) -> None:
    if not hook.model.unit.is_leader():
        raise ActionError(messages.NOT_ON_LEADER)
