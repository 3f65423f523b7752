# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent keeps the peers' entries in /etc/hosts in step with the Kubernetes API and DNS."""

import json
import os
import shlex
import signal
import socket
import sys
import time
from pathlib import Path

import pytest

import constants as c
from lab.kubernetes.ca import make_ca, write_account
from tests.functional.helpers import nameserver
from tests.functional.helpers.pod_agent import RESOLVER_ENV
from tests.functional.helpers.real_cluster import WAIT_S, Node, wait_until

DOMAIN = "redis-k8s-endpoints.demo.svc.cluster.local"
OWN, ONE, TWO = (f"redis-k8s-{number}.{DOMAIN}" for number in range(3))
MARK = "# redis-k8s"
UNREACHABLE = {ONE: "239.255.0.1", TWO: "239.255.0.2"}
KUBELET_ENTRIES = f"127.0.0.1\tlocalhost\n10.1.0.10\t{OWN}\tredis-k8s-0"
RESOLV_CONF = (
    f"search demo.svc.cluster.local svc.cluster.local cluster.local {nameserver.NODE_DOMAIN}\n"
    f"nameserver {nameserver.ADDRESS}\noptions ndots:5\n"
)
UPDATE_TIMEOUT_S = 5.0
"""The time within which an address change must reach /etc/hosts."""
NXDOMAIN_LIMIT = 3
"""The number of consecutive NXDOMAIN replies after which a peer gets an unreachable address."""
NEGATIVE_TTL_S = 5.0
"""How long the cluster DNS may cache NXDOMAIN for a name that exists again."""


class HostSync:
    """One node's service that updates /etc/hosts (keep-names), with a fake DNS zone."""

    def __init__(self, node: Node):
        self._node = node
        self._zone = node.directory / "zone.json"
        self.names: dict[str, list[str] | str] = {OWN: ["10.1.0.10"]}
        node.host, node.planned = OWN, (OWN, ONE, TWO)
        node.write_files()
        # The stub Redis serves one connection at a time, so an idle one would block the next.
        node.set(local=nameserver.ADDRESS, connectionTTL=0)
        self._pid = 0

    def start(self, before: str = KUBELET_ENTRIES, prepare: str = "") -> None:
        """Start the service and the DNS server.

        Args:
            before: the initial content of /etc/hosts.
            prepare: a shell prefix for the agent's command line, run in the node's chroot.
        """
        self.write_zone()
        (self._node.directory / "charm/hosts").write_text(before + "\n")
        (self._node.directory / "charm/resolv.conf").write_text(RESOLV_CONF)
        self._process = self._node.spawn(
            "sh",
            "-c",
            f"cat /charm/hosts >/etc/hosts; cat /charm/resolv.conf >/etc/resolv.conf; "
            f"{prepare or 'exec'} {c.AGENT} keep-names",
            log="names",
            through=[sys.executable, nameserver.__file__, str(self._zone)],
        )
        pid_file = self._zone.with_suffix(".pid")
        wait_until(lambda: pid_file.exists() and pid_file.read_text() != "", "the service starts")
        self._pid = int(pid_file.read_text())

    def start_with(self, **addresses: str) -> None:
        """Start the service with DNS records for peers, and wait until /etc/hosts has them."""
        self.change(**{peer: [address] for peer, address in addresses.items()})
        self.start()
        self.wait_for(**addresses)

    def start_with_api(self) -> None:
        """Start the service with a service account, and the Kubernetes API too."""
        folder, authority = self._node.directory, make_ca(nameserver.ADDRESS, ())
        write_account(folder / "run/secrets/kubernetes.io/serviceaccount", "t", "demo", authority)
        (folder / "api.pem").write_text(authority.api)
        self.start(prepare=f"exec env KUBERNETES_SERVICE_HOST={nameserver.ADDRESS}")

    def set_api(self, pods: dict[str, dict] | str) -> None:
        """Set the statuses of the pods that the API lists, or its fault."""
        fresh = self._node.directory / "api.new"
        fresh.write_text(json.dumps(pods))
        fresh.replace(fresh.with_suffix(".json"))

    def logged(self, text: str) -> int:
        """Return how often the service has logged a text."""
        return self._node.log("names").count(text)

    def terminate(self) -> None:
        """Send SIGTERM, as Pebble does when the pod is deleted."""
        os.kill(self._pid, signal.SIGTERM)

    @property
    def has_exited(self) -> bool:
        return self._process.poll() is not None

    def let_redis_stay(self, stays: bool) -> None:
        """Set whether the stub Redis reports that it is delaying the pod's shutdown."""
        if stays:
            self.names["stays"] = []
        else:
            del self.names["stays"]
        self.write_zone()

    def write_zone(self) -> None:
        """Publish ``names`` to the DNS server."""
        fresh = self._zone.with_suffix(".new")
        fresh.write_text(json.dumps(self.names))
        fresh.replace(self._zone)

    def change(self, **changes: list[str] | str | None) -> None:
        """Set DNS records, or delete those given as None.

        The keywords are ``own`` for this pod, ``one`` and ``two`` for its peers, and ``node`` for
        any name in the Kubernetes node's search domain.
        """
        hosts = {"own": OWN, "one": ONE, "two": TWO, "node": "*"}
        for key, answer in changes.items():
            self.names.pop(hosts[key], None)
            if answer is not None:
                self.names[hosts[key]] = answer
        self.write_zone()

    def read_output(self, log: str) -> str:
        """Return the content of a file that a ``prepare`` command wrote in /charm."""
        path = self._node.directory / "charm" / log
        return path.read_text() if path.exists() else ""

    @property
    def file(self) -> Path:
        return Path(f"/proc/{self._pid}/root/etc/hosts")

    @property
    def lines(self) -> list[str]:
        return [line for line in self.file.read_text().splitlines() if line]

    def entries(self) -> dict[str, str]:
        """Return the entries of /etc/hosts that the agent manages."""
        ours = [line.split() for line in self.lines if MARK in line]
        return {words[1]: words[0] for words in ours}

    def wait_for(self, timeout_s: float = WAIT_S, /, **wanted: str) -> None:
        """Wait until /etc/hosts has the given addresses for the peers ``one`` and ``two``."""
        hosts = {"one": ONE, "two": TWO}
        expected = {hosts[key]: address for key, address in wanted.items()}
        wait_until(
            lambda: {host: self.entries().get(host) for host in expected} == expected,
            f"/etc/hosts has {expected}",
            timeout_s,
        )

    def assert_stable(self, for_s: float, /, **wanted: str) -> None:
        """Wait for the given addresses, and assert that they do not change for ``for_s``."""
        self.wait_for(**wanted)
        before = self.entries()
        end_s = time.monotonic() + for_s
        while time.monotonic() < end_s:
            assert self.entries() == before
            time.sleep(0.1)


