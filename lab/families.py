"""Address family helpers. Each IPv4 address in the lab maps to one IPv6 address."""

import ipaddress
import socket
from typing import Literal

type Family = Literal["ipv4", "ipv6"]
FAMILIES: tuple[Family, ...] = ("ipv4", "ipv6")
CHOICES: dict[str, tuple[Family, ...]] = {
    "ipv4": ("ipv4",),
    "ipv6": ("ipv6",),
    "ipv4,ipv6": ("ipv4", "ipv6"),
    "ipv6,ipv4": ("ipv6", "ipv4"),
}
"""Address families for each value of the ``ip_families`` setting."""
_PREFIX = ipaddress.IPv6Address("fd00:10::")
"""An IPv6 address is this prefix followed by the 32 bits of the IPv4 address."""


def family_of(address: str) -> Family:
    return "ipv6" if ":" in address else "ipv4"


def socket_family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if family_of(address) == "ipv6" else socket.AF_INET


def in_family(address: str, family: Family) -> str:
    """Convert a lab address to the given family."""
    number = int(ipaddress.ip_address(address)) & 0xFFFFFFFF
    return str(_PREFIX + number if family == "ipv6" else ipaddress.IPv4Address(number))


def subnet_in_family(subnet: ipaddress.IPv4Network, family: Family) -> str:
    """Convert a lab subnet to the given family."""
    length = subnet.prefixlen + (96 if family == "ipv6" else 0)
    return f"{in_family(str(subnet.network_address), family)}/{length}"


def subnet_of(address: str) -> str:
    """Return the single-host CIDR of an address, such as ``10.1.0.2/32``."""
    return str(ipaddress.ip_network(address))


def with_port(address: str, port: int) -> str:
    """Format ``address:port``, with brackets for IPv6."""
    return f"[{address}]:{port}" if family_of(address) == "ipv6" else f"{address}:{port}"
