# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The option failover-quorum. ``make confirmed`` has the random faults."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.backups import done, lost_of_backup
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.authority import go_to_tls
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import cluster as trials_cluster
from trials import object_store, servers
from trials.authority import Authority
from trials.clients import wire
from trials.logs import LogMarks
from trials.scene import wait

CONFIG = {"failover-quorum": True, "down-after": 5000}
ALL = [len(quorum.KEYS)] * 3


@pytest.fixture
def guarded(trio: Cluster) -> Cluster:
    quorum.wait_until_in_effect(trio)
    return trio


@pytest.fixture
def own(tmp_path: Path) -> Iterator[TlsCluster]:
    """Three units that are not shared, and need not have every write at the end."""
    cluster = TlsCluster("quorum", tmp_path, CONFIG)
    with ExitStack() as stack:
        stack.callback(cluster.destroy)
        cluster.form(3)
        quorum.wait_until_in_effect(cluster)
        yield cluster


def is_waiting(cluster: Cluster, unit: str) -> bool:
    text = servers.ask(cluster.model.spawn, f"http://{cluster.host(unit)}:9121/metrics")
    return "redis_failover_waiting 1" in text.splitlines()


def refusals(cluster: Cluster, since_s: float) -> list[str]:
    written = (write for log in cluster.writers.written().values() for write in log)
    return [write.error for write in written if write.error and write.start_s > since_s]


def test_a_stale_replica_waits_for_the_primary_and_yields_to_it(guarded: Cluster):
    refused = guarded.model.run(guarded.leader(), "force-failover", {"confirm": True})
    assert "No failover is waiting" in refused.message

    roles = quorum.lose_primary_with_a_stale_replica(guarded)
    guarded.until(lambda: guarded.shows(APP, "waiting", f"Failover waits for {roles.primary}:"))
    assert is_waiting(guarded, roles.stale)
    assert guarded.ask(roles.stale, "redis", "SET a 1")[0].startswith("NOREPLICAS")
    unconfirmed = guarded.model.run(roles.stale, "force-failover")
    assert unconfirmed.status == "failed"
    assert at_risk(roles.primary, roles.confirming) in unconfirmed.message

    guarded.model.return_pod(roles.primary)
    guarded.settle()
    assert guarded.primary() == roles.primary
    assert quorum.count_keys(guarded) == ALL
    assert not is_waiting(guarded, roles.stale)
    assert guarded.ask(roles.stale, "redis", "CONFIG GET repl-backlog-ttl")[1] == "3600"


def at_risk(*units: str) -> str:
    return f"and {', '.join(sorted(units))} may have confirmed"


@pytest.mark.long
def test_one_lost_pod_needs_no_operator(guarded: Cluster):
    old = guarded.primary()
    guarded.model.kill_pod(old, hold_s=600)
    guarded.until(lambda: [] if guarded.recorded_primary() != old else ["no failover"], tick=True)
    guarded.until(guarded.not_served)
    assert guarded.ask(guarded.primary(), "redis", "SET a 1", "WAIT 1 0") == ["OK", "1"]
    guarded.model.return_pod(old)


@pytest.mark.long
def test_the_option_and_the_members_change_without_an_error_reply(guarded: Cluster):
    since_s, primary = time.monotonic(), guarded.primary()
    quorum.turn(guarded, False)
    for unit in guarded.alive():
        ask = lambda unit=unit: guarded.ask(unit, "redis", "CONFIG GET masteruser")  # noqa: E731
        guarded.until(lambda ask=ask: [] if ask()[1] == "replication" else ask())
    quorum.turn(guarded, True)
    guarded.model.add_unit(APP, 2)
    guarded.settle(5)
    quorum.wait_until_in_effect(guarded, 5)
    guarded.model.remove_unit(APP, 2)
    guarded.settle(3)
    quorum.wait_until_in_effect(guarded, 3)
    assert guarded.primary() == primary
    assert [each for each in refusals(guarded, since_s) if "Timeout" not in each] == []


@pytest.mark.long
def test_fewer_than_three_units_serve_without_the_option(guarded: Cluster):
    guarded.model.remove_unit(APP, 2)
    guarded.settle(1)
    guarded.until(lambda: guarded.shows(APP, "active", "it needs three units"))
    guarded.kill_server(guarded.primary(), "redis")
    guarded.model.add_unit(APP, 2)
    guarded.settle(3)
    quorum.wait_until_in_effect(guarded)


@pytest.mark.long
def test_the_operator_chooses_when_the_volume_of_the_primary_is_lost(own: Cluster):
    roles = quorum.lose_primary_with_a_stale_replica(own)
    own.model.empty_disk(roles.primary, "database")
    own.until(lambda: own.shows(APP, "waiting", "Failover waits"))
    own.model.return_pod(roles.primary)
    own.until(lambda: own.shows(APP, "blocked", "no unit is known to have every write"))

    empty = own.model.run(roles.stale, "force-failover", {"unit": roles.primary, "confirm": True})
    assert "has no data" in empty.message
    params = {"unit": roles.confirming, "confirm": True}
    result = own.model.run(roles.stale, "force-failover", params)
    assert roles.primary in result.results["may-be-lost"]
    assert own.ask(roles.confirming, "redis", "ROLE")[0] == "master"
    own.settle()
    assert own.primary() == roles.confirming
    assert quorum.count_keys(own) == ALL
    quorum.wait_until_in_effect(own)


