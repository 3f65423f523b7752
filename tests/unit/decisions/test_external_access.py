# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Creation, addresses and removal of the external Services."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import AnonymousAccess
from core.state import ClientsView, ClusterState
from core.steps import Requeue, SetAppData
from core.values.access import PLAIN, Mode, ServedCertificate, TlsRecord, TlsView
from core.values.exposure import ExposureRecord
from core.values.redis_interface import Client
from decisions import plan
from decisions.clients import external_access, redis_clients
from decisions.kubernetes import turn
from decisions.security import password_rotation
from loop import status
from tests.unit.support.exposure import ASKED, CLOSING, OPEN, PRIMARY, REPLICAS, exposed, reported
from tests.unit.support.states import CREDENTIALS, H0, H1, H2

NONE = ExposureRecord()
OLD = Client(2, "old", {"old/0": False}, {}, frozenset())
OPENED = password_rotation.with_relation_users(
    CREDENTIALS, {}, (), AnonymousAccess(acl.REDIS_CLIENT_RULES, 0)
)
CLOSED = password_rotation.with_relation_users(OPENED, {}, (), AnonymousAccess("", 0))


def recorded(state: ClusterState) -> ExposureRecord:
    """Return the external access state that the leader's steps leave in the peer databag."""
    for step in external_access.leader_steps(state):
        assert isinstance(step, SetAppData) and step.key == c.EXPOSURE_KEY
        return ExposureRecord.decode(step.text)
    return state.exposure.record


def with_old_client(state: ClusterState) -> ClusterState:
    return replace(state, clients=ClientsView((OLD,), open_to=frozenset({"old"})))


def opens_redis(state: ClusterState) -> bool:
    return any(getattr(step, "anonymous", None) for step in plan.next_steps(state))


def shown(state: ClusterState) -> tuple[str, str]:
    first = next(status.app_statuses(state))
    return first.name, first.message


def test_unexposed_application_needs_no_steps():
    state = exposed("false", NONE)
    assert plan.next_steps(state) == ()
    assert not turn.is_needed(state) and external_access.action_results(state) == {}


def test_only_leader_manages_services():
    assert recorded(exposed(record=NONE)) == ASKED
    state = exposed(record=ASKED)
    assert (wanted := external_access.services(state)) and wanted.type == "LoadBalancer"
    assert turn.is_needed(state) and not turn.is_needed(replace(state, is_leader=False))


def test_no_service_is_created_before_peer_data_is_committed():
    state = exposed(record=ASKED)
    state = replace(state, exposure=replace(state.exposure, is_committed=False))
    assert not turn.is_needed(state)
    assert plan.next_steps(state) == (Requeue(messages.EXPOSE_OPENING),)


@pytest.mark.parametrize(
    ("kind", "expected"), [("LoadBalancer", {"a.b/c_d": "1"}), ("NodePort", {})]
)
def test_annotations_apply_only_to_load_balancers(kind: str, expected: dict[str, str]):
    state = exposed(kind.lower(), ExposureRecord(kind))
    accepted = {**state.config.accepted, "loadbalancer-extra-annotations": '{"a.b/c_d": "1"}'}
    state = replace(state, config=replace(state.config, accepted=accepted))
    wanted = external_access.services(exposed(kind.lower(), recorded(state)))
    assert wanted
    assert [wanted.annotations.get(each, {}) for each in ("primary", "replicas")] == [expected] * 2


def with_tls(state: ClusterState, *plain: str) -> ClusterState:
    """Return a state with ``enable-tls``, in which all hosts except ``plain`` serve TLS."""
    served = {h: PLAIN if h in plain else ServedCertificate("a", "b") for h in state.planned}
    records = {h: TlsRecord(Mode.TLS, redis=each, sentinel=each) for h, each in served.items()}
    own = served[state.host]
    view = TlsView(wanted=True, active=True, records=records, redis=own, sentinel=own)
    return replace(state, config=replace(state.config, tls=True), tls=view)


