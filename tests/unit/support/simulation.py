# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The plan at work: units, what Juju and Pebble keep for them, and the in-memory cluster.

A hook runs the loop of the charm itself (``turns.run``). It can be cut after any step, in four
ways.
"""

from __future__ import annotations

import copy
import enum
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from types import SimpleNamespace
from typing import Any, cast

import constants as c
from core.access import Material, TlsRecord
from core.acl import Credentials
from core.nodes import RedisView, SentinelView
from core.options import Config, Options
from core.pod import ContainerView, VolumeView
from core.server_setup import NEW, SetupView
from core.state import ClusterState, PasswordsView
from core.steps import (
    AllowEmptyPrimary,
    AllowPromotion,
    ForceFailover,
    Handover,
    RenewSentinel,
    ResetSentinel,
    SetAppData,
    SetQuorum,
    SetRedis,
    SetSentinel,
    SetUnitData,
    ShutDown,
    StartService,
    Step,
    WriteFiles,
    WriteSentinelConf,
)
from core.triggers import Departure, Routine, Stop, Trigger
from decisions import password_rotation, plan, tls_rollout
from decisions.failover import LEAVE_PATIENCE_S
from decisions.health import needs_all_hosts, roles_disagree, sentinel_is_right
from decisions.password_rotation import CreateCredentials
from errors import AdapterError, RedisClientError
from loop import reconciler
from loop.collect_relations import add_certificates
from model.certificates import Found
from tests.fakes import FakeWriter, write_guard_of
from tests.functional.helpers.charm_options import DEFAULTS
from tests.unit.support import logins
from tests.unit.support.fake_tls import SpeakingCluster
from tests.unit.support.logins import Node
from tests.unit.support.states import CREDENTIALS
from workload import pod_files

ROUND_S = 1.0
LOOK_S = 0.05
"""What a look takes."""
PATIENCE_ROUNDS = 120


class Cut(enum.Enum):
    """How a hook ends before its steps are all taken."""

    FAILED = "the hook fails; Juju keeps nothing that it wrote and runs it again"
    OUT_OF_TIME = "the hook ends in good order; the next event goes on"
    OTHER_LEADER = "the hook fails and another unit leads from then on"
    POD_KILLED = "the pod of the unit dies; a unit that leaves does not come back"


class HookEndsError(Exception):
    """Ends a turn in the middle."""


@dataclass
class Kept:
    """What Juju keeps: in a hook it changes a copy, which counts when the hook succeeds."""

    record: str | None = None
    initialised: bool = False
    is_marked_new: bool = False
    secret: Credentials | None = None
    serials: dict[str, int] = field(default_factory=dict)
    """By host: the state of the secret that its nodes have reached."""
    units: tuple[str, ...] = ()
    data_times: dict[str, float] = field(default_factory=dict)
    tls: dict[str, TlsRecord] = field(default_factory=dict)
    """By host: how far it says that it is."""
    turn: str = ""
    """The host whose Sentinel may restart."""
    client_policy: str = ""
    certificates: dict[str, Material] = field(default_factory=dict)
    """By host: the certificate in its own secret."""

    def copy(self) -> Kept:
        return replace(
            self,
            data_times=dict(self.data_times),
            serials=dict(self.serials),
            tls=dict(self.tls),
            certificates=dict(self.certificates),
        )


@dataclass
class Unit:
    """One unit's pod."""

    host: str
    files_for: dict[str, object] = field(default_factory=dict)
    """By container: what its files were made of (``render.fingerprint``)."""
    users_acl: Node | None = None
    """What a Redis that starts with the present files accepts and uses."""
    sentinel_base: Node | None = None
    """The same of a Sentinel."""
    logins: dict[str, Node] = field(default_factory=dict)
    """By kind, what its nodes accept and use."""
    sentinel_conf: str | None = None
    """The primary that the first ``sentinel.conf`` on the volume names."""
    watches: bool = False
    """Its Sentinel is to run."""
    certificate: Material | None = None
    """What the operator has attached for it."""


