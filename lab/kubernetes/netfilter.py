"""Programs kube-proxy-style nftables rules directly over netlink.

A new connection to a Service is DNATed to a random endpoint, and conntrack keeps it there even if
the rules change. A Service without endpoints refuses connections. Updates are atomic.

Source: linux/netfilter/nfnetlink.h and nf_tables.h; "Virtual IPs and Service Proxies",
https://kubernetes.io/docs/reference/networking/virtual-ips/
"""

import os
import socket
import struct
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import dataclass

from lab.families import socket_family

type Endpoint = tuple[str, int]
"""An address and a TCP port."""
type Routes = Mapping[Endpoint, Sequence[Endpoint]]
"""Endpoints by Service address and port. An empty list refuses connections."""

_NETLINK_NETFILTER = 12
_SUBSYSTEM = 10 << 8
_BATCH_BEGIN, _BATCH_END = 0x10, 0x11
_NEW_TABLE, _NEW_CHAIN, _NEW_RULE, _DELETE_RULE = 0, 3, 6, 8
_REQUEST, _ACK, _CREATE, _APPEND = 0x1, 0x4, 0x400, 0x800
_NESTED = 0x8000
_ERROR = 2
_REGISTER = 1
_ANSWER_S = 5.0
_TABLE = "services"
_PREROUTING, _POSTROUTING = 0, 4


@dataclass(frozen=True)
class _Chain:
    name: str
    kind: str
    hook: int
    priority: int


# The reject chain runs after DNAT, so it only matches connections that got no endpoint.
_TO_ENDPOINTS = _Chain("endpoints", "nat", _PREROUTING, -100)
_REFUSED = _Chain("refused", "filter", _PREROUTING, -50)
_HAIRPINS = _Chain("hairpins", "nat", _POSTROUTING, 100)
_CHAINS = (_TO_ENDPOINTS, _REFUSED, _HAIRPINS)


class FilterError(Exception):
    """The kernel lacks nf_tables, or rejected a rule."""


class Filter:
    """The nftables rules of one network namespace, initially empty.

    Args:
        within: runs a function inside the namespace.
    """

    def __init__(self, within: Callable[[Callable[[], None]], None]) -> None:
        self._within = within
        # Each address family gets its own table when it is first used.
        self._families = {socket.AF_INET}

    def change(self, routes: Routes, by_source: Mapping[str, Routes]) -> None:
        """Replace all routes. Established connections are unaffected.

        Args:
            by_source: the routes that an address has in place of ``routes``.

        Raises:
            FilterError: the kernel rejected the update.
        """
        tables = [*by_source.items(), ("", routes)]
        self._families |= {socket_family(address) for _, each in tables for address, _ in each}
        batch = _Batch()
        for family in self._families:
            _empty_table(batch, family)
            targets = set()
            for source, table in tables:
                if not source or socket_family(source) == family:
                    own = {at: to for at, to in table.items() if socket_family(at[0]) == family}
                    _add_routes(batch, family, own, source)
                    targets |= {at for endpoints in own.values() for at, _ in endpoints}
            _add_hairpins(batch, family, targets)
        self._within(batch.send)


def _empty_table(batch: _Batch, family: int) -> None:
    batch.add(family, _NEW_TABLE, _text(1, _TABLE), flags=_CREATE)
    for chain in _CHAINS:
        priority = struct.pack(">i", chain.priority)
        hook = _attribute(1, _number(chain.hook)) + _attribute(2, priority)
        batch.add(
            family,
            _NEW_CHAIN,
            _text(1, _TABLE) + _text(3, chain.name) + _nested(4, hook) + _text(7, chain.kind),
            flags=_CREATE,
        )
        # A delete without a rule handle flushes the chain.
        batch.add(family, _DELETE_RULE, _text(1, _TABLE) + _text(2, chain.name))


def _add_routes(batch: _Batch, family: int, routes: Routes, source: str) -> None:
    """Add the routes of one source address, which no later rule overrides, or of all."""
    sender = _match_address(_SOURCE, source) if source else ()
    for service, endpoints in routes.items():
        match = (*sender, *_match_service(service))
        for index, endpoint in enumerate(endpoints):
            chance = _match_random(len(endpoints) - index)
            batch.rule(family, _TO_ENDPOINTS, *match, *chance, *_translate(endpoint))
        if not endpoints:
            batch.rule(family, _REFUSED, *match, _expression("reject", _TCP_RESET))
    if source:
        for chain in (_TO_ENDPOINTS, _REFUSED):
            batch.rule(family, chain, *sender, _ACCEPT)


def _add_hairpins(batch: _Batch, family: int, addresses: Set[str]) -> None:
    # Conntrack stays active only while a rule needs it, so keep one that never matches.
    unspecified = "::" if family == socket.AF_INET6 else "0.0.0.0"
    for address in sorted({unspecified, *addresses}):
        # Masquerade hairpin traffic: a pod drops incoming packets from its own address.
        batch.rule(
            family,
            _HAIRPINS,
            *_match_address(_SOURCE, address),
            *_match_address(_DESTINATION, address),
            _expression("masq", b""),
        )


