# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The whole charm on the ``valkey-client`` relation, read by the real requirer library."""

import json
import warnings
from typing import Any
from unittest import mock

import ops
import pytest
from ops import testing

import constants as c
import messages
from core.acl_policy import acl
from core.status_text import compose
from relations import valkey_client
from tests.unit.support.hook_tools import record_secret_reads
from tests.unit.support.juju import APP, WITHOUT_SERVICE, Juju, Related, host
from tests.unit.support.node_users import ALL_NODES, FakeUsers, content, juju_password, settle
from tests.unit.support.sweeps import sampled
from tests.unit.support.whole_charm import lose_primary
from workload.container import Workload

with warnings.catch_warnings():
    # pydantic warns about the library's fields.
    warnings.simplefilter("ignore")
    from dpcharmlibs import interfaces

SHOP = 21
ID, OTHER = "0123456789abcdef", "fedcba9876543210"
REQUEST = {"resource": "shop:*", "request-id": ID, "salt": "salt"}
USER = f"relation-{SHOP}-{ID}"
PRIMARY = f"{host(0)}:6379"


def v1(*requests: Any) -> dict[str, str]:
    return {"version": "v1", "requests": json.dumps(list(requests))}


def relate(
    juju: Juju, remote_app_data: dict[str, str], number: int = SHOP, app: str = "shop"
) -> None:
    """Create a relation with this request, and run hooks until it is served."""
    juju.related[number] = Related(app, {0: {}}, remote_app_data={})
    juju.client_event(0, "created", number)
    send_request(juju, remote_app_data, number)


def send_request(juju: Juju, remote_app_data: dict[str, str], number: int = SHOP) -> testing.State:
    juju.related[number].remote_app_data = dict(remote_app_data)
    juju.client_event(0, "changed", number)
    return settle(juju)


def remove_relation(juju: Juju, number: int = SHOP) -> None:
    juju.client_event(0, "broken", number)
    del juju.related[number]
    settle(juju)


def secrets(juju: Juju) -> dict[str | None, dict[str, str]]:
    return {secret.label: content(secret) for secret in juju.client_secrets}


def label(group: str, identity: str = ID) -> str:
    return f"valkey-client.{SHOP}.{identity}.{group}.secret"


def answers(juju: Juju) -> list[dict[str, str]]:
    return json.loads(juju.related[SHOP].local_app_data["requests"])


@pytest.fixture
def served(juju: Juju, nodes: FakeUsers) -> FakeUsers:
    """Return the users of the nodes after ``REQUEST`` has been answered."""
    relate(juju, v1(REQUEST))
    return nodes


def test_each_request_gets_user_on_every_node(juju: Juju, nodes: FakeUsers):
    second = {**REQUEST, "request-id": OTHER, "resource": "*"}
    relate(juju, v1(REQUEST, second))
    other = f"relation-{SHOP}-{OTHER}"
    for user in (USER, other):
        assert nodes.with_user(user) == ALL_NODES
    password = juju_password(juju, f"{USER}-password")
    assert secrets(juju) == {
        label("user"): {"username": USER, "password": password},
        label("tls"): {"tls": "false", "address": PRIMARY},
        label("user", OTHER): {
            "username": other,
            "password": juju_password(juju, f"{other}-password"),
        },
        label("tls", OTHER): {"tls": "false", "address": PRIMARY},
    }
    assert all(s.remote_grants == {SHOP: {"shop"}} for s in juju.client_secrets)
    for unit in range(3):
        assert f"user {USER} on #" in juju.file(unit, c.REDIS, c.USERS_ACL)
        assert "~shop:* &shop:*" in juju.file(unit, c.REDIS, c.USERS_ACL)
        assert not juju.related[SHOP].local_unit_data.get(unit, {}).keys() & {"hostname", "port"}
    bags = [juju.app_data, *juju.unit_data.values(), juju.related[SHOP].local_app_data]
    assert not [bag for bag in bags if password in str(bag)]


