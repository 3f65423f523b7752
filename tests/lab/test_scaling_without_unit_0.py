# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Operations after Juju 4.1 has removed unit 0 for good, under writes and with trust."""

from pathlib import Path

import pytest

from lab.kubernetes.objects import partition_of
from tests.lab.helpers.backups import create_backup, order_keys
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, RELAXED, ROLL_LIMIT_S, ROOT, Cluster
from tests.lab.helpers.sizes import form_with_trust, wait_for_limits, wait_for_volumes
from trials import object_store

pytestmark = pytest.mark.long

SETTINGS = {"juju_version": "4.1.0", "departed": "late", "lease_s": 10, "storage_mb": 64}


def remove_primary_and_add_unit(cluster: Cluster) -> None:
    assert cluster.primary() == cluster.leader() == f"{APP}/0"
    assert cluster.model.remove_unit(APP) == [f"{APP}/0"]
    cluster.settle(2)
    assert cluster.model.add_unit(APP) == [f"{APP}/3"]
    cluster.settle(3)


def refresh_with_pause(cluster: Cluster) -> None:
    """Juju drops the memory limit from the template. Only the highest pod may notice."""
    model, held = cluster.model, cluster.pod_ids(1, 2)
    model.config(APP, {"pause-after-unit-refresh": "first"})

    def not_held() -> list[str]:
        found = partition_of(model.objects("statefulsets")[APP])
        return [] if found == 2 else [f"the partition is {found}"]

    cluster.until(not_held)
    assert cluster.run("pre-refresh-check")["primary"] == f"{APP}/1"
    model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "paused, 1 of 3 pods", limit_s=ROLL_LIMIT_S)
    wait_for_limits(cluster, ["512Mi"] * 3)
    cluster.until(lambda: cluster.problems(3) + cluster.not_served())
    assert cluster.pod_ids(1, 2) == held
    assert f"{APP}/2" in cluster.run("resume-refresh", unit=f"{APP}/3")["result"]
    cluster.until(lambda: [each for each in cluster.pod_ids(1, 2) if each in held], ROLL_LIMIT_S)
    wait_for_limits(cluster, ["512Mi"] * 3)
    cluster.settle(3)


def restart_controller(cluster: Cluster) -> None:
    """Juju drops the memory limit again, and no pause is set to protect the lower pods."""
    cluster.model.config(APP, {"pause-after-unit-refresh": "none"})
    cluster.model.wait_idle(hold_s=2.0)
    kept, (highest,) = cluster.pod_ids(1, 2), cluster.pod_ids(3)
    cluster.model.restart_controller()
    cluster.until(lambda: ["the pod is not replaced"] * (cluster.pod_ids(3) == [highest]))
    wait_for_limits(cluster, ["512Mi"] * 3)
    cluster.settle(3)
    assert cluster.pod_ids(1, 2) == kept


def restore(cluster: Cluster, backup: str, prefix: str) -> None:
    cluster.run("restore", {"backup-id": backup})
    cluster.wait_for_status(cluster.leader(), "active", f"{backup} was restored")
    cluster.until(lambda: [u for u in cluster.units() if order_keys(cluster, u) != {"order:1"}])
    cluster.start_writers(prefix)
    cluster.settle(3)


def replace_all_units(cluster: Cluster) -> None:
    cluster.model.remove_unit(APP, 3)
    cluster.until(lambda: list(cluster.units()), ROLL_LIMIT_S)
    assert cluster.model.add_unit(APP, 3) == [f"{APP}/{number}" for number in (4, 5, 6)]
    cluster.wait_for_status(APP, "blocked", "No unit has any data", limit_s=ROLL_LIMIT_S)
    cluster.run("start-empty", {"application": APP})
    cluster.until(lambda: cluster.health_problems(3), ROLL_LIMIT_S)


def test_scaling_resizing_refresh_and_restore_work_without_unit_0(tmp_path: Path):
    with Cluster("no-unit-0", tmp_path, RELAXED, period_s=LIGHT_PERIOD_S, **SETTINGS) as cluster:
        model = cluster.model
        form_with_trust(cluster, 3)
        remove_primary_and_add_unit(cluster)

        model.config(APP, {"memory": "512M", "volume-size": "1G"})
        wait_for_limits(cluster, ["512Mi"] * 3)
        wait_for_volumes(cluster, 1024)
        refresh_with_pause(cluster)
        restart_controller(cluster)

        with object_store.related(model, APP, tmp_path):
            model.wait_idle()
            assert cluster.ask(cluster.primary(), "redis", "SET order:1 paid") == ["OK"]
            backup = create_backup(cluster, cluster.primary())
            assert cluster.ask(cluster.primary(), "redis", "RENAME order:1 order:2") == ["OK"]
            restore(cluster, backup, "restored")
            replace_all_units(cluster)
            restore(cluster, backup, "replaced")
