# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Node drains and paused refreshes, under client writes."""

import json
import re
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from datetime import datetime
from pathlib import Path

import pytest

from lab import images, server_image
from lab.client import cache
from lab.kubernetes.objects import partition_of
from lab.timeouts import scaled
from tests.golden import unpack_previous
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from tests.lab.helpers.releases import wait_for_end_of_refresh
from trials.chaos import rollouts
from trials.cluster import TRIAL_ERRORS

pytestmark = pytest.mark.extended


UNITS = [f"{APP}/{number}" for number in range(3)]
PAUSE = "pause-after-unit-refresh"
BUDGET = f"{APP}-majority"
ROLLBACK_HINT = f"To roll back: juju refresh {APP} --path OLD_FILE"
PAUSED_S = 20.0
"""How long to watch a paused refresh. Without the pause, Kubernetes would stop the next pod within
seconds."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units on three nodes."""
    with Cluster("maintenance", tmp_path_factory.mktemp("maintenance"), nodes=3) as cluster:
        cluster.form(3)
        yield cluster


def budgets(cluster: Cluster) -> dict[str, int]:
    found = cluster.model.objects("poddisruptionbudgets")
    return {name: budget["spec"]["maxUnavailable"] for name, budget in found.items()}


def partition(cluster: Cluster) -> int | None:
    return partition_of(cluster.model.objects("statefulsets")[APP])


def differs(found: object, wanted: object) -> list[str]:
    return [] if found == wanted else [f"{found}, not {wanted}"]


def trust(cluster: Cluster) -> None:
    cluster.model.trust(APP)
    cluster.until(lambda: differs(budgets(cluster), {BUDGET: 1}))


def fewest_sentinels(cluster: Cluster, change: Callable[[], object]) -> int:
    """Return the lowest number of running Sentinels during a change. A slow reply counts."""

    def is_running(unit: str) -> bool:
        try:
            return cluster.ask(unit, "sentinel", "PING") == ["PONG"]
        except TRIAL_ERRORS:
            return False

    fewest = len(UNITS)
    with ThreadPoolExecutor() as pool:
        changing = pool.submit(change)
        while wait([changing], timeout=0.5).not_done:
            fewest = min(fewest, sum(pool.map(is_running, UNITS)))
        changing.result()
    return fewest


def test_draining_two_nodes_evicts_pods_one_by_one(cluster: Cluster):
    assert "nodes" not in cluster.model.run(UNITS[1], "status").results
    trust(cluster)

    assert fewest_sentinels(cluster, lambda: cluster.model.drain("node-0", "node-1")) == 2
    cluster.settle()
    warning = "Most units share one node: run the status action to spread them (node-2)"
    cluster.wait_for_status(APP, "active", warning)
    cluster.model.uncordon("node-0", "node-1")


@pytest.mark.long
def test_application_status_names_unreachable_unit_until_it_returns(cluster: Cluster):
    lost = next(unit for unit in cluster.replicas() if unit != cluster.leader())
    degraded = f"cannot survive another failure: no answer from {lost}"
    # The status must change without update-status, which runs every five minutes.
    limit_s = scaled(120)

    cluster.model.kill_pod(lost, hold_s=3600)
    cluster.wait_for_status(APP, "active", degraded, limit_s)
    cluster.model.return_pod(lost)
    cluster.until(
        lambda: ["still degraded"] * (not cluster.status_mismatch(APP, "active", "Degraded")),
        limit_s,
    )
    cluster.settle()


@pytest.mark.long
def test_broken_revision_stops_after_one_pod_and_can_be_rolled_back(cluster: Cluster):
    trust(cluster)
    fill(cluster, megabytes=500)
    kept = cluster.pod_ids(0, 1)

    with rollouts.broken(ROOT) as broken:
        cluster.model.refresh(APP, broken)
    cluster.wait_for_status(UNITS[2], "blocked", "Redis cannot start, see its log")
    cluster.until(
        lambda: (
            cluster.status_mismatch(UNITS[0], "active", ROLLBACK_HINT)
            + cluster.status_mismatch(UNITS[1], "active", "")
            + cluster.not_served()
        ),
        hold_s=PAUSED_S,
    )
    assert cluster.pod_ids(0, 1) == kept
    stalled = f"Refresh, 1 of 3 pods: Redis or Sentinel has not started on {UNITS[2]}"
    assert stalled in cluster.model.run(UNITS[0], "status").results["unit-status"]
    refused = cluster.model.run(UNITS[1], "resume-refresh")
    assert refused.status == "failed"
    assert "The refresh stays paused" in refused.message

    cluster.model.refresh(APP, ROOT)
    wait_for_end_of_refresh(cluster)
    assert cluster.ask(UNITS[2], "redis", "STRLEN filler:499") == [str(2**20)]
    cluster.ask(cluster.primary(), "redis", *(f"UNLINK filler:{n}" for n in range(500)))
    cluster.until(lambda: differs(partition(cluster), 0))