@pytest.mark.parametrize(
    "identity", sampled(["main_db", "Main", "a--b", "-a", "_", "7"], {"main_db"})
)
def test_any_documented_request_id_works(juju: Juju, nodes: FakeUsers, identity: str):
    """The ID becomes part of a secret key, where Juju allows fewer characters."""
    relate(juju, v1({**REQUEST, "request-id": identity}))
    user = f"relation-{SHOP}-{identity}"
    assert nodes.with_user(user) == ALL_NODES
    assert secrets(juju)[label("user", identity)]["username"] == user
    remove_relation(juju)
    assert juju.client_secrets == () and nodes.with_user(user) == set()


class Shop(ops.CharmBase):
    """A requirer charm that uses dpcharmlibs."""

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        request = interfaces.RequirerCommonModel(resource="shop:*", salt="salt")
        self.valkey = interfaces.ResourceRequirerEventHandler(
            self, "valkey", [request], interfaces.ValkeyResponseModel
        )
        on = self.valkey.on
        for event in (on.resource_created, on.endpoints_changed, on.authentication_updated):
            framework.observe(event, self._on_event)

    def _on_event(self, event: Any) -> None:
        SEEN.append(event.response)


SEEN: list[Any] = []
META = {"name": "shop", "requires": {"valkey": {"interface": "valkey_client"}}}


def read_as_requirer(juju: Juju, event: str = "changed") -> list[Any]:
    """Return the responses that the requirer library parses from the charm's databag."""
    local_app_data = dict(juju.related[SHOP].local_app_data)
    theirs, ids = set(), {}
    for secret in juju.client_secrets:
        ids[secret.id] = f"secret:theirs{len(ids)}"
        theirs.add(testing.Secret(content(secret), id=ids[secret.id]))
    for key, text in local_app_data.items():
        for ours, other in ids.items():
            text = text.replace(ours, other)
        local_app_data[key] = text
    relation = testing.Relation(
        "valkey",
        id=SHOP,
        remote_app_name=APP,
        remote_app_data=local_app_data,
        remote_units_data={0: {}},
        local_app_data=dict(juju.related[SHOP].remote_app_data or {}),
    )
    SEEN.clear()
    ctx = testing.Context(Shop, meta=META)
    state = testing.State(relations={relation}, secrets=theirs, leader=True)
    ctx.run(getattr(ctx.on, f"relation_{event}")(relation), state)
    return list(SEEN)


def test_requirer_library_reads_response(juju: Juju, served: FakeUsers):
    (read,) = read_as_requirer(juju)
    assert (read.request_id, read.resource, read.salt) == (ID, "shop:*", "salt")
    assert (read.username, read.tls) == (USER, False)
    assert read.password == juju_password(juju, f"{USER}-password")
    # Clients put the whole field into a URL, so it must be a single endpoint.
    assert read.endpoints == PRIMARY
    # No Service follows the replicas, and the host of a pod would not stay true.
    assert read.read_only_endpoints is None
    assert read.sentinel_endpoints == ",".join(f"{host(n)}:26379" for n in range(3))
    assert (read.mode, read.version) == ("sentinel", "7.0.15")
    # The response survives a round trip through the library's model.
    form = interfaces.DataContractV1[interfaces.ValkeyResponseModel]
    local_app_data = {
        "requests": answers(juju),
        "version": juju.related[SHOP].local_app_data["version"],
    }
    parsed = form.model_validate(local_app_data).model_dump(mode="json", exclude_none=True)
    assert parsed == local_app_data
    known = {field.replace("_", "-") for field in interfaces.ValkeyResponseModel.model_fields}
    assert all(answer.keys() <= known for answer in answers(juju))


def test_v0_request_gets_flat_response(juju: Juju, nodes: FakeUsers):
    relate(juju, {"database": "shop", "requested-secrets": '["username", "password"]'})
    local_app_data = juju.related[SHOP].local_app_data
    user = f"relation-{SHOP}-v0"
    assert nodes.with_user(user) == ALL_NODES
    ids = {secret.label: secret.id for secret in juju.client_secrets}
    wanted = {
        "database": "shop",
        "resource": "shop",
        "endpoints": PRIMARY,
        "sentinel-endpoints": ",".join(f"{host(n)}:26379" for n in range(3)),
        "mode": "sentinel",
        "version": "7.0.15",
        "secret-user": ids[f"valkey-client.{SHOP}.user.secret"],
        "secret-tls": ids[f"valkey-client.{SHOP}.tls.secret"],
    }
    own = {"served", "egress-subnets", "ingress-address", "private-address"}
    assert {key: text for key, text in local_app_data.items() if key not in own} == wanted
    response = interfaces.DataContractV0.model_validate(local_app_data)
    assert (response.resource, response.endpoints) == ("shop", PRIMARY)
    remove_relation(juju)
    assert juju.client_secrets == () and nodes.with_user(user) == set()