PENDING = {
    "a unit without TLS": ("enable-tls", lambda state: with_tls(state, H2)),
    "a chosen password": (
        "system-users",
        lambda state: state.with_passwords(wanted={c.EXPORTER_USER: "another-password"}),
    ),
    "an old password": (
        "system-users",
        lambda state: replace(
            state, credentials=replace(CREDENTIALS, previous={c.EXPORTER_USER: "old"})
        ),
    ),
    "a removed user": (
        "users",
        lambda state: replace(
            state,
            credentials=replace(
                CREDENTIALS, operator_users=(acl_rules.custom_user("former", [], "~* +get"),)
            ),
        ),
    ),
    "users that were not read": ("users", lambda state: state.with_passwords(operator_users=None)),
    "a unit with former users": (
        "users",
        lambda state: replace(state, credentials=replace(CREDENTIALS, serial=2)).with_passwords(
            serials={H0: 2, H1: 2}
        ),
    ),
}


@pytest.mark.parametrize("before", [NONE, ExposureRecord("NodePort")], ids=["closed", "open"])
@pytest.mark.parametrize("what", PENDING)
def test_services_wait_for_pending_security_changes(what: str, before: ExposureRecord):
    option, pending = PENDING[what]
    state = pending(exposed(record=before))
    assert recorded(state) == before
    assert external_access.progress_status(state) == messages.EXPOSE_WAITS.format(option=option)
    assert recorded(pending(exposed("false"))) == CLOSING


def test_tls_stays_on_until_services_are_deleted():
    assert recorded(with_tls(exposed(record=NONE))) == replace(ASKED, needs_tls=True)
    assert recorded(with_tls(exposed(), H2)) == OPEN
    closing = recorded(with_tls(exposed("false", replace(OPEN, needs_tls=True))))
    assert closing == replace(CLOSING, needs_tls=True)
    assert recorded(reported(with_tls(exposed("false", closing)), is_closed=True)) == NONE


def test_disabling_tls_waits_for_services_to_match_spec():
    def kept(option: str) -> ClusterState:
        state = with_tls(exposed(option, replace(OPEN, needs_tls=True)))
        return replace(state, config=replace(state.config, is_tls_kept=True))

    assert recorded(kept("loadbalancer")).needs_tls
    assert external_access.progress_status(kept("loadbalancer")) == messages.EXPOSE_KEEPS_TLS
    assert recorded(reported(kept("loadbalancer"), error="quota")).needs_tls
    assert recorded(reported(kept("nodeport"))).needs_tls
    state = reported(kept("loadbalancer"))
    assert recorded(replace(state, config=replace(state.config, problem="invalid"))).needs_tls
    assert not recorded(state).needs_tls
    # The operator may have removed the certificates first.
    assert not recorded(replace(state, tls=replace(state.tls, problem="none"))).needs_tls


@pytest.mark.parametrize(("option", "after"), [("loadbalancer", OPEN), ("false", CLOSING)])
def test_leader_without_certificate_disables_tls_once_it_has_seen_services(
    option: str, after: ExposureRecord
):
    state = with_tls(exposed(option, replace(after, needs_tls=True)))
    state = replace(state, config=replace(state.config, is_tls_kept=True))
    state = replace(state, tls=replace(state.tls, redis=None, sentinel=None))
    assert recorded(state).needs_tls and turn.is_needed(state)
    # The pod agent's finding stays as it is while no primary is known.
    state = replace(state, service=replace(state.service, has_external=True))
    seen = reported(state, is_closed=option == "false", primary=PRIMARY, replicas=REPLICAS)
    assert recorded(seen) == after


def test_leftover_services_are_deleted_or_adopted():
    def with_leftover(state: ClusterState) -> ClusterState:
        return replace(state, service=replace(state.service, has_external=True))

    assert recorded(with_leftover(exposed("false", NONE))) == CLOSING
    assert recorded(with_leftover(with_tls(exposed(record=NONE), H2))) == CLOSING
    assert recorded(with_leftover(exposed(record=NONE))) == ASKED
    assert recorded(with_leftover(exposed())) == OPEN


