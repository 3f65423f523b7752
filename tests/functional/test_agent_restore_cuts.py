# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""A restore on three nodes, under a writer, whose pod agent and Redis are killed at each step."""

import threading

import pytest

import constants as c
from tests.functional.between import between
from tests.functional.real import PATIENCE_S, patiently
from tests.functional.test_agent_restore import keep, left, restoring

CUTS = [
    ("primary", f"subscribe {c.HANDOVER_CHANNEL}", "old"),
    ("primary", "CONFIG SET replica-priority 0", "old"),
    ("own", "CONFIG SET replica-priority 100", "old"),
    ("other", "CONFIG SET replica-priority 0", "old"),
    ("primary", f"CONFIG SET {c.PING_SETTING}", "old"),
    ("primary", "CLIENT PAUSE", "old"),
    ("primary", f"CONFIG SET min-replicas-to-write {c.START_GUARD}", "old"),
    ("own", "SENTINEL FAILOVER", "old"),
    ("primary", "CLIENT UNPAUSE", "backup"),
    ("own", "CONFIG SET masteruser", "backup"),
]
"""To which node the agent is about to send what, and which data serve if it dies then."""


@pytest.mark.long
@pytest.mark.parametrize(("to", "words", "serves"), CUTS)
def test_all_nodes_end_with_the_old_data_or_with_the_backup(apart, to, words, serves):
    cluster = apart(3)
    cluster.form()
    primary, (own, other) = cluster.primary, cluster.replicas
    host = {"primary": primary, "own": own, "other": other}[to]
    node = cluster.nodes[own]
    cluster.write(primary, "backup")
    patiently(lambda: cluster.keys(own) == {"backup"}, "it is replicated")
    keep(node)
    cluster.nodes[primary].client().rename("backup", "old")
    node.inside(c.RESTORE_STATE).write_text("name")
    is_cut = threading.Event()

    def cuts(command):
        if command.host != host or not command.words.startswith(words) or is_cut.is_set():
            return None
        node.kill("redis")
        is_cut.set()
        return ""

    with cluster.writer() as writer:
        with between(node, cluster.hosts, cuts):
            process = restoring(node)
            assert is_cut.wait(PATIENCE_S), node.log("redis")
        node.start_redis()
        process.wait(timeout=PATIENCE_S)
        patiently(cluster.is_at_rest, "all are at rest")
        writer.go_on()
    found = cluster.keys(cluster.primary)
    patiently(lambda: all(cluster.keys(h) == found for h in cluster.hosts), "all have the same")
    assert found & {"old", "backup"} == {serves}
    assert serves == "backup" or writer.lost() == set()
    assert (process.returncode == 0) == (serves == "backup"), node.log("restore")
    noted = node.inside(c.RESTORE_STATE).read_text().splitlines()[1]
    assert noted != "loads" and (noted == "serves") == (serves == "backup")
    assert left(node) == set()