def test_upgrade_from_v0_to_v1_replaces_user(juju: Juju, nodes: FakeUsers):
    relate(juju, {"database": "shop"})
    send_request(juju, v1(REQUEST))
    settle(juju)
    local_app_data = juju.related[SHOP].local_app_data
    assert local_app_data["version"] == "v1" and not local_app_data.keys() & {
        "database",
        "endpoints",
        "secret-user",
    }
    assert set(secrets(juju)) == {label("user"), label("tls")}
    assert nodes.with_user(f"relation-{SHOP}-v0") == set()
    assert nodes.with_user(USER) == ALL_NODES


def test_withdrawn_request_removes_only_its_user(juju: Juju, nodes: FakeUsers):
    second = {**REQUEST, "request-id": OTHER}
    relate(juju, v1(REQUEST, second))
    send_request(juju, v1(second))
    settle(juju)
    assert set(secrets(juju)) == {label("user", OTHER), label("tls", OTHER)}
    assert nodes.with_user(USER) == set()
    assert set(nodes.killed) == {(host(n), USER) for n in range(3)}
    assert [answer["request-id"] for answer in answers(juju)] == [OTHER]
    send_request(juju, v1())
    settle(juju)
    assert juju.client_secrets == () and answers(juju) == []
    remove_relation(juju)
    assert "relation-" not in str(content(juju.secret))  # type: ignore[arg-type]


@pytest.mark.extended
def test_resumed_relation_gets_users_again(juju: Juju, served: FakeUsers):
    kept = juju.related[SHOP]
    remove_relation(juju)
    assert juju.client_secrets == ()
    juju.related[SHOP] = kept
    juju.client_event(0, "created", SHOP)
    send_request(juju, v1(REQUEST))
    assert served.with_user(USER) == ALL_NODES
    ids = {secret.label: secret.id for secret in juju.client_secrets}
    (answer,) = answers(juju)
    assert (answer["secret-user"], answer["secret-tls"]) == (ids[label("user")], ids[label("tls")])


@pytest.mark.extended
def test_redis_and_valkey_relations_coexist(juju: Juju, served: FakeUsers):
    juju.related[11] = Related("forum", {0: {"user-secrets": "1"}})
    for unit in range(3):
        juju.client_event(unit, "created", 11)
    # Both relations need a secret change in the same hook.
    send_request(juju, v1(REQUEST, {**REQUEST, "request-id": OTHER}))
    settle(juju)
    assert served.with_user("relation-11") == served.with_user(USER) == ALL_NODES
    assert served.with_user(f"relation-{SHOP}-{OTHER}") == ALL_NODES
    remove_relation(juju)
    assert served.with_user("relation-11") == ALL_NODES and served.with_user(USER) == set()
    assert set(secrets(juju)) == {"relation-11"}


@pytest.mark.parametrize(
    ("remote_app_data", "why"),
    [
        (
            v1({**REQUEST, "resource": "other:*"}),
            messages.WHY_PREFIX_CHANGED.format(resource="shop:*"),
        ),
        pytest.param(
            v1({**REQUEST, "resource": ["x"]}), messages.WHY_BAD_PREFIX, marks=pytest.mark.extended
        ),
        pytest.param(
            v1({**REQUEST, "entity-permissions": "x"}),
            messages.WHY_BAD_PERMISSIONS,
            marks=pytest.mark.extended,
        ),
        pytest.param(v1({"resource": "x"}), messages.WHY_BAD_ID, marks=pytest.mark.extended),
        ({"version": "v1", "requests": "{"}, messages.WHY_NOT_A_LIST),
        pytest.param({"version": "v9"}, messages.WHY_BAD_VERSION, marks=pytest.mark.extended),
    ],
)
def test_request_that_becomes_invalid_is_reported_and_still_served(
    juju: Juju, served: FakeUsers, remote_app_data: dict[str, str], why: str
):
    before, given = dict(juju.related[SHOP].local_app_data), secrets(juju)
    after = send_request(juju, remote_app_data)
    noted = testing.ActiveStatus(
        compose([messages.BAD_REQUEST.format(app="shop", why=why), WITHOUT_SERVICE], APP)
    )
    assert after.app_status == noted and after.unit_status == testing.ActiveStatus()
    assert juju.update_status(0).app_status == noted
    assert (juju.related[SHOP].local_app_data, secrets(juju)) == (before, given)
    assert served.with_user(USER) == ALL_NODES
    # Endpoints are still updated after a failover.
    lose_primary(juju)
    juju.update_status(0)
    assert answers(juju)[0]["endpoints"] == f"{host(1)}:6379"
    assert send_request(juju, v1(REQUEST)).app_status != noted