@pytest.mark.long
def test_broken_image_blocks_application_with_its_cause(cluster: Cluster, tmp_path: Path):
    trust(cluster)
    kept = cluster.pod_ids(0, 1)
    image = tmp_path / "image"
    subprocess.run(["cp", "-a", images.image("redis-7.0", cache()).root, image], check=True)
    (library,) = image.glob("usr/lib/*/liblzf.so.1")
    library.unlink()

    cluster.model.attach_resource(APP, "redis-image", str(image))
    cluster.until(
        lambda: (
            cluster.status_mismatch(UNITS[2], "blocked", "liblzf.so.1")
            + cluster.status_mismatch(APP, "blocked", f"Refresh failed, {UNITS[2]} cannot start")
            + cluster.status_mismatch(
                UNITS[0], "active", f"{ROLLBACK_HINT} --resource redis-image=redis:"
            )
        ),
        hold_s=PAUSED_S,
    )
    assert cluster.pod_ids(0, 1) == kept
    # The way to roll back leaves no room for the cause in `juju status`.
    assert "liblzf.so.1" in cluster.run("status")["app-status"]

    cluster.model.attach_resource(APP, "redis-image", server_image.selected())
    wait_for_end_of_refresh(cluster)


@pytest.mark.long
def test_paused_refresh_resumes_when_pause_option_is_cleared(cluster: Cluster):
    trust(cluster)
    cluster.model.config(APP, {PAUSE: "all"})
    cluster.until(lambda: differs(partition(cluster), 2))
    cluster.model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods")

    cluster.model.config(APP, {PAUSE: "none"})
    wait_for_end_of_refresh(cluster)


def start_paused_refresh(cluster: Cluster) -> None:
    """Start a refresh that pauses after the highest unit; unit 0 is leader and primary."""
    trust(cluster)
    cluster.model.config(APP, {PAUSE: "first"})
    # Until the hooks have run, the partition may be that of an earlier test.
    cluster.model.wait_idle()
    cluster.until(lambda: differs(partition(cluster), 2))
    cluster.model.elect(UNITS[0])
    if cluster.primary() != UNITS[0]:
        cluster.switch_to(UNITS[0])
    cluster.model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods")


def resume(cluster: Cluster) -> None:
    """Run resume-refresh on the unit that the application status names."""
    shown = cluster.model.status()["applications"][APP]["status"]["message"]
    (unit,) = re.findall(r"juju run (\S+) resume-refresh", shown)
    assert cluster.model.run(unit, "resume-refresh").status == "completed"
    wait_for_end_of_refresh(cluster)
    cluster.model.config(APP, {PAUSE: "none"})


@pytest.mark.long
@pytest.mark.parametrize("has_quorum", [False, True], ids=["no-quorum", "quorum"])
def test_old_and_new_agents_fail_over_together_and_roll_back(has_quorum: bool, tmp_path: Path):
    cluster = Cluster("mixed", tmp_path, charm=unpack_previous(tmp_path), nodes=3)

    def wait_until_healthy() -> None:
        cluster.until(lambda: cluster.problems(3) + cluster.not_served(), hold_s=3.0)
        cluster.assert_no_loss_or_error()

    try:
        cluster.form(3)
        quorum.set_enabled(cluster, has_quorum)
        start_paused_refresh(cluster)
        for primary in (UNITS[0], UNITS[2]):  # the old agent, then the new one
            if cluster.primary() != primary:
                cluster.switch_to(primary)
            wait_until_healthy()
            cluster.until(lambda unit=primary: differs(cluster.recorded_primary(), unit))
            cluster.model.elect(UNITS[1])
            cluster.model.freeze(primary, "redis")
            cluster.until(
                lambda unit=primary: ["no failover"] * (cluster.recorded_primary() == unit)
            )
            cluster.until(cluster.not_served)
            cluster.model.thaw(primary, "redis")
            wait_until_healthy()
        cluster.model.config(APP, {PAUSE: "none"})
        wait_for_end_of_refresh(cluster)

        cluster.model.refresh(APP, cluster.charm)
        wait_for_end_of_refresh(cluster)
    finally:
        cluster.destroy()


