# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm on non-default images."""

import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from lab import images
from lab.client import cache
from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster
from trials import server_image

pytestmark = pytest.mark.extended


UNIT = f"{APP}/0"
IMAGES = {
    "redis:7.2": "7.2.",
    "redis:8": "8.0.",
    "redis:8.8": "8.8.",
    "valkey/valkey:8.1": "valkey 8.1.",
    "valkey/valkey:9": "valkey 9.",
    # The lab simulates this image with Redis 7.0.
    "ghcr.io/canonical/charmed-redis:7.2.5-22.04-edge": "7.0.",
}
"""Expected workload version prefix for each other image in docs/how-to/deploy.md."""
SENTINEL_METRICS = "/scrape?target=redis://127.0.0.1:26379"
"""The exporter path of the Sentinel scrape job."""
LAYER = Path("var/lib/pebble/default/layers/001-charmed-redis.yaml")


class ImageTree:
    """A modifiable copy of a lab image's root file system."""

    def __init__(self, path: Path, image: str = "charmed-redis"):
        self.path = path
        found = images.image(image, cache())
        subprocess.run(["cp", "-a", f"{found.root}/.", path], check=True)

    def drop(self, *names: str) -> None:
        for name in names:
            (self.path / name).unlink()

    def rename_user(self, old: str, new: str) -> None:
        for name in ("passwd", "group"):
            file = self.path / "etc" / name
            file.write_text(file.read_text().replace(f"\n{old}:", f"\n{new}:"))

    def add_services(self, **commands: str) -> None:
        """Add enabled services to the image's Pebble layer."""
        layer = yaml.safe_load((self.path / LAYER).read_text())
        for name, command in commands.items():
            service = {"override": "replace", "startup": "enabled", "command": command}
            layer["services"][name] = service
        (self.path / LAYER).write_text(yaml.safe_dump(layer))


def steal_redis_port(cluster: Cluster, start: str) -> None:
    """Stop Redis, and run ``start`` in the sentinel container to take its port.

    Retries, because the charm may restart its own Redis first.
    """
    ask = "for _ in $(seq 20); do redis-cli PING || :; sleep 0.05; done"
    for _ in range(20):
        sh(cluster, "redis", "/charm/bin/pebble stop redis")
        if "PONG" in sh(cluster, "sentinel", f"{start}; {ask}"):
            return
    raise AssertionError(f"this command never got the Redis port: {start}")


def sh(cluster: Cluster, container: str, script: str) -> str:
    result = cluster.model.exec(UNIT, container, ["sh", "-c", script])
    assert result.returncode == 0, result
    return result.stdout


def running(cluster: Cluster, container: str) -> set[str]:
    """Return the active Pebble services of a container."""
    lines = sh(cluster, container, "/charm/bin/pebble services").splitlines()[1:]
    return {line.split()[0] for line in lines if line.split()[2] == "active"}


def without_password(cluster: Cluster, kind: str) -> str:
    """Return the reply to an unauthenticated INFO."""
    script = f"redis-cli -p {PORTS[kind]} INFO 2>&1 || :"
    return sh(cluster, kind, script)


@pytest.fixture
def tree(tmp_path: Path) -> ImageTree:
    return ImageTree(tmp_path / "image")


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("images", tmp_path, period_s=None) as cluster:
        yield cluster


def deploy(cluster: Cluster, tree: ImageTree) -> None:
    cluster.deploy(1, {}, {"redis-image": str(tree.path)})


def test_image_services_are_stopped_and_release_redis_port(tree: ImageTree, cluster: Cluster):
    tree.add_services(
        redis="redis-server",
        redis_exporter="/bin/redis_exporter",
        sentinel="redis-server --port 26379",
        cache="redis-server",
        agent="sleep 100000",
    )
    deploy(cluster, tree)
    cluster.wait_for_status(UNIT, "active")
    for container, others in (("redis", {"sentinel"}), ("sentinel", {"redis", "redis_exporter"})):
        assert container in running(cluster, container)
        assert running(cluster, container) & {*others, "cache", "agent"} == set()
        assert "NOAUTH" in without_password(cluster, container)

    # A manually started image service takes the Redis port; the charm must reclaim it.
    sh(cluster, "sentinel", "/charm/bin/pebble start --no-wait agent")
    steal_redis_port(cluster, "/charm/bin/pebble start --no-wait cache")
    # Check the port first, because the active status may be stale.
    cluster.until(
        lambda: [] if "NOAUTH" in without_password(cluster, "redis") else ["Redis lacks its port"],
        tick=True,
    )
    cluster.wait_for_status(UNIT, "active", tick=True)
    assert "redis" in running(cluster, "redis")
    assert running(cluster, "sentinel") & {"cache", "agent"} == set()


