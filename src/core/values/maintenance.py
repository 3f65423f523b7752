# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the pod agent and the leader have found in Kubernetes: placement, refreshes and sizes."""

import enum
from collections.abc import Mapping

from core.values.base import AgentReport, Name, Record
from core.values.exposure import ExternalReport

NO_PAUSE = "none"
PAUSES = (NO_PAUSE, "first", "all")
"""The values of the option ``pause-after-unit-refresh``."""


class Phase(enum.StrEnum):
    """The phase of one pod's refresh."""

    REPLACING = "replacing"
    """Kubernetes is now allowed to recreate the pod with the new revision."""
    STARTING = "starting"
    """Redis or Sentinel does not answer in the pod."""
    COPYING = "copying"
    """The refreshed pod has not finished syncing."""
    PAUSED = "paused"
    """The refresh waits for the operator to resume it."""


class Refresh(AgentReport):
    """A refresh controlled through the StatefulSet's partition."""

    phase: Phase
    pod: Name
    """The name of the pod to which ``phase`` applies."""
    refreshed: tuple[str, ...]
    """The pods that have the new revision, or get it when they start."""
    pods: int
    old_image: str = ""
    """The Redis image from before the refresh; empty if the refresh does not change the image."""
    old_base: str = ""
    """The application's base before the refresh; empty if the refresh does not change it."""
    ahead: tuple[str, ...] = ()
    """The pods that got the new revision out of order, or while the refresh was paused."""
    without_hooks: tuple[str, ...] = ()
    """The pods that cannot run hooks, because their Juju unit agent has exited. Juju restarts the
    unit agent only when the pod is refreshed."""
    keeps_charm: bool = False
    """The pods are replaced without ``juju refresh``, as after a change of their resources."""
    option: str = ""
    """The option for which they are then replaced, if any."""


class Resize(AgentReport):
    """Why the option ``memory``, ``cpu`` or ``volume-size`` is not in effect.

    Amounts are in millicores for ``cpu``, and otherwise in bytes.
    """

    wanted: int
    cause: Name
    """A key of the texts in ``decisions.sizes.sizing``, which use the other fields."""
    pod: str = ""
    amount: int = 0
    detail: str = ""


class MaintenanceView(AgentReport):
    is_forbidden: bool = False
    """Kubernetes denies access to the StatefulSet."""
    refresh: Refresh | None = None
    stateful_set: str = ""
    """The StatefulSet's UID. Reading it takes trust."""
    nodes: Mapping[Name, Name] = {}
    """The node of each pod of the application."""
    is_model_spread: bool = False
    """The pods of the model run on more than one node."""
    lacks_cpu: bool = False
    """Nothing requests CPU for this pod's Redis: no option, constraint or LimitRange."""
    charmhub_revision: int | None = None
    """This unit's charm revision during a refresh; None for a local charm."""
    memory: Resize | None = None
    cpu: Resize | None = None
    volume: Resize | None = None
    """Why the pods are not replaced, although the leader has asked for that."""


class ObjectsRecord(Record):
    """The outcome of the leader's latest look at Kubernetes. Most other hooks do not look."""

    volume: Resize | None = None
    external: ExternalReport | None = None
    """Present while the external Services have a problem. Only statuses may rely on it."""
    other_budget: str = ""
    """A user's PodDisruptionBudget that replaces the charm's."""
    has_other_nodes: bool = False
    """The cluster has several nodes. It is asked only if the model's pods do not show that."""
    has_plain_service: bool = False
    """The replicas have a Service for the plain port."""
