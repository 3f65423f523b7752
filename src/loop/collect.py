# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the ``ClusterState`` without changing anything.

The one exception is that some secrets are read with ``refresh=True``, which makes Juju track their
latest revision.
"""

import logging
import shutil
import time
from collections.abc import Callable

import constants as c
import messages
import sentinel
from context.hook import Hook
from context.peers import UnitPlan
from core.parsers import options
from core.parsers.options import Config
from core.state import ChangedUnits, ClusterState
from core.triggers import Overview, Routine, Stop, Trigger
from core.values.access import Access, Mode, TlsRecord, Transport
from core.values.base import replace
from core.values.failover_quorum import Activation, QuorumReport, QuorumView, UnsafeFailover
from core.values.maintenance import ObjectsRecord
from core.values.nodes import RedisView, SentinelView
from core.values.pod import ContainerView, LegacyData, PodView
from decisions.cluster import failover, failover_quorum
from decisions.data import foreign_data
from decisions.health import is_stalled, may_be_empty, needs_all_hosts, primary_of, roles_disagree
from decisions.settings import pending_restart, redis_config, server_setup
from decisions.sizes import sizing
from errors import ErrorKind, RedisClientError, RefusedError, UnreachableError, WorkloadError
from loop import collect_backups, collect_relations, collect_setup, collect_users
from loop.collect_foreign_data import add_mark, foreign_data_view
from loop.collect_standby import standby_view
from relations import object_stores, observability
from workload import parallel, pod_files, ports, redis_node
from workload.agent_commands import CommandError
from workload.agent_reports import HelpersStatus, RedisStatus, SentinelStatus
from workload.redis_node import LoadingError

logger = logging.getLogger(__name__)
_SETTINGS_READ = (
    *("min-replicas-to-write", "replica-priority", "maxmemory", "port", c.MAX_LAG_SETTING),
    *(c.STANDBY_EPOCH_SETTING, c.LOGIN_SETTING, c.ROUTINE_REWRITE_SETTING, c.LACKS_VOLUME_SETTING),
)


def collect(hook: Hook, trigger: Trigger = Routine()) -> ClusterState:  # noqa: B008  it is frozen
    """Return a snapshot of the application, as seen from this unit."""
    if hook.peers.relation_id is None:
        return ClusterState(app=hook.model.app.name, host=hook.host, has_peer_relation=False)
    state = _with_relations(hook, trigger)
    state = _with_containers(hook, state)
    state = _with_free_space(hook, state)
    if state.migration_pending:
        state = _with_last_primary(hook, _with_legacy_data(hook, state))
    if state.credentials is None:
        return state
    state = _with_helpers_report(hook, state)
    if state.passwords.are_committed:
        state = _with_images(hook, state)
    try:
        state = add_mark(hook, _with_files_before_start(hook, state))
    except WorkloadError as e:
        logger.warning("The volume cannot be read: %s", e)
        return replace(state, pod=PodView())
    state = _query_nodes(hook, state, query_all=needs_all_hosts(state))
    if roles_disagree(state):
        state = _query_nodes(hook, state, query_all=True)
    state = collect_users.add_custom_users(hook, state)
    state = _with_diagnostics(hook, state)
    state = collect_setup.add_check(hook, state)
    state = collect_backups.add_files(hook, state)
    return _with_reports(hook, state)


def has_shut_down(hook: Hook) -> bool:
    """Whether this departing unit has stopped its servers. Reads no secret and asks no peer."""
    state = _with_containers(hook, _juju_state(hook, Routine()))
    try:
        has_conf = hook.sentinel.exists(c.SENTINEL_CONF)
    except WorkloadError:
        return False  # ``collect`` logs the cause.
    return failover.has_shut_down(state.with_volume(has_sentinel_conf=has_conf))


def is_removing_units(hook: Hook) -> bool:
    """Whether this unit leads a scale-down that the Sentinels may not have caught up with."""
    if not hook.model.unit.is_leader() or hook.units is None:
        return False
    scaled = ChangedUnits.decode(hook.peers.app_data(c.SCALED_UNITS_KEY))
    return not {*hook.peers.units, *scaled.hosts} <= {*map(hook.hosts.of, hook.units.staying)}


def with_current_nodes(hook: Hook, state: ClusterState) -> ClusterState:
    """Query the servers again if their replies are old. On a busy node, a hook takes a minute."""
    if hook.queried_s is None or time.monotonic() - hook.queried_s < c.STATUS_MAX_AGE_S:
        return state
    state = replace(state, failover_quorum=replace(state.failover_quorum, report=None))
    return _with_quorum_report(hook, _with_nodes(state, state.queried_all))


def with_new_relations(hook: Hook, state: ClusterState) -> ClusterState:
    """Drop the request for a relation that the operator has added while this hook ran."""
    lacks_store = state.backups.problem == messages.NO_STORE
    if not (state.tls.problem or lacks_store):
        return state
    added = hook.added_endpoints()
    if c.CERTIFICATES_RELATION in added:
        state = state.with_tls(problem=None, awaits_issue=True)
    if lacks_store and not added.isdisjoint(object_stores.KINDS):
        state = replace(state, backups=replace(state.backups, problem=None, is_store_awaited=True))
    return state


def _with_relations(hook: Hook, trigger: Trigger) -> ClusterState:
    state = _juju_state(hook, trigger)
    state = collect_relations.add_passwords(hook, state)
    state = collect_relations.add_certificates(hook, state)
    state = replace(
        state,
        clients=collect_relations.clients_view(hook, state),
        exposure=replace(hook.peers.exposure(), report=hook.external_report),
        objects=ObjectsRecord.decode(hook.peers.app_data(c.OBJECTS_KEY)),
        metrics=observability.metrics_view(hook),
        logs=observability.logs_view(hook),
        dashboards=observability.dashboards_view(hook),
        backups=collect_backups.backups_view(hook, state),
        restore_tests=collect_backups.restore_tests_view(hook),
        rollout=collect_relations.rollout_view(hook),
        standby=standby_view(hook),
        failover_quorum=QuorumView(
            hook.options.is_on("failover-quorum"),
            Activation.decode(hook.peers.app_data(c.QUORUM_KEY)),
            unsafe_failovers=tuple(
                map(UnsafeFailover.decode, hook.peers.unit_data(c.UNSAFE_FAILOVER_KEY).values())
            ),
        ),
    )
    first = hook.first_state = hook.first_state or state
    own = first.tls.records.get(state.host, TlsRecord())
    return replace(
        state,
        # During an upgrade from the legacy charm, the primary in the databag may be outdated.
        record_committed=first.recorded_primary is not None and not first.migration_pending,
        passwords=replace(state.passwords, are_committed=first.credentials is not None),
        restart_committed=first.restarting == state.restarting,
        exposure=replace(state.exposure, is_committed=first.exposure.record.may_be_open),
        tls=replace(state.tls, is_restart_requested=own.restart),
    )


def _query_nodes(hook: Hook, state: ClusterState, query_all: bool) -> ClusterState:
    """Query Redis and Sentinel, including the local nodes' passwords and certificates."""
    hook.queried_s = time.monotonic()
    seen = _with_nodes(state, query_all)
    if seen is state:
        return state
    if (switched := collect_relations.add_unrecorded_switch(hook, seen)) is not seen:
        seen = _with_nodes(switched, query_all)
    asked = collect_relations.add_logins(hook, seen)
    asked = collect_relations.add_served_certificates(hook, asked)
    if asked is not seen and pod_files.fingerprint(asked) != pod_files.fingerprint(state):
        # The desired config files depend on the TLS state that was just queried. Check again
        # whether the files in the containers are up to date.
        asked = _with_images(hook, _with_containers(hook, asked))
    return asked