@pytest.mark.long
def test_status_names_an_unforeseen_cause_that_keeps_redis_from_starting(
    tree: ImageTree, cluster: Cluster
):
    deploy(cluster, tree)
    cluster.wait_for_status(UNIT, "active")
    obstacle = "/etc/redis-k8s/live/redis.conf.new"
    sh(cluster, "redis", f"mkdir {obstacle}; /charm/bin/pebble signal KILL redis")
    cluster.wait_for_status(UNIT, "blocked", "redis.conf.new: is a directory")
    sh(cluster, "redis", f"rm -r {obstacle}")
    cluster.wait_for_status(UNIT, "active")


@pytest.mark.long
def test_unit_blocks_while_another_process_holds_redis_port(tree: ImageTree, cluster: Cluster):
    deploy(cluster, tree)
    cluster.wait_for_status(UNIT, "active")
    steal_redis_port(cluster, "redis-server --port 6379 --daemonize yes --pidfile /tmp/foreign")
    cluster.wait_for_status(
        UNIT, "blocked", "Port 6379 is in use by another process in the pod", tick=True
    )
    pid = sh(cluster, "sentinel", "cat /tmp/foreign").strip()
    sh(cluster, "sentinel", f"kill {pid}")
    cluster.wait_for_status(UNIT, "active", tick=True)


@pytest.mark.long
def test_image_with_another_user_runs_as_that_user(tree: ImageTree, cluster: Cluster):
    tree.rename_user("redis", "_daemon_")
    deploy(cluster, tree)
    cluster.wait_for_status(UNIT, "active")
    for container in PORTS:
        plan = yaml.safe_load(sh(cluster, container, "/charm/bin/pebble plan"))["services"]
        assert plan[container]["user"] == plan[container]["group"] == "_daemon_"
        owner = sh(cluster, container, "stat -c %U:%G:%a /var/lib/redis/sentinel/sentinel.conf")
        assert owner == "_daemon_:_daemon_:600\n"
        owners = sh(cluster, container, "stat -c %U:%G /etc/redis-k8s /etc/redis-k8s/cluster.json")
        assert set(owners.split()) == {"root:_daemon_"}
    number = sh(cluster, "redis", "id -u _daemon_").strip()
    for container in PORTS:
        # Ignore processes that exit while being read.
        about = sh(cluster, container, "cat /proc/[0-9]*/status 2>/dev/null || :")
        assert re.findall(r"Name:\tredis-server\n(?:.*\n)*?Uid:\t(\d+)", about) == [number]


def test_image_without_server_blocks_unit_until_another_is_attached(
    tree: ImageTree, cluster: Cluster
):
    tree.drop("usr/bin/redis-server")
    deploy(cluster, tree)
    cluster.wait_for_status(
        UNIT,
        "blocked",
        "redis-image: the image of container redis has no redis-server or valkey-server",
    )
    assert running(cluster, "redis") == running(cluster, "sentinel") == set()
    cluster.model.attach_resource(APP, "redis-image", "charmed-redis")
    cluster.wait_for_status(UNIT, "active")


def check_switchover_and_metrics(cluster: Cluster) -> None:
    """Assert that a switchover loses no write and that every unit serves metrics."""
    cluster.switch_to(cluster.replicas()[0])
    cluster.settle()
    for unit in cluster.units():
        for path in ("/metrics", SENTINEL_METRICS):
            address = f"http://{cluster.host(unit)}:9121{path}"
            script = f"import urllib.request as r; print(r.urlopen({address!r}).read().decode())"
            command = [sys.executable, "-c", script]
            scraper = cluster.model.spawn(command, stdout=subprocess.PIPE, text=True)
            assert "redis_up 1" in scraper.communicate()[0].splitlines(), address


def test_minimal_image_with_only_redis_programs_works(
    tmp_path: Path, make_cluster: Callable[..., Cluster]
):
    tree = ImageTree(tmp_path / "image", "redis:8")
    for folder in ("usr/bin", "usr/sbin"):
        shutil.rmtree(tree.path / folder)
    check_switchover_and_metrics(make_cluster(2, {"redis-image": str(tree.path)}))


@pytest.mark.long
def test_valkey_without_links_named_redis_works(
    tmp_path: Path, make_cluster: Callable[..., Cluster]
):
    tree = ImageTree(tmp_path / "image", "valkey-9")
    tree.drop(*map(str, tree.path.glob("usr/local/bin/redis-*")))
    check_switchover_and_metrics(make_cluster(2, {"redis-image": str(tree.path)}))


@pytest.mark.long
@pytest.mark.parametrize("image", [server_image.default_reference(), *IMAGES])
def test_documented_image_supports_switchover_and_metrics(
    image: str, make_cluster: Callable[..., Cluster]
):
    cluster = make_cluster(2, {"redis-image": image})
    expected = IMAGES.get(image) or str(server_image.version()).lower().removeprefix("redis ")
    for unit in cluster.units().values():
        assert unit["version"].startswith(expected.replace(" ", "-"))
    check_switchover_and_metrics(cluster)
