# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The failover-quorum option. ``make soak-quorum`` tests it under random faults."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from lab.waiting import wait_until
from tests.lab.helpers import quorum
from tests.lab.helpers.backups import run_action, writes_missing_from_backup
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from tests.lab.security.helpers.certificates import enable_tls_with_provider
from trials import object_store, servers
from trials.ca import CertificateAuthority
from trials.clients import wire
from trials.logs import LogMarks

pytestmark = pytest.mark.extended


CONFIG = {"down-after": 5000}
ALL_KEYS_ON_ALL_UNITS = [len(quorum.KEYS)] * 3


@pytest.fixture
def cluster(trio: Cluster) -> Cluster:
    quorum.wait_until_in_effect(trio)
    return trio


@pytest.fixture
def dedicated(tmp_path: Path) -> Iterator[Cluster]:
    """Three units for one test, without the check for lost writes at teardown."""
    with Cluster("quorum", tmp_path, CONFIG, hook_errors_only=True) as cluster:
        cluster.form(3)
        quorum.wait_until_in_effect(cluster)
        yield cluster


def metrics(cluster: Cluster, unit: str) -> list[str]:
    text = servers.ask(cluster.model.spawn, f"http://{cluster.host(unit)}:9121/metrics")
    return text.splitlines()


def is_waiting(cluster: Cluster, unit: str) -> bool:
    return "redis_failover_waiting 1" in metrics(cluster, unit)


def unexplained_denials(cluster: Cluster, unit: str) -> list[str]:
    """Return a problem unless logins were denied, and all count as those of fenced replicas."""
    samples = dict(line.rsplit(" ", 1) for line in metrics(cluster, unit) if " " in line)
    denied = samples.get('redis_errors_total{err="WRONGPASS"}')
    fenced = samples["redis_fenced_replica_logins_total"]
    is_explained = denied == fenced != "0"
    return [] if is_explained else [f"{denied} logins denied, {fenced} of fenced replicas"]


def write_errors(cluster: Cluster, since_s: float) -> list[str]:
    written = (write for log in cluster.writers.written().values() for write in log)
    return [write.error for write in written if write.error and write.start_s > since_s]


def test_repeated_join_keeps_the_replication_link(cluster: Cluster):
    replica = min(set(cluster.units()) - {cluster.primary()})
    agent = json.loads(cluster.model.exec(replica, "redis", ["cat", c.CLUSTER_JSON]).stdout)

    def request(verb: str, **fields: object) -> dict:
        payload = json.dumps({"Activation": agent["failoverQuorum"], **fields})
        login = ["--user", agent["user"], "--pass", agent["password"]]
        argv = ["redis-cli", "-p", str(c.QUORUM_PORT), *login, verb, payload]
        return json.loads(cluster.model.exec(replica, "redis", argv).stdout)

    def replicaof_calls() -> list[str]:
        lines = cluster.ask(replica, "redis", "INFO commandstats")
        return [line for line in lines if line.startswith("cmdstat_replicaof:")]

    vote, before = request("VOTE"), replicaof_calls()
    generation = vote["Vote"]["Record"]["Joined"]
    assert request("JOIN", Generation=generation, Process=vote["Process"])["IsAttached"]
    assert replicaof_calls() == before != []


def test_promoted_stale_replica_refuses_writes_until_old_primary_returns(cluster: Cluster):
    refused = cluster.model.run(cluster.leader(), "force-failover", {"confirm": True})
    assert "No failover is waiting" in refused.message

    roles = quorum.kill_primary_with_stale_replica(cluster)
    cluster.wait_for_status(APP, "waiting", f"Failover waits for {roles.primary}:")
    assert is_waiting(cluster, roles.stale)
    assert cluster.ask(roles.stale, "redis", "SET a 1")[0].startswith("NOREPLICAS")
    cluster.until(lambda: behind_primary_service(cluster))
    assert 'redis_writes_refused{reason="quorum"} 1' in metrics(cluster, roles.stale)
    for unit in (roles.stale, roles.confirming):
        reasons = cluster.model.run(unit, "status").results["writes-refused"]
        assert f"{roles.stale}: quorum (too few units have confirmed" in reasons
    cluster.until(lambda: unexplained_denials(cluster, roles.stale))
    unconfirmed = cluster.model.run(roles.stale, "force-failover")
    assert unconfirmed.status == "failed"
    assert risk_warning(roles.primary, roles.confirming) in unconfirmed.message
    rows = {line.split()[0]: line for line in unconfirmed.results["comparison"].splitlines()}
    assert "no answer" in rows[roles.primary]
    assert " offset " in rows[roles.stale] and " unknown " in rows[roles.confirming]
    assert int(rows[roles.confirming].split()[2]) >= len(quorum.KEYS)
    unnamed = cluster.model.run(roles.stale, "force-failover", {"confirm": True})
    assert "with unit set to your choice" in unnamed.message

    cluster.model.return_pod(roles.primary)
    cluster.settle()
    assert cluster.primary() == roles.primary
    assert quorum.count_keys(cluster) == ALL_KEYS_ON_ALL_UNITS
    assert not is_waiting(cluster, roles.stale)
    assert behind_primary_service(cluster) == [roles.primary.replace("/", "-")]
    assert 'redis_writes_refused{reason="quorum"} 0' in metrics(cluster, roles.stale)
    assert "writes-refused" not in cluster.model.run(roles.stale, "status").results
    assert cluster.ask(roles.stale, "redis", "CONFIG GET repl-backlog-ttl")[1] == "3600"