def _juju_state(hook: Hook, trigger: Trigger) -> ClusterState:
    units, peers, host = _units(hook, trigger), hook.peers, hook.hosts.of
    planned = tuple(host(unit) for unit in units.staying)
    config = _config(hook)
    juju = hook.model.juju_version
    return ClusterState(
        app=hook.model.app.name,
        host=hook.host,
        charm=hook.charm.meta.name,
        model=hook.model.name,
        model_uuid=hook.model.uuid,
        is_leader=hook.model.unit.is_leader(),
        now_s=time.time(),
        planned=planned,
        not_joined=frozenset(planned) - peers.joined,
        units_known=units.known,
        removes_lowest_units=(juju.major, juju.minor) >= (4, 1),
        leaving=frozenset(host(unit) for unit in units.leaving),
        trigger=trigger,
        recorded_primary=peers.primary,
        recorded_units=peers.units,
        scaled_units=ChangedUnits.decode(peers.app_data(c.SCALED_UNITS_KEY)),
        restarted_units=ChangedUnits.decode(peers.app_data(c.RESTARTED_UNITS_KEY)),
        restarting=peers.app_data(c.REDIS_RESTART_KEY),
        initialised=peers.app_data(c.INITIALISED_KEY) == "true",
        data_times={h: float(text) for h, text in peers.unit_data(c.DATA_TIME_KEY).items()},
        empty=frozenset(peers.unit_data(c.EMPTY_KEY)),
        foreign_data=foreign_data_view(hook),
        start_failures=peers.unit_data(c.START_FAILURE_KEY),
        shortages=peers.unit_data(c.SHORTAGE_KEY),
        legacy_data=peers.legacy_data(),
        config=config,
        setup=collect_setup.setup_view(hook, config.persistence),
        seen_removals=peers.unit_data(c.REMOVED_SETTINGS_KEY),
        applied_settings=dict(hook.memory.given),
    )


