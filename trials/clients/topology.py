# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Queries all Redis and Sentinel nodes concurrently, and checks the topology they report.

A `Probe` runs the queries in a subprocess on the model's network.
"""

import json
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Protocol, Self

from redis.exceptions import RedisError, ResponseError

from trials.clients import checker, wire

_USABLE = "OK"
# Just after a failover, Sentinel flags nodes as "disconnected". Clients can already use them, but
# the cluster does not count as healthy yet.
_UNHEALTHY_FLAGS = (*wire.DOWN_FLAGS, "disconnected")


class Lab(Protocol):
    """The subset of ``lab.Model`` that a probe uses."""

    @property
    def name(self) -> str: ...

    def status(self) -> dict[str, Any]:
        """Everything that `lab status` shows."""
        ...

    def run(self, unit: str, action: str) -> Any:
        """Run an action; the result has ``status``, ``results`` and ``message``."""
        ...

    def spawn(self, argv: Sequence[str], **kwargs: Any) -> subprocess.Popen:
        """Start a process on the model's network."""
        ...


@dataclass(frozen=True)
class RedisView:
    """The replication state that one Redis reports.

    Attributes:
        role: ``primary`` or ``replica``.
        primary_host: a replica's primary; ``None`` on a primary.
        link_up: whether a replica is connected and in sync; ``None`` on a primary.
    """

    role: str
    primary_host: str | None = None
    link_up: bool | None = None


@dataclass(frozen=True)
class SentinelView:
    """The topology that one Sentinel reports.

    Attributes:
        replicas: the number of known replicas.
        others: the number of other known Sentinels.
        epoch: the configuration epoch.
        flags: the primary's flags.
        down: the replicas and Sentinels flagged as down or disconnected.
        checked: ``OK``, or the error from ``SENTINEL CKQUORUM``.
    """

    primary_host: str
    quorum: int
    replicas: int
    others: int
    epoch: int
    flags: str
    down: tuple[str, ...] = ()
    checked: str = _USABLE

    @property
    def failing_over(self) -> bool:
        return "failover_in_progress" in self.flags


@dataclass(frozen=True)
class NodeView:
    """A unit's Redis and Sentinel state; a view is ``None`` if its query failed."""

    host: str
    redis: RedisView | None = None
    sentinel: SentinelView | None = None
    redis_error: str = ""
    sentinel_error: str = ""


def problems(views: Mapping[str, NodeView], planned: int) -> list[str]:
    """Return the problems of a topology; an empty list if it is healthy.

    Healthy means that every unit replies, there is one primary, and all replicas are in sync.
    Every Sentinel reports that primary, the planned number of peers, the expected quorum, no node
    down and no failover in progress, and passes ``CKQUORUM``.
    """
    found = []
    if len(views) != planned:
        found.append(f"{len(views)} of {planned} units exist")
    primaries = [unit for unit, v in views.items() if v.redis and v.redis.role == "primary"]
    if not primaries:
        found.append("no Redis is the primary")
    elif len(primaries) > 1:
        found.append(f"{len(primaries)} nodes claim to be primary" + _names(primaries))
    primary_host = views[primaries[0]].host if len(primaries) == 1 else None
    for unit, view in sorted(views.items()):
        found += [f"{unit}: {text}" for text in _redis_problems(view, primary_host)]
        found += [f"{unit}: {text}" for text in _sentinel_problems(view, primary_host, planned)]
    return found


def _names(units: Sequence[str]) -> str:
    return ": " + ", ".join(sorted(units)) if units else ""


def _redis_problems(view: NodeView, primary_host: str | None) -> list[str]:
    if view.redis is None:
        return [f"Redis is unreachable: {view.redis_error}"]
    if view.redis.role == "primary":
        return []
    found = []
    if primary_host and view.redis.primary_host != primary_host:
        found.append(f"Redis replicates from {view.redis.primary_host}")
    if not view.redis.link_up:
        found.append("Redis is not in sync")
    return found


def _sentinel_problems(view: NodeView, primary_host: str | None, planned: int) -> list[str]:
    sentinel = view.sentinel
    if sentinel is None:
        return [f"Sentinel is unreachable: {view.sentinel_error}"]
    found = []
    if primary_host and sentinel.primary_host != primary_host:
        found.append(f"its Sentinel names {sentinel.primary_host} as the primary")
    if sentinel.others != planned - 1:
        found.append(f"its Sentinel knows {sentinel.others} of {planned - 1} other Sentinels")
    if sentinel.replicas != planned - 1:
        found.append(f"its Sentinel knows {sentinel.replicas} of {planned - 1} replicas")
    if sentinel.quorum != planned // 2 + 1:
        found.append(f"its Sentinel has quorum {sentinel.quorum}, not {planned // 2 + 1}")
    if sentinel.failing_over:
        found.append("its Sentinel is failing over")
    if any(flag in sentinel.flags for flag in _UNHEALTHY_FLAGS):
        found.append(f"its Sentinel reports the primary as down ({sentinel.flags})")
    if sentinel.down:
        found.append("its Sentinel reports as down" + _names(sentinel.down))
    if sentinel.checked != _USABLE:
        found.append(f"its Sentinel replies {sentinel.checked}")
    return found


