# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The options ``memory``, ``cpu`` and ``volume-size``, under writes."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, RELAXED, ROLL_LIMIT_S, Cluster
from tests.lab.helpers.sizes import form_with_trust, wait_for_limits, wait_for_volumes

pytestmark = pytest.mark.long


def sized(name: str, folder: Path, config: dict[str, str], **settings: int | str) -> Cluster:
    cluster = Cluster(name, folder, RELAXED | config, period_s=LIGHT_PERIOD_S)
    cluster.settings = {**cluster.settings, "lease_s": 10, **settings}
    return cluster


def cpu_of(cluster: Cluster) -> set[tuple[str, str, str]]:
    return {
        (each["name"], kind, amounts["cpu"])
        for pod in cluster.model.objects("pods").values()
        for each in pod["spec"]["containers"]
        for kind, amounts in each["resources"].items()
        if "cpu" in amounts
    }


def add_data(cluster: Cluster, size_mb: int) -> None:
    """Add keys that take memory but hardly any disk. A script may write beyond maxmemory."""
    script = f"for n = 1, {size_mb} do redis.call('SETRANGE', 'ballast:' .. n, 1000000, 'x') end"
    cluster.ask(cluster.primary(), "redis", f'EVAL "{script}" 0')


def fill_volumes(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.fill_disk(unit, "database")
    cluster.wait_for_status(APP, "blocked", "raise volume-size")
    cluster.until(lambda: [] if cluster.not_served() else ["writes are accepted"])


def test_one_option_heals_full_memory_and_another_full_volumes(tmp_path: Path):
    config = {"memory": "384M", "maxmemory": "10%"}
    with sized("size", tmp_path, config, storage_mb=64) as cluster:
        model = cluster.model
        form_with_trust(cluster, 3)
        add_data(cluster, 40)
        cluster.wait_for_status(APP, "blocked", "the data has reached 38 MiB")
        model.config(APP, {"memory": "1G"})
        wait_for_limits(cluster, ["1024Mi"] * 3)
        cluster.settle()
        assert f"juju config {APP} volume-size=1G" in cluster.run("status")["advice"]

        pods = cluster.pod_ids(0, 1, 2)
        fill_volumes(cluster)
        model.config(APP, {"volume-size": "1G"})
        wait_for_volumes(cluster, 1024)
        assert cluster.pod_ids(0, 1, 2) == pods
        assert "volume-size" not in cluster.run("status")["advice"]

        model.add_unit(APP)
        wait_for_limits(cluster, ["1024Mi"] * 4)
        wait_for_volumes(cluster, 1024)

        model.recreate_statefulset(APP)
        wait_for_limits(cluster, ["1024Mi"] * 4)
        cluster.settle()
        assert cluster.pod_ids(0, 1, 2) == pods


def test_memory_that_the_nodes_cannot_hold_stops_no_pod(tmp_path: Path):
    """Nor does such a ``cpu``. Once both fit, one rollout applies them."""
    with sized("size-nodes", tmp_path, {}, node_memory_mb=4096) as cluster:
        form_with_trust(cluster, 3)
        pods = cluster.pod_ids(0, 1, 2)
        # The node holds one pod with 2G, but not two.
        for size, lacking in (("8G", "4352M"), ("2G", "512M")):
            cluster.model.config(APP, {"memory": size})
            cluster.wait_for_status(APP, "blocked", f"{lacking} too much for the emptiest node")
        assert f"juju config {APP} cpu=1" in cluster.run("status")["advice"]
        cluster.model.config(APP, {"memory": "1G", "cpu": "64"})
        cluster.wait_for_status(APP, "blocked", "cpu=64 is not applied: 100m too much for")
        assert cluster.pod_ids(0, 1, 2) == pods

        revisions = len(cluster.model.objects("controllerrevisions"))
        cluster.model.config(APP, {"cpu": "0.5"})
        wait_for_limits(cluster, ["1024Mi"] * 3)
        cluster.settle()
        assert len(cluster.model.objects("controllerrevisions")) == revisions + 1
        assert cpu_of(cluster) == {("redis", "requests", "500m"), ("sentinel", "requests", "100m")}
        assert "cpu=" not in cluster.run("status")["advice"]

        cluster.model.config(APP, {"cpu": ""})
        cluster.until(lambda: [*map(str, cpu_of(cluster)), *cluster.rolling()], ROLL_LIMIT_S)
        wait_for_limits(cluster, ["1024Mi"] * 3)
        cluster.settle()


@pytest.mark.parametrize("units", [3, 1])
def test_full_cache_takes_less_memory_in_one_command(tmp_path: Path, units: int):
    config = {"memory": "512M", "maxmemory-policy": "volatile-ttl"}
    with sized("size-cache", tmp_path, config) as cluster:
        form_with_trust(cluster, units)
        script = (
            "for n = 1, 280 do redis.call('SETRANGE', 'cached:' .. n, 1000000, 'x') "
            "redis.call('EXPIRE', 'cached:' .. n, 9000) end"
        )
        cluster.ask(cluster.primary(), "redis", f'EVAL "{script}" 0')
        cluster.model.config(APP, {"memory": "192M"})
        # The writers' keys do not expire.
        cluster.wait_for_status(APP, "blocked", "is not applied: the data of")
        assert cluster.ask(cluster.primary(), "redis", "EXISTS cached:1 cached:280") == ["2"]
        cluster.model.config(APP, {"maxmemory-policy": "allkeys-lru"})
        wait_for_limits(cluster, ["192Mi"] * units)
        cluster.settle()
        assert 60 < int(cluster.ask(cluster.primary(), "redis", "DBSIZE")[0]) < 130


def test_imported_volume_grows_unless_its_resize_fails_or_is_ignored(tmp_path: Path):
    settings = {"storage_mb": 64, "imported_volumes": True, "expansion": "ignored"}
    with sized("size-imported", tmp_path, {}, **settings) as cluster:
        form_with_trust(cluster, 1)
        pods = cluster.pod_ids(0)
        cluster.model.config(APP, {"volume-size": "128M"})
        cluster.wait_for_status(APP, "blocked", "no storage driver resizes", ROLL_LIMIT_S)
        cluster.model.settings({"expansion": "node-failing"})
        cluster.model.config(APP, {"volume-size": "192M"})
        cluster.wait_for_status(APP, "blocked", "resize2fs failed")
        cluster.model.settings({"expansion": "online"})
        cluster.model.config(APP, {"volume-size": "256M"})
        wait_for_volumes(cluster, 256)
        assert cluster.pod_ids(0) == pods


def test_less_memory_heals_a_pending_pod_that_is_not_the_highest(tmp_path: Path):
    with sized("size-pending", tmp_path, {"memory": "1024M"}, node_memory_mb=4096) as cluster:
        form_with_trust(cluster, 3)
        # The node now holds two such pods, and then a smaller one.
        cluster.model.settings({"node_memory_mb": 3000})
        cluster.model.kill_pod(f"{APP}/0", graceful=True)
        cluster.wait_for_status(APP, "blocked", f"No node has memory=1G for {APP}/0", ROLL_LIMIT_S)
        cluster.model.config(APP, {"memory": "512M"})
        wait_for_limits(cluster, ["512Mi"] * 3)
        cluster.settle()


def test_more_memory_heals_units_whose_data_exceeds_the_limit(tmp_path: Path):
    with sized("size-oom", tmp_path, {"memory": "256M", "maxmemory": "0"}) as cluster:
        form_with_trust(cluster, 3)
        # Every unit gets more data in its files than it can load.
        commands = "".join(
            f"*4\r\n$8\r\nSETRANGE\r\n$3\r\n{n}\r\n$7\r\n1000000\r\n$1\r\nx\r\n"
            for n in range(100, 400)
        )
        append = (
            'cd /var/lib/redis/appendonlydir; f=appendonly.aof.99.incr.aof; printf %s "$1" >$f; '
            "chown --reference=. $f; echo file $f seq 99 type i >>appendonly.aof.manifest"
        )
        for unit in cluster.units():
            done = cluster.model.exec(unit, "redis", ["sh", "-c", append, "sh", commands])
            assert not done.stderr
        primary = cluster.primary()
        for unit in sorted(cluster.units(), key=lambda unit: unit != primary):
            cluster.model.oom(unit, "redis")
        cluster.wait_for_status(APP, "blocked", "out of memory", ROLL_LIMIT_S)

        cluster.model.config(APP, {"memory": "1G"})
        wait_for_limits(cluster, ["1024Mi"] * 3)
        cluster.settle()
        assert cluster.ask(cluster.primary(), "redis", "EXISTS 100 399") == ["2"]


def test_full_volumes_that_grow_only_at_a_restart(tmp_path: Path):
    with sized("size-restart", tmp_path, {}, storage_mb=64, expansion="restart") as cluster:
        form_with_trust(cluster, 3)
        fill_volumes(cluster)
        cluster.model.config(APP, {"volume-size": "256M"})
        cluster.wait_for_status(APP, "blocked", "Growing the volume of")
        cluster.until(lambda: [] if cluster.rolling() else ["no pod restarts"], 600)
        wait_for_volumes(cluster, 256)


def test_refused_sizes_leave_a_single_unit_alone(tmp_path: Path):
    config = {"persistence": "none", "maxmemory": "10%"}
    with sized("size-alone", tmp_path, config, storage_mb=64, node_memory_mb=4096) as cluster:
        model = cluster.model

        def refused(values: dict[str, str], text: str) -> None:
            model.config(APP, values)
            cluster.wait_for_status(APP, "blocked", text)

        cluster.form(1)
        add_data(cluster, 30)
        pods = cluster.pod_ids(0)
        refused({"memory": "256M"}, f"memory needs trust: run juju trust {APP}")
        model.trust(APP)
        cluster.wait_for_status(APP, "blocked", f"the data of {APP}/0 needs")
        refused({"memory": "1G", "maxmemory": "1G"}, "maxmemory needs 1152M")
        refused({"memory": "4G"}, "256M too much for the emptiest node")
        refused({"memory": "2G"}, "would lose the only copy")

        model.settings({"expansion": "forbidden"})
        refused({"volume-size": "3G"}, "the storage class cannot expand")
        model.settings({"expansion": "failing", "storage_quota_mb": 1024})
        refused({"volume-size": "2G"}, "volume-size=2G: exceeded quota")
        refused({"volume-size": "1G"}, "the pool has no space left")
        assert cluster.pod_ids(0) == pods

        model.settings({"expansion": "online"})
        model.config(APP, {"volume-size": "512M", "persistence": "fast"})
        wait_for_limits(cluster, ["2048Mi"])
        wait_for_volumes(cluster, 512)
