# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Maps each step to the adapter call that executes it."""

import logging
from collections.abc import Callable
from typing import Any

import constants as c
from context import app_secrets
from context.hook import Hook
from context.peers import Revision
from core import steps as s
from core.acl_policy import acl, module_rules, passwords
from core.acl_policy.acl import Credentials
from core.acl_policy.commands import Server
from core.state import ClusterState
from core.steps import Step
from core.values import redis_interface, valkey_interface
from core.values.access import Access, Mode
from core.values.base import replace
from core.values.pod import Image
from decisions.clients.client_access import RevokeSecret
from decisions.clients.redis_clients import ShareCredentials
from decisions.clients.valkey_clients import Reply
from decisions.cluster.failover import promotion_request
from decisions.data.standby import TrackSourceSecret
from decisions.monitoring.logs_and_dashboards import SendLogs
from decisions.security import password_rotation as rotation
from decisions.security import tls_rollout
from decisions.security.plain_port import ClosePlainPort
from decisions.settings import server_setup
from errors import RedisClientError, WorkloadError
from loop import backup_steps, setup_check
from loop.collect_standby import parse_source
from relations import valkey_client
from sentinel import Sentinel, may_be_failing_over
from workload import node_users, pod_files, redis_node
from workload.parallel import query_all
from workload.redis_node import RedisNode

logger = logging.getLogger(__name__)


def _write_files(step: s.WriteFiles, hook: Hook, state: ClusterState) -> None:
    container, image = hook.container(step.container), state.containers[step.container].image
    assert image
    is_redis = step.container == c.REDIS
    if is_redis:
        commands = _commands_at_start(hook, state, image)
        version = setup_check.server_version(hook, state, image)
        files = pod_files.redis_files(state, image, commands, version)
    else:
        files = pod_files.sentinel_files(state, image)
    layer = (pod_files.redis_layer if is_redis else pod_files.sentinel_layer)(state, image)
    if not state.containers[step.container].services:
        hook.agent(step.container).restrict()
    hook.agent(step.container).chown_storage(image.user, image.group)
    container.write(files, image.user, image.group)
    is_plain = state.tls.active and tls_rollout.transport_mode(state) is Mode.PLAIN
    if is_plain and not any(file.path.startswith(c.TLS_DIR) for file in files):
        # TLS is off on all units, so the private keys can go.
        container.remove(c.TLS_DIR)
    container.add_layer(layer)


def _commands_at_start(hook: Hook, state: ClusterState, image: Image) -> Server | None:
    """Return the commands that Redis will support once it has started and loaded its modules.

    Return None if no ACL rule needs the list, or if the pod agent cannot provide it.
    """
    assert state.credentials
    modules = server_setup.files_to_load(state, image.modules)
    if not module_rules.depends_on_server(state.credentials, bool(modules)):
        return None
    try:
        return hook.redis_agent.list_commands(image, modules, state.setup.in_use.settings)
    except WorkloadError as e:
        logger.warning("After a start of Redis, some permissions will wait for a hook: %s", e)
        return None


def _write_sentinel_conf(
    step: s.WriteSentinelConf | s.RenewSentinel | s.ClaimVolume, hook: Hook, state: ClusterState
) -> None:
    conf = pod_files.sentinel_conf(state, step.primary)
    hook.sentinel_agent.write_sentinel_conf(conf, pod_files.owner_mark(state))


def _renew_sentinel(step: s.RenewSentinel, hook: Hook, state: ClusterState) -> None:
    hook.sentinel.stop(c.SENTINEL)
    _write_sentinel_conf(step, hook, state)
    hook.sentinel.start(c.SENTINEL)


def _claim_volume(step: s.ClaimVolume, hook: Hook, state: ClusterState) -> None:
    if not step.keeps_data:
        hook.redis.drop_data()
    # The operator's choice stands, even if another volume of that deployment is newer.
    hook.redis.remove(c.POSITION_FILE)
    _write_sentinel_conf(step, hook, state)


