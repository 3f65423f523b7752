# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers to inspect plans and to build states for planner tests."""

from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from core.state import ClusterState
from core.steps import Requeue, SetAppData, SetUnitData, Step
from core.values.pod import ContainerView, PodView
from decisions.plan import next_steps
from tests.unit.support.states import APP, CREDENTIALS, H0, H1, H2, SETTINGS, running

READY = ContainerView(ready=True)
RUNNING_REDIS = running("redis")


def acting_steps(state: ClusterState) -> tuple[Step, ...]:
    """Return the planned steps other than Requeue."""
    return tuple(s for s in next_steps(state) if not isinstance(s, Requeue))


def of_kind(steps: Iterable[Step], *kinds: type[Step]) -> list[Any]:
    """Return the steps of the given types."""
    return [step for step in steps if isinstance(step, kinds)]


def written(steps: Iterable[Step], key: str) -> list[str]:
    """Return the values that the steps write to a peer databag key."""
    return [s.text for s in steps if isinstance(s, SetAppData | SetUnitData) and s.key == key]


def reasons(state: ClusterState) -> list[str]:
    """Return the reasons of the planned Requeue steps."""
    return [s.reason for s in next_steps(state) if isinstance(s, Requeue)]


def bootstrapping(**changes: object) -> ClusterState:
    """Return the state just after the leader has recorded itself as the first primary."""
    state = ClusterState(
        app=APP,
        host=H0,
        is_leader=True,
        planned=(H0, H1, H2),
        recorded_primary=H0,
        recorded_units=(H0, H1, H2),
        credentials=CREDENTIALS,
        pod=PodView(redis=READY, sentinel=READY),
    )
    return replace(state, **changes)  # type: ignore[arg-type]


def with_priority(priority: int) -> dict[str, str]:
    return {**SETTINGS, "replica-priority": str(priority)}


def leaving(state: ClusterState, *hosts: str) -> ClusterState:
    """Return the state with ``hosts`` marked as departing."""
    planned = tuple(h for h in state.planned if h not in hosts)
    return replace(state, planned=planned, leaving=frozenset(hosts))
