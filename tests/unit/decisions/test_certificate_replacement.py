# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Replacing the units' client certificate: each phase accepts what its neighbours present."""

import itertools

import pytest
from msgspec.structs import replace
from ops import testing

from context.client_certificates import internal_certificate, of_units
from core.acl_policy import passwords
from core.acl_policy.acl import CertificateSeeds, Credentials
from core.state import ClusterState
from core.values.access import ClientAuth, ClientPolicy, MutualTlsView, digest
from decisions.security import password_rotation, tls_rollout
from loop import status
from tests.unit.support.juju import Juju
from tests.unit.support.node_users import content, settle
from tests.unit.support.plain_port import LISTENING
from tests.unit.support.states import CREDENTIALS, H2

BEFORE = replace(CREDENTIALS, seal="seal")


def applied(credentials: Credentials) -> ClusterState:
    """Return the state in which all nodes have loaded the certificates of ``credentials``."""
    clients = MutualTlsView(ClientPolicy(True), ClientPolicy(True), internal=of_units(credentials))
    state = replace(
        LISTENING, credentials=credentials, tls=replace(LISTENING.tls, clients=clients)
    )
    trusted = digest(tls_rollout.node_bundle(state))
    served = replace(state.tls.redis, authorities=trusted, client_auth=ClientAuth.REQUIRES)
    records = {h: replace(r, redis=served, sentinel=served) for h, r in state.tls.records.items()}
    state = replace(state, tls=replace(state.tls, records=records, redis=served, sentinel=served))
    return state.with_passwords(serials=dict.fromkeys(state.planned, credentials.serial))


def test_each_phase_waits_for_every_sentinel_and_accepts_its_neighbours():
    phases = [BEFORE, replace(BEFORE, certificate=CertificateSeeds(next="new"))]
    while steps := list(password_rotation.leader_steps(state := applied(phases[-1]))):
        late = state.tls.records | {H2: applied(phases[-2]).tls.records[H2]}
        waits = replace(state, tls=replace(state.tls, records=late))
        assert list(password_rotation.leader_steps(waits)) == []
        shown = [each.message for each in status.app_statuses(waits)]
        assert "Replacing the units' client certificate: waiting for redis-k8s/2" in shown
        assert not password_rotation.is_settled(state)
        phases.append(passwords.parse(passwords.content(steps[0].credentials)))

    assert len(phases) == 4
    for one, other in itertools.pairwise(map(of_units, phases)):
        assert one.cert in other.accepted and other.cert in one.accepted
    assert of_units(phases[0]) == internal_certificate("seal")
    assert of_units(phases[-1]) == internal_certificate("new")


@pytest.mark.usefixtures("nodes")
def test_action_replaces_only_the_certificate(juju: Juju):
    asked, before = {"client-certificate": True}, passwords.parse(content(juju.secret))
    with pytest.raises(testing.ActionFailed, match="not both"):
        juju.action(0, "rotate-passwords", user="default", **asked)

    juju.action(0, "rotate-passwords", **asked)
    settle(juju)
    assert settle(juju).app_status == testing.ActiveStatus()
    after = passwords.parse(content(juju.secret))
    assert after.passwords == before.passwords
    assert after.certificate.current and not after.certificate.other
