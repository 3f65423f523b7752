# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Delays changes that widen access until all options are applied. Restrictions never wait.

Options are validated individually, and an invalid one keeps its last value. The resulting mix of
old and new values may lack a protection that the operator intended. So while any option is
invalid, the charm does not create external Services or change their type or annotations. Nor does
it disable TLS while such Services exist, or enable anonymous access.
"""

from core.state import ClusterState
from decisions.security import password_rotation, tls_rollout


def has_invalid_option(state: ClusterState) -> bool:
    """Whether a charm option is invalid or relies on an invalid secret or certificate.

    Call this only on the leader.
    """
    return bool(
        state.config.problem
        or state.setup.problem
        or ((state.tls.problem or state.tls.is_unreadable) and not state.config.is_tls_kept)
        or state.tls.clients.problem
        or state.passwords.problem
        or state.passwords.users_problem
        or state.standby.problem
    )


def pending_option(state: ClusterState) -> str | None:
    """Return the name of an option that some unit has yet to apply, if any. Leader only."""
    credentials, passwords = state.credentials, state.passwords
    if credentials is None or not passwords.are_committed:
        return "system-users"
    if state.config.tls and not state.config.is_tls_kept and tls_rollout.changing(state):
        return "enable-tls"
    if state.tls.clients.wanted.is_on and tls_rollout.changing_client_auth(state):
        return "tls-auth-clients"
    is_due = any(credentials[user] != password for user, password in passwords.wanted.items())
    if is_due or password_rotation.changes_system_users(credentials):
        return "system-users"
    is_due = passwords.operator_users != credentials.operator_users
    if is_due or passwords.written or password_rotation.hosts_behind(state):
        return "users"
    if state.setup.is_pending:
        # The new ``modules`` or ``redis-conf`` value has not been validated and stored yet.
        return "modules" if state.setup.changes_modules else "redis-conf"
    return None
