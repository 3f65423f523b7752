# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm on images other than the one that it names."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from lab import Model, images, sandbox
from lab.client import cache
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PORTS, ROOT, Cluster

UNIT = f"{APP}/0"
IMAGES = {
    # The lab's stand-in has an older Redis; the next one has the same series.
    "redis:7.2.16": "7.0.",
    "redis:7.2": "7.2.",
    "redis:8": "8.0.",
    "redis:8.8": "8.8.",
    "valkey/valkey:8.1": "valkey 8.1.",
    "valkey/valkey:9": "valkey 9.",
    # The lab's stand-in has an older Redis.
    "ghcr.io/canonical/charmed-redis:7.2.5-22.04-edge": "7.0.",
}
"""By each series of docs/how-to/image.md: how the version begins that Juju shows."""
SENTINEL = "/scrape?target=redis://127.0.0.1:26379"
"""Where the job for Sentinel scrapes."""
LAYER = Path("var/lib/pebble/default/layers/001-charmed-redis.yaml")


class Tree:
    """An image as a directory: one of the lab's, with changes."""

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
        """Add services to the image's layer, which are to start with their container."""
        layer = yaml.safe_load((self.path / LAYER).read_text())
        for name, command in commands.items():
            service = {"override": "replace", "startup": "enabled", "command": command}
            layer["services"][name] = service
        (self.path / LAYER).write_text(yaml.safe_dump(layer))


class Deployed:
    """One unit on an image."""

    def __init__(self, model: Model):
        self.model = model

    def status(self) -> tuple[str, str]:
        status = self.model.status()["applications"][APP]["units"][UNIT]["workload"]
        return status["current"], status["message"]

    def until(self, what: str, condition: Callable[[], bool], tick: bool = False) -> None:
        deadline = time.monotonic() + LIMIT_S
        while not condition():
            if time.monotonic() > deadline:
                said = [line for line in self.model.log() if " DEBUG " not in line]
                raise AssertionError("\n".join([what, str(self.status()), *said[-40:]]))
            if tick:
                self.model.update_status(UNIT)
            time.sleep(0.5)

    def lose_port_to(self, start: str) -> None:
        """Stop Redis and start another in the container sentinel, until that has had the port.

        The charm may be quicker, and its own Redis have the port again.
        """
        ask = "for _ in $(seq 20); do redis-cli PING || :; sleep 0.05; done"
        for _ in range(20):
            self.sh("redis", "/charm/bin/pebble stop redis")
            if "PONG" in self.sh("sentinel", f"{start}; {ask}"):
                return
        raise AssertionError(f"the port was never lost to: {start}")

    def until_status(self, current: str, message: str = "", tick: bool = False) -> None:
        def holds() -> bool:
            found = self.status()
            return found[0] == current and message in found[1]

        self.until(f"{current} {message}", holds, tick)

    def sh(self, container: str, script: str) -> str:
        done = self.model.exec(UNIT, container, ["sh", "-c", script])
        assert done.returncode == 0, done
        return done.stdout

    def running(self, container: str) -> set[str]:
        """Return the services that Pebble has running there."""
        lines = self.sh(container, "/charm/bin/pebble services").splitlines()[1:]
        return {line.split()[0] for line in lines if line.split()[2] == "active"}

    def without_password(self, kind: str) -> str:
        """Return what a port answers to whoever has no password."""
        script = f"redis-cli -p {PORTS[kind]} INFO 2>&1 || :"
        return self.sh(kind, script)


@pytest.fixture
def tree(tmp_path: Path) -> Tree:
    return Tree(tmp_path / "image")


@pytest.fixture
def deploy() -> Iterator[Callable[[Tree], Deployed]]:
    model = Model(f"images-{os.getpid()}")

    def make(tree: Tree) -> Deployed:
        model.deploy(ROOT, app=APP, resources={"redis-image": str(tree.path)})
        return Deployed(model)

    yield make
    model.destroy()
    assert sandbox.leftovers(model.dir) == []