def behind_primary_service(cluster: Cluster) -> list[str]:
    pods = cluster.model.objects("pods").items()
    return [name for name, pod in pods if pod["metadata"]["labels"].get("role") == "primary"]


def risk_warning(*units: str) -> str:
    return f"and {', '.join(sorted(units))} may have confirmed"


@pytest.mark.long
def test_switchover_begins_only_if_quorum_can_confirm_it(cluster: Cluster):
    primary, (first, second) = cluster.primary(), cluster.replicas()
    cluster.model.elect(primary)
    since_s = time.monotonic()
    with quorum.port_blocked(cluster, primary, first, second):
        silent = f"no answer from {first}, {second} on port 6382"
        cluster.wait_for_status(APP, "active", silent, tick=True)
        assert silent in cluster.model.run(primary, "status").results["failover-quorum"]
        refused = cluster.model.run(primary, "switchover")
        assert (refused.status, silent in refused.message) == ("failed", True), refused
        assert (cluster.primary(), write_errors(cluster, since_s)) == (primary, [])
    # The status must change without update-status, which runs every five minutes.
    cluster.until(lambda: [silent] * (not cluster.status_mismatch(APP, "active", silent)), LIMIT_S)

    with quorum.port_blocked(cluster, first):
        cluster.wait_for_status(APP, "active", f"no answer from {first} on", tick=True)
        assert cluster.model.run(primary, "switchover").results["primary"] == second
        cluster.until(cluster.not_served)


@pytest.mark.long
def test_single_pod_failure_fails_over_automatically(cluster: Cluster):
    old = cluster.primary()
    cluster.model.kill_pod(old, hold_s=600)
    cluster.until(lambda: [] if cluster.recorded_primary() != old else ["no failover"], tick=True)
    cluster.until(cluster.not_served)
    assert cluster.ask(cluster.primary(), "redis", "SET a 1", "WAIT 1 0") == ["OK", "1"]
    cluster.model.return_pod(old)


@pytest.mark.long
def test_toggling_quorum_and_scaling_cause_no_error_replies(cluster: Cluster):
    since_s, primary = time.monotonic(), cluster.primary()
    quorum.set_enabled(cluster, False)
    for unit in cluster.alive():
        ask = lambda unit=unit: cluster.ask(unit, "redis", "CONFIG GET masteruser")  # noqa: E731
        cluster.until(lambda ask=ask: [] if ask()[1] == "replication" else ask())
    quorum.set_enabled(cluster, True)
    cluster.model.add_unit(APP, 2)
    cluster.settle(5)
    quorum.wait_until_in_effect(cluster, 5)
    cluster.model.remove_unit(APP, 2)
    cluster.settle(3)
    quorum.wait_until_in_effect(cluster, 3)
    assert cluster.primary() == primary
    assert [each for each in write_errors(cluster, since_s) if "Timeout" not in each] == []


@pytest.mark.long
def test_quorum_is_inactive_below_three_units(cluster: Cluster):
    cluster.model.remove_unit(APP, 2)
    cluster.settle(1)
    cluster.wait_for_status(APP, "active", "")
    output = cluster.model.run(cluster.leader(), "status").results["failover-quorum"]
    assert "not in effect: it needs three units" in output
    cluster.kill_server(cluster.primary(), "redis")
    cluster.model.add_unit(APP, 2)
    cluster.settle(3)
    quorum.wait_until_in_effect(cluster)


