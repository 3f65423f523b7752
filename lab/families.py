"""IPv4 and IPv6. Whatever has an address of one family has its twin in the other."""

from __future__ import annotations

import ipaddress
import socket
from typing import Literal

Family = Literal["ipv4", "ipv6"]
FAMILIES: tuple[Family, ...] = ("ipv4", "ipv6")
CHOICES: dict[str, tuple[Family, ...]] = {
    "ipv4": ("ipv4",),
    "ipv6": ("ipv6",),
    "ipv4,ipv6": ("ipv4", "ipv6"),
    "ipv6,ipv4": ("ipv6", "ipv4"),
}
"""The families of a cluster, by the value of the setting ``ip_families``."""
_PREFIX = ipaddress.IPv6Address("fd00:10::")
"""An address of IPv6 is this with the 32 bits of its twin at the end."""


def family_of(address: str) -> Family:
    """Return the family that an address is of."""
    return "ipv6" if ":" in address else "ipv4"


def socket_family(address: str) -> socket.AddressFamily:
    """Return the family of a socket at this address."""
    return socket.AF_INET6 if family_of(address) == "ipv6" else socket.AF_INET


def in_family(address: str, family: Family) -> str:
    """Return one of the lab's addresses, or its twin if that is of this family."""
    number = int(ipaddress.ip_address(address)) & 0xFFFFFFFF
    return str(_PREFIX + number if family == "ipv6" else ipaddress.IPv4Address(number))


def subnet_in_family(subnet: ipaddress.IPv4Network, family: Family) -> str:
    """Return one of the lab's subnets, or that of its addresses' twins."""
    length = subnet.prefixlen + (96 if family == "ipv6" else 0)
    return f"{in_family(str(subnet.network_address), family)}/{length}"


def subnet_of(address: str) -> str:
    """Return the subnet that has this address alone, such as ``10.1.0.2/32``."""
    return str(ipaddress.ip_network(address))


def with_port(address: str, port: int) -> str:
    """Return address and port as they stand in a URL."""
    return f"[{address}]:{port}" if family_of(address) == "ipv6" else f"{address}:{port}"
