# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Advice about ``client-output-buffer-limit`` in ``redis-conf``."""

from msgspec.structs import replace

from core.parsers import redis_conf
from core.values.server_setup import Setting, Setup, SetupView
from decisions.sizes import buffer_limits
from tests.unit.support.states import at_rest

STOCK = "client-output-buffer-limit normal 0 0 0\nclient-output-buffer-limit replica 256mb 64mb 60"


def lines_to_remove(conf: str, memory_bytes: int | None, is_removed: bool = False) -> list[str]:
    lines = redis_conf.request("", conf).lines
    settings = tuple(Setting(name, value, is_removed=is_removed) for name, value in lines)
    state = replace(at_rest(), setup=SetupView(recorded=Setup(settings=settings)))
    state = state.with_pod(redis=replace(state.pod.redis, memory_bytes=memory_bytes))
    return [text.split()[-3] for text in buffer_limits.advice(state)]


def test_advice_names_the_lines_that_replace_a_bound():
    assert lines_to_remove(STOCK, 2**30) == ["normal", "replica"]
    assert lines_to_remove(STOCK, None) == ["replica"]


def test_other_and_removed_lines_get_no_advice():
    assert lines_to_remove("hz 20\nmaxmemory-eviction-tenacity 5", 2**30) == []
    assert lines_to_remove(STOCK, 2**30, is_removed=True) == []
