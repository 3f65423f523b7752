# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rendered configuration files and Pebble layers."""

import hashlib
import json
import re
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from ops.pebble import LayerDict

import constants as c
from core.acl_policy import acl
from core.acl_policy.acl import Credentials
from core.parsers.options import Config
from core.values.access import ServedCertificate, TlsView
from core.values.exposure import ExposureRecord, ExposureView
from core.values.standby import Source, StandbyView
from tests.unit.support.states import CREDENTIALS, H0, H1, H2, IMAGE, at_rest
from workload import pod_files
from workload.container import File

STATE = at_rest()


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


def test_every_key_of_cluster_json_is_field_in_agent(monkeypatch: pytest.MonkeyPatch):
    package = Path(__file__).parents[3] / "agent/internal/config"
    source = re.sub("//.*", "", "".join(path.read_text() for path in package.glob("*.go")))
    structs = " ".join(re.findall(r"struct ?\{(.*?)\}", source, re.DOTALL))
    monkeypatch.setattr(pod_files, "_without_none", dict)
    monkeypatch.setattr(pod_files, "_served", lambda _: ServedCertificate("cert", "ca"))
    state = replace(
        STATE,
        is_leader=True,
        exposure=ExposureView(ExposureRecord("NodePort")),
        standby=StandbyView(secret="secret", source=Source("source:6379")),
    )
    text = by_path(pod_files.sentinel_files(state, IMAGE))[c.CLUSTER_JSON].text
    # Go ignores the case of a key, and silently drops an unknown one.
    keys = set(re.findall(r'"(\w+)":', text.lower()))
    assert {"isformer", "requiresclientcert"} <= keys
    assert keys <= set(re.findall(r"\w+", structs.lower()))


# redis.conf


def test_redis_conf_announces_hostname_and_sets_no_role():
    conf = by_path(pod_files.redis_files(STATE, IMAGE))[c.REDIS_CONF]
    assert f"replica-announce-ip {H0}" in lines(conf)
    assert "replicaof" not in conf.text
    assert "replica-priority" not in conf.text


@pytest.mark.parametrize(("size", "fence"), [(1, "0"), (2, "0"), (3, "1"), (5, "2")])
def test_min_replicas_to_write_follows_planned_units(size, fence):
    conf = by_path(pod_files.redis_files(at_rest(size), IMAGE))[c.REDIS_CONF]
    assert f"min-replicas-to-write {fence}" in lines(conf)


def test_aof_is_enabled_on_volume():
    conf = lines(by_path(pod_files.redis_files(STATE, IMAGE))[c.REDIS_CONF])
    assert "appendonly yes" in conf
    assert f"dir {c.STORAGE_DIR}" in conf


def test_appendfsync_is_off_by_default():
    files = by_path(pod_files.redis_files(STATE, IMAGE))
    assert "appendfsync no" in lines(files[c.REDIS_CONF])


def test_acl_file_has_digests_not_passwords():
    users = by_path(pod_files.redis_files(STATE, IMAGE))[c.USERS_ACL]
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


def test_sentinel_uses_hostnames():
    conf = lines(pod_files.sentinel_conf(STATE, H2))
    assert f"sentinel monitor redis-k8s {H2} 6379 2" in conf
    assert f"sentinel announce-ip {H0}" in conf
    assert "sentinel resolve-hostnames yes" in conf
    assert "sentinel announce-hostnames yes" in conf
    assert conf.index("sentinel resolve-hostnames yes") < conf.index(
        f"sentinel monitor redis-k8s {H2} 6379 2"
    )


def test_sentinel_conf_omits_runtime_only_options():
    conf = pod_files.sentinel_conf(replace(STATE, config=Config(down_after_ms=7000)), H0)
    assert "sentinel down-after-milliseconds redis-k8s 7000" in lines(conf)
    for name in c.SENTINEL_PERIODS_MS:
        assert name not in conf.text


def test_sentinel_scripts_call_pod_agent():
    conf = lines(pod_files.sentinel_conf(STATE, H0))
    assert f"sentinel client-reconfig-script redis-k8s {c.AGENT}" in conf
    assert f"sentinel notification-script redis-k8s {c.AGENT}" in conf


