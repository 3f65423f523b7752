# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The status of a unit whose Redis hangs."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState
from decisions import health
from tests.unit.support.states import H0, H1, at_rest


def silent(host: str, has_timed_out: bool = True, is_flagged: bool = True) -> ClusterState:
    state = at_rest(host=host)
    view = state.sentinels[host]
    if is_flagged:
        replicas = tuple(replace(each, down=each.host == host) for each in view.replicas)
        view = replace(view, replicas=replicas, primary_down_ms=3000 * (view.primary_host == host))
    timeouts = frozenset({host} if has_timed_out else ())
    return replace(state, redis={}, sentinels={host: view}, redis_timeouts=timeouts)


@pytest.mark.parametrize("host", [H0, H1], ids=["primary", "replica"])
def test_status_gives_the_remedy_only_if_redis_times_out_and_sentinel_agrees(host: str):
    text = health.hang_status(silent(host))
    assert text and text.startswith("Waiting for Redis...")
    assert text.endswith(f"delete the pod {host.split('.')[0]}")
    assert health.hang_status(silent(host, has_timed_out=False)) is None
    assert health.hang_status(silent(host, is_flagged=False)) is None


def test_status_fits_with_a_long_application_name():
    assert len(messages.REDIS_HANGS.format(pod="a" * 20 + "-10")) <= c.STATUS_WIDTH
