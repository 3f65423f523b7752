# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Users and databags of the ``redis`` relation, also with failing hooks."""

import random

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.acl_policy import acl
from core.acl_policy.acl import (
    ADMIN_ALIAS,
    NO_PASSWORD,
    AnonymousAccess,
    Credentials,
    User,
    digest,
)
from core.state import ClientsView, ClusterState, PasswordsView
from core.steps import PublishAppData, PublishUnitData, SetAppData, Step
from core.values import redis_interface
from core.values.access import PLAIN, Mode, ServedCertificate, TlsRecord, TlsView
from core.values.pod import ServiceView
from core.values.redis_interface import Client
from core.values.valkey_interface import ClientRequest, ValkeyClient
from decisions import plan
from decisions.clients import client_access, primary_service, redis_clients
from decisions.clients.client_access import RevokeSecret
from decisions.clients.connection_details import sentinel_addresses
from decisions.clients.redis_clients import ShareCredentials
from decisions.security import password_rotation
from decisions.security.password_rotation import ChangeRelationUsers, CreateUsersOnPeers
from loop import status
from tests.unit.support.application import CLIENT_PLANNERS, HOSTS, Application
from tests.unit.support.plans import of_kind
from tests.unit.support.states import (
    APP,
    CREDENTIALS,
    H0,
    H1,
    H2,
    at_rest,
    with_redis,
    with_sentinels,
)
from tests.unit.support.sweeps import seeds

NAME = APP
"""The primary Service's name; like the test hosts, it has no domain."""
RELATION_USER = User("relation-1", by="an application", rights=acl.RULES)
WITH_RELATION_USER = password_rotation.with_relation_users(
    CREDENTIALS, {RELATION_USER: "client-pw"}, gone=()
)
UNIT_DATA = {
    redis_interface.HOST: NAME,
    redis_interface.PORT: "6379",
    redis_interface.SUPPORTS_SECRETS: "1",
}
APP_DATA = {
    redis_interface.LEADER_HOST: NAME,
    redis_interface.PORT: "6379",
    redis_interface.SUPPORTS_SECRETS: "1",
    redis_interface.TLS: "false",
    redis_interface.SENTINELS: ",".join(f"{host}:26379" for host in HOSTS),
    redis_interface.SENTINEL_NAME: APP,
}
SERVED = Client(
    1,
    "shop",
    supports_secrets={"shop/0": True},
    taken={"shop/0": "1"},
    unit_data=UNIT_DATA,
    app_data={**APP_DATA, redis_interface.USER: "secret:abc", redis_interface.USER_VERSION: "1"},
)
UNSERVED = replace(SERVED, app_data=APP_DATA, taken={})
NEW = replace(SERVED, app_data={}, taken={})
OLD = Client(2, "old", supports_secrets={"old/0": False}, unit_data=UNIT_DATA, app_data=APP_DATA)


def related(
    *clients: Client,
    credentials: Credentials = WITH_RELATION_USER,
    host: str = H0,
    is_leader: bool = True,
    serials: dict[str, int] | None = None,
    open_to: frozenset[str] = frozenset(),
    name: str = NAME,
    **changes: object,
) -> ClusterState:
    """Return a stable state with related clients."""
    reached = dict.fromkeys(HOSTS, credentials.serial)
    view = ClientsView(clients, name=name, open_to=open_to)
    state = replace(
        at_rest(host=host, is_leader=is_leader),
        credentials=credentials,
        service=ServiceView(leads_to=H0),
        clients=view,
    ).with_passwords(serials=reached if serials is None else serials)
    return replace(state, **changes)  # type: ignore[arg-type]


def leader_steps(state: ClusterState) -> list[Step]:
    return list(client_access.leader_steps(state))


def publish(relation: int, values: dict[str, str]) -> PublishAppData:
    return PublishAppData("redis", relation, tuple(sorted(values.items())))