def test_reported_addresses_are_recorded_and_shown():
    assert recorded(reported(exposed(record=ASKED), primary=PRIMARY, replicas=REPLICAS)) == OPEN
    assert external_access.action_results(replace(exposed(), is_leader=False)) == {
        "external-endpoints": "203.0.113.1:6379",
        "external-read-only-endpoints": "lb.example.com:6379",
    }


def test_external_addresses_are_kept_while_report_is_missing():
    assert recorded(exposed()) == OPEN
    assert recorded(reported(exposed(), is_known=False, error="timeout")) == OPEN


def test_certificate_keeps_limited_number_of_former_node_addresses():
    record = ExposureRecord("NodePort")
    for number in range(40):
        addresses = ("[2001:db8::1]:30001", f"10.2.0.{number}:30001")
        record = recorded(reported(exposed("nodeport", record), primary=addresses))
    assert record.names[:3] == ("10.2.0.39", "2001:db8::1", "10.2.0.38")
    assert len(record.names) == 2 + external_access.FORMER_NAMES
    fewer = recorded(reported(exposed("nodeport", record), primary=("10.2.0.38:30001",)))
    assert fewer.names == record.names


def test_disabling_external_access_completes_when_no_service_is_found():
    assert recorded(exposed("false")) == CLOSING
    state = exposed("false", CLOSING)
    assert (wanted := external_access.services(state)) and wanted.type == ""
    assert recorded(state) == recorded(reported(state)) == CLOSING
    assert recorded(reported(state, is_closed=True)) == NONE


def test_passwordless_access_prevents_exposure():
    state = replace(with_old_client(exposed(record=NONE)), credentials=OPENED)
    assert recorded(state) == NONE and not turn.is_needed(state)
    assert shown(state) == ("blocked", messages.EXPOSE_WHILE_OPEN.format(apps="old"))


def test_passwordless_access_wins_if_requested_with_exposure():
    state = with_old_client(exposed(record=NONE))
    assert opens_redis(state) and recorded(state) == NONE


def test_exposure_waits_until_all_units_require_password():
    state = exposed(record=NONE)
    assert recorded(replace(state, credentials=OPENED)) == NONE
    assert recorded(replace(state, clients=ClientsView(was_open=True))) == NONE
    state, serials = replace(state, credentials=CLOSED), dict.fromkeys((H0, H1), CLOSED.serial)
    assert recorded(state.with_passwords(serials=serials)) == NONE
    assert recorded(state.with_passwords(serials={**serials, H2: CLOSED.serial})) == ASKED


def test_passwordless_access_waits_until_services_are_deleted():
    state = with_old_client(exposed())
    assert not opens_redis(state) and redis_clients.refused(state) == ("old",)
    assert shown(state) == ("blocked", messages.OLD_LIBRARY_EXPOSED.format(apps="old"))
    assert not opens_redis(with_old_client(exposed("false")))
    closing = with_old_client(exposed("false", CLOSING))
    assert not opens_redis(closing)
    assert shown(closing) == ("maintenance", messages.EXPOSE_CLOSING)
    assert opens_redis(with_old_client(exposed("false", NONE)))


def test_exposure_without_tls_is_shown_in_status():
    state = exposed()
    assert shown(state) == ("active", messages.EXPOSED_PLAIN)
    assert external_access.plain_text_note(with_tls(state)) is None


@pytest.mark.parametrize(
    ("report", "severity", "text"),
    [
        ({"error": "quota", "is_refused": True}, "blocked", messages.EXPOSE_REFUSED),
        ({"error": "quota", "is_known": False}, "waiting", messages.EXPOSE_FAILED),
    ],
)
def test_service_failure_is_shown_with_reason(report: dict, severity: str, text: str):
    state = reported(exposed(record=ASKED), **report)
    assert shown(state) == (severity, text.format(reason="quota"))
