# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""With trust, a drain counts a replaced pod only once it can take over."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest

from lab import LabError
from tests.golden import unpack_previous
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, ROLL_LIMIT_S, ROOT, Cluster
from tests.lab.helpers.releases import wait_for_end_of_refresh
from trials import preload
from trials.cluster import TRIAL_ERRORS

pytestmark = pytest.mark.long

KEYS, VALUE_BYTES = 25_000, 100
"""Many keys keep ``key-load-delay`` short, which also applies to each command of the AOF."""
ALWAYS_READY = {"probe_s": 3600, "pod_start_s": 4, "period_s": LIGHT_PERIOD_S}
"""A pod passes its first probe before its first hook, and gets no other during a test. It starts
as on a real cluster: without that delay it can be ready before an agent has seen the refresh."""
BLOCKED = "would violate the pod's disruption budget"
CLOSED = ("Connection reset by peer", "Server closed the connection")
"""The errors of redis-cli for a connection closed in ``AUTH``. Later, the reply is empty."""
UNITS = [f"{APP}/{number}" for number in range(3)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units whose full sync takes 25 s, which is longer than a stopping pod waits."""
    slow = f"key-load-delay {25_000_000 // KEYS}\nloading-process-events-interval-bytes 1024"
    folder = tmp_path_factory.mktemp("drains")
    with Cluster("slow-sync", folder, {"redis-conf": slow}, nodes=8, **ALWAYS_READY) as cluster:
        cluster.form(3)
        cluster.model.trust(APP)
        preload.fill(cluster, KEYS, VALUE_BYTES)
        yield cluster


def pod(cluster: Cluster, unit: str) -> dict:
    """Return a unit's pod, or an empty one while it is being recreated."""
    missing = {"metadata": {"labels": {}}, "spec": {}, "status": {}}
    return cluster.model.objects("pods").get(unit.replace("/", "-"), missing)


def nodes_of(cluster: Cluster, *units: str) -> list[str]:
    return [pod(cluster, unit)["spec"]["nodeName"] for unit in units]


def wait_for_allowed_evictions(cluster: Cluster, count: int) -> None:
    def problems() -> list[str]:
        found = [each["status"] for each in cluster.model.objects("poddisruptionbudgets").values()]
        return [] if [each["disruptionsAllowed"] for each in found] == [count] else [str(found)]

    cluster.until(problems, ROLL_LIMIT_S)


def reply(cluster: Cluster, unit: str, command: str) -> str:
    try:
        return "".join(cluster.ask(unit, "redis", command))
    except TRIAL_ERRORS as e:
        return f"no reply: {e}"


def wait_until_loading(cluster: Cluster, unit: str) -> None:
    cluster.until(lambda: [] if "LOADING" in reply(cluster, unit, "DBSIZE") else ["not loading"])


def assert_only_one_copy_is_missing_at_a_time(cluster: Cluster, change: Callable[[], object]):
    def probe(unit: str) -> str:
        command = f"EXISTS filler-{VALUE_BYTES}:{KEYS}"
        first = reply(cluster, unit, command)
        # A handover closes the clients' connections to servers that keep their data.
        was_closed = not first or any(text in first for text in CLOSED)
        return reply(cluster, unit, command) if was_closed else first

    samples = []
    with ThreadPoolExecutor() as pool:
        changing = pool.submit(change)
        while wait([changing], timeout=1).not_done:
            samples.append(list(pool.map(probe, UNITS)))
        changing.result()
    assert [each for each in samples if each.count("1") < 2] == []
    assert any(each.count("1") == 2 for each in samples)


def test_simultaneous_drains_wait_for_slow_sync(cluster: Cluster):
    wait_for_allowed_evictions(cluster, 1)
    nodes = nodes_of(cluster, *UNITS[:2])

    def drain() -> None:
        cluster.model.drain(*nodes)
        wait_for_allowed_evictions(cluster, 1)

    assert_only_one_copy_is_missing_at_a_time(cluster, drain)
    cluster.model.uncordon(*nodes)
    cluster.settle()


def test_refresh_waits_for_each_slow_sync(cluster: Cluster):
    wait_for_allowed_evictions(cluster, 1)

    def refresh() -> None:
        cluster.model.refresh(APP, ROOT)
        wait_for_end_of_refresh(cluster)

    assert_only_one_copy_is_missing_at_a_time(cluster, refresh)


def test_ready_pod_without_data_gets_no_reads_and_blocks_only_other_drains(cluster: Cluster):
    wait_for_allowed_evictions(cluster, 1)
    restarted, other = cluster.replicas()
    nodes = nodes_of(cluster, restarted, other)

    cluster.kill_server(restarted, "redis")
    wait_for_allowed_evictions(cluster, 0)
    wait_until_loading(cluster, restarted)
    assert "role" not in pod(cluster, restarted)["metadata"]["labels"]
    assert pod(cluster, restarted)["status"]["conditions"] == [{"type": "Ready", "status": "True"}]
    before = [pod(cluster, unit)["metadata"]["uid"] for unit in (restarted, other)]
    with pytest.raises(LabError, match=BLOCKED):
        cluster.model.drain(*nodes, timeout_s=0)

    evicted, kept = (pod(cluster, unit)["metadata"] for unit in (restarted, other))
    assert "deletionTimestamp" in evicted or evicted.get("uid") != before[0]
    assert "deletionTimestamp" not in kept and kept["uid"] == before[1]
    cluster.model.uncordon(*nodes)
    wait_for_allowed_evictions(cluster, 1)
    assert pod(cluster, restarted)["metadata"]["labels"]["role"] == "replica"
    cluster.settle()


def test_five_units_allow_second_eviction_during_sync_but_no_third(cluster: Cluster):
    cluster.model.scale_application(APP, 5)
    cluster.settle(5)
    wait_for_allowed_evictions(cluster, 2)
    first, second, third, _ = cluster.replicas()
    nodes = nodes_of(cluster, first, second, third)

    cluster.model.drain(nodes[0])
    wait_until_loading(cluster, first)
    wait_for_allowed_evictions(cluster, 1)
    with pytest.raises(LabError, match=BLOCKED):
        cluster.model.drain(*nodes[1:], timeout_s=0)

    pods = cluster.model.objects("pods").values()
    assert sum("deletionTimestamp" in each["metadata"] for each in pods) + 5 - len(pods) == 1
    cluster.model.uncordon(*nodes)
    wait_for_allowed_evictions(cluster, 2)
    cluster.settle(5)


def test_budget_covers_pods_of_previous_release_in_refresh_and_after_rollback(tmp_path: Path):
    old = unpack_previous(tmp_path)
    with Cluster("old-budget", tmp_path, charm=old, nodes=4, period_s=LIGHT_PERIOD_S) as cluster:

        def assert_all_are_covered() -> None:
            wait_for_allowed_evictions(cluster, 1)
            (budget,) = cluster.model.objects("poddisruptionbudgets").values()
            assert budget["spec"]["selector"]["matchExpressions"]
            assert (budget["spec"]["maxUnavailable"], budget["status"]["currentHealthy"]) == (1, 3)

        cluster.form(3)
        cluster.model.trust(APP)
        cluster.model.config(APP, {"pause-after-unit-refresh": "first"})
        cluster.model.wait_idle()
        wait_for_allowed_evictions(cluster, 1)
        cluster.model.refresh(APP, ROOT)
        cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods")
        assert_all_are_covered()

        cluster.model.config(APP, {"pause-after-unit-refresh": "none"})
        wait_for_end_of_refresh(cluster)
        assert_all_are_covered()

        cluster.model.refresh(APP, old)
        wait_for_end_of_refresh(cluster)
        assert_all_are_covered()
