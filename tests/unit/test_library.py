# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``redis`` charm library, against current and legacy providers."""

import ast
import dataclasses
import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import Any
from unittest.mock import Mock

import ops
import pytest
from ops import testing

from charms.redis_k8s.v0 import redis
from tests.unit.support.client_charm import META, Client

pytestmark = pytest.mark.hooks

HOST = "redis-k8s.demo.svc.cluster.local"
USER = {"username": "relation-1", "password": "p@ss/wörd", "version": "4"}
LOGIN = "relation-1:p%40ss%2Fw%C3%B6rd"
LEGACY_UNIT = {"hostname": HOST, "port": "6379"}
UNIT = {**LEGACY_UNIT, "user-secrets": "1"}
APP = {"leader-host": HOST, "user-secrets": "1", "tls": "false"}
JUJU_WITHOUT_SECRETS = "2.9.50"


@pytest.fixture
def ctx() -> testing.Context[Client]:
    return testing.Context(Client, meta=META)


def secret(content: Mapping[str, str] = USER, **changes: Any) -> testing.Secret:
    return testing.Secret(dict(content), **changes)


def related(
    app: Mapping[str, str],
    units: Mapping[int, Mapping[str, str]] = MappingProxyType({0: UNIT}),
    own: Mapping[str, str] | None = None,
) -> testing.Relation:
    """Return a relation with the provider's databags filled in."""
    return testing.Relation(
        "redis",
        remote_app_name="redis-k8s",
        remote_app_data=dict(app),
        remote_units_data={n: dict(data) for n, data in units.items()},
        local_unit_data={**testing.Relation("redis").local_unit_data, **(own or {})},
    )


def ready(app: Mapping[str, str] | None = None) -> tuple[testing.Relation, testing.Secret]:
    """Return a relation and the secret with its credentials."""
    user = secret()
    return related({**APP, "user-secret": user.id, **(app or {})}), user


def run(
    ctx: testing.Context[Client],
    event: Callable[[Any], Any],
    *relations: testing.Relation,
    secrets: tuple[testing.Secret, ...] = (),
) -> tuple[list[str | None], Client, testing.State]:
    """Run an event; return the URLs seen by the handler, the charm and the output state."""
    state = testing.State(relations=set(relations), secrets=set(secrets))
    with ctx(event(ctx.on), state) as manager:
        after = manager.run()
        return manager.charm.seen, manager.charm, after


def published(state: testing.State) -> dict[str, str]:
    """Return the library's keys in the local unit databag."""
    (relation,) = state.get_relations("redis")
    data = dict(relation.local_unit_data)
    return {key: text for key, text in data.items() if key.startswith("user-")}


# Requirer with a current provider


@pytest.mark.parametrize(
    "event",
    [
        lambda on, relation: on.relation_created(relation),
        lambda on, relation: on.relation_joined(relation, remote_unit=0),
        lambda on, relation: on.relation_changed(relation),
        lambda on, relation: on.upgrade_charm(),
        lambda on, relation: on.config_changed(),
    ],
    ids=["created", "joined", "changed", "upgrade", "config"],
)
def test_unit_announces_secret_support(ctx, event):
    relation = related({})
    _, _, after = run(ctx, lambda on: event(on, relation), relation)
    assert published(after) == {"user-secrets": "1"}


def test_url_and_properties_expose_credentials(ctx):
    relation, user = ready({"sentinels": "h-0:26379,h-1:26379", "sentinel-name": "redis-k8s"})
    seen, charm, after = run(
        ctx, lambda on: on.relation_changed(relation, remote_unit=0), relation, secrets=(user,)
    )
    assert seen == [f"redis://{LOGIN}@{HOST}:6379"]
    assert (charm.redis.username, charm.redis.password) == ("relation-1", "p@ss/wörd")
    assert (charm.redis.host, charm.redis.port) == (HOST, "6379")
    assert charm.redis.sentinels == [("h-0", 26379), ("h-1", 26379)]
    assert charm.redis.sentinel_name == "redis-k8s"
    assert (charm.redis.tls, charm.redis.tls_ca) == (False, None)
    assert published(after) == {"user-secrets": "1", "user-version": "4"}


