"""A model's network: a router, links to pods and clients, and DNS.

Each pod has its own network namespace, with a veth link to a router namespace. The controller and
the clients it spawns share another link. External clients have a namespace with routes only to
nodes and load balancers. Nothing is routed out of the model.

A partition is a blackhole policy rule on the router, so packets are dropped silently, as are
packets to unassigned addresses. Only Services need nftables. Their DNAT happens before routing, so
partitions also apply to Service traffic.

Source: man 8 ip-rule ("blackhole"); "DNS for Services and Pods",
https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
"""

import ipaddress
import itertools
import os
import re
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, Self

import dnslib

from lab import sandbox
from lab.families import FAMILIES, Family, family_of, in_family, socket_family, subnet_in_family
from lab.kubernetes import netfilter
from lab.programs import require

_GATEWAY = "10.1.0.1"
CLIENTS = "10.1.0.2"
"""IPv4 address of the controller and of the processes started by ``Model.spawn``."""
NODES = ipaddress.IPv4Network("10.2.0.0/24")
LOAD_BALANCERS = ipaddress.IPv4Network("10.3.0.0/16")
_OUTSIDE = "10.4.0.2"
_ROUTER_MAC, _POD_MAC = "02:00:00:00:00:01", "02:00:00:00:00:02"
_FIRST_POD = 10
_LAST_POD = 250 * 254
_DNS_TTL_S = 5
_RECORDS = {"ipv4": (dnslib.QTYPE.A, dnslib.A), "ipv6": (dnslib.QTYPE.AAAA, dnslib.AAAA)}

type Upstream = Literal["nxdomain", "silent", "wildcard"]


class NetworkError(Exception):
    """The kernel rejected a change to the model's network."""


@dataclass(frozen=True)
class _Rule:
    """A blackhole rule on the router. None matches any address."""

    source: str | None
    destination: str | None
    family: Family

    @classmethod
    def between(cls, source: str | None, destination: str | None, family: Family) -> Self:
        return cls(
            source and in_family(source, family),
            destination and in_family(destination, family),
            family,
        )

    def __str__(self) -> str:
        return f"from {self.source or 'all'} to {self.destination or 'all'} blackhole"