def test_invalid_request_is_reported_and_not_served(juju: Juju, nodes: FakeUsers):
    relate(juju, v1({**REQUEST, "resource": "a b"}))
    after = settle(juju)
    text = messages.BAD_REQUEST.format(app="shop", why=messages.WHY_BAD_PREFIX)
    assert after.app_status == testing.ActiveStatus(text)
    assert juju.client_secrets == () and "requests" not in juju.related[SHOP].local_app_data


def release(juju: Juju, revision: int, group: str = "user") -> None:
    """Run secret-remove, which signals that no client tracks a revision any more."""
    (secret,) = [s for s in juju.client_secrets if s.label == label(group)]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ops.SecretRemoveEvent, "remove_revision", lambda _: None)
        juju.run(juju.leader, lambda on, _: on.secret_remove(secret, revision=revision))


def test_old_password_works_until_revision_is_obsolete(juju: Juju, served: FakeUsers):
    before = juju_password(juju, f"{USER}-password")
    assert juju.action(0, "rotate-passwords", user=USER) == {"users": USER}
    after = settle(juju)
    password = juju_password(juju, f"{USER}-password")
    assert secrets(juju)[label("user")] == {"username": USER, "password": password}
    both = {acl.digest(before), acl.digest(password)}
    assert password != before and all(served.users[p][USER] == both for p in ALL_NODES)
    waits = messages.ROTATING_CLIENT.format(apps="shop")
    assert after.app_status == testing.MaintenanceStatus(waits)
    # Removal of another secret's revision, or of an unrelated revision, has no effect.
    release(juju, 1, "tls")
    release(juju, 7)
    settle(juju)
    assert all(served.users[p][USER] == both for p in ALL_NODES)
    release(juju, 1)
    after = settle(juju)
    assert all(served.users[p][USER] == {acl.digest(password)} for p in ALL_NODES)
    assert after.app_status == testing.ActiveStatus(WITHOUT_SERVICE)


def test_new_password_is_shared_after_all_nodes_accept_it(juju: Juju, served: FakeUsers):
    before = juju_password(juju, f"{USER}-password")
    juju.action(0, "rotate-passwords", user=USER)
    for unit in (0, 1, 0, 2):
        juju.update_status(unit)
        assert secrets(juju)[label("user")]["password"] == before
    juju.update_status(0)
    given = secrets(juju)[label("user")]["password"]
    assert given != before and all(acl.digest(given) in served.users[p][USER] for p in ALL_NODES)


@pytest.mark.extended
def test_second_rotation_revokes_oldest_password(juju: Juju, served: FakeUsers):
    seen = [juju_password(juju, f"{USER}-password")]
    for _ in range(2):
        juju.action(0, "rotate-passwords", user=USER)
        settle(juju)
        seen.append(juju_password(juju, f"{USER}-password"))
    wanted = {acl.digest(password) for password in seen[1:]}
    assert len(set(seen)) == 3 and all(served.users[p][USER] == wanted for p in ALL_NODES)


