"""The network of one model: a router between the pods and the clients, and the names.

Each pod has a network namespace of its own with an address of each family and one link, to a
router that is a further namespace; the controller, and with it every client it starts, sits at
another link of it. There is no way out. Clients outside the cluster have one more namespace, with
routes to the addresses of nodes and load balancers alone.

The router forwards by address, so a cut is a policy rule in each family that drops packets:
silently, in one direction or both, from everybody or from one pod only. An address that nobody has
is silent as well. Only the addresses of Services need a packet filter in the kernel: the router
translates them before it decides, so that a cut holds for them too.

Source: man 8 ip-rule ("blackhole"); for the names, "DNS for Services and Pods",
https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
"""

from __future__ import annotations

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
from typing import Literal

import dnslib

from lab import sandbox
from lab.families import FAMILIES, Family, family_of, in_family, socket_family, subnet_in_family
from lab.kubernetes import netfilter
from lab.programs import need

_GATEWAY = "10.1.0.1"
CLIENTS = "10.1.0.2"
"""The address of whatever a model spawns outside its pods; with IPv6 it has the twin too."""
NODES = ipaddress.IPv4Network("10.2.0.0/24")
LOAD_BALANCERS = ipaddress.IPv4Network("10.3.0.0/16")
_OUTSIDE = "10.4.0.2"
_ROUTER_MAC, _POD_MAC = "02:00:00:00:00:01", "02:00:00:00:00:02"
_FIRST_POD = 10
_LAST_POD = 250 * 254
_DNS_TTL_S = 5
_RECORDS = {"ipv4": (dnslib.QTYPE.A, dnslib.A), "ipv6": (dnslib.QTYPE.AAAA, dnslib.AAAA)}

Upstream = Literal["nxdomain", "silent", "wildcard"]


class NetworkError(Exception):
    """The kernel refused a change of the model's network; the text says which."""


@dataclass(frozen=True)
class _Rule:
    """Which packets the router loses; None is any address."""

    source: str | None
    destination: str | None
    family: Family

    @classmethod
    def between(cls, source: str | None, destination: str | None, family: Family) -> _Rule:
        return cls(
            source and in_family(source, family),
            destination and in_family(destination, family),
            family,
        )

    def __str__(self) -> str:
        return f"from {self.source or 'all'} to {self.destination or 'all'} blackhole"


