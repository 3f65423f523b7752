# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Data compatibility between Redis and Valkey versions, and its effect on rollbacks."""

import constants as c
import messages
from core.state import ClusterState
from decisions.health import is_primary, primary_of

_READ_BY_BOTH = "{version} or later, and Valkey"
_READ_BY_ONE = "{version} or later; only {name} can read this data"
_READ_BY_UNKNOWN = "{version}; the data format is unknown, since Redis did not answer"
_LAST_HANDOVER = "the handover from {unit}, which is refreshed last; no limit within one version"
_NO_HANDOVER = "the refresh itself, since there is one unit only; no limit within one version"


def reads(own: int, written: int) -> bool:
    """Whether a server with RDB version ``own`` can load RDB version ``written``."""
    # The pod agent applies the same rule before it starts a server.
    is_common = written <= c.COMMON_FORMAT
    is_own = (own >= c.VALKEY_FORMAT) == (written >= c.VALKEY_FORMAT)
    return written <= own and (is_common or is_own)


def server(version: str) -> str:
    """Format ``RedisView.version`` for display, such as ``Redis 7.0.15``."""
    name, _, number = version.rpartition(" ")
    return f"{(name or 'redis').capitalize()} {number}"


def unsupported_data(state: ClusterState) -> str | None:
    """Return a status if this Redis version cannot read the data on disk or from the primary."""
    found = state.volume.unsupported_data
    if found is not None:
        text = messages.OTHER_PRIMARY if found.source else messages.OTHER_VERSION
        return text.format(own=found.own, theirs=found.theirs, unit=state.unit(found.source))
    own = state.own_redis
    if own is None or own.is_primary or own.link_up or own.primary_host not in state.redis:
        return None
    primary = str(own.primary_host)
    if _reads(state, state.host, primary):
        return None
    theirs = server(state.redis[primary].version)
    unit = state.unit(primary)
    return messages.OTHER_PRIMARY.format(own=server(own.version), theirs=theirs, unit=unit)


def _reads(state: ClusterState, host: str, other: str) -> bool:
    """Whether ``host`` can load the data of ``other``. True if a format is unknown."""
    own, written = state.formats.get(host), state.formats.get(other)
    return own is None or written is None or reads(own, written)


def hosts_behind_primary(state: ClusterState) -> list[str]:
    """Return the hosts whose version cannot read the data of the primary."""
    primary = primary_of(state)
    return [host for host in state.planned if primary and not _reads(state, host, primary)]


def rollback_note(state: ClusterState) -> str | None:
    """Return a note on whether a rollback is possible, or None if all formats are compatible."""
    primary = state.agreed_primary
    if primary is None or not is_primary(state, primary):
        return None
    unit, current = state.unit(primary), server(state.redis[primary].version)
    ahead = [h for h in state.planned if not _reads(state, primary, h)]
    if behind := hosts_behind_primary(state):
        old = server(state.redis[behind[0]].version)
        return messages.ROLLBACK_UNSAFE.format(unit=unit, new=current, old=old)
    if ahead:
        new = server(state.redis[ahead[0]].version)
        return messages.ROLLBACK_SAFE.format(unit=unit, new=new, old=current)
    return None


def refresh_check_results(state: ClusterState, written: int | None) -> dict[str, str]:
    """Return the results of ``pre-refresh-check``. ``written`` is the primary's RDB version."""
    primary = str(state.agreed_primary)
    version = server(state.redis[primary].version)
    if written is None:
        readers = _READ_BY_UNKNOWN
    elif written <= c.COMMON_FORMAT:
        readers = _READ_BY_BOTH
    else:
        name = "Valkey" if written >= c.VALKEY_FORMAT else "Redis"
        readers = _READ_BY_ONE.format(version=version, name=name)
    readers = readers.format(version=version)
    last = _LAST_HANDOVER if len(state.planned) > 1 else _NO_HANDOVER
    last = last.format(unit=state.unit(primary))
    return {
        "primary": state.unit(primary),
        "version": version,
        "compatible-with": readers,
        "rollback-possible-until": last,
    }