@pytest.mark.long
def test_force_failover_recovers_from_loss_of_primary_volume(dedicated: Cluster):
    roles = quorum.kill_primary_with_stale_replica(dedicated)
    dedicated.model.empty_disk(roles.primary, "database")
    dedicated.wait_for_status(APP, "waiting", "Failover waits")
    dedicated.model.return_pod(roles.primary)
    dedicated.wait_for_status(APP, "blocked", "no unit is known to have every write")

    empty = dedicated.model.run(
        roles.stale, "force-failover", {"unit": roles.primary, "confirm": True}
    )
    assert "has no data" in empty.message
    params = {"unit": roles.confirming, "confirm": True}
    result = dedicated.model.run(roles.stale, "force-failover", params)
    assert roles.primary in result.results["may-be-lost"]
    assert dedicated.ask(roles.confirming, "redis", "ROLE")[0] == "master"
    dedicated.settle()
    assert dedicated.primary() == roles.confirming
    assert quorum.count_keys(dedicated) == ALL_KEYS_ON_ALL_UNITS
    quorum.wait_until_in_effect(dedicated)


@pytest.mark.long
def test_quorum_works_with_tls_rotation_refresh_and_restore(dedicated: Cluster, tmp_path: Path):
    enable_tls_with_provider(dedicated)
    dedicated.settle()
    before = dedicated.ask(dedicated.primary(), "redis", "CONFIG GET masterauth")
    for user in ("replication", "operator"):
        run_action(dedicated, dedicated.leader(), "rotate-passwords", user=user)
        dedicated.model.wait_idle(LIMIT_S, hold_s=2.0)
        dedicated.settle()
    assert dedicated.ask(dedicated.primary(), "redis", "CONFIG GET masterauth") != before
    dedicated.kill_server(dedicated.replicas()[0], "redis")
    dedicated.settle()
    dedicated.model.refresh(APP, dedicated.charm)
    dedicated.settle()

    with object_store.related(dedicated.model, APP, tmp_path, CertificateAuthority("store CA")):
        dedicated.model.wait_idle(LIMIT_S, hold_s=1.0)
        backup_s, leader = time.monotonic(), dedicated.leader()
        backup = run_action(dedicated, leader, "create-backup")["backup-id"]
        dedicated.wait_for_status(leader, "active", "")
        dedicated.ask(dedicated.primary(), "redis", "SET later 1")
        run_action(dedicated, leader, "restore", **{"backup-id": backup})
        dedicated.wait_for_status(leader, "active", f"{backup} was restored")
        dedicated.until(lambda: dedicated.health_problems(3))
    assert [dedicated.ask(unit, "redis", "EXISTS later") for unit in dedicated.alive()] == [
        ["0"]
    ] * 3
    assert writes_missing_from_backup(dedicated, backup_s) == {}
    quorum.wait_until_in_effect(dedicated)


@pytest.mark.long
def test_confirmed_write_survives_restart_of_primary_with_full_volume(tmp_path: Path):
    # No background writers, so that the SET below is the first write to hit the full volume.
    with Cluster("full", tmp_path, CONFIG, period_s=None, storage_mb=64) as cluster:
        model, value = cluster.model, "x" * 20_000
        cluster.form(3)
        primary, record = cluster.primary(), ["test", "-e", quorum.RECORD]
        wait_until(
            lambda: model.exec(primary, "redis", record).returncode == 0,
            "the first generation",
            LIMIT_S,
            interval_s=0.2,
        )
        cluster.restore(3)
        # The volume fills up between two ticks of the agent, and has no reserve.
        model.freeze(primary, "redis", "run-redis")
        model.exec(primary, "redis", ["rm", "/var/lib/redis/reserve"])
        model.fill_disk(primary, "database")
        written = cluster.ask(primary, "redis", f"SET job {value}", "WAIT 1 0")
        model.thaw(primary, "redis", "run-redis")
        assert written[0] == "OK" and int(written[1]) >= 1
        wait_until(
            lambda: model.exec(primary, "redis", record).returncode,
            "the record is removed",
            LIMIT_S,
            interval_s=0.2,
        )
        # Restart Redis before Sentinel fails over, with enough free space to start.
        model.freeze(primary, "redis", wire.SERVER)
        model.free_disk(primary, "database")
        assert model.kill_process(primary, "redis", wire.SERVER)
        cluster.restore(3)
        assert [cluster.ask(unit, "redis", "GET job") for unit in cluster.alive()] == [[value]] * 3