def publish_unit(relation: int, values: dict[str, str]) -> PublishUnitData:
    return PublishUnitData("redis", relation, tuple(sorted(values.items())))


# The primary's address


def test_client_with_current_relation_data_needs_no_steps():
    for is_leader in (True, False):
        assert plan.next_steps(related(SERVED, is_leader=is_leader)) == ()


@pytest.mark.parametrize("is_leader", [True, False])
def test_every_unit_publishes_primary_address(is_leader: bool):
    new = Client(1, "shop")
    state = related(new, credentials=CREDENTIALS, is_leader=is_leader, host=H1)
    assert publish_unit(1, UNIT_DATA) in plan.next_steps(state)


def test_sentinel_addresses_outlast_all_units_if_juju_removes_the_lowest():
    state = replace(related(SERVED), removes_lowest_units=True)
    expected = ",".join(f"{host}:26379" for host in (*HOSTS, f"{APP}-endpoints"))
    assert sentinel_addresses(state) == expected


def test_primary_host_is_published_without_service():
    client = replace(SERVED, unit_data={**UNIT_DATA, redis_interface.HOST: H0})
    moved = replace(
        related(client, is_leader=False, host=H2, name=""),
        **{k: getattr(at_rest(host=H2, of=H1), k) for k in ("redis", "sentinels")},
    )
    assert list(redis_clients.unit_steps(moved)) == [
        publish_unit(1, {"hostname": H1, "epoch": "1"})
    ]


def test_published_address_stays_while_primary_is_unknown():
    client = replace(SERVED, unit_data={**UNIT_DATA, redis_interface.HOST: H0})
    state = related(client, name="")
    assert list(redis_clients.unit_steps(with_redis(state, h0=None))) == []
    assert leader_steps(with_redis(state, h0=None)) == []


def test_departing_unit_publishes_nothing():
    client = Client(1, "shop")
    state = related(client, leaving=frozenset({H0}), planned=(H1, H2))
    assert list(redis_clients.unit_steps(state)) == []
    assert leader_steps(state) == []


@pytest.mark.parametrize(
    ("report", "name", "steps"),
    [
        (ServiceView(H0), "", (SetAppData(c.SERVICE_HOST_KEY, NAME),)),
        (ServiceView(H0), NAME, ()),
        (ServiceView(H1, "timeout"), NAME, ()),
        (ServiceView("", "403", forbidden=True), NAME, (SetAppData(c.SERVICE_HOST_KEY, ""),)),
        (ServiceView(H1, "timeout"), "", ()),
        # If the pod agent's report on the Service is inconclusive, clients keep the Service name.
        (ServiceView(H1), NAME, ()),
        (ServiceView("", "timeout"), NAME, ()),
        (ServiceView(), NAME, ()),
    ],
)
def test_leader_records_whether_service_routes_to_primary(report, name, steps):
    host, since = (NAME, {}) if name else (H0, {redis_interface.EPOCH: "1"})
    client = replace(
        SERVED,
        unit_data={**UNIT_DATA, redis_interface.HOST: host, **since},
        app_data={**SERVED.app_data, redis_interface.LEADER_HOST: host, **since},
    )
    state = related(client, name=name, service=report)
    assert tuple(leader_steps(state)) == steps


def test_service_name_uses_domain_of_hosts():
    host = "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
    assert (
        primary_service.service_host(ClusterState(app=APP, host=host))
        == "redis-k8s.demo.svc.cluster.local"
    )


# Users


def test_only_client_with_secret_support_gets_user():
    state = related(UNSERVED, OLD, credentials=CREDENTIALS)
    assert leader_steps(state) == [ChangeRelationUsers((RELATION_USER,))]