_SOURCE = {socket.AF_INET: 12, socket.AF_INET6: 8}
_DESTINATION = {socket.AF_INET: 16, socket.AF_INET6: 24}
"""Byte offset of the address in the IP header."""
_DESTINATION_PORT = 2


class _Batch:
    """An atomic batch of netlink messages."""

    def __init__(self) -> None:
        self._messages = bytearray()
        self._count = 0
        self._frame(_BATCH_BEGIN)

    def add(self, family: int, kind: int, attributes: bytes, flags: int = 0) -> None:
        self._count += 1
        body = struct.pack(">BBH", family, 0, 0) + attributes
        self._message(_SUBSYSTEM | kind, flags | _ACK, body)

    def rule(self, family: int, chain: _Chain, *expressions: bytes) -> None:
        listed = b"".join(_nested(1, expression) for expression in expressions)
        attributes = _text(1, _TABLE) + _text(2, chain.name) + _nested(4, listed)
        self.add(family, _NEW_RULE, attributes, _CREATE | _APPEND)

    def send(self) -> None:
        """Commit the batch in this thread's network namespace, or raise ``FilterError``."""
        self._frame(_BATCH_END)
        try:
            with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, _NETLINK_NETFILTER) as link:
                link.settimeout(_ANSWER_S)
                link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
                link.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
                link.bind((0, 0))
                link.send(self._messages)
                self._read_answers(link)
        except OSError as e:
            raise FilterError(f"the kernel's packet filter nf_tables does not answer: {e}") from e

    def _read_answers(self, link: socket.socket) -> None:
        answered = 0
        while answered < self._count:
            answers = link.recv(1 << 16)
            while answers:
                length, kind, _, number, _ = struct.unpack_from("=IHHII", answers)
                code = struct.unpack_from("=i", answers, 16)[0] if kind == _ERROR else 0
                if code:
                    why = os.strerror(-code)
                    raise FilterError(f"the kernel refused rule {number}: {why}")
                answered += kind == _ERROR
                answers = answers[_aligned(length) :]

    def _frame(self, kind: int) -> None:
        self._message(kind, 0, struct.pack(">BBH", 0, 0, _SUBSYSTEM >> 8))

    def _message(self, kind: int, flags: int, body: bytes) -> None:
        header = struct.pack("=IHHII", 16 + len(body), kind, flags | _REQUEST, self._count, 0)
        self._messages += header + body


def _aligned(length: int) -> int:
    return (length + 3) & ~3


def _attribute(kind: int, value: bytes) -> bytes:
    head = struct.pack("=HH", 4 + len(value), kind)
    return head + value + bytes(_aligned(len(value)) - len(value))


def _nested(kind: int, attributes: bytes) -> bytes:
    return _attribute(kind | _NESTED, attributes)


def _number(value: int) -> bytes:
    return struct.pack(">I", value)


def _text(kind: int, value: str) -> bytes:
    return _attribute(kind, value.encode() + b"\0")


def _expression(name: str, attributes: bytes) -> bytes:
    return _text(1, name) + _nested(2, attributes)


def _numbers(*values: int) -> bytes:
    """Encode the values as netlink attributes of type 1, 2, and so on."""
    return b"".join(_attribute(kind, _number(value)) for kind, value in enumerate(values, 1))


def _equals(value: bytes) -> bytes:
    data = _nested(3, _attribute(1, value))
    return _expression("cmp", _numbers(_REGISTER, 0) + data)


def _packed(address: str) -> bytes:
    return socket.inet_pton(socket_family(address), address)


def _match_address(
    offsets: Mapping[socket.AddressFamily, int], address: str
) -> tuple[bytes, bytes]:
    packed = _packed(address)
    offset = offsets[socket_family(address)]
    return _expression("payload", _numbers(_REGISTER, 1, offset, len(packed))), _equals(packed)


def _match_service(service: Endpoint) -> tuple[bytes, ...]:
    address, port = service
    return (
        _expression("meta", _numbers(_REGISTER, 16)),
        _equals(bytes([socket.IPPROTO_TCP])),
        *_match_address(_DESTINATION, address),
        _expression("payload", _numbers(_REGISTER, 2, _DESTINATION_PORT, 2)),
        _equals(struct.pack(">H", port)),
    )


def _match_random(one_in: int) -> tuple[bytes, ...]:
    if one_in == 1:
        return ()
    return _expression("numgen", _numbers(_REGISTER, one_in, 1)), _equals(struct.pack("=I", 0))


def _load(register: int, value: bytes) -> bytes:
    data = _attribute(1, _number(register)) + _nested(2, _attribute(1, value))
    return _expression("immediate", data)


def _translate(endpoint: Endpoint) -> tuple[bytes, ...]:
    address, port = endpoint
    first, second = _REGISTER, _REGISTER + 1
    registers = _attribute(3, _number(first)) + _attribute(5, _number(second))
    return (
        _load(first, _packed(address)),
        _load(second, struct.pack(">H", port)),
        _expression("nat", _numbers(1, socket_family(address)) + registers),
    )


_ACCEPT = _expression("immediate", _numbers(0) + _nested(2, _nested(2, _numbers(1))))
"""Ends a chain: loads the verdict NF_ACCEPT into register 0."""
_TCP_RESET = _attribute(1, _number(1)) + _attribute(2, b"\0")
