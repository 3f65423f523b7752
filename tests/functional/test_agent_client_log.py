# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Slow commands and denied requests in the log of a real Redis and Sentinel."""

import json
import re

import pytest
import redis

import constants as c
from tests.functional.helpers.pod_agent import wait_for_log
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, wait_until

SECRET = "not-for-the-log"
SPIN = (
    "local function now() local t = redis.call('time') return t[1] * 1e6 + t[2] end "
    "local began = now() while now() - began < ARGV[1] * 1000 do end"
)


def test_slow_command_is_logged_without_its_arguments(node: Node):
    client = node.client(timeout_s=TIMEOUT_S)
    client.client_setname('a"name=x')
    client.eval(SPIN, 0, 50, SECRET)

    wait_for_log(node, "command=eval")
    line = r"WARN slow command duration=[\d.]+m?s command=eval user=default client=\S+ name="
    line += re.escape(r'"a\"name=x"')
    assert re.search(line, node.log("redis"))
    assert SECRET not in node.log("redis")


@pytest.mark.extended
def test_slow_command_logging_is_rate_limited_except_for_stalls(node: Node):
    client = node.client(timeout_s=TIMEOUT_S)
    # Use one transaction, or the agent's own requests could exhaust the rate limit first.
    with client.pipeline() as batch:
        batch.config_set("slowlog-log-slower-than", 0)
        for _ in range(100):
            batch.get("key")
        batch.config_set("slowlog-log-slower-than", 10_000).execute()
    wait_for_log(node, "command=get")
    client.config_set("slowlog-log-slower-than", 0)
    client.eval_ro(SPIN, 0, 1000)
    client.config_set("slowlog-log-slower-than", 10_000)

    wait_for_log(node, "command=eval_ro")
    assert node.log("redis").count("command=get") <= 20
    assert "command=slowlog" not in node.log("redis")


def test_denials_are_logged_without_passwords_and_keys(node: Node):
    admin = node.client()
    admin.execute_command("ACL SETUSER", "shop", "on", ">password", "~shop:*", "+get")
    shop = node.client()
    shop.auth("password", "shop")
    for command in (
        ("AUTH", "replication/fenced", SECRET),
        ("AUTH", "replication/1/7", SECRET),
        ("AUTH", "shop", SECRET),
        ("AUTH", f"{SECRET}\nERROR forged", "x"),
        ("GET", SECRET),
        ("SET", "shop:a", SECRET),
    ):
        with pytest.raises(redis.RedisError):
            shop.execute_command(*command)
        shop.auth("password", "shop")

    for text in (
        "reason=auth count=1 command=auth user=shop client=",
        "reason=auth count=1 command=auth user=(unknown) client=",
        "reason=key count=1 command=get user=shop client=",
        "reason=command count=1 command=set user=shop client=",
    ):
        wait_for_log(node, f"WARN access denied {text}")
    assert SECRET not in node.log("redis")
    # The logins of fenced replicas are counted, and not logged.
    assert node.log("redis").count("user=(unknown)") == 1
    wait_until(lambda: json.loads(node.status_text()).get("fencedLogins") == 2, "both are counted")
    assert len([each for each in admin.acl_log(128) if each["username"] == "shop"]) == 3


@pytest.mark.extended
def test_denied_login_to_sentinel_is_logged(node: Node):
    node.kill("sentinel")
    node.start_sentinel(c.AGENT, "run-sentinel")
    with pytest.raises(redis.AuthenticationError):
        node.client(c.SENTINEL_PORT).auth(SECRET, "default")
    wait_until(lambda: "access denied reason=auth" in node.log("sentinel"), "the denial is logged")
