# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Processes, pods and the leader die, networks, disks and passwords fail: nothing is lost.

Every test ends in the fixture: all right again by itself, nothing lost, no unit ever in error.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster
from trials.clients import wire

SETTINGS = {"storage_mb": 64, "lease_s": 4.0}
NAME = "primary"
"""By which the Sentinels know the primary: whatever acts without a hook has to use it too."""
CONFIG = {"primary-name": NAME, "down-after": 5000}
"""A Redis that stands still for longer is replaced, and loses what it acknowledges before it
hears of that. No trouble here takes as long, but a busy machine held a process up for 1.3 s."""
FORCED_DELETIONS = int(os.environ.get("FORCED_DELETIONS", "1"))
"""How often each kind of unit is deleted by force."""
CUT_OFF_S, WHOLE_S = 0.5, 30.0
"""What a pod has after SIGTERM: too little for the hook, and what Kubernetes gives by default."""
BACK_S = 240.0
"""Many times what it takes; `update-status`, which would heal all, comes after 300 s."""


def recorded(trio: Cluster) -> list[str]:
    """Say what is wrong with the record; a condition for ``until``."""
    views = trio.views().values()
    named = {view.sentinel.primary_host if view.sentinel else None for view in views}
    record = trio.recorded_primary()
    if record is not None and named == {trio.host(record)}:
        return []
    return [f"the record is {record}, the Sentinels name {named}"]


@pytest.mark.long
def test_a_killed_primary_process_comes_back(trio: Cluster):
    trio.kill_server(trio.primary(), "redis")
    trio.settle()
    trio.until(lambda: recorded(trio))


@pytest.mark.long
def test_the_new_primary_dies_while_its_failover_ends(trio: Cluster):
    new = trio.replicas()[0]
    with trio.restarting("redis", new):
        trio.switch_to(new)
        assert trio.model.kill_process(new, "redis", wire.SERVER)
    trio.settle()
    trio.until(lambda: recorded(trio))


@pytest.mark.long
def test_a_killed_replica_process_comes_back_as_replica(trio: Cluster):
    primary, replica = trio.primary(), trio.replicas()[0]
    trio.kill_server(replica, "redis")
    trio.settle()
    assert trio.primary() == primary


@pytest.mark.long
def test_a_replica_that_is_left_behind_is_not_eligible(trio: Cluster):
    primary, (behind, other) = trio.primary(), trio.replicas()

    def priority_is_not(unit: str, wanted: str) -> list[str]:
        found = trio.ask(unit, "redis", "CONFIG GET replica-priority")
        return [] if found[1] == wanted else found

    trio.model.cut(behind, [primary])
    trio.until(lambda: priority_is_not(behind, "0") + priority_is_not(other, "1"), hold_s=3.0)
    trio.model.heal(behind)
    trio.until(lambda: priority_is_not(behind, "1"))


def test_a_killed_sentinel_is_the_same_sentinel_again(pair: Cluster):
    unit = pair.primary()
    identity = pair.ask(unit, "sentinel", "SENTINEL MYID")
    pair.kill_server(unit, "sentinel")
    pair.settle()
    assert pair.ask(unit, "sentinel", "SENTINEL MYID") == identity
    assert pair.primary() == unit


@pytest.mark.long
def test_a_failover_is_recorded_without_update_status(trio: Cluster):
    primary = trio.primary()
    trio.model.elect(trio.replicas()[0])
    hooks = len(trio.model.hooks())
    # Frozen rather than killed: its own hooks can tell nobody.
    trio.model.freeze(primary)
    trio.until(lambda: [] if trio.recorded_primary() != primary else ["the record is old"])
    trio.model.thaw(primary)
    trio.until(lambda: recorded(trio))
    names = {hook.name for hook in trio.model.hooks(hooks)}
    assert "sentinel-pebble-custom-notice" in names
    assert "update-status" not in names


@pytest.mark.long
@pytest.mark.parametrize("graceful", [False, True])
def test_the_pod_of_the_primary_dies(trio: Cluster, graceful: bool):
    primary = trio.primary()
    with trio.restarting("redis", primary):
        trio.model.kill_pod(primary, graceful=graceful)
    trio.settle()
    assert recorded(trio) == []


