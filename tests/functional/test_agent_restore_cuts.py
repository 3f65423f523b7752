# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restores under write load, interrupted by killing a pod at each step."""

import json
import os
import signal
import threading

import pytest

import constants as c
from tests.functional.helpers.pod_agent import fill, persist, soon_loaded
from tests.functional.helpers.proxy import proxy_for
from tests.functional.helpers.real_cluster import PATIENCE_S, patiently
from tests.functional.helpers.restore import keep, left, loads, restoring, slow

pytestmark = pytest.mark.long


class Restore:
    """A restore, run on a replica's pod, that replaces the key ``old`` with the key ``backup``."""

    def __init__(self, cluster):
        cluster.form()
        self.cluster = cluster
        self.primary, self.own, self.other = cluster.nodes.values()
        fill(self.primary)
        cluster.write(self.primary.host, "backup")
        patiently(lambda: "backup" in cluster.keys(self.own.host), "the data is replicated")
        keep(self.own)
        self.primary.client().rename("backup", "old")

    def begin(self):
        self.process = restoring(self.own)

    def kill(self, victims):
        if "own" in victims:
            self.process.kill()
        for name in victims:
            getattr(self, name).kill("redis")

    def assert_outcome(self, serves, writer):
        cluster = self.cluster
        for node in cluster.nodes.values():
            node.start_redis()
        code = self.process.wait(timeout=PATIENCE_S)
        assert code in (-signal.SIGKILL, int(serves == "old")), self.own.log("restore")
        patiently(lambda: not left(self.own), "the restore has finished")
        patiently(cluster.is_at_rest, "the cluster is settled")
        writer.go_on()
        writer.stop()
        found = cluster.keys(cluster.primary)
        patiently(
            lambda: all(cluster.keys(h) == found for h in cluster.hosts), "the data is replicated"
        )
        assert found & {"old", "backup"} == {serves}
        assert serves == "backup" or writer.lost() == set()
        phase = json.loads(self.own.inside(c.RESTORE_STATE).read_text())["phase"]
        assert phase != "loading" and (phase == "restored") == (serves == "backup")
        patiently(
            lambda: not self.primary.client().function_list(), "the restore marker is removed"
        )


@pytest.fixture
def restore(make_cluster):
    made = Restore(make_cluster(3))
    with made.cluster.writer() as writer:
        yield made, writer


@pytest.mark.parametrize("victim", ["own", "primary"])
@pytest.mark.parametrize(
    "words",
    [
        f"subscribe {c.HANDOVER_CHANNEL}",
        "CONFIG SET replica-priority 0",
        "function load",
        "function list",
        "CLIENT PAUSE",
        f"CONFIG SET min-replicas-to-write {c.START_GUARD}",
        "REPLICAOF",
    ],
)
def test_all_nodes_keep_old_data_if_restore_is_killed_before_command(restore, words, victim):
    restore, writer = restore
    first, is_interrupted = threading.Lock(), threading.Event()

    def interrupt(command):
        if not (command.words.startswith(words) and first.acquire(blocking=False)):
            return None
        restore.kill([victim])
        is_interrupted.set()
        return ""

    with proxy_for(restore.own, restore.cluster.hosts, interrupt):
        restore.begin()
        assert is_interrupted.wait(PATIENCE_S), restore.own.log("restore")
    restore.assert_outcome("old", writer)


@pytest.mark.parametrize(
    ("victims", "serves"),
    [("own", "backup"), ("other", "backup"), ("primary", "old"), ("own primary other", "old")],
)
def test_restore_is_atomic_if_pod_dies_while_loading_primary_is_sdown(restore, victims, serves):
    restore, writer = restore
    slow(restore.primary)
    restore.begin()
    loads(restore.primary)
    patiently(lambda: restore.other.sentinel.view().primary_down_ms > 2000, "the primary is sdown")
    restore.kill(victims.split())
    if serves == "backup":
        soon_loaded(restore.primary)
    restore.assert_outcome(serves, writer)
    assert restore.cluster.primary == restore.primary.host


def test_primary_keeps_old_data_if_killed_before_backup_is_persisted(restore):
    restore, writer = restore
    client = restore.primary.client()
    client.config_set("rdb-key-save-delay", 10000)
    restore.begin()
    patiently(
        lambda: client.exists("backup") and client.role()[0] == "master", "the data is loaded"
    )
    # Kill the process group, which includes the AOF rewrite child.
    os.killpg(restore.primary.pid("redis"), signal.SIGKILL)
    restore.assert_outcome("old", writer)


@pytest.mark.parametrize("victims", ["primary", "own primary other"])
def test_all_nodes_have_backup_if_killed_after_first_write(restore, victims):
    restore, writer = restore
    client = restore.primary.client()
    for replica in (restore.own, restore.other):
        slow(replica)
    restore.begin()
    patiently(
        lambda: client.exists("backup") and client.set("after", 1), "the primary accepts writes"
    )
    restore.kill(victims.split())
    if victims == "primary":
        for replica in (restore.own, restore.other):
            soon_loaded(replica)
    restore.assert_outcome("backup", writer)
    assert "after" in restore.cluster.keys(restore.cluster.primary)


@pytest.mark.parametrize(("victim", "serves"), [("own", "backup"), ("primary", "old")])
def test_interrupted_restore_is_atomic_without_persistence(make_cluster, victim, serves):
    cluster = make_cluster(3)
    persist(cluster, "none")
    restore = Restore(cluster)
    slow(restore.primary)
    with cluster.writer() as writer:
        restore.begin()
        loads(restore.primary)
        restore.kill([victim])
        if victim == "own":
            soon_loaded(restore.primary)
        else:
            # The charm runs this command as a last resort when no replica is eligible.
            assert restore.own.run(c.AGENT, "allow-promotion", restore.other.host) == 0
        restore.assert_outcome(serves, writer)


def test_primary_of_two_nodes_recovers_if_restoring_pod_is_killed(make_cluster):
    cluster = make_cluster(2)
    cluster.form()
    primary, own = cluster.nodes.values()
    fill(primary)
    patiently(
        lambda: cluster.keys(own.host) == cluster.keys(primary.host), "the data is replicated"
    )
    keep(own)
    slow(primary)
    process = restoring(own)
    loads(primary)
    process.kill()
    own.kill()
    soon_loaded(primary)
    patiently(lambda: primary.client().set("after", 1), "the primary accepts writes")


def test_interrupted_restore_does_not_count_as_finished_if_its_marker_is_lost(restore):
    restore, writer = restore
    is_interrupted = threading.Event()

    def interrupt(command):
        if command.words.startswith("CLIENT PAUSE"):
            restore.kill(["own"])
            is_interrupted.set()
            return ""

    with proxy_for(restore.own, restore.cluster.hosts, interrupt):
        restore.begin()
        assert is_interrupted.wait(PATIENCE_S), restore.own.log("restore")
    patiently(lambda: restore.primary.client().function_flush(), "a client removes the marker")
    restore.assert_outcome("old", writer)