@pytest.fixture
def hostsync(new_node: Node) -> HostSync:
    """Return the service that updates /etc/hosts, not yet started, for one of three nodes."""
    return HostSync(new_node)


def pod(address: str, phase: str = "Running") -> dict:
    return {"phase": phase, "podIPs": [{"ip": "fd00::99"}, {"ip": address}]}


def test_api_outranks_stale_dns_which_takes_over_when_api_fails(hostsync: HostSync):
    hostsync.change(one=["10.1.0.11"], two=["10.1.0.12"])
    hostsync.set_api({"redis-k8s-1": pod("10.1.0.21"), "redis-k8s-2": pod("10.1.0.12", "Failed")})
    hostsync.start_with_api()
    hostsync.wait_for(one="10.1.0.21", two=UNREACHABLE[TWO])

    hostsync.set_api("forbidden")
    wait_until(lambda: hostsync.logged("403 Forbidden") == 1, "the refusal is logged")
    hostsync.change(two=["10.1.0.22"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.21", two="10.1.0.22")

    hostsync.set_api({"redis-k8s-1": pod("10.1.0.11"), "redis-k8s-2": pod("10.1.0.22")})
    hostsync.wait_for(one="10.1.0.11", two="10.1.0.22")
    assert hostsync.logged("the pods cannot be listed") == 1


@pytest.mark.long
def test_silent_api_does_not_delay_addresses_from_dns(hostsync: HostSync):
    hostsync.set_api("silent")
    hostsync.start_with_api()
    # The changes span several requests that time out.
    for number in range(20):
        hostsync.change(one=[f"10.1.1.{number}"])
        hostsync.wait_for(UPDATE_TIMEOUT_S - 1, one=f"10.1.1.{number}")
    assert hostsync.logged("the pods cannot be listed") == 1


@pytest.mark.extended
def test_missing_name_does_not_block_other_names(hostsync: HostSync):
    """A missing name is not retried in the node's search domain, where lookups time out."""
    hostsync.change(one=["10.1.0.11"], two=None, node="silent")
    hostsync.start()
    hostsync.wait_for(one="10.1.0.11")
    hostsync.change(one=["10.1.0.21"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.21")


@pytest.mark.extended
def test_unanswered_lookup_does_not_block_other_names(hostsync: HostSync):
    hostsync.start_with(one="10.1.0.11", two="10.1.0.12")
    hostsync.change(one=["10.1.0.21"], two="silent")
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.21", two="10.1.0.12")


@pytest.mark.extended
def test_match_in_node_search_domain_is_ignored(hostsync: HostSync):
    hostsync.change(one=["10.1.0.11"], two=None, node=["10.9.9.9"])
    hostsync.start()
    hostsync.assert_stable(3, one="10.1.0.11", two=UNREACHABLE[TWO])


def test_new_peer_gets_unreachable_address_until_its_name_resolves(hostsync: HostSync):
    hostsync.start()
    hostsync.wait_for(one=UNREACHABLE[ONE], two=UNREACHABLE[TWO])
    hostsync.change(two=["10.1.0.12"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one=UNREACHABLE[ONE], two="10.1.0.12")


@pytest.mark.extended
def test_removed_name_gets_unreachable_address_after_some_seconds(hostsync: HostSync):
    hostsync.start_with(one="10.1.0.11", two="10.1.0.12")
    begun_s = time.monotonic()
    hostsync.change(one=None)
    hostsync.wait_for(one=UNREACHABLE[ONE], two="10.1.0.12")
    # Lookups are 1 s apart, and the first may happen immediately.
    assert time.monotonic() - begun_s >= NXDOMAIN_LIMIT - 1
    hostsync.change(one=["10.1.0.21"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.21", two="10.1.0.12")


@pytest.mark.extended
@pytest.mark.real_timing
def test_new_name_keeps_its_address_through_brief_negative_answers(hostsync: HostSync):
    """One DNS replica may serve a cached NXDOMAIN after another has resolved the name."""
    hostsync.change(one=None, two=["10.1.0.12"])
    hostsync.start()
    hostsync.wait_for(one=UNREACHABLE[ONE], two="10.1.0.12")
    hostsync.change(one=["10.1.0.11"])
    hostsync.wait_for(one="10.1.0.11", two="10.1.0.12")
    hostsync.change(one=None)
    hostsync.assert_stable(NEGATIVE_TTL_S - 0.5, one="10.1.0.11", two="10.1.0.12")
    hostsync.change(one=["10.1.0.11"])
    hostsync.assert_stable(3, one="10.1.0.11", two="10.1.0.12")


@pytest.mark.extended
def test_own_address_is_never_given_to_peer(hostsync: HostSync):
    """A stale DNS record of a peer may hold the address that this pod has now."""
    hostsync.change(one=["10.1.0.10"], two=["10.1.0.12"])
    hostsync.start()
    hostsync.assert_stable(3, one=UNREACHABLE[ONE], two="10.1.0.12")
    hostsync.change(one=["10.1.0.11"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.11")


@pytest.mark.extended
@pytest.mark.parametrize("own", [("fd00::10", "10.1.0.10"), ("10.1.0.10", "fd00::10")])
def test_dual_stack_pod_recognises_both_own_addresses(hostsync: HostSync, own: tuple[str, str]):
    hostsync.change(one=[own[0]], two=["fd00::12"])
    hostsync.start(before="\n".join(f"{address}\t{OWN}" for address in own))
    hostsync.assert_stable(1.5, one=UNREACHABLE[ONE], two="fd00::12")


@pytest.mark.long
def test_reused_address_belongs_to_its_latest_owner(hostsync: HostSync):
    hostsync.start_with(one="10.1.0.11", two="10.1.0.12")
    hostsync.change(two=["10.1.0.11"])
    hostsync.assert_stable(4, one=UNREACHABLE[ONE], two="10.1.0.11")
    hostsync.change(one=None)
    hostsync.assert_stable(2, one=UNREACHABLE[ONE], two="10.1.0.11")
    hostsync.change(one=["10.1.0.13"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.13", two="10.1.0.11")
    # The address returns to its first owner while lookups of the second time out.
    hostsync.change(one=["10.1.0.11"], two="silent")
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.11", two=UNREACHABLE[TWO])


@pytest.mark.long
@pytest.mark.parametrize("fault", ["silent", "failing"])
def test_last_addresses_stay_while_name_server_fails(hostsync: HostSync, fault: str):
    hostsync.start_with(one="10.1.0.11", two="10.1.0.12")
    hostsync.change(own=fault, one=fault, two=fault)
    hostsync.assert_stable(10, one="10.1.0.11", two="10.1.0.12")
    # Kubernetes rewrites /etc/hosts whenever a container of the pod starts.
    hostsync.file.write_text(KUBELET_ENTRIES + "\n")
    hostsync.wait_for(one="10.1.0.11", two="10.1.0.12")


def test_name_without_hosts_entry_is_looked_up_in_cluster_only(hostsync: HostSync):
    """Uses the resolver environment that the pod agent sets for Redis and Sentinel."""
    hostsync.change(node="silent")
    lookup = f"env {' '.join(shlex.quote(each) for each in RESOLVER_ENV)} timeout 3 getent ahosts"
    hostsync.start(prepare=f"{lookup} {ONE} >/charm/looked; echo $? >>/charm/looked; exec")
    wait_until(lambda: hostsync.read_output("looked") != "", "the name is looked up")
    assert hostsync.read_output("looked") == "2\n"


def test_connection_to_unreachable_address_is_refused_immediately():
    """The kernel itself must refuse, because a network could route or drop the packets."""
    for address in UNREACHABLE.values():
        with socket.socket() as client:
            client.setblocking(False)
            with pytest.raises(OSError, match="unreachable"):
                client.connect((address, c.REDIS_PORT))


def test_unmanaged_hosts_entries_are_kept_and_listed_first(hostsync: HostSync):
    gone = f"10.9.9.9 redis-k8s-7.{DOMAIN} {MARK}"
    hostsync.change(one=["10.1.0.11"])
    hostsync.start(before=f"{gone}\n{KUBELET_ENTRIES}\n# of a user\n")
    hostsync.wait_for(one="10.1.0.11", two=UNREACHABLE[TWO])
    # The departed unit's entry is kept, because Sentinel is unreachable and the agent cannot tell
    # whether it still uses that name.
    assert hostsync.lines == [
        *KUBELET_ENTRIES.splitlines(),
        "# of a user",
        f"10.1.0.11 {ONE} {MARK}",
        f"{UNREACHABLE[TWO]} {TWO} {MARK}",
        gone,
    ]


@pytest.mark.extended
def test_no_hosts_entry_is_lost_on_full_disk(hostsync: HostSync):
    """Truncating /etc/hosts before writing it would lose its entries on a full disk."""
    refused = "-e trace=write -P /etc/hosts -e inject=write:error=ENOSPC"
    hostsync.change(one=["10.1.0.11"])
    hostsync.start(prepare=f"exec strace -f -q -o /charm/refused {refused}")

    for times in range(1, 4):
        tried = f"{times} writes have failed"
        wait_until(lambda n=times: hostsync.read_output("refused").count("ENOSPC") >= n, tried)
        assert hostsync.lines == KUBELET_ENTRIES.splitlines()


@pytest.mark.extended
def test_addresses_are_updated_on_full_disk(hostsync: HostSync):
    """A background process immediately fills any space that is freed."""
    hostsync.change(one=["10.1.0.11"], two=["10.1.0.12"])
    hostsync.start(
        prepare="mount -t tmpfs -o size=8k full /tmp; cp /etc/hosts /tmp/hosts; "
        "mount --bind /tmp/hosts /etc/hosts; "
        'perl -e \'open F, ">>", "/tmp/all"; for (;;) { syswrite F, "x" x 4096 }\' & exec'
    )
    hostsync.wait_for(one="10.1.0.11", two="10.1.0.12")
    for number in range(8):
        hostsync.change(one=[f"10.1.1.{number}"])
        hostsync.wait_for(one=f"10.1.1.{number}")
        assert hostsync.lines[:2] == KUBELET_ENTRIES.splitlines()


def test_service_exits_soon_when_pod_is_stopped(hostsync: HostSync):
    hostsync.start()
    hostsync.wait_for(one=UNREACHABLE[ONE])
    hostsync.terminate()
    wait_until(lambda: hostsync.has_exited, "the service exits", 10.0)


@pytest.mark.extended
def test_addresses_are_updated_while_stopping_pod_waits_for_peers(hostsync: HostSync):
    """The peer that a stopping pod waits for comes back with a new address."""
    hostsync.start_with(one="10.1.0.11")
    hostsync.let_redis_stay(True)
    hostsync.terminate()
    hostsync.change(one=["10.1.0.21"])
    hostsync.wait_for(UPDATE_TIMEOUT_S, one="10.1.0.21")
    assert not hostsync.has_exited
    hostsync.let_redis_stay(False)
    wait_until(lambda: hostsync.has_exited, "the service exits", 10.0)