def test_services_of_the_image_never_run_and_none_keeps_a_port(
    tree: Tree, deploy: Callable[[Tree], Deployed]
):
    tree.add_services(
        redis="redis-server",
        redis_exporter="/bin/redis_exporter",
        sentinel="redis-server --port 26379",
        cache="redis-server",
        agent="sleep 100000",
    )
    unit = deploy(tree)
    unit.until_status("active")
    for container, others in (("redis", {"sentinel"}), ("sentinel", {"redis", "redis_exporter"})):
        assert container in unit.running(container)
        assert unit.running(container) & {*others, "cache", "agent"} == set()
        assert "NOAUTH" in unit.without_password(container)

    # One that somebody has started takes the port of a Redis that is down, and gives it back.
    unit.sh("sentinel", "/charm/bin/pebble start --no-wait agent")
    unit.lose_port_to("/charm/bin/pebble start --no-wait cache")
    # A status from before says active too, so the port is what tells.
    unit.until("Redis has its port", lambda: "NOAUTH" in unit.without_password("redis"), tick=True)
    unit.until_status("active", tick=True)
    assert "redis" in unit.running("redis")
    assert unit.running("sentinel") & {"cache", "agent"} == set()


@pytest.mark.long
def test_the_port_of_redis_is_named_while_another_process_has_it(
    tree: Tree, deploy: Callable[[Tree], Deployed]
):
    unit = deploy(tree)
    unit.until_status("active")
    unit.lose_port_to("redis-server --port 6379 --daemonize yes --pidfile /tmp/stranger")
    unit.until_status("blocked", "Port 6379 is in use by another process in the pod", tick=True)
    pid = unit.sh("sentinel", "cat /tmp/stranger").strip()
    unit.sh("sentinel", f"kill {pid}")
    unit.until_status("active", tick=True)


@pytest.mark.long
def test_image_with_another_user_runs_as_that_user(tree: Tree, deploy: Callable[[Tree], Deployed]):
    tree.rename_user("redis", "_daemon_")
    unit = deploy(tree)
    unit.until_status("active")
    for container in PORTS:
        plan = yaml.safe_load(unit.sh(container, "/charm/bin/pebble plan"))["services"]
        assert plan[container]["user"] == plan[container]["group"] == "_daemon_"
        owner = unit.sh(container, "stat -c %U:%G:%a /var/lib/redis/sentinel/sentinel.conf")
        assert owner == "_daemon_:_daemon_:600\n"
        owners = unit.sh(container, "stat -c %U:%G /etc/redis-k8s /etc/redis-k8s/cluster.json")
        assert set(owners.split()) == {"root:_daemon_"}
    number = unit.sh("redis", "id -u _daemon_").strip()
    for container in PORTS:
        # Some processes end meanwhile.
        about = unit.sh(container, "cat /proc/[0-9]*/status 2>/dev/null || :")
        assert re.findall(r"Name:\tredis-server\n(?:.*\n)*?Uid:\t(\d+)", about) == [number]


def test_an_image_without_a_server_blocks_the_unit_until_another_is_attached(
    tree: Tree, deploy: Callable[[Tree], Deployed]
):
    tree.drop("usr/bin/redis-server")
    unit = deploy(tree)
    unit.until_status(
        "blocked", "The image of container redis has no redis-server or valkey-server: attach"
    )
    assert unit.running("redis") == unit.running("sentinel") == set()
    unit.model.attach_resource(APP, "redis-image", "charmed-redis")
    unit.until_status("active")


@pytest.fixture
def form(tmp_path: Path) -> Iterator[Callable[[str], Cluster]]:
    cluster = Cluster("whole", tmp_path)

    def make(image: str) -> Cluster:
        cluster.form(2, {"redis-image": image})
        return cluster

    yield make
    cluster.destroy()


def runs_whole(cluster: Cluster) -> None:
    """The primary moves without a lost write, and each unit serves all metrics."""
    cluster.switch_to(cluster.replicas()[0])
    cluster.settle()
    for unit in cluster.units():
        for path in ("/metrics", SENTINEL):
            address = f"http://{cluster.host(unit)}:9121{path}"
            script = f"import urllib.request as r; print(r.urlopen({address!r}).read().decode())"
            command = [sys.executable, "-c", script]
            asker = cluster.model.spawn(command, stdout=subprocess.PIPE, text=True)
            assert "redis_up 1" in asker.communicate()[0].splitlines(), address


def test_minimal_image_with_only_the_redis_programs_works(
    tmp_path: Path, form: Callable[[str], Cluster]
):
    tree = Tree(tmp_path / "image", "redis:8")
    for folder in ("usr/bin", "usr/sbin"):
        shutil.rmtree(tree.path / folder)
    runs_whole(form(str(tree.path)))


@pytest.mark.long
@pytest.mark.parametrize("image", IMAGES)
def test_each_image_of_the_guide_works(image: str, form: Callable[[str], Cluster]):
    cluster = form(image)
    for unit in cluster.units().values():
        assert unit["version"].startswith(IMAGES[image])
    runs_whole(cluster)
