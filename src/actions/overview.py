# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Builds the results of the ``check-service``, ``status`` and ``force-failover`` actions."""

import time
from collections.abc import Iterable, Mapping, Sequence

import constants as c
import messages
from core.state import ClusterState
from core.values.failover_quorum import Candidate
from core.values.nodes import RedisView
from decisions import health
from decisions.health import is_serving, knows_all_units, names_current_primary
from errors import RedisClientError


def service_results(state: ClusterState) -> dict[str, str]:
    """Return the ``check-service`` results for this unit."""
    redis, sentinel = state.own_redis, state.own_sentinel
    results = {"result": "Service is not running", "sentinel": "no answer"}
    for kind in (c.REDIS, c.SENTINEL):
        if reply := health.error_reply(state, kind, state.host):
            results[f"{kind}-error"] = reply
    if redis is not None:
        results["role"] = redis.role
        if is_serving(redis):
            results["result"] = "Service is running"
        if not redis.is_primary:
            results["primary"] = str(redis.primary_host)
            results["primary-unit"] = state.unit(redis.primary_host)
            results["link"] = "up" if redis.link_up else "down"
        else:
            outside = sum(not state.is_unit(host) for host in redis.replicas)
            results["replicas-in-sync"] = str(max(0, redis.connected_replicas - outside))
    if sentinel is not None:
        results["sentinel"] = "running"
        results["sentinel-primary"] = sentinel.primary_host or "none"
        if sentinel.primary_host:
            results["sentinel-primary-unit"] = state.unit(sentinel.primary_host)
        results["sentinel-quorum"] = str(sentinel.quorum)
        results["sentinel-majority"] = "yes" if sentinel.has_majority else "no"
        results["sentinel-replicas"] = str(len(sentinel.replicas))
        results["sentinel-others"] = str(len(sentinel.others))
    return results


COLUMNS = {
    "unit": "unit",
    "role": "role",
    "link": "link",
    "behind": "behind-bytes",
    "offset": "offset-bytes",
    "memory": "memory-bytes",
    "version": "version",
    "up": "up-seconds",
    "sentinel": "sentinel",
    "sentinel-primary": "sentinel-primary",
    "certificate-end": "certificate-end",
}
"""The table heading for each row key."""

type Row = Mapping[str, str | int | None]
"""Values by column; None if unknown."""


def status_rows(state: ClusterState) -> list[Row]:
    """Return one row per unit, with departing units last."""
    primaries = [view for view in state.redis.values() if view.is_primary]
    primary_offset = max((view.offset_bytes for view in primaries), default=None)
    hosts = [*state.planned, *sorted(state.leaving, key=lambda host: (len(host), host))]
    return [_row(state, host, primary_offset) for host in hosts]


def _row(state: ClusterState, host: str, primary_offset: int | None) -> Row:
    redis, sentinel = state.redis.get(host), state.sentinels.get(host)
    row: dict[str, str | int | None] = dict.fromkeys(COLUMNS)
    row["unit"] = state.unit(host)
    if (record := state.tls.records.get(host)) and record.redis_expires:
        row["certificate-end"] = time.strftime("%Y-%m-%d", time.gmtime(record.redis_expires))
    if redis is None:
        row["role"] = "loading" if state.is_loading(host) else _failure_label(state, c.REDIS, host)
    else:
        row["role"] = redis.role
        row["link"] = _link(redis)
        row["offset"], row["memory"] = redis.offset_bytes, redis.memory_bytes
        row["version"], row["up"] = redis.version, redis.uptime_s
        if not redis.is_primary and primary_offset is not None:
            row["behind"] = max(0, primary_offset - redis.offset_bytes)
    if sentinel is None:
        row["sentinel"] = _failure_label(state, c.SENTINEL, host)
    elif not sentinel.has_majority:
        row["sentinel"] = "no majority"
    else:
        is_settled = names_current_primary(state, host) and knows_all_units(state, sentinel, host)
        row["sentinel"] = "ok" if is_settled else "settling"
    row["sentinel-primary"] = state.unit(sentinel.primary_host) if sentinel else None
    return row


def _failure_label(state: ClusterState, kind: str, host: str) -> str:
    return "refuses" if (kind, host) in state.replies else "no answer"


def _link(redis: RedisView) -> str:
    if redis.is_primary and not redis.should_accept_writes:
        return "follows source" if redis.follows_source else "holds writes"
    if redis.is_primary:
        return "refuses writes" if redis.refuses_writes else "-"
    return "up" if redis.link_up else "down"


