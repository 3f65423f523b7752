# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A refresh with old pods in which Juju runs no more hooks."""

import time
from collections.abc import Callable

import pytest

from lab.kubernetes.objects import POD_GRACE_S, partition_of
from lab.waiting import wait_until
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster

pytestmark = pytest.mark.long

TWO_CHECKS_S = 35.0
"""Time in which an agent checks the pods twice."""


def set_partition(cluster: Cluster, value: int) -> None:
    strategy = {"updateStrategy": {"rollingUpdate": {"partition": value}}}
    cluster.model.patch_object("statefulsets", APP, {"spec": strategy})


def wait_for_stopped_uniters(cluster: Cluster, units: int) -> None:
    def stopped() -> set[str]:
        return {line.split()[0] for line in cluster.model.log() if "not match agent's" in line}

    wait_until(lambda: len(stopped()) == units, "the uniters have stopped", LIMIT_S)


@pytest.mark.parametrize(
    ("config", "is_primary_lost", "is_trusted"),
    [
        pytest.param({}, True, False, id="default"),
        pytest.param({}, True, True, id="trusted"),
        pytest.param({"persistence": "none"}, False, False, id="no-persistence"),
    ],
)
def test_refresh_completes_although_most_old_pods_run_no_server(
    make_cluster: Callable[..., Cluster], config: dict, is_primary_lost: bool, is_trusted: bool
):
    cluster = make_cluster(5, config=config)
    if not config:
        quorum.wait_until_in_effect(cluster, 5)
    lost = cluster.alive() if is_primary_lost else cluster.replicas()
    # The partition stands in for pods that are created just before the refresh.
    set_partition(cluster, 5)
    cluster.model.refresh(APP, cluster.charm)
    for unit in lost:
        cluster.model.kill_pod(unit)
    wait_for_stopped_uniters(cluster, len(lost))
    services = cluster.model.exec(lost[0], "redis", ["/charm/bin/pebble", "services"])
    assert "Plan has no services" in services.stdout + services.stderr

    set_partition(cluster, 0)
    if is_trusted:
        cluster.model.trust(APP)
    cluster.settle()


@pytest.mark.parametrize("is_trusted", [False, True])
def test_last_old_pod_is_replaced_while_the_new_pods_wait_for_its_data(
    make_cluster: Callable[..., Cluster], is_trusted: bool
):
    cluster = make_cluster(3)
    model = cluster.model
    quorum.wait_until_in_effect(cluster)
    assert cluster.primary() == f"{APP}/0"
    # The agents must not act until only the primary's pod is left.
    model.settings({"kube_api": "off"})
    for unit in cluster.alive():
        model.kill_pod(unit, hold_s=3600)
    set_partition(cluster, 1)
    model.refresh(APP, cluster.charm)
    model.return_pod(f"{APP}/0")
    wait_for_stopped_uniters(cluster, 1)
    # The old pod starts before the new ones, also by Kubernetes' times in whole seconds.
    time.sleep(1)
    for number in (1, 2):
        model.return_pod(f"{APP}/{number}")
    for number in (1, 2):
        cluster.wait_for_status(f"{APP}/{number}", "waiting", "is down")
    stranded = cluster.pod_ids(0)

    set_partition(cluster, 0)
    model.trust(APP, trusted=is_trusted)
    model.settings({"kube_api": "ok"})
    wait_until(lambda: cluster.pod_ids(0) != stranded, "the pod is replaced", LIMIT_S)
    cluster.settle()


def test_old_pod_without_hooks_is_replaced_only_once_its_redis_is_gone(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    set_partition(cluster, 2)
    cluster.model.refresh(APP, cluster.charm)
    cluster.settle()
    cluster.model.restart_controller()
    wait_for_stopped_uniters(cluster, 2)
    before = cluster.pod_ids(1)

    def is_labelled() -> bool:
        labels = cluster.model.objects("pods")[f"{APP}-1"]["metadata"]["labels"]
        return "redis-k8s/hooks-stopped" in labels

    wait_until(is_labelled, "the agent reports its uniter", LIMIT_S)
    cluster.model.oom(f"{APP}/1", "sentinel")
    cluster.until(lambda: ["replaced"] * (cluster.pod_ids(1) != before), hold_s=TWO_CHECKS_S)
    cluster.model.oom(f"{APP}/1", "redis")
    wait_until(lambda: cluster.pod_ids(1) != before, "the pod is replaced", LIMIT_S)
    set_partition(cluster, 0)
    cluster.settle()


def test_held_pod_that_never_ran_redis_is_replaced_without_grace_period(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    model, held = cluster.model, f"{APP}/1"
    model.trust(APP)
    model.config(APP, {"pause-after-unit-refresh": "first"})
    model.wait_idle()
    wait_until(lambda: partition_of(model.objects("statefulsets")[APP]) == 2, "a pause", LIMIT_S)
    model.refresh(APP, cluster.charm)
    cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods")
    untouched = cluster.pod_ids(0)

    # Without a uniter, Juju's agent ignores SIGTERM. A frozen Pebble stands in for it, and the
    # agents must not delete the pod before that.
    model.settings({"kube_api": "off"})
    model.kill_pod(held, graceful=True)
    wait_for_stopped_uniters(cluster, 1)
    model.freeze(held, "sentinel", "pebble")
    stranded = cluster.pod_ids(1)
    model.settings({"kube_api": "ok"})

    def is_deleted() -> bool:
        metadata = model.objects("pods").get(f"{APP}-1", {}).get("metadata", {})
        return "deletionTimestamp" in metadata or [metadata.get("uid")] != stranded

    wait_until(is_deleted, "the agents delete the pod", LIMIT_S)
    deleted_s = time.monotonic()
    wait_until(lambda: cluster.pod_ids(1) != stranded, "the pod is gone", LIMIT_S)
    took_s = time.monotonic() - deleted_s
    print(f"the pod was gone after {took_s:.1f} s")
    assert took_s < POD_GRACE_S * 2 / 3
    assert cluster.pod_ids(0) == untouched
    model.config(APP, {"pause-after-unit-refresh": "none"})
    cluster.settle()