@pytest.mark.parametrize(("configured", "begins_with"), [(1200, 10000), (30000, 30000)])
def test_sentinel_starts_with_long_down_after(configured: int, begins_with: int):
    state = replace(STATE, config=Config(down_after_ms=configured))
    fresh = by_path(pod_files.sentinel_files(state, IMAGE))[c.SENTINEL_BASE]
    wanted = f"sentinel down-after-milliseconds redis-k8s {begins_with}"
    assert [line for line in lines(fresh) if "down-after" in line] == [wanted]


# Files


def test_special_characters_in_password_reach_agent():
    nasty = """a'b"c$d`e\\f g;h#i"""
    state = replace(STATE, credentials=with_passwords({"operator": nasty}))
    file = by_path(pod_files.redis_files(state, IMAGE))[c.CLUSTER_JSON]
    assert json.loads(file.text)["password"] == nasty


def test_files_are_not_world_readable():
    for file in (*pod_files.redis_files(STATE, IMAGE), *pod_files.sentinel_files(STATE, IMAGE)):
        assert file.mode == 0o640, file.path
    assert pod_files.sentinel_conf(STATE, H0).mode == 0o600


# Layers


def test_layers_contain_no_passwords():
    text = str(pod_files.redis_layer(STATE, IMAGE)) + str(pod_files.sentinel_layer(STATE, IMAGE))
    for password in CREDENTIALS.passwords.values():
        assert password not in text
        assert digest(password) not in text


def test_service_names_are_stable():
    assert {"redis", "redis_exporter"} <= set(services(pod_files.redis_layer(STATE, IMAGE)))
    assert "sentinel" in services(pod_files.sentinel_layer(STATE, IMAGE))


def test_redis_runs_through_agent_and_restarts():
    service = services(pod_files.redis_layer(STATE, IMAGE))["redis"]
    assert service["command"] == f"{c.AGENT} run-redis"
    assert (service["on-success"], service["on-failure"]) == ("restart", "restart")


def test_layer_is_deterministic():
    assert pod_files.redis_layer(STATE, IMAGE) == pod_files.redis_layer(at_rest(), IMAGE)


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
def test_fingerprint_changes_with_file_inputs(changes):
    assert pod_files.fingerprint(replace(STATE, **changes)) != pod_files.fingerprint(STATE)


def test_fingerprint_changes_once_a_departing_unit_is_gone():
    before = replace(STATE, leaving=frozenset({"redis-k8s-3"}))
    assert pod_files.fingerprint(before) != pod_files.fingerprint(STATE)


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
def test_fingerprint_ignores_other_state(changes):
    assert pod_files.fingerprint(replace(STATE, **changes)) == pod_files.fingerprint(STATE)


def test_owner_mark_differs_by_unit_and_application():
    other = replace(CREDENTIALS, seal="of another application")
    marks = {
        pod_files.owner_mark(STATE),
        pod_files.owner_mark(replace(STATE, host=H1)),
        pod_files.owner_mark(replace(STATE, credentials=other)),
    }
    assert len(marks) == 3
    renewed = with_passwords(dict.fromkeys(acl.NAMES, "new"))
    assert pod_files.owner_mark(replace(STATE, credentials=renewed)) == pod_files.owner_mark(STATE)


def test_rendering_needs_passwords():
    with pytest.raises(ValueError, match="before there are passwords"):
        pod_files.redis_files(replace(STATE, credentials=None), IMAGE)


def test_new_sentinel_of_existing_application_lists_replicas():
    assert (
        "known-replica" not in pod_files.sentinel_conf(replace(STATE, initialised=False), H0).text
    )
    conf = lines(pod_files.sentinel_conf(replace(STATE, initialised=True), H0))
    known = [line.split() for line in conf if "known-replica" in line]
    assert known == [f"sentinel known-replica {STATE.app} {h} 6379".split() for h in (H1, H2)]


def test_new_sentinel_omits_unit_that_has_not_joined():
    state = replace(STATE, initialised=True, not_joined=frozenset({H2}))
    conf = lines(pod_files.sentinel_conf(state, H0))
    assert [line.split()[3] for line in conf if "known-replica" in line] == [H1]