def test_pebble_outlives_stop_hook_and_sends_no_notice_during_shutdown(cluster: Cluster):
    primary = cluster.primary()
    folder = cluster.model.dir / "logs" / primary.replace("/", "-")
    hooks = len(cluster.model.hooks())
    cluster.model.kill_pod(primary, graceful=True, hold_s=3600)
    cluster.until(lambda: differs(cluster.pod_ids(UNITS.index(primary)), [None]))
    logs = [(folder / f"{name}.log").read_text() for name in ("redis", "sentinel")]
    cluster.model.return_pod(primary)

    assert "stop" in [each.name for each in cluster.model.hooks(hooks) if each.unit == primary]
    for log in logs:
        stopping = log[log.rindex("Stopping all running services") :]
        assert "GET /v1/plan" in stopping and 'Service "helpers" stopped' in stopping
        assert "POST /v1/notices" not in stopping and "POST /v1/services" not in stopping
    cluster.settle()


def test_pod_deleted_during_paused_refresh_returns_on_new_revision(cluster: Cluster):
    start_paused_refresh(cluster)
    held = cluster.pod_ids(1)

    cluster.model.kill_pod(UNITS[0], graceful=True)
    cluster.until(
        lambda: (
            cluster.status_mismatch(APP, "blocked", "paused, 2 of 3 pods")
            + cluster.status_mismatch(APP, "blocked", f"Refreshed out of order: {UNITS[0]}")
            + cluster.status_mismatch(UNITS[1], "active", ROLLBACK_HINT)
            + cluster.not_served()
        )
    )
    assert cluster.pod_ids(1) == held and partition(cluster) == 2
    resume(cluster)


def first_eligible_s(cluster: Cluster, unit: str) -> float:
    """Return the Unix time from which the Redis of a unit's present pod could take over."""
    log = cluster.model.exec(unit, "redis", ["/charm/bin/pebble", "logs", "-n", "all"]).stdout
    first, *_ = re.findall(r"(?m)^(\S+)Z .*in sync, and eligible", log)
    return datetime.fromisoformat(f"{first}+00:00").timestamp()


@pytest.mark.long
def test_drains_during_pause_keep_majority(tmp_path: Path):
    """A recreated pod of the old revision can pass its readiness probe while Redis is down."""
    with Cluster("drains", tmp_path, nodes=4, probe_s=5) as cluster:
        cluster.form(3)
        start_paused_refresh(cluster)

        def drain_in_turn() -> None:
            for number in (0, 1):
                node = cluster.model.objects("pods")[f"{APP}-{number}"]["spec"]["nodeName"]
                cluster.model.drain(node)
                cluster.model.uncordon(node)

        assert fewest_sentinels(cluster, drain_in_turn) == 2
        wait_for_end_of_refresh(cluster)
        stop = next(h for h in cluster.model.hooks() if (h.unit, h.name) == (UNITS[1], "stop"))
        assert first_eligible_s(cluster, UNITS[0]) < stop.started
        cluster.until(lambda: differs(budgets(cluster), {BUDGET: 1}))


@pytest.mark.long
def test_cluster_recovers_when_all_pods_are_deleted_during_paused_refresh(cluster: Cluster):
    start_paused_refresh(cluster)
    for unit in UNITS:
        cluster.model.kill_pod(unit, graceful=True)
    wait_for_end_of_refresh(cluster)
    cluster.model.config(APP, {PAUSE: "none"})


@pytest.mark.long
def test_refresh_stays_paused_across_controller_restart(cluster: Cluster):
    start_paused_refresh(cluster)
    held = cluster.pod_ids(0, 1)

    cluster.model.restart_controller()
    without_hooks = "no hooks or actions on units 0, 1"
    cluster.until(
        lambda: cluster.status_mismatch(UNITS[2], "active", without_hooks) + cluster.not_served()
    )
    assert cluster.pod_ids(0, 1) == held

    # This unit no longer runs hooks, so the charm cannot restart its Redis.
    cluster.model.oom(UNITS[1], "redis")
    cluster.wait_for_status(UNITS[2], "active", "paused, 2 of 3 pods")
    assert cluster.pod_ids(0) == held[:1]
    resume(cluster)


