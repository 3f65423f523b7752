# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects users with custom ACL rules, and validates them against Redis. Leader only."""

import logging

from context.hook import Hook
from core.acl_policy import acl_rules, module_rules
from core.acl_policy.commands import Server
from core.parsers import custom_users
from core.state import ClusterState
from core.values.base import replace
from core.values.valkey_interface import ClientRequest
from errors import RedisClientError, SecretError
from workload import node_users

logger = logging.getLogger(__name__)


def add_custom_users(hook: Hook, state: ClusterState) -> ClusterState:
    if not state.is_leader:
        return state
    secret_id = hook.options["users"]
    if not (secret_id or any(r.rules for each in state.clients.valkey for r in each.requests)):
        return state.with_passwords(operator_users=())
    known = _known_commands(state)
    clients = tuple(
        replace(client, requests=tuple(_checked(each, known) for each in client.requests))
        for client in state.clients.valkey
    )
    state = replace(state, clients=replace(state.clients, valkey=clients))
    try:
        content = hook.peers.option_secret("users", secret_id) if secret_id else {}
        users = custom_users.parse(
            content, lambda rules: module_rules.refusal(rules, known, is_from_operator=True)
        )
    except (SecretError, acl_rules.RulesError) as e:
        return state.with_passwords(users_problem=str(e))
    return state.with_passwords(operator_users=users)


def _known_commands(state: ClusterState) -> Server:
    """Return the commands that a running Redis supports, asking the primary first.

    If no Redis answers, fall back to the commands that all supported servers have.
    """
    for host in sorted(state.redis, key=lambda host: not state.redis[host].is_primary):
        try:
            return node_users.known_commands(host, state.access)
        except RedisClientError as e:
            logger.info("Cannot list the Redis commands: %s", e)
    return Server()


def _checked(request: ClientRequest, known: Server) -> ClientRequest:
    problem = request.problem or module_rules.refusal(request.rules, known, is_from_operator=False)
    return replace(request, problem=problem)
