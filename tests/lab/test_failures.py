# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Failures of processes, pods, the leader, the network, disks and passwords.

After each test, the cluster fixture asserts that the cluster recovers without help, that no write
was lost, and that no hook failed. Single faults of the primary are in test_fault_matrix.py.
"""

import os
import re
import time
from collections.abc import Callable

import pytest

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster
from trials.clients import wire

SETTINGS = {"storage_mb": 64, "lease_s": 4.0}
PRIMARY_NAME = "primary"
"""A non-default primary-name, to check that the pod agent uses it too."""
CONFIG = {"primary-name": PRIMARY_NAME, "down-after": 5000}
"""down-after exceeds the stalls of a busy test machine (1.3 s observed).

A primary that stalls for longer is replaced, and loses the writes that it acknowledges before it
is demoted.
"""
FORCED_DELETIONS = int(os.environ.get("FORCED_DELETIONS", "1"))
"""How many times each pod deletion test repeats."""
SHORT_GRACE_S, DEFAULT_GRACE_S = 0.5, 30.0
"""Termination grace periods: too short for the stop hook, and the Kubernetes default."""
FAILOVER_LIMIT_S = 60.0
"""A failover takes 4 s, and 8 s more for each Sentinel election that fails."""
RECOVERY_LIMIT_S = 240.0
"""Recovery limit. Below 300 s, so that recovery cannot depend on update-status."""


def recorded_primary_mismatch(trio: Cluster) -> list[str]:
    """Return a problem unless the peer databag and all Sentinels name the same primary."""
    views = trio.views().values()
    named = {view.sentinel.primary_host if view.sentinel else None for view in views}
    record = trio.recorded_primary()
    if record is not None and named == {trio.host(record)}:
        return []
    return [f"the record is {record}, the Sentinels name {named}"]


def until_failover_is_recorded(trio: Cluster, old: str) -> None:
    trio.until(lambda: ["the recorded primary is unchanged"] * (trio.recorded_primary() == old))


@pytest.mark.real_timing
def test_killed_primary_pod_is_replaced_without_losing_writes(
    make_cluster: Callable[..., Cluster],
):
    """The pod never returns, so only a failover helps. The fault matrix tests the recovery."""
    cluster = make_cluster(3)
    old = cluster.primary()
    host = cluster.host(old)

    def not_moved() -> list[str]:
        last = {client: log.read()[-1] for client, log in cluster.logs.items()}
        return [f"{client}: {w}" for client, w in last.items() if w.error or w.host == host]

    cluster.model.kill_pod(old, hold_s=3600)
    cluster.until(not_moved, FAILOVER_LIMIT_S)
    assert cluster.primary() != old
    cluster.assert_no_loss_or_error()


@pytest.mark.long
def test_cluster_recovers_when_new_primary_dies_right_after_switchover(trio: Cluster):
    new = trio.replicas()[0]
    with trio.restarting("redis", new):
        trio.switch_to(new)
        assert trio.model.kill_process(new, "redis", wire.SERVER)
    trio.settle()
    trio.until(lambda: recorded_primary_mismatch(trio))


@pytest.mark.long
def test_killed_replica_restarts_as_replica(trio: Cluster):
    primary, replica = trio.primary(), trio.replicas()[0]
    trio.kill_server(replica, "redis")
    trio.settle()
    assert trio.primary() == primary


@pytest.mark.long
def test_partitioned_replica_becomes_ineligible(trio: Cluster):
    primary, (behind, other) = trio.primary(), trio.replicas()

    def priority_is_not(unit: str, wanted: str) -> list[str]:
        found = trio.ask(unit, "redis", "CONFIG GET replica-priority")
        return [] if found[1] == wanted else found

    trio.model.cut(behind, [primary])
    trio.until(lambda: priority_is_not(behind, "0") + priority_is_not(other, "1"), hold_s=3.0)
    trio.model.heal(behind)
    trio.until(lambda: priority_is_not(behind, "1"))


@pytest.mark.extended
def test_killed_sentinel_keeps_its_id(pair: Cluster):
    unit = pair.primary()
    identity = pair.ask(unit, "sentinel", "SENTINEL MYID")
    pair.kill_server(unit, "sentinel")
    pair.settle()
    assert pair.ask(unit, "sentinel", "SENTINEL MYID") == identity
    assert pair.primary() == unit


@pytest.mark.long
def test_failover_is_recorded_without_update_status(trio: Cluster):
    primary = trio.primary()
    trio.model.elect(trio.replicas()[0])
    hooks = len(trio.model.hooks())
    # Keep the pod away, so that its own hooks cannot trigger the update.
    trio.model.kill_pod(primary, hold_s=3600)
    until_failover_is_recorded(trio, primary)
    trio.model.return_pod(primary)
    trio.until(lambda: recorded_primary_mismatch(trio))
    names = {hook.name for hook in trio.model.hooks(hooks)}
    assert "sentinel-pebble-custom-notice" in names
    assert "update-status" not in names


def kill_and_wait(trio: Cluster, unit: str) -> None:
    """Kill a pod and wait until its replacement serves, without letting the cluster settle."""
    address = trio.units()[unit]["address"]
    trio.model.kill_pod(unit)

    def not_back() -> list[str]:
        if trio.units()[unit]["address"] in ("", address):
            return [f"{unit} has no new pod"]
        view = trio.views()[unit]
        linked = view.redis and view.redis.link_up is not False
        return [] if linked and view.sentinel else [f"{unit} does not serve yet: {view}"]

    trio.until(not_back)


@pytest.mark.long
def test_sentinels_stay_consistent_after_ten_pod_kills(trio: Cluster):
    for turn in range(10):
        kill_and_wait(trio, f"{APP}/{turn % 3}")
    trio.settle()
    for view in trio.views().values():
        assert view.sentinel
        assert (view.sentinel.others, view.sentinel.checked) == (2, "OK")


@pytest.mark.extended
def test_sentinel_that_lists_itself_is_reset(trio: Cluster):
    """A lagging replica can deliver a hello that the Sentinel sent before it lost its volume."""
    trio.model.wait_idle(hold_s=0.3)
    unit = next(each for each in trio.replicas() if each != trio.leader())
    host = trio.host(unit)
    sender = f"{host},{PORTS['sentinel']},{'f' * 40},0"
    primary = f"{PRIMARY_NAME},{trio.host(trio.primary())},{PORTS['redis']},0"
    listing = f"SENTINEL SENTINELS {PRIMARY_NAME}"
    assert host in trio.ask(
        unit, "sentinel", f"PUBLISH __sentinel__:hello {sender},{primary}", listing
    )
    trio.tick(trio.leader())
    assert host not in trio.ask(unit, "sentinel", listing)


@pytest.mark.long
def test_new_leader_repairs_sentinel_quorum(trio: Cluster):
    leader = next(unit for unit in trio.replicas() if unit != trio.leader())
    trio.model.elect(leader)
    trio.model.wait_idle(hold_s=0.3)
    for unit, quorum in zip(trio.units(), (1, 3, 9), strict=True):
        assert trio.ask(unit, "sentinel", f"SENTINEL SET {PRIMARY_NAME} quorum {quorum}") == ["OK"]
    trio.tick(leader)
    assert [v.sentinel and v.sentinel.quorum for v in trio.views().values()] == [2, 2, 2]


@pytest.mark.long
def test_new_leader_records_failover_when_leader_and_primary_die(trio: Cluster):
    old = trio.primary()
    trio.model.elect(old)
    trio.until(lambda: [] if trio.leader() == old else ["not the leader yet"])
    trio.model.kill_pod(old, hold_s=3600)
    try:
        until_failover_is_recorded(trio, old)
        assert trio.leader() != old
    finally:
        trio.model.return_pod(old)


def pick_unit(trio: Cluster, kind: str) -> str:
    """Return the leader, the primary, or a unit that is neither."""
    primary, leader = trio.primary(), trio.leader()
    if kind == "other":
        return next(unit for unit in trio.units() if unit not in (primary, leader))
    if primary == leader:
        trio.model.elect(next(unit for unit in trio.units() if unit != primary))
    return {"primary": primary, "leader": trio.leader()}[kind]


def not_started(trio: Cluster, unit: str, since: int) -> list[str]:
    """Return a problem until the unit's new pod has run its start hook."""
    started = any(r.unit == unit and r.name == "start" for r in trio.model.hooks(since))
    return [] if started else [f"{unit} has not started"]


