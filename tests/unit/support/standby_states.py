# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Cluster states for each stage of becoming a standby."""

from typing import Any

from msgspec.structs import replace

import constants as c
from core.state import ClusterState
from core.values.standby import Link, Order, Source, SourceReport, StandbyView
from decisions.data.standby import agent_source
from tests.unit.support.states import H0, all_sentinels, at_rest, with_redis

SECRET = "secret:source"
SOURCE = Source(address="old:6379", password="of-the-source")
ORDER = Order(1, SECRET, confirmed="run")


def reported(state: ClusterState, **changes: Any) -> ClusterState:
    """Add the pod agent's report on the source to a state."""
    source = agent_source(state)
    report = SourceReport(source.id, source.standby_epoch, **{"run_id": "run", **changes})
    return replace(state, standby=replace(state.standby, report=report))


def with_keys(state: ClusterState, has_keys: bool = True) -> ClusterState:
    return with_redis(state, h0=replace(state.redis[H0], has_keys=has_keys))


def requested(has_keys: bool = False) -> ClusterState:
    """Return the state just after ``replicate-from`` is set."""
    view = StandbyView(secret=SECRET, source=SOURCE)
    return with_keys(replace(at_rest(), standby=view), has_keys)


def in_epoch(state: ClusterState, epoch: int) -> ClusterState:
    """Set the counter of standby mode changes on each Redis, as the pod agent does.

    An odd ``epoch`` means that the application is read-only, so writes are blocked too.
    """
    settings = {c.STANDBY_EPOCH_SETTING: str(epoch)}
    if epoch % 2:
        settings["min-replicas-to-write"] = c.START_GUARD
    views = {h: replace(v, settings={**v.settings, **settings}) for h, v in state.redis.items()}
    return replace(state, redis=views)


def fenced(order: Order | None = None, has_keys: bool = True) -> ClusterState:
    """Return a state in which writes are blocked and Sentinel failover is suspended.

    With ``order``, the application is about to replicate from a source. Without it, the
    application is a former source that its promoted standby has fenced.
    """
    view = StandbyView(1, order, SECRET, SOURCE) if order else StandbyView(1)
    state = in_epoch(replace(at_rest(), standby=view), 1)
    return with_keys(all_sentinels(state, is_failover_suspended=True), has_keys)


def following(**report: Any) -> ClusterState:
    state = fenced(replace(ORDER, is_ready=True))
    state = with_redis(state, h0=replace(state.redis[H0], follows_source=True))
    return reported(all_sentinels(state, sees_replica=True), **{"link": Link.UP, **report})
