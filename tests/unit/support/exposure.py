# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""States of an application that is exposed outside the cluster."""

from typing import Any

from msgspec.structs import replace

from core.state import ClusterState
from core.values.exposure import ExposureRecord, ExposureView, ExternalReport
from core.values.maintenance import ObjectsRecord
from decisions.clients import external_access
from tests.unit.support.states import at_rest

PRIMARY, REPLICAS = ("203.0.113.1:6379",), ("lb.example.com:6379",)
ASKED = ExposureRecord("LoadBalancer")
OPEN = replace(ASKED, primary=PRIMARY, replicas=REPLICAS, names=("203.0.113.1", "lb.example.com"))
CLOSING = ExposureRecord(is_closing=True)


def exposed(
    option: str = "loadbalancer",
    record: ExposureRecord = OPEN,
    base: ClusterState | None = None,
) -> ClusterState:
    state = base or at_rest()
    accepted = {"expose-external": option}
    config = replace(state.config, accepted=accepted, recorded=accepted)
    state = state.with_passwords(operator_users=())
    return replace(state, config=config, exposure=ExposureView(record))


def reported(state: ClusterState, **fields: Any) -> ClusterState:
    """Add what a hook has seen of the requested external Services to a state."""
    wanted = external_access.services(state)
    assert wanted
    report = ExternalReport(wanted.id, **fields)
    exposure = replace(state.exposure, report=report)
    return replace(state, exposure=exposure, objects=ObjectsRecord(external=report))
