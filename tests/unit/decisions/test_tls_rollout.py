# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""TLS rollout: nodes trust each other for any order of hooks."""

from __future__ import annotations

import dataclasses
import random
from dataclasses import dataclass, field

import pytest

import constants as c
import messages
from core import acl
from core.access import PLAIN, Material, Mode, ServedCertificate, TlsRecord, TlsView, digest
from core.acl import Credentials
from core.nodes import RedisView, SentinelView
from core.pod import ContainerView, PodView
from core.state import ClusterState
from core.steps import Requeue, SetAppData, SetUnitData
from decisions import tls_rollout
from decisions.tls_rollout import (
    KillClients,
    RestartSentinel,
    SwitchRedis,
)
from tests.unit.support.states import at_rest

HOSTS = ("redis-k8s-0", "redis-k8s-1", "redis-k8s-2")
CREDENTIALS = Credentials({name: f"{name}-pw" for name in acl.NAMES})


def certificate_name(host: str, number: int = 1) -> str:
    return f"{host.replace('-', '')}x{number}"


def material(host: str, ca: str = "ca-1", number: int = 1) -> Material:
    return Material("cert", "key", ca, certificate_name(host, number), 4e9, True)


@dataclass
class Unit:
    redis: ServedCertificate = PLAIN
    sentinel: ServedCertificate = PLAIN
    issuer: dict[str, str] = field(default_factory=dict)
    """By name of a certificate."""
    bundles: dict[str, frozenset[str]] = field(default_factory=dict)
    """By digest: the authorities in a file."""
    material: Material | None = None
    down: bool = False
    """Its pod is new: nothing runs yet."""


@dataclass
class Application:
    wanted: bool = False
    units: dict[str, Unit] = field(default_factory=lambda: {host: Unit() for host in HOSTS})
    records: dict[str, TlsRecord] = field(default_factory=dict)
    turn: str = ""
    leader: str = HOSTS[0]
    woken: set[str] = field(default_factory=set)
    """For whom Juju or the service ``wake`` has a hook."""

    def hook(self, host: str) -> int:
        unit, taken = self.units[host], 0
        mine, turn = self.records.get(host), self.turn
        waits = mine is not None and mine.restart
        steps: list[tls_rollout.Step] = []
        self.woken.discard(host)
        for _ in range(20):
            records = {**self.records, **({host: mine} if mine else {})}
            running = frozenset({c.REDIS, c.SENTINEL} if not unit.down else ())
            state = ClusterState(
                app="redis-k8s",
                host=host,
                is_leader=host == self.leader,
                planned=HOSTS,
                credentials=CREDENTIALS,
                recorded_primary=HOSTS[0],
                tls=TlsView(
                    wanted=self.wanted,
                    active=self.wanted or bool(records),
                    records=records,
                    turn=turn or None,
                    waits=waits,
                    redis=None if unit.down else unit.redis,
                    sentinel=None if unit.down else unit.sentinel,
                ),
                # The files are not brought where nothing may start.
                pod=PodView(
                    redis=ContainerView(True, not unit.down, running),
                    sentinel=ContainerView(True, not unit.down, running),
                ),
            )
            if tls_rollout.needs_certificate(state):
                view = dataclasses.replace(state.tls, material=unit.material)
                state = dataclasses.replace(state, tls=view)
            if state.tls.material:
                unit.issuer[state.tls.material.name] = state.tls.material.ca
            authorities = tls_rollout.authorities(state)
            unit.bundles[digest(tls_rollout.bundle(state))] = frozenset(authorities)
            redis, sentinel = tls_rollout.redis_serves(state), tls_rollout.sentinel_serves(state)
            if unit.down and redis and sentinel:
                unit.redis, unit.sentinel, unit.down = redis, sentinel, False
                self.check()
                taken += 1
                continue
            found = [*tls_rollout.unit_steps(state), *tls_rollout.leader_steps(state)]
            steps = [step for step in found if not isinstance(step, Requeue)]
            if not steps:
                self.woken |= {host} if found else set()
                break
            for step in steps:
                taken += 1
                match step:
                    case SwitchRedis(serve):
                        unit.redis = serve
                    case RestartSentinel(serve):
                        assert turn == host
                        unit.sentinel = serve
                    case tls_rollout.ForgetMaterial():
                        assert not self.wanted
                        assert unit.redis is unit.sentinel is PLAIN
                    case SetUnitData(c.TLS_KEY, record):
                        mine = TlsRecord.decode(record)
                    case SetAppData(c.SENTINEL_RESTART_KEY, to):
                        turn = to
                    case KillClients():
                        wanted = Mode.TLS if self.wanted else Mode.PLAIN
                        assert {u.sentinel.mode for u in self.units.values()} == {wanted}
                    case _:
                        raise AssertionError(step)
                self.check()
        else:
            raise AssertionError(f"the hook does not end: {steps}")
        if mine and mine != self.records.get(host):
            self.records[host] = mine
            self.woken |= {*HOSTS} - {host}
        if turn != self.turn:
            self.turn = turn
            # What the leader has written itself is not told to it (``known``).
            self.woken |= {*HOSTS} - {self.leader}
        return taken

    def check(self) -> None:
        """Whoever speaks TLS trusts the certificate of everyone who does."""
        up = [unit for unit in self.units.values() if not unit.down]
        for unit in up:
            for served in (unit.redis, unit.sentinel):
                if served.mode is not Mode.TLS:
                    continue
                trusted = unit.bundles[served.authorities]
                for other in up:
                    for theirs in (other.redis, other.sentinel):
                        if theirs.mode is Mode.TLS:
                            assert other.issuer[theirs.cert] in trusted

    def lacks_trust(self, host: str) -> bool:
        """Whether it would start with a certificate that the others trust a moment later."""
        unit = self.units[host]
        return not unit.material or unit.material.name not in {
            unit.redis.cert,
            unit.sentinel.cert,
        }

    def run(self, rng: random.Random) -> None:
        quiet = 0
        for turns in range(600):
            host = rng.choice(HOSTS)
            quiet = 0 if self.hook(host) else quiet + 1
            if rng.random() < 0.05:
                self.leader = rng.choice(HOSTS)
            host = rng.choice(HOSTS)
            if turns < 100 and rng.random() < 0.05 and not self.lacks_trust(host):
                self.units[host].down, quiet = True, 0
            if quiet > 30:
                return
        raise AssertionError("it does not end")

    def run_woken(self, rng: random.Random) -> None:
        """Run only hooks that somebody has asked for; now and then the leader's pod is lost."""
        for turns in range(600):
            if not self.woken:
                return
            self.hook(rng.choice(sorted(self.woken)))
            if turns < 10 and rng.random() < 0.1 and not self.lacks_trust(self.leader):
                self.units[self.leader].down = True
                self.woken.add(self.leader)
                self.leader = rng.choice(HOSTS)
                self.woken.add(self.leader)
        raise AssertionError("it does not end")

    def serves(self) -> set[ServedCertificate]:
        assert not [host for host, unit in self.units.items() if unit.down]
        return {served for u in self.units.values() for served in (u.redis, u.sentinel)}