def _units(hook: Hook, trigger: Trigger) -> UnitPlan:
    """Return the remaining and departing units from goal-state, or else from the peer databag."""
    if hook.units is not None:
        return hook.units
    own = hook.model.unit.name
    recorded = [hook.hosts.unit(host) for host in hook.peers.units]
    # The leader drops a removed unit from the list in the databag. So a stopping unit that is not
    # listed is being removed, not just restarted.
    is_out = isinstance(trigger, Stop) and bool(recorded) and own not in recorded
    leaving = [own] if hook.is_removed or is_out else []
    return UnitPlan([unit for unit in recorded if unit not in leaving], leaving, known=False)


def _config(hook: Hook) -> Config:
    peers = hook.peers
    databases = hook.first_state.config.databases if hook.first_state else peers.databases
    config = options.config(hook.options.accepted, databases)
    name, renamed = options.primary_name(
        hook.options.requested, hook.model.app.name, peers.primary_name
    )
    is_tls_enabled = hook.options.is_on("enable-tls")
    is_tls_kept = not is_tls_enabled and peers.exposure().record.needs_tls
    return replace(
        config,
        primary_name=name,
        problem=hook.options.problem or config.problem or renamed,
        recorded=peers.options,
        record_changes=hook.options.record_changes(peers.app_data),
        is_recorded=databases != peers.databases,
        tls=is_tls_enabled or is_tls_kept,
        is_tls_kept=is_tls_kept,
        expose_replicas=hook.options.is_on("expose-replicas"),
        continuous_backup=hook.options.is_on("continuous-backup"),
        start_empty=hook.options.is_on("start-empty") or not config.persists,
    )


def _with_last_primary(hook: Hook, state: ClusterState) -> ClusterState:
    """During an upgrade from the legacy charm, ask the first unit's Redis which host is primary.

    Pods are replaced in descending order, so only lower-numbered units still run the old
    Sentinels. Once the old Sentinels have lost their majority, the primary can no longer change.
    """
    legacy = state.volume.legacy_data
    if legacy is None or state.host not in state.planned:
        return state
    first, before = state.planned[0], state.planned.index(state.host)
    seen = state.legacy_data.get(state.host, legacy).primary
    if 0 < before <= state.quorum and first not in state.legacy_data:
        password = hook.peers.plain_passwords.get("redis-password", "")
        access = Access(state.app, password, "default", Transport(Mode.EITHER))
        answers = parallel.query_all([first], lambda h: redis_node.RedisNode(h, access).view())
        view = answers[first]
        if isinstance(view, RedisClientError):
            logger.info("%s", view)
        elif view.is_primary or view.link_up or before < state.quorum:
            seen = view.primary_host or first
    return state.with_volume(legacy_data=replace(legacy, primary=seen))


