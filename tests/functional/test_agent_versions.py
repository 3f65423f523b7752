# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent refuses data and primaries of a newer Redis or Valkey version."""

import base64
import json
from pathlib import Path

import pytest

import constants as c
from lab.client import cache
from lab.images import image
from tests.functional.helpers.pod_agent import (
    NOTICE,
    ClusterFactory,
    is_reachable,
    wait_for_link,
    wait_for_log,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import Node, RealCluster, wait_until

_FROM_REDIS_8 = base64.b64decode(
    "UkVESVMwMDEy+glyZWRpcy12ZXIFOC4wLjL6CnJlZGlzLWJpdHPAQPoFY3RpbWXCiJAka/oIdXNlZC1tZW3COEAL"
    "APoIYW9mLWJhc2XAAf4A+wEAAAhwcmVjaW91cwFi/6ERrhn5gH4l"
)
"""An RDB file written by Redis 8.0.2, with the single key "precious"."""
BASE = _FROM_REDIS_8.replace(b"REDIS0012", b"REDIS0079")
"""The same in a format that no server reads."""
AOF_FILES = {
    "appendonly.aof.2.base.rdb": BASE,
    "appendonly.aof.2.incr.aof": b"",
    "appendonly.aof.manifest": b"file appendonly.aof.2.base.rdb seq 2 type b\n"
    b"file appendonly.aof.2.incr.aof seq 2 type i startoffset 1 endoffset 1\n",
}


def replace_data(node: Node, files: dict[str, bytes]) -> dict[Path, bytes]:
    """Replace the data files of a stopped node, and return their contents by path."""
    node.wipe()
    directory = node.host_path(c.STORAGE_DIR)
    found = {
        directory / (name if name == c.SNAPSHOT else f"appendonlydir/{name}"): text
        for name, text in files.items()
    }
    for path, text in found.items():
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(text)
    return found


def version_report(node: Node) -> str:
    """Return the agent's report of unreadable data, without the local server's version."""
    found = json.loads(node.status_text()).get("unreadable")
    return "{source} {format} {theirs}".format_map(found) if found else ""


@pytest.mark.parametrize("files", [AOF_FILES, {c.SNAPSHOT: BASE}], ids=["aof", "rdb"])
def test_unreadable_data_is_refused_and_left_unchanged(new_node: Node, files: dict[str, bytes]):
    new_node.write_sentinel_conf(new_node.host)
    new_node.start_sentinel()
    written = replace_data(new_node, files)
    new_node.start_redis()
    wait_until(
        lambda: version_report(new_node) == "volume REDIS0079 Redis 8.0.2", "the data is refused"
    )
    wait_until(lambda: NOTICE in new_node.notices, "the charm is notified")
    assert not is_reachable(new_node)
    assert {path: path.read_bytes() for path in written} == written
    assert "Can't handle RDB format" not in new_node.log("redis")


@pytest.mark.extended
def test_replica_sets_unreadable_data_aside_and_syncs_from_compatible_primary(
    real_cluster: RealCluster,
):
    node = real_cluster.replica_nodes[0]
    real_cluster.write(real_cluster.primary, "kept")
    node.kill("redis")
    replace_data(node, AOF_FILES)
    node.start_redis()
    wait_for_link(node)
    assert "kept" in real_cluster.keys(node.host)
    assert real_cluster.keys(node.host) == real_cluster.keys(real_cluster.primary)
    aside = node.host_path(f"{c.STORAGE_DIR}/other-version/appendonlydir")
    assert {path.name: path.read_bytes() for path in aside.iterdir()} == AOF_FILES
    assert not version_report(node)


@pytest.mark.extended
def test_replica_does_not_sync_from_primary_with_newer_rdb_format(real_cluster: RealCluster):
    """The replica would retry the full sync forever, flushing its dataset each time."""
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    node.clear_logs()
    is_newer = True

    def imitate_newer_redis(command: Command, answer: bytes) -> bytes:
        # Replace two replies with those of a Redis whose format no server reads.
        if is_newer and command.words == "FUNCTION DUMP":
            return b"$10\r\n\x4f\0\x96\xedh\x80\xf5U<\x93\r\n"
        if is_newer and command.words == "INFO default":
            return b"$19\r\nredis_version:8.0.2\r\n"
        return answer

    with proxy_for(node, real_cluster.hosts, edit=imitate_newer_redis):
        node.start_redis()
        wait_until(
            lambda: version_report(node) == f"{real_cluster.primary} REDIS0079 Redis 8.0.2",
            "the primary is refused",
        )
        assert not is_reachable(node)
        is_newer = False
    wait_for_log(node, f"replica primary={real_cluster.primary}")
    wait_for_link(node)
    assert not version_report(node)


@pytest.mark.extended
def test_valkey_8_does_not_replicate_from_valkey_9(make_cluster: ClusterFactory):
    """Valkey 9 would send a readable RDB file, followed by commands that Valkey 8 lacks."""
    cluster = make_cluster(2)
    old, new = cluster.nodes.values()
    cluster.start_sentinels(new.host)
    new.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    base = b"REDIS0011\xfa\nvalkey-ver\x058.1.1\xff" + bytes(8)
    written = replace_data(old, {**AOF_FILES, "appendonly.aof.2.base.rdb": base})
    for node, name in ((new, "valkey-9"), (old, "valkey-8.1")):
        node.set(server="valkey-server")
        node.start_redis(image(name, cache()).root)
        if node is new:
            wait_until(lambda: new.redis.view().is_primary, "Valkey 9 is primary")
    refused = f"{new.host} VALKEY080 Valkey 9."
    wait_until(lambda: old.redis_status.unsupported_data is not None, "Valkey 8 refuses")
    assert version_report(old).startswith(refused)
    assert not is_reachable(old)
    assert {path: path.read_bytes() for path in written} == written