def _restart_redis(step: s.RestartRedis, hook: Hook, state: ClusterState) -> None:
    if step.rewrites_aof:
        RedisNode(state.host, state.access).rewrite_aof(hook.redis.aof_base_files)
    hook.redis.restart(c.REDIS, wait_s=c.RESTART_LIMIT_S)


def _hand_over(step: s.Handover, hook: Hook, state: ClusterState) -> None:
    """Have the pod agent pause writes, let the target catch up, and send SENTINEL FAILOVER."""
    hook.any_agent(state).hand_over(step.source, *step.targets)


def _shut_down(step: s.ShutDown, hook: Hook, state: ClusterState) -> None:
    if not step.keeps_state:
        # Stop Sentinel first, to end its hello messages. SENTINEL REMOVE would do that too, but
        # clients would get error replies until Redis has stopped.
        hook.sentinel.stop(c.SENTINEL)
        try:
            # A new pod must not start a Sentinel that the primary has forgotten.
            hook.sentinel.drop_sentinel_state()
        except WorkloadError as e:
            logger.warning("This unit's Sentinel has stopped, but is not fully removed: %s", e)
    hook.redis.stop(c.REDIS)
    hook.sentinel.stop(c.SENTINEL)
    hook.has_shut_down = True


def _allow_promotion(
    step: s.AllowPromotion | s.AllowDepartingPromotion, hook: Hook, state: ClusterState
) -> None:
    hook.any_agent(state).allow_promotion(promotion_request(state, step.hosts))


def _sentinel_failover(step: s.SentinelFailover, hook: Hook, state: ClusterState) -> None:
    host = hook.any_agent(state).prepare_failover(promotion_request(state, step.hosts))
    try:
        Sentinel(host, state.access).failover()
    except RedisClientError as e:
        if not may_be_failing_over(e):
            raise
        logger.info("A Sentinel was asked to fail over, and may be doing so: %s", e)


def _create_credentials(_: rotation.CreateCredentials, hook: Hook, __: ClusterState) -> None:
    credentials = passwords.generate(hook.peers.plain_passwords)
    hook.peers.add_secret(passwords.content(credentials))
    hook.credentials = credentials


def _change_users(step: rotation.ChangeRelationUsers, hook: Hook, state: ClusterState) -> None:
    assert state.credentials
    new_passwords = {user: passwords.new_password() for user in step.new}
    credentials = rotation.with_relation_users(
        state.credentials, new_passwords, step.gone, step.anonymous
    )
    _write_credentials(hook, credentials)


def _renew_passwords(step: rotation.RenewPasswords, hook: Hook, state: ClusterState) -> None:
    assert state.credentials
    new = {name: passwords.new_password() for name in step.users}
    _write_credentials(hook, rotation.begin(state.credentials, new).credentials)


def _revoke_passwords(step: rotation.RevokePasswords, hook: Hook, state: ClusterState) -> None:
    assert state.credentials
    new = rotation.with_only_password(state.credentials, step.user, passwords.new_password())
    _write_credentials(hook, new)
    everywhere = rotation.CreateUsersOnPeers((step.user,), (*state.redis,), (*state.sentinels,))
    _create_users(everywhere, new, state.access)


def _renew_certificate(_: rotation.RenewCertificate, hook: Hook, state: ClusterState) -> None:
    assert state.credentials
    seeds = replace(state.credentials.certificate, next=passwords.new_password())
    _write_credentials(hook, replace(state.credentials, certificate=seeds))


def _write_credentials(hook: Hook, credentials: Credentials) -> None:
    # Never reuse a serial (the secret's version number). A unit that has already read that version
    # would not fetch the new content.
    serial = max(credentials.serial, hook.peers.latest_serial() + 1)
    credentials = replace(credentials, serial=serial)
    hook.peers.change_secret(passwords.content(credentials))
    hook.credentials_written = credentials


