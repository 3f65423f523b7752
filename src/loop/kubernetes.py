# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects, plans and executes for Kubernetes objects, after all other steps of a hook."""

import logging
import time
from typing import Any

import constants as c
import messages
from context.hook import Hook
from core.state import ClusterState
from core.values import kubernetes as k8s
from core.values.base import replace
from core.values.maintenance import ObjectsRecord
from decisions.cluster import placement
from decisions.kubernetes import plan, services
from errors import RedisClientError
from sentinel import Sentinel
from workload.kubernetes import Kubernetes, KubernetesError

logger = logging.getLogger(__name__)
_MAX_PASSES = 4
"""A webhook or a controller may undo a change each time."""


def collect(
    api: Kubernetes, state: ClusterState, failed: dict[k8s.Change, k8s.Failure], deadline_s: float
) -> k8s.Objects:
    """Read the objects; only the Services while one is to be closed, so that nothing delays it."""
    unread: dict[type[k8s.Object], k8s.Failure] = {}

    def read[T: k8s.Object](kind: type[T], **selection: Any) -> tuple[T, ...]:
        if kind is not k8s.Service and (is_closing or time.monotonic() > deadline_s):
            unread[kind] = k8s.Failure(0, messages.WHY_OUT_OF_TIME)
            return ()
        try:
            return api.read(kind, **selection)
        except KubernetesError as e:
            unread[kind] = e.failure
            return ()

    found = read(k8s.Service)
    closing = services.closing_steps(state, k8s.Objects(services=found, failed=failed))
    is_closing = any(step not in failed for step in closing)
    owner = next(iter(read(k8s.StatefulSet, name=state.app)), None)
    pods = read(k8s.Pod, labels={k8s.NAME_LABEL: state.app})
    nodes = read(k8s.Node, limit=2) if placement.sees_one_node(state) else ()
    # A user's own Service may be of another type than the option.
    if state.exposure.record.type and any(each.type == "NodePort" for each in found):
        for name in {pod.node_name for pod in pods} - {"", *(node.name for node in nodes)}:
            nodes += read(k8s.Node, name=name)
    claims = read(k8s.Claim) if state.config.volume_bytes else ()
    return k8s.Objects(owner, pods, found, read(k8s.Budget), claims, nodes, unread, dict(failed))


def converge(api: Kubernetes, state: ClusterState) -> k8s.Objects:
    """Change the objects until nothing is left to do, and return the last look at them."""
    deadline_s = time.monotonic() + c.KUBERNETES_BUDGET_S
    failed: dict[k8s.Change, k8s.Failure] = {}
    objects = collect(api, state, failed, deadline_s)
    for number in range(_MAX_PASSES):
        steps = plan.next_steps(state, objects)
        if not steps or (number and time.monotonic() > deadline_s):
            break
        logger.info("Steps: %s", "; ".join(f"{type(e).__name__} {e.name}" for e in steps))
        for step in steps:
            try:
                api.apply(step)
            except KubernetesError as e:
                logger.warning("%s %s failed: %s", type(step).__name__, step.name, e)
                failed[step] = e.failure
            if time.monotonic() > deadline_s:
                break
        objects = collect(api, state, failed, deadline_s)
    for message in {each.message for each in objects.unread.values() if not each.lacks_trust}:
        logger.warning("Cannot read from Kubernetes: %s", message)
    return objects


def has_failover_begun(state: ClusterState) -> bool:
    """Whether a Sentinel has fallen silent, or seen the primary fail or move, since ``state``."""
    host = state.host if state.own_sentinel else next(iter(state.sentinels), None)
    if host is None:
        return False
    try:
        before, now = state.sentinels[host], Sentinel(host, state.access).view()
    except RedisClientError as e:
        logger.debug("%s", e)
        return True
    has_failed = now.primary_down_ms > 0 and not before.primary_down_ms
    return has_failed or now.failing_over or now.primary_host != before.primary_host


def reconcile(hook: Hook, state: ClusterState) -> tuple[ClusterState, bool]:
    """Return the state with the outcome, and whether another hook must follow."""
    objects = converge(Kubernetes(lambda: has_failover_begun(state)), state)
    record, hook.external_report = plan.record(state, objects), services.report(state, objects)
    if record != state.objects:
        text = "" if record == ObjectsRecord() else record.encode()
        hook.peers.set_app_data(c.OBJECTS_KEY, text)
    exposure = replace(state.exposure, report=hook.external_report)
    return replace(state, objects=record, exposure=exposure), plan.is_unfinished(state, objects)