@pytest.mark.long
def test_rollback_is_offered_only_while_primary_has_old_rdb_format(tmp_path: Path):
    with Cluster("rollback", tmp_path) as cluster:
        cluster.form(4, {"redis-image": "redis-7.0"})
        units = [f"{APP}/{number}" for number in range(4)]
        cluster.model.trust(APP)
        cluster.model.config(APP, {PAUSE: "first"})
        cluster.until(lambda: differs(partition(cluster), 3))
        cluster.model.attach_resource(APP, "redis-image", "redis-8.0")
        cluster.wait_for_status(APP, "blocked", "paused, 1 of 4 pods")

        # The second handover skips unit 0, which is already refreshed by then.
        for number in (0, 1):
            assert cluster.primary() == units[number]
            cluster.model.kill_pod(units[number], graceful=True)
            paused = f"paused, {number + 2} of 4 pods"
            cluster.wait_for_status(APP, "blocked", paused)
        assert cluster.primary() == units[2]
        cluster.wait_for_status(units[2], "active", ROLLBACK_HINT)

        # Only refreshed units are left to take over. A restart alone can be too quick for that.
        with cluster.redis_down(units[2]):
            assert cluster.primary() != units[2]
        cluster.model.oom(units[2], "redis")
        cluster.wait_for_status(units[2], "blocked", "cannot read the data of the")
        cluster.wait_for_status(APP, "blocked", "paused, 3 of 4 pods")
        assert "To roll back" not in json.dumps(cluster.model.status())


@pytest.mark.long
def test_writes_continue_while_new_pod_is_slow_to_start_redis(cluster: Cluster):
    """Simulates a rollout without ``juju trust``, which does not wait for Redis to start.

    Kubernetes stops the primary's pod as soon as the previous pod has been recreated.
    """
    primary, (slow, _) = cluster.primary(), cluster.replicas()
    cluster.model.kill_pod(slow, graceful=True, hold_s=3600)
    cluster.until(lambda: differs(cluster.pod_ids(UNITS.index(slow)), [None]))
    cluster.model.kill_pod(primary, graceful=True, hold_s=3600)
    cluster.until(lambda: differs(cluster.pod_ids(UNITS.index(primary)), [None]))

    (last,) = set(UNITS) - {primary, slow}
    cluster.until(
        lambda: differs(cluster.ask(last, "redis", "SET slow 1"), ["OK"]), scaled(30), hold_s=5
    )
    for unit in (slow, primary):
        cluster.model.return_pod(unit)
    cluster.settle()


@pytest.mark.long
def test_refresh_pauses_until_it_is_resumed(cluster: Cluster):
    model = cluster.model
    model.trust(APP, trusted=False)
    model.config(APP, {PAUSE: "first"})
    cluster.wait_for_status(APP, "blocked", f"{PAUSE} needs trust")
    trust(cluster)
    cluster.until(lambda: differs(partition(cluster), 2) + cluster.not_active(3))
    held = cluster.pod_ids(0, 1)

    model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods", hold_s=PAUSED_S)
    assert cluster.status_mismatch(UNITS[0], "active", ROLLBACK_HINT) == []
    assert cluster.pod_ids(0, 1) == held
    resumed = model.run(cluster.leader(), "resume-refresh")
    assert resumed.results["result"] == f"Kubernetes is replacing the pod of {UNITS[1]}"
    wait_for_end_of_refresh(cluster)

    cluster.until(lambda: differs(partition(cluster), 2))
    model.scale_application(APP, 2)
    cluster.settle(2)
    assert partition(cluster) == 1
    model.config(APP, {PAUSE: "none"})
    cluster.until(lambda: differs(partition(cluster), 0))


def fill(cluster: Cluster, megabytes: int) -> None:
    # Random bytes, so that a full sync cannot compress the data.
    script = (
        "local parts = {} "
        "for i = 1, 2^18 do parts[i] = struct.pack('I4', math.random(2^31 - 1)) end "
        "return redis.call('SET', KEYS[1], table.concat(parts))"
    )
    primary = cluster.primary()
    assert cluster.ask(primary, "redis", f'EVAL "{script}" 1 filler:0') == ["OK"]
    for first in range(1, megabytes, 20):
        copies = [f"COPY filler:0 filler:{n}" for n in range(first, min(first + 20, megabytes))]
        assert set(cluster.ask(primary, "redis", *copies)) == {"1"}
    cluster.settle()