def delete_pod_and_check(cluster: Cluster, kind: str, grace_s: float) -> None:
    """Delete a pod and assert that it recovers. Juju reruns an interrupted stop hook."""
    for _ in range(FORCED_DELETIONS):
        unit = pick_unit(cluster, kind)
        since = len(cluster.model.hooks())
        started = time.monotonic()
        cluster.model.kill_pod(unit, graceful=True, grace_s=grace_s)
        cluster.until(lambda unit=unit, since=since: not_started(cluster, unit, since))
        cluster.until(lambda: cluster.health_problems(len(cluster.units())))
        took_s = time.monotonic() - started
        cluster.settle()
        hooks = [record for record in cluster.model.hooks(since) if record.unit == unit]
        stops = [record.rc for record in hooks if record.name == "stop"]
        print(f"{kind} {unit} of {APP}: {took_s:.1f} s, stop ended with {stops}")
        assert len(stops) == (2 if stops[0] else 1)
        assert took_s < RECOVERY_LIMIT_S


@pytest.mark.extended
def test_force_deleted_pod_recovers(pair: Cluster):
    delete_pod_and_check(pair, "primary", SHORT_GRACE_S)


@pytest.mark.long
@pytest.mark.parametrize("grace_s", [SHORT_GRACE_S, DEFAULT_GRACE_S])
@pytest.mark.parametrize("kind", ["primary", "leader", "other"])
def test_deleted_pod_recovers_in_any_role(trio: Cluster, kind: str, grace_s: float):
    delete_pod_and_check(trio, kind, grace_s)


