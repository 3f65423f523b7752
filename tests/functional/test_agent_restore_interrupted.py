# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restores under write load, interrupted by killing a pod at each step."""

import json
import os
import signal
import threading

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    fill,
    promotion_request,
    remove_load_delay,
    set_persistence,
)
from tests.functional.helpers.proxy import proxy_for
from tests.functional.helpers.real_cluster import TIMEOUT_S, wait_until
from tests.functional.helpers.restore import (
    delay_load,
    fill_cluster,
    restore_leftovers,
    start_restore,
    take_backup,
    wait_for_loading,
)

pytestmark = pytest.mark.long


class Restore:
    """A restore, run on a replica's pod, that replaces the key ``old`` with the key ``backup``."""

    def __init__(self, cluster):
        cluster.form()
        self.cluster = cluster
        self.primary, self.restorer, self.other = cluster.nodes.values()
        fill(self.primary)
        cluster.write(self.primary.host, "backup")
        wait_until(lambda: "backup" in cluster.keys(self.restorer.host), "the data is replicated")
        take_backup(self.restorer)
        self.primary.client().rename("backup", "old")

    def begin(self):
        self.process = start_restore(self.restorer)

    def kill(self, victims):
        if "restorer" in victims:
            self.process.kill()
        for name in victims:
            getattr(self, name).kill("redis")

    def assert_outcome(self, expected, writer):
        cluster = self.cluster
        for node in cluster.nodes.values():
            node.start_redis()
        code = self.process.wait(timeout=TIMEOUT_S)
        assert code in (-signal.SIGKILL, int(expected == "old")), self.restorer.log("restore")
        wait_until(lambda: not restore_leftovers(self.restorer), "the restore has finished")
        wait_until(cluster.is_settled, "the cluster is settled")
        writer.wait_for_writes()
        writer.stop()
        found = cluster.keys(cluster.primary)
        wait_until(
            lambda: all(cluster.keys(h) == found for h in cluster.hosts), "the data is replicated"
        )
        assert found & {"old", "backup"} == {expected}
        assert expected == "backup" or writer.lost() == set()
        phase = json.loads(self.restorer.host_path(c.RESTORE_STATE).read_text())["phase"]
        assert phase != "loading" and (phase == "restored") == (expected == "backup")
        wait_until(
            lambda: not self.primary.client().function_list(), "the restore marker is removed"
        )


@pytest.fixture
def restore(make_cluster):
    made = Restore(make_cluster(3))
    with made.cluster.writer() as writer:
        yield made, writer


@pytest.mark.parametrize("victim", ["restorer", "primary"])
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
def test_all_nodes_keep_old_data_if_pod_dies_early_in_restore(restore, words, victim):
    restore, writer = restore
    first, is_interrupted = threading.Lock(), threading.Event()

    def interrupt(command):
        if not (command.words.startswith(words) and first.acquire(blocking=False)):
            return None
        restore.kill([victim])
        is_interrupted.set()
        return ""

    with proxy_for(restore.restorer, restore.cluster.hosts, interrupt):
        restore.begin()
        assert is_interrupted.wait(TIMEOUT_S), restore.restorer.log("restore")
    restore.assert_outcome("old", writer)


@pytest.mark.parametrize(
    ("victims", "expected"),
    [
        ("restorer", "backup"),
        ("other", "backup"),
        ("primary", "old"),
        ("restorer primary other", "old"),
    ],
)
def test_restore_is_atomic_if_pod_dies_while_loading_primary_is_sdown(restore, victims, expected):
    restore, writer = restore
    delay_load(restore.primary)
    restore.begin()
    wait_for_loading(restore.primary)
    wait_until(
        lambda: restore.other.sentinel.view().primary_down_ms > 2000, "the primary is sdown"
    )
    restore.kill(victims.split())
    if expected == "backup":
        remove_load_delay(restore.primary)
    restore.assert_outcome(expected, writer)
    assert restore.cluster.primary == restore.primary.host


def test_primary_keeps_old_data_if_killed_before_backup_is_persisted(restore):
    restore, writer = restore
    client = restore.primary.client()
    client.config_set("rdb-key-save-delay", 10000)
    restore.begin()
    wait_until(
        lambda: client.exists("backup") and client.role()[0] == "master", "the data is loaded"
    )
    # Kill the process group, which includes the AOF rewrite child.
    os.killpg(restore.primary.pid("redis"), signal.SIGKILL)
    restore.assert_outcome("old", writer)


@pytest.mark.parametrize("victims", ["primary", "restorer primary other"])
def test_all_nodes_keep_restored_data_if_killed_after_first_write(restore, victims):
    restore, writer = restore
    client = restore.primary.client()
    for replica in (restore.restorer, restore.other):
        delay_load(replica)
    restore.begin()
    wait_until(
        lambda: client.exists("backup") and client.set("after", 1), "the primary accepts writes"
    )
    restore.kill(victims.split())
    if victims == "primary":
        for replica in (restore.restorer, restore.other):
            remove_load_delay(replica)
    restore.assert_outcome("backup", writer)
    assert "after" in restore.cluster.keys(restore.cluster.primary)


@pytest.mark.parametrize(("victim", "expected"), [("restorer", "backup"), ("primary", "old")])
def test_interrupted_restore_is_atomic_without_persistence(make_cluster, victim, expected):
    cluster = make_cluster(3)
    set_persistence(cluster, "none")
    restore = Restore(cluster)
    delay_load(restore.primary)
    with cluster.writer() as writer:
        restore.begin()
        wait_for_loading(restore.primary)
        restore.kill([victim])
        if victim == "restorer":
            remove_load_delay(restore.primary)
        else:
            # The charm runs this command as a last resort when no replica is eligible.
            request = promotion_request(cluster, restore.primary, restore.other)
            wait_until(
                lambda: restore.restorer.run(c.AGENT, "allow-promotion", request) == 0,
                "no Sentinel is failing over, and the promotion is allowed",
            )
        restore.assert_outcome(expected, writer)


def test_primary_of_two_nodes_recovers_if_restoring_pod_is_killed(make_cluster):
    cluster = make_cluster(2).form()
    primary, restorer = cluster.nodes.values()
    fill_cluster(cluster)
    take_backup(restorer)
    delay_load(primary)
    process = start_restore(restorer)
    wait_for_loading(primary)
    process.kill()
    restorer.kill()
    remove_load_delay(primary)
    wait_until(lambda: primary.client().set("after", 1), "the primary accepts writes")


def test_interrupted_restore_does_not_count_as_finished_if_its_marker_is_lost(restore):
    restore, writer = restore
    is_interrupted = threading.Event()

    def interrupt(command):
        if command.words.startswith("CLIENT PAUSE"):
            restore.kill(["restorer"])
            is_interrupted.set()
            return ""

    with proxy_for(restore.restorer, restore.cluster.hosts, interrupt):
        restore.begin()
        assert is_interrupted.wait(TIMEOUT_S), restore.restorer.log("restore")
    wait_until(lambda: restore.primary.client().function_flush(), "a client removes the marker")
    restore.assert_outcome("old", writer)
