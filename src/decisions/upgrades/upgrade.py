# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tracks which units run the refreshed charm, and whether a refresh or restart is safe.

On deployment, the leader stores a digest of the charm's files in the peer databag. A unit
publishes its own digest only if the two differ, since each databag change triggers hooks.
"""

from collections.abc import Iterator

import constants as c
import messages
from core import migrations
from core.state import ClusterState
from core.steps import SetAppData, SetUnitData, Step
from core.values.maintenance import Phase
from decisions.cluster import candidates
from decisions.data import backup_progress
from decisions.health import is_primary, sentinel_matches_topology
from decisions.security import password_rotation, tls_rollout
from decisions.settings import pending_restart
from decisions.sizes import shortages
from decisions.upgrades.versions import server


def why_not_now(state: ClusterState) -> str | None:
    """Return why ``pre-refresh-check`` fails."""
    rollout = state.maintenance.refresh
    if rollout and rollout.keeps_charm and rollout.phase is Phase.PAUSED:
        return messages.WHY_PAUSED
    restore = state.backups.latest_restore
    if backup_progress.loading(state) or restore and not (restore.has_ended or restore.is_dry_run):
        return messages.WHY_RESTORING
    restarts = pending_restart.reason(state) if pending_restart.hosts(state) else None
    return upgrade_blocker(state) or restarts


def health_blocker(state: ClusterState) -> str | None:
    """Return why the topology is degraded or changing, or None if it is healthy."""
    primary = state.agreed_primary
    if not state.units_known:
        return messages.WHY_UNITS_UNKNOWN
    if state.leaving:
        return messages.WHY_LEAVES.format(units=state.units(state.leaving))
    if state.failing_over:
        return messages.WHY_FAILING_OVER
    if primary is None or not is_primary(state, primary):
        return messages.WHY_NO_MAJORITY
    if state.handing_over:
        return messages.WHY_HANDOVER_RUNNING
    if found := candidates.why_others_cannot(state, primary):
        return messages.WHY_NOT_ALL_FIT.format(units=found)
    if not all(sentinel_matches_topology(state, state.sentinels[h], h) for h in state.sentinels):
        return messages.WHY_NOT_COMPLETE
    return None


def upgrade_blocker(state: ClusterState) -> str | None:
    """Return why restarting a pod or Redis is unsafe now, or None if it is safe."""
    if reason := health_blocker(state):
        return reason
    if shortages.unstored_deletes_status(state):
        return messages.WHY_DELETES_NOT_STORED
    versions = {server(view.version) for view in state.redis.values()}
    if len(versions) > 1:
        return messages.WHY_MIXED.format(versions=", ".join(sorted(versions)))
    if hosts := hosts_not_refreshed(state):
        return messages.WHY_REFRESHING.format(units=state.units(hosts))
    if state.tls.is_unreadable:
        return messages.WHY_NO_CERTIFICATE_FILES
    if state.tls.awaits_issue:
        return messages.WHY_CERTIFICATE_PENDING
    if tls_rollout.changes(state):
        return messages.WHY_TLS
    return messages.WHY_ROTATING if password_rotation.is_rotating(state) else None


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish this unit's charm digest if it differs from the recorded one."""
    view = state.rollout
    if not view.own or state.is_leaving or _is_new(state):
        return
    if view.of(state.host) != view.own:
        yield SetUnitData(c.CHARM_KEY, view.own)


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Store the charm's digest in the peer application databag once all units run that charm."""
    view = state.rollout
    if not (view.own and state.is_leader and state.units_known) or state.is_leaving:
        return
    found = {view.own} if _is_new(state) else {view.of(host) for host in _started_hosts(state)}
    if len(found) == 1 and not found <= {"", view.recorded}:
        yield SetAppData(c.CHARM_KEY, *found)


def _is_new(state: ClusterState) -> bool:
    """Whether this is the initial deployment, in which all units run the same charm."""
    return not (state.rollout.recorded or state.rollout.published or state.initialised)


def hosts_not_refreshed(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts that run a different charm than the highest-numbered unit.

    Kubernetes refreshes that unit first.
    """
    view = state.rollout
    started = _started_hosts(state)
    if not (view.own and started) or _is_new(state):
        return ()
    newest = view.of(started[-1])
    return tuple(host for host in started if view.of(host) != newest)


def _started_hosts(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts in the peer relation. Units that join later start with the latest charm."""
    return tuple(host for host in state.planned if host not in state.not_joined)


def old_peers_status(state: ClusterState) -> str | None:
    """Name the units whose charm is too old to run beside this one."""
    view = state.rollout
    # The previous charm keeps its passwords in the databag, and publishes no version either.
    if not view.own or _is_new(state) or state.passwords.are_in_databag:
        return None
    others = (host for host in _started_hosts(state) if host != state.host)
    old = [host for host in others if migrations.is_too_old(view.of(host))]
    text = messages.OLD_PEERS.format(units=state.units(old), number=migrations.OLDEST_PEER)
    return text if old else None


def status(state: ClusterState) -> str | None:
    hosts = hosts_not_refreshed(state)
    return messages.REFRESHING.format(units=state.units(hosts)) if hosts else None