def _create_users(
    step: rotation.CreateUsersOnPeers, credentials: Credentials | None, access: Access
) -> None:
    def create(node: tuple[str, str]) -> None:
        assert credentials
        kind, host = node
        # On Sentinel, create only relation users. Its ``default`` user is unrelated to Redis's.
        names = [n for n in step.users if kind == c.REDIS or acl.is_relation_user(n)]
        rules = [rule for rule in credentials.acl(kind) if rule.name in names]
        node_users.set_users(host, kind, rules, access)

    nodes = [(c.REDIS, host) for host in step.redis]
    nodes += [(c.SENTINEL, host) for host in step.sentinels]
    for error in query_all(nodes, create).values():
        if error is not None:
            raise error


def _restore_users(step: rotation.RestoreUsers, _: Hook, state: ClusterState) -> None:
    assert state.credentials
    name = state.credentials.administrator(step.service)
    password = state.credentials[acl.ADMINS[step.service]]
    access = replace(state.access, user=name, password=password)
    _set_users(rotation.SetUsers(step.service, (c.OPERATOR_USER,)), state, access)


def _set_users(step: rotation.SetUsers, state: ClusterState, access: Access) -> None:
    assert state.credentials
    rules = [rule for rule in state.credentials.acl(step.kind) if rule.name in step.users]
    node_users.set_users(state.host, step.kind, rules, access, step.disconnect)


def _use_password(step: rotation.UsePassword, _: Hook, state: ClusterState) -> None:
    assert state.credentials
    value = state.credentials[acl.logins(step.kind)[step.setting]]
    node_users.use(state.host, step.kind, step.setting, value, state.access)


def _publish(step: s.PublishUnitData, hook: Hook, _: ClusterState) -> None:
    relation = hook.model.get_relation(step.endpoint, step.relation)
    assert relation
    is_app = isinstance(step, s.PublishAppData)
    relation.data[hook.model.app if is_app else hook.model.unit].update(dict(step.values))


def _share_credentials(step: ShareCredentials, hook: Hook, state: ClusterState) -> None:
    credentials = rotation.for_clients(state)
    relation = hook.model.get_relation(c.CLIENT_RELATION, step.relation)
    assert credentials and relation
    version = str(step.version)
    content = {"username": step.user, "password": credentials[step.user], "version": version}
    secret_id = app_secrets.grant(hook, relation, {step.user: content})[step.user]
    values = {redis_interface.USER: secret_id, redis_interface.USER_VERSION: version}
    relation.data[hook.model.app].update(values)


def _reply(step: Reply, hook: Hook, state: ClusterState) -> None:
    credentials = rotation.for_clients(state)
    relation = hook.model.get_relation(c.VALKEY_RELATION, step.relation)
    assert credentials and relation
    answers = {answer.id: answer for answer in step.answers}
    labels = {each: valkey_interface.label(step.relation, *each) for each in step.secrets}
    contents = {}
    for (request_id, key), label in labels.items():
        if key == valkey_interface.USER:
            user = valkey_interface.user_of(step.relation, request_id)
            contents[label] = {"username": user, "password": credentials[user]}
        else:
            answer = answers[request_id]
            address = answer.values[valkey_interface.ENDPOINTS]
            contents[label] = {"tls": "false", valkey_interface.ADDRESS: address}
            if answer.authorities:
                contents[label] |= {"tls": "true", "tls-ca": tls_rollout.bundle(state)}
    granted = app_secrets.grant(hook, relation, contents)
    ids = {each: granted[label] for each, label in labels.items()}
    valkey_client.reply(relation, hook.model.app, step.answers, ids)


def _track_source_secret(_: TrackSourceSecret, hook: Hook, state: ClusterState) -> None:
    option, secret_id = "replicate-from", state.standby.secret
    # Validate again, since the operator may have changed the secret after it was collected.
    hook.peers.forget_option_secrets()
    parse_source(hook.peers.option_secret(option, secret_id, Revision.PEEKED))
    hook.peers.option_secret(option, secret_id, Revision.LATEST)


def _send_logs(step: SendLogs, hook: Hook, state: ClusterState) -> None:
    layer = pod_files.log_layer(state, step)
    hook.container(step.container).add_layer(layer, "redis-k8s-logs")


