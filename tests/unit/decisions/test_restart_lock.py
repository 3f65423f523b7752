# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The lock that serialises restarts of Redis and Sentinel.

The leader waits for a healthy cluster before it grants the lock, but an overdue certificate
renewal gets it regardless.
"""

import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClusterState, RolloutView
from core.steps import Requeue, SetAppData
from core.values.access import PLAIN, Material, Mode, ServedCertificate, TlsRecord, TlsView, digest
from decisions.security import tls_rollout
from decisions.settings import restarts
from decisions.settings.pending_restart import EXIT, ON_ERROR
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    all_sentinels,
    at_rest,
    primary,
    replica,
    with_redis,
    with_sentinels,
)

OLD, NEW = (ServedCertificate(name, digest("ca\n")) for name in ("old", "new"))
DELAYED = f"delayed-until:{restarts.MAX_SENTINEL_DELAY_S}"
FAULTS = {
    "handover": lambda state: with_redis(state, h0=primary(handover_locks=1)),
    "failover": lambda state: all_sentinels(state, failing_over=True),
    "full sync": lambda state: with_redis(state, h2=replica(H0, link_up=False)),
    "unit down": lambda state: with_sentinels(with_redis(state, h2=None), h2=None),
    "redis restart": lambda state: replace(with_pending_redis_restart(state), restarting=H1),
}


def renewing(
    *hosts: str, serves: ServedCertificate = OLD, lock: str | None = None
) -> ClusterState:
    """Return the leader's state while the Sentinels of ``hosts`` need a restart."""
    done = TlsRecord(Mode.TLS, ("ca",), (digest("ca"),), NEW, NEW, connections=Mode.TLS)
    pending = replace(done, sentinel=serves, restart=True)
    records = {host: pending if host in hosts else done for host in (H0, H1, H2)}
    view = TlsView(
        wanted=True,
        active=True,
        material=Material("cert", "key", "ca", "new", 4e9, True),
        records=records,
        sentinel_lock=lock,
        is_restart_requested=H0 in hosts,
        redis=NEW,
        sentinel=records[H0].sentinel,
    )
    return replace(at_rest(), tls=view)


def with_pending_redis_restart(state: ClusterState) -> ClusterState:
    return with_redis(state, h1=replica(H0, settings={"databases": "8", ON_ERROR: EXIT}))


def lock_updates(state: ClusterState) -> dict[str, str]:
    return {s.key: s.text for s in restarts.leader_steps(state) if isinstance(s, SetAppData)}


def test_sentinels_get_lock_one_at_a_time():
    assert lock_updates(renewing(H0, H1)) == {c.SENTINEL_RESTART_KEY: H0}
    assert lock_updates(renewing(H0, H1, lock=H0)) == {}
    assert lock_updates(renewing(H1, lock=H0)) == {c.SENTINEL_RESTART_KEY: H1}
    assert lock_updates(renewing(lock=H1)) == {c.SENTINEL_RESTART_KEY: ""}


@pytest.mark.parametrize("fault", FAULTS)
def test_certificate_renewal_waits_until_cluster_is_healthy(fault: str):
    assert lock_updates(FAULTS[fault](renewing(H0))) == {c.SENTINEL_RESTART_KEY: DELAYED}
    delayed = renewing(H0, lock=DELAYED)
    assert [type(step) for step in restarts.leader_steps(FAULTS[fault](delayed))] == [Requeue]
    assert lock_updates(delayed) == {c.SENTINEL_RESTART_KEY: H0}


@pytest.mark.parametrize("fault", FAULTS)
def test_overdue_certificate_renewal_takes_restart_lock_despite_fault(fault: str):
    state = FAULTS[fault](renewing(H0, lock=DELAYED))
    later = replace(state.backups, now_s=restarts.MAX_SENTINEL_DELAY_S)
    lock = {c.REDIS_RESTART_KEY: state.restarting} | lock_updates(replace(state, backups=later))
    assert lock == {c.REDIS_RESTART_KEY: "", c.SENTINEL_RESTART_KEY: H0}


def test_redis_restart_waits_for_sentinel_restart():
    assert lock_updates(with_pending_redis_restart(renewing(H2, lock=H2))) == {}
    released = with_pending_redis_restart(renewing(lock=H2))
    assert lock_updates(released) == {c.SENTINEL_RESTART_KEY: "", c.REDIS_RESTART_KEY: H1}


def test_sentinel_with_expired_certificate_restarts_first():
    state = with_sentinels(renewing(H0, H2), h2=None)
    assert lock_updates(state) == {c.SENTINEL_RESTART_KEY: H2}


def test_renewal_proceeds_when_all_peer_certificates_have_expired():
    state = with_sentinels(with_redis(renewing(H0), h1=None, h2=None), h1=None, h2=None)
    assert lock_updates(state) == {c.SENTINEL_RESTART_KEY: H0}


def test_restart_for_new_ca_waits_for_handover_but_not_for_unreachable_unit():
    state = renewing(H0, serves=ServedCertificate("old", digest("old ca")))
    assert lock_updates(FAULTS["handover"](state)) == {c.SENTINEL_RESTART_KEY: DELAYED}
    assert lock_updates(FAULTS["unit down"](state)) == {c.SENTINEL_RESTART_KEY: H0}


@pytest.mark.parametrize("fault", FAULTS)
def test_enabling_tls_is_never_delayed(fault: str):
    assert lock_updates(FAULTS[fault](renewing(H0, serves=PLAIN)))[c.SENTINEL_RESTART_KEY] == H0


def test_paused_refresh_does_not_delay_renewal():
    state = replace(renewing(H0), rollout=RolloutView("old", "old", {H2: "new"}))
    assert lock_updates(state) == {c.SENTINEL_RESTART_KEY: H0}


@pytest.mark.parametrize("fault", ["handover", "failover"])
def test_lock_holder_waits_for_change_of_primary(fault: str):
    state = renewing(H0, lock=H0)
    assert tls_rollout.RestartSentinel(NEW) in tls_rollout.unit_steps(state)
    kinds = {type(step) for step in tls_rollout.unit_steps(FAULTS[fault](state))}
    assert Requeue in kinds
    assert tls_rollout.RestartSentinel not in kinds


def test_dead_unit_loses_lock_to_unit_that_answers():
    def updates(lock: str, now_s: int = 0) -> dict[str, str]:
        state = with_sentinels(with_redis(renewing(H1, H2, lock=lock), h1=None), h1=None)
        return lock_updates(replace(state, backups=replace(state.backups, now_s=now_s)))

    assert updates(H1) == {c.SENTINEL_RESTART_KEY: DELAYED}
    assert updates(DELAYED, restarts.MAX_SENTINEL_DELAY_S) == {c.SENTINEL_RESTART_KEY: H2}


def test_unit_keeps_lock_while_its_sentinel_restarts():
    assert lock_updates(with_sentinels(renewing(H1, H2, lock=H1), h1=None)) == {}


def test_dead_unit_does_not_keep_lock_for_redis():
    state = FAULTS["unit down"](replace(at_rest(), restarting=H2))
    assert lock_updates(state) == {c.REDIS_RESTART_KEY: ""}
