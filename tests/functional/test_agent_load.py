# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A torn end of the AOF is cut off, and repeated exits during a load count as damage."""

import os
import socket
from pathlib import Path

import pytest

import constants as c
from tests.functional.helpers.pod_agent import wait_for_position
from tests.functional.helpers.real_cluster import Node, wait_until

CUT = "the incomplete end of a file is cut off"
EXITED = "Redis exited"
TORN_TRANSACTION = b"*1\r\n$5\r\nMULTI\r\n*2\r\n$3\r\nDEL\r\n$3\r\nkey\r\n*3\r\n$3\r\nSE"
HUGE_VALUE = b"*3\r\n$3\r\nSET\r\n$6\r\nsecret\r\n$999999999999999999\r\nsecret\r\n"
HUGE_KEY = b"\xfe\x00\x0e\x06secret\x81" + (1 << 60).to_bytes(8)


def write_and_kill(node: Node, *settings: str) -> Path:
    """Store a key, kill Redis, add settings for its next start; return the incremental file."""
    node.client().set("key", "value")
    wait_for_position(node)
    node.kill("redis")
    node.clear_logs()
    append(node.host_path(c.REDIS_CONF), "".join(f"{line}\n" for line in settings).encode())
    (path,) = node.host_path(c.STORAGE_DIR).glob("appendonlydir/*.incr.aof")
    return path


def append(path: Path, content: bytes) -> None:
    with path.open("ab") as file:
        file.write(content)


def start_with_key(node: Node) -> None:
    node.start_redis()
    wait_until(lambda: node.client().get("key") == "value", "the data is loaded")
    assert EXITED not in node.log("redis")


@pytest.mark.parametrize("zeros", [0, 512])
def test_torn_transaction_is_cut_and_later_writes_survive(node: Node, zeros: int):
    path = write_and_kill(node)
    append(path, TORN_TRANSACTION + bytes(zeros))
    start_with_key(node)
    wait_until(lambda: node.client().set("later", 1), "Redis accepts writes")
    node.kill("redis")
    start_with_key(node)
    assert node.client().get("later") == "1"
    assert node.log("redis").count(CUT) == 1


@pytest.mark.extended
def test_length_beyond_the_end_of_synced_data_is_damage(node: Node):
    path = write_and_kill(node)
    damaged = path.read_bytes().replace(b"$5\r\nvalue", b"$9\r\nvalue")
    path.write_bytes(damaged)
    node.start_redis()
    wait_until(lambda: node.redis_status.damage, "the damage is reported")
    assert path.read_bytes() == damaged


@pytest.mark.extended
@pytest.mark.parametrize("zeros", [0, 512])
def test_zeros_are_cut_after_power_cut_during_rewrite(node: Node, zeros: int):
    path = write_and_kill(node)
    append(path, TORN_TRANSACTION + bytes(512))
    newer = path.with_name("appendonly.aof.99.incr.aof")
    newer.write_bytes(bytes(zeros))
    append(
        path.with_name("appendonly.aof.manifest"), f"file {newer.name} seq 99 type i\n".encode()
    )
    start_with_key(node)


@pytest.mark.extended
@pytest.mark.parametrize(
    "settings", [(), ("loglevel warning", "crash-log-enabled no")], ids=["default", "quiet"]
)
def test_corrupt_length_is_damage_and_can_be_repaired(node: Node, settings: tuple[str, ...]):
    path = write_and_kill(node, *settings)
    append(path, HUGE_VALUE)
    node.start_redis()
    wait_until(lambda: node.redis_status.damage, "the damage is reported")
    damage = node.redis_status.damage
    assert damage and (damage.file, damage.bytes) == (path.name, len(HUGE_VALUE))
    assert "secret" not in damage.reason
    # Valkey reports this damage instead of crashing.
    if "Out of memory reading" not in damage.reason:
        assert "3 times" in damage.reason and node.log("redis").count(EXITED) == 3
    permit = node.host_path(c.REPAIR_PERMIT)
    permit.with_suffix(".new").write_text(str(damage.bytes))
    permit.with_suffix(".new").rename(permit)
    wait_until(lambda: node.client().get("key") == "value", "the data is loaded")
    level = {"loglevel": "warning" if settings else "notice"}
    wait_until(lambda: node.client().config_get("loglevel") == level, "the user's level applies")


@pytest.mark.extended
def test_corrupt_length_in_base_file_damages_all_data(node: Node):
    (base,) = write_and_kill(node).parent.glob("*.base.rdb")
    end_and_checksum = 9
    os.truncate(base, base.stat().st_size - end_and_checksum)
    append(base, HUGE_KEY)
    node.start_redis()
    wait_until(lambda: node.redis_status.damage, "the damage is reported")
    damage = node.redis_status.damage
    assert damage and damage.is_whole and damage.file == base.name


def check_exits_are_no_damage(node: Node) -> None:
    node.start_redis()
    wait_until(
        lambda: node.redis_status.damage or node.log("redis").count(EXITED) > 3, "it decides"
    )
    assert node.redis_status.damage is None


@pytest.mark.extended
@pytest.mark.parametrize(
    "setting", ["no-such setting", "loadmodule /none.so", "aclfile /none.acl"]
)
def test_bad_setting_is_no_damage(node: Node, setting: str):
    write_and_kill(node, "loglevel warning", setting)
    check_exits_are_no_damage(node)


@pytest.mark.extended
def test_port_in_use_is_no_damage(node: Node):
    write_and_kill(node)
    with socket.create_server((node.host, c.REDIS_PORT)):
        check_exits_are_no_damage(node)


@pytest.mark.extended
def test_failure_to_write_after_the_load_is_no_damage(node: Node):
    path = write_and_kill(node, "loglevel warning")
    # Without an incremental file, Redis creates one after the load. A directory is in its way.
    manifest = path.with_name("appendonly.aof.manifest")
    manifest.write_text(manifest.read_text().splitlines(keepends=True)[0])
    path.unlink()
    path.with_name("appendonly.aof.1.incr.aof").mkdir()
    check_exits_are_no_damage(node)
    assert "DB loaded from append only file" in node.log("redis")
