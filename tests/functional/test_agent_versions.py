# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Data of another version, under the Redis 7.0 of this machine and under two of Valkey."""

from __future__ import annotations

import base64
import json
from pathlib import Path

import pytest

import constants as c
from lab.client import cache
from lab.images import image
from tests.functional.helpers.pod_agent import NOTICE, Apart, answers, forget_log, says
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import Node, RealCluster, patiently

BASE = base64.b64decode(
    "UkVESVMwMDEy+glyZWRpcy12ZXIFOC4wLjL6CnJlZGlzLWJpdHPAQPoFY3RpbWXCiJAka/oIdXNlZC1tZW3COEAL"
    "APoIYW9mLWJhc2XAAf4A+wEAAAhwcmVjaW91cwFi/6ERrhn5gH4l"
)
"""What Redis 8.0.2 has written for one key, "precious"."""
LOG = {
    "appendonly.aof.2.base.rdb": BASE,
    "appendonly.aof.2.incr.aof": b"",
    "appendonly.aof.manifest": b"file appendonly.aof.2.base.rdb seq 2 type b\n"
    b"file appendonly.aof.2.incr.aof seq 2 type i startoffset 1 endoffset 1\n",
}


def put(node: Node, files: dict[str, bytes]) -> dict[Path, bytes]:
    """Replace the data of a node that is down; return them by where they are."""
    node.wipe()
    directory = node.inside(c.STORAGE_DIR)
    found = {
        directory / (name if name == c.SNAPSHOT else f"appendonlydir/{name}"): text
        for name, text in files.items()
    }
    for path, text in found.items():
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(text)
    return found


def said(node: Node) -> str:
    """Return what the charm is told, but for the version of this machine."""
    note = node.inside(c.UNREAD)
    if not note.exists():
        return ""
    return "{source} {format} {theirs}".format_map(json.loads(note.read_text()))


@pytest.mark.parametrize("files", [LOG, {c.SNAPSHOT: BASE}], ids=["log", "snapshot"])
def test_data_that_this_server_does_not_read_are_refused_untouched(
    make_cluster: Apart, files: dict[str, bytes]
):
    (node,) = make_cluster(1).nodes.values()
    node.write_sentinel_conf(node.host)
    node.start_sentinel()
    there = put(node, files)
    node.start_redis()
    patiently(lambda: said(node) == "volume REDIS0012 Redis 8.0.2", "it is refused")
    patiently(lambda: NOTICE in node.notices, "the charm hears")
    assert not answers(node)
    assert {path: path.read_bytes() for path in there} == there
    assert "Can't handle RDB format" not in node.log("redis")


def test_replica_sets_unreadable_data_aside_and_syncs_from_a_compatible_primary(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    real_cluster.write(real_cluster.primary, "kept")
    node.kill("redis")
    put(node, LOG)
    node.start_redis()
    patiently(lambda: node.redis.view().link_up, "it is in sync")
    assert "kept" in real_cluster.keys(node.host)
    assert real_cluster.keys(node.host) == real_cluster.keys(real_cluster.primary)
    aside = node.inside(f"{c.STORAGE_DIR}/other-version/appendonlydir")
    assert {path.name: path.read_bytes() for path in aside.iterdir()} == LOG
    assert not node.inside(c.UNREAD).exists()


def test_a_replica_does_not_follow_a_primary_that_it_cannot_read(real_cluster: RealCluster):
    """It would try for ever, and lose what it has in memory each time."""
    node = real_cluster.nodes[real_cluster.replicas[0]]
    node.kill("redis")
    forget_log(node)
    is_newer = True

    def newer(command: Command, answer: bytes) -> bytes:
        # What a Redis 8.0 says in these two answers; the one of this machine says the rest.
        if is_newer and command.words == "FUNCTION DUMP":
            return b"$10\r\n\x0c\0\x96\xedh\x80\xf5U<\x93\r\n"
        if is_newer and command.words == "INFO server":
            return b"$19\r\nredis_version:8.0.2\r\n"
        return answer

    with proxy_for(node, real_cluster.hosts, edit=newer):
        node.start_redis()
        patiently(
            lambda: said(node) == f"{real_cluster.primary} REDIS0012 Redis 8.0.2",
            "it is not followed",
        )
        assert not answers(node)
        is_newer = False
    says(node, f"replica primary={real_cluster.primary}")
    patiently(lambda: node.redis.view().link_up, "it follows as soon as it can")
    assert not node.inside(c.UNREAD).exists()


def test_valkey_8_follows_no_valkey_9_though_it_could_read_its_own_files(make_cluster: Apart):
    """That would send it data that it reads, and then commands that it does not know."""
    cluster = make_cluster(2)
    old, new = cluster.nodes.values()
    cluster.start_sentinels(new.host)
    new.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    base = b"REDIS0011\xfa\nvalkey-ver\x058.1.1\xff" + bytes(8)
    there = put(old, {**LOG, "appendonly.aof.2.base.rdb": base})
    for node, name in ((new, "valkey-9"), (old, "valkey-8.1")):
        node.set(server="valkey-server")
        node.start_redis(image(name, cache()).root)
        if node is new:
            patiently(lambda: new.redis.view().is_primary, "the newer one serves")
    refused = f"{new.host} VALKEY080 Valkey 9."
    patiently(lambda: old.inside(c.UNREAD).exists(), "the older one has decided")
    assert said(old).startswith(refused)
    assert not answers(old)
    assert {path: path.read_bytes() for path in there} == there