def test_tls_gives_rediss_url_and_ca(ctx):
    relation, user = ready({"tls": "true", "tls-ca": "-----BEGIN CERTIFICATE-----"})
    seen, charm, _ = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [f"rediss://{LOGIN}@{HOST}:6379"]
    assert (charm.redis.tls, charm.redis.tls_ca) == (True, "-----BEGIN CERTIFICATE-----")


def test_url_is_none_until_user_exists(ctx):
    # A provider unit may publish before the leader does.
    for app in ({}, APP):
        seen, charm, after = run(ctx, lambda on: on.relation_changed(r), r := related(app))
        assert (seen, charm.redis.host) == ([None], HOST)
        assert published(after) == {"user-secrets": "1"}


def test_unreadable_secret_is_read_later(ctx):
    relation, user = ready()
    seen, _, after = run(ctx, lambda on: on.relation_changed(relation), relation)
    assert seen == [None]
    assert published(after) == {"user-secrets": "1"}
    seen, _, after = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [f"redis://{LOGIN}@{HOST}:6379"]


@pytest.mark.parametrize("error", [ops.ModelError("permission denied"), ops.SecretNotFoundError()])
def test_revoked_secret_does_not_raise(ctx, monkeypatch, error):
    monkeypatch.setattr(ops.Model, "get_secret", Mock(side_effect=error))
    relation, user = ready()
    seen, _, _ = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [None]


def test_secret_changed_delivers_and_confirms_new_password(ctx):
    user = secret(USER, latest_content={**USER, "password": "new", "version": "5"})
    relation = related({**APP, "user-secret": user.id}, own={"user-version": "4"})
    seen, _, after = run(ctx, lambda on: on.secret_changed(user), relation, secrets=(user,))
    assert seen == [f"redis://relation-1:new@{HOST}:6379"]
    assert published(after)["user-version"] == "5"


def test_replace_password_publishes_version_of_password_to_replace(ctx):
    user = secret(USER)
    relation = related({**APP, "user-secret": user.id})
    state = testing.State(relations={relation}, secrets={user})
    with ctx(ctx.on.update_status(), state) as manager:
        manager.charm.redis.replace_password()
        after = manager.run()
    assert published(after)["user-unwanted"] == USER["version"]


def test_password_stays_until_secret_changed(ctx):
    user = secret(USER, latest_content={**USER, "password": "new", "version": "5"})
    relation = related({**APP, "user-secret": user.id}, own={"user-version": "4"})
    _, charm, after = run(ctx, lambda on: on.update_status(), relation, secrets=(user,))
    seen, _, after = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [f"redis://{LOGIN}@{HOST}:6379"]
    assert published(after)["user-version"] == "4"


@pytest.mark.parametrize(
    "event",
    [
        lambda on, relation: on.relation_changed(relation),
        lambda on, relation: on.upgrade_charm(),
        lambda on, relation: on.config_changed(),
    ],
    ids=["changed", "upgrade", "config"],
)
def test_password_rotated_while_unit_was_down_is_picked_up(ctx, event):
    """Juju sends no secret-changed for a revision created before the unit agent started."""
    user = secret(USER, latest_content={**USER, "password": "new", "version": "5"})
    app = {**APP, "user-secret": user.id, "user-version": "5"}
    relation = related(app, own={"user-version": "4"})
    seen, _, after = run(ctx, lambda on: event(on, relation), relation, secrets=(user,))
    assert seen == [f"redis://relation-1:new@{HOST}:6379"]
    assert published(after)["user-version"] == "5"
    # The event is not emitted again.
    again = related(app, own=published(after))
    seen, _, _ = run(ctx, lambda on: on.config_changed(), again, secrets=(user,))
    assert seen == []


def test_newest_relation_wins(ctx):
    old, user = ready()
    new = dataclasses.replace(related({}, {0: LEGACY_UNIT | {"hostname": "new"}}), id=old.id + 1)
    for event in (
        lambda on: on.relation_changed(new),
        lambda on: on.relation_changed(old),
        lambda on: on.relation_broken(old),
    ):
        seen, _, _ = run(ctx, event, old, new, secrets=(user,))
        assert seen == ["redis://new:6379"]