@pytest.mark.long
def test_tls_new_passwords_a_refresh_and_a_restore_work_with_it(own: TlsCluster, tmp_path: Path):
    go_to_tls(own)
    own.settle()
    before = own.ask(own.primary(), "redis", "CONFIG GET masterauth")
    for user in ("replication", "operator"):
        done(own, own.leader(), "rotate-passwords", user=user)
        own.model.wait_idle(300, hold_s=2.0)
        own.settle()
    assert own.ask(own.primary(), "redis", "CONFIG GET masterauth") != before
    own.kill_server(own.replicas()[0], "redis")
    own.settle()
    own.model.refresh(APP, own.charm)
    own.settle()

    with object_store.related(own.model, APP, tmp_path, Authority("of the store")):
        own.model.wait_idle(300, hold_s=1.0)
        backup_s, leader = time.monotonic(), own.leader()
        backup = done(own, leader, "create-backup")["backup-id"]
        own.until(lambda: own.shows(leader, "active", ""))
        own.ask(own.primary(), "redis", "SET later 1")
        done(own, leader, "restore", **{"backup-id": backup})
        own.until(lambda: own.shows(leader, "active", f"{backup} was restored"))
        own.until(lambda: own.wrong(3))
    assert [own.ask(unit, "redis", "EXISTS later") for unit in own.alive()] == [["0"]] * 3
    assert lost_of_backup(own, backup_s) == {}
    quorum.wait_until_in_effect(own)


@pytest.mark.long
def test_a_primary_with_a_full_volume_does_not_overwrite_what_it_has_confirmed():
    # Without other writers, so that this write is the first that does not fit.
    cluster = trials_cluster.Cluster("full", settings={"storage_mb": 64}, config=CONFIG)
    model, value = cluster.model, "x" * 20_000
    try:
        cluster.form(3)
        primary, record = str(cluster.primary()), ["test", "-e", quorum.RECORD]
        wait(lambda: model.exec(primary, "redis", record).returncode == 0, "the first generation")
        cluster.restore(3)
        model.fill_disk(primary, "database")
        written = cluster.ask(primary, "redis", f"SET job {value}", "WAIT 1 0")
        assert written[0] == "OK" and int(written[1]) >= 1
        wait(lambda: model.exec(primary, "redis", record).returncode, "the record is removed")
        # It restarts before Sentinel replaces it, and has room for that.
        model.freeze(primary, "redis", wire.SERVER)
        model.free_disk(primary, "database")
        assert model.kill_process(primary, "redis", wire.SERVER)
        cluster.restore(3)
        assert [cluster.ask(unit, "redis", "GET job") for unit in cluster.alive()] == [[value]] * 3
    finally:
        cluster.destroy()


@pytest.mark.long
def test_after_a_failed_fsync_the_primary_restarts_as_a_lost_volume(own: Cluster):
    primary, replicas = own.primary(), own.replicas()
    # The agent fsyncs every file with such a name, and the kernel refuses that for this one.
    link = "/var/lib/redis/appendonlydir/null.incr.aof"
    own.model.exec(primary, "redis", ["ln", "-s", "/dev/null", link])
    record = ["test", "-e", quorum.RECORD]
    wait(lambda: own.model.exec(primary, "redis", record).returncode, "the record is removed")
    own.model.exec(primary, "redis", ["rm", link])
    logs = LogMarks(own.model)
    wait(lambda: any(b"counts as a lost volume" in text for _, text in logs.printed()), "the log")
    assert own.ask(primary, "redis", "SET job 1", "WAIT 2 0") == ["OK", "2"]

    # While no other agent answers, it must not take the missing record for a first start.
    for unit in replicas:
        own.model.freeze(unit, "redis", "run-redis")
    with own.restarting("redis", primary):
        assert own.model.kill_process(primary, "redis", wire.SERVER)

    def not_fenced() -> list[str]:
        said = own.ask(primary, "redis", "CONFIG GET masteruser")
        return [] if said[:1] == ["masteruser"] and said[1] != "replication" else [str(said)]

    own.until(not_fenced, hold_s=5.0, limit_s=60)
    for unit in replicas:
        own.model.thaw(unit, "redis", "run-redis")
    own.settle()
    assert own.primary() != primary
    assert [own.ask(unit, "redis", "GET job") for unit in own.alive()] == [["1"]] * 3


@pytest.mark.long
def test_wait_does_not_count_the_dead_link_of_a_unit_that_has_returned(own: Cluster):
    own.model.add_unit(APP, 1)
    own.settle(4)
    quorum.wait_until_in_effect(own, 4)
    primary, lost = own.primary(), own.replicas()[0]

    def links() -> list[str]:
        lines = own.ask(primary, "redis", "INFO replication")
        return [line for line in lines if f"ip={own.host(lost)}," in line]

    # The dead link has to outlast the start of a pod on a busy machine.
    assert own.ask(primary, "redis", "CONFIG SET repl-timeout 300") == ["OK"]
    own.model.kill_pod(lost, hold_s=600)
    assert len(links()) == 1
    own.model.return_pod(lost)

    def not_linked() -> list[str]:
        address = own.units()[lost]["address"]
        clients = " ".join(own.ask(primary, "redis", "CLIENT LIST TYPE replica"))
        return [] if address and f" addr={address}:" in clients else ["the new pod has no link"]

    own.until(not_linked, hold_s=1.0)
    assert len(links()) == 1
    own.settle(4)


@pytest.mark.long
def test_the_port_of_the_agents_needs_the_password(guarded: Cluster):
    script = f"{wire.CLI} -p 6382 VOTE '{{}}'; {wire.CLI} -p 6382 AUTH operator wrong"
    said = guarded.model.exec(guarded.primary(), "redis", ["sh", "-c", script]).stdout
    assert said.count("NOAUTH") == 2
