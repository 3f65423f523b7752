# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The classes of redis-py that the adapters use, and a client that writes."""

from __future__ import annotations

import itertools
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import redis

if TYPE_CHECKING:
    from tests.fakes.answers import Answers
    from tests.fakes.cluster import Cluster


class FakeClient:
    """Stands in for ``redis.Redis``."""

    def __init__(self, cluster: Answers, host: str, port: int, username: str, password: str):
        self.host, self.port, self.username, self.password = host, port, username, password
        self.connection_pool = SimpleNamespace()
        """The charm gives it a class of connections for TLS."""
        self.cluster = cluster
        cluster.open_clients += 1

    def execute_command(self, *command: Any) -> Any:
        return self.cluster.answer(self, command)

    def close(self) -> None:
        self.cluster.open_clients -= 1

    def function_dump(self) -> bytes:
        return self.execute_command("FUNCTION DUMP")

    def pipeline(self, transaction: bool) -> FakePipeline:
        return FakePipeline(self)

    def pubsub(self) -> FakePubSub:
        return FakePubSub(self)


class FakePubSub:
    """Stands in for redis-py's subscriptions of one connection."""

    def __init__(self, client: FakeClient):
        self._client = client
        self._made: tuple[str, str, float] | None = None

    def subscribe(self, channel: str) -> None:
        self._client.execute_command("SUBSCRIBE", channel)
        self._made = self._client.cluster.subscriptions[-1]

    def get_message(self, timeout: float) -> dict[str, Any]:
        assert self._made
        return {"type": "subscribe", "channel": self._made[1], "data": 1}

    def close(self) -> None:
        if self._made:
            self._client.cluster.subscriptions.remove(self._made)
            self._made = None


class FakePipeline:
    """Stands in for a pipeline without a transaction."""

    def __init__(self, client: FakeClient):
        self._client = client
        self._commands: list[tuple[Any, ...]] = []

    def __enter__(self) -> FakePipeline:
        return self

    def __exit__(self, *_: object) -> None:
        self._commands.clear()

    def execute_command(self, *command: Any) -> None:
        self._commands.append(command)

    def execute(self, raise_on_error: bool) -> list[Any]:
        replies: list[Any] = []
        for command in self._commands:
            try:
                replies.append(self._client.execute_command(*command))
            except redis.AuthenticationError:
                raise
            except (redis.ResponseError, redis.BusyLoadingError) as e:
                replies.append(e)
        return replies


class FakeWriter:
    """Numbers its writes and remembers those that were acknowledged."""

    _runs = itertools.count()

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self._target = cluster.primary
        self._prefix = f"w{next(self._runs)}"
        self._number = 0
        self.acknowledged: set[str] = set()
        self.refused: list[str] = []
        """The answers to writes that were refused."""

    def write(self) -> None:
        """Try one write; a client that is refused asks the Sentinels where to go."""
        self._number += 1
        key = f"{self._prefix}-{self._number}"
        try:
            self._cluster.write(self._target, key)
            self.acknowledged.add(key)
        except redis.ResponseError as e:
            self.refused.append(str(e))
            self._find()
        except redis.RedisError:
            self._find()

    def _find(self) -> None:
        for host, watcher in self._cluster.sentinels.items():
            if self._cluster.reaches(None, self._cluster.sentinels, host) and watcher.primary:
                self._target = str(watcher.advertised)
                return

    def go_on(self, count: int = 20) -> None:
        """Return when so many more writes were acknowledged."""
        aim = len(self.acknowledged) + count
        self._cluster.eventually(lambda: len(self.acknowledged) >= aim, "the writer goes on")

    def lost(self) -> set[str]:
        """Return the acknowledged writes that the present primary does not have."""
        return self.acknowledged - self._cluster.keys(self._cluster.primary)