def test_failed_handler_does_not_confirm_password(ctx, monkeypatch):
    monkeypatch.setattr(Client, "fails", True)
    words: list[str] = []
    monkeypatch.setattr(redis.RedisRequires, "_say", lambda *given: words.extend(given[2:]))
    relation, user = ready()
    with pytest.raises(testing.errors.UncaughtCharmError):
        run(ctx, lambda on: on.secret_changed(user), relation, secrets=(user,))
    assert words == []


def test_unrelated_secret_is_ignored(ctx):
    relation, user = ready()
    other = secret({"key": "value"})
    seen, _, _ = run(ctx, lambda on: on.secret_changed(other), relation, secrets=(user, other))
    assert seen == []
    seen, _, _ = run(ctx, lambda on: on.secret_changed(other), secrets=(other,))
    assert seen == []


@pytest.mark.parametrize("event_id", ["secret:abc", "secret://5d2f/abc", "abc"])
@pytest.mark.parametrize("bag_id", ["secret:abc", "secret://5d2f/abc", "abc"])
def test_secret_id_matches_in_every_form(event_id, bag_id):
    class Known:
        id = event_id

    assert redis.RedisRequires._is_same(Known, bag_id)  # type: ignore[arg-type]
    assert not redis.RedisRequires._is_same(Known, f"{bag_id}d")  # type: ignore[arg-type]
    assert not redis.RedisRequires._is_same(Known, None)  # type: ignore[arg-type]


def test_app_databag_change_emits_event(ctx):
    relation, user = ready({"leader-host": "elsewhere"})
    seen, _, _ = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [f"redis://{LOGIN}@elsewhere:6379"]


@pytest.mark.parametrize(
    ("says", "leads_to"),
    [
        (("h0 4", "h1 5", "h0 4"), "h1"),
        (("h0 9", "h1 10", "h0 9"), "h1"),
        (("h0 4", "h0 4", ""), "h0"),
        (("h0 3", "", ""), "leader"),
        (("", "", ""), "leader"),
    ],
)
def test_host_with_highest_epoch_wins(ctx, says, leads_to):
    """The provider's leader may have gone down with the old primary."""
    pairs = {n: text.split() for n, text in enumerate(says)}
    units = {n: {**UNIT, "hostname": p[0], "epoch": p[1]} if p else {} for n, p in pairs.items()}
    user = secret()
    app_data = {**APP, "leader-host": "leader", "port": "6379", "epoch": "3"}
    relation = related({**app_data, "user-secret": user.id}, units)
    seen, _, _ = run(ctx, lambda on: on.relation_changed(relation), relation, secrets=(user,))
    assert seen == [f"redis://{LOGIN}@{leads_to}:6379"]


def test_service_name_overrides_stale_unit_host(ctx):
    units = {0: {**UNIT, "hostname": "gone", "epoch": "5"}, 1: UNIT}
    relation = related(APP, units)
    _, charm, _ = run(ctx, lambda on: on.relation_changed(relation), relation)
    assert charm.redis.host == HOST


def test_url_is_none_without_provider_unit(ctx):
    user = secret()
    alone = related({**APP, "port": "6379", "user-secret": user.id}, {})
    _, charm, _ = run(ctx, lambda on: on.update_status(), alone, secrets=(user,))
    assert charm.redis.url is None
    joined = related({**APP, "port": "6379", "user-secret": user.id}, {0: {}})
    seen, _, _ = run(ctx, lambda on: on.relation_changed(joined), joined, secrets=(user,))
    assert seen == [f"redis://{LOGIN}@{HOST}:6379"]


def test_relation_broken_clears_properties(ctx):
    relation, user = ready()
    seen, charm, _ = run(ctx, lambda on: on.relation_broken(relation), relation, secrets=(user,))
    assert seen == [None]
    assert (charm.redis.host, charm.redis.password) == (None, None)
    assert (charm.redis.sentinels, charm.redis.tls) == ([], False)


def test_properties_are_none_without_relation(ctx):
    _, charm, _ = run(ctx, lambda on: on.update_status())
    assert charm.redis.relation_data is None
    assert charm.redis.app_data is None
    assert charm.redis.url is None


