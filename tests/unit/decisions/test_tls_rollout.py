# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""TLS rollout: nodes trust each other for any order of hooks."""

import random

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetUnitData
from core.values.access import PLAIN, Material, Mode, ServedCertificate, TlsRecord, TlsView, digest
from core.values.nodes import RedisView, SentinelView
from core.values.pod import ContainerView, PodView
from decisions.security import tls_rollout
from decisions.security.tls_rollout import (
    KillClients,
)
from tests.unit.support.application import HOSTS, TLS_PLANNERS, Application
from tests.unit.support.states import CREDENTIALS, at_rest
from tests.unit.support.sweeps import seeds


def certificate_name(host: str, number: int = 1) -> str:
    return f"{host.replace('-', '')}x{number}"


def material(host: str, ca: str = "ca-1", number: int = 1) -> Material:
    return Material("cert", "key", ca, certificate_name(host, number), 4e9, True)


def enabling_tls(*with_certificate: str) -> Application:
    app = Application(TLS_PLANNERS)
    app.wants_tls = True
    for host in with_certificate:
        app.units[host].certificate = material(host)
    return app


def can_restart(app: Application, host: str) -> bool:
    """Whether a unit already serves its latest certificate.

    Otherwise a restart would switch it to a certificate that its peers may not trust yet.
    """
    unit = app.units[host]
    return bool(unit.certificate) and unit.certificate.name in {
        e.cert for e in unit.served.values()
    }


def run_with_restarts(app: Application, rng: random.Random) -> None:
    """Run random hooks, with leader changes and pod restarts, until the application is idle."""
    idle_hooks = 0
    # A hook that changed nothing would do the same again until the state changes.
    known_idle: set[tuple[str, str]] = set()
    for count in range(600):
        host = rng.choice(HOSTS)
        if (host, app.leader) not in known_idle and app.run_hook(host):
            idle_hooks, known_idle = 0, set()
        else:
            idle_hooks += 1
            known_idle.add((host, app.leader))
        if rng.random() < 0.05:
            app.leader = rng.choice(HOSTS)
        host = rng.choice(HOSTS)
        if count < 100 and rng.random() < 0.05 and can_restart(app, host):
            app.recreate_pod(host)
            idle_hooks, known_idle = 0, set()
        if idle_hooks > 30:
            return
    raise AssertionError("the rollout does not converge")


def run_pending_hooks(app: Application, rng: random.Random) -> None:
    """Run only hooks that an event or a requeue triggers, sometimes losing the leader's pod."""
    for count in range(600):
        if not app.pending_hooks:
            return
        app.run_hook(rng.choice(sorted(app.pending_hooks)))
        if count < 10 and rng.random() < 0.1 and can_restart(app, app.leader):
            app.recreate_pod(app.leader)
            app.pending_hooks.add(app.leader)
            app.leader = rng.choice(HOSTS)
            app.pending_hooks.add(app.leader)
    raise AssertionError("the rollout does not converge")


def in_use(app: Application) -> set[ServedCertificate]:
    """Return the served certificates, asserting that all units are running."""
    assert app.running_nodes().keys() == set(HOSTS)
    return app.served_certificates()


@seeds(40)
def test_enable_rotate_ca_and_disable_in_any_hook_order(seed: int):
    rng = random.Random(seed)
    app = Application(TLS_PLANNERS)
    run_with_restarts(app, rng)
    assert app.juju.tls_records() == {}

    app.wants_tls = True
    for host, unit in app.units.items():
        unit.certificate = material(host)
    run_with_restarts(app, rng)
    assert {s.cert for s in in_use(app)} == {certificate_name(host) for host in HOSTS}

    # Units receive their new certificates one at a time.
    for host in rng.sample(HOSTS, 3):
        app.units[host].certificate = material(host, "ca-2", 2)
        for _ in range(rng.randrange(6)):
            app.run_hook(rng.choice(HOSTS))
    run_with_restarts(app, rng)
    assert {s.cert for s in in_use(app)} == {certificate_name(host, 2) for host in HOSTS}
    # No node trusts the old CA any more.
    assert {s.authorities for s in in_use(app)} == {digest("ca-2\n")}

    app.wants_tls = False
    run_with_restarts(app, rng)
    assert in_use(app) == {PLAIN}
    assert {record.connections for record in app.juju.tls_records().values()} == {Mode.PLAIN}


# These seeds include runs in which the leader's Sentinel restarts last.
@seeds(30, first=50)
def test_rollout_completes_without_update_status(seed: int):
    rng = random.Random(seed)
    app = enabling_tls()
    app.leader = rng.choice(HOSTS)
    for number in (1, 2):
        for host in rng.sample(HOSTS, 3):
            app.units[host].certificate = material(host, f"ca-{number}", number)
            app.pending_hooks.add(host)
            if rng.random() < 0.5:
                app.run_hook(rng.choice(sorted(app.pending_hooks)))
        run_pending_hooks(app, rng)
        assert {s.cert for s in in_use(app)} == {certificate_name(host, number) for host in HOSTS}
        assert {s.authorities for s in in_use(app)} == {digest(f"ca-{number}\n")}
    app.wants_tls, app.pending_hooks = False, {*HOSTS}
    run_pending_hooks(app, rng)
    assert in_use(app) == {PLAIN}


def test_tls_waits_until_every_unit_has_certificate():
    app = enabling_tls(*HOSTS[:2])
    run_with_restarts(app, random.Random(1))
    assert in_use(app) == {PLAIN}
    app.units[HOSTS[2]].certificate = material(HOSTS[2])
    run_with_restarts(app, random.Random(1))
    assert PLAIN not in in_use(app)


