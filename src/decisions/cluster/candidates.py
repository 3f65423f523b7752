# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Selects the replicas that can take over from a live primary.

The pod agent repeats these checks before it pauses writes for a handover. The cases in
tests/contract/take_over.json test both implementations.
"""

import enum

import constants as c
import messages
from core.state import ClusterState
from decisions.health import could_take_over, error_reply, is_persisted, knows_latest_epoch


class Verdict(enum.Enum):
    """``FIT``, or the first reason why a host cannot take over."""

    FIT = "fit"
    SILENT = "silent"
    PRIMARY = "primary"
    FOLLOWS_ANOTHER = "follows-another"
    NOT_IN_SYNC = "not-in-sync"
    NOT_ELIGIBLE = "not-eligible"
    SENTINEL_SILENT = "sentinel-silent"
    SENTINEL_DISAGREES = "sentinel-disagrees"
    SENTINEL_BEHIND = "sentinel-behind"
    STOPPING = "stopping"


_REASONS = {
    Verdict.SILENT: messages.UNFIT_SILENT,
    Verdict.PRIMARY: messages.UNFIT_PRIMARY,
    Verdict.FOLLOWS_ANOTHER: messages.UNFIT_FOLLOWS,
    Verdict.NOT_IN_SYNC: messages.UNFIT_NOT_IN_SYNC,
    Verdict.NOT_ELIGIBLE: messages.UNFIT_NOT_ELIGIBLE,
    Verdict.SENTINEL_SILENT: messages.UNFIT_NO_SENTINEL,
    Verdict.SENTINEL_DISAGREES: messages.UNFIT_SENTINEL_DISAGREES,
    Verdict.SENTINEL_BEHIND: messages.UNFIT_SENTINEL,
    Verdict.STOPPING: messages.UNFIT_STOPPING,
}


def verdict(state: ClusterState, source: str, host: str) -> Verdict:
    """Return whether ``host`` can take over from the primary ``source``."""
    redis, sentinel = state.redis.get(host), state.sentinels.get(host)
    if redis is None:
        return Verdict.SILENT
    if redis.is_primary:
        return Verdict.PRIMARY
    if redis.primary_host != source:
        return Verdict.FOLLOWS_ANOTHER
    if not redis.link_up:
        return Verdict.NOT_IN_SYNC
    is_ready = could_take_over(state, redis) and is_persisted(state, redis)
    if redis.priority == c.NOT_ELIGIBLE and not is_ready:
        return Verdict.NOT_ELIGIBLE
    if sentinel is None:
        return Verdict.SENTINEL_SILENT
    if sentinel.primary_host != source or sentinel.unusual_flags:
        return Verdict.SENTINEL_DISAGREES
    if not knows_latest_epoch(state, host):
        return Verdict.SENTINEL_BEHIND
    if redis.is_stopping:
        return Verdict.STOPPING
    return Verdict.FIT


def candidates(state: ClusterState, source: str) -> list[str]:
    """Return the planned hosts that can take over from ``source``."""
    others = [host for host in state.planned if host != source]
    return [host for host in others if verdict(state, source, host) is Verdict.FIT]


def why_others_cannot(state: ClusterState, source: str) -> str:
    """Return why replicas cannot take over from the primary ``source``; empty if all can."""
    reasons = [why_not(state, source, host) for host in state.planned if host != source]
    return ", ".join(reason for reason in reasons if reason)


def why_not(state: ClusterState, source: str, host: str) -> str:
    """Return a message explaining why a host cannot take over; empty if it can."""
    found, unit, redis = verdict(state, source, host), state.unit(host), state.redis.get(host)
    if found is Verdict.FIT:
        return ""
    # Prefer a more specific message where the state has details.
    if found is Verdict.SILENT and (reply := error_reply(state, c.REDIS, host)):
        return messages.REFUSES.format(node=unit, reply=reply)
    if found is Verdict.SILENT and state.is_loading(host):
        return messages.UNFIT_LOADING.format(unit=unit)
    if found is Verdict.NOT_ELIGIBLE and redis and not is_persisted(state, redis):
        return messages.UNFIT_AOF_INCOMPLETE.format(unit=unit)
    if found is Verdict.SENTINEL_SILENT and (reply := error_reply(state, c.SENTINEL, host)):
        return messages.REFUSES.format(node=f"Sentinel of {unit}", reply=reply)
    followed = redis.primary_host if redis else None
    return _REASONS[found].format(unit=unit, other=state.unit(followed))