# Requirer with a legacy provider


def test_legacy_provider_gives_url_without_credentials(ctx):
    relation = related({"leader-host": "primary"}, {0: LEGACY_UNIT})
    seen, charm, after = run(
        ctx, lambda on: on.relation_changed(relation, remote_unit=0), relation
    )
    assert seen == ["redis://primary:6379"]
    assert dict(charm.redis.app_data or {}) == {"leader-host": "primary"}
    assert (charm.redis.relation_data or {})["hostname"] == HOST
    assert published(after) == {"user-secrets": "1"}
    # The app databag wins because legacy units update their own only occasionally.
    relation = related({"leader-host": "primary"}, {0: LEGACY_UNIT, 1: LEGACY_UNIT})
    seen, _, _ = run(ctx, lambda on: on.relation_changed(relation), relation)
    assert seen == ["redis://primary:6379"]
    relation = related({}, {0: LEGACY_UNIT})
    seen, _, _ = run(ctx, lambda on: on.relation_joined(relation, remote_unit=0), relation)
    assert seen == [f"redis://{HOST}:6379"]


def test_url_is_none_without_host(ctx):
    relation = related({}, {0: {}})
    seen, _, _ = run(ctx, lambda on: on.relation_joined(relation, remote_unit=0), relation)
    assert seen == [None]
    relation = related({}, {0: {}, 1: LEGACY_UNIT})
    seen, _, _ = run(ctx, lambda on: on.relation_changed(relation, remote_unit=1), relation)
    assert seen == [f"redis://{HOST}:6379"]


# Older Juju and ops


def test_juju_without_secrets_announces_no_support():
    ctx = testing.Context(Client, meta=META, juju_version=JUJU_WITHOUT_SECRETS)
    relation = related({**APP, "user-secret": "secret:abc"})
    seen, _, after = run(ctx, lambda on: on.relation_changed(relation), relation)
    assert seen == [f"redis://{HOST}:6379"]
    assert published(after) == {}


def test_library_needs_only_ops_and_python_3_8():
    source = Path(redis.__file__).read_text()
    tree = ast.parse(source, feature_version=(3, 8))
    imported = {
        (node.module or "").partition(".")[0]
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom)
    } | {a.name for node in ast.walk(tree) if isinstance(node, ast.Import) for a in node.names}
    assert imported == {"__future__", "collections", "logging", "typing", "urllib", "ops"}
    # Import from submodules: the top-level names exist only since ops 2.0.
    modules = {
        node.module
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("ops")
    }
    assert modules == {"ops.charm", "ops.framework", "ops.jujuversion", "ops.model"}


def test_library_id_and_version_match_charmhub():
    assert (redis.LIBID, redis.LIBAPI) == ("fe18a608cec5465fa5153e419abcad7b", 0)
    assert redis.LIBPATCH == 8


# Provider


class Provider(ops.CharmBase):
    """A minimal provider that publishes ``current_master``."""

    current_master: str | None = HOST

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        self.redis = redis.RedisProvides(self, 6379)


@pytest.fixture
def provider() -> testing.Context[Provider]:
    meta = {"name": "redis", "provides": {"redis": {"interface": "redis"}}}
    return testing.Context(Provider, meta=meta)


def test_provider_publishes_primary_address(provider, monkeypatch):
    relation = testing.Relation("redis")
    for event in (provider.on.relation_created, provider.on.relation_changed):
        after = provider.run(event(relation), testing.State(relations={relation}))
        (found,) = after.get_relations("redis")
        assert LEGACY_UNIT.items() <= found.local_unit_data.items()
    monkeypatch.setattr(Provider, "current_master", None)
    state = testing.State(relations={relation})
    after = provider.run(provider.on.relation_created(relation), state)
    assert "hostname" not in after.get_relation(relation.id).local_unit_data


def test_library_uses_only_what_python_3_10_has():
    """Client charms copy it, and run it on their own base."""
    command = [sys.executable, "-m", "pyrefly", "check", "--python-version=3.10"]
    command += [f"--python-interpreter-path={sys.executable}", redis.__file__]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
