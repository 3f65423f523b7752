# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A connection that returns replies as the server sends them, for Redis 6.2 and all later servers.

redis-py's client post-processes many replies, in ways that assume a particular server version.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Self

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from trials.clients import wire

type Word = bytes | str | int | float
type Command = tuple[Word, ...]
type Reply = Any
"""A RESP2 reply: bytes, an integer, ``None``, or a list of replies."""


@dataclass(frozen=True)
class Server:
    """The address of a Redis without TLS, and the password of its user ``default``."""

    host: str
    password: str | None = field(default=None, repr=False)
    port: int = wire.REDIS_PORT

    @classmethod
    def first_of(cls, access: wire.Access, port: int) -> Self:
        return cls(access.hosts[0], access.redis_password, port)

    @property
    def access(self) -> wire.Access:
        return wire.Access("", (self.host,), self.password)


class Connection:
    """Connects on first use and after a failure, and never sends a command twice.

    Its methods raise ``redis.ConnectionError`` or ``redis.TimeoutError`` if there is no reply.
    """

    def __init__(self, server: Server, timeout_s: float = 60.0):
        self._connection = redis.Connection(
            host=server.host,
            port=server.port,
            password=server.password,
            socket_timeout=timeout_s,
            retry=Retry(NoBackoff(), 0),
            driver_info=None,
            protocol=2,
        )

    def close(self) -> None:
        self._connection.disconnect()

    def attempt(self, commands: Sequence[Command]) -> list[Reply]:
        """Send a pipeline and return its replies. An error reply is a ``redis.ResponseError``."""
        replies: list[Reply] = []
        try:
            self._connection.send_packed_command(self._connection.pack_commands(commands))
            for _ in commands:
                try:
                    replies.append(self._connection.read_response())
                except redis.ResponseError as e:
                    replies.append(e)
        except redis.RedisError:
            # Disconnect, or unread replies would be mistaken for those of the next pipeline.
            self.close()
            raise
        return replies

    def pipeline(self, commands: Sequence[Command]) -> list[Reply]:
        """Send a pipeline and return its replies; the first error reply is raised."""
        replies = self.attempt(commands)
        for reply in replies:
            if isinstance(reply, redis.ResponseError):
                raise reply
        return replies

    def call(self, *words: Word) -> Reply:
        """Send one command and return its reply; an error reply is raised."""
        return self.pipeline([words])[0]

    def has(self, command: str, option: str = "") -> bool:
        """Return whether the server supports a command, or an option added after Redis 6.2."""
        if not option:
            return self.call("COMMAND", "INFO", command) != [None]
        (docs,) = self.attempt([("COMMAND", "DOCS", command)])
        return isinstance(docs, list) and repr([b"token", option.encode()])[1:-1] in repr(docs)

    def info(self, section: str) -> dict[str, str]:
        """Return the fields of a section of ``INFO``."""
        lines = (line.partition(":") for line in self.call("INFO", section).decode().splitlines())
        return {name: value for name, colon, value in lines if colon}