class Probe:
    """Queries all units of an application from a subprocess, which starts on first use.

    Args:
        access: the credentials; by default they are fetched with the charm's actions.
    """

    def __init__(self, model: Lab, app: str, access: wire.Access | None = None):
        self._model = model
        self._app = app
        self._access = access or fetch_access(model, app)
        self._process: subprocess.Popen | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Stop the subprocess, if any."""
        process, self._process = self._process, None
        if process is None:
            return
        process.kill()
        process.wait()
        for pipe in (process.stdin, process.stdout):
            if pipe is not None:
                with suppress(BrokenPipeError):
                    pipe.close()

    def query(self) -> tuple[dict[str, NodeView], int, list[str]]:
        """Return each unit's node state, the planned unit count and a message per leaving unit.

        Raises:
            RuntimeError: the subprocess exited, or the application does not exist.
        """
        application = self._model.status()["applications"].get(self._app)
        if application is None:
            raise RuntimeError(f"There is no application {self._app}")
        units = application["units"]
        leaving = sorted(name for name, unit in units.items() if unit["life"] != "alive")
        hosts = {name: unit["host"] for name, unit in units.items() if unit["life"] == "alive"}
        views = {unit: _from_json(view) for unit, view in self._request(hosts=hosts).items()}
        return views, application["scale"], [f"{name} is still leaving" for name in leaving]

    def problems(self) -> list[str]:
        """Return the current topology problems, including departing units."""
        views, planned, found = self.query()
        return found + problems(views, planned)

    def stored(self, keys: Sequence[str]) -> dict[str, list[int]]:
        """Read the writers' lists from the primary, by key.

        Raises:
            RuntimeError: the primary is unknown or unreachable.
        """
        reply = self._request(keys=keys)
        if "error" in reply:
            raise RuntimeError(f"Reading back failed: {reply['error']}")
        return reply["lists"]

    def _request(self, **request: Any) -> dict[str, Any]:
        if self._process is None or self._process.poll() is not None:
            self._process = self._model.spawn(
                [sys.executable, "-m", "trials.clients.topology"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
                cwd=Path(__file__).parents[2],
            )
            self._send(self._access.to_json())
        self._send(json.dumps(request))
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"The probe of {self._app} exited unexpectedly")
        return json.loads(line)

    def _send(self, line: str) -> None:
        assert self._process is not None and self._process.stdin is not None
        try:
            self._process.stdin.write(line + "\n")
            self._process.stdin.flush()
        except BrokenPipeError as e:
            raise RuntimeError(f"The probe of {self._app} exited unexpectedly") from e


def _from_json(view: dict[str, Any]) -> NodeView:
    redis_view, sentinel_view = view["redis"], view["sentinel"]
    if sentinel_view:
        sentinel_view["down"] = tuple(sentinel_view["down"])
    return NodeView(
        host=view["host"],
        redis=RedisView(**redis_view) if redis_view else None,
        sentinel=SentinelView(**sentinel_view) if sentinel_view else None,
        redis_error=view["redis_error"],
        sentinel_error=view["sentinel_error"],
    )


def fetch_access(model: Lab, app: str) -> wire.Access:
    """Return an application's hosts, and its credentials from the charm's actions.

    Raises:
        RuntimeError: the application has no unit, or an action failed.
    """
    application = model.status()["applications"].get(app)
    units = {} if application is None else application["units"]
    alive = {name: unit for name, unit in units.items() if unit["life"] == "alive"}
    if not alive:
        raise RuntimeError(f"There is no unit of {app}")
    unit = min(alive, key=unit_number)
    redis = _results(model, unit, "get-initial-admin-password", "redis-password")
    sentinel = _results(model, unit, "get-sentinel-password", "sentinel-password")
    return wire.Access(
        name=app,
        hosts=tuple(alive[name]["host"] for name in sorted(alive, key=unit_number)),
        redis_password=redis["redis-password"],
        sentinel_password=sentinel["sentinel-password"],
        # The previous charm has a single admin user and returns no username.
        redis_user=redis.get("username", "default"),
    )


def unit_number(unit: str) -> int:
    return int(unit.rpartition("/")[2])


def _results(model: Lab, unit: str, action: str, key: str) -> dict[str, str]:
    result = model.run(unit, action)
    if result.status != "completed" or key not in result.results:
        raise RuntimeError(f"{action} on {unit} failed: {result.message or 'no password in it'}")
    return {name: str(text) for name, text in result.results.items()}


def columns(model: Lab, app: str) -> dict[str, dict[str, str]]:
    """Query an application once, and return its status columns by unit."""
    with Probe(model, app) as probe:
        views, _, _ = probe.query()
    return as_columns(views)


def as_columns(views: Mapping[str, NodeView]) -> dict[str, dict[str, str]]:
    """Format each unit's Redis and Sentinel state as status columns; ``-`` if unreachable."""
    units = {view.host: unit for unit, view in views.items()}
    table = {}
    for unit, view in views.items():
        redis_view, sentinel = view.redis, view.sentinel
        link = "-"
        if redis_view and redis_view.link_up is not None:
            link = "up" if redis_view.link_up else "down"
        table[unit] = {
            "role": redis_view.role if redis_view else "-",
            "link": link,
            "primary": units.get(sentinel.primary_host, sentinel.primary_host)
            if sentinel
            else "-",
            "quorum": str(sentinel.quorum) if sentinel else "-",
            "replicas": str(sentinel.replicas) if sentinel else "-",
            "sentinels": str(sentinel.others) if sentinel else "-",
        }
    return table