class Network:
    """The model's network; there is one, made by the controller after ``sandbox.prepare``.

    Attributes:
        families: those of which a pod has an address; the first is the one that names it.
        namespace: that of the model's pods, the first label of what they search.
        cluster_domain: that of the cluster; the name server knows names below it.
        node_domain: what a pod searches after the cluster's domains, as its node does; or empty.
        upstream: what becomes of all other names: "nxdomain" knows none, "silent" gives no
            answer, "wildcard" has the clients' address for every name below ``node_domain``.
        dns_appear_s: seconds from ``set_name`` until the name server knows of it.
        dns_vanish_s: seconds from ``drop_name`` until it does.
        dns_cache_s: seconds for which it gives an answer again, also that there is no such name.
        dns_mode: "silent" lets the name server answer nothing at all.
        reuse_addresses: the address of a pod that has ended goes to the next other pod.
        queries: how many questions the name server has had.
    """

    def __init__(self, model: str, cluster_domain: str = "cluster.local") -> None:
        """Make the router, the controller's link to it and the name server."""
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
        # Per name, oldest first: from when on (monotonic) it has which addresses.
        self._names: dict[str, list[tuple[float, tuple[str, ...]]]] = {}
        # Per name and kind of question: until when (monotonic) which addresses are given again.
        self._cache: dict[tuple[str, int], tuple[float, tuple[str, ...] | None]] = {}
        # What pods have left behind, oldest first, and whose it was.
        self._left: list[tuple[str, str]] = []
        # Each with a priority of its own: at the same one the kernel mistakes a rule for all
        # addresses for one that names an address.
        self._rules: dict[_Rule, int] = {}
        self._outside: int | None = None
        self._numbers = itertools.count(_FIRST_POD)
        self._ip_program = str(need("ip")["ip"])
        self._router = _new_namespace(forward=True, ipv6=False)
        self._filter = netfilter.Filter(self._in_router)
        self._here = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self._ip(self._router, "link set lo up", "route add blackhole default")
        self._connect(self._here, "clients", CLIENTS)
        self.use_names()
        self._start_name_server(CLIENTS)

    @property
    def address(self) -> str:
        """The controller's address of the first family, where also the name server listens."""
        return in_family(CLIENTS, self.families[0])

    def use_families(self, families: tuple[Family, ...]) -> None:
        """Give pods to come an address of each of these families; the clients always have IPv4.

        Raises:
            NetworkError: the kernel has no IPv6.
        """
        if "ipv6" in families and not self._has_ipv6:
            if not Path("/proc/sys/net/ipv6").exists():
                raise NetworkError("the kernel has no IPv6")
            enabled = {"ipv6/conf/all/disable_ipv6": "0"}
            _within(self._here, lambda: _set_kernel(enabled))
            self._in_router(lambda: _set_kernel({**enabled, "ipv6/conf/all/forwarding": "1"}))
            self._ip(self._router, "route add blackhole default", family="ipv6")
            clients = in_family(CLIENTS, "ipv6")
            self._give_address(self._here, "clients", clients)
            self._start_name_server(clients)
            self._has_ipv6 = True
        self.families = families

    def addresses_of(self, address: str) -> tuple[str, ...]:
        """Return all addresses of the pod that has this one, in the order of the families."""
        return tuple(in_family(address, family) for family in self.families)

    # Links.

    def new_pod(self, name: str = "") -> tuple[str, int]:
        """Return the first address of a new pod and its network namespace, a file descriptor.

        The address has never been used before, but with ``reuse_addresses``: then it is the one
        that was left first by a pod of another name, if there is any.
        """
        addresses = self.addresses_of(self._left_by_another(name) or self._new_address())
        namespace = _new_namespace(forward=False, ipv6="ipv6" in self.families)
        self._connect(namespace, _link(addresses[0]), *addresses)
        return addresses[0], namespace

    def outside(self) -> int:
        """Return the network namespace of clients outside the cluster, a file descriptor.

        It is made when it is first asked for, with the families of that time.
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

    def _left_by_another(self, name: str) -> str | None:
        with self._lock:
            for left in self._left:
                if self.reuse_addresses and left[1] != name:
                    self._left.remove(left)
                    return left[0]
        return None

    def _new_address(self) -> str:
        number = next(self._numbers)
        if number > _LAST_POD:
            raise NetworkError("the model has used up its addresses")
        address = f"10.1.{number // 250}.{number % 250 + 1}"
        return self._new_address() if address in (_GATEWAY, CLIENTS) else address

    def remove_pod(self, address: str, namespace: int, name: str = "") -> None:
        """Take the pod's link and its cuts away and let go of its namespace and its address."""
        # The link first: a pod that was cut off may have answers waiting to be sent again, and
        # what a dead server says after its end is an acknowledgement that nobody stands for.
        self._ip(self._router, f"link del {_link(address)}")
        self.unblock(address)
        os.close(namespace)
        with self._lock:
            self._left.append((address, name))

    def block(self, source: str | None, destination: str | None) -> None:
        """Lose, from now on, every packet from one to the other, in each family; None is any."""
        with self._lock:
            for family in self.families:
                rule = _Rule.between(source, destination, family)
                if rule not in self._rules:
                    used = set(self._rules.values())
                    free = next(each for each in itertools.count(100) if each not in used)
                    self._ip(self._router, f"rule add priority {free} {rule}", family=family)
                    self._rules[rule] = free

    def unblock(self, address: str) -> None:
        """Lift every ``block`` that names the address."""
        with self._lock:
            for family in FAMILIES:
                twin = in_family(address, family)
                lifted = [rule for rule in self._rules if twin in (rule.source, rule.destination)]
                commands = [f"rule del priority {self._rules.pop(rule)}" for rule in lifted]
                if commands:
                    self._ip(self._router, *commands, family=family)

    def blocked(self, source: str | None, destination: str | None) -> bool:
        """Tell whether exactly this ``block`` holds."""
        with self._lock:
            return _Rule.between(source, destination, self.families[0]) in self._rules

    def route(self, routes: netfilter.Routes) -> None:
        """Lead new connections to the addresses of Services where these routes say.

        Raises:
            NetworkError: the kernel has no packet filter for it.
        """
        try:
            self._filter.change(routes)
        except netfilter.FilterError as e:
            raise NetworkError(str(e)) from e

    def answer_at(self, address: str) -> None:
        """Give the controller one more address, at which pods reach it."""
        family = family_of(address)
        self._ip(self._router, *_reach(address, "clients", _POD_MAC), family=family)
        # Deprecated, so that the clients' own connections do not come from it.
        self._ip(self._here, f"{_own(address, 'eth0')} preferred_lft 0", family=family)

    def _in_router(self, work: Callable[[], None]) -> None:
        _within(self._router, work)

    def _connect(self, namespace: int, link: str, *addresses: str) -> None:
        """Lay a link from the router to ``eth0`` of the namespace and give that the addresses."""
        peer = f"name eth0 address {_POD_MAC} netns /proc/self/fd/{namespace}"
        self._ip(
            self._router,
            f"link add {link} address {_ROUTER_MAC} type veth peer {peer}",
            f"link set {link} up",
            keep=(namespace,),
        )
        self._ip(namespace, "link set lo up", "link set eth0 up")
        for address in addresses:
            self._give_address(namespace, link, address)

    def _give_address(self, namespace: int, link: str, address: str) -> None:
        family = family_of(address)
        gateway = in_family(_GATEWAY, family)
        self._ip(
            self._router, _own(gateway, link), *_reach(address, link, _POD_MAC), family=family
        )
        self._ip(
            namespace,
            _own(address, "eth0"),
            *_reach(gateway, "eth0", _ROUTER_MAC),
            f"route add default via {gateway}",
            family=family,
        )

    def _ip(
        self, namespace: int, *commands: str, keep: Iterable[int] = (), family: Family = "ipv4"
    ) -> None:
        """Run commands of ip(8) inside a network namespace, all in one process."""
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

    # Names.

    @property
    def search(self) -> tuple[str, ...]:
        """The cluster's domains below which a name is looked for, as the kubelet lists them."""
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
        """The machine's nsswitch.conf with names from /etc/hosts and DNS only, as in an image."""
        try:
            text = Path("/etc/nsswitch.conf").read_text()
        except FileNotFoundError:
            text = "hosts:\n"
        return re.sub(r"(?m)^hosts:.*$", "hosts: files dns", text)

    def set_name(self, host: str, *addresses: str) -> None:
        """Let ``host`` resolve to these addresses after ``dns_appear_s`` seconds."""
        self._change_name(host, self.dns_appear_s, addresses)

    def drop_name(self, host: str) -> None:
        """Let ``host`` no longer resolve after ``dns_vanish_s`` seconds."""
        self._change_name(host, self.dns_vanish_s, ())

    def resolve(self, host: str) -> tuple[str, ...] | None:
        """Return the addresses of ``host``, cached or not; None if there is no such name."""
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
            # A change that is due later than this one has been overtaken by it.
            kept = [change for change in changes if change[0] <= now + delay_s]
            past = [change for change in kept if change[0] <= now][-1:]
            future = [change for change in kept if change[0] > now]
            self._names[host.lower()] = [*past, *future, (now + delay_s, addresses)]

    def use_names(self) -> None:
        """Let the controller and the clients it starts use the model's names.

        They do not look below the node's domain: what that costs a client is not the charm's.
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
                # Where the machine keeps it in /run, the model has an empty one there.
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_text(text)
            elif target.exists() and not target.samefile(mine):
                sandbox.bind(mine, target)

    def _start_name_server(self, address: str) -> None:
        server = socket.socket(socket_family(address), socket.SOCK_DGRAM)
        server.bind((address, 53))
        threading.Thread(target=self._serve_names, args=(server,), name="dns", daemon=True).start()

    def _serve_names(self, server: socket.socket) -> None:
        while True:
            packet, sender = server.recvfrom(4096)
            self.queries += 1
            try:
                answer = self._answer(packet)
            except dnslib.DNSError:
                # Whoever sends what is no question gets no answer.
                continue
            if answer is not None and self.dns_mode != "silent":
                server.sendto(answer, sender)

    def _answer(self, packet: bytes) -> bytes | None:
        """Return what answers a question; None: nothing ever does."""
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
        """Return what was answered to this question lately, else what holds now."""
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
        _set_kernel(settings)
        return os.open("/proc/thread-self/ns/net", os.O_RDONLY)

    return sandbox.in_thread(make)


def _within(namespace: int, work: Callable[[], None]) -> None:
    def enter() -> None:
        sandbox.setns(namespace, sandbox.CLONE_NEWNET)
        work()

    sandbox.in_thread(enter)


def _set_kernel(settings: Mapping[str, str]) -> None:
    """Change settings of the calling thread's network namespace."""
    for name, value in settings.items():
        path = Path("/proc/sys/net", name)
        # A kernel without IPv6 has no such settings.
        if path.exists():
            path.write_text(value)


def _own(address: str, link: str) -> str:
    """Return the command that gives a link an address, which can be used at once."""
    return f"addr add {address} dev {link}" + (" nodad" if family_of(address) == "ipv6" else "")


def _reach(address: str, link: str, mac: str) -> tuple[str, ...]:
    """Return the commands by which an address is reached at the other end of a link."""
    route = f"route add {address} dev {link}"
    if family_of(address) == "ipv4":
        return (route,)
    # IPv6 could not ask for the neighbour in the first seconds of a link.
    return route, f"neigh add {address} lladdr {mac} dev {link} nud permanent"


def _is_below(name: str, domain: str) -> bool:
    return f".{name}".endswith(f".{domain}")


def _link(address: str) -> str:
    """Return the name of the router's end of the link to a pod; at most 15 bytes."""
    third, fourth = in_family(address, "ipv4").split(".")[2:]
    return f"pod{third}-{fourth}"