def test_users_are_created_early_for_relations_without_units():
    new = Client(1, "shop")
    able = Client(3, "able", supports_secrets={"able/0": True})
    old = Client(4, "old", supports_secrets={"old/0": False})
    steps = leader_steps(related(new, old, credentials=CREDENTIALS))
    assert not of_kind(steps, ChangeRelationUsers)
    steps = leader_steps(related(new, old, able, credentials=CREDENTIALS))
    (change,) = of_kind(steps, ChangeRelationUsers)
    assert [user.name for user in change.new] == ["relation-1", "relation-3"]
    for supports_secrets in ({}, {"shop/0": False}):
        steps = leader_steps(related(replace(new, supports_secrets=supports_secrets)))
        assert not of_kind(steps, ChangeRelationUsers, ShareCredentials)
    steps = leader_steps(related(replace(new, supports_secrets={"shop/0": True})))
    assert ShareCredentials(1, RELATION_USER.name, 1) in steps


def test_one_unit_with_secret_support_is_enough():
    mixed = replace(UNSERVED, supports_secrets={"shop/0": False, "shop/1": True})
    assert leader_steps(related(mixed, credentials=CREDENTIALS)) == [
        ChangeRelationUsers((RELATION_USER,))
    ]


def test_user_changes_are_batched():
    clients = [
        Client(n, f"app{n}", supports_secrets={f"app{n}/0": True}, unit_data=UNIT_DATA)
        for n in range(2, 12)
    ]
    steps = leader_steps(related(*clients))
    (change,) = of_kind(steps, ChangeRelationUsers)
    assert [user.name for user in change.new] == [f"relation-{n}" for n in range(2, 12)]
    assert change.gone == ("relation-1",)
    # The secret must be revoked before its user is removed, because afterwards the charm has no
    # reference to the secret.
    assert steps.index(RevokeSecret("relation-1")) < steps.index(change)


def test_relation_1_and_relation_10_are_distinct():
    ten = replace(SERVED, id=10, app_data=APP_DATA)
    state = related(SERVED, ten)
    (change,) = of_kind(leader_steps(state), ChangeRelationUsers)
    assert [user.name for user in change.new] == ["relation-10"]
    assert change.gone == ()


@pytest.mark.parametrize(
    "changes",
    [
        {"passwords": PasswordsView(written=CREDENTIALS)},
        {"passwords": PasswordsView(are_committed=False)},
        {"units_known": False},
        {"is_leader": False},
        # A departing unit sees no relations, although the application still has them.
        {"leaving": frozenset({H0}), "planned": (H1, H2)},
    ],
    ids=lambda changes: next(iter(changes)),
)
@pytest.mark.parametrize(
    "clients",
    [
        ClientsView((replace(SERVED, id=5, app_data=APP_DATA),), name=NAME),
        ClientsView(valkey=(ValkeyClient(5, "shop", (ClientRequest("a", "*", ""),)),), name=NAME),
    ],
    ids=["redis", "valkey-client"],
)
def test_users_do_not_change_on_incomplete_state(clients: ClientsView, changes):
    complete = replace(related(), clients=clients)
    assert of_kind(leader_steps(complete), ChangeRelationUsers)
    state = replace(complete, **changes)
    assert not of_kind(leader_steps(state), ChangeRelationUsers, RevokeSecret)


def test_secret_changes_once_per_hook():
    credentials = replace(WITH_RELATION_USER, next={"default": "next-pw"})
    state = related(replace(SERVED, id=5, app_data=APP_DATA), credentials=credentials)
    assert list(password_rotation.leader_steps(state)) != []
    assert not of_kind(leader_steps(state), ChangeRelationUsers)


def test_credentials_are_shared_after_all_nodes_have_user():
    # Only the leader has applied the new secret revision so far.
    state = related(NEW, serials={H0: WITH_RELATION_USER.serial})
    steps = leader_steps(state)
    assert steps == [
        CreateUsersOnPeers(("relation-1",), (H1, H2), (H1, H2)),
        ShareCredentials(1, "relation-1", 1),
        publish(1, APP_DATA),
    ]
    reached = related(NEW)
    assert leader_steps(reached) == steps[1:]
    assert steps[0].aborts_plan