def sync_results(state: ClusterState) -> dict[str, str]:
    """Return ``sync``, with one line for each unit that is getting its data."""
    found = {state.unit(host): _sync_progress(state, host) for host in state.planned}
    lines = [f"{unit}: {text}" for unit, text in found.items() if text]
    return {"sync": "\n".join(lines)} if lines else {}


def _sync_progress(state: ClusterState, host: str) -> str | None:
    redis, primary = state.redis.get(host), state.redis.get(state.agreed_primary or "")
    if loading := state.loading.get(host):
        if loading.loaded_percent is not None:
            return messages.SYNC_LOADS_FILE.format(percent=loading.loaded_percent)
        total = f" of {primary.progress.keys:,}" if primary else ""
        return messages.SYNC_LOADS_KEYS.format(keys=f"{loading.keys:,}{total}")
    if redis is None or redis.is_primary:
        return None
    if redis.progress.received_bytes:
        return messages.SYNC_RECEIVES.format(size=redis.progress.received_bytes // 2**20)
    if not redis.link_up:
        return messages.SYNC_WAITS.format(unit=state.unit(redis.primary_host))
    if redis.priority == c.NOT_ELIGIBLE and not health.is_persisted(state, redis):
        return messages.SYNC_WRITES_AOF.format(percent=redis.progress.fork_percent)
    return None


def status_table(found: Sequence[Row]) -> str:
    """Format the rows as a text table, with ``-`` for unknown values."""
    return _table(list(COLUMNS.values()), ([row[key] for key in COLUMNS] for row in found))


def _table(headings: Sequence[str], rows: Iterable[Sequence[str | int | None]]) -> str:
    lines = [headings, *(["-" if each is None else str(each) for each in row] for row in rows)]
    widths = [max(len(line[number]) for line in lines) for number in range(len(headings))]
    return "\n".join(
        "  ".join(map(str.ljust, line, widths, strict=True)).rstrip() for line in lines
    )


def comparison_table(state: ClusterState, candidates: Iterable[Candidate]) -> str:
    """Return the facts by which an operator chooses the unit for ``force-failover``."""
    votes = {each.host: each for each in candidates}
    headings = ("unit", "role", "keys", "up-seconds", "generation", "has", "may-lose-writes-of")
    return _table(headings, (_comparison(state, host, votes.get(host)) for host in state.planned))


def _comparison(state: ClusterState, host: str, vote: Candidate | None) -> list[str | int | None]:
    redis = state.redis.get(host)
    row = [state.unit(host), _row(state, host, None)["role"]]
    row += [redis.progress.keys, redis.uptime_s] if redis else [None, None]
    if vote is None:
        return [*row, None, None, None]
    return [*row, vote.generation or None, _extent(vote), state.units(vote.at_risk) or "none"]


def _extent(vote: Candidate) -> str:
    if not vote.generation:
        return "no record"
    return f"offset {vote.offset}" if vote.has == "offset" else vote.has


type FenceReply = tuple[str, ...] | RedisClientError
"""A pod agent's reasons to refuse writes, or the error of the request for them."""


def possible_primaries(state: ClusterState) -> list[str]:
    """Return the hosts to ask why they refuse writes. During a restore, Redis is a replica."""
    return [
        host
        for host in (*state.planned, *sorted(state.leaving))
        if host == state.agreed_primary or (host in state.redis and state.redis[host].is_primary)
    ]


def refusal_results(state: ClusterState, replies: Mapping[str, FenceReply]) -> dict[str, str]:
    """Return ``writes-refused``, with one line for each primary that refuses writes."""
    found = {state.unit(host): _why_refused(state, host, reply) for host, reply in replies.items()}
    lines = [f"{unit}: {text}" for unit, text in found.items() if text]
    return {"writes-refused": "\n".join(lines)} if lines else {}


def _why_refused(state: ClusterState, host: str, reply: FenceReply) -> str | None:
    if isinstance(reply, tuple) and reply:
        return "; ".join(reply)
    redis = state.redis.get(host)
    if redis is None or not redis.is_primary or redis.connected_replicas >= redis.write_guard:
        return None
    if not redis.is_guarded:
        synced, needed = redis.connected_replicas, redis.write_guard
        return messages.REFUSES_FOR_REPLICAS.format(synced=synced, needed=needed)
    return messages.REFUSES_UNEXPLAINED.format(cause=reply or messages.NO_REASON_REPORTED)