class Network:
    """The model's network. The controller creates one after ``sandbox.prepare``.

    Attributes:
        families: address families of pods, primary first.
        namespace: Kubernetes namespace, used in the DNS search path.
        cluster_domain: domain for which the DNS server is authoritative.
        node_domain: optional last entry in the pods' DNS search path.
        upstream: response for names outside the cluster: "nxdomain", "silent" (no response), or
            "wildcard" (names under ``node_domain`` resolve to the client address).
        dns_appear_s: delay before ``set_name`` takes effect.
        dns_vanish_s: delay before ``drop_name`` takes effect.
        dns_cache_s: how long responses are cached, including NXDOMAIN.
        dns_mode: "silent" drops all queries.
        reuse_addresses: reassign a deleted pod's address to a pod with a different name.
        queries: number of DNS queries received.
    """

    def __init__(self, model: str, cluster_domain: str = "cluster.local") -> None:
        """Set up the router, the controller's link and the DNS server."""
        self.families: tuple[Family, ...] = ("ipv4",)
        self._has_ipv6 = False
        self.namespace = model
        self.cluster_domain = cluster_domain
        self.node_domain = ""
        self.upstream: Upstream = "nxdomain"
        self.dns_cache_s = 0.0
        self.reuse_addresses = False
        self.dns_appear_s = 0.0
        self.dns_vanish_s = 0.0
        self.dns_mode: Literal["ok", "silent"] = "ok"
        self.queries = 0
        self._lock = threading.Lock()
        # Host name -> [(monotonic effective time, addresses)], oldest first.
        self._names: dict[str, list[tuple[float, tuple[str, ...]]]] = {}
        # (host name, query type) -> (monotonic expiry time, addresses).
        self._cache: dict[tuple[str, int], tuple[float, tuple[str, ...] | None]] = {}
        # (address, pod name) of deleted pods, oldest first.
        self._released: list[tuple[str, str]] = []
        # Rule -> priority. Priorities are unique because, at equal priority, the kernel confuses a
        # wildcard rule with a rule for a specific address.
        self._rules: dict[_Rule, int] = {}
        self._outside: int | None = None
        self._numbers = itertools.count(_FIRST_POD)
        self._ip_program = str(require("ip")["ip"])
        self._router = _new_namespace(forward=True, ipv6=False)
        self._filter = netfilter.Filter(self._in_router)
        self._controller_ns = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self._ip(self._router, "link set lo up", "route add blackhole default")
        self._connect(self._controller_ns, "clients", CLIENTS)
        self.configure_resolver()
        self._start_name_server(CLIENTS)

    @property
    def address(self) -> str:
        """The address of the controller and the DNS server, in the primary family."""
        return in_family(CLIENTS, self.families[0])

    def set_families(self, families: tuple[Family, ...]) -> None:
        """Set the address families of future pods. Clients always keep IPv4.

        Raises:
            NetworkError: the kernel has no IPv6.
        """
        if "ipv6" in families and not self._has_ipv6:
            if not Path("/proc/sys/net/ipv6").exists():
                raise NetworkError("the kernel has no IPv6")
            enabled = {"ipv6/conf/all/disable_ipv6": "0"}
            _within(self._controller_ns, lambda: _set_sysctls(enabled))
            self._in_router(lambda: _set_sysctls({**enabled, "ipv6/conf/all/forwarding": "1"}))
            self._ip(self._router, "route add blackhole default", family="ipv6")
            clients = in_family(CLIENTS, "ipv6")
            self._assign_address(self._controller_ns, "clients", clients)
            self._start_name_server(clients)
            self._has_ipv6 = True
        self.families = families

    def addresses_of(self, address: str) -> tuple[str, ...]:
        """Return all addresses of the pod with the given address, primary family first."""
        return tuple(in_family(address, family) for family in self.families)

    # Links.

    def new_pod(self, name: str = "") -> tuple[str, int]:
        """Set up a pod's network; return its primary address and namespace descriptor.

        With ``reuse_addresses``, the pod gets the oldest address released by a pod with a
        different name, if there is one. Otherwise the address is new.
        """
        addresses = self.addresses_of(self._reusable_address(name) or self._new_address())
        namespace = _new_namespace(forward=False, ipv6="ipv6" in self.families)
        self._connect(namespace, _link(addresses[0]), *addresses)
        return addresses[0], namespace

    def outside(self) -> int:
        """Return the descriptor of the network namespace for external clients.

        The namespace is created on first use, with the address families in effect then.
        """
        with self._lock:
            if self._outside is None:
                namespace = _new_namespace(forward=False, ipv6="ipv6" in self.families)
                self._connect(namespace, "outside", *self.addresses_of(_OUTSIDE))
                for family in self.families:
                    gateway = in_family(_GATEWAY, family)
                    subnets = (subnet_in_family(each, family) for each in (NODES, LOAD_BALANCERS))
                    routes = (f"route add {subnet} via {gateway}" for subnet in subnets)
                    self._ip(namespace, "route del default", *routes, family=family)
                self._outside = namespace
            return self._outside

    def _reusable_address(self, name: str) -> str | None:
        with self._lock:
            for released in self._released:
                if self.reuse_addresses and released[1] != name:
                    self._released.remove(released)
                    return released[0]
        return None

    def _new_address(self) -> str:
        number = next(self._numbers)
        if number > _LAST_POD:
            raise NetworkError("the model has used up its addresses")
        address = f"10.1.{number // 250}.{number % 250 + 1}"
        return self._new_address() if address in (_GATEWAY, CLIENTS) else address

    def remove_pod(self, address: str, namespace: int, name: str = "") -> None:
        """Remove a pod's link and partitions, and release its namespace and address."""
        # Delete the link before lifting partitions. Otherwise TCP retransmissions could deliver a
        # dead server's acknowledgements of writes.
        self._ip(self._router, f"link del {_link(address)}")
        self.unblock(address)
        os.close(namespace)
        with self._lock:
            self._released.append((address, name))

    def block(self, source: str | None, destination: str | None) -> None:
        """Drop all packets from source to destination, in every family. None matches any."""
        with self._lock:
            for family in self.families:
                rule = _Rule.between(source, destination, family)
                if rule not in self._rules:
                    used = set(self._rules.values())
                    free = next(each for each in itertools.count(100) if each not in used)
                    self._ip(self._router, f"rule add priority {free} {rule}", family=family)
                    self._rules[rule] = free

    def unblock(self, address: str) -> None:
        """Remove all blackhole rules that involve the address."""
        with self._lock:
            for family in FAMILIES:
                converted = in_family(address, family)
                lifted = [
                    rule for rule in self._rules if converted in (rule.source, rule.destination)
                ]
                commands = [f"rule del priority {self._rules.pop(rule)}" for rule in lifted]
                if commands:
                    self._ip(self._router, *commands, family=family)

    def blocked(self, source: str | None, destination: str | None) -> bool:
        """Return whether a rule exists for exactly this source and destination."""
        with self._lock:
            return _Rule.between(source, destination, self.families[0]) in self._rules

    def route(
        self, routes: netfilter.Routes, by_source: Mapping[str, netfilter.Routes] | None = None
    ) -> None:
        """Replace the Service routes for new connections. Some addresses may have their own.

        Raises:
            NetworkError: the kernel lacks nf_tables, or rejected a rule.
        """
        try:
            self._filter.change(routes, by_source or {})
        except netfilter.FilterError as e:
            raise NetworkError(str(e)) from e

    def add_controller_address(self, address: str) -> None:
        """Add a controller address that pods can reach."""
        family = family_of(address)
        self._ip(self._router, *_route_commands(address, "clients", _POD_MAC), family=family)
        # Mark the address deprecated, so that clients never use it as their source address.
        self._ip(
            self._controller_ns,
            f"{_address_command(address, 'eth0')} preferred_lft 0",
            family=family,
        )

    def _in_router(self, work: Callable[[], None]) -> None:
        _within(self._router, work)

    def _connect(self, namespace: int, link: str, *addresses: str) -> None:
        """Create a veth pair from the router to the namespace's ``eth0``, with addresses."""
        peer = f"name eth0 address {_POD_MAC} netns /proc/self/fd/{namespace}"
        self._ip(
            self._router,
            f"link add {link} address {_ROUTER_MAC} type veth peer {peer}",
            f"link set {link} up",
            keep=(namespace,),
        )
        self._ip(namespace, "link set lo up", "link set eth0 up")
        for address in addresses:
            self._assign_address(namespace, link, address)

    def _assign_address(self, namespace: int, link: str, address: str) -> None:
        family = family_of(address)
        gateway = in_family(_GATEWAY, family)
        self._ip(
            self._router,
            _address_command(gateway, link),
            *_route_commands(address, link, _POD_MAC),
            family=family,
        )
        self._ip(
            namespace,
            _address_command(address, "eth0"),
            *_route_commands(gateway, "eth0", _ROUTER_MAC),
            f"route add default via {gateway}",
            family=family,
        )

    def _ip(
        self, namespace: int, *commands: str, keep: Iterable[int] = (), family: Family = "ipv4"
    ) -> None:
        """Run a batch of ip(8) commands in a network namespace."""
        options = ["-6"] if family == "ipv6" else []

        def run() -> subprocess.CompletedProcess[str]:
            sandbox.setns(namespace, sandbox.CLONE_NEWNET)
            return subprocess.run(
                [self._ip_program, *options, "-batch", "-"],
                input="\n".join(commands) + "\n",
                capture_output=True,
                text=True,
                pass_fds=tuple(keep),
            )

        done = sandbox.in_thread(run)
        if done.returncode != 0:
            raise NetworkError(f"ip {'; '.join(commands)}: {done.stderr.strip()}")

    # DNS.

    @property
    def search(self) -> tuple[str, ...]:
        """The cluster's DNS search domains, in the kubelet's order."""
        domain = self.cluster_domain
        return (f"{self.namespace}.svc.{domain}", f"svc.{domain}", domain)

    @property
    def resolv_conf(self) -> str:
        """The text of /etc/resolv.conf in every pod, as Kubernetes writes it."""
        return self._resolv_conf(*self.search, self.node_domain)

    def _resolv_conf(self, *domains: str) -> str:
        search = " ".join(filter(None, domains))
        return f"search {search}\nnameserver {self.address}\noptions ndots:5\n"

    @property
    def nsswitch_conf(self) -> str:
        """The host's nsswitch.conf, with host lookups limited to /etc/hosts and DNS."""
        try:
            text = Path("/etc/nsswitch.conf").read_text()
        except FileNotFoundError:
            text = "hosts:\n"
        return re.sub(r"(?m)^hosts:.*$", "hosts: files dns", text)

    def set_name(self, host: str, *addresses: str) -> None:
        """Set a DNS record, effective after ``dns_appear_s``."""
        self._change_name(host, self.dns_appear_s, addresses)

    def drop_name(self, host: str) -> None:
        """Delete a DNS record, effective after ``dns_vanish_s``."""
        self._change_name(host, self.dns_vanish_s, ())

    def resolve(self, host: str) -> tuple[str, ...] | None:
        """Return a host's addresses, bypassing the cache, or None if it has no record."""
        now = time.monotonic()
        with self._lock:
            current: tuple[str, ...] = ()
            for since, addresses in self._names.get(host.lower(), ()):
                if since <= now:
                    current = addresses
        return current or None

    def _change_name(self, host: str, delay_s: float, addresses: tuple[str, ...]) -> None:
        now = time.monotonic()
        with self._lock:
            changes = self._names.get(host.lower(), [])
            # This change supersedes any that would take effect after it.
            kept = [change for change in changes if change[0] <= now + delay_s]
            past = [change for change in kept if change[0] <= now][-1:]
            future = [change for change in kept if change[0] > now]
            self._names[host.lower()] = [*past, *future, (now + delay_s, addresses)]

    def configure_resolver(self) -> None:
        """Point the resolver of the controller and its clients at the model's DNS server.

        Their search path omits the node domain, so that its lookup delays are not attributed to
        the charm.
        """
        for name, text in (
            ("resolv.conf", self._resolv_conf(*self.search)),
            ("nsswitch.conf", self.nsswitch_conf),
        ):
            mine = sandbox.RUN / name
            if mine.exists() and mine.read_text() == text:
                continue
            mine.write_text(text)
            target = Path("/etc", name).resolve()
            if target.is_relative_to("/run"):
                # The file is a symlink into /run, which is a private tmpfs in the sandbox.
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_text(text)
            elif target.exists() and not target.samefile(mine):
                sandbox.bind(mine, target)

    def _start_name_server(self, address: str) -> None:
        server = socket.socket(socket_family(address), socket.SOCK_DGRAM)
        server.bind((address, 53))
        threading.Thread(target=self._serve_dns, args=(server,), name="dns", daemon=True).start()

    def _serve_dns(self, server: socket.socket) -> None:
        while True:
            packet, sender = server.recvfrom(4096)
            self.queries += 1
            try:
                answer = self._answer(packet)
            except dnslib.DNSError:
                # Ignore malformed queries.
                continue
            if answer is not None and self.dns_mode != "silent":
                server.sendto(answer, sender)

    def _answer(self, packet: bytes) -> bytes | None:
        """Return the response to a DNS query, or None to drop the query."""
        question = dnslib.DNSRecord.parse(packet)
        reply = question.reply(aa=1, ra=1)
        name = str(question.q.qname).rstrip(".").lower()
        foreign = not _is_below(name, self.cluster_domain) and not _is_below(name, "arpa")
        if foreign and self.upstream == "silent" and self.resolve(name) is None:
            return None
        addresses = self._cached(name, question.q.qtype)
        if _is_below(name, "arpa") and question.q.qtype == dnslib.QTYPE.PTR:
            self._answer_pointer(reply, name)
        elif addresses is None:
            reply.header.rcode = dnslib.RCODE.NXDOMAIN
        else:
            for address in addresses:
                kind, record = _RECORDS[family_of(address)]
                if question.q.qtype in (kind, dnslib.QTYPE.ANY):
                    data = record(address)
                    reply.add_answer(dnslib.RR(question.q.qname, kind, rdata=data, ttl=_DNS_TTL_S))
        return bytes(reply.pack())

    def _cached(self, name: str, kind: int) -> tuple[str, ...] | None:
        """Resolve a name through the DNS cache."""
        now = time.monotonic()
        with self._lock:
            until, addresses = self._cache.get((name, kind), (0.0, None))
        if until <= now:
            addresses = self.resolve(name)
            wild = self.upstream == "wildcard" and self.node_domain
            if addresses is None and wild and _is_below(name, self.node_domain):
                addresses = (self.address,)
            with self._lock:
                self._cache[name, kind] = (now + self.dns_cache_s, addresses)
        return addresses

    def _answer_pointer(self, reply: dnslib.DNSRecord, name: str) -> None:
        def pointers(host: str) -> list[str]:
            return [ipaddress.ip_address(at).reverse_pointer for at in self.resolve(host) or ()]

        with self._lock:
            hosts = list(self._names)
        host = next((host for host in hosts if pointers(host) == [name]), None)
        if host is None:
            reply.header.rcode = dnslib.RCODE.NXDOMAIN
            return
        data = dnslib.PTR(host)
        reply.add_answer(dnslib.RR(reply.q.qname, dnslib.QTYPE.PTR, rdata=data, ttl=_DNS_TTL_S))