@pytest.mark.extended
def test_new_leader_finishes_rotation(juju: Juju, served: FakeUsers):
    juju.action(0, "rotate-passwords", user=USER)
    juju.leader = 1
    for _ in range(4):
        for unit in (2, 0, 1):
            juju.run(unit, lambda on, state: on.relation_changed(juju.peers(state)))
    password = juju_password(juju, f"{USER}-password")
    assert secrets(juju)[label("user")]["password"] == password
    with mock.patch.object(Workload, "notify") as notify:
        release(juju, 1)
    notify.assert_called_once()
    juju.update_status(1)
    for unit in (0, 2, 1):
        juju.run(unit, lambda on, state: on.relation_changed(juju.peers(state)))
    assert all(served.users[p][USER] == {acl.digest(password)} for p in ALL_NODES)


@pytest.mark.parametrize("unit", [0, 1])
def test_unit_that_has_read_client_secret_releases_old_revision(
    juju: Juju, served: FakeUsers, unit: int
):
    """``ops.testing`` sends no secret-changed to an owner, as Juju does; the lab tests that."""
    juju.action(0, "rotate-passwords", user=USER)
    settle(juju)
    (secret,) = [s for s in juju.client_secrets if s.label == label("user")]
    assert secret.tracked_content != secret.latest_content
    after = juju.update_status(unit)
    assert after.get_secret(label=label("user")).tracked_content == secret.latest_content


def test_revoking_ends_all_earlier_passwords_within_action(juju: Juju, served: FakeUsers):
    juju.action(0, "rotate-passwords", user=USER)
    settle(juju)
    earlier = served.users[host(0), c.REDIS][USER]
    # Neither this rotation, nor the one above, delays it.
    juju.action(0, "rotate-passwords")
    admin = juju_password(juju, "redis-password")
    assert juju.action(0, "rotate-passwords", user=USER, revoke=True) == {"users": USER}
    password = juju_password(juju, f"{USER}-password")
    assert len(earlier) == 2 and acl.digest(password) not in earlier
    assert all(served.users[p][USER] == {acl.digest(password)} for p in ALL_NODES)
    juju.update_status(0)
    assert secrets(juju)[label("user")]["password"] == password
    assert json.loads(juju_password(juju, "next"))["admin"] != admin


@pytest.mark.parametrize("params", [{}, {"user": "default"}, {"client-certificate": True}])
def test_revoking_needs_relation_user(juju: Juju, params: dict[str, Any]):
    with pytest.raises(testing.ActionFailed, match=messages.REVOKE_NEEDS_RELATION_USER):
        juju.action(0, "rotate-passwords", revoke=True, **params)


def test_obsolete_secret_revisions_are_removed(juju: Juju, served: FakeUsers):
    seen = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ops.SecretRemoveEvent, "remove_revision", lambda event: seen.append(event))
        for secret in juju.client_secrets:
            juju.run(0, lambda on, _, s=secret: on.secret_remove(s, revision=1))
    assert {event.secret.label for event in seen} == {label("user"), label("tls")}


@pytest.mark.extended
def test_leader_does_not_track_shared_secrets(juju: Juju, nodes: FakeUsers, monkeypatch):
    """A secret revision tracked by the leader would never become obsolete.

    The old password in that revision would then stay valid forever.
    """
    read = record_secret_reads(monkeypatch)
    relate(juju, v1(REQUEST))
    juju.action(0, "rotate-passwords", user=USER)
    settle(juju)
    release(juju, 1)
    remove_relation(juju)
    assert juju.client_secrets == () and set(read) == {c.SECRET_LABEL}


def test_leader_publishes_new_primary_after_failover(juju: Juju, served: FakeUsers):
    for unit in range(3):
        juju.update_status(unit)
    lose_primary(juju)
    juju.update_status(0)
    (read,) = read_as_requirer(juju)
    assert read.endpoints == f"{host(1)}:6379"


def test_missed_endpoint_update_is_published_by_next_hook(
    juju: Juju, served: FakeUsers, monkeypatch
):
    """This happens when a switchover uses up the hook's time budget."""
    juju.update_status(0)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(valkey_client, "reply", lambda *_: None)
        juju.action(0, "switchover", unit="redis-k8s/1")
    assert answers(juju)[0]["endpoints"] == PRIMARY
    for _ in range(3):
        juju.cluster.eventually(juju.cluster.is_settled, "the cluster is stable")
        juju.update_status(0)
    assert answers(juju)[0]["endpoints"] == f"{host(1)}:6379"
