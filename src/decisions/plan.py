# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Combines all decisions into one ordered plan.

A crash or the hook's time budget may interrupt a plan after any step. The next plan is computed
from the resulting state, and so completes the work.
"""

from collections.abc import Callable, Iterable

import messages
from core.state import ClusterState
from core.steps import Requeue, Step
from decisions.clients import client_access, external_access, redis_clients
from decisions.cluster import (
    bootstrap,
    failover,
    failover_quorum,
    own_nodes,
    planned_changes,
    polling,
)
from decisions.data import backup_progress, backups, foreign_data, standby
from decisions.monitoring import logs_and_dashboards, metrics
from decisions.security import client_policy, password_rotation, plain_port, tls_rollout
from decisions.settings import restarts, server_setup
from decisions.sizes import shortages
from decisions.upgrades import start_failure, upgrade

DECISIONS = (
    # The leader records credentials, options, units and the first primary.
    bootstrap.record_steps,
    planned_changes.record_steps,
    server_setup.leader_steps,
    standby.leader_steps,
    failover_quorum.leader_steps,
    # Update the local ACL users.
    password_rotation.unit_steps,
    # Write files, start services and apply TLS.
    standby.unit_steps,
    bootstrap.workload_steps,
    foreign_data.unit_steps,
    password_rotation.login_steps,
    tls_rollout.unit_steps,
    plain_port.unit_steps,
    # Configure the local Redis and Sentinel, and publish unit data.
    own_nodes.own_redis_steps,
    own_nodes.own_sentinel_steps,
    restarts.unit_steps,
    server_setup.unit_steps,
    redis_clients.unit_steps,
    backup_progress.unit_steps,
    metrics.unit_steps,
    logs_and_dashboards.unit_steps,
    upgrade.unit_steps,
    start_failure.unit_steps,
    shortages.unit_steps,
    # The peer relation: units that are being removed, the primary, the quorum and resets.
    failover.departing_copy_steps,
    failover.leaving_steps,
    failover.leader_steps,
    # The leader manages the rest of the application.
    foreign_data.leader_steps,
    server_setup.database_steps,
    restarts.leader_steps,
    password_rotation.leader_steps,
    password_rotation.waiting_steps,
    client_policy.leader_steps,
    client_access.leader_steps,
    plain_port.leader_steps,
    external_access.leader_steps,
    metrics.leader_steps,
    logs_and_dashboards.leader_steps,
    upgrade.leader_steps,
    # Backups run late, so that they cannot delay the steps that keep Redis serving.
    backups.unit_steps,
    # Requeue for conditions that trigger no event.
    polling.requeue_steps,
    polling.write_failure_steps,
)
"""The decision functions, in the order in which their steps are safe to run."""


def next_steps(state: ClusterState) -> tuple[Step, ...]:
    """Return the steps that this unit can take now; empty when nothing is left to do."""
    return _steps_of(DECISIONS, state)


def _steps_of(
    decisions: Iterable[Callable[[ClusterState], Iterable[Step]]], state: ClusterState
) -> tuple[Step, ...]:
    if not state.has_peer_relation:
        return ()
    if state.passwords.are_refused:
        return (Requeue(messages.WHY_NO_PASSWORDS),)
    if not (state.units_known or state.planned):
        return (Requeue(messages.WHY_UNITS_UNKNOWN),)
    if state.setup.is_check_due:
        # Validate ``modules`` and ``redis-conf`` before anything else. If either is invalid, steps
        # that widen access, such as creating external Services, must not run.
        return (server_setup.check_step(state),)
    # Deduplicate: the leader may plan the same step as a unit and as the leader.
    return tuple(dict.fromkeys(step for decide in decisions for step in decide(state)))


def handover_obstacles(state: ClusterState) -> tuple[str, ...]:
    """Return why a switchover or a departure waits, without the waits of unrelated features."""
    steps = _steps_of((failover.leaving_steps, failover.leader_steps), state)
    return tuple(step.reason for step in steps if isinstance(step, Requeue))