@pytest.mark.long
def test_the_pod_of_the_primary_stays_away_for_a_while(trio: Cluster):
    old = trio.primary()
    trio.model.kill_pod(old, hold_s=12)
    trio.until(lambda: [] if trio.recorded_primary() != old else ["the record is old"])
    trio.settle()
    assert trio.primary() != old


def test_all_pods_die_at_once(pair: Cluster):
    units = list(pair.units())
    with pair.restarting("redis", *units), pair.restarting("sentinel", *units):
        for unit in units:
            pair.model.kill_pod(unit)
    pair.settle()
    pair.until(lambda: recorded(pair))


def kill_and_wait(trio: Cluster, unit: str) -> None:
    """Kill a pod and wait until the next one serves, but no longer."""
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
def test_ten_pod_kills_in_a_row_leave_every_sentinel_right(trio: Cluster):
    for turn in range(10):
        kill_and_wait(trio, f"{APP}/{turn % 3}")
    trio.settle()
    for view in trio.views().values():
        assert view.sentinel
        assert (view.sentinel.others, view.sentinel.checked) == (2, "OK")


@pytest.mark.long
def test_new_leader_repairs_the_cluster(trio: Cluster):
    leader = next(unit for unit in trio.replicas() if unit != trio.leader())
    trio.model.elect(leader)
    trio.model.wait_idle(60, hold_s=0.3)
    for unit, quorum in zip(trio.units(), (1, 3, 9), strict=True):
        assert trio.ask(unit, "sentinel", f"SENTINEL SET {NAME} quorum {quorum}") == ["OK"]
    trio.tick(leader)
    assert [v.sentinel and v.sentinel.quorum for v in trio.views().values()] == [2, 2, 2]


@pytest.mark.long
def test_a_new_leader_records_the_failover_when_leader_and_primary_die(trio: Cluster):
    old = trio.primary()
    trio.model.elect(old)
    trio.until(lambda: [] if trio.leader() == old else ["not the leader yet"])
    trio.model.kill_pod(old, hold_s=15)
    trio.until(lambda: [] if trio.recorded_primary() != old else ["the record is old"])
    assert trio.leader() != old


def chosen(trio: Cluster, kind: str) -> str:
    """Return the leader, the primary, or a unit that is neither."""
    primary, leader = trio.primary(), trio.leader()
    if kind == "other":
        return next(unit for unit in trio.units() if unit not in (primary, leader))
    if primary == leader:
        trio.model.elect(next(unit for unit in trio.units() if unit != primary))
    return {"primary": primary, "leader": trio.leader()}[kind]


def not_started(trio: Cluster, unit: str, since: int) -> list[str]:
    """Return that the new pod has not run its hook `start`, if it has not."""
    started = any(r.unit == unit and r.name == "start" for r in trio.model.hooks(since))
    return [] if started else [f"{unit} has not started"]


def comes_back(cluster: Cluster, kind: str, grace_s: float) -> None:
    """Juju runs a `stop` that was cut off again in the new pod, before `start`."""
    for _ in range(FORCED_DELETIONS):
        unit = chosen(cluster, kind)
        since = len(cluster.model.hooks())
        begun = time.monotonic()
        cluster.model.kill_pod(unit, graceful=True, grace_s=grace_s)
        cluster.until(lambda unit=unit, since=since: not_started(cluster, unit, since))
        cluster.until(lambda: cluster.wrong(len(cluster.units())))
        took_s = time.monotonic() - begun
        cluster.settle()
        hooks = [record for record in cluster.model.hooks(since) if record.unit == unit]
        stops = [record.rc for record in hooks if record.name == "stop"]
        print(f"{kind} {unit} of {APP}: {took_s:.1f} s, stop ended with {stops}")
        assert len(stops) == (2 if stops[0] else 1)
        assert took_s < BACK_S


def test_a_pod_that_is_deleted_by_force_comes_back(pair: Cluster):
    comes_back(pair, "primary", CUT_OFF_S)


@pytest.mark.long
@pytest.mark.parametrize("grace_s", [CUT_OFF_S, WHOLE_S])
@pytest.mark.parametrize("kind", ["primary", "leader", "other"])
def test_each_of_three_pods_comes_back_after_deletion(trio: Cluster, kind: str, grace_s: float):
    comes_back(trio, kind, grace_s)


@contextmanager
def update_status_comes(trio: Cluster) -> Iterator[None]:
    """Let Juju run update-status; its period is minutes, and a test has seconds."""
    yield
    trio.settle(tick=True)