def _with_nodes(state: ClusterState, query_all: bool) -> ClusterState:
    nearest = {state.host, state.recorded_primary or state.host}
    hosts = {*state.planned, *state.leaving} if query_all else nearest
    settings = {*_SETTINGS_READ, *pending_restart.SETTINGS_READ, *redis_config.wanted(state)}
    settings |= {each.name for each in state.setup.in_use.settings}
    asks_modules = state.setup.recorded is not None or server_setup.is_new(state)
    is_running = state.pod.redis.running or state.pod.sentinel.running
    if not (is_running or state.is_leaving or foreign_data.is_foreign(state)):
        # Skip the queries. Their results cannot affect the plan until a local service is running.
        return state
    access = state.access

    def ask(node: tuple[str, str]) -> RedisView | SentinelView:
        kind, host = node
        if kind == c.SENTINEL:
            return sentinel.Sentinel(host, access).view()
        return redis_node.RedisNode(host, access).view(settings, asks_modules)

    nodes = [(kind, host) for kind in (c.REDIS, c.SENTINEL) for host in hosts]
    answers = parallel.query_all(nodes, ask)
    errors = [f"{k}: {a}" for (k, _), a in answers.items() if isinstance(a, RedisClientError)]
    if errors:
        logger.debug("%s", "; ".join(errors))
    refused = {node: a for node, a in answers.items() if isinstance(a, RefusedError)}
    views = {h: a for (_, h), a in answers.items() if isinstance(a, RedisView)}
    is_mixed = len({view.version for view in views.values()}) > 1
    return replace(
        state,
        redis=views,
        formats=redis_node.formats(views, state) if is_mixed else {},
        sentinels={h: a for (_, h), a in answers.items() if isinstance(a, SentinelView)},
        redis_refusals={h: e.refusal for (kind, h), e in refused.items() if kind == c.REDIS},
        sentinel_refusals={h: e.refusal for (kind, h), e in refused.items() if kind == c.SENTINEL},
        redis_timeouts=frozenset(
            h
            for (kind, h), a in answers.items()
            if kind == c.REDIS and isinstance(a, UnreachableError) and a.is_timeout
        ),
        loading={h: e.progress for (_, h), e in refused.items() if isinstance(e, LoadingError)},
        replies={n: e.reply for n, e in refused.items() if e.refusal is not ErrorKind.LOADING},
        queried_all=query_all,
    )


def _with_containers(hook: Hook, state: ClusterState) -> ClusterState:
    fingerprint = pod_files.fingerprint(state) if state.credentials else None
    return state.with_pod(
        redis=hook.redis.view(fingerprint), sentinel=hook.sentinel.view(fingerprint)
    )


def _with_free_space(hook: Hook, state: ClusterState) -> ClusterState:
    if not hook.volume:
        return state
    try:
        usage = shutil.disk_usage(hook.volume)
    except OSError as e:
        logger.info("Cannot read the volume's free space: %s", e)
        return state
    return state.with_volume(size_bytes=usage.total, free_bytes=usage.free)


def _with_images(hook: Hook, state: ClusterState) -> ClusterState:
    """Inspect the image of each container whose files need to be written."""

    def inspected(name: str, view: ContainerView) -> ContainerView:
        if not view.ready or view.current:
            return view
        try:
            if name not in hook.images:
                if not hook.agent(name).is_installed():
                    return replace(view, lacks_agent=True)
                hook.images[name] = hook.agent(name).image()
        except WorkloadError as e:
            logger.warning("%s", e)
            return ContainerView()
        image = hook.images[name]
        if name == c.REDIS:
            image = collect_setup.with_missing_modules(state, image)
        return replace(view, image=image, memory_bytes=image.memory_bytes)

    return state.with_pod(
        redis=inspected(c.REDIS, state.pod.redis),
        sentinel=inspected(c.SENTINEL, state.pod.sentinel),
    )


def _with_files_before_start(hook: Hook, state: ClusterState) -> ClusterState:
    """Check the volume for ``sentinel.conf`` and Redis data before each server starts."""
    if state.pod.sentinel.ready and c.SENTINEL not in state.pod.sentinel.running:
        present = hook.sentinel_agent.has_sentinel_conf(pod_files.owner_mark(state))
        state = state.with_volume(has_sentinel_conf=present)
    if state.pod.redis.ready and c.REDIS not in state.pod.redis.running:
        state = state.with_volume(data_time=hook.redis.data_time())
    return state


def _with_legacy_data(hook: Hook, state: ClusterState) -> ClusterState:
    """Add the write time and replication position of the data that the legacy charm left."""
    container = state.pod.redis
    if not container.ready or c.REDIS in container.running:
        return state
    try:
        time_s = hook.redis.data_time()
        if time_s and not hook.redis_agent.is_installed():
            return state.with_pod(redis=replace(container, lacks_agent=True))
        history, offset = hook.redis_agent.shutdown_position(time_s) if time_s else ("", 0)
    except WorkloadError as e:
        # An unreadable volume must not be reported as empty.
        logger.warning("%s", e)
        return state
    return state.with_volume(legacy_data=LegacyData(time_s, history, offset))


