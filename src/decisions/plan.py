# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The plan of a unit: what it can do now, in order.

Any plan may be cut after any step, by a crash or by the end of the hook's time. The next one
follows from the state that is there then, so it does the rest.
"""

import messages
from core.state import ClusterState
from core.steps import Requeue, Step
from decisions import (
    backup_progress,
    backups,
    client_access,
    client_policy,
    external_access,
    failover,
    failover_quorum,
    following,
    formation,
    logs_and_dashboards,
    metrics,
    password_rotation,
    restarts,
    server_setup,
    start_failure,
    tls_rollout,
    upgrade,
)

DECISIONS = (
    # What the leader records: passwords, options, units, the first primary.
    external_access.record_steps,
    formation.record_steps,
    server_setup.leader_steps,
    following.leader_steps,
    failover_quorum.leader_steps,
    # Who may log in to the nodes of this unit.
    password_rotation.unit_steps,
    # Files, services and logins of this unit.
    formation.workload_steps,
    password_rotation.login_steps,
    tls_rollout.unit_steps,
    # Role and settings of its Redis and its Sentinel, and what it publishes.
    formation.own_redis_steps,
    formation.own_sentinel_steps,
    restarts.unit_steps,
    client_access.unit_steps,
    external_access.unit_steps,
    backup_progress.unit_steps,
    metrics.unit_steps,
    logs_and_dashboards.unit_steps,
    upgrade.unit_steps,
    start_failure.unit_steps,
    # What it does for the others before it leaves.
    failover.leaving_steps,
    # What the leader does for all.
    failover.leader_steps,
    server_setup.database_steps,
    restarts.leader_steps,
    password_rotation.leader_steps,
    password_rotation.waiting_steps,
    tls_rollout.leader_steps,
    client_policy.leader_steps,
    client_access.leader_steps,
    external_access.leader_steps,
    metrics.leader_steps,
    logs_and_dashboards.leader_steps,
    upgrade.leader_steps,
    # Backups matter less than any step that keeps Redis serving.
    backups.unit_steps,
    # What causes no event when it changes, so the unit looks again.
    formation.patience_steps,
)
"""The functions that decide, in the order of safety."""


def next_steps(state: ClusterState) -> tuple[Step, ...]:
    """Return the steps that this unit can take now; empty when nothing is left to do."""
    if not state.has_peer_relation:
        return ()
    if state.passwords.are_refused:
        return (Requeue(messages.WHY_NO_PASSWORDS),)
    if not (state.units_known or state.planned):
        return (Requeue(messages.WHY_UNITS_UNKNOWN),)
    # The leader may plan a step for its own unit and once more for all.
    return tuple(dict.fromkeys(step for decide in DECISIONS for step in decide(state)))


def first_reason_to_wait(state: ClusterState) -> str | None:
    """Return the first thing that this unit waits for."""
    return next((step.reason for step in next_steps(state) if isinstance(step, Requeue)), None)
