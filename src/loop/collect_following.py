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


def following_view(hook: Hook) -> FollowingView:
    view = FollowingView(
        term=int(hook.peers.app_data(c.TERM_KEY) or 0),
        order=Order.decode(hook.peers.app_data(c.ORDER_KEY)),
        secret=hook.options[OPTION],
    )
    if not view.secret:
        return view

    def read(revision: Revision) -> source.Source:
        return source.parse(hook.peers.operators_secret(OPTION, view.secret, revision))

    try:
        # A unit takes a revision only if it is valid, so a wrong one does not end the link.
        read(Revision.PEEKED)
        return replace(view, source=read(Revision.LATEST))
    except SecretError as e:
        view = replace(view, problem=str(e))
    # Where there is no earlier revision, this fails for the same cause.
    with contextlib.suppress(SecretError):
        view = replace(view, source=read(Revision.TAKEN))
    return view