def test_user_creation_skips_unit_that_is_down():
    state = with_sentinels(with_redis(related(NEW, serials={H0: 2}), h2=None), h2=None)
    first, *_ = leader_steps(state)
    assert first == CreateUsersOnPeers(("relation-1",), (H1,), (H1,))


def test_nothing_is_published_without_primary():
    assert leader_steps(with_redis(related(NEW), h0=None)) == []


def test_published_data_follows_tls_state():
    serves = ServedCertificate("cert", "ca")
    record = TlsRecord(Mode.TLS, ("-----CA-----",), redis=serves, sentinel=serves)
    view = TlsView(active=True, records=dict.fromkeys((H1, H2), record))
    state = related(SERVED, tls=replace(view, records={**view.records, H0: record}))
    (step,) = leader_steps(state)
    assert step == publish(1, {redis_interface.TLS: "true", redis_interface.CA: "-----CA-----\n"})
    # Clients keep using plain text until the primary serves TLS.
    plain = replace(record, redis=PLAIN)
    late = related(SERVED, tls=replace(view, records={**view.records, H0: plain}))
    assert leader_steps(late) == []
    back = replace(
        SERVED, app_data={**SERVED.app_data, redis_interface.TLS: "true", redis_interface.CA: "x"}
    )
    (step,) = leader_steps(related(back))
    assert step == publish(1, {redis_interface.TLS: "false", redis_interface.CA: ""})


def test_existing_relation_announces_secret_support_after_user_exists():
    served = {redis_interface.LEADER_HOST: H0}
    before = replace(UNSERVED, app_data=served)
    (step,) = of_kind(leader_steps(related(before)), PublishAppData)
    assert redis_interface.SUPPORTS_SECRETS not in dict(step.values)
    after = replace(
        before,
        app_data={**served, redis_interface.USER: "secret:abc", redis_interface.USER_VERSION: "1"},
    )
    (step,) = of_kind(leader_steps(related(after)), PublishAppData)
    assert dict(step.values)[redis_interface.SUPPORTS_SECRETS] == "1"


# Clients without password support


def test_passwordless_client_is_rejected_by_default():
    state = related(SERVED, OLD)
    assert leader_steps(state) == []
    assert redis_clients.refused(state) == ("old",) and redis_clients.anonymous_apps(state) == ()
    (shown,) = status.app_statuses(state)
    assert (shown.name, shown.message) == ("blocked", messages.OLD_LIBRARY.format(apps="old"))


ALLOWED = frozenset({"old"})
OPEN_ACCESS = AnonymousAccess(acl.REDIS_CLIENT_RULES, since=0)
OPENED = password_rotation.with_relation_users(CREDENTIALS, {}, (), OPEN_ACCESS)


def test_custom_primary_name_is_published():
    state = related(SERVED)
    state = replace(state, config=replace(state.config, primary_name="primary"))
    assert leader_steps(state) == [publish(1, {redis_interface.SENTINEL_NAME: "primary"})]


def test_allow_list_makes_default_user_passwordless_with_restricted_acl():
    old = replace(OLD, app_data={}, unit_data={})
    state = related(old, credentials=CREDENTIALS, open_to=ALLOWED)
    (change,) = leader_steps(state)
    assert change == ChangeRelationUsers(anonymous=OPEN_ACCESS)
    # The address is published only after passwordless access is enabled.
    assert list(redis_clients.unit_steps(state)) == []
    state = related(old, credentials=OPENED, open_to=ALLOWED, serials={H0: 2})
    assert list(redis_clients.unit_steps(state)) == [publish_unit(2, UNIT_DATA)]
    assert leader_steps(state) == [
        CreateUsersOnPeers((ADMIN_ALIAS, "default"), (H1, H2), (H1, H2)),
        publish(2, APP_DATA),
    ]
    state = related(OLD, credentials=OPENED, open_to=ALLOWED)
    (shown,) = status.app_statuses(state)
    assert (shown.name, shown.message) == ("active", messages.OPEN.format(apps="old"))


