# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Queries many nodes at once, within a time limit."""

import functools
import threading
from collections.abc import Callable, Iterable
from concurrent import futures

import constants as c
from errors import RedisClientError, UnreachableError


def in_background[T](call: Callable[[], T]) -> futures.Future[T]:
    """Run a call in a daemon thread, which can be abandoned. DNS lookups have no timeout."""
    answer: futures.Future[T] = futures.Future()

    def run() -> None:
        try:
            answer.set_result(call())
        except BaseException as e:
            answer.set_exception(e)

    threading.Thread(target=run, daemon=True).start()
    return answer


def query_all[K, T](nodes: Iterable[K], ask: Callable[[K], T]) -> dict[K, T | RedisClientError]:
    """Query all nodes in parallel, and return each one's result or error."""
    answers = {node: in_background(functools.partial(ask, node)) for node in dict.fromkeys(nodes)}
    futures.wait(answers.values(), c.ANSWER_BUDGET_S)
    return {node: _outcome(node, answer) for node, answer in answers.items()}


def _outcome[T](node: object, answer: futures.Future[T]) -> T | RedisClientError:
    if not answer.done():
        return UnreachableError(f"{node} did not answer within {c.ANSWER_BUDGET_S} s")
    error = answer.exception()
    return error if isinstance(error, RedisClientError) else answer.result()
