# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stall of the primary delays clients that wait for it, and loses none of their writes."""

import contextlib
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import Cluster
from trials.ca import CertificateAuthority
from trials.chaos.freezes import slow_script
from trials.clients import checker, wire

pytestmark = pytest.mark.long

LIMIT_S = 15
MAX_REFUSAL_S = 1.5


def info(cluster: Cluster, unit: str, *names: str) -> list[str]:
    lines = cluster.ask(unit, "redis", "INFO")
    return [line for line in lines if line.partition(":")[0] in names]


@contextlib.contextmanager
def patient_writers(cluster: Cluster, prefix: str) -> Iterator[None]:
    """Check afterwards that nothing is lost. A client that timed out would never see a loss."""
    cluster.learn(timeout_s=60)
    cluster.start_writers(prefix)
    yield
    cluster.settle()


@contextlib.contextmanager
def undisturbed(cluster: Cluster, prefix: str) -> Iterator[str]:
    """Yield the primary, and check that it keeps its role, its process and its links."""
    primary = cluster.primary()
    before = info(cluster, primary, "role", "run_id", "sync_full", "sync_partial_ok")
    with patient_writers(cluster, prefix):
        yield primary
    assert info(cluster, primary, "role", "run_id", "sync_full", "sync_partial_ok") == before


def block(cluster: Cluster, unit: str, seconds: float, key: str = "") -> list[str]:
    """Block Redis as KEYS would: a script answers BUSY after five seconds by default."""
    threshold = "CONFIG SET busy-reply-threshold"
    return cluster.ask(unit, "redis", f"{threshold} 60000", slow_script(seconds, key))[1:]


def assert_brief_refusal(cluster: Cluster) -> None:
    for writes in cluster.writers.written().values():
        refused = [each.end_s for each in writes if "NOREPLICAS" in (each.error or "")]
        assert not refused or refused[-1] - refused[0] <= MAX_REFUSAL_S
        assert checker.moves(writes) == 0


@pytest.mark.parametrize("seconds", [1, 2.5, 3.5, 6, 11, 14])
@pytest.mark.parametrize("key", ["", "written"], ids=["read", "write"])
def test_slow_command_only_delays_clients(trio: Cluster, seconds: float, key: str):
    with undisturbed(trio, f"slow-{key}-{seconds}-") as primary:
        block(trio, primary, seconds, key and f"{key}-{seconds}")
    assert_brief_refusal(trio)
    if key:
        assert trio.ask(trio.replicas()[0], "redis", f"GET {key}-{seconds}") == ["done"]


@pytest.mark.parametrize("seconds", [16, 25])
@pytest.mark.parametrize("key", ["", "written"], ids=["read", "write"])
def test_command_beyond_limit_loses_no_write(trio: Cluster, seconds: float, key: str):
    with patient_writers(trio, f"slow-{key}-{seconds}-"):
        began_s = time.monotonic()
        reply = block(trio, trio.primary(), seconds, key and f"{key}-{seconds}")
        assert LIMIT_S <= time.monotonic() - began_s < 25
    if reply == ["OK"]:
        assert trio.ask(trio.primary(), "redis", f"GET {key}-{seconds}") == ["done"]


@pytest.mark.parametrize("seconds", [3.5, 14])
def test_frozen_pod_keeps_its_role(trio: Cluster, seconds: float):
    with undisturbed(trio, f"frozen-{seconds}-") as primary:
        trio.model.freeze(primary)
        time.sleep(seconds)
        trio.model.thaw(primary)
    assert_brief_refusal(trio)


def test_script_that_answers_busy_is_not_killed(trio: Cluster):
    with undisturbed(trio, "busy-") as primary:
        trio.ask(primary, "redis", "CONFIG SET busy-reply-threshold 1000")
        for _ in range(3):
            assert trio.ask(primary, "redis", slow_script(5, "retried")) == ["OK"]


def test_links_outlast_replicas_that_stall_after_their_primary(trio: Cluster):
    """Replicas receive a slow write when the primary has finished it, and take as long."""
    with undisturbed(trio, "replicas-") as primary:
        replicas = trio.replicas()
        block(trio, primary, 12, "slow")
        trio.until(lambda: [u for u in replicas if trio.ask(u, "redis", "GET slow") != ["done"]])
        for unit in replicas:
            trio.model.freeze(unit, "redis", wire.SERVER)
        time.sleep(12)
        for unit in replicas:
            trio.model.thaw(unit, "redis", wire.SERVER)


@pytest.mark.parametrize(
    ("units", "config", "seconds"), [(2, {}, 22), (3, {"persistence": "none"}, 6)]
)
def test_pair_and_cache_keep_their_busy_primary(
    make_cluster: Callable[..., Cluster], units: int, config: dict[str, str], seconds: float
):
    cluster = make_cluster(units, config=config)
    primary = cluster.primary()
    before = info(cluster, primary, "role", "run_id", "sync_full")
    with patient_writers(cluster, "own-"):
        assert block(cluster, primary, seconds, "written") == ["OK"]
    assert info(cluster, primary, "role", "run_id", "sync_full") == before


def test_busy_primary_keeps_its_role_with_tls(tmp_path: Path):
    """A stalled Redis completes no handshake, although its kernel accepts the connection."""
    ca = CertificateAuthority("unit CA")
    with Cluster("stalls-tls", tmp_path) as cluster:
        cluster.deploy(3, {"enable-tls": True}, ca.issue("redis").write(tmp_path))
        cluster.until_formed(3, lambda: {"ca": ca.pem})
        with undisturbed(cluster, "tls-") as primary:
            assert block(cluster, primary, 6, "written") == ["OK"]
        assert_brief_refusal(cluster)
