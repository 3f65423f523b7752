# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A simulated application that runs planners and checks logins and trust after every step.

Its nodes are always healthy unless their pod is down, which makes hooks cheap enough to try
hundreds of random orders. ``simulation.py`` extends it with replication and failover.
"""

import random
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from msgspec.structs import replace

import constants as c
from core.acl_policy.acl import NO_PASSWORD, Credentials, is_relation_user
from core.parsers.options import Config
from core.state import ClusterState, PasswordsView
from core.steps import Requeue, Step
from core.values.access import PLAIN, Material, Mode, ServedCertificate, TlsView, digest
from core.values.pod import ContainerView, PodView, ServiceView
from decisions.clients import client_access, redis_clients
from decisions.security import password_rotation, tls_rollout
from decisions.settings import restarts
from tests.unit.support import logins
from tests.unit.support.juju_state import JujuState
from tests.unit.support.states import CREDENTIALS, H0, H1, H2, at_rest

HOSTS = (H0, H1, H2)
PASSWORD_PLANNERS = (password_rotation.unit_steps, password_rotation.leader_steps)
CLIENT_PLANNERS = (
    password_rotation.unit_steps,
    redis_clients.unit_steps,
    password_rotation.leader_steps,
    client_access.leader_steps,
)
TLS_PLANNERS = (tls_rollout.unit_steps, restarts.leader_steps)
MAX_PASSES = 20
MAX_HOOKS = 400
_STABLE = replace(at_rest(), service=ServiceView(leads_to=H0))
_NEW_POD = PodView(redis=ContainerView(ready=True), sentinel=ContainerView(ready=True))


@dataclass
class Unit:
    nodes: dict[str, logins.Node] = field(default_factory=dict)
    """The passwords of Redis and Sentinel, by container."""
    certificate: Material | None = None
    """The certificate that the operator has attached."""
    served: dict[str, ServedCertificate] = field(default_factory=dict)
    """The certificate in use, by container; empty while the nodes are not running."""
    is_down: bool = False
    """Whether the pod is gone, so that no hooks run."""


class Application:
    """An application whose hooks run only the given planners.

    Changes to nodes take effect immediately; changes to Juju only if the hook succeeds.
    """

    def __init__(
        self,
        planners: Iterable[Callable[[ClusterState], Iterable[Step]]] = (),
        hosts: Iterable[str] = HOSTS,
        secret: Credentials | None = CREDENTIALS,
    ):
        self.planners = planners
        self.juju = JujuState(secret)
        self.leader = H0
        self.wants_tls = False
        self.wanted_passwords: dict[str, str] = {}
        self.passwordless_apps: frozenset[str] = frozenset()
        self.confirmed_users: frozenset[str] = frozenset()
        """Relation users whose clients confirm every new password immediately."""
        self.pending_hooks: set[str] = set()
        """Hosts that have requeued, or have not yet seen a change of the peer databags."""
        self.units = {host: Unit() for host in hosts}
        self._password_count = 0
        self._issuers: dict[str, str] = {}
        self._bundles: dict[str, tuple[str, ...]] = {}
        for host in self.units:
            self.start_pod(host)

    # Pods

    def stop_pod(self, host: str) -> None:
        self.units[host].is_down, self.units[host].served = True, {}

    def start_pod(self, host: str) -> None:
        """Start a unit's nodes in plain text, with the users in the current secret."""
        nodes = {kind: logins.started(self.juju.secret, kind) for kind in logins.KINDS}
        self.units[host] = Unit(nodes, served=dict.fromkeys(logins.KINDS, PLAIN))

    def recreate_pod(self, host: str) -> None:
        """Stop a unit's nodes until a hook starts them again."""
        self.units[host].served = {}

    def running_nodes(self) -> dict[str, dict[str, logins.Node]]:
        return {host: unit.nodes for host, unit in self.units.items() if unit.served}

    # Hooks

    def run_hook(self, host: str, fail_after: int | None = None) -> int:
        """Run one hook, failing it after ``fail_after`` steps; return the number of changes."""
        if self.units[host].is_down:
            return 0
        committed, self.juju = self.juju, self.juju.copy()
        required = None
        self.pending_hooks.discard(host)
        if host == self.leader:
            self.juju.deliver_secret_remove()
        count = 0
        for _ in range(MAX_PASSES):
            state = self.collect(host, committed)
            if self._prepare_pod(state):
                count += 1
                continue
            steps, requeues = self._plan(state)
            if not steps:
                break
            for step in steps:
                if count == fail_after:
                    self.juju = committed
                    return count
                count += 1
                self.execute(step, state)
                required = required or logins.required_by(committed)
                self.check(required)
        else:
            raise AssertionError(f"the hook does not converge: {steps}")
        if count:
            self.check()
        # Juju sends no event to the unit that changed a databag.
        if (self.juju.app_data, self.juju.unit_data) != (committed.app_data, committed.unit_data):
            self.pending_hooks |= self.units.keys() - {host}
        if requeues:
            self.pending_hooks.add(host)
        return count

    def run_random_hooks(self, rng: random.Random, failure_rate: float = 0.0) -> None:
        """Run hooks in random order, with failures and leader changes, until no steps remain."""
        up = [host for host, unit in self.units.items() if not unit.is_down]
        clients = [*self.juju.redis_relations, *self.juju.valkey_relations]
        remaining, changes = None, 0
        for _ in range(MAX_HOOKS):
            # Planning for all units is as slow as running a hook, so check for remaining steps
            # only after a hook that changed nothing.
            plans = (self._plan(self.collect(host))[0] for host in up)
            if not changes and not (remaining := next(filter(None, plans), None)):
                return
            fail_after = rng.randrange(12) if rng.random() < failure_rate else None
            changes = self.run_hook(rng.choice(up), fail_after)
            if rng.random() < failure_rate:
                self.leader = rng.choice(up)
            if clients and rng.random() < 0.3:
                self.juju.run_client_hook(rng.choice(clients))
                self.check()
        raise AssertionError(f"the application does not converge: {remaining}")

    def start_rotation(self, passwords: dict[str, str]) -> None:
        self.juju.secret = password_rotation.begin(self.juju.secret, passwords).credentials

    def collect(self, host: str, committed: JujuState | None = None) -> ClusterState:
        """Return a unit's state; ``committed`` is Juju's data at the start of its hook."""
        juju, unit, committed = self.juju, self.units[host], committed or self.juju
        clients = juju.clients_view(host, host == self.leader, committed.secret)
        running, records = self.running_nodes(), juju.tls_records()
        own_record = committed.tls_records().get(host)
        state = replace(
            _STABLE,
            host=host,
            is_leader=host == self.leader,
            credentials=committed.secret,
            config=Config(tls=self.wants_tls),
            redis={each: _STABLE.redis[each] for each in running},
            sentinels={each: _STABLE.sentinels[each] for each in running},
            pod=_STABLE.pod if host in running else _NEW_POD,
            clients=replace(
                clients, open_to=self.passwordless_apps, taken=clients.taken | self.confirmed_users
            ),
            passwords=PasswordsView(
                serials=juju.secret_serials(),
                written=juju.secret if juju.secret != committed.secret else None,
                wanted=self.wanted_passwords,
                redis_logins=unit.nodes[c.REDIS].logins(),
                sentinel_logins=unit.nodes[c.SENTINEL].logins(),
            ),
            tls=TlsView(
                wanted=self.wants_tls,
                active=self.wants_tls or bool(records),
                records=records,
                sentinel_lock=juju.app_data.get(c.SENTINEL_RESTART_KEY),
                is_restart_requested=own_record is not None and own_record.restart,
                **unit.served,
            ),
        )
        if tls_rollout.needs_certificate(state):
            return replace(state, tls=replace(state.tls, material=unit.certificate))
        return state

    def _plan(self, state: ClusterState) -> tuple[list[Step], bool]:
        """Return the steps to execute, and whether the hook requeues."""
        planned = [step for planner in self.planners for step in planner(state)]
        steps = [step for step in planned if not isinstance(step, Requeue)]
        return steps, len(steps) < len(planned)

    def _prepare_pod(self, state: ClusterState) -> bool:
        """Write the unit's TLS files and start stopped nodes; return whether any started."""
        if material := state.tls.material:
            self._issuers[material.name] = material.ca
        self._bundles[digest(tls_rollout.bundle(state))] = tls_rollout.authorities(state)
        unit = self.units[state.host]
        if unit.served or tls_rollout.lacks_certificate(state):
            return False
        unit.served[c.REDIS] = tls_rollout.redis_tls(state)
        unit.served[c.SENTINEL] = tls_rollout.sentinel_tls(state)
        self.check()
        return True

    def execute(self, step: Step, state: ClusterState) -> None:
        unit = self.units[state.host]
        match step:
            case (
                password_rotation.SetUsers()
                | password_rotation.RemoveUsers()
                | password_rotation.UsePassword()
            ):
                logins.execute(step, unit.nodes, state.credentials)
            case password_rotation.CreateUsersOnPeers(users, redis_hosts, sentinel_hosts):
                credentials, running = password_rotation.for_clients(state), self.running_nodes()
                for kind, hosts in ((c.REDIS, redis_hosts), (c.SENTINEL, sentinel_hosts)):
                    wanted = password_rotation.expected(credentials, kind).accepted
                    names = [name for name in users if kind == c.REDIS or is_relation_user(name)]
                    for host in hosts:
                        running[host][kind].accepted |= {n: set(wanted[n]) for n in names}
            case tls_rollout.SwitchRedis(certificate):
                unit.served[c.REDIS] = certificate
            case tls_rollout.RestartSentinel(certificate):
                if certificate.mode is unit.served[c.SENTINEL].mode:
                    assert self.juju.app_data[c.SENTINEL_RESTART_KEY] == state.host
                unit.served[c.SENTINEL] = certificate
            case tls_rollout.KillClients():
                modes = {u.served[c.SENTINEL].mode for u in self.units.values() if u.served}
                assert modes == {Mode.TLS if self.wants_tls else Mode.PLAIN}
            case _:
                if isinstance(step, tls_rollout.ForgetMaterial):
                    assert not self.wants_tls and set(unit.served.values()) <= {PLAIN}
                self.juju.execute(step, state, self._new_password)

    def _new_password(self) -> str:
        self._password_count += 1
        return f"password-{self._password_count}"

    # Invariants and inspection

    def check(self, required: logins.Required | None = None) -> None:
        """Assert that published passwords work and that TLS peers trust each other.

        Also assert that every user needs a password, unless passwordless clients are allowed.
        """
        logins.check(self.running_nodes(), required or logins.required_by(self.juju))
        assert self.passwordless_users() <= ({"default"} if self.passwordless_apps else set())
        with_tls = self.served_certificates() - {PLAIN}
        issuers = {self._issuers[each.cert] for each in with_tls}
        for each in with_tls:
            assert issuers <= set(self._bundles[each.authorities])

    def served_certificates(self) -> set[ServedCertificate]:
        return {each for unit in self.units.values() for each in unit.served.values()}

    def passwordless_users(self) -> set[str]:
        """Return the users that any node accepts without a password."""
        nodes = [node for unit in self.units.values() for node in unit.nodes.values()]
        return {user for n in nodes for user in n.accepted if NO_PASSWORD in n.accepted[user]}

    def relation_users(self) -> dict[str, set[str]]:
        """Return the relation users on each unit's nodes, by host."""
        return {
            host: {
                user for n in unit.nodes.values() for user in n.accepted if is_relation_user(user)
            }
            for host, unit in self.units.items()
        }
