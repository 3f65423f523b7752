# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The PodDisruptionBudget, which limits how many pods the drains of nodes take down at once."""

from collections.abc import Iterator

from msgspec import to_builtins

import constants as c
from core.state import ClusterState
from core.values import kubernetes as k8s
from core.values.kubernetes import Change, Objects, Pod
from decisions.kubernetes import owner

_JOINED = (
    k8s.Requirement(k8s.ROLE_LABEL, "Exists"),
    k8s.Requirement(c.STAGE_LABEL, "NotIn", tuple(c.UNJOINED_STAGES.split())),  # codespell:ignore
)
"""Kubernetes takes the expected number of pods from the StatefulSet. So it counts each pod that
has not joined as unavailable, ready or not, and lets that pod be evicted."""


def _name(state: ClusterState) -> str:
    return f"{state.app}-majority"


def other(state: ClusterState, objects: Objects) -> str:
    """Return the name of a user's own budget that selects one of the pods, if any."""
    for each in objects.budgets:
        selector = each.selector
        if each.name != _name(state) and selector and any(map(selector.matches, objects.pods)):
            return each.name
    return ""


def steps(state: ClusterState, objects: Objects) -> Iterator[Change]:
    if objects.why_unread(Pod, k8s.Budget):
        return
    name = _name(state)
    own = next((each for each in objects.budgets if each.name == name), None)
    # A majority of the Sentinels stays up, but one pod can always be evicted.
    limit = max(1, (len(state.planned) - 1) // 2)
    selector = k8s.Selector({k8s.NAME_LABEL: state.app}, _JOINED)
    spec = {"selector": to_builtins(selector), "maxUnavailable": limit}
    if other(state, objects):
        # Kubernetes never evicts a pod that two budgets select.
        if own:
            yield k8s.Delete(k8s.Budget, name)
    elif own is None:
        # A broken unit must not block the drain of its node.
        spec["unhealthyPodEvictionPolicy"] = "AlwaysAllow"
        yield from owner.create_steps(objects, k8s.Budget, name, {"spec": spec})
    else:
        yield from owner.adopt_steps(objects, [own])
        expressions = own.selector and own.selector.match_expressions
        if (expressions, own.max_unavailable) != (_JOINED, limit):
            yield k8s.Patch(k8s.Budget, name, {"spec": spec})
