# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the standby term, the replication order and the ``replicate-from`` source."""

import contextlib
from dataclasses import replace

import constants as c
from core import source
from core.following import FollowingView, Order
from errors import SecretError
from model.hook import Hook
from model.peers import Revision

OPTION = "replicate-from"


def standby_view(hook: Hook) -> FollowingView:
    view = FollowingView(
        term=int(hook.peers.app_data(c.TERM_KEY) or 0),
        order=Order.decode(hook.peers.app_data(c.ORDER_KEY)),
        secret=hook.options[OPTION],
    )
    if not view.secret:
        return view

    def read(revision: Revision) -> dict[str, str]:
        return hook.peers.operators_secret(OPTION, view.secret, revision)

    try:
        latest = read(Revision.PEEKED)
        has_new_revision = latest != read(Revision.TRACKED)
        return replace(view, source=source.parse(latest), has_new_revision=has_new_revision)
    except SecretError as e:
        view = replace(view, problem=str(e))
    # Fall back to the last valid revision, if there is one, so that replication continues.
    with contextlib.suppress(SecretError):
        view = replace(view, source=source.parse(read(Revision.TRACKED)))
    return view
