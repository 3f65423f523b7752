#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Redis with Sentinel on Kubernetes: the charm.

An event wakes the charm. It collects what it can see (``ClusterState``), decides on steps,
executes them, and looks again until nothing is left to do or the time of the hook is over. The
functions that decide are listed in ``decisions.plan``; the loop is in ``loop.reconciler``.
"""

import logging
from typing import cast

import ops

import constants as c
from actions.backup_actions import BackupActions
from actions.cluster_actions import Actions
from actions.follower_credentials import FollowerCredentialsActions
from actions.following_actions import FollowingActions
from actions.refresh_actions import RefreshActions
from core.state import ClusterState
from core.triggers import Departure, Routine, Stop, Trigger
from errors import WorkloadError
from loop import backup_steps, reconciler, status
from model.hook import Hook, Memory
from relations import object_stores, valkey_client

logger = logging.getLogger(__name__)


class RedisK8sCharm(ops.CharmBase):
    """Observes Juju's events."""

    _memory = ops.StoredState()
    """See ``model.hook.Memory``."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self._memory.set_default(removed="", given={}, granted={})
        self._hook = Hook(self, cast(Memory, self._memory))
        if self._needs_certificate_library():
            extra = self._hook.options["certificate-extra-sans"]
            was_exposed = self._hook.peers.app_data(c.EXPOSURE_KEY)
            external = self._hook.peers.exposure().record.names if was_exposed else None
            self._hook.certificate.request(self, self._hook.host, extra, external)
        object_stores.observe(self._hook)
        if ops.tracing:
            self._tracing = ops.tracing.Tracing(
                self, c.TRACES_RELATION, ca_relation_name=c.TRACES_TRUST_RELATION
            )
        self._actions = Actions(self, self._hook)
        self._follower_credentials_actions = FollowerCredentialsActions(self, self._hook)
        self._following_actions = FollowingActions(self, self._hook)
        self._refresh_actions = RefreshActions(self, self._hook)
        self._backup_actions = BackupActions(self, self._hook, self._reconcile)

        on = self.on
        framework.observe(on[c.PEER_RELATION].relation_changed, self._on_peers_changed)
        framework.observe(on[c.PEER_RELATION].relation_departed, self._on_peers_departed)
        relations = (
            c.CERTIFICATES_RELATION,
            c.CLIENT_RELATION,
            c.VALKEY_RELATION,
            c.METRICS_RELATION,
            c.LOGS_RELATION,
            c.DASHBOARDS_RELATION,
            *object_stores.KINDS,
        )
        for event in (
            on.leader_elected,
            on.config_changed,
            on.upgrade_charm,
            on.update_status,
            on.secret_changed,
            on[c.STORAGE].storage_detaching,
            on[c.REDIS].pebble_ready,
            on[c.SENTINEL].pebble_ready,
            on[c.REDIS].pebble_custom_notice,
            on[c.SENTINEL].pebble_custom_notice,
            *(on[name].relation_created for name in relations),
            *(on[name].relation_changed for name in relations),
            *(on[name].relation_departed for name in relations),
            *(on[name].relation_broken for name in relations),
        ):
            framework.observe(event, self._on_event)
        framework.observe(on.install, self._open_ports)
        framework.observe(on.upgrade_charm, self._open_ports)
        framework.observe(on.config_changed, self._signal_trust)
        framework.observe(on.secret_remove, self._on_secret_remove)
        framework.observe(on.stop, self._on_stop)
        framework.observe(on.collect_unit_status, self._on_collect_unit_status)
        framework.observe(on.collect_app_status, self._on_collect_app_status)

    def _on_peers_changed(self, event: ops.RelationChangedEvent) -> None:
        """The leader records the primary that most Sentinels name, and sets their quorum."""
        self._on_event(event)

    def _on_peers_departed(self, event: ops.RelationDepartedEvent) -> None:
        """The leader adjusts the quorum; a primary that departs hands over, or is replaced.

        Once the unit is gone, maybe in a later hook, the leader resets the Sentinels. All of it is
        decided in ``decisions.failover``.
        """
        unit = event.departing_unit
        host = self._hook.hosts.of(unit.name) if unit else None
        self._hook.is_removed = unit == self.unit
        if self._hook.is_removed and not event.relation.units:
            # This unit has lost its last peer. After a restart of Juju's unit agent the relation
            # ends before `stop`, so this hook may be the last one that can hand over.
            self._reconcile(Stop())
        else:
            self._reconcile(Departure(host))

    def _needs_certificate_library(self) -> bool:
        name = self._hook.context.dispatch_path.removeprefix("hooks/")
        if name == "secret-remove":
            # The library would remove a revision that is gone, and the hook would fail for ever.
            return False
        # It removes its keys when the relation ends; in that hook ops leaves the relation out.
        is_last = name == f"{c.CERTIFICATES_RELATION}-relation-broken"
        return is_last or bool(self._hook.relations(c.CERTIFICATES_RELATION))

    def _on_event(self, _: ops.EventBase) -> None:
        """Do whatever the state calls for; the event adds nothing to it."""
        state = self._reconcile()
        if state.own_redis:
            self.unit.set_workload_version(state.own_redis.version)

    def _reconcile(self, trigger: Trigger = Routine()) -> ClusterState:  # noqa: B008  it is frozen
        return reconciler.reconcile(self._hook, trigger)

    def _open_ports(self, _: ops.EventBase) -> None:
        """Open the ports before any hook starts Redis; Juju applies them when the hook ends."""
        self.unit.set_ports(c.REDIS_PORT, c.SENTINEL_PORT, c.EXPORTER_PORT)

    def _signal_trust(self, _: ops.EventBase) -> None:
        """``juju trust`` causes this event, and the pod agent does not poll for it."""
        state = self._hook.state
        if state and c.SERVICE_KEEPER in state.pod.sentinel.running:
            try:
                self._hook.sentinel_agent.signal_trust()
            except WorkloadError as e:
                logger.warning("Cannot notify the pod agent that trust may have changed: %s", e)

    def _on_secret_remove(self, event: ops.SecretRemoveEvent) -> None:
        # Nobody reads this revision any more, so its passwords and keys leave Juju too.
        which = f"{event.secret.id} {event.revision}"
        if valkey_client.confirm_password(self.model, event):
            # Another hook drops the old password: this one lacks the library of certificates.
            reconciler.wake_now(self._hook, c.REDIS)
        if self._memory.removed == which:
            # Juju repeats the hook where the revision is gone at its end.
            return
        self._memory.removed = which
        try:
            event.remove_revision()
        except ops.ModelError as e:
            # It is gone, or this unit is no longer the leader.
            logger.warning("Cannot remove secret revision %s: %s", event.revision, e)

    def _on_stop(self, _: ops.StopEvent) -> None:
        if self.model.get_relation(c.PEER_RELATION):
            self._reconcile(Stop())
        if self._is_being_removed():
            backup_steps.log_abandoned()

    def _is_being_removed(self) -> bool:
        units = self._hook.units
        return units is not None and self.unit.name not in units.staying

    def _has_left_peers(self) -> bool:
        """Whether the peer relation is missing because it has ended, and not because it is due."""
        return self._hook.peers.relation_id is None and self._is_being_removed()

    # Actions that run no loop leave the statuses as they are.

    def _on_collect_unit_status(self, event: ops.CollectStatusEvent) -> None:
        if self._hook.state and self._has_left_peers():
            event.add_status(status.LEAVING)
        elif self._hook.state:
            for each in status.unit_statuses(self._hook.state):
                event.add_status(each)

    def _on_collect_app_status(self, event: ops.CollectStatusEvent) -> None:
        state = self._hook.state
        # In a stopping pod the agent reports nothing, so the status would lose a held refresh.
        if (
            state
            and not self._has_left_peers()
            and (state.is_leaving or not state.is_pod_stopping)
        ):
            for each in status.app_statuses(state):
                event.add_status(each)


if __name__ == "__main__":
    ops.main(RedisK8sCharm)