def _new_namespace(*, forward: bool, ipv6: bool) -> int:
    """Return an open file descriptor of a fresh network namespace."""

    def make() -> int:
        sandbox.unshare(sandbox.CLONE_NEWNET)
        settings = {
            "ipv4/ip_forward": str(int(forward)),
            "ipv4/conf/all/rp_filter": "0",
            "ipv4/conf/default/rp_filter": "0",
            "ipv6/conf/default/disable_ipv6": str(int(not ipv6)),
        }
        _set_sysctls(settings)
        return os.open("/proc/thread-self/ns/net", os.O_RDONLY)

    return sandbox.in_thread(make)


def _within(namespace: int, work: Callable[[], None]) -> None:
    def enter() -> None:
        sandbox.setns(namespace, sandbox.CLONE_NEWNET)
        work()

    sandbox.in_thread(enter)


def _set_sysctls(settings: Mapping[str, str]) -> None:
    """Set sysctls in the calling thread's network namespace."""
    for name, value in settings.items():
        path = Path("/proc/sys/net", name)
        # The IPv6 sysctls are missing on kernels without IPv6.
        if path.exists():
            path.write_text(value)


def _address_command(address: str, link: str) -> str:
    """Return the ip command that adds an address, without duplicate address detection."""
    return f"addr add {address} dev {link}" + (" nodad" if family_of(address) == "ipv6" else "")


def _route_commands(address: str, link: str, mac: str) -> tuple[str, ...]:
    """Return the ip commands that route an address over a link."""
    route = f"route add {address} dev {link}"
    if family_of(address) == "ipv4":
        return (route,)
    # Use a static neighbour entry: IPv6 neighbour discovery fails in a link's first seconds.
    return route, f"neigh add {address} lladdr {mac} dev {link} nud permanent"


def _is_below(name: str, domain: str) -> bool:
    return f".{name}".endswith(f".{domain}")


def _link(address: str) -> str:
    """Return the name of a pod's veth on the router; at most 15 bytes."""
    third, fourth = in_family(address, "ipv4").split(".")[2:]
    return f"pod{third}-{fourth}"
