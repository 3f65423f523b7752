"""Settings that emulate different Juju versions and clusters."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Any, Literal

from lab import toolfaults
from lab.families import CHOICES, Family
from lab.model.checks import boolean
from lab.model.errors import ModelError

MAX_NODES = 32
PROXIES = ("kube-proxy", "kube-proxy-1.33", "cilium", "microk8s")
PROFILES: Mapping[str, Mapping[str, Any]] = {
    "none": {},
    "field": {
        "pod_start_s": 4.0,
        "unpacks": True,
        "probe_s": 5.0,
        "storage_mb": 1024,
        "dns_cache_s": 5.0,
        "node_domain": "node.example",
        "reuse_addresses": True,
        "tool_cost_ms": 5.0,
        "service_delay_s": 0.075,
        "service_pause_s": 1.0,
    },
    "busy": {"tool_cost_ms": 300.0},
}
"""Named presets. ``field`` reproduces observations of Juju 4.0 on Kubernetes 1.34. With ``busy``,
a hook takes many seconds, as on an overloaded node."""


@dataclass
class Settings:
    """Model-wide simulation settings. Each is described in lab/README.md, "Settings"."""

    departed: str = "early"
    cleanup_delay_s: float = 0.0
    update_status_s: float = 300.0
    days_ahead: float = 0.0
    lease_s: float = 60.0
    dns_appear_s: float = 0.0
    dns_vanish_s: float = 0.0
    dns_cache_s: float = 0.0
    dns_mode: Literal["ok", "silent"] = "ok"
    namespace: str = ""
    cluster_domain: str = "cluster.local"
    node_domain: str = ""
    upstream: Literal["nxdomain", "silent", "wildcard"] = "nxdomain"
    ip_families: str = "ipv4"
    reuse_addresses: bool = False
    storage_mb: int = 0
    storage_quota_mb: int = 0
    expansion: Literal["online", "restart", "failing", "node-failing", "ignored", "forbidden"] = (
        "online"
    )
    imported_volumes: bool = False
    new_volumes: bool = False
    disks: bool = False
    tool_cost_ms: float = 0.0
    tool_faults: str = ""
    secret_bytes: int = 0
    juju_version: str = "3.6.25"
    pod_start_s: float = 0.0
    unpacks: bool = False
    probe_s: float = 0.0
    memory_mb: int = 0
    kube_api: Literal["ok", "off", "silent", "forbidden", "absent"] = "ok"
    model_operator: Literal["ok", "slow", "gone"] = "ok"
    proxy: str = "kube-proxy"
    service_delay_s: float = 0.0
    service_pause_s: float = 0.0
    nodes: int = 1
    node_memory_mb: int = 65536
    scheduler: Literal["spread", "pack"] = "spread"
    load_balancer: Literal["ok", "pending"] = "ok"
    profile: str = "none"

    @property
    def families(self) -> tuple[Family, ...]:
        """The address families, primary first."""
        return CHOICES[self.ip_families]

    @property
    def is_juju_3(self) -> bool:
        return self.juju_version.startswith("3.")

    @property
    def is_juju_4_1_or_later(self) -> bool:
        return [int(each) for each in re.findall(r"\d+", self.juju_version)] >= [4, 1]

    def update(self, values: Mapping[str, Any]) -> None:
        """Apply new values. Explicit values override those of a profile.

        Selecting a profile resets the settings of all other profiles to their defaults.

        Raises:
            ModelError: a setting is unknown or has an invalid value.
        """
        choices = {
            "departed": ("early", "late", "never"),
            "dns_mode": ("ok", "silent"),
            "upstream": ("nxdomain", "silent", "wildcard"),
            "ip_families": tuple(CHOICES),
            "expansion": ("online", "restart", "failing", "node-failing", "ignored", "forbidden"),
            "kube_api": ("ok", "off", "silent", "forbidden", "absent"),
            "model_operator": ("ok", "slow", "gone"),
            "proxy": PROXIES,
            "scheduler": ("spread", "pack"),
            "load_balancer": ("ok", "pending"),
            "profile": tuple(PROFILES),
        }
        known = {item.name for item in fields(self)}
        group = PROFILES.get(values.get("profile", ""))
        if group is not None:
            grouped = {name for profile in PROFILES.values() for name in profile}
            values = {**{name: getattr(Settings, name) for name in grouped}, **group, **values}
        for name, value in values.items():
            if name not in known:
                raise ModelError(f"unknown setting {name!r}, expected one of {sorted(known)}")
            if name in choices and value not in choices[name]:
                raise ModelError(f"setting {name!r} must be one of {choices[name]}")
            try:
                kind = type(getattr(self, name))
                converted = boolean(value) if kind is bool else kind(value)
            except (TypeError, ValueError) as e:
                raise ModelError(f"setting {name!r} does not take {value!r}") from e
            if name == "nodes" and converted not in range(1, MAX_NODES + 1):
                raise ModelError(f"setting {name!r} must be from 1 to {MAX_NODES}")
            if name == "tool_faults":
                try:
                    toolfaults.parse(str(converted))
                except ValueError as e:
                    raise ModelError(f"setting {name!r}: {e}") from e
            setattr(self, name, converted)
