# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rollout of changes to tls-auth-clients and tls-client-ca."""

import pytest
from msgspec.structs import replace

from core.state import ClusterState
from core.values.access import (
    ClientAuth,
    ClientPolicy,
    InternalCertificate,
    Mode,
    MutualTlsView,
    ServedCertificate,
    TlsRecord,
    TlsView,
    digest,
)
from decisions.clients import exposure_gate
from decisions.security import client_policy, tls_rollout
from tests.unit.support.exposure import CLOSING, exposed, reported
from tests.unit.support.states import H0, H1, H2, at_rest
from trials.ca import CertificateAuthority

FIRST, SECOND = CertificateAuthority("first").pem, CertificateAuthority("second").pem
OFF, ONE, BOTH = ClientPolicy(), ClientPolicy(True, FIRST), ClientPolicy(True, SECOND + FIRST)
CHANGES = [(ONE, OFF, True), (ONE, BOTH, True), (OFF, ONE, False), (BOTH, ONE, False)]


def is_recorded(state: ClusterState, before: ClientPolicy, chosen: ClientPolicy) -> bool:
    state = replace(state, tls=TlsView(clients=MutualTlsView(before, chosen)))
    return any(client_policy.leader_steps(state))


@pytest.mark.parametrize(("before", "chosen", "widens"), CHANGES)
def test_client_auth_change_is_deferred_only_if_it_widens_access(before, chosen, widens: bool):
    invalid = replace(at_rest(), config=replace(at_rest().config, problem="wrong"))
    for state in (invalid, exposed(), reported(exposed("false")), exposed("false", CLOSING)):
        assert is_recorded(state, before, chosen) is not widens
    for state in (at_rest(), reported(exposed())):
        assert is_recorded(state, before, chosen)


def test_ca_removal_is_pending_until_last_sentinel_applies_it():
    clients = MutualTlsView(ONE, ONE, internal=InternalCertificate("cert", "key"))
    now = ServedCertificate("a", digest(f"ca\ncert{FIRST}"), ClientAuth.REQUIRES)
    done = TlsRecord(Mode.TLS, ("ca",), redis=now, sentinel=now)

    def with_last(record: TlsRecord) -> ClusterState:
        view = TlsView(True, True, records={H0: done, H1: done, H2: record}, clients=clients)
        return replace(exposed(), tls=view)

    late = with_last(replace(done, sentinel=replace(now, authorities="before")))
    assert str(tls_rollout.changes(late)).endswith("trusted CAs: waiting for redis-k8s/2")
    assert exposure_gate.pending_option(late) == "tls-auth-clients"
    assert tls_rollout.changes(with_last(done)) is None