def test_invalid_certificate_keeps_current_one_in_use():
    app = enabling_tls(*HOSTS)
    run_with_restarts(app, random.Random(1))
    before = in_use(app)
    app.units[HOSTS[1]].certificate = None
    run_with_restarts(app, random.Random(1))
    assert in_use(app) == before


@seeds(20)
def test_aborted_rollout_ends_in_plain_text(seed: int):
    rng = random.Random(seed)
    app = enabling_tls(*HOSTS)
    for _ in range(rng.randrange(25)):
        app.run_hook(rng.choice(HOSTS))
    app.wants_tls = False
    run_with_restarts(app, rng)
    assert in_use(app) == {PLAIN}


@pytest.mark.parametrize("has_certificate", [True, False])
@seeds(20)
def test_pod_recreated_while_disabling_tls_recovers(seed: int, has_certificate: bool):
    """This also holds if the certificate was removed along with its provider."""
    rng = random.Random(seed)
    app = enabling_tls(*HOSTS)
    run_with_restarts(app, rng)
    app.wants_tls = False
    for _ in range(rng.randrange(12)):
        app.run_hook(rng.choice(HOSTS))
    host = rng.choice(HOSTS)
    app.recreate_pod(host)
    if not has_certificate:
        app.units[host].certificate = None
    run_with_restarts(app, rng)
    assert in_use(app) == {PLAIN}


def test_attached_certificate_is_saved_first():
    state = ClusterState(
        app="redis-k8s",
        host=HOSTS[0],
        planned=HOSTS,
        credentials=CREDENTIALS,
        tls=TlsView(wanted=True, active=True, material=material(HOSTS[0]), kept=False),
    )
    assert next(tls_rollout.unit_steps(state)) == tls_rollout.KeepMaterial(material(HOSTS[0]))
    kept = replace(state, tls=replace(state.tls, kept=True))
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
        sentinels={HOSTS[0]: SentinelView(primary_host=primary, reaches_primary=hears)},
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
    assert isinstance(steps[-1], SetUnitData)
    assert TlsRecord.decode(steps[-1].text).connections is Mode.TLS
    assert KillClients() not in tls_rollout.unit_steps(after_a_failover(hears=True))


def test_hook_requeues_if_served_certificate_is_unknown():
    """The node is otherwise healthy, so nothing else would request a follow-up hook."""
    state = replace(at_rest(), tls=TlsView(wanted=True, active=True))
    assert Requeue(messages.WHY_NO_ANSWER) in tls_rollout.unit_steps(state)
    served = replace(state.tls, redis=PLAIN, sentinel=PLAIN)
    known = replace(state, tls=served)
    assert Requeue(messages.WHY_NO_ANSWER) not in tls_rollout.unit_steps(known)


def with_tls_view(state: ClusterState, **changes: object) -> ClusterState:
    return replace(state, tls=replace(state.tls, **changes))


def test_silent_redis_restarts_in_plain_text_when_tls_is_first_enabled():
    state = with_tls_view(after_a_failover(hears=True), records={}, redis=None)
    assert tls_rollout.redis_tls(state) == PLAIN
    of_new_application = tls_rollout.redis_tls(with_tls_view(state, sentinel=None))
    assert of_new_application and of_new_application.mode is Mode.TLS


def test_silent_sentinel_restarts_in_plain_text_when_tls_is_first_enabled():
    state = with_tls_view(after_a_failover(hears=True), records={}, redis=PLAIN, sentinel=None)
    assert tls_rollout.sentinel_tls(state) == PLAIN


def published(state: ClusterState) -> TlsRecord:
    (step,) = (each for each in tls_rollout.unit_steps(state) if isinstance(each, SetUnitData))
    return TlsRecord.decode(step.text)


def test_silent_primary_restarts_like_its_replicas_when_tls_is_first_enabled():
    records = dict.fromkeys(HOSTS[1:], TlsRecord(Mode.TLS, redis=PLAIN, sentinel=PLAIN))
    state = with_tls_view(after_a_failover(hears=True), records=records, redis=None, sentinel=None)
    state = replace(state, recorded_primary=state.host)
    assert tls_rollout.redis_tls(state) == tls_rollout.sentinel_tls(state) == PLAIN


def test_silent_unit_publishes_that_it_wants_tls_but_holds_up_the_switch():
    state = with_tls_view(after_a_failover(hears=True), redis=PLAIN)
    assert tls_rollout.redis_tls(state) != PLAIN
    record = published(with_tls_view(state, records={}, redis=None, sentinel=None))
    assert record.wants is Mode.TLS
    beside_it = with_tls_view(state, records={**state.tls.records, HOSTS[2]: record})
    assert tls_rollout.redis_tls(beside_it) == PLAIN


def test_private_key_is_saved_only_while_tls_is_wanted_or_served():
    state = with_tls_view(after_a_failover(hears=True), kept=False)
    keep = tls_rollout.KeepMaterial(state.tls.material)
    assert keep in tls_rollout.unit_steps(state)
    assert keep in tls_rollout.unit_steps(with_tls_view(state, wanted=False))
    assert keep not in tls_rollout.unit_steps(with_tls_view(state, wanted=False, records={}))


def test_local_redis_without_tls_is_published_only_if_it_cannot_be_switched_back():
    state = after_a_failover(hears=True)
    records = {
        host: replace(record, sentinel=record.redis, connections=Mode.TLS)
        for host, record in state.tls.records.items()
    }
    served = records[state.host].redis
    state = with_tls_view(
        state, records=records, redis=PLAIN, sentinel=served, has_unrecorded_switch=True
    )
    assert tls_rollout.transport(state).mode is Mode.TLS
    assert tls_rollout.SwitchRedis(served) in tls_rollout.unit_steps(state)
    assert (published(state).redis, published(state).connections) == (served, Mode.EITHER)
    assert published(with_tls_view(state, material=None)).redis == PLAIN
