# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The slowest unit determines the phase of a TLS rollout, and so the next step of all units."""

import pytest
from msgspec.structs import replace

from core.steps import SetUnitData
from core.values.access import PLAIN, Material, ServedCertificate, TlsRecord, TlsView, digest
from decisions.security import tls_rollout
from decisions.security.tls_rollout import KillClients, Phase, RestartSentinel, SwitchRedis
from tests.unit.support.states import H0, H1, H2, at_rest

MATERIAL = Material("cert", "key", "ca", "name", 4e9, True)
TLS = ServedCertificate("name", digest("ca\n"))


@pytest.mark.parametrize(("old", "new"), [(PLAIN, TLS), (TLS, PLAIN)], ids=["enable", "disable"])
@pytest.mark.parametrize("phase", Phase)
@pytest.mark.parametrize("is_ahead", [False, True])
def test_unit_takes_only_step_of_current_phase(old, new, phase: Phase, is_ahead: bool):
    def record(progress: int) -> TlsRecord:
        return TlsRecord(
            (new if progress > Phase.PREPARE else old).mode,
            ("ca",),
            (digest("ca"),),
            redis=new if progress > Phase.SWITCH_REDIS else old,
            sentinel=new if progress > Phase.RESTART_SENTINELS else old,
            connections=(new if progress > Phase.CLOSE_CONNECTIONS else old).mode,
        )

    own = record(phase + is_ahead)
    view = TlsView(
        wanted=new is TLS,
        active=True,
        material=MATERIAL,
        records={H0: own, H1: record(phase + 1), H2: record(phase)},
        sentinel_lock=H0,
        is_restart_requested=True,
        redis=own.redis,
        sentinel=own.sentinel,
    )
    state = replace(at_rest(), tls=view)
    expected = {
        Phase.PREPARE: [],
        Phase.SWITCH_REDIS: [SwitchRedis(new)],
        Phase.RESTART_SENTINELS: [RestartSentinel(new)],
        Phase.CLOSE_CONNECTIONS: [KillClients()],
    }
    steps = [step for step in tls_rollout.unit_steps(state) if not isinstance(step, SetUnitData)]
    assert tls_rollout.phase(state) is phase
    assert steps == ([] if is_ahead else expected[phase])