@pytest.mark.long
def test_failed_fsync_makes_primary_volume_count_as_lost(dedicated: Cluster):
    primary, replicas = dedicated.primary(), dedicated.replicas()
    # The pod agent fsyncs every *.incr.aof file, and fsync fails on /dev/null.
    link = "/var/lib/redis/appendonlydir/null.incr.aof"
    fail, heal = ["ln", "-s", "/dev/null", link], ["rm", link]

    def has_record() -> bool:
        return not dedicated.model.exec(primary, "redis", ["test", "-e", quorum.RECORD]).returncode

    # The record returns once the append-only file is rewritten.
    for command, is_stored in ((fail, False), (heal, True), (fail, False)):
        dedicated.model.exec(primary, "redis", command)
        wait_until(
            lambda wanted=is_stored: has_record() == wanted, "the record", LIMIT_S, interval_s=0.2
        )
    logs = LogMarks(dedicated.model)
    wait_until(
        lambda: any((b"counts as a lost volume" in text for _, text in logs.printed())),
        "the log",
        LIMIT_S,
        interval_s=0.2,
    )
    assert dedicated.ask(primary, "redis", "SET job 1", "WAIT 2 0") == ["OK", "2"]

    # The failed fsync removed the primary's failover-quorum state file. After a restart the
    # primary must not mistake that for a new deployment, even if the other agents do not answer.
    for unit in replicas:
        dedicated.model.freeze(unit, "redis", "run-redis")
    with dedicated.restarting("redis", primary):
        assert dedicated.model.kill_process(primary, "redis", wire.SERVER)
        dedicated.model.exec(primary, "redis", heal)

    def not_fenced() -> list[str]:
        output = dedicated.ask(primary, "redis", "CONFIG GET masteruser")
        return [] if output[:1] == ["masteruser"] and output[1] != "replication" else [str(output)]

    dedicated.until(not_fenced, hold_s=5.0, limit_s=60)
    for unit in replicas:
        dedicated.model.thaw(unit, "redis", "run-redis")
    dedicated.settle()
    assert dedicated.primary() != primary
    assert [dedicated.ask(unit, "redis", "GET job") for unit in dedicated.alive()] == [["1"]] * 3


@pytest.mark.long
def test_wait_ignores_stale_replication_link_of_restarted_pod(dedicated: Cluster):
    dedicated.model.add_unit(APP, 1)
    dedicated.settle(4)
    quorum.wait_until_in_effect(dedicated, 4)
    primary, lost = dedicated.primary(), dedicated.replicas()[0]

    def links() -> list[str]:
        lines = dedicated.ask(primary, "redis", "INFO replication")
        return [line for line in lines if f"ip={dedicated.host(lost)}," in line]

    # Raise repl-timeout, so that the primary keeps the killed pod's connection until the new pod
    # has started, even on a busy machine.
    assert dedicated.ask(primary, "redis", "CONFIG SET repl-timeout 300") == ["OK"]
    dedicated.model.kill_pod(lost, hold_s=600)
    assert len(links()) == 1
    dedicated.model.return_pod(lost)

    def not_linked() -> list[str]:
        address = dedicated.units()[lost]["address"]
        clients = " ".join(dedicated.ask(primary, "redis", "CLIENT LIST TYPE replica"))
        return [] if address and f" addr={address}:" in clients else ["the new pod has no link"]

    dedicated.until(not_linked, hold_s=1.0)
    assert len(links()) == 1
    dedicated.settle(4)


@pytest.mark.long
def test_agent_port_requires_password(cluster: Cluster):
    script = f"{wire.CLI} -p 6382 VOTE '{{}}'; {wire.CLI} -p 6382 AUTH operator wrong"
    output = cluster.model.exec(cluster.primary(), "redis", ["sh", "-c", script]).stdout
    assert output.count("NOAUTH") == 2


@pytest.mark.long
def test_closed_port_keeps_election_off_and_stops_no_restart(tmp_path: Path):
    """The option is turned on under a NetworkPolicy that does not allow the port for votes."""
    with Cluster("closed", tmp_path, {**CONFIG, "failover-quorum": False}) as cluster:
        cluster.form(3)
        with quorum.port_blocked(cluster, *cluster.units()):
            cluster.model.config(APP, {"failover-quorum": True})
            cluster.wait_for_status(APP, "active", "not in effect: no answer from")
            cluster.run("switchover")
            cluster.kill_server(cluster.primary(), "redis")
            cluster.until(lambda: cluster.health_problems(3))
        cluster.tick(cluster.leader())
        quorum.wait_until_in_effect(cluster)
        assert cluster.status()["status"]["message"] == ""


@pytest.mark.long
def test_departing_units_stop_being_members_before_they_are_gone(tmp_path: Path):
    with Cluster("members", tmp_path, CONFIG) as cluster:
        model = cluster.model
        cluster.form(5)
        quorum.wait_until_in_effect(cluster, 5)
        primary, departing = cluster.primary(), list(cluster.units())[3:]
        model.elect(primary)

        def members() -> int:
            record = json.loads(model.exec(primary, "redis", ["cat", quorum.RECORD]).stdout)
            return len(record["Record"]["Joined"]["Members"])

        since_s = time.monotonic()
        model.remove_unit(APP, 2)
        wait_until(lambda: members() == 3, "three members", LIMIT_S, interval_s=0.2)
        assert set(departing) & set(cluster.units())
        cluster.settle(3)
        assert write_errors(cluster, since_s) == []
