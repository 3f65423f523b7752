# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Applies ``volume-size`` to the claims of the pods. Nothing is written to a volume."""

from collections.abc import Iterator
from datetime import datetime

import constants as c
from core.state import ClusterState
from core.values.base import replace
from core.values.kubernetes import Claim, Condition, Objects, Patch, Pod, StatefulSet
from core.values.maintenance import Resize

ONLINE_RESIZE_S = 120
"""A claim asks for a restart even if its file system can grow while mounted. The kubelet does that
at its next sync of the pod, within 90 s."""
RESIZER_S = 60
"""A resizer sets a condition on a claim within seconds."""
REQUESTED_AT = "redis-k8s/requested-at"
"""An annotation with a claim's request in bytes and its Unix time, which Kubernetes lacks."""
_CAUSES = ("growing", "awaits-restart", "ignored", "refused", "not-expandable", "forbidden")
"""In ascending order of urgency."""
_PENDING, _NODE_ERROR = "FileSystemResizePending", "NodeResizeError"
_CONTROLLER_ERROR = "ControllerResizeError"


def _mounted(objects: Objects) -> Iterator[tuple[Claim, Pod]]:
    """Yield the claims by the pods' volumes: imported ones lack the application's label."""
    for pod in objects.pods:
        names = {each.get("persistentVolumeClaim", {}).get("claimName") for each in pod.volumes}
        yield from ((claim, pod) for claim in objects.claims if claim.name in names)


def _too_small(state: ClusterState, objects: Objects) -> Iterator[tuple[Claim, Pod]]:
    for claim, pod in _mounted(objects):
        if claim.phase == "Bound" and claim.capacity["storage"] < state.config.volume_bytes:
            yield claim, pod


def _condition(claim: Claim, *kinds: str) -> Condition | None:
    found = (each for each in claim.conditions if each.status == "True")
    return next((each for each in found if each.type in kinds), None)


def _mount_error(claim: Claim) -> Condition | None:
    """Return the kubelet's failure to grow a file system, after which a new pod cannot mount it.

    FailedPrecondition is no such failure: with it, a driver says that the volume is in use.
    """
    found = _condition(claim, _NODE_ERROR)
    return found if found and "FailedPrecondition" not in found.message else None


def _pending_since(claim: Claim, pod: Pod) -> datetime | None:
    """Return since when the file system waits for the kubelet, unless the pod is newer."""
    pending, created = _condition(claim, _PENDING), pod.creation_timestamp
    since = pending.last_transition_time if pending else None
    return since if since and created and created <= since else None


def _requested_at_s(claim: Claim) -> int | None:
    size, _, time_s = claim.annotations.get(REQUESTED_AT, "").partition(" ")
    is_current = size == str(claim.resources["requests"]["storage"]) and time_s.isdecimal()
    return int(time_s) if is_current else None


def _progress(state: ClusterState, claim: Claim, pod: Pod) -> Resize:
    growing = Resize(state.config.volume_bytes, "growing", pod.name)
    since, requested_s = _pending_since(claim, pod), _requested_at_s(claim)
    # Kubernetes keeps FileSystemResizePending beside an error.
    node_error = _mount_error(claim) if since else _condition(claim, _NODE_ERROR)
    if error := _condition(claim, _CONTROLLER_ERROR) or node_error:
        return _refused(growing, error.message)
    if since and state.now_s - since.timestamp() >= ONLINE_RESIZE_S:
        return replace(growing, cause="awaits-restart")
    # Other conditions, such as Unused, say nothing about a resize.
    is_taken_up = _condition(claim, "Resizing", _PENDING)
    if not is_taken_up and requested_s and state.now_s - requested_s >= RESIZER_S:
        return replace(growing, cause="ignored")
    return growing


def _refused(resize: Resize, message: str) -> Resize:
    if "must support resize" in message:
        return replace(resize, cause="not-expandable")
    reason = message.partition(" is forbidden: ")[2] or message
    return replace(resize, cause="refused", detail=" ".join(reason.split())[: c.DETAIL_LENGTH])


def _request(state: ClusterState, claim: Claim, pod: Pod) -> Patch | None:
    size, requested = state.config.volume_bytes, claim.resources["requests"]["storage"]
    # A request that the driver cannot meet may be corrected downwards, but no other.
    if requested > size and _progress(state, claim, pod).cause != "refused":
        size = requested
    if requested == size and _requested_at_s(claim):
        return None
    metadata = {
        "resourceVersion": claim.resource_version,
        "annotations": {REQUESTED_AT: f"{size} {int(state.now_s)}"},
    }
    spec = {} if requested == size else {"resources": {"requests": {"storage": f"{size >> 20}Mi"}}}
    return Patch(Claim, claim.name, {"metadata": metadata, "spec": spec})


def steps(state: ClusterState, objects: Objects) -> Iterator[Patch]:
    if objects.why_unread(Pod, Claim):
        return
    small = list(_too_small(state, objects))
    yield from filter(None, (_request(state, *each) for each in small))
    # The pod agents replace the pods, since the rollout is theirs. That affects every pod.
    waiting = (each for each in small if _progress(state, *each).cause == "awaits-restart")
    latest = max(filter(None, (_pending_since(*each) for each in waiting)), default=None)
    may_not_mount = any(_mount_error(claim) for claim, _ in _mounted(objects))
    wanted = latest.isoformat() if latest and not may_not_mount else None
    owner = objects.stateful_set
    if owner and owner.annotations.get(c.RESTART_REQUEST) != wanted:
        annotations = {c.RESTART_REQUEST: wanted}
        yield Patch(StatefulSet, owner.name, {"metadata": {"annotations": annotations}})


def obstacle(state: ClusterState, objects: Objects) -> Resize | None:
    """Return the most urgent reason why a claim lacks the size."""
    size = state.config.volume_bytes
    if not size:
        return None
    if failure := objects.why_unread(Pod, Claim):
        return Resize(size, "forbidden") if failure.is_refusal else state.objects.volume
    found = []
    for claim, pod in _too_small(state, objects):
        progress, request = _progress(state, claim, pod), _request(state, claim, pod)
        if request and (failure := objects.failed.get(request)) and failure.is_refusal:
            progress = _refused(progress, failure.message)
        found.append(progress)
    return max(found, key=lambda each: _CAUSES.index(each.cause), default=None)