def find_problems(model: Lab, app: str) -> list[str]:
    """Query an application once, and return its topology problems."""
    with Probe(model, app) as probe:
        return probe.problems()


class Reader:
    """Queries an application's nodes directly, from a process that can reach them."""

    def __init__(self, access: wire.Access):
        self._access = access
        self._pool = ThreadPoolExecutor(32)

    def query(
        self, hosts: Mapping[str, str], addresses: Mapping[str, str] | None = None
    ) -> dict[str, NodeView]:
        """Return the Redis and Sentinel state of every unit.

        Args:
            hosts: each unit's host name as known to Sentinel.
            addresses: each unit's address, to connect to instead of its host name.
        """
        at = addresses or hosts
        futures = {
            unit: (
                self._pool.submit(_try_query, self._redis, at[unit]),
                self._pool.submit(_try_query, self._sentinel, at[unit]),
            )
            for unit in hosts
        }
        seen = {}
        for unit, (redis_answer, sentinel_answer) in futures.items():
            redis_view, redis_error = redis_answer.result()
            sentinel_view, sentinel_error = sentinel_answer.result()
            seen[unit] = NodeView(
                hosts[unit], redis_view, sentinel_view, redis_error, sentinel_error
            )
        return seen

    def _redis(self, host: str) -> RedisView:
        with wire.connect(
            host, wire.REDIS_PORT, self._access.redis_password, self._access
        ) as client:
            info: Any = client.info("replication")
        if info["role"] == "master":
            return RedisView("primary")
        in_sync = info["master_link_status"] == "up" and not info["master_sync_in_progress"]
        return RedisView("replica", str(info["master_host"]), in_sync)

    def _sentinel(self, host: str) -> SentinelView:
        name = self._access.name
        with wire.connect(
            host, wire.SENTINEL_PORT, self._access.sentinel_password, self._access
        ) as client:
            sentinel: Any = client
            primary = wire.pairs(sentinel.execute_command("SENTINEL", "MASTER", name))
            down = [
                peer["name"]
                for command in ("REPLICAS", "SENTINELS")
                for peer in map(wire.pairs, sentinel.execute_command("SENTINEL", command, name))
                if any(flag in peer["flags"] for flag in _UNHEALTHY_FLAGS)
            ]
            try:
                sentinel.execute_command("SENTINEL", "CKQUORUM", name)
                checked = _USABLE
            except ResponseError as e:
                checked = str(e)
        return SentinelView(
            primary_host=primary["ip"],
            quorum=int(primary["quorum"]),
            replicas=int(primary["num-slaves"]),
            others=int(primary["num-other-sentinels"]),
            epoch=int(primary["config-epoch"]),
            flags=primary["flags"],
            down=tuple(down),
            checked=checked,
        )


def _try_query(query: Callable[[str], Any], host: str) -> tuple[Any, str]:
    # Parsing errors such as IndexError indicate a bug, so they propagate.
    try:
        return query(host), ""
    except (RedisError, OSError) as e:
        return None, str(e) or type(e).__name__


def main() -> None:
    """Answer each JSON request on stdin: the state of ``hosts``, or the lists at ``keys``."""
    access = wire.Access.from_mapping(wire.read_settings())
    reader = Reader(access)
    for request in map(json.loads, sys.stdin):
        if "hosts" in request:
            reply = {unit: asdict(view) for unit, view in reader.query(request["hosts"]).items()}
        else:
            try:
                reply = {"lists": checker.read_numbers(access, request["keys"])}
            except (wire.NoPrimaryError, RedisError, OSError) as e:
                reply = {"error": f"{type(e).__name__}: {e}"}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
