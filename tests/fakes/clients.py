# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fakes of the redis-py classes that the adapters use, and a client that writes continuously."""

import itertools
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, Self

import redis

if TYPE_CHECKING:
    from tests.fakes.cluster import Cluster
    from tests.fakes.replies import CommandHandler


class FakeClient:
    """Fake ``redis.Redis``."""

    def __init__(
        self, cluster: CommandHandler, host: str, port: int, username: str, password: str
    ):
        self.host, self.port, self.username, self.password = host, port, username, password
        self.connection_pool = SimpleNamespace()
        """A placeholder on which the charm can set its connection class for TLS."""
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
    """Fake ``redis.client.PubSub`` with at most one subscription."""

    def __init__(self, client: FakeClient):
        self._client = client
        self._subscription: tuple[str, str, float] | None = None

    def subscribe(self, channel: str) -> None:
        self._client.execute_command("SUBSCRIBE", channel)
        self._subscription = self._client.cluster.subscriptions[-1]

    def get_message(self, timeout: float) -> dict[str, Any]:
        assert self._subscription
        return {"type": "subscribe", "channel": self._subscription[1], "data": 1}

    def close(self) -> None:
        if self._subscription:
            self._client.cluster.subscriptions.remove(self._subscription)
            self._subscription = None


class FakePipeline:
    """Fake non-transactional pipeline."""

    def __init__(self, client: FakeClient):
        self._client = client
        self._commands: list[tuple[Any, ...]] = []

    def __enter__(self) -> Self:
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
    """A client that writes numbered keys and records the acknowledged ones."""

    _runs = itertools.count()

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self._target = cluster.primary
        self._prefix = f"w{next(self._runs)}"
        self._number = 0
        self.acknowledged: set[str] = set()
        self.refused: list[str] = []
        """Error replies to rejected writes."""

    def write(self) -> None:
        """Try one write; on an error, look up the primary through Sentinel."""
        self._number += 1
        key = f"{self._prefix}-{self._number}"
        try:
            self._cluster.write(self._target, key)
            self.acknowledged.add(key)
        except redis.ResponseError as e:
            self.refused.append(str(e))
            self._discover_primary()
        except redis.RedisError:
            self._discover_primary()

    def _discover_primary(self) -> None:
        for host, sentinel in self._cluster.sentinels.items():
            if self._cluster.reaches(None, self._cluster.sentinels, host) and sentinel.primary:
                self._target = str(sentinel.advertised)
                return

    def wait_for_writes(self, count: int = 20) -> None:
        """Advance the clock until ``count`` more writes are acknowledged."""
        target = len(self.acknowledged) + count
        self._cluster.eventually(
            lambda: len(self.acknowledged) >= target, "writes are acknowledged"
        )

    def lost(self) -> set[str]:
        """Return the acknowledged writes that the current primary lacks."""
        return self.acknowledged - self._cluster.keys(self._cluster.primary)