class Application:
    """All units of one application."""

    def __init__(self, monkeypatch: Any, size: int):
        hosts = tuple(f"redis-k8s-{number}" for number in range(size))
        self.cluster = SpeakingCluster(hosts, down_after_ms=5000)
        self.cluster.install(monkeypatch)
        self.cluster.tends = True
        self.wants_tls = False
        self.wants_client_auth = False
        self.kept = Kept()
        self.planned: list[str] = []
        self.leaving: list[str] = []
        self.units: dict[str, Unit] = {}
        self.leader = hosts[0]
        self.taken: list[Step] = []
        self.problems: list[str] = []
        self.cut_after: int | None = None
        self.cut = Cut.FAILED
        self.was_cut = False
        self.writer: FakeWriter | None = None
        self.grow(hosts)

    # Juju's part

    def grow(self, hosts: Iterable[str]) -> None:
        for host in hosts:
            self.planned.append(host)
            self.units[host] = Unit(host)
            self.cluster.add(host)
        self.cluster.hosts = tuple(self.planned)

    def begin_removal(self, *hosts: str) -> None:
        """Have Juju say that units are to go; nothing happens to them yet."""
        self.planned = [h for h in self.planned if h not in hosts]
        self.leaving += hosts
        self.cluster.hosts = tuple(self.planned)

    def gone(self, host: str) -> None:
        """Take a unit's pod and volume away."""
        if host in self.units:
            del self.units[host]
            self.cluster.remove_stranger(host)
        if host in self.leaving:
            self.leaving.remove(host)
        if host in self.planned:
            self.planned.remove(host)
            self.cluster.hosts = tuple(self.planned)
        if host == self.leader and self.planned:
            self.leader = self.planned[0]

    def leave(self, host: str, tells: str) -> None:
        """Run Juju's hooks of a removal: the unit's own, its peers', its end.

        Args:
            host: who leaves.
            tells: when Juju tells the peers: ``early``, ``late`` or ``never``.
        """
        self._hook(host, Departure(host))
        if tells == "early":
            self.tell_departure(host)
        self._hook(host, Departure(host))
        self._hook(host, Stop())
        self.gone(host)
        if tells == "late":
            self.tell_departure(host)

    def tell_departure(self, host: str) -> None:
        # The others sleep through it (``events``); the leader wakes them by its record.
        if self.leader != host:
            self._hook(self.leader, Departure(host))

    def _hook(self, host: str, trigger: Trigger) -> None:
        """Run a hook; one that fails is run again, unless the unit is not there any more."""
        while host in self.units and not self.turn(host, trigger):
            self.cluster.advance(ROUND_S)

    def kill_pod(self, host: str) -> None:
        """End a pod; a new one comes with an empty file system and the old volume."""
        if host in self.leaving:
            self.gone(host)
            return
        self.cluster.kill(host)
        unit = self.units[host]
        unit.files_for, unit.watches = {}, False
        for kind in logins.KINDS:
            self.cluster.files.pop((kind, host), None)
        self.cluster.redises[host].may_start_empty = False

    # Time

    def round(self) -> None:
        """Give each unit a hook, as update-status or a notice does, and let a moment pass."""
        for host in list(self.units):
            if host in self.units:
                self.turn(host)
        self.cluster.advance(ROUND_S)

    def settle(self, before_round: Callable[[], None] = lambda: None) -> None:
        """Go on until nobody has anything left to do."""
        for _ in range(PATIENCE_ROUNDS):
            before_round()
            self.round()
            if not self.unfinished():
                return
        raise AssertionError(f"never settles: {self.unfinished()}; {self.problems[-3:]}")

    def unfinished(self) -> list[str]:
        """Return what is not yet as it should be in an application at rest."""
        cluster, wrong = self.cluster, []
        primaries = cluster.primaries
        if primaries != [self.kept.record] or primaries[0] not in self.planned:
            wrong.append(f"primaries are {primaries}, recorded is {self.kept.record}")
        fence = write_guard_of(len(self.planned))
        for host in self.planned:
            state = self.look(host, is_leader=True)
            steps = plan.next_steps(state)
            if steps:
                wrong.append(f"{host} has steps: {steps}")
            redis, watcher = state.own_redis, state.own_sentinel
            if redis is None or not (redis.is_primary or redis.link_up):
                wrong.append(f"{host} does not serve: {redis}")
            elif redis.settings["replica-priority"] != str(c.ELIGIBLE):
                wrong.append(f"{host} is not eligible")
            elif redis.settings["min-replicas-to-write"] != fence:
                wrong.append(f"{host} has a wrong fence")
            if not password_rotation.is_settled(state):
                wrong.append(f"{host} has not reached {state.credentials}")
            if watcher is None or not sentinel_is_right(state, watcher, host):
                wrong.append(f"{host} has a Sentinel that is not right: {watcher}")
            if tls_rollout.is_changing(state) or tls_rollout.changes(state):
                wrong.append(f"{host} sees TLS change")
        return wrong

    # Writes

    def write(self) -> FakeWriter:
        """Begin to write without pause."""
        self.writer = FakeWriter(self.cluster)
        self.cluster.hooks.append(self.writer.write)
        self.writer.go_on()
        return self.writer

    # A turn

    def turn(self, host: str, trigger: Trigger = Routine()) -> bool:  # noqa: B008
        """Run one hook; say whether it succeeded.

        Raises:
            AssertionError: the plan wants a step that no code takes.
        """
        before = self.kept
        self.kept = before.copy()
        try:
            reconciler.run(Hook(self, host, before), trigger)
        except HookEndsError:
            if self.cut is not Cut.OUT_OF_TIME:
                self.kept = before
            if self.cut is Cut.OTHER_LEADER:
                others = [h for h in self.planned if h != self.leader]
                self.leader = others[0] if others else self.leader
            if self.cut is Cut.POD_KILLED:
                self.kill_pod(host)
            return self.cut is Cut.OUT_OF_TIME
        return True

    def take_or_be_cut(self, host: str, step: Step, state: ClusterState) -> None:
        """Take one step; where the hook is to be cut, it ends after it.

        Raises:
            HookEndsError: here it is cut.
        """
        self.taken.append(step)
        try:
            self.take(host, step, state)
            self.check_logins()
        finally:
            if self.cut_after == len(self.taken):
                self.was_cut = True
                raise HookEndsError

    def look(
        self,
        host: str,
        begun_with: Kept | None = None,
        is_leader: bool | None = None,
        trigger: Trigger = Routine(),  # noqa: B008
    ) -> ClusterState:
        """Return what a unit sees.

        Args:
            host: of the unit.
            begun_with: what Juju had when its hook began; None: what it has now.
            is_leader: whether it leads; None: as it is.
            trigger: of the hook.
        """
        kept, unit = self.kept, self.units[host]
        begun_with = begun_with or kept
        credentials = begun_with.secret or kept.secret
        node, watcher = self.cluster.redises[host], self.cluster.sentinels[host]
        redis_runs = node.running or node.starting
        runs = {c.REDIS: redis_runs, c.SENTINEL: watcher.running}
        state = ClusterState(
            app=self.cluster.app,
            host=host,
            is_leader=host == self.leader if is_leader is None else is_leader,
            planned=tuple(self.planned),
            leaving=frozenset(self.leaving),
            recorded_primary=kept.record,
            record_committed=begun_with.record is not None,
            recorded_units=kept.units,
            initialised=kept.initialised,
            setup=SetupView(is_marked_new=kept.is_marked_new),
            # Read once in a hook.
            credentials=credentials,
            config=Config(tls=self.wants_tls),
            data_times=kept.data_times,
            trigger=trigger,
            passwords=PasswordsView(
                are_committed=begun_with.secret is not None,
                written=kept.secret if kept.secret is not credentials else None,
                serials=kept.serials,
            ),
            volume=VolumeView(
                has_sentinel_conf=unit.sentinel_conf is not None,
                data_time=float(len(node.keys)) if node.keys and not redis_runs else None,
            ),
        )
        if self.wants_tls or kept.tls:
            state = self._add_certificates(state)
            restarts = (record := begun_with.tls.get(host)) is not None and record.restart
            state = replace(state, tls=replace(state.tls, waits=restarts))
        state = self._look_at_containers(state, runs)
        if not any(runs.values()):
            return state
        state = self._ask(state)
        state = self._ask(state, ask_all=True) if roles_disagree(state) else state
        if not state.tls.active:
            return state
        serves = {
            c.REDIS: self.cluster.serves[c.REDIS, host] if state.own_redis else None,
            c.SENTINEL: self.cluster.serves[c.SENTINEL, host] if state.own_sentinel else None,
        }
        state = replace(state, tls=replace(state.tls, **serves))
        return self._look_at_containers(
            replace(state, transport=tls_rollout.transport(state)), runs
        )

    def _add_certificates(self, state: ClusterState) -> ClusterState:
        """Look as the charm does, at what Juju keeps here."""
        material = self.units[state.host].certificate
        kept = self.kept.certificates.get(state.host) == material
        peers = SimpleNamespace(
            tls_records=lambda: self.kept.tls,
            app_data={
                c.SENTINEL_RESTART_KEY: self.kept.turn,
                c.CLIENT_AUTH_KEY: self.kept.client_policy,
            }.get,
        )
        config = {"enable-tls": self.wants_tls, "tls-auth-clients": self.wants_client_auth}
        hook = SimpleNamespace(
            options=Options(config, {}, DEFAULTS),
            peers=peers,
            certificate=SimpleNamespace(find=lambda _: Found(material, kept=kept)),
        )
        return add_certificates(cast("Any", hook), state)

    def _look_at_containers(self, state: ClusterState, runs: dict[str, bool]) -> ClusterState:
        made_of = pod_files.fingerprint(state) if state.credentials else None
        files_for = self.units[state.host].files_for

        def view(name: str) -> ContainerView:
            return ContainerView(
                ready=True,
                current=name in files_for and files_for[name] == made_of,
                running=frozenset({name}) if runs[name] else frozenset(),
                services=frozenset({name}) if name in files_for else frozenset(),
            )

        return state.with_pod(redis=view(c.REDIS), sentinel=view(c.SENTINEL))

    def _ask(self, state: ClusterState, ask_all: bool = False) -> ClusterState:
        asked_all = ask_all or needs_all_hosts(state)
        hosts = {state.host, state.recorded_primary} - {None}
        if asked_all:
            hosts = {*state.planned, *state.leaving}
        self.cluster.asker, self.cluster.transport = state.host, state.transport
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
        state = replace(state, redis=redises, sentinels=sentinels, asked_all=asked_all)
        if not password_rotation.is_behind(state):
            return state
        own = self.units[state.host].logins
        return state.with_passwords(
            redis_logins=own[c.REDIS].logins() if state.own_redis else None,
            sentinel_logins=own[c.SENTINEL].logins() if state.own_sentinel else None,
        )

    def take(self, host: str, step: Step, state: ClusterState) -> None:
        """Take one step, through the adapters where they are the ones to take it."""
        cluster, unit, kept = self.cluster, self.units[host], self.kept
        cluster.asker, cluster.transport = host, state.transport
        match step:
            case CreateCredentials():
                kept.secret = CREDENTIALS
            case password_rotation.ChangeSecret(credentials):
                kept.secret = credentials
            case SetAppData(key, text):
                self._record(key, text)
            case SetUnitData(key, text):
                self._publish(host, key, text)
            case (
                password_rotation.SetUser()
                | password_rotation.RemoveUser()
                | password_rotation.UsePassword()
            ):
                assert state.credentials
                logins.take(step, unit.logins, state.credentials)
            case tls_rollout.KeepMaterial(material):
                kept.certificates[host] = material
            case tls_rollout.ForgetMaterial():
                kept.certificates.pop(host, None)
            case tls_rollout.SwitchRedis(serve):
                cluster.switch(host, serve)
            case tls_rollout.RestartSentinel(serve):
                cluster.restart_sentinel(host, serve)
            case tls_rollout.KillClients():
                cluster.cut_connections(host)
            case WriteFiles(container):
                unit.files_for[container] = pod_files.fingerprint(state)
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
                unit.logins[c.SENTINEL] = copy.deepcopy(unit.sentinel_base)
                cluster.sentinels[host].primary = None
                cluster.start_sentinel(host, primary, state.quorum)
            case AllowEmptyPrimary():
                cluster.redises[host].may_start_empty = True
            case StartService("sentinel", "sentinel"):
                assert unit.sentinel_conf and unit.sentinel_base
                unit.logins[c.SENTINEL] = copy.deepcopy(unit.sentinel_base)
                cluster.start_sentinel(host, unit.sentinel_conf, state.quorum)
            case StartService("sentinel", "names"):
                assert "sentinel" in unit.files_for
            case StartService("redis", "redis"):
                assert "redis" in unit.files_for and unit.users_acl
                unit.logins[c.REDIS] = copy.deepcopy(unit.users_acl)
                cluster.start_redis(host)
            case SetRedis(target, name, value):
                cluster.redis(target).set({name: value})
            case SetSentinel(target, name, value):
                cluster.sentinel(target).set_option(name, value)
            case SetQuorum(target, quorum):
                cluster.sentinel(target).set_option("quorum", str(quorum))
            case Handover(source, target):
                cluster.hand_over(source, target)
            case AllowPromotion(target):
                cluster.redises[target].settings["replica-priority"] = str(c.ELIGIBLE)
            case ForceFailover(target):
                cluster.sentinel(target).force_failover()
            case ResetSentinel(target, replicas, others):
                cluster.sentinel(target).reset(replicas, others, c.RESET_BUDGET_S)
            case ShutDown(keeps_state):
                cluster.kill(host)
                if not keeps_state:
                    unit.sentinel_conf = None
                    cluster.sentinels[host].primary = None
            case _:
                raise AssertionError(f"no code takes this step: {step}")

    def _record(self, key: str, text: str) -> None:
        """Write a key for the application."""
        match key:
            case c.PRIMARY_KEY:
                self.kept.record = text
            case c.UNITS_KEY:
                self.kept.units = tuple(text.split())
            case c.INITIALISED_KEY:
                self.kept.initialised = text == "true"
            case c.SETUP_KEY:
                self.kept.is_marked_new = text == NEW
            case c.CLIENT_AUTH_KEY:
                self.kept.client_policy = text
            case c.SENTINEL_RESTART_KEY:
                self.kept.turn = text
            case _:
                raise AssertionError(f"nobody reads this key: {key}")

    def _publish(self, host: str, key: str, text: str) -> None:
        """Write a key for a unit."""
        match key:
            case c.SERIAL_KEY:
                self.kept.serials[host] = int(text)
            case c.TLS_KEY:
                self.kept.tls[host] = TlsRecord.decode(text)
            case c.DATA_TIME_KEY if text:
                self.kept.data_times[host] = float(text)
            case c.DATA_TIME_KEY:
                self.kept.data_times.pop(host, None)
            case _:
                raise AssertionError(f"nobody reads this key: {key}")

    def check_logins(self) -> None:
        """Raise AssertionError unless every node that runs accepts each login of now."""
        running: dict[str, dict[str, Node]] = {}
        for host, unit in self.units.items():
            node, watcher = self.cluster.redises[host], self.cluster.sentinels[host]
            runs = {c.REDIS: node.running or node.starting, c.SENTINEL: watcher.running}
            running[host] = {kind: unit.logins[kind] for kind in logins.KINDS if runs[kind]}
        if self.kept.secret:
            logins.check(running, self.kept.secret)


class Hook:
    """One hook of one unit: what the loop looks and acts with."""

    def __init__(self, app: Application, host: str, begun_with: Kept):
        self._app = app
        self._host = host
        self._begun_with = begun_with
        self._began_s = app.cluster.now

    def now_s(self) -> float:
        return self._app.cluster.now

    def collect(self, trigger: Trigger) -> ClusterState:
        self._app.cluster.advance(LOOK_S)
        return self._app.look(self._host, self._begun_with, trigger=trigger)

    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool:
        def failed(step: Step, error: AdapterError) -> None:
            self._app.problems.append(f"{step}: {error}")

        reconciler.execute_all(
            steps, lambda step: self._app.take_or_be_cut(self._host, step, state), failed
        )
        return not any(isinstance(step, ShutDown) for step in steps)

    def overrun(self, reasons: tuple[str, ...]) -> None:
        vain_s = self._app.cluster.now - self._began_s
        assert vain_s < LEAVE_PATIENCE_S, f"{self._host} waits: {self._app.problems}"

    def pause(self, seconds: float) -> None:
        self._app.cluster.advance(seconds)