@pytest.mark.parametrize(
    ("clients", "open_to"),
    [
        # The relation ended, the option was reset, or the client's library was upgraded.
        ((SERVED,), ALLOWED),
        ((SERVED, OLD), frozenset()),
        ((SERVED, replace(OLD, supports_secrets={"old/0": True})), ALLOWED),
        ((), ALLOWED),
    ],
)
def test_passwordless_access_closes_when_unneeded(clients, open_to):
    opened = password_rotation.with_relation_users(WITH_RELATION_USER, {}, (), OPEN_ACCESS)
    state = related(*clients, credentials=opened, open_to=open_to)
    (change,) = of_kind(leader_steps(state), ChangeRelationUsers)
    assert change.anonymous == AnonymousAccess("", since=0)


def from_legacy(*clients: Client, was_open: bool = True, kept: tuple[int, ...] = (), **changes):
    """Return the state after a refresh from the legacy charm with passwords disabled."""
    state = related(*clients, credentials=changes.pop("credentials", CREDENTIALS), **changes)
    view = replace(state.clients, was_open=was_open, kept_open=frozenset(kept))
    return replace(state, clients=view)


def test_legacy_clients_keep_passwordless_access():
    opens = ChangeRelationUsers(anonymous=OPEN_ACCESS)
    state = from_legacy(OLD).with_passwords(are_in_databag=True)
    # The peer data stays unchanged while units of the legacy charm may read it.
    assert leader_steps(state) == [opens]
    assert leader_steps(from_legacy(OLD)) == [
        SetAppData(c.OPEN_KEY, "2"),
        SetAppData(c.CLOSED_KEY, ""),
        opens,
    ]
    assert leader_steps(from_legacy(OLD, was_open=False, kept=(2,))) == [opens]
    state = from_legacy(OLD, was_open=False, kept=(2,), credentials=OPENED)
    assert plan.next_steps(state) == ()
    (shown,) = status.app_statuses(state)
    assert (shown.name, shown.message) == ("active", messages.OPEN_STILL.format(apps="old"))


def test_new_relation_does_not_inherit_passwordless_access():
    later = replace(OLD, id=3, app="later")
    state = from_legacy(OLD, later, was_open=False, kept=(2,))
    assert redis_clients.anonymous_apps(state) == ("old",) and redis_clients.refused(state) == (
        "later",
    )


@pytest.mark.parametrize("was_open", [True, False])
@pytest.mark.parametrize(("chosen", "anonymous_apps"), [("old", ("old",)), ("none", ())])
def test_option_overrides_legacy_passwordless_access(
    chosen: str, anonymous_apps: tuple[str, ...], was_open: bool
):
    state = from_legacy(OLD, was_open=was_open, kept=(2,), open_to=frozenset({chosen}))
    assert redis_clients.anonymous_apps(state) == anonymous_apps
    assert SetAppData(c.OPEN_KEY, "") in leader_steps(state)


def test_ended_relation_is_dropped_from_passwordless_list():
    assert SetAppData(c.OPEN_KEY, "") in leader_steps(from_legacy(was_open=False, kept=(2,)))
    assert SetAppData(c.OPEN_KEY, "") in leader_steps(from_legacy())


def test_passwordless_client_is_rejected_with_tls():
    base = related(OLD, credentials=CREDENTIALS, open_to=ALLOWED)
    state = replace(base, config=replace(base.config, tls=True))
    assert not of_kind(leader_steps(state), ChangeRelationUsers)
    assert redis_clients.refused_clients(state) == messages.OLD_LIBRARY_TLS.format(apps="old")


