#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Kubernetes charm for Redis with Sentinel.

On each event the charm collects a ``ClusterState``, plans steps and executes them. It repeats this
until the plan is empty or the hook's time budget is spent. ``decisions.plan`` lists the decision
functions; ``loop.reconciler`` has the loop.

The heart of the charm is the peer relation: see docs/contribute/architecture.md#the-peer-relation.
``decisions.cluster.failover`` plans for it, and ``sentinel.Sentinel`` sends the commands.
"""

import logging
import time
from typing import cast

import ops

import constants as c
from context import app_secrets
from context.hook import Hook, Memory
from core.state import ClusterState
from core.triggers import Departure, Routine, Stop
from errors import WorkloadError
from loop import backup_steps, collect, collect_relations, reconciler, status
from relations import object_stores, valkey_client

logger = logging.getLogger(__name__)
# Each log line costs a hook tool call. These libraries log every status and every routine check.
for library in ("ops.charm", "charmlibs", "httpcore2"):
    logging.getLogger(library).setLevel(logging.INFO)
logging.getLogger("httpx2").setLevel(logging.WARNING)


class RedisK8sCharm(ops.CharmBase):
    """Routes Juju events to the reconcile loop and to the action handlers."""

    _memory = ops.StoredState()
    """Unit-local state that survives between hooks, typed as ``Memory``."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self._began_s = time.time()
        self._memory.set_default(removed="", given={}, granted={})
        self._hook = Hook(self, cast(Memory, self._memory))
        self._wake_services = (self._hook.redis_agent.wake, self._hook.sentinel_agent.wake)
        for service in self._wake_services:
            service.announce_hook()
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
        if action := self._hook.context.action_name:
            framework.observe(self.on[action].action, self._on_action)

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
        framework.observe(on.config_changed, self._open_ports)
        framework.observe(on.config_changed, self._signal_trust)
        framework.observe(on.secret_changed, self._release_client_secrets)
        framework.observe(on.update_status, self._release_client_secrets)
        framework.observe(on.secret_remove, self._on_secret_remove)
        framework.observe(on.stop, self._on_stop)
        framework.observe(on.collect_unit_status, self._on_collect_unit_status)
        framework.observe(on.collect_app_status, self._on_collect_app_status)

    def _on_action(self, event: ops.ActionEvent) -> None:
        # Imported lazily: hooks need none of the action handlers.
        from actions import handling

        handling.run(self._hook, event)
        # Continue a scale-down, since Juju runs all queued actions before relation-departed.
        if self._hook.state is None and collect.is_removing_units(self._hook):
            self._report(reconciler.reconcile(self._hook, Routine()))

    def _on_peers_changed(self, _: ops.RelationChangedEvent) -> None:
        """Keep the recorded primary and the Sentinels' quorum right.

        The loop checks the primary with ``sentinel.check_primary`` and ``Sentinel.view``. Then
        ``failover.leader_steps`` plans, with ``failover.record_primary_steps``,
        ``failover.no_majority_steps`` and ``failover.quorum_steps`` (``Sentinel.set_quorum``).
        """
        self._report(reconciler.reconcile(self._hook, Routine()))

    def _on_peers_departed(self, event: ops.RelationDepartedEvent) -> None:
        """Adjust the quorum, replace a departing primary, and have the Sentinels forget the unit.

        The leader plans with ``failover.leader_steps``: ``failover.quorum_steps``
        (``Sentinel.set_quorum``), ``failover.replace_steps`` (``Sentinel.failover`` if the primary
        is dead) and ``failover.reset_steps`` (``Sentinel.reset``). The departing unit plans with
        ``failover.leaving_steps``. A live primary moves by ``failover.handover_steps``.
        """
        unit = event.departing_unit
        host = self._hook.hosts.of(unit.name) if unit else None
        is_removed = self._hook.is_removed = unit == self.unit
        if is_removed and not self.unit.is_leader() and collect.has_shut_down(self._hook):
            # Juju runs this hook once for each peer, and removes the pod only afterwards.
            return
        if is_removed and not event.relation.units:
            # This unit is being removed and has no peers left. Treat this hook like `stop`, which
            # hands over the primary role. The real `stop` hook may come too late: after a restart
            # of Juju's unit agent, `stop` runs when the peer relation is already gone.
            reconciler.reconcile(self._hook, Stop())
        else:
            reconciler.reconcile(self._hook, Departure(host))

    def _needs_certificate_library(self) -> bool:
        name = self._hook.context.dispatch_path.removeprefix("hooks/")
        if name == "secret-remove":
            # The TLS library would try to remove a secret revision that is already removed, which
            # fails the hook on every retry.
            return False
        # The TLS library must also run in relation-broken, to delete its private keys. In that
        # hook ops no longer lists the relation, so check the hook's name.
        is_last = name == f"{c.CERTIFICATES_RELATION}-relation-broken"
        is_related = bool(self._hook.relations(c.CERTIFICATES_RELATION))
        # The library saves keys and certificates in new secrets, which Juju denies a dying unit.
        return is_last or (is_related and not self._is_being_removed())

    def _on_event(self, _: ops.EventBase) -> None:
        self._report(reconciler.reconcile(self._hook, Routine()))

    def _report(self, state: ClusterState) -> None:
        """Tell the pod agent that this hook has reconciled, and Juju the workload version."""
        for service in self._wake_services:
            service.report_reconciled(self._began_s)
        if state.own_redis:
            # `juju status` parses this as an image name, and shows "..." if it has a space.
            self.unit.set_workload_version(state.own_redis.version.replace(" ", "-"))

    def _open_ports(self, _: ops.EventBase) -> None:
        """Open the ports in an early hook, so that they are open before Redis starts.

        Juju applies port changes only when a hook ends. For a dying application, Juju 3.6 then
        refuses them, on every retry of the hook.
        """
        if not self._is_being_removed():
            plain = [c.PLAIN_PORT] if collect_relations.may_open_plain_port(self._hook) else []
            self.unit.set_ports(c.REDIS_PORT, c.SENTINEL_PORT, c.EXPORTER_PORT, *plain)

    def _signal_trust(self, _: ops.EventBase) -> None:
        """Tell the pod agent to retry the Kubernetes requests that were forbidden.

        This runs on every config-changed, because ``juju trust`` has no event of its own.
        """
        state = self._hook.state
        if state and c.HELPERS_SERVICE in state.pod.sentinel.running:
            try:
                self._hook.sentinel_agent.signal_trust()
            except WorkloadError as e:
                logger.warning("Cannot notify the pod agent that trust may have changed: %s", e)

    def _repeat_status(self, upcoming: list[ops.StatusBase]) -> None:
        """Make Juju accept the next status.

        Juju 3.6 ignores a status that equals the last entry of the unit's history. A change of the
        pod, such as a new label, can append an outdated entry, and the status then sticks.
        """
        shown = self.unit.status
        if upcoming != [shown] and not isinstance(shown, ops.ErrorStatus | ops.UnknownStatus):
            self.unit.status = shown

    def _release_client_secrets(self, event: ops.EventBase) -> None:
        """Let a rotation end although this unit has read the client's secret."""
        # Juju may leave out the label of a client's secret, so only this one is ruled out.
        if isinstance(event, ops.SecretChangedEvent) and event.secret.label == c.SECRET_LABEL:
            return
        if self._hook.credentials:
            app_secrets.release_awaited(self._hook.credentials)

    def _on_secret_remove(self, event: ops.SecretRemoveEvent) -> None:
        # No unit tracks this revision any more, so delete its passwords and keys from Juju.
        revision = f"{event.secret.id} {event.revision}"
        if valkey_client.confirm_password(self.model, event):
            # The client has read its new password. Trigger another hook to revoke the old one.
            # Revoking is part of reconciling, which needs the TLS library, and the charm does not
            # load that library in secret-remove.
            reconciler.wake_now(self._hook, c.REDIS)
        if self._memory.removed == revision:
            # Removing a revision twice would make Juju retry the hook.
            return
        self._memory.removed = revision
        try:
            event.remove_revision()
        except ops.ModelError as e:
            # The revision is already removed, or this unit is no longer the leader.
            logger.warning("Cannot remove secret revision %s: %s", event.revision, e)

    def _on_stop(self, _: ops.StopEvent) -> None:
        has_peer_relation = self.model.get_relation(c.PEER_RELATION) is not None
        if has_peer_relation:
            reconciler.reconcile(self._hook, Stop())
        is_removed = not has_peer_relation or self._is_being_removed()
        # Without goal-state, a removal looks like a restart of the pod.
        if is_removed or not (self._hook.state and self._hook.state.units_known):
            backup_steps.kill_archiver()
        if is_removed:
            backup_steps.log_abandoned()

    def _is_being_removed(self) -> bool:
        units = self._hook.units
        return units is not None and self.unit.name not in units.staying

    def _has_left_peers(self) -> bool:
        """Whether the peer relation has ended, as opposed to not being created yet."""
        return self._hook.peers.relation_id is None and self._is_being_removed()

    # Actions that do not reconcile leave the statuses unchanged.

    def _on_collect_unit_status(self, event: ops.CollectStatusEvent) -> None:
        if self._hook.state and self._has_left_peers():
            event.add_status(status.LEAVING)
        elif self._hook.state:
            statuses = reconciler.current_statuses(self._hook, status.unit_statuses)
            if self._hook.context.dispatch_path == "hooks/update-status":
                self._repeat_status(statuses)
            for each in statuses:
                event.add_status(each)

    def _on_collect_app_status(self, event: ops.CollectStatusEvent) -> None:
        state = self._hook.state
        if state is None or self._has_left_peers():
            return
        if state.stopping and not state.is_leaving:
            if left := status.after_leader_stops(state, self.app.status):
                event.add_status(left)
        else:
            for each in reconciler.current_statuses(self._hook, status.app_statuses):
                event.add_status(each)


if __name__ == "__main__":
    ops.main(RedisK8sCharm)
