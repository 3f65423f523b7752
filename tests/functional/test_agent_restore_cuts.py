# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A restore on three nodes, under a writer, with a pod that is killed at each step."""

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
    """A replica's pod is about to restore the key ``backup`` in place of the key ``old``."""

    def __init__(self, cluster):
        cluster.form()
        self.cluster = cluster
        self.primary, self.own, self.other = cluster.nodes.values()
        fill(self.primary)
        cluster.write(self.primary.host, "backup")
        patiently(lambda: "backup" in cluster.keys(self.own.host), "it is replicated")
        keep(self.own)
        self.primary.client().rename("backup", "old")

    def begin(self):
        self.process = restoring(self.own)

    def kill(self, victims):
        if "own" in victims:
            self.process.kill()
        for name in victims:
            getattr(self, name).kill("redis")

    def ends_with(self, serves, writer):
        cluster = self.cluster
        for node in cluster.nodes.values():
            node.start_redis()
        code = self.process.wait(timeout=PATIENCE_S)
        assert code in (-signal.SIGKILL, int(serves == "old")), self.own.log("restore")
        patiently(lambda: not left(self.own), "the outcome is known")
        patiently(cluster.is_at_rest, "all are at rest")
        writer.go_on()
        writer.stop()
        found = cluster.keys(cluster.primary)
        patiently(lambda: all(cluster.keys(h) == found for h in cluster.hosts), "all have it")
        assert found & {"old", "backup"} == {serves}
        assert serves == "backup" or writer.lost() == set()
        noted = json.loads(self.own.inside(c.RESTORE_STATE).read_text())["phase"]
        assert noted != "loading" and (noted == "restored") == (serves == "backup")
        patiently(lambda: not self.primary.client().function_list(), "the mark is gone")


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
def test_all_nodes_keep_the_old_data_if_the_restore_is_killed_before_a_command(
    restore, words, victim
):
    restore, writer = restore
    first, is_cut = threading.Lock(), threading.Event()

    def cuts(command):
        if not (command.words.startswith(words) and first.acquire(blocking=False)):
            return None
        restore.kill([victim])
        is_cut.set()
        return ""

    with proxy_for(restore.own, restore.cluster.hosts, cuts):
        restore.begin()
        assert is_cut.wait(PATIENCE_S), restore.own.log("restore")
    restore.ends_with("old", writer)


@pytest.mark.parametrize(
    ("victims", "serves"),
    [("own", "backup"), ("other", "backup"), ("primary", "old"), ("own primary other", "old")],
)
def test_pod_is_killed_while_the_primary_loads_and_counts_as_down(restore, victims, serves):
    restore, writer = restore
    slow(restore.primary)
    restore.begin()
    loads(restore.primary)
    patiently(lambda: restore.other.sentinel.view().primary_down_ms > 2000, "it counts as down")
    restore.kill(victims.split())
    if serves == "backup":
        soon_loaded(restore.primary)
    restore.ends_with(serves, writer)
    assert restore.cluster.primary == restore.primary.host


def test_primary_keeps_the_old_data_if_killed_before_the_backup_is_persisted(restore):
    restore, writer = restore
    client = restore.primary.client()
    client.config_set("rdb-key-save-delay", 10000)
    restore.begin()
    patiently(lambda: client.exists("backup") and client.role()[0] == "master", "it is loaded")
    # With the process that writes the file.
    os.killpg(restore.primary.pid("redis"), signal.SIGKILL)
    restore.ends_with("old", writer)


@pytest.mark.parametrize("victims", ["primary", "own primary other"])
def test_all_nodes_have_the_backup_if_killed_after_the_first_write(restore, victims):
    restore, writer = restore
    client = restore.primary.client()
    for replica in (restore.own, restore.other):
        slow(replica)
    restore.begin()
    patiently(lambda: client.exists("backup") and client.set("after", 1), "it takes a write")
    restore.kill(victims.split())
    if victims == "primary":
        for replica in (restore.own, restore.other):
            soon_loaded(replica)
    restore.ends_with("backup", writer)
    assert "after" in restore.cluster.keys(restore.cluster.primary)


@pytest.mark.parametrize(("victim", "serves"), [("own", "backup"), ("primary", "old")])
def test_interrupted_restore_without_persistence(make_cluster, victim, serves):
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
            # The last resort of the charm.
            assert restore.own.run(c.AGENT, "allow-promotion", restore.other.host) == 0
        restore.ends_with(serves, writer)


def test_primary_of_two_nodes_goes_on_if_the_restoring_pod_is_killed(make_cluster):
    cluster = make_cluster(2)
    cluster.form()
    primary, own = cluster.nodes.values()
    fill(primary)
    patiently(lambda: cluster.keys(own.host) == cluster.keys(primary.host), "it is replicated")
    keep(own)
    slow(primary)
    process = restoring(own)
    loads(primary)
    process.kill()
    own.kill()
    soon_loaded(primary)
    patiently(lambda: primary.client().set("after", 1), "it takes writes")


def test_interrupted_restore_does_not_count_as_finished_if_its_marker_is_lost(restore):
    restore, writer = restore
    is_cut = threading.Event()

    def cuts(command):
        if command.words.startswith("CLIENT PAUSE"):
            restore.kill(["own"])
            is_cut.set()
            return ""

    with proxy_for(restore.own, restore.cluster.hosts, cuts):
        restore.begin()
        assert is_cut.wait(PATIENCE_S), restore.own.log("restore")
    patiently(lambda: restore.primary.client().function_flush(), "a client removes the mark")
    restore.ends_with("old", writer)
