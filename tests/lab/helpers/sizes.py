# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Waits for the options ``memory`` and ``volume-size`` to take effect."""

from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, Cluster


def form_with_trust(cluster: Cluster, units: int) -> None:
    cluster.deploy(units, cluster.config, {})
    cluster.model.trust(APP)
    if size := cluster.config.get("memory"):
        wait_for_limits(cluster, [f"{size}i"] * units)
    cluster.until_formed(units)


def wait_for_limits(cluster: Cluster, wanted: list[str | None]) -> None:
    def problems() -> list[str]:
        found = [
            each["resources"].get("limits", {}).get("memory")
            for _, pod in sorted(cluster.model.objects("pods").items())
            for each in pod["spec"]["containers"]
            if each["name"] == "redis"
        ]
        return cluster.rolling() if found == wanted else [f"the limits are {found}"]

    cluster.until(problems, ROLL_LIMIT_S)


def wait_for_volumes(cluster: Cluster, size_mb: int) -> None:
    def problems() -> list[str]:
        claims = cluster.model.objects("persistentvolumeclaims").values()
        found = [each["status"]["capacity"]["storage"] for each in claims]
        return [] if found == [f"{size_mb}Mi"] * len(cluster.units()) else [str(found)]

    cluster.until(problems, ROLL_LIMIT_S)
    cluster.settle()
    for unit in cluster.units():
        df = cluster.model.exec(unit, "redis", ["df", "-m", "--output=size", "/var/lib/redis"])
        assert df.stdout.split()[-1] == str(size_mb)