@pytest.mark.long
def test_partitioned_replica_waits_for_majority(trio: Cluster):
    unit = trio.replicas()[0]
    others = [other for other in trio.units() if other != unit]
    trio.model.cut(unit, others=others)
    trio.wait_for_status(unit, "waiting", "Waiting for majority", tick=True)
    assert trio.not_served() == []
    trio.model.heal(unit)
    trio.settle(tick=True)


@pytest.mark.long
def test_cluster_tolerates_delayed_dns_record_of_new_pod(trio: Cluster):
    unit, primary = trio.replicas()[0], trio.primary()
    ask = ["getent", "-s", "hosts:dns", "hosts", trio.host(unit)]

    def resolves() -> bool:
        return trio.model.exec(primary, "redis", ask).returncode == 0

    assert resolves()
    trio.model.settings({"dns_appear_s": 10.0})
    try:
        trio.model.kill_pod(unit)
        assert not resolves()
        trio.until(lambda: [] if resolves() else ["the name does not resolve"], tick=True)
        trio.until(trio.not_served)
    finally:
        trio.model.settings({"dns_appear_s": 0.0})


@pytest.mark.long
def test_writes_continue_while_replica_has_no_dns_record(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.elect(trio.primary())
    trio.model.kill_pod(unit, hold_s=10)
    trio.tick(trio.leader())
    assert trio.not_served() == []


@pytest.mark.long
def test_dns_outage_does_not_prevent_failover(trio: Cluster):
    old = trio.primary()
    trio.model.elect(trio.replicas()[0])
    trio.model.settings({"dns_mode": "silent"})
    try:
        for unit in trio.units():
            trio.tick(unit)
        assert trio.not_active(3) == []
        assert trio.not_served() == []
        with trio.redis_down(old):
            until_failover_is_recorded(trio, old)
    finally:
        trio.model.settings({"dns_mode": "ok"})


@pytest.mark.long
def test_replica_abandons_stale_primary_address(trio: Cluster):
    """Without the pod agent, connecting to a dead address would hang until repl-timeout."""
    unit = trio.replicas()[0]
    host = trio.host(trio.primary())
    dead_address = "10.255.255.1"
    rename = f"sed -E 's/^[0-9.]+ ({re.escape(host)} )/{dead_address} \\1/' /etc/hosts"

    def break_link() -> list[str]:
        result = trio.model.exec(
            unit, "redis", ["sh", "-c", f'text=$({rename}) && echo "$text" >/etc/hosts']
        )
        assert result.returncode == 0, result
        trio.ask(unit, "redis", "CONFIG SET repl-timeout 3600", "CLIENT KILL TYPE master")
        state = trio.ask(unit, "redis", "INFO replication")
        return [] if "master_link_status:down" in state else ["the replica has reconnected"]

    # The service reads the last known addresses from /etc/hosts only when it starts.
    trio.model.freeze(unit, "sentinel", "run-helpers")
    trio.until(break_link)
    assert trio.model.kill_process(unit, "sentinel", "run-helpers")
    trio.until(
        lambda: (
            []
            if "master_link_status:up" in trio.ask(unit, "redis", "INFO replication")
            else ["the replica is still connecting to the stale address"]
        )
    )
    # The pod agent aborts the connection attempt by lowering repl-timeout, and must restore it.
    trio.until(
        lambda: (
            []
            if trio.ask(unit, "redis", "CONFIG GET repl-timeout") == ["repl-timeout", "20"]
            else ["repl-timeout stays low"]
        )
    )


@pytest.mark.parametrize(
    "kind",
    [
        pytest.param("redis", marks=pytest.mark.extended),
        pytest.param("sentinel", marks=pytest.mark.long),
    ],
)
def test_changed_operator_password_is_repaired(pair: Cluster, kind: str):
    unit = pair.replicas()[0]

    def passwords(*first: str) -> list[str]:
        """Run the given commands, then return the password hashes from ACL LIST."""
        lines = pair.ask(unit, kind, *first, "ACL LIST")
        return [word for line in lines for word in line.split() if word.startswith("#")]

    before = passwords()
    # Change and read in one call, because any hook in between would repair the password.
    assert passwords("ACL SETUSER operator resetpass >another-password") != before
    pair.tick(unit)
    assert passwords() == before


@pytest.mark.long
@pytest.mark.parametrize("kind", PORTS)
def test_unit_blocks_when_operator_and_admin_passwords_are_changed(trio: Cluster, kind: str):
    unit = trio.replicas()[0]
    wrong = "another-password"
    users = ("operator", "default")
    trio.ask(unit, kind, *(f"ACL SETUSER {user} resetpass >{wrong}" for user in users))
    text = f"Cannot authenticate to {kind.capitalize()}: restore the users"
    trio.wait_for_status(unit, "blocked", text, tick=True)
    assert trio.not_served() == []
    valid = trio.password(kind)
    trio.ask(unit, kind, f"ACL SETUSER default resetpass >{valid}", password=wrong)
    trio.settle(tick=True)


@pytest.mark.long
def test_replica_with_wrong_masterauth_blocks(trio: Cluster):
    unit = trio.replicas()[0]
    trio.ask(unit, "redis", "CONFIG SET masterauth another-password", "CLIENT KILL TYPE master")
    text = "The password of replication was changed on this unit only"
    trio.wait_for_status(unit, "blocked", text, tick=True)
    assert trio.not_served() == []
    # A restart reloads masterauth from the charm's config file.
    trio.kill_server(unit, "redis")


@pytest.mark.parametrize(
    "role",
    [
        pytest.param("primary", marks=pytest.mark.extended),
        pytest.param("replica", marks=pytest.mark.long),
    ],
)
def test_full_volume_blocks_unit(pair: Cluster, role: str):
    unit = pair.primary() if role == "primary" else pair.replicas()[0]
    pair.model.fill_disk(unit, "database")
    try:
        pair.wait_for_status(unit, "blocked", "The volume is full", tick=True)
    finally:
        pair.model.free_disk(unit, "database")
    pair.settle(tick=True)


@pytest.mark.long
def test_slow_volume_shows_in_status(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.slow_disk(unit, "redis", wire.SERVER, seconds=4, delay_s=0.8)
    assert trio.not_served() == []
    trio.wait_for_status(unit, "active", "The volume is slow", tick=True)


@pytest.mark.long
def test_cluster_recovers_when_primary_runs_out_of_memory(trio: Cluster):
    unit = trio.primary()
    limit = (
        "pid=$(pidof redis-server); "
        "used=$(sed -n 's/^VmSize:[^0-9]*\\([0-9]*\\) kB/\\1/p' /proc/$pid/status); "
        "owner=$(stat -c %u /proc/$pid); group=$(stat -c %g /proc/$pid); "
        "setpriv --reuid $owner --regid $group --clear-groups "
        "prlimit --pid $pid --as=$(((used + 65536) * 1024))"
    )
    result = trio.model.exec(unit, "redis", ["sh", "-c", limit])
    assert result.returncode == 0, result
    trio.ask(unit, "redis", "SETRANGE too-large 400000000 x")
    output = trio.model.exec(unit, "redis", ["/charm/bin/pebble", "logs", "-n", "all", "redis"])
    assert "Out Of Memory allocating" in output.stdout


@pytest.mark.long
@pytest.mark.parametrize(
    ("kind", "text"),
    [("redis", "Waiting for Redis... It hangs"), ("sentinel", "Waiting for Sentinel to answer")],
)
def test_frozen_server_sets_waiting_status(trio: Cluster, kind: str, text: str):
    unit = trio.replicas()[0]
    trio.model.freeze(unit, kind, wire.SERVER)
    trio.wait_for_status(unit, "waiting", text, tick=True)
    assert trio.not_served() == []
    trio.model.thaw(unit, kind, wire.SERVER)
    trio.settle(tick=True)


@pytest.mark.long
def test_frozen_sentinel_does_not_prevent_repair_of_other_sentinels(trio: Cluster):
    leader = trio.leader()
    unit = next(unit for unit in trio.units() if unit != leader)
    trio.model.freeze(unit, "sentinel", wire.SERVER)
    try:
        for other in trio.units():
            if other != unit:
                trio.ask(other, "sentinel", f"SENTINEL SET {PRIMARY_NAME} quorum 9")
        trio.tick(leader)
        quorums = {u: v.sentinel and v.sentinel.quorum for u, v in trio.views().items()}
        assert quorums == {u: None if u == unit else 2 for u in trio.units()}
    finally:
        trio.model.thaw(unit, "sentinel", wire.SERVER)
    trio.settle(tick=True)
