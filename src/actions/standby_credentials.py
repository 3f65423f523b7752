# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions that issue and revoke the credentials for standbys of this application."""

import ops

import constants as c
import messages
from actions.handling import action, require_leader
from context.hook import Hook
from core.acl_policy import passwords
from core.parsers.source import MAX_ADDRESSES
from core.state import ClusterState
from decisions.clients import primary_service
from decisions.security import password_rotation, tls_rollout
from errors import ActionError
from loop.collect import collect
from loop.reconciler import execute, schedule_hook

NAMED_UNITS = 3
"""The number of unit hostnames in the ``replicas`` result of ``get-follower-credentials``.

The result always names units 0, 1 and 2, even if some do not exist. This fixed list stays valid
through failovers and scaling. The alternative, a Kubernetes Service, would need ``juju trust``.
"""


class StandbyCredentialsActions(ops.Object):
    """Handlers of ``get-follower-credentials`` and ``revoke-follower-credentials``."""

    def __init__(self, charm: ops.CharmBase, hook: Hook):
        super().__init__(charm, "follower-credentials-actions")
        self._hook = hook
        self.framework.observe(charm.on.get_follower_credentials_action, self._on_get)
        self.framework.observe(charm.on.revoke_follower_credentials_action, self._on_revoke)

    @action
    def _on_get(self, event: ops.ActionEvent) -> dict[str, str]:
        state, password = self._collect()
        if not password or event.params.get("rotate"):
            password = passwords.new_password()
            self._set_password(state, password)
        external = state.exposure.record
        results = {
            "address": f"{primary_service.service_host(state)}:{c.REDIS_PORT}",
            "replicas": ",".join(self._address(number) for number in range(NAMED_UNITS)),
            "username": c.STANDBY_USER,
            "password": password,
            "tls-ca": tls_rollout.ca_bundle_of(state, state.host),
            "external.address": external.primary[0] if external.primary else "",
            "external.replicas": ",".join(external.replicas[:MAX_ADDRESSES]),
        }
        return {key: text for key, text in results.items() if text}

    @action
    def _on_revoke(self, _: ops.ActionEvent) -> dict[str, str]:
        state, password = self._collect()
        if password:
            self._set_password(state, "")
        return {"revoked": c.STANDBY_USER if password else "none"}

    def _address(self, number: int) -> str:
        host = self._hook.hosts.of(f"{self._hook.model.app.name}/{number}")
        return f"{host}:{c.REDIS_PORT}"

    def _collect(self) -> tuple[ClusterState, str]:
        """Return the cluster state and the password that standbys log in with (empty if unset)."""
        require_leader(self._hook)
        state = collect(self._hook)
        if state.passwords.are_refused:
            raise ActionError(messages.PASSWORDS_REFUSED)
        if state.credentials is None:
            raise ActionError(messages.PASSWORDS_NOT_MADE)
        return state, state.credentials.standby_password

    def _set_password(self, state: ClusterState, password: str) -> None:
        assert state.credentials
        step = password_rotation.set_standby_password(state.credentials, password)
        execute(self._hook, step, state)
        schedule_hook(self._hook, (messages.WHY_ROTATING,), state)
