# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions that issue and revoke the credentials for standbys of this application."""

import ops

import constants as c
import messages
from context.hook import Hook
from context.peers import ordinal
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

The result names the lowest unit and the next two, even if they do not exist yet. Once they are
gone, a standby tries the replicas that the primary lists. A Service would need ``juju trust``.
"""


def get_follower_credentials(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state, password = _collect(hook)
    if not password or event.params.get("rotate"):
        password = passwords.new_password()
        _set_password(hook, state, password)
    external = state.exposure.record
    lowest = ordinal(state.unit(next(iter(state.planned), state.host)))
    hosts = (hook.hosts.of(f"{state.app}/{lowest + index}") for index in range(NAMED_UNITS))
    results = {
        "address": f"{primary_service.service_host(state)}:{c.REDIS_PORT}",
        "replicas": ",".join(f"{host}:{c.REDIS_PORT}" for host in hosts),
        "username": c.STANDBY_USER,
        "password": password,
        "tls-ca": tls_rollout.ca_bundle_of(state, state.host),
        "external.address": external.primary[0] if external.primary else "",
        "external.replicas": ",".join(external.replicas[:MAX_ADDRESSES]),
    }
    return {key: text for key, text in results.items() if text}


def revoke_follower_credentials(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    state, password = _collect(hook)
    if password:
        _set_password(hook, state, "")
    return {"revoked": c.STANDBY_USER if password else "none"}


def _collect(hook: Hook) -> tuple[ClusterState, str]:
    """Return the cluster state and the password that standbys log in with (empty if unset)."""
    state = collect(hook)
    if state.passwords.are_refused:
        raise ActionError(messages.PASSWORDS_REFUSED)
    if state.credentials is None:
        raise ActionError(messages.PASSWORDS_NOT_MADE)
    return state, state.credentials.standby_password


def _set_password(hook: Hook, state: ClusterState, password: str) -> None:
    assert state.credentials
    step = password_rotation.set_standby_password(state.credentials, password)
    execute(hook, step, state)
    schedule_hook(hook, (messages.WHY_ROTATING,), state)
