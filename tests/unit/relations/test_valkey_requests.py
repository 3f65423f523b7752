# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of ``valkey-client`` requests, including malformed ones."""

import hashlib
import json
import random
from typing import Any

import pytest

import messages
from core.acl_policy import acl
from core.values import valkey_interface
from core.values.valkey_interface import ClientRequest
from relations import valkey_client


def v1(*requests: Any) -> dict[str, str]:
    return {"version": "v1", "requests": json.dumps(list(requests))}


GOOD = {"resource": "shop:*", "request-id": "0123456789abcdef", "salt": "salt"}


def test_v1_requests_are_parsed():
    other = {**GOOD, "request-id": "fedcba9876543210", "resource": "*"}
    found = valkey_client.parse_requests(v1(GOOD, other))
    requests = (
        ClientRequest("0123456789abcdef", "shop:*", "salt"),
        ClientRequest("fedcba9876543210", "*", "salt"),
    )
    assert found == (requests, "")


@pytest.mark.parametrize("asks", [True, False])
def test_both_versions_can_request_external_addresses(asks: bool):
    key = "external-node-connectivity"
    for bag in (v1({**GOOD, key: asks}), {"prefix": "shop:*", key: json.dumps(asks)}):
        (request,), _ = valkey_client.parse_requests(bag)
        assert request.is_external is asks


def test_missing_id_is_derived_like_library():
    (request,), _ = valkey_client.parse_requests(v1({"resource": "shop:*", "salt": "salt"}))
    assert request.id == hashlib.sha256(b"shop:*:salt").hexdigest()[:16]


@pytest.mark.parametrize("alias", ["database", "prefix", "topic", "resource"])
def test_v0_request_accepts_resource_aliases(alias: str):
    found = valkey_client.parse_requests({alias: "shop", "requested-secrets": '["username"]'})
    assert found == ((ClientRequest("", "shop", alias=alias),), "")


@pytest.mark.parametrize("bag", [{}, {"requested-secrets": "[]"}, {"database": ""}])
def test_empty_databag_is_not_an_error(bag: dict[str, str]):
    assert valkey_client.parse_requests(bag) == ((), "")


@pytest.mark.parametrize(
    ("bag", "problem"),
    [
        ({"version": "v7"}, messages.WHY_BAD_VERSION),
        ({"version": "v1", "requests": "{"}, messages.WHY_NOT_A_LIST),
        ({"version": "v1", "requests": "7"}, messages.WHY_NOT_A_LIST),
        ({"version": "v1", "requests": "[7]"}, messages.WHY_NOT_A_LIST),
        (v1({**GOOD, "request-id": "a b"}), messages.WHY_BAD_ID),
        (v1({**GOOD, "request-id": "a.b"}), messages.WHY_BAD_ID),
        (v1({**GOOD, "request-id": 7}), messages.WHY_BAD_ID),
        (v1({"resource": "shop:*"}), messages.WHY_BAD_ID),
        (v1(GOOD, GOOD), messages.WHY_BAD_ID),
        (
            v1(*({**GOOD, "request-id": str(n)} for n in range(valkey_client.MAX_REQUESTS + 1))),
            messages.WHY_TOO_MANY.format(most=valkey_client.MAX_REQUESTS),
        ),
    ],
)
def test_malformed_request_list_is_reported(bag: dict[str, str], problem: str):
    requests, found = valkey_client.parse_requests(bag)
    assert found == problem and len(requests) <= valkey_client.MAX_REQUESTS


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        *(
            ({"resource": resource}, messages.WHY_BAD_PREFIX)
            for resource in ("", None, 7, [], "a b", "a*b", "a**", "[a]", "a?", "~x", "é", "x\n")
        ),
        ({"resource": "x" * 129}, messages.WHY_BAD_PREFIX),
        ({"resource": "x ~* +@all"}, messages.WHY_BAD_PREFIX),
        ({"salt": 7}, messages.WHY_BAD_ID),
        ({"secret-requested-entity": "secret:a"}, messages.WHY_OWN_NAME),
        ({"entity-permissions": [{}]}, messages.WHY_BAD_PERMISSIONS),
    ],
)
def test_invalid_request_does_not_affect_others(changes, problem):
    other = {**GOOD, "request-id": "other"}
    (bad, good), _ = valkey_client.parse_requests(v1({**GOOD, **changes}, other))
    assert (bad.problem, good.problem) == (problem, "")


@pytest.mark.parametrize(
    "text", ["[" * 100_000, r'[{"resource": "a", "salt": "\ud800"}]'], ids=["deep", "surrogate"]
)
def test_pathological_json_is_rejected(text: str):
    bag = {"version": "v1", "requests": text}
    assert valkey_client.parse_requests(bag) == ((), messages.WHY_NOT_A_LIST)


def test_random_databags_never_raise():
    rng = random.Random(7)
    fragments = ["{", "[", "]", "null", "7", '"x"', "v0", "v1", "", "[[]]", '[{"salt": 1}]', "{}"]
    names = ("version", "requests", *valkey_interface.ALIASES, "resource", "entity-type", "salt")
    for _ in range(5000):
        bag = {name: rng.choice(fragments) for name in names if rng.random() < 0.5}
        requests, _ = valkey_client.parse_requests(bag)
        for request in requests:
            assert request.problem or acl.rules(request.resource)


# ACL rules


@pytest.mark.parametrize(
    ("resource", "keys_and_channels"),
    [
        ("shop:*", "~shop:* &shop:*"),
        ("shop", "~shop* &shop*"),
        # Internal channels are excluded even if the prefix matches them.
        ("__s", "~__s*"),
        ("redis-k8s:handover", "~redis-k8s:handover*"),
        ("redis-k8s", "~redis-k8s* &redis-k8s &redis-k8s[^:]*"),
        ("_", "~_* &_ &_[^_]* &__ &__[^s]*"),
    ],
)
def test_acl_limits_keys_and_channels_to_prefix(resource: str, keys_and_channels: str):
    rules = acl.rules(resource)["redis"]
    words = [word for word in rules.split() if word[0] in "~&"]
    assert words == keys_and_channels.split()
    root, _, selector = rules.partition(" (")
    assert "psubscribe" not in root and "-randomkey" in root.split()
    assert selector == (f"&{resource}* +psubscribe)" if "[^" in keys_and_channels else "")
    user = acl.User("relation-1-a", "an application", acl.rules(resource))
    assert user.serves(resource) and not user.serves("another")


def test_wildcard_request_gets_redis_relation_acl():
    assert acl.rules("*") == acl.RULES and acl.resource_of(acl.REDIS_CLIENT_RULES) == "*"
