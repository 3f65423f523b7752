# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Changes while a refresh from the latest release is paused, under client writes."""

from pathlib import Path

import pytest

from lab.kubernetes.objects import partition_of
from tests.golden import unpack_previous
from tests.lab.clients.helpers import shops
from tests.lab.clients.helpers.relations import remove_client
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, RELAXED, ROOT, Cluster
from tests.lab.helpers.releases import wait_for_end_of_refresh
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S, transport_mismatch
from tests.lab.security.helpers.mutual_tls import UNITS_CA
from tests.lab.security.helpers.rotation import accepts, passwords, rotate, rotation_pending

pytestmark = pytest.mark.long

UNITS = [f"{APP}/{number}" for number in range(4)]
OLD_LEADER, NEW_LEADER, ADDED = UNITS[0], UNITS[2], UNITS[3]
WAITS = f"Waiting for the refresh of {APP}/0, {APP}/1 to apply "


def wait_for_pause(cluster: Cluster, refreshed: int, pods: int, note: str) -> None:
    """Wait until all serve in the pause, and the highest unit has exactly this message."""

    def problems() -> list[str]:
        highest = cluster.units().get(UNITS[pods - 1], {}).get("workload", {})
        return (
            cluster.status_mismatch(APP, "blocked", f"paused, {refreshed} of {pods} pods")
            + ([] if highest.get("message") == note else [f"the highest unit is {highest}"])
        ) or cluster.problems(pods) + cluster.not_served()

    cluster.until(problems, SWITCH_LIMIT_S, hold_s=1.0)
    cluster.assert_no_loss_or_error()


def memory_limits(cluster: Cluster) -> list[str | None]:
    return [
        each["resources"].get("limits", {}).get("memory")
        for name, pod in sorted(cluster.model.objects("pods").items())
        for each in pod["spec"]["containers"]
        if name.startswith(APP) and each["name"] == "redis"
    ]


def pause_refresh(cluster: Cluster) -> None:
    """Refresh with ``enable-tls``, which the first new pod sees and the old units do not."""
    model = cluster.model
    model.trust(APP)
    model.config(APP, {"pause-after-unit-refresh": "first"})

    def not_held() -> list[str]:
        found = partition_of(model.objects("statefulsets")[APP])
        return [] if found == 2 else [f"the partition is {found}"]

    cluster.until(not_held)
    model.elect(OLD_LEADER)
    model.refresh(APP, ROOT, config={"enable-tls": True})
    wait_for_pause(cluster, 1, 3, WAITS + "enable-tls")
    model.config(APP, {"enable-tls": False})
    wait_for_pause(cluster, 1, 3, "")


def rotate_passwords(cluster: Cluster) -> None:
    before, serial = passwords(cluster), rotate(cluster)
    cluster.until(lambda: rotation_pending(cluster, serial))
    cluster.refresh_credentials()
    for unit in cluster.units():
        assert accepts(cluster, unit, "redis", "default", passwords(cluster)["default"])
        assert not accepts(cluster, unit, "redis", "default", before["default"])


def test_each_change_works_or_waits_for_the_end_of_the_refresh(tmp_path: Path):
    released = unpack_previous(tmp_path)
    with Cluster("paused", tmp_path, RELAXED, charm=released, period_s=LIGHT_PERIOD_S) as cluster:
        model = cluster.model
        cluster.form(3, UNITS_CA.issue("any").write(tmp_path))
        shop = shops.Shop(cluster, "shop", shops.charm(tmp_path))
        shop.integrate()
        cluster.until(shop.not_served)
        pause_refresh(cluster)
        held = cluster.pod_ids(0, 1)

        rotate_passwords(cluster)

        model.elect(NEW_LEADER)
        assert shop.lost() == []
        remove_client(cluster, shop)

        model.config(APP, {"enable-tls": True})
        wait_for_pause(cluster, 1, 3, WAITS + "enable-tls")

        model.elect(OLD_LEADER)
        model.add_unit(APP, 1)
        wait_for_pause(cluster, 2, 4, WAITS + "enable-tls")

        # The new size is another revision, so the refresh starts over at the highest unit.
        model.config(APP, {"memory": "256M", "cpu": "100m", "metrics-keys": "jobs"})
        wait_for_pause(cluster, 1, 4, WAITS + "cpu, enable-tls, memory, metrics-keys")
        assert memory_limits(cluster) == [None, None, None, "256Mi"]
        assert "juju refresh" not in cluster.run("status", unit=NEW_LEADER)["rollback"]
        assert cluster.pod_ids(0, 1) == held

        cluster.use_tls(UNITS_CA.pem, either=True)
        cluster.run("resume-refresh", unit=ADDED)
        wait_for_end_of_refresh(cluster)
        cluster.until(lambda: transport_mismatch(cluster, "tls"), SWITCH_LIMIT_S)
        cluster.use_tls(UNITS_CA.pem)
        cluster.settle()
        assert memory_limits(cluster) == ["256Mi"] * 4
        assert "Waiting" not in cluster.units()[ADDED]["workload"]["message"]
        assert [hook for hook in model.hooks() if hook.rc > 0 and not hook.cut_off] == []
