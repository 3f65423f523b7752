# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pebble notices that wake the charm, and peer entries in /etc/hosts."""

import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

import constants as c
from errors import WorkloadError
from tests.functional.helpers.addresses import UNUSED_HOST
from tests.functional.helpers.pod_agent import NOTICE, ClusterFactory, has_reader, notice_service
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from workload.agent_commands import WakeService

HOOK = """
import os, sys
from workload.agent_commands import WakeService
service = WakeService(sys.argv[1])
for line in sys.stdin:
    exec(f"service.{line}")
    print(flush=True)
"""


class HookProcess(subprocess.Popen):
    def tell(self, call: str) -> None:
        """Call a method of the process's ``WakeService``."""
        print(call, file=self.stdin, flush=True)
        assert self.stdout.readline()


def report_failover(node: Node) -> None:
    assert node.run(c.AGENT, "+failover-end", f"master redis-k8s {node.host} 6379") == 0


def hook(node: Node) -> HookProcess:
    argv, folder = [sys.executable, "-c", HOOK, node.host], Path(c.__file__).parent
    return HookProcess(argv, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@pytest.mark.extended
def test_requested_notice_is_delayed_while_planned_unit_is_missing(real_cluster: RealCluster):
    node = next(iter(real_cluster.nodes.values()))
    with notice_service(node):
        notices = len(node.notices)

        def took_s(units: int) -> float:
            began_s, before = time.monotonic(), len(node.notices)
            with closing(WakeService(node.host)) as service:
                service.notify_later(units)
            wait_until(lambda: len(node.notices) > before, "the charm is notified")
            return time.monotonic() - began_s

        # With a planned unit missing, the notice is delayed.
        assert took_s(len(real_cluster.nodes) + 1) > 6
        assert took_s(len(real_cluster.nodes)) < 6
        assert len(node.notices) == notices + 2


@pytest.mark.extended
def test_leader_is_notified_when_sentinel_counts_other_copies(real_cluster: RealCluster):
    node, replica = real_cluster.replica_nodes
    with notice_service(node), closing(WakeService(node.host)) as service:
        before = len(node.notices)
        service.watch_copies((2, 2))
        replica.kill("redis")
        wait_until(lambda: len(node.notices) > before, "the lost replica is reported")
        service.watch_copies((1, 1))
        before = len(node.notices)
        real_cluster.start(replica.host)
        wait_until(lambda: len(node.notices) > before, "its return is reported")


@pytest.mark.extended
def test_other_units_node_is_a_minor_event_only_while_enough_are_left(real_cluster: RealCluster):
    node, other = real_cluster.replica_nodes
    path = node.host_path(f"{c.CONFIG_DIR}/requests")
    if not path.exists():
        os.mkfifo(path)
    with open(path, "r+b", buffering=0) as pipe:

        def requests(role: str, host: str) -> bytes:
            """Return the request for an event, and any that the real Sentinel has caused."""
            assert node.run(c.AGENT, "+sdown", f"{role} name {host} 6379") == 0
            return pipe.read(4096)

        wait_until(lambda: b"if-watched" in requests("slave", other.host), "a replica is in sync")
        assert b"soon" in requests("slave", node.host)
        assert b"soon" in requests("master", real_cluster.primary)
        node.sentinel.set_quorum(4)
        assert b"soon" in requests("sentinel", other.host)
        node.sentinel.set_quorum(2)
        for each in (node, other):
            each.kill("redis")
        wait_until(lambda: b"if-watched" not in requests("slave", other.host), "both are down")


def test_scheduled_notice_survives_restart_of_service(new_node: Node):
    alarm = new_node.host_path(c.ALARM)
    with notice_service(new_node):
        # Replace the alarm file with a pipe, whose open() blocks until the service reads it. The
        # second read proves that the service has finished processing the first.
        for _ in range(2):
            os.mkfifo(alarm)
            with alarm.open("w") as pipe:
                alarm.unlink()
                pipe.write(str(int(time.time()) + 3600))
    assert new_node.notices == []
    alarm.write_text(str(int(time.time())))
    with notice_service(new_node):
        wait_until(lambda: new_node.notices == [NOTICE], "the charm is notified")


def test_no_request_is_dropped_while_service_is_restarted(new_node: Node):
    with notice_service(new_node):
        pass
    report_failover(new_node)
    assert new_node.notices == [NOTICE]
    with pytest.raises(WorkloadError, match="Connection refused"):
        WakeService(new_node.host).notify_later()


@pytest.mark.extended
def test_notice_waits_for_a_hook_that_outlives_a_restart_of_the_service(new_node: Node):
    with hook(new_node) as process:
        with notice_service(new_node):
            process.tell("announce_hook()")
        with notice_service(new_node):
            process.tell("notify()")
            time.sleep(1)
            assert new_node.notices == []
            process.kill()
            wait_until(lambda: new_node.notices == [NOTICE], "the charm is notified")


@pytest.mark.extended
def test_service_sends_notices_itself_only_while_the_sender_is_down(make_cluster: ClusterFactory):
    node, sender = make_cluster(2).nodes.values()
    with notice_service(node, sender.host), closing(WakeService(node.host)) as service:
        with notice_service(sender):
            service.notify()
            wait_until(lambda: sender.notices == [NOTICE], "the sender notifies the charm")
        assert node.notices == []
        service.notify()
        wait_until(lambda: node.notices == [NOTICE], "the service notifies the charm")


def test_notice_that_pebble_rejects_is_sent_again(new_node: Node):
    new_node.script("charm/bin/working", new_node.host_path("/charm/bin/pebble").read_text())
    new_node.script("charm/bin/pebble", '#!/bin/sh\nmv /charm/bin/working "$0"; exit 1\n')
    with notice_service(new_node), closing(WakeService(new_node.host)) as service:
        service.notify()
        wait_until(lambda: new_node.notices == [NOTICE], "the charm is notified")


@pytest.mark.extended
@pytest.mark.skipif(os.geteuid() != 0, reason="another user needs root")
def test_other_user_cannot_hold_notices_back(new_node: Node):
    with notice_service(new_node), hook(new_node) as process:
        process.tell("close(); os.setuid(65534); service.announce_hook()")
        report_failover(new_node)
        wait_until(lambda: new_node.notices == [NOTICE], "the charm is notified")


@pytest.mark.extended
def test_restarted_sentinel_notifies_charm(real_cluster: RealCluster):
    """A restart resets the SENTINEL DEBUG periods, and may trigger no other event."""
    node = real_cluster.replica_nodes[0]
    node.kill("sentinel")
    before = len(node.notices)
    node.start_sentinel(c.AGENT, "run-sentinel")
    wait_until(lambda: node.sentinel.view() is not None, "the server responds")
    # The first start needs no notice, because the charm itself performs it.
    assert len(node.notices) == before
    node.kill("sentinel")
    node.start_sentinel(c.AGENT, "run-sentinel")
    wait_until(lambda: len(node.notices) > before, "the charm is notified")


@pytest.mark.extended
def test_hosts_entries_survive_dns_outage_and_are_dropped_with_their_unit(
    make_cluster: ClusterFactory,
):
    cluster = make_cluster(2)
    node = next(iter(cluster.nodes.values()))
    node.planned = (node.host, "peer.invalid")
    node.write_files()
    kept = "10.9.9.9 peer.invalid # redis-k8s"
    left = "10.9.9.8 left.invalid # redis-k8s"
    others = "10.1.1.1 of-kubernetes"
    before = "\n".join([kept, left, f"10.9.9.7 {node.host} # redis-k8s", others])
    # No DNS server listens there. That of the machine could deny the names instead.
    no_dns = f"rm -f /etc/resolv.conf; echo nameserver {UNUSED_HOST} >/etc/resolv.conf"
    start = f"echo '{before}' >/etc/hosts; {no_dns}; exec {c.AGENT} keep-names"
    process = node.spawn("sh", "-c", start, log="names")
    hosts = Path(f"/proc/{process.pid}/root/etc/hosts")

    def has(*lines: str) -> Callable[[], bool]:
        return lambda: [line for line in hosts.read_text().splitlines() if line] == list(lines)

    # Sentinel is unreachable, so the agent keeps the departed unit's entry in case Sentinel
    # still uses that name.
    wait_until(has(others, left, kept), "only the pod's own entry is dropped")
    node.write_sentinel_conf(node.host)
    node.start_sentinel()
    wait_until(has(others, kept), "a unit that Sentinel does not know is dropped")


def test_failed_helper_starts_again_in_the_same_process(real_cluster: RealCluster):
    node = real_cluster.primary_node
    with socket.socket(socket.AF_UNIX) as occupant:
        occupant.bind(f"\0{c.WAKE_SOCKET_PREFIX}{node.host}")
        process = node.spawn(c.AGENT, "run-helpers", f"wake-charm {node.host}", log="helpers")
        wait_until(lambda: "already in use" in node.log("helpers"), "the failure is logged")
    wait_until(lambda: has_reader(node.host_path(f"{c.CONFIG_DIR}/requests")), "the helper runs")
    process.terminate()
    assert process.wait(timeout=TIMEOUT_S) == 0
    assert node.log("helpers").count("one has failed") == 1