@pytest.mark.parametrize("seed", range(40))
def test_enable_rotate_ca_and_disable_in_any_hook_order(seed: int):
    rng = random.Random(seed)
    app = Application()
    app.run(rng)
    assert app.records == {}

    app.wanted = True
    for host, unit in app.units.items():
        unit.material = material(host)
    app.run(rng)
    assert {s.cert for s in app.serves()} == {certificate_name(host) for host in HOSTS}

    # Units receive their new certificates one at a time.
    for host in rng.sample(HOSTS, 3):
        app.units[host].material = material(host, "ca-2", 2)
        for _ in range(rng.randrange(6)):
            app.hook(rng.choice(HOSTS))
    app.run(rng)
    assert {s.cert for s in app.serves()} == {certificate_name(host, 2) for host in HOSTS}
    # No node trusts the old CA any more.
    assert {s.authorities for s in app.serves()} == {digest("ca-2\n")}

    app.wanted = False
    app.run(rng)
    assert app.serves() == {PLAIN}
    assert {record.connections for record in app.records.values()} == {Mode.PLAIN}


# These seeds include runs in which the leader's Sentinel restarts last.
@pytest.mark.parametrize("seed", range(50, 80))
def test_rollout_completes_without_update_status(seed: int):
    rng = random.Random(seed)
    app = Application(leader=rng.choice(HOSTS), wanted=True)
    for number in (1, 2):
        for host in rng.sample(HOSTS, 3):
            app.units[host].material = material(host, f"ca-{number}", number)
            app.woken.add(host)
            if rng.random() < 0.5:
                app.hook(rng.choice(sorted(app.woken)))
        app.run_woken(rng)
        assert {s.cert for s in app.serves()} == {certificate_name(host, number) for host in HOSTS}
        assert {s.authorities for s in app.serves()} == {digest(f"ca-{number}\n")}
    app.wanted, app.woken = False, {*HOSTS}
    app.run_woken(rng)
    assert app.serves() == {PLAIN}


