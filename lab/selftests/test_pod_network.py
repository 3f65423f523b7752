"""Pod networking: DNS, partitions and isolation from the host."""

import socket
import subprocess
import time

import pytest

from lab.network import Network
from lab.programs import require
from lab.selftests.helpers.pods import (
    DOMAIN,
    ENV,
    connects,
    count_datagrams,
    make_pod,
    send_datagram,
    shell,
    started_pods,
    times_out,
)
from lab.selftests.helpers.sandboxed import sandboxed
from lab.waiting import wait_until


@sandboxed
def test_pod_dns_matches_kubernetes() -> None:
    network = Network("m")
    pod, other = started_pods(network, 2)
    assert shell(pod, "one", "hostname") == "app-0"
    assert shell(pod, "one", "hostname -f") == f"app-0.{DOMAIN}"
    assert shell(pod, "two", f"getent hosts app-0.{DOMAIN}").split()[0] == pod.ip
    for name in (f"app-1.{DOMAIN}", "app-1.app-endpoints", "app-1.app-endpoints.m.svc"):
        assert shell(pod, "one", f"getent hosts {name}").split()[0] == other.ip
    assert shell(pod, "one", f"getent hosts {other.ip}").split()[1] == f"app-1.{DOMAIN}"
    assert shell(pod, "one", "cat /etc/resolv.conf") == (
        "search m.svc.cluster.local svc.cluster.local cluster.local\n"
        f"nameserver {network.address}\noptions ndots:5"
    )
    for name in ("app-7.app-endpoints", "example.com"):
        assert pod.run("one", ["getent", "hosts", name], env=ENV).returncode == 2
    # The controller and the clients that it starts are on the model's network too.
    assert socket.gethostbyname(f"app-1.{DOMAIN}") == other.ip
    socket.create_connection((f"app-1.{DOMAIN}", 38813), timeout=30).close()


@sandboxed
def test_dns_updates_can_be_delayed_and_queries_dropped() -> None:
    network = Network("m")
    network.dns_appear_s = network.dns_vanish_s = 2.0
    network.set_name("app-0.x", "10.1.0.11")
    assert network.resolve("app-0.x") is None
    wait_until(lambda: network.resolve("app-0.x") == ("10.1.0.11",), "record appears")
    network.drop_name("app-0.x")
    network.dns_appear_s = 0.0
    assert network.resolve("app-0.x") == ("10.1.0.11",)
    # Setting a record again cancels its pending deletion.
    network.set_name("app-0.x", "10.1.0.12")
    time.sleep(network.dns_vanish_s)
    assert network.resolve("app-0.x") == ("10.1.0.12",)
    network.drop_name("app-0.x")
    wait_until(lambda: network.resolve("app-0.x") is None, "record disappears")
    network.dns_mode = "silent"
    pod = make_pod(network)
    pod.start()
    asked = network.queries
    with pytest.raises(subprocess.TimeoutExpired):
        pod.run("one", ["getent", "hosts", "app-9.app-endpoints"], env=ENV, timeout_s=3)
    assert network.queries > asked


@sandboxed
def test_partition_drops_packets_until_healed() -> None:
    network = Network("m")
    cut, other = started_pods(network, 2)
    link = socket.create_connection((cut.ip, 38813), timeout=30)
    link.settimeout(0.3)
    cut.cut()
    assert cut.is_cut
    assert times_out(other, cut.ip)
    assert times_out(cut, other.ip)
    # An established connection hangs instead of being closed.
    link.sendall(b"GET /v1/system-info HTTP/1.0\r\n\r\n")
    with pytest.raises(TimeoutError):
        link.recv(100)
    assert shell(cut, "one", "cat /sys/class/net/eth0/carrier") == "1"
    cut.heal()
    assert not cut.is_cut
    assert connects(other, cut.ip)
    link.settimeout(60)
    assert link.recv(100).startswith(b"HTTP/1.0 200")


@sandboxed
def test_partition_can_target_specific_pods() -> None:
    first, second, third = started_pods(Network("m"), 3)
    first.cut(from_pods=[second])
    assert not first.is_cut
    assert times_out(first, second.ip)
    assert times_out(second, first.ip)
    assert connects(first, third.ip)
    assert connects(second, third.ip)
    second.heal()
    assert connects(first, second.ip)


@sandboxed
def test_partition_can_be_one_way() -> None:
    first, second = started_pods(Network("m"), 2)

    def arrive(*expected: bool) -> bool:
        before = count_datagrams(first), count_datagrams(second)

        def found() -> bool:
            return (
                count_datagrams(first) > before[0],
                count_datagrams(second) > before[1],
            ) == expected

        send_datagram(second, first.ip)
        send_datagram(first, second.ip)
        wait_until(found, "datagrams arrive")
        time.sleep(0.2)
        return found()

    assert arrive(True, True)
    first.cut_one_way("out")
    assert arrive(True, False)
    first.heal()
    first.cut_one_way("in", from_pods=[second])
    assert arrive(False, True)
    first.heal()
    assert arrive(True, True)


@sandboxed
def test_pods_cannot_reach_the_outside_network() -> None:
    network = Network("m")
    pod = make_pod(network)
    pod.start()
    # The pod's only link leads to the router, which drops all packets for other networks.
    command = [require("ip")["ip"], "route", "show", "default"]
    routes: list[str] = []
    network._in_router(lambda: routes.extend(subprocess.check_output(command, text=True).split()))
    assert routes == ["blackhole", "default"]
    assert shell(pod, "one", "ls /sys/class/net") == "eth0\nlo"
