# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the standby state from the peer databag and the ``replicate-from`` secret."""

import contextlib

import constants as c
from context.hook import Hook
from context.peers import Revision
from core.values.base import replace
from core.values.standby import Order, Source, StandbyView
from errors import SecretError

OPTION = "replicate-from"


def parse_source(content: dict[str, str]) -> Source:
    # Imported lazily: only a standby needs the parser, whose patterns are slow to compile.
    from core.parsers import source

    return source.parse(content)


def standby_view(hook: Hook) -> StandbyView:
    order = hook.peers.app_data(c.ORDER_KEY)
    view = StandbyView(
        epoch=int(hook.peers.app_data(c.STANDBY_EPOCH_KEY) or 0),
        order=Order.decode(order) if order else None,
        secret=hook.options[OPTION],
    )
    if not view.secret:
        return view

    def read(revision: Revision) -> dict[str, str]:
        return hook.peers.option_secret(OPTION, view.secret, revision)

    try:
        latest = read(Revision.PEEKED)
        has_new_revision = latest != read(Revision.TRACKED)
        return replace(view, source=parse_source(latest), has_new_revision=has_new_revision)
    except SecretError as e:
        view = replace(view, problem=str(e))
    # Fall back to the last valid revision, if there is one, so that replication continues.
    with contextlib.suppress(SecretError):
        return replace(view, source=parse_source(read(Revision.TRACKED)))
    return view
