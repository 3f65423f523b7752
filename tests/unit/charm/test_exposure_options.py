# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Options that widen access, alone and combined with an invalid option."""

import json

import pytest
from ops import testing

import constants as c
from context import certificates
from core.acl_policy import commands, passwords
from core.state import ClusterState
from core.values.exposure import ExposureRecord, ExternalReport
from core.values.kubernetes import Failure, Objects, Service
from decisions.clients import external_access
from loop import kubernetes
from loop.collect import collect
from tests.unit.support import manual
from tests.unit.support.juju import DECLARED, Juju, Related
from tests.unit.support.node_users import FakeUsers, content, settle
from workload import node_users

SHARED = "loadbalancer-extra-annotations"
INTERNAL = {"a.io/internal": "true"}
EXPOSED = {"expose-external": "loadbalancer", SHARED: json.dumps(INTERNAL)}
SECRET_ID = "secret:d0gq3nvmp25c77uv4k7g"
OPTIONS = DECLARED["config"]["options"]
INVALID = {
    name: {"string": "?!", "int": -2, "secret": SECRET_ID}[option["type"]]
    for name, option in OPTIONS.items()
    # An invalid backup-key only stops backups; it does not affect other options.
    if option["type"] != "boolean" and name != "backup-key"
}


@pytest.fixture
def specs(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> list[ExposureRecord]:
    """Record each distinct spec of the Services that the leader tries to apply, in vain."""
    found: list[ExposureRecord] = []

    def converge(_: object, state: ClusterState) -> Objects:
        wanted = external_access.services(state)
        if wanted and not (found and found[-1].id == wanted.id):
            found.append(wanted)
        return Objects(unread={Service: Failure(0, "timeout")})

    monkeypatch.setattr(kubernetes, "converge", converge)
    # No certificate is attached.
    monkeypatch.setattr(certificates, "_attached", lambda *_: b"")
    return found


def configure(juju: Juju, options: dict) -> testing.State:
    juju.config = options
    juju.update_status(0)
    # Services are created only once an earlier hook has committed their spec.
    return juju.update_status(0)


def services(wanted: ExposureRecord) -> tuple:
    replicas = None if wanted.is_primary_only else wanted.annotations.get("replicas", {})
    return wanted.type, wanted.annotations.get("primary", {}), replicas


def record(juju: Juju) -> dict:
    return json.loads(juju.app_data.get(c.EXPOSURE_KEY, "{}"))


def test_invalid_option_prevents_service_creation(juju: Juju, specs: list[ExposureRecord]):
    for name, value in INVALID.items():
        juju.config = {**EXPOSED, name: value}
        status = juju.update_status(0).app_status
        assert (status.name, record(juju)) == ("blocked", {}), name
        assert name in status.message
    configure(juju, EXPOSED)
    assert [services(each) for each in specs] == [("LoadBalancer", INTERNAL, INTERNAL)]


@pytest.mark.extended
def test_invalid_option_prevents_service_change(juju: Juju, specs: list[ExposureRecord]):
    configure(juju, {**EXPOSED, "expose-replicas": False})
    for name, value in INVALID.items():
        juju.config = {"expose-external": "loadbalancer", name: value}
        assert juju.update_status(0).app_status.name == "blocked", name
    assert [services(each) for each in specs] == [("LoadBalancer", INTERNAL, None)]
    configure(juju, {"expose-external": "loadbalancer"})
    assert services(specs[-1]) == ("LoadBalancer", {}, {})


def test_missing_certificate_prevents_service_creation(juju: Juju, specs: list[ExposureRecord]):
    assert configure(juju, {**EXPOSED, "enable-tls": True}).app_status.name == "blocked"
    assert specs == [] and record(juju) == {}


def test_services_wait_until_all_units_have_new_users(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    juju.keeps_stored_state = True
    FakeUsers(juju, monkeypatch)
    known = commands.Server(commands.PORTABLE, ())
    monkeypatch.setattr(node_users, "known_commands", lambda *_: known)
    line = "user reports on >a-long-password ~* +@read"
    juju.client_secrets = (testing.Secret({"acl": line}, id=SECRET_ID),)
    configure(juju, {**EXPOSED, "users": SECRET_ID})
    assert record(juju) == {}
    settle(juju)
    assert record(juju)["type"] == "LoadBalancer"


def test_invalid_option_does_not_delay_disabling_external_access(
    juju: Juju, specs: list[ExposureRecord]
):
    configure(juju, EXPOSED)
    configure(juju, {**EXPOSED, SHARED: "?!", "expose-replicas": False})
    assert services(specs[-1]) == ("LoadBalancer", INTERNAL, None)
    configure(juju, {SHARED: "?!"})
    assert specs[-1].type == ""


def test_resetting_options_does_not_make_load_balancer_public(
    juju: Juju, specs: list[ExposureRecord]
):
    configure(juju, EXPOSED)
    configure(juju, {})
    assert [services(each) for each in specs] == [
        ("LoadBalancer", INTERNAL, INTERNAL),
        ("", {}, {}),
    ]


def test_load_balancer_merges_shared_and_own_annotations(juju: Juju, specs: list[ExposureRecord]):
    options = {
        "expose-external": "loadbalancer",
        SHARED: "a.io/internal=true,name=both",
        "loadbalancer-primary-annotations": "name=primary",
        "loadbalancer-replicas-annotations": '{"ip": "10.0.0.7"}',
    }
    configure(juju, options)
    primary, replicas = {"name": "primary"}, {"name": "both", "ip": "10.0.0.7"}
    assert services(specs[-1]) == ("LoadBalancer", INTERNAL | primary, INTERNAL | replicas)


def store_as_released(juju: Juju) -> dict:
    """Write the peer data of format 4, which has no annotations."""
    stored = {
        "is_closing": False,
        "names": ["203.0.113.1", "203.0.113.2"],
        "primary": ["203.0.113.1:6379"],
        "replicas": ["203.0.113.2:6379"],
        "type": "LoadBalancer",
    }
    juju.app_data |= {"exposure": json.dumps(stored), "options": json.dumps(EXPOSED)}
    return stored


@pytest.mark.parametrize(
    "options",
    [EXPOSED, {**EXPOSED, SHARED: "?!"}, {"expose-external": "flase"}],  # codespell:ignore
    ids=["valid", "invalid annotations", "invalid type"],
)
def test_refresh_keeps_existing_load_balancers(
    juju: Juju, specs: list[ExposureRecord], options: dict
):
    stored = store_as_released(juju)
    configure(juju, options)
    assert [services(each) for each in specs] == [("LoadBalancer", INTERNAL, INTERNAL)]
    assert record(juju).items() >= stored.items()


@pytest.mark.parametrize("option", ["false", "off?"])
def test_units_keep_tls_while_exposed_services_need_it(
    juju: Juju, specs: list[ExposureRecord], option: str, monkeypatch: pytest.MonkeyPatch
):
    configure(juju, EXPOSED)
    assert not wants_tls(juju, 1)
    juju.app_data[c.EXPOSURE_KEY] = json.dumps(record(juju) | {"needs_tls": True})
    report = ExternalReport(specs[-1].id)
    monkeypatch.setattr(kubernetes.services, "report", lambda *_: report)
    configure(juju, {**EXPOSED, "expose-external": option, "enable-tls": False})
    assert wants_tls(juju, 0) and wants_tls(juju, 1)


def wants_tls(juju: Juju, number: int) -> bool:
    context = juju.context(number)
    with context(context.on.update_status(), juju.state(number)) as manager:
        juju._secret_tools.model = manager.charm.model
        return collect(manager.charm._hook).tls.wanted


def test_invalid_option_does_not_change_passwordless_access(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    def is_open(options: dict) -> bool:
        juju.config = options
        settle(juju)
        assert juju.secret
        return passwords.parse(content(juju.secret)).is_open

    FakeUsers(juju, monkeypatch)
    option = "applications-without-password"
    configure(juju, {option: "old"})
    juju.related[21] = Related("old", {0: {}})
    assert not is_open({option: "none!"})
    assert is_open({option: "old"})
    assert is_open({option: "old", "maxmemory": "?!"})


def test_manual_sets_annotations_before_exposing():
    annotate, expose = f"{SHARED}=", "expose-external=loadbalancer"
    guides = [page for page in manual.PAGES if annotate in page and expose in page]
    assert guides and all(page.index(annotate) < page.index(expose) for page in guides)