@pytest.mark.long
def test_a_replica_that_no_peer_reaches(trio: Cluster):
    unit = trio.replicas()[0]
    others = [other for other in trio.units() if other != unit]
    trio.model.cut(unit, others=others)
    trio.until(lambda: trio.shows(unit, "waiting", "Waiting for majority"), tick=True)
    assert trio.not_served() == []
    with update_status_comes(trio):
        trio.model.heal(unit)


@pytest.mark.long
def test_a_primary_that_nobody_reaches(trio: Cluster):
    old = trio.primary()
    trio.model.elect(trio.replicas()[0])
    trio.model.cut(old)
    trio.until(lambda: [] if trio.recorded_primary() != old else ["the record is old"])
    trio.until(trio.not_served)
    trio.model.heal(old)


@pytest.mark.long
def test_a_name_that_does_not_resolve_yet(trio: Cluster):
    """Whatever the units do until the name is there, none of them fails, and all are served."""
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
def test_a_name_that_is_gone(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.elect(trio.primary())
    trio.model.kill_pod(unit, hold_s=10)
    trio.tick(trio.leader())
    assert trio.not_served() == []


@pytest.mark.long
def test_a_name_server_that_does_not_answer_stops_no_failover(trio: Cluster):
    old = trio.primary()
    trio.model.elect(trio.replicas()[0])
    trio.model.settings({"dns_mode": "silent"})
    try:
        for unit in trio.units():
            trio.tick(unit)
        assert trio.not_active(3) == []
        assert trio.not_served() == []
        trio.model.freeze(old, "redis", wire.SERVER)
        trio.until(lambda: [] if trio.recorded_primary() != old else ["the record is old"])
    finally:
        trio.model.settings({"dns_mode": "ok"})
    trio.model.thaw(old, "redis", wire.SERVER)


@pytest.mark.long
def test_a_replica_leaves_the_address_that_its_primary_had(trio: Cluster):
    """A connection to an address that nobody has any more lasts as long as repl-timeout."""
    unit = trio.replicas()[0]
    host = trio.host(trio.primary())
    gone = "10.255.255.1"
    rename = f"sed -E 's/^[0-9.]+ ({re.escape(host)} )/{gone} \\1/' /etc/hosts"

    def stuck() -> list[str]:
        done = trio.model.exec(
            unit, "redis", ["sh", "-c", f'text=$({rename}) && echo "$text" >/etc/hosts']
        )
        assert done.returncode == 0, done
        trio.ask(unit, "redis", "CONFIG SET repl-timeout 3600", "CLIENT KILL TYPE master")
        state = trio.ask(unit, "redis", "INFO replication")
        return [] if "master_link_status:down" in state else ["the name was kept too soon"]

    def pebble(*words: str) -> None:
        done = trio.model.exec(unit, "sentinel", ["/charm/bin/pebble", *words])
        assert done.returncode == 0, done

    # The service reads the last known addresses from /etc/hosts only when it starts.
    pebble("stop", "names")
    trio.until(stuck)
    pebble("start", "names")
    trio.until(
        lambda: (
            []
            if "master_link_status:up" in trio.ask(unit, "redis", "INFO replication")
            else ["it waits for the address that is gone"]
        )
    )
    # That is how it was ended; it is as it was a moment later.
    trio.until(
        lambda: (
            []
            if trio.ask(unit, "redis", "CONFIG GET repl-timeout") == ["repl-timeout", "10"]
            else ["repl-timeout stays low"]
        )
    )


@pytest.mark.parametrize("kind", ["redis", pytest.param("sentinel", marks=pytest.mark.long)])
def test_wrong_password_for_the_charm_is_repaired(pair: Cluster, kind: str):
    unit = pair.replicas()[0]

    def passwords(*first: str) -> list[str]:
        """The digests are the words that begin with #; the flags beside them may differ."""
        lines = pair.ask(unit, kind, *first, "ACL LIST")
        return [word for line in lines for word in line.split() if word.startswith("#")]

    before = passwords()
    # In one go, since any hook repairs it.
    assert passwords("ACL SETUSER operator resetpass >another-password") != before
    pair.tick(unit)
    assert passwords() == before


@pytest.mark.long
@pytest.mark.parametrize("kind", PORTS)
def test_wrong_passwords_that_the_charm_cannot_repair(trio: Cluster, kind: str):
    unit = trio.replicas()[0]
    wrong = "another-password"
    users = ("operator", "default")
    trio.ask(unit, kind, *(f"ACL SETUSER {user} resetpass >{wrong}" for user in users))
    words = f"Cannot authenticate to {kind.capitalize()}: restore the passwords"
    trio.until(lambda: trio.shows(unit, "blocked", words), tick=True)
    assert trio.not_served() == []
    with update_status_comes(trio):
        right = trio.password(kind)
        trio.ask(unit, kind, f"ACL SETUSER default resetpass >{right}", password=wrong)


@pytest.mark.long
def test_a_replica_that_the_primary_refuses(trio: Cluster):
    unit = trio.replicas()[0]
    trio.ask(unit, "redis", "CONFIG SET masterauth another-password", "CLIENT KILL TYPE master")
    words = "The password of replication was changed on this unit only"
    trio.until(lambda: trio.shows(unit, "blocked", words), tick=True)
    assert trio.not_served() == []
    # A restart reads the file of the charm again.
    trio.kill_server(unit, "redis")


@pytest.mark.parametrize("role", ["primary", pytest.param("replica", marks=pytest.mark.long)])
def test_a_full_disk(pair: Cluster, role: str):
    unit = pair.primary() if role == "primary" else pair.replicas()[0]
    pair.model.fill_disk(unit, "database")
    try:
        pair.until(lambda: pair.shows(unit, "blocked", "The volume is full"), tick=True)
    finally:
        pair.model.free_disk(unit, "database")
    pair.settle(tick=True)


@pytest.mark.long
def test_a_slow_disk(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.slow_disk(unit, "redis", wire.SERVER, seconds=4, delay_s=0.8)
    assert trio.not_served() == []
    trio.until(lambda: trio.shows(unit, "active", "The volume is slow"), tick=True)


@pytest.mark.long
def test_primary_that_runs_out_of_memory(trio: Cluster):
    unit = trio.primary()
    limit = (
        "pid=$(pidof redis-server); "
        "used=$(sed -n 's/^VmSize:[^0-9]*\\([0-9]*\\) kB/\\1/p' /proc/$pid/status); "
        "owner=$(stat -c %u /proc/$pid); group=$(stat -c %g /proc/$pid); "
        "setpriv --reuid $owner --regid $group --clear-groups "
        "prlimit --pid $pid --as=$(((used + 65536) * 1024))"
    )
    done = trio.model.exec(unit, "redis", ["sh", "-c", limit])
    assert done.returncode == 0, done
    trio.ask(unit, "redis", "SETRANGE too-large 400000000 x")
    said = trio.model.exec(unit, "redis", ["/charm/bin/pebble", "logs", "-n", "all", "redis"])
    assert "Out Of Memory allocating" in said.stdout


@pytest.mark.long
def test_a_sentinel_that_answers_nothing(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.freeze(unit, "sentinel", wire.SERVER)
    trio.until(lambda: trio.shows(unit, "waiting", "Waiting for Sentinel to answer"), tick=True)
    assert trio.not_served() == []
    with update_status_comes(trio):
        trio.model.thaw(unit, "sentinel", wire.SERVER)


@pytest.mark.long
def test_a_sentinel_that_answers_nothing_does_not_stop_the_others(trio: Cluster):
    leader = trio.leader()
    unit = next(unit for unit in trio.units() if unit != leader)
    trio.model.freeze(unit, "sentinel", wire.SERVER)
    try:
        for other in trio.units():
            if other != unit:
                trio.ask(other, "sentinel", f"SENTINEL SET {NAME} quorum 9")
        trio.tick(leader)
        quorums = {u: v.sentinel and v.sentinel.quorum for u, v in trio.views().items()}
        assert quorums == {u: None if u == unit else 2 for u in trio.units()}
    finally:
        trio.model.thaw(unit, "sentinel", wire.SERVER)
    trio.settle(tick=True)


@pytest.mark.long
def test_a_redis_that_answers_nothing(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.freeze(unit, "redis", wire.SERVER)
    trio.until(lambda: trio.shows(unit, "waiting", "Waiting for Redis..."), tick=True)
    assert trio.not_served() == []
    with update_status_comes(trio):
        trio.model.thaw(unit, "redis", wire.SERVER)