def test_tls_waits_until_every_unit_has_certificate():
    app = Application(wanted=True)
    for host in HOSTS[:2]:
        app.units[host].material = material(host)
    app.run(random.Random(1))
    assert app.serves() == {PLAIN}
    app.units[HOSTS[2]].material = material(HOSTS[2])
    app.run(random.Random(1))
    assert PLAIN not in app.serves()


def test_invalid_certificate_keeps_current_one_in_use():
    app = Application(wanted=True)
    for host in HOSTS:
        app.units[host].material = material(host)
    app.run(random.Random(1))
    before = app.serves()
    app.units[HOSTS[1]].material = None
    app.run(random.Random(1))
    assert app.serves() == before


def test_aborted_rollout_ends_in_plain_text():
    for seed in range(20):
        rng = random.Random(seed)
        app = Application(wanted=True)
        for host in HOSTS:
            app.units[host].material = material(host)
        for _ in range(rng.randrange(25)):
            app.hook(rng.choice(HOSTS))
        app.wanted = False
        app.run(rng)
        assert app.serves() == {PLAIN}


@pytest.mark.parametrize("has_certificate", [True, False])
@pytest.mark.parametrize("seed", range(20))
def test_pod_recreated_while_disabling_tls_recovers(seed: int, has_certificate: bool):
    """This also holds if the certificate was removed along with its provider."""
    rng = random.Random(seed)
    app = Application(wanted=True)
    for host in HOSTS:
        app.units[host].material = material(host)
    app.run(rng)
    app.wanted = False
    for _ in range(rng.randrange(12)):
        app.hook(rng.choice(HOSTS))
    unit = app.units[rng.choice(HOSTS)]
    unit.down = True
    if not has_certificate:
        unit.material = None
    app.run(rng)
    assert app.serves() == {PLAIN}


def test_attached_certificate_is_saved_first():
    state = ClusterState(
        app="redis-k8s",
        host=HOSTS[0],
        planned=HOSTS,
        credentials=CREDENTIALS,
        tls=TlsView(wanted=True, active=True, material=material(HOSTS[0]), kept=False),
    )
    assert next(tls_rollout.unit_steps(state)) == tls_rollout.KeepMaterial(material(HOSTS[0]))
    kept = dataclasses.replace(state, tls=dataclasses.replace(state.tls, kept=True))
    assert list(tls_rollout.unit_steps(kept)) == []


def after_a_failover(hears: bool) -> ClusterState:
    """Return the state of a replica that started in plain text and switched to TLS last."""
    serves = [ServedCertificate(certificate_name(host), digest("ca-1\n")) for host in HOSTS]
    records = {
        host: TlsRecord(Mode.TLS, ("ca-1",), (digest("ca-1"),), serves[number], PLAIN)
        for number, host in enumerate(HOSTS)
    }
    primary = HOSTS[1]
    return ClusterState(
        app="redis-k8s",
        host=HOSTS[0],
        planned=HOSTS,
        credentials=CREDENTIALS,
        recorded_primary=primary,
        redis={HOSTS[0]: RedisView("replica", primary), primary: RedisView("primary")},
        sentinels={HOSTS[0]: SentinelView(primary_host=primary, hears_primary=hears)},
        tls=TlsView(
            True, True, material(HOSTS[0]), records=records, redis=serves[0], sentinel=PLAIN
        ),
        pod=PodView(
            redis=ContainerView(True, True, frozenset({c.REDIS})),
            sentinel=ContainerView(True, True, frozenset({c.SENTINEL})),
        ),
    )


def test_replica_disconnects_sentinels_that_cannot_reach_live_primary():
    steps = list(tls_rollout.unit_steps(after_a_failover(hears=False)))
    assert steps[0] == KillClients()
    assert isinstance(steps[1], SetUnitData)
    assert TlsRecord.decode(steps[1].text).connections is Mode.TLS
    assert KillClients() not in tls_rollout.unit_steps(after_a_failover(hears=True))


def test_unknown_served_certificate_requeues():
    """The node is otherwise healthy, so nothing else would requeue."""
    state = dataclasses.replace(at_rest(), tls=TlsView(wanted=True, active=True))
    assert Requeue(messages.WHY_NO_ANSWER) in tls_rollout.unit_steps(state)
    served = dataclasses.replace(state.tls, redis=PLAIN, sentinel=PLAIN)
    known = dataclasses.replace(state, tls=served)
    assert Requeue(messages.WHY_NO_ANSWER) not in tls_rollout.unit_steps(known)
