# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Statuses for ``memory``, ``cpu`` and ``volume-size``."""

from collections.abc import Mapping

import messages
from core.state import ClusterState
from core.values.base import replace
from core.values.maintenance import Resize

_POD_DOWN = {"unschedulable": messages.SIZE_UNSCHEDULABLE, "rejected": messages.SIZE_REJECTED}
_BLOCKED = {
    **_POD_DOWN,
    "only-copy": messages.RESTART_ALONE,
    "forbidden": messages.SIZE_NEEDS_TRUST.replace("{option}", "volume-size"),
    "refused": messages.SIZE_REFUSED,
    "constraint": messages.SIZE_HAS_CONSTRAINT,
    "below-maxmemory": messages.MEMORY_BELOW_MAXMEMORY,
    "below-data": messages.MEMORY_BELOW_DATA,
    "no-rewrite": messages.MEMORY_NEEDS_REWRITE,
    "no-room": messages.SIZE_LACKS_ROOM,
    "ignored": messages.VOLUME_IGNORED,
    "not-expandable": messages.VOLUME_NOT_EXPANDABLE,
}
_IN_PROGRESS = {
    "waiting": messages.SIZE_WAITS,
    "evicting": messages.MEMORY_EVICTS,
    "growing": messages.VOLUME_GROWS,
    "awaits-restart": messages.VOLUME_AWAITS_RESTART,
}
_SHRINKING = ("evicting", "accepted")
USABLE_SHARE = 0.85
"""The least share of a volume that its file system reports. The rest holds its own structures."""


def size_text(size_bytes: int) -> str:
    """Return a size as the options take it, rounded up to MiB."""
    mib = -(-size_bytes // 2**20)
    return f"{mib}M" if mib % 1024 else f"{mib // 1024}G"


def blocked_status(state: ClusterState) -> str | None:
    option = next((name for name, wanted, _ in _options(state) if wanted), None)
    if state.maintenance.is_forbidden and option:
        return messages.SIZE_NEEDS_TRUST.format(option=option, app=state.app)
    return _status(state, _BLOCKED)


def pod_down_status(state: ClusterState) -> str | None:
    """Return an obstacle that keeps a pod down, and so explains other faults."""
    return _status(state, _POD_DOWN)


def progress_status(state: ClusterState) -> str | None:
    return _status(state, _IN_PROGRESS)


def is_awaited(state: ClusterState) -> bool:
    """Whether this pod lacks ``memory`` or ``cpu``, and the pod agent is going to replace it."""
    config = state.config
    lacks_memory = config.memory_bytes not in (0, state.pod.redis.memory_bytes)
    lacks_cpu = config.millicores > 0 and state.maintenance.lacks_cpu
    return (lacks_memory or lacks_cpu) and not blocked_status(state)


def volume_progress(state: ClusterState) -> str | None:
    """Return the progress of ``volume-size``, which replaces the advice to raise it."""
    return _status(state, _IN_PROGRESS) if _volume(state) else None


def _volume(state: ClusterState) -> Resize | None:
    found, obstacle = state.objects.volume, state.maintenance.volume
    return replace(obstacle, wanted=found.wanted) if found and obstacle else found


def _options(state: ClusterState) -> list[tuple[str, int, Resize | None]]:
    config, view = state.config, state.maintenance
    return [
        ("memory", config.memory_bytes, view.memory),
        ("cpu", config.millicores, view.cpu),
        ("volume-size", config.volume_bytes, _volume(state)),
    ]


def _cpu_text(millicores: int) -> str:
    return f"{millicores}m" if millicores % 1000 else str(millicores // 1000)


def _status(state: ClusterState, texts: Mapping[str, str]) -> str | None:
    for option, wanted, report in reversed(_options(state)):
        # Just after a change of the option, the report is still about its previous value.
        if report and report.wanted == wanted and report.cause in texts:
            text = _cpu_text if option == "cpu" else size_text
            size = text(report.amount)
            return texts[report.cause].format(
                options=f"{option}={text(wanted)}" if wanted else option,
                unit=state.unit(report.pod) if report.pod else "",
                app=state.app,
                size=size,
                constraint=f"cpu-power={report.amount}" if option == "cpu" else f"mem={size}",
                reason=report.detail,
            )
    return None


def is_cache_shrinking(state: ClusterState) -> bool:
    """Whether a cache takes the percentage of a lower ``memory`` early, to fit the new pods."""
    config, report = state.config, state.maintenance.memory
    if not report or report.wanted != config.memory_bytes:
        return False
    is_due = report.cause in _SHRINKING or (report.cause == "waiting" and report.amount > 0)
    policy = dict(config.settings).get("maxmemory-policy", "noeviction")
    return is_due and bool(config.memory_percent) and policy != "noeviction"


def maxmemory_bytes(state: ClusterState, limit_bytes: int | None) -> int:
    """Return ``maxmemory`` as a size, or 0 to leave it a percentage of the container's limit."""
    config = state.config
    if config.memory_percent and is_cache_shrinking(state):
        lower = min(config.memory_bytes, limit_bytes or config.memory_bytes)
        return lower * config.memory_percent // 100
    return int(dict(config.settings).get("maxmemory", 0))


def unit_note(state: ClusterState) -> str | None:
    """Report a file system that is smaller than ``volume-size``, whatever its claim says."""
    size, wanted = state.volume.size_bytes, state.config.volume_bytes
    if size is None or size >= wanted * USABLE_SHARE:
        return None
    return messages.VOLUME_BELOW_OPTION.format(size=size_text(size), needed=size_text(wanted))
