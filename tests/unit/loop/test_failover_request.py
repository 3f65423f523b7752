# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which replies to the charm's SENTINEL FAILOVER fail its step."""

import contextlib
from unittest.mock import Mock

import pytest
import redis

from core.steps import SentinelFailover
from errors import RedisClientError
from loop import executor
from loop.reconciler import execute
from redis_client import failure


def connection_error(cause: OSError) -> redis.ConnectionError:
    error = redis.ConnectionError(str(cause))
    error.__context__ = cause
    return error


@pytest.mark.parametrize(
    ("reply", "is_refusal"),
    [
        (connection_error(TimeoutError()), False),
        (connection_error(ConnectionResetError()), False),
        (redis.ResponseError("INPROG Failover already in progress"), False),
        (connection_error(ConnectionRefusedError()), True),
        (redis.ResponseError("NOGOODSLAVE No suitable replica to promote"), True),
    ],
)
def test_failover_step_fails_only_if_sentinel_refuses(
    monkeypatch: pytest.MonkeyPatch, reply: Exception, is_refusal: bool
):
    error = failure("b", 26379, reply)
    error.__cause__ = reply
    failover = Mock(side_effect=error)
    monkeypatch.setattr(executor, "Sentinel", lambda *_: Mock(failover=failover))
    monkeypatch.setattr(executor, "promotion_request", Mock())
    with pytest.raises(RedisClientError) if is_refusal else contextlib.nullcontext():
        execute(Mock(), SentinelFailover(("b",)), Mock())
    failover.assert_called_once()