def _with_diagnostics(hook: Hook, state: ClusterState) -> ClusterState:
    """Add diagnostics if the local Redis or Sentinel is not serving."""
    agent = hook.redis_agent
    redis_answers = state.own_redis is not None or state.is_loading(state.host)
    if state.pod.redis.current and not (state.own_sentinel and redis_answers):
        state = state.with_volume(unusable_path=_read(agent.unusable, None))
    sentinel_answers = state.own_sentinel is not None or state.host in state.sentinel_refusals
    if c.SENTINEL in state.pod.sentinel.services and not sentinel_answers:
        ended = _read(hook.sentinel_agent.sentinel_status, SentinelStatus()).ended
        state = state.with_pod(sentinel=replace(state.pod.sentinel, ended=ended))
    if may_be_empty(state):
        # If Pebble fails, assume that the volume has data.
        state = state.with_volume(is_empty=_read(lambda: not hook.redis.data_time(), False))
    if is_stalled(state) and state.own_redis is None:
        found = _read(agent.redis_status, RedisStatus())
        state = state.with_pod(redis=replace(state.pod.redis, ended=found.ended))
        state = state.with_volume(damage=found.damage, unsupported_data=found.unsupported_data)
    return state


def _with_helpers_report(hook: Hook, state: ClusterState) -> ClusterState:
    """Add the report on Services, refreshes and sizes. The config files depend on it."""
    if c.HELPERS_SERVICE not in state.pod.sentinel.running:
        return state
    helpers = _read(hook.sentinel_agent.helpers_status, HelpersStatus())
    maintenance = helpers.maintenance
    if maintenance.refresh:
        maintenance = replace(maintenance, charmhub_revision=hook.charmhub_revision)
    state = replace(state, service=helpers.service, maintenance=maintenance)
    return _with_containers(hook, state) if sizing.is_cache_shrinking(state) else state


def _with_reports(hook: Hook, state: ClusterState) -> ClusterState:
    """Add the pod agent's other reports."""
    if redis := state.own_redis:
        found = _read(hook.redis_agent.redis_status, RedisStatus())
        state, undone = state.with_pod(memory=found.memory), found.undone_replicaof
        if undone and time.time() < undone.time_s + c.REPLICAOF_SHOWN_S:
            state = state.with_pod(undone_replicaof=undone)
        if redis.is_primary and redis.settings.get("maxmemory") != "0":
            state = state.with_pod(has_reached_maxmemory=found.is_at_maxmemory)
    if state.standby.secret and state.pod.redis.ready:
        report = _read(hook.redis_agent.source_report, None)
        state = replace(state, standby=replace(state.standby, report=report))
    if state.metrics.collectors and state.pod.sentinel.ready:
        led = _read(hook.sentinel_agent.sentinel_status, SentinelStatus()).led_failover
        state = replace(state, metrics=replace(state.metrics, led=led))
    return _with_quorum_report(hook, state)


def _with_quorum_report(hook: Hook, state: ClusterState) -> ClusterState:
    hosts = failover_quorum.hosts_to_probe(state)
    if unprobed := [host for host in hosts if host not in hook.drops_votes]:
        hook.drops_votes = {**hook.drops_votes, **ports.drop_connections(unprobed, c.QUORUM_PORT)}
    unreachable = tuple(host for host in hosts if hook.drops_votes[host])
    state = replace(state, failover_quorum=replace(state.failover_quorum, unreachable=unreachable))
    view, primary = state.failover_quorum, primary_of(state)
    # ``queried_all`` is true on the leader, on a fenced primary and in actions such as ``status``.
    if not (view.activation and state.queried_all and state.pod.redis.current) or primary is None:
        return state
    is_diagnosis = isinstance(state.trigger, Overview) or state.redis[primary].is_guarded
    if failover_quorum.precedes_first_election(state) and not is_diagnosis:
        return state  # There are no votes to report yet.
    try:
        report = hook.redis_agent.show_quorum(primary)
    except WorkloadError as e:
        logger.info("%s", e)
        # A failure of Pebble or of the local agent says nothing about the primary.
        has_asked = isinstance(e, CommandError) and not e.has_crashed
        report = QuorumReport(primary, silent=(primary,)) if has_asked else None
    return replace(state, failover_quorum=replace(view, report=report))


def _read[T](ask: Callable[[], T], default: T) -> T:
    """Return the result of a Pebble call, or the default if it fails."""
    try:
        return ask()
    except WorkloadError as e:
        logger.warning("%s", e)
        return default