def test_separate_admin_user_remains_after_passwordless_access_ends():
    assert CREDENTIALS.administrator(c.REDIS) == "default"
    closed = password_rotation.with_relation_users(OPENED, {}, (), AnonymousAccess("", 0))
    for credentials in (OPENED, closed):
        assert credentials.administrator(c.REDIS) == ADMIN_ALIAS
        assert credentials.administrator(c.SENTINEL) == "default"
        entries = {entry.name: entry for entry in credentials.acl(c.REDIS)}
        assert entries[ADMIN_ALIAS].digests == (digest("admin-pw"),)
        assert entries[ADMIN_ALIAS].rights == "~* &* +@all"
        assert ADMIN_ALIAS not in {entry.name for entry in credentials.acl(c.SENTINEL)}
    (open_rule,) = [entry for entry in OPENED.acl(c.REDIS) if entry.name == "default"]
    assert open_rule.rights.split()[0] == NO_PASSWORD and "-@admin" in open_rule.rights
    (closed_rule,) = [entry for entry in closed.acl(c.REDIS) if entry.name == "default"]
    assert closed_rule == [e for e in CREDENTIALS.acl(c.REDIS) if e.name == "default"][0]


# Simulations with random hook order and failures


def databag(app: Application, number: int) -> dict[str, str]:
    return app.juju.redis_relations[number].app_data


def passwords_in_use(app: Application) -> dict[int, str]:
    relations = app.juju.redis_relations
    return {n: each.password_in_use for n, each in relations.items() if each.password_in_use}


def is_passwordless(app: Application, host: str) -> bool:
    return NO_PASSWORD in app.units[host].nodes[c.REDIS].accepted["default"]