EXECUTORS: dict[type[Step], Callable[[Any, Hook, ClusterState], object]] = {
    # The steps of ``decisions.cluster.failover``, for the peer relation.
    s.SetAppData: lambda step, hook, _: hook.peers.set_app_data(step.key, step.text),
    s.SetQuorum: lambda step, _, state: Sentinel(step.host, state.access).set_quorum(step.quorum),
    s.ResetSentinel: lambda step, _, state: Sentinel(step.host, state.access).reset(
        step.replicas, step.others, c.RESET_BUDGET_S
    ),
    s.Handover: _hand_over,
    s.AllowPromotion: _allow_promotion,
    s.AllowDepartingPromotion: _allow_promotion,
    s.SentinelFailover: _sentinel_failover,
    s.ShutDown: _shut_down,
    # The steps of the other decisions.
    s.SetUnitData: lambda step, hook, _: hook.peers.set_unit_data(step.key, step.text),
    s.InstallAgent: lambda step, hook, _: hook.agent(step.container).install(),
    s.WriteFiles: _write_files,
    s.ChownVolume: lambda _, hook, __: hook.redis_agent.chown_to_server(),
    s.WriteSentinelConf: _write_sentinel_conf,
    s.RenewSentinel: _renew_sentinel,
    s.ClaimVolume: _claim_volume,
    s.AllowEmptyPrimary: lambda _, hook, __: hook.redis_agent.permit_empty_primary(),
    s.PermitRepair: lambda step, hook, _: hook.redis_agent.permit_repair(step.bytes),
    s.StartService: lambda step, hook, _: hook.container(step.container).start(step.service),
    s.StopService: lambda step, hook, _: hook.container(step.container).stop(step.service),
    s.RestartRedis: _restart_redis,
    s.SetRedis: lambda step, _, state: RedisNode(step.host, state.access).set(
        {step.name: step.value}
    ),
    s.SetSentinel: lambda step, _, state: Sentinel(step.host, state.access).set_option(
        step.name, step.value
    ),
    rotation.CreateCredentials: _create_credentials,
    rotation.ChangeSecret: lambda step, hook, _: _write_credentials(hook, step.credentials),
    rotation.ChangeRelationUsers: _change_users,
    rotation.RenewPasswords: _renew_passwords,
    rotation.RenewCertificate: _renew_certificate,
    rotation.RevokePasswords: _revoke_passwords,
    rotation.CreateUsersOnPeers: lambda step, _, state: _create_users(
        step, rotation.for_clients(state), state.access
    ),
    rotation.RestoreUsers: _restore_users,
    rotation.SetUsers: lambda step, _, state: _set_users(step, state, state.access),
    rotation.RemoveUsers: lambda step, _, state: node_users.remove_users(
        state.host, step.kind, step.users, state.access
    ),
    rotation.UsePassword: _use_password,
    s.PublishUnitData: _publish,
    s.PublishAppData: _publish,
    ShareCredentials: _share_credentials,
    RevokeSecret: lambda step, hook, _: app_secrets.revoke(hook, step.label),
    Reply: _reply,
    tls_rollout.KeepMaterial: lambda step, hook, _: hook.certificate.keep(step.material),
    tls_rollout.ForgetMaterial: lambda _, hook, __: hook.certificate.forget(),
    tls_rollout.SwitchRedis: lambda step, _, state: redis_node.serve_certificate(
        state.host, step.serve, state.access, state.plain_port
    ),
    ClosePlainPort: lambda _, __, state: redis_node.close_plain_port(state.host, state.access),
    tls_rollout.RestartSentinel: lambda _, hook, __: hook.sentinel.restart(c.SENTINEL),
    tls_rollout.KillClients: lambda _, __, state: redis_node.close_connections(
        state.host, state.access
    ),
    SendLogs: _send_logs,
    TrackSourceSecret: _track_source_secret,
    server_setup.CheckSetup: setup_check.run,
    **backup_steps.EXECUTORS,
}
