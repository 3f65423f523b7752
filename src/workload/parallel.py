# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Queries many nodes at once, within a time limit."""

import threading
from collections.abc import Callable, Iterable
from concurrent import futures
from typing import TypeVar

import constants as c
from errors import RedisClientError, UnreachableError

K = TypeVar("K")
T = TypeVar("T")


def query_all(
    nodes: Iterable[K], ask: Callable[[K], T], budget_s: float = c.ANSWER_BUDGET_S
) -> dict[K, T | RedisClientError]:
    """Query all nodes in parallel, and return each one's result or error.

    DNS lookups have no timeout, so each query runs in a daemon thread that can be abandoned.
    """
    answers: dict[K, futures.Future[T | RedisClientError]] = {n: futures.Future() for n in nodes}

    def run(node: K) -> None:
        try:
            answers[node].set_result(ask(node))
        except RedisClientError as e:
            answers[node].set_result(e)
        except BaseException as e:
            answers[node].set_exception(e)

    for node in answers:
        threading.Thread(target=run, args=(node,), daemon=True).start()
    futures.wait(answers.values(), budget_s)
    late = {n: UnreachableError(f"{n} did not answer within {budget_s} s") for n in answers}
    return {n: answer.result() if answer.done() else late[n] for n, answer in answers.items()}
