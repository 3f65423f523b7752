# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Combines the decisions on Kubernetes objects."""

from core.state import ClusterState
from core.values.kubernetes import Budget, Change, Node, Object, Objects, Pod
from core.values.maintenance import ObjectsRecord
from decisions.kubernetes import budget, claims, services


def next_steps(state: ClusterState, objects: Objects) -> tuple[Change, ...]:
    """Return the changes that have not failed in this hook. Closing a Service comes first."""
    steps = (step for each in (services, budget, claims) for step in each.steps(state, objects))
    return tuple(step for step in steps if step not in objects.failed)


def record(state: ClusterState, objects: Objects) -> ObjectsRecord:
    """Return what the statuses need. A value stays while its objects cannot be read."""
    before, report = state.objects, services.report(state, objects)

    def is_silent(*kinds: type[Object]) -> bool:
        failure = objects.why_unread(*kinds)
        return failure is not None and not failure.is_refusal

    other = budget.other(state, objects)
    has_problem = report and (report.error or report.pending or report.needs_trust)
    return ObjectsRecord(
        volume=claims.obstacle(state, objects),
        external=report if has_problem else None,
        other_budget=before.other_budget if is_silent(Pod, Budget) else other,
        has_other_nodes=before.has_other_nodes if is_silent(Node) else len(objects.nodes) > 1,
        has_plain_service=services.has_plain(state, objects),
    )


def is_unfinished(state: ClusterState, objects: Objects) -> bool:
    """Whether another hook must follow, since Juju has no event for a change in Kubernetes."""
    found, failures = record(state, objects), (*objects.unread.values(), *objects.failed.values())
    # The pod agent reports the arrival of trust.
    is_awaited = found.external or (found.volume and found.volume.cause != "forbidden")
    report = services.report(state, objects)
    is_closing = report and state.exposure.record.is_closing and not report.is_closed
    may_pass = any(not each.is_refusal and each.code != 409 for each in failures)
    return bool(is_awaited or is_closing or may_pass or next_steps(state, objects))
