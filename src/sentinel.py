# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The commands of the peer relation: master check, quorum, failover and reset.

``decisions.cluster.failover`` decides which of them to send.

See docs/contribute/design/failover.md for Sentinel's observed behaviour, and
https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/.
"""

import contextlib
import re
from collections.abc import Mapping
from typing import Any

import redis

import constants as c
from core.values.access import Access
from core.values.nodes import KnownReplica, SentinelView
from errors import RedisClientError, RefusedError, UnreachableError
from redis_client import ask, connect, flat, pipelined

_UNKNOWN = "No such master with that name"
_POLL_S = 0.02


def check_primary(client: redis.Redis, *commands: tuple[Any, ...]) -> tuple[bool, list[Any]]:
    """Ask a Redis whether it is a primary; ``Sentinel.view`` tells which one should be.

    ``commands`` share the round trip. Their replies are returned too, and any error is raised.
    """
    role, *replies = pipelined(client, ("ROLE",), *commands)
    for reply in (role, *replies):
        if isinstance(reply, Exception):
            raise reply
    return role[0] == "master", replies


def may_be_failing_over(error: RedisClientError) -> bool:
    """Whether a failed SENTINEL FAILOVER counts as accepted, as in ``node.RequestFailover``."""
    if isinstance(error, RefusedError):
        return error.reply.startswith("INPROG")
    return isinstance(error, UnreachableError) and not error.is_connection_refused


class Sentinel:
    """Client for one host's Sentinel. Methods raise UnreachableError or RefusedError."""

    def __init__(self, host: str, access: Access):
        self.host = host
        self._name = access.master_name
        self._access = access

    def _connect(self) -> contextlib.AbstractContextManager[redis.Redis]:
        return connect(self.host, c.SENTINEL_PORT, self._access)

    def view(self) -> SentinelView:
        """Query this Sentinel for the primary, the nodes that it knows and its quorum state."""
        with self._connect() as client:
            primary, replicas, others, majority, debug, info = pipelined(
                client,
                ("SENTINEL", "MASTER", self._name),
                ("SENTINEL", "REPLICAS", self._name),
                ("SENTINEL", "SENTINELS", self._name),
                ("SENTINEL", "CKQUORUM", self._name),
                ("SENTINEL", "DEBUG"),
                ("INFO", "sentinel"),
            )
            if isinstance(primary, Exception):
                if _UNKNOWN in str(primary):
                    return SentinelView(primary_host=None)
                raise primary
            for reply in (replicas, others, debug, info):
                if isinstance(reply, Exception):
                    raise reply
        state = flat(primary)
        flags = state["flags"].split(",")
        names = ("down-after-milliseconds", "failover-timeout", "parallel-syncs")
        options = {name: state[name] for name in names}
        debug_values = {name.lower(): value for name, value in flat(debug).items()}
        options |= {name: debug_values[name] for name in c.SENTINEL_PERIODS_MS}
        raised, quorum = divmod(int(state["quorum"]), c.READ_ONLY_QUORUM)
        down_ms = _down_ms(state, is_failover_suspended=bool(raised))
        return SentinelView(
            primary_host=state["ip"],
            config_epoch=int(state["config-epoch"]),
            quorum=quorum,
            is_failover_suspended=bool(raised),
            sees_replica=state["role-reported"] == "slave",
            unusual_flags=frozenset(flags) - ({"master"} if down_ms else {"master", "s_down"}),
            failing_over="failover_in_progress" in flags,
            primary_down_ms=down_ms,
            reaches_primary="disconnected" not in flags
            and int(state["last-ok-ping-reply"]) < c.REACHABLE_MS,
            has_majority=_has_majority(majority, quorum),
            in_tilt=str(info.get("sentinel_tilt", "0")) != "0",
            replicas=tuple(_known_replica(flat(reply)) for reply in replicas),
            others=frozenset(flat(reply)["ip"] for reply in others),
            options=options,
        )

    def set_option(self, name: str, value: str) -> None:
        with self._connect() as client:
            if name in c.SENTINEL_PERIODS_MS:
                ask(client, "SENTINEL", "DEBUG", name, value)
            else:
                ask(client, "SENTINEL", "SET", self._name, name, value)

    def set_quorum(self, quorum: int) -> None:
        self.set_option("quorum", str(quorum))

    def failover(self) -> None:
        """Fail over from a dead primary without a vote. Use ``Handover`` for a live one."""
        with self._connect() as client:
            ask(client, "SENTINEL", "FAILOVER", self._name)

    def reset(self, replicas: int, others: int, budget_s: float) -> None:
        """Reset, then wait until the given numbers of replicas and Sentinels are rediscovered."""
        # Imported lazily: few hooks reset a Sentinel.
        import tenacity

        with self._connect() as client:
            ask(client, "SENTINEL", "RESET", self._name)

            def has_rediscovered() -> bool:
                state = flat(ask(client, "SENTINEL", "MASTER", self._name))
                # External replicas can raise the count above the expected number.
                has_replicas = int(state["num-slaves"]) >= replicas
                return has_replicas and int(state["num-other-sentinels"]) == others

            poll = tenacity.Retrying(
                retry=tenacity.retry_if_not_result(bool),
                wait=tenacity.wait_fixed(_POLL_S),
                stop=tenacity.stop_after_delay(budget_s),
                retry_error_callback=lambda _: False,
            )
            if not poll(has_rediscovered):
                raise UnreachableError(f"{self.host}: not all nodes are known again after a reset")


def _down_ms(primary: Mapping[str, str], is_failover_suspended: bool) -> int:
    """Return how long a Sentinel has reported the primary as down, or 0 if it is up."""
    if "s_down" not in primary["flags"].split(","):
        return 0
    if is_failover_suspended:
        # In a standby application the primary replicates from an external Redis. Sentinel flags a
        # primary with the replica role as down even if it is healthy, so use the time since the
        # last ping reply instead.
        return max(0, int(primary["last-ok-ping-reply"]) - int(primary["down-after-milliseconds"]))
    # s-down-time may be missing or 0. Return at least 1, because 0 would mean "up".
    return max(1, int(primary.get("s-down-time", 1)))


def _has_majority(reply: object, quorum: int) -> bool:
    """Return whether enough Sentinels are usable to reach both a majority and ``quorum``.

    ``reply`` comes from ``SENTINEL CKQUORUM``. The charm sometimes disables failover by setting a
    very high quorum, which makes that command fail. In that case, read the number of usable
    Sentinels from the error message.
    """
    if not isinstance(reply, Exception):
        return True
    usable = re.search(r"(\d+) usable Sentinels", str(reply))
    return usable is not None and int(usable[1]) >= quorum and "majority" not in str(reply)


def _known_replica(state: Mapping[str, str]) -> KnownReplica:
    flags = state["flags"].split(",")
    return KnownReplica(
        host=state["ip"],
        priority=int(state["slave-priority"]),
        link_up=state["master-link-status"] == "ok",
        down="s_down" in flags or "disconnected" in flags,
    )