@seeds(40)
def test_ten_relations_are_added_and_removed_despite_hook_failures(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    numbers = [app.juju.relate(f"app{n}") for n in range(10)]
    app.run_random_hooks(rng, failure_rate=0.4)
    assert all(databag(app, n)[redis_interface.USER] for n in numbers)
    assert set(app.juju.client_secrets) == {f"relation-{n}" for n in numbers}
    for number in numbers:
        app.juju.run_client_hook(number)
    assert len(set(passwords_in_use(app).values())) == 10
    for number in numbers:
        del app.juju.redis_relations[number]
        if rng.random() < 0.5:
            app.run_hook(rng.choice(HOSTS), rng.randrange(6))
    app.run_random_hooks(rng, failure_rate=0.4)
    assert app.relation_users() == {host: set() for host in HOSTS}
    assert app.juju.client_secrets == {} and app.juju.secret.relation_users == ()
    assert app.juju.secret.passwords.keys() == CREDENTIALS.passwords.keys()


def with_served(rng: random.Random, *names: str) -> Application:
    """Return an application with clients that have read their credentials."""
    app = Application(CLIENT_PLANNERS)
    numbers = [app.juju.relate(name) for name in names]
    app.run_random_hooks(rng)
    for number in numbers:
        app.juju.run_client_hook(number)
    return app


@seeds(40)
def test_client_password_stays_valid_during_rotation(seed: int):
    rng = random.Random(seed)
    app = with_served(rng, "one", "two")
    before = passwords_in_use(app)
    new = {"relation-1": "second", "default": "another-admin-pw"}
    app.start_rotation(new)
    app.run_random_hooks(rng, failure_rate=0.3)
    # The old password stays valid until this client confirms the new one.
    for _ in range(5):
        app.juju.run_client_hook(2)
        for host in HOSTS:
            app.run_hook(host)
    if passwords_in_use(app)[1] == before[1]:
        assert "relation-1" in app.juju.secret.previous
        assert "default" not in app.juju.secret.previous
    app.juju.run_client_hook(1)
    app.run_random_hooks(rng, failure_rate=0.3)
    assert app.juju.secret.previous == {} and app.juju.secret.next == {}
    assert passwords_in_use(app) == {1: "second", 2: before[2]}
    wanted = {digest("second")}
    assert all(
        nodes[c.REDIS].accepted["relation-1"] == wanted for nodes in app.running_nodes().values()
    )


@seeds(20)
def test_requested_password_change_happens_once(seed: int):
    rng = random.Random(seed)
    app = with_served(rng, "one", "two")
    before = passwords_in_use(app)
    app.juju.redis_relations[1].unwanted_versions = frozenset({"1"})
    app.run_random_hooks(rng, failure_rate=0.3)
    app.juju.run_client_hook(1)
    app.run_random_hooks(rng, failure_rate=0.3)
    assert [databag(app, n)[redis_interface.USER_VERSION] for n in (1, 2)] == ["2", "1"]
    assert passwords_in_use(app)[1] != before[1] and passwords_in_use(app)[2] == before[2]
    assert app.juju.secret.previous == {} and app.juju.secret.next == {}


def test_slow_client_does_not_block_other_rotations():
    app = with_served(random.Random(0), "slow")
    app.start_rotation({"relation-1": "second"})
    for host in HOSTS * 4:
        app.run_hook(host)
    state = app.collect(H0)
    assert password_rotation.is_settled(state) and password_rotation.is_rotating(state)
    assert client_access.rotating(state) == messages.ROTATING_CLIENT.format(apps="slow")
    app.start_rotation({"default": "third"})
    for host in HOSTS * 4:
        app.run_hook(host)
    assert app.juju.secret["default"] == "third"
    assert app.juju.secret.previous == {"relation-1": passwords_in_use(app)[1]}


def test_relation_removed_during_rotation_is_cleaned_up():
    for hooks in range(8):
        rng = random.Random(hooks)
        app = with_served(rng, "one")
        app.start_rotation({"relation-1": "second"})
        for _ in range(hooks):
            app.run_hook(rng.choice(HOSTS))
        del app.juju.redis_relations[1]
        app.run_random_hooks(rng)
        assert app.relation_users() == {host: set() for host in HOSTS}
        assert app.juju.client_secrets == app.juju.secret.previous == app.juju.secret.next == {}


@seeds(20)
def test_restarted_unit_gets_users_created_while_down(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    app.stop_pod(H2)
    number = app.juju.relate("one")
    for _ in range(40):
        app.run_hook(rng.choice([H0, H1]), rng.randrange(8) if rng.random() < 0.3 else None)
    assert redis_interface.USER in databag(app, number)
    app.juju.run_client_hook(number)
    app.start_pod(H2)
    app.check()
    app.run_random_hooks(rng)
    assert app.relation_users() == {host: {"relation-1"} for host in HOSTS}


@seeds(40)
def test_passwordless_access_lasts_only_while_needed(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    app.passwordless_apps = frozenset({"old"})
    new = app.juju.relate("new")
    app.run_random_hooks(rng, failure_rate=0.3)
    assert app.passwordless_users() == set() and app.juju.secret.anonymous is None
    old = app.juju.relate("old", supports_secrets=False)
    app.run_random_hooks(rng, failure_rate=0.3)
    assert all(is_passwordless(app, host) for host in HOSTS)
    assert (
        redis_interface.USER not in databag(app, old)
        and databag(app, old)[redis_interface.LEADER_HOST]
    )
    assert databag(app, new)[redis_interface.USER]
    app.juju.redis_relations[old].supports_secrets["old/1"] = True
    app.run_random_hooks(rng, failure_rate=0.3)
    assert all(is_passwordless(app, host) for host in HOSTS) and redis_interface.USER in databag(
        app, old
    )
    app.juju.redis_relations[old].supports_secrets["old/0"] = True
    app.run_random_hooks(rng, failure_rate=0.3)
    assert app.passwordless_users() == set()
    for nodes in app.running_nodes().values():
        known = nodes[c.REDIS].accepted
        assert known["default"] == known[ADMIN_ALIAS] == {digest("admin-pw")}
