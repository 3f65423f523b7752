# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Version detection and ACLs on the server of each supported image."""

from collections.abc import Iterable, Iterator

import pytest
import redis

import constants as c
from core.acl_policy import acl
from core.state import ClusterState
from redis_client import ask
from tests.functional.helpers.client_commands import (
    REDIS_ALLOWED,
    REDIS_DENIED,
    SENTINEL_ALLOWED,
    SENTINEL_DENIED,
)
from tests.functional.helpers.images import (
    ACCESS,
    FROM_CONDA,
    FROM_DEBIAN,
    HOST,
    running,
    selected_and,
)
from tests.functional.helpers.real_cluster import CREDENTIALS, IMAGE
from trials import server_image
from trials.redis_server import RedisServer
from workload import pod_files
from workload.redis_node import RedisNode

pytestmark = pytest.mark.extended

RECIPES = ("charmed-redis", *FROM_DEBIAN)


@pytest.fixture(scope="module", params=selected_and(extended=RECIPES, long=FROM_CONDA))
def name(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def client(name: str) -> Iterator[redis.Redis]:
    with running(name) as server:
        yield server.client


def denied(client: redis.Redis, user: str, commands: Iterable[str]) -> set[str]:
    """Return those of the commands that a user may not run."""
    return {each for each in commands if ask(client, "ACL DRYRUN", user, *each.split()) != "OK"}


def test_view_reports_server_version(name: str, client: redis.Redis):
    expected = str(server_image.version(name)).lower().removeprefix("redis ")
    assert RedisNode(HOST, ACCESS).view().version == expected


@pytest.mark.parametrize("recipe", RECIPES)
def test_lab_image_lacks_ca_bundle_as_official_images_do(recipe: str):
    root = server_image.root(recipe)
    assert [*root.glob("etc/ssl/**/*.pem"), *root.glob("etc/ssl/certs/*")] == []


def test_sentinel_user_may_run_failover_commands(client: redis.Redis):
    """Without these commands, a Valkey 9 failover ends in ``-failover-abort-slave-timeout``."""
    state = ClusterState(app="redis-k8s", host=HOST, planned=(HOST,), credentials=CREDENTIALS)
    files = {file.path: file.text for file in pod_files.redis_files(state, IMAGE)}
    users = [line.split() for line in files[c.USERS_ACL].splitlines()]
    (rights,) = [words[2:] for words in users if words[:2] == ["user", c.SENTINEL_USER]]
    ask(client, "ACL SETUSER", c.SENTINEL_USER, *rights)
    needed = ("REPLICAOF NO ONE", "FAILOVER", "CONFIG REWRITE", "INFO", "SCRIPT KILL")
    assert denied(client, c.SENTINEL_USER, needed) == set()


def test_client_acl_on_redis_is_same_for_each_image(client: redis.Redis):
    ask(client, "ACL SETUSER", "relation-1", *acl.REDIS_CLIENT_RULES.split())
    assert denied(client, "relation-1", REDIS_ALLOWED) == set()
    assert denied(client, "relation-1", REDIS_DENIED) == set(REDIS_DENIED)


def test_client_acl_on_sentinel_is_same_for_each_image(name: str):
    conf = f"user relation-1 on >pw {acl.SENTINEL_CLIENT_RULES}\n"
    with RedisServer(host=HOST, port=c.SENTINEL_PORT, image=name, sentinel=conf) as sentinel:
        assert denied(sentinel.client, "relation-1", SENTINEL_ALLOWED) == set()
        assert denied(sentinel.client, "relation-1", SENTINEL_DENIED) == set(SENTINEL_DENIED)
