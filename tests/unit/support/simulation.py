# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The simulated application on the fake cluster, with replication, failover and TLS.

Its hooks run the charm's real reconcile loop and whole plan, and can be interrupted at any step.
"""

import copy
import enum
import functools
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any, cast

from msgspec.structs import replace

import constants as c
from context.certificates import CertificateLookup
from core.parsers.options import Config, Options
from core.state import ChangedUnits, ClusterState, PasswordsView
from core.steps import (
    AllowDepartingPromotion,
    AllowEmptyPrimary,
    AllowPromotion,
    Handover,
    RenewSentinel,
    ResetSentinel,
    SentinelFailover,
    SetQuorum,
    SetRedis,
    SetSentinel,
    ShutDown,
    StartService,
    Step,
    WriteFiles,
    WriteSentinelConf,
)
from core.triggers import Departure, Routine, Stop, Trigger
from core.values.nodes import RedisView, SentinelView
from core.values.pod import ContainerView, VolumeView
from core.values.server_setup import NEW, SetupView
from decisions import plan
from decisions.cluster.failover import DEPARTURE_TIMEOUT_S
from decisions.health import needs_all_hosts, roles_disagree, sentinel_matches_topology
from decisions.security import password_rotation, tls_rollout
from errors import AdapterError, RedisClientError
from loop import reconciler
from loop.collect_relations import add_certificates
from tests.fakes import FakeWriter, write_guard_of
from tests.functional.helpers.charm_options import DEFAULTS
from tests.unit.support import logins
from tests.unit.support.application import Application, Unit
from tests.unit.support.fake_tls import TlsCluster
from tests.unit.support.juju_state import JujuState
from tests.unit.support.logins import Node
from workload import pod_files

ROUND_S = 1.0
COLLECT_S = 0.05
"""Simulated duration of collecting the state."""
MAX_ROUNDS = 120


class Interruption(enum.Enum):
    """A way for a hook to end before all its steps have run."""

    FAILED = "the hook fails; Juju discards its writes and retries it"
    OUT_OF_TIME = "the hook runs out of time and succeeds; the next hook continues"
    OTHER_LEADER = "the hook fails and another unit becomes leader"
    POD_KILLED = "the pod is killed; a departing unit does not come back"


class HookInterrupted(Exception):
    """Aborts a simulated hook."""


@dataclass
class UnitWithFiles(Unit):
    """A unit with the files in its pod and on its volume."""

    fingerprints: dict[str, object] = field(default_factory=dict)
    """Fingerprint of the written files, by container."""
    users_acl: Node | None = None
    """The passwords that Redis would load from its files."""
    sentinel_base: Node | None = None
    """The passwords that Sentinel would load from its files."""
    sentinel_conf: str | None = None
    """The primary in the initial ``sentinel.conf``; None if the file does not exist."""


@functools.cache
def _tls_options(tls: bool, client_auth: bool) -> Options:
    return Options({"enable-tls": tls, "tls-auth-clients": client_auth}, {}, DEFAULTS)


class ClusterSimulation(Application):
    """An application that starts undeployed and runs its nodes on the fake cluster."""

    def __init__(self, monkeypatch: Any, size: int):
        super().__init__(hosts=(), secret=None)
        hosts = tuple(f"redis-k8s-{number}" for number in range(size))
        self.cluster = TlsCluster(hosts, down_after_ms=5000)
        self.cluster.install(monkeypatch)
        self.wants_client_auth = False
        self.planned: list[str] = []
        self.leaving: list[str] = []
        self.executed: list[Step] = []
        self.problems: list[str] = []
        self.interrupt_after: int | None = None
        self.interruption = Interruption.FAILED
        self.was_interrupted = False
        self.writer: FakeWriter | None = None
        self.add_units(hosts)

    # Scaling and pods

    def add_units(self, hosts: Iterable[str]) -> None:
        for host in hosts:
            self.planned.append(host)
            self.units[host] = UnitWithFiles()
            self.cluster.add(host)
        self.cluster.hosts = tuple(self.planned)

    def begin_removal(self, *hosts: str) -> None:
        """Mark units as dying in goal-state, without running hooks."""
        self.planned = [h for h in self.planned if h not in hosts]
        self.leaving += hosts
        self.cluster.hosts = tuple(self.planned)

    def delete_unit(self, host: str) -> None:
        """Delete a unit's pod and volume, without running hooks."""
        if host in self.units:
            del self.units[host]
            self.cluster.remove_external_node(host)
        if host in self.leaving:
            self.leaving.remove(host)
        if host in self.planned:
            self.planned.remove(host)
            self.cluster.hosts = tuple(self.planned)
        if host == self.leader and self.planned:
            self.leader = self.planned[0]

    def remove_unit(self, host: str, peers_notified: str) -> None:
        """Run the hooks of a unit's removal, then delete it.

        ``peers_notified`` is when the peers get relation-departed: early, late or never.
        """
        self._retry_hook(host, Departure(host))
        if peers_notified == "early":
            self.notify_departure(host)
        self._retry_hook(host, Departure(host))
        self._retry_hook(host, Stop())
        self.delete_unit(host)
        if peers_notified == "late":
            self.notify_departure(host)

    def notify_departure(self, host: str) -> None:
        # Only the leader handles the event; its databag change then triggers the others.
        if self.leader != host:
            self._retry_hook(self.leader, Departure(host))

    def _retry_hook(self, host: str, trigger: Trigger) -> None:
        """Run a hook, retrying on failure for as long as the unit exists."""
        while host in self.units and not self.reconcile(host, trigger):
            self.cluster.advance(ROUND_S)

    def recreate_pod(self, host: str) -> None:
        """Replace a pod, keeping its volume; a departing unit's pod does not come back."""
        if host in self.leaving:
            self.delete_unit(host)
            return
        self.cluster.kill(host)
        unit = self.units[host]
        unit.fingerprints = {}
        for kind in logins.KINDS:
            self.cluster.files.pop((kind, host), None)
        self.cluster.redises[host].may_start_empty = False

    # Time

    def run_round(self) -> None:
        """Run one hook on each unit, then advance the clock."""
        for host in list(self.units):
            if host in self.units:
                self.reconcile(host)
        self.cluster.advance(ROUND_S)

    def settle(self, before_round: Callable[[], None] = lambda: None) -> None:
        """Run rounds of hooks until the application is stable."""
        for _ in range(MAX_ROUNDS):
            before_round()
            self.run_round()
            if not any(self.pending_work()):
                return
        raise AssertionError(f"never settles: {[*self.pending_work()]}; {self.problems[-3:]}")

    def pending_work(self) -> Iterator[str]:
        """Yield the reasons why the application is not stable yet."""
        cluster = self.cluster
        primaries, recorded = cluster.primaries, self.juju.app_data.get(c.PRIMARY_KEY)
        if primaries != [recorded] or primaries[0] not in self.planned:
            yield f"primaries are {primaries}, recorded is {recorded}"
        write_guard = write_guard_of(len(self.planned))
        for host in self.planned:
            state = self.collect(host, is_leader=True)
            steps = plan.next_steps(state)
            if steps:
                yield f"{host} has steps: {steps}"
            redis, sentinel = state.own_redis, state.own_sentinel
            if redis is None or not (redis.is_primary or redis.link_up):
                yield f"{host} is down or out of sync: {redis}"
            elif redis.settings["replica-priority"] != str(c.ELIGIBLE):
                yield f"{host} is not eligible"
            elif redis.settings["min-replicas-to-write"] != write_guard:
                yield f"{host} has the wrong write guard"
            if not password_rotation.is_settled(state):
                yield f"{host} has not reached {state.credentials}"
            if sentinel is None or not sentinel_matches_topology(state, sentinel, host):
                yield f"{host} has a misconfigured Sentinel: {sentinel}"
            if tls_rollout.is_changing(state) or tls_rollout.changes(state):
                yield f"{host} is in a TLS rollout"

    # Writes

    def start_writer(self) -> FakeWriter:
        """Start a client that writes on every clock tick."""
        self.writer = FakeWriter(self.cluster)
        self.cluster.tick_callbacks.append(self.writer.write)
        self.writer.wait_for_writes()
        return self.writer

    # Hooks

    def reconcile(self, host: str, trigger: Trigger = Routine()) -> bool:  # noqa: B008
        """Run the reconcile loop as one hook, and return whether the hook succeeded."""
        before = self.juju
        self.juju = before.copy()
        try:
            reconciler.run(Driver(self, host, before), trigger)
        except HookInterrupted:
            if self.interruption is not Interruption.OUT_OF_TIME:
                self.juju = before
            if self.interruption is Interruption.OTHER_LEADER:
                others = [h for h in self.planned if h != self.leader]
                self.leader = others[0] if others else self.leader
            if self.interruption is Interruption.POD_KILLED:
                self.recreate_pod(host)
            return self.interruption is Interruption.OUT_OF_TIME
        return True

    def execute_or_interrupt(self, step: Step, state: ClusterState) -> None:
        """Execute a step; raise HookInterrupted if the hook is set to end after it."""
        self.executed.append(step)
        try:
            self.execute(step, state)
            self.check()
        finally:
            if self.interrupt_after == len(self.executed):
                self.was_interrupted = True
                raise HookInterrupted

    def collect(
        self,
        host: str,
        committed: JujuState | None = None,
        is_leader: bool | None = None,
        trigger: Trigger = Routine(),  # noqa: B008
    ) -> ClusterState:
        """Return a unit's state from the fake cluster; ``is_leader`` overrides leadership."""
        juju, unit = self.juju, self.units[host]
        committed = committed or juju
        credentials = committed.secret or juju.secret
        node, sentinel = self.cluster.redises[host], self.cluster.sentinels[host]
        redis_runs = node.running or node.starting
        runs = {c.REDIS: redis_runs, c.SENTINEL: sentinel.running}
        state = ClusterState(
            app=self.cluster.app,
            host=host,
            is_leader=host == self.leader if is_leader is None else is_leader,
            planned=tuple(self.planned),
            leaving=frozenset(self.leaving),
            recorded_primary=juju.app_data.get(c.PRIMARY_KEY),
            record_committed=c.PRIMARY_KEY in committed.app_data,
            recorded_units=tuple(juju.app_data.get(c.UNITS_KEY, "").split()),
            scaled_units=ChangedUnits.decode(juju.app_data.get(c.SCALED_UNITS_KEY, "")),
            restarted_units=ChangedUnits.decode(juju.app_data.get(c.RESTARTED_UNITS_KEY, "")),
            initialised=juju.app_data.get(c.INITIALISED_KEY) == "true",
            setup=SetupView(is_marked_new=juju.app_data.get(c.SETUP_KEY) == NEW),
            # The charm reads the secret only once per hook.
            credentials=credentials,
            config=Config(tls=self.wants_tls),
            data_times={h: float(text) for h, text in juju.unit_values(c.DATA_TIME_KEY).items()},
            trigger=trigger,
            passwords=PasswordsView(
                are_committed=committed.secret is not None,
                written=juju.secret if juju.secret is not credentials else None,
                serials=juju.secret_serials(),
            ),
            volume=VolumeView(
                has_sentinel_conf=unit.sentinel_conf is not None,
                data_time=float(len(node.keys)) if node.keys and not redis_runs else None,
            ),
        )
        if self.wants_tls or juju.tls_records():
            state = self._add_certificates(state)
            restarts = (record := committed.tls_records().get(host)) is not None and record.restart
            state = replace(state, tls=replace(state.tls, is_restart_requested=restarts))
        if not any(runs.values()):
            return self._add_containers(state, runs)
        # With TLS, the fingerprint is known only once the nodes have answered.
        state = self._add_containers(state, runs, compare_files=not state.tls.active)
        state = self._query_nodes(state)
        state = self._query_nodes(state, query_all=True) if roles_disagree(state) else state
        if not state.tls.active:
            return state
        serves = {
            c.REDIS: self.cluster.serves[c.REDIS, host] if state.own_redis else None,
            c.SENTINEL: self.cluster.serves[c.SENTINEL, host] if state.own_sentinel else None,
        }
        state = replace(state, tls=replace(state.tls, **serves))
        return self._add_containers(replace(state, transport=tls_rollout.transport(state)), runs)

    def _add_certificates(self, state: ClusterState) -> ClusterState:
        """Run the charm's own TLS collector on the simulated data."""
        material = self.units[state.host].certificate
        is_saved = self.juju.saved_certificates.get(state.host) == material
        peers = SimpleNamespace(
            tls_records=self.juju.tls_records, app_data=lambda key: self.juju.app_data.get(key, "")
        )
        hook = SimpleNamespace(
            options=_tls_options(self.wants_tls, self.wants_client_auth),
            peers=peers,
            certificate=SimpleNamespace(find=lambda _: CertificateLookup(material, kept=is_saved)),
        )
        return add_certificates(cast("Any", hook), state)

    def _add_containers(
        self, state: ClusterState, runs: dict[str, bool], compare_files: bool = True
    ) -> ClusterState:
        current = pod_files.fingerprint(state) if compare_files and state.credentials else None
        fingerprints = self.units[state.host].fingerprints

        def view(name: str) -> ContainerView:
            return ContainerView(
                ready=True,
                current=name in fingerprints and fingerprints[name] == current,
                running=frozenset({name}) if runs[name] else frozenset(),
                services=frozenset({name}) if name in fingerprints else frozenset(),
            )

        return state.with_pod(redis=view(c.REDIS), sentinel=view(c.SENTINEL))

    def _query_nodes(self, state: ClusterState, query_all: bool = False) -> ClusterState:
        queried_all = query_all or needs_all_hosts(state)
        hosts = {state.host, state.recorded_primary} - {None}
        if queried_all:
            hosts = {*state.planned, *state.leaving}
        self.cluster.client_host, self.cluster.transport = state.host, state.transport
        names = [c.MAX_LAG_SETTING, "min-replicas-to-write", "replica-priority"]
        redises: dict[str, RedisView] = {}
        sentinels: dict[str, SentinelView] = {}
        for host in map(str, hosts):
            try:
                redises[host] = self.cluster.redis(host).view(names)
            except RedisClientError:
                pass
            try:
                sentinels[host] = self.cluster.sentinel(host).view()
            except RedisClientError:
                pass
        state = replace(state, redis=redises, sentinels=sentinels, queried_all=queried_all)
        if not password_rotation.is_behind(state):
            return state
        own = self.units[state.host].nodes
        return state.with_passwords(
            redis_logins=own[c.REDIS].logins() if state.own_redis else None,
            sentinel_logins=own[c.SENTINEL].logins() if state.own_sentinel else None,
        )

    def execute(self, step: Step, state: ClusterState) -> None:
        """Execute a step on the fake cluster, through the real adapters where possible."""
        cluster, host, unit = self.cluster, state.host, self.units[state.host]
        cluster.client_host, cluster.transport = host, state.transport
        match step:
            case tls_rollout.SwitchRedis(serve):
                cluster.switch(host, serve)
            case tls_rollout.RestartSentinel(serve):
                cluster.restart_sentinel(host, serve)
            case tls_rollout.KillClients():
                cluster.close_connections(host)
            case WriteFiles(container):
                unit.fingerprints[container] = pod_files.fingerprint(state)
                cluster.write_files(container, state)
                if container == "redis":
                    assert state.credentials
                    unit.users_acl = logins.started(state.credentials, c.REDIS)
                    cluster.redises[host].peers = tuple(self.planned)
                else:
                    assert state.credentials
                    unit.sentinel_base = logins.started(state.credentials, c.SENTINEL)
            case WriteSentinelConf(primary):
                unit.sentinel_conf = primary
            case RenewSentinel(primary):
                cluster.kill(host, "sentinel")
                unit.sentinel_conf = primary
                assert unit.sentinel_base
                unit.nodes[c.SENTINEL] = copy.deepcopy(unit.sentinel_base)
                cluster.sentinels[host].primary = None
                cluster.start_sentinel(host, primary, state.quorum)
            case AllowEmptyPrimary():
                cluster.redises[host].may_start_empty = True
            case StartService("sentinel", "sentinel"):
                assert unit.sentinel_conf and unit.sentinel_base
                unit.nodes[c.SENTINEL] = copy.deepcopy(unit.sentinel_base)
                cluster.start_sentinel(host, unit.sentinel_conf, state.quorum)
            case StartService("sentinel", "helpers"):
                assert "sentinel" in unit.fingerprints
            case StartService("redis", "redis"):
                assert "redis" in unit.fingerprints and unit.users_acl
                unit.nodes[c.REDIS] = copy.deepcopy(unit.users_acl)
                cluster.start_redis(host)
            case SetRedis(target, name, value):
                cluster.redis(target).set({name: value})
            case SetSentinel(target, name, value):
                cluster.sentinel(target).set_option(name, value)
            case SetQuorum(target, quorum):
                cluster.sentinel(target).set_option("quorum", str(quorum))
            case Handover(source, targets):
                cluster.hand_over(source, *targets)
            case AllowPromotion(hosts) | AllowDepartingPromotion(hosts):
                cluster.redises[cluster.best(hosts)].settings["replica-priority"] = str(c.ELIGIBLE)
            case SentinelFailover(hosts):
                cluster.sentinel(cluster.best(hosts)).failover()
            case ResetSentinel(target, replicas, others):
                cluster.sentinel(target).reset(replicas, others, c.RESET_BUDGET_S)
            case ShutDown(keeps_state):
                cluster.kill(host)
                if not keeps_state:
                    unit.sentinel_conf = None
                    cluster.sentinels[host].primary = None
            case _:
                super().execute(step, state)

    def running_nodes(self) -> dict[str, dict[str, Node]]:
        running: dict[str, dict[str, Node]] = {}
        for host, unit in self.units.items():
            node, sentinel = self.cluster.redises[host], self.cluster.sentinels[host]
            runs = {c.REDIS: node.running or node.starting, c.SENTINEL: sentinel.running}
            running[host] = {kind: unit.nodes[kind] for kind in logins.KINDS if runs[kind]}
        return running


class Driver:
    """The reconcile loop's driver for one simulated hook."""

    def __init__(self, app: ClusterSimulation, host: str, committed: JujuState):
        self._app = app
        self._host = host
        self._committed = committed
        self._began_s = app.cluster.now

    def now_s(self) -> float:
        return self._app.cluster.now

    def collect(self, trigger: Trigger) -> ClusterState:
        self._app.cluster.advance(COLLECT_S)
        return self._app.collect(self._host, self._committed, trigger=trigger)

    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool:
        def failed(step: Step, error: AdapterError) -> None:
            self._app.problems.append(f"{step}: {error}")

        reconciler.execute_all(
            steps, lambda step: self._app.execute_or_interrupt(step, state), failed
        )
        return not any(isinstance(step, ShutDown) for step in steps)

    def overrun(self, reasons: tuple[str, ...]) -> None:
        waited_s = self._app.cluster.now - self._began_s
        assert waited_s < DEPARTURE_TIMEOUT_S, f"{self._host} waits: {self._app.problems}"

    def pause(self, seconds: float) -> None:
        self._app.cluster.advance(seconds)
