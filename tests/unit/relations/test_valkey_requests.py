# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What is read from databags, whatever stands in them."""

from __future__ import annotations

import hashlib
import json
import random
from typing import Any

import pytest

import messages
from core import acl, valkey_interface
from core.valkey_interface import Request
from relations import valkey_client


def v1(*requests: Any) -> dict[str, str]:
    return {"version": "v1", "requests": json.dumps(list(requests))}


GOOD = {"resource": "shop:*", "request-id": "0123456789abcdef", "salt": "salt"}


def test_the_form_v1_has_requests_of_which_each_has_an_id():
    other = {**GOOD, "request-id": "fedcba9876543210", "resource": "*"}
    found = valkey_client.parse_requests(v1(GOOD, other))
    requests = (
        Request("0123456789abcdef", "shop:*", "salt"),
        Request("fedcba9876543210", "*", "salt"),
    )
    assert found == (requests, "")


@pytest.mark.parametrize("asks", [True, False])
def test_a_request_of_either_version_may_ask_for_external_addresses(asks: bool):
    key = "external-node-connectivity"
    for bag in (v1({**GOOD, key: asks}), {"prefix": "shop:*", key: json.dumps(asks)}):
        (request,), _ = valkey_client.parse_requests(bag)
        assert request.is_external is asks


def test_without_an_id_it_is_the_one_that_the_library_makes():
    (request,), _ = valkey_client.parse_requests(v1({"resource": "shop:*", "salt": "salt"}))
    assert request.id == hashlib.sha256(b"shop:*:salt").hexdigest()[:16]


@pytest.mark.parametrize("alias", ["database", "prefix", "topic", "resource"])
def test_the_form_v0_has_one_request_by_one_of_several_names(alias: str):
    found = valkey_client.parse_requests({alias: "shop", "requested-secrets": '["username"]'})
    assert found == ((Request("", "shop", alias=alias),), "")


@pytest.mark.parametrize("bag", [{}, {"requested-secrets": "[]"}, {"database": ""}])
def test_who_has_not_asked_yet_has_no_problem(bag: dict[str, str]):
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
def test_where_requests_cannot_be_told_from_each_other(bag: dict[str, str], problem: str):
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
def test_a_request_that_makes_no_sense_says_so_and_spoils_no_other(changes, problem):
    other = {**GOOD, "request-id": "other"}
    (bad, good), _ = valkey_client.parse_requests(v1({**GOOD, **changes}, other))
    assert (bad.problem, good.problem) == (problem, "")


@pytest.mark.parametrize(
    "text", ["[" * 100_000, r'[{"resource": "a", "salt": "\ud800"}]'], ids=["deep", "surrogate"]
)
def test_json_that_python_cannot_handle_fails_no_hook(text: str):
    bag = {"version": "v1", "requests": text}
    assert valkey_client.parse_requests(bag) == ((), messages.WHY_NOT_A_LIST)


def test_no_databag_at_all_raises_anything():
    order = random.Random(7)
    scraps = ["{", "[", "]", "null", "7", '"x"', "v0", "v1", "", "[[]]", '[{"salt": 1}]', "{}"]
    names = ("version", "requests", *valkey_interface.ALIASES, "resource", "entity-type", "salt")
    for _ in range(5000):
        bag = {name: order.choice(scraps) for name in names if order.random() < 0.5}
        requests, _ = valkey_client.parse_requests(bag)
        for request in requests:
            assert request.problem or acl.rules(request.resource)


# What the users may do.


@pytest.mark.parametrize(
    ("resource", "keys_and_channels"),
    [
        ("shop:*", "~shop:* &shop:*"),
        ("shop", "~shop* &shop*"),
        # The cluster's own channels are left out, whatever begins like them.
        ("__s", "~__s*"),
        ("redis-k8s:handover", "~redis-k8s:handover*"),
        ("redis-k8s", "~redis-k8s* &redis-k8s &redis-k8s[^:]*"),
        ("_", "~_* &_ &_[^_]* &__ &__[^s]*"),
    ],
)
def test_keys_and_channels_are_those_with_the_prefix(resource: str, keys_and_channels: str):
    rules = acl.rules(resource)["redis"]
    words = [word for word in rules.split() if word[0] in "~&"]
    assert words == keys_and_channels.split()
    assert "psubscribe" not in rules and "-randomkey" in rules.split()
    user = acl.User("relation-1-a", "an application", acl.rules(resource))
    assert user.serves(resource) and not user.serves("another")


def test_who_asks_for_all_keys_has_what_a_client_by_the_relation_redis_has():
    assert acl.rules("*") == acl.RULES and acl.resource_of(acl.ON_REDIS) == "*"
