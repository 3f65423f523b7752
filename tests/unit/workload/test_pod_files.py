# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The texts: what stands in files and layers, and what must not."""

from __future__ import annotations

import hashlib
import json
from dataclasses import replace
from typing import Any

import pytest
from ops.pebble import LayerDict

import constants as c
from core import acl
from core.access import TlsView
from core.acl import Credentials
from core.options import Config
from tests.unit.support.states import CREDENTIALS, H0, H1, H2, IMAGE, at_rest
from workload import pod_files
from workload.container import File

WORLD = at_rest()


def with_passwords(passwords: dict[str, str]) -> Credentials:
    return replace(CREDENTIALS, passwords={**CREDENTIALS.passwords, **passwords})


def services(layer: LayerDict) -> dict[str, Any]:
    return dict(layer.get("services", {}))


def by_path(files: tuple[File, ...]) -> dict[str, File]:
    return {file.path: file for file in files}


def lines(file: File) -> list[str]:
    return file.text.splitlines()


def digest(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


# redis.conf


def test_redis_knows_its_name_and_never_an_address_or_a_role():
    conf = by_path(pod_files.redis_files(WORLD, IMAGE))[c.REDIS_CONF]
    assert f"replica-announce-ip {H0}" in lines(conf)
    assert "replicaof" not in conf.text
    assert "replica-priority" not in conf.text


@pytest.mark.parametrize(("size", "fence"), [(1, "0"), (2, "0"), (3, "1"), (5, "2")])
def test_the_fence_in_the_file_follows_the_planned_units(size, fence):
    conf = by_path(pod_files.redis_files(at_rest(size), IMAGE))[c.REDIS_CONF]
    assert f"min-replicas-to-write {fence}" in lines(conf)


def test_what_was_acknowledged_is_on_the_volume():
    conf = lines(by_path(pod_files.redis_files(WORLD, IMAGE))[c.REDIS_CONF])
    assert "appendonly yes" in conf
    assert f"dir {c.STORAGE_DIR}" in conf


def test_redis_waits_for_no_disk():
    files = by_path(pod_files.redis_files(WORLD, IMAGE))
    assert "appendfsync no" in lines(files[c.REDIS_CONF])


def test_users_have_digests_instead_of_passwords():
    users = by_path(pod_files.redis_files(WORLD, IMAGE))[c.USERS_ACL]
    for password in (
        CREDENTIALS["default"],
        CREDENTIALS["operator"],
        CREDENTIALS["replication"],
        CREDENTIALS["sentinel"],
        CREDENTIALS["exporter"],
    ):
        assert password not in users.text
        assert f"#{digest(password)}" in users.text
    assert "nopass" not in users.text


# sentinel.conf


def test_sentinel_watches_by_name_and_announces_its_name():
    conf = lines(pod_files.sentinel_conf(WORLD, H2))
    assert f"sentinel monitor redis-k8s {H2} 6379 2" in conf
    assert f"sentinel announce-ip {H0}" in conf
    assert "sentinel resolve-hostnames yes" in conf
    assert "sentinel announce-hostnames yes" in conf
    assert conf.index("sentinel resolve-hostnames yes") < conf.index(
        f"sentinel monitor redis-k8s {H2} 6379 2"
    )


def test_sentinel_gets_the_options_but_not_those_that_it_knows_at_run_time_only():
    conf = pod_files.sentinel_conf(replace(WORLD, config=Config(down_after_ms=7000)), H0)
    assert "sentinel down-after-milliseconds redis-k8s 7000" in lines(conf)
    for name in c.SENTINEL_PERIODS_MS:
        assert name not in conf.text


def test_sentinel_calls_the_pod_agent():
    conf = lines(pod_files.sentinel_conf(WORLD, H0))
    assert f"sentinel client-reconfig-script redis-k8s {c.AGENT}" in conf
    assert f"sentinel notification-script redis-k8s {c.AGENT}" in conf


@pytest.mark.parametrize(("configured", "begins_with"), [(1200, 10000), (30000, 30000)])
def test_a_sentinel_whose_pod_comes_up_is_patient_at_first(configured: int, begins_with: int):
    state = replace(WORLD, config=Config(down_after_ms=configured))
    fresh = by_path(pod_files.sentinel_files(state, IMAGE))[c.SENTINEL_BASE]
    wanted = f"sentinel down-after-milliseconds redis-k8s {begins_with}"
    assert [line for line in lines(fresh) if "down-after" in line] == [wanted]


# Files


def test_a_password_reaches_the_pod_agent_whatever_it_contains():
    nasty = """a'b"c$d`e\\f g;h#i"""
    state = replace(WORLD, credentials=with_passwords({"operator": nasty}))
    file = by_path(pod_files.redis_files(state, IMAGE))[c.CLUSTER_JSON]
    assert json.loads(file.text)["password"] == nasty


def test_no_file_is_readable_for_others():
    for file in (*pod_files.redis_files(WORLD, IMAGE), *pod_files.sentinel_files(WORLD, IMAGE)):
        assert file.mode == 0o640, file.path
    assert pod_files.sentinel_conf(WORLD, H0).mode == 0o600


# Layers


def test_no_password_is_in_a_layer():
    text = str(pod_files.redis_layer(WORLD, IMAGE)) + str(pod_files.sentinel_layer(WORLD, IMAGE))
    for password in CREDENTIALS.passwords.values():
        assert password not in text
        assert digest(password) not in text


def test_services_have_the_names_that_users_know():
    assert {"redis", "redis_exporter"} <= set(services(pod_files.redis_layer(WORLD, IMAGE)))
    assert "sentinel" in services(pod_files.sentinel_layer(WORLD, IMAGE))


def test_redis_starts_through_the_guard_and_is_started_again():
    service = services(pod_files.redis_layer(WORLD, IMAGE))["redis"]
    assert service["command"] == f"{c.AGENT} run-redis"
    assert (service["on-success"], service["on-failure"]) == ("restart", "restart")


def test_an_unchanged_world_gives_the_same_layer():
    assert pod_files.redis_layer(WORLD, IMAGE) == pod_files.redis_layer(at_rest(), IMAGE)


# Fingerprint and owner


@pytest.mark.parametrize(
    "changes",
    [
        {"planned": (H0, H1)},
        {"host": H1},
        {"app": "other"},
        {"config": Config(down_after_ms=7000)},
        *({"credentials": with_passwords({name: "changed"})} for name in acl.NAMES),
        {"credentials": replace(CREDENTIALS, seal="changed")},
        {"credentials": replace(CREDENTIALS, next={"default": "next"})},
        {"credentials": replace(CREDENTIALS, previous={"peers": "previous"})},
        {"tls": TlsView(wanted=True, active=True)},
    ],
    ids=str,
)
def test_the_fingerprint_changes_with_all_that_files_are_made_of(changes):
    assert pod_files.fingerprint(replace(WORLD, **changes)) != pod_files.fingerprint(WORLD)


@pytest.mark.parametrize(
    "changes",
    [
        {"is_leader": False},
        {"recorded_primary": H2},
        {"redis": {}},
        {"sentinels": {}},
        {"initialised": False},
    ],
    ids=str,
)
def test_and_with_nothing_else(changes):
    assert pod_files.fingerprint(replace(WORLD, **changes)) == pod_files.fingerprint(WORLD)


def test_the_owner_mark_tells_units_and_applications_apart():
    other = replace(CREDENTIALS, seal="of another application")
    marks = {
        pod_files.owner_mark(WORLD),
        pod_files.owner_mark(replace(WORLD, host=H1)),
        pod_files.owner_mark(replace(WORLD, credentials=other)),
    }
    assert len(marks) == 3
    renewed = with_passwords(dict.fromkeys(acl.NAMES, "new"))
    assert pod_files.owner_mark(replace(WORLD, credentials=renewed)) == pod_files.owner_mark(WORLD)


def test_nothing_is_rendered_before_there_are_passwords():
    with pytest.raises(ValueError, match="before there are passwords"):
        pod_files.redis_files(replace(WORLD, credentials=None), IMAGE)


def test_a_new_sentinel_of_an_old_application_knows_the_replicas():
    assert (
        "known-replica" not in pod_files.sentinel_conf(replace(WORLD, initialised=False), H0).text
    )
    conf = lines(pod_files.sentinel_conf(replace(WORLD, initialised=True), H0))
    known = [line.split() for line in conf if "known-replica" in line]
    assert known == [f"sentinel known-replica {WORLD.app} {h} 6379".split() for h in (H1, H2)]


def test_a_new_sentinel_waits_for_no_unit_that_is_not_there_yet():
    state = replace(WORLD, initialised=True, not_joined=frozenset({H2}))
    conf = lines(pod_files.sentinel_conf(state, H0))
    assert [line.split()[3] for line in conf if "known-replica" in line] == [H1]
