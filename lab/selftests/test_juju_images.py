"""Building images and running containers from them."""

import itertools
import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab import LabError, Model, images, sandbox
from lab.client import cache
from lab.selftests.helpers.probe import IDLE_S, PEBBLE, PROBE, temporary_model


@pytest.fixture(scope="module")
def model() -> Iterator[Model]:
    """A model with one unit whose two workload containers use the same image."""
    with temporary_model("images") as model:
        model.deploy(PROBE, resources={"one-image": "charmed-redis"})
        model.wait_idle(IDLE_S)
        yield model


def sh(model: Model, container: str, command: str) -> str:
    done = model.exec("probe/0", container, ["sh", "-c", command])
    return done.stdout.strip() if done.returncode == 0 else f"exit {done.returncode}"


def services(model: Model, container: str) -> dict[str, list[str]]:
    done = model.exec("probe/0", container, [PEBBLE, "services"])
    lines = [line.split() for line in done.stdout.splitlines()[1:]]
    return {name: [startup, current] for name, startup, current, *_ in lines}


def test_container_has_only_programs_from_image(model: Model):
    for absent in ("ip", "python3", "strace", "redict-server"):
        assert sh(model, "one", f"command -v {absent}") == "exit 127", absent
    for present in ("sh", "grep", "sed", "awk", "getent", "timeout", "setpriv", "redis-server"):
        assert sh(model, "one", f"command -v {present}") == f"/usr/bin/{present}"
    assert "v=7.0." in sh(model, "one", "redis-server --version")
    assert sh(model, "one", "/bin/redis_exporter --version >/dev/null 2>&1; echo $?") == "0"
    # The charm container uses the host's root instead.
    assert sh(model, "charm", "command -v python3") != "exit 127"


def test_container_has_users_from_image(model: Model):
    number = images.image("charmed-redis", cache()).owned[0].uid
    if sandbox.in_host_user_namespace() and os.geteuid() == 0:
        assert number == 584788
    assert sh(model, "one", "id -u redis; id -g redis").split() == [str(number)] * 2
    output = sh(model, "one", "stat -c '%u %g %a' /var/lib/redis /etc")
    assert output.splitlines() == [f"{number} {number} 755", "0 0 755"]
    assert sh(model, "one", "getent passwd postgres prometheus") == "exit 2"


def test_image_services_are_in_plan_but_inactive(model: Model):
    for container in ("one", "two"):
        assert services(model, container) == {
            "redis": ["disabled", "inactive"],
            "redis_exporter": ["disabled", "inactive"],
        }


def test_containers_sharing_image_have_separate_roots(model: Model):
    assert sh(model, "one", "rm /usr/bin/awk && echo mine >/etc/mine && cat /etc/mine") == "mine"
    assert sh(model, "two", "cat /etc/mine") == "exit 1"
    assert sh(model, "two", "command -v awk") == "/usr/bin/awk"
    root = Path(images.image("charmed-redis", cache()).root)
    assert not (root / "etc/mine").exists()
    assert (root / "usr/bin/awk").is_symlink()


def test_restarted_container_gets_fresh_root(model: Model):
    sh(model, "two", "touch /etc/gone")
    model.kill_process("probe/0", "two", "pebble run")

    def is_new(_: object) -> bool:
        try:
            return sh(model, "two", "ls /etc/gone; true") == ""
        except LabError:
            # exec fails while the container is restarting.
            return False

    model.wait(is_new, 20, "a new container")
    assert services(model, "two")["redis"] == ["disabled", "inactive"]


def test_resource_get_returns_image_reference(model: Model):
    found = model.run("probe/0", "sh", {"command": "cat $(resource-get one-image)"}).results
    assert found["out"] == "registrypath: charmed-redis\n"


def test_directory_can_be_used_as_image(model: Model, tmp_path: Path):
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/passwd").write_text("app:x:1234:1234::/:/none\n")
    layers = tmp_path / "var/lib/pebble/default/layers"
    layers.mkdir(parents=True)
    layer = "services: {mine: {override: replace, startup: enabled, command: /mine}}\n"
    (layers / "001-mine.yaml").write_text(layer)
    model.attach_resource("probe", "one-image", str(tmp_path))
    model.wait_idle(IDLE_S)
    for container in ("one", "two"):
        # Enabled services stay inactive, because Juju starts Pebble with --hold.
        assert services(model, container) == {"mine": ["enabled", "inactive"]}
        with pytest.raises(LabError, match="No such file or directory: 'sh'"):
            sh(model, container, "true")
    # No mount points were created in the source directory.
    assert sorted(os.listdir(tmp_path)) == ["etc", "var"]
    model.attach_resource("probe", "one-image", "charmed-redis")
    model.wait_idle(IDLE_S)
    assert "v=7.0." in sh(model, "one", "redis-server --version")


def test_deploy_rejects_unknown_image():
    model = Model("none")
    with pytest.raises(images.ImageError, match=r"no image 'nothing': .* charmed-redis, "):
        model.deploy(PROBE, resources={"one-image": "nothing"})
    model.destroy()


@pytest.mark.parametrize(
    ("reference", "name"),
    [
        ("registry.example/canonical/charmed-redis:7.2.5-22.04-edge", "charmed-redis"),
        ("registry.example:5000/canonical/charmed-redis@sha256:00ff", "charmed-redis"),
        ("registry.example/canonical/charmed-redis:1@sha256:00ff", "charmed-redis"),
        ("canonical/charmed-redis", "charmed-redis"),
        ("registry.example/canonical/other:1", None),
        ("registry.example/other/charmed-redis", None),
        ("redis:7.2", "redis-7.2"),
        ("docker.io/library/redis:8", "redis-8.0"),
        ("redis:8@sha256:00ff", "redis-8.0"),
        ("valkey/valkey:9", "valkey-9"),
        ("redis", None),
        ("redis:6", None),
    ],
)
def test_image_reference_maps_to_recipe(reference: str, name: str | None):
    assert images.standing_for(reference) == name


def test_all_recipes_load():
    for name in images.names():
        assert images.recipe(name).name == name
    with pytest.raises(images.ImageError):
        images.recipe("../recipes/redis-8.0")


def test_concurrent_requests_build_image_once(monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    builds = itertools.count()

    def slow_build(wanted: images.Recipe, scratch: Path, limited: bool) -> dict:
        next(builds)
        (scratch / "root").mkdir()
        time.sleep(0.2)
        return {"env": {"A": "b"}, "owned": [], "packages": {}}

    monkeypatch.setattr(images, "_make", slow_build)
    with ThreadPoolExecutor(4) as pool:
        found = list(pool.map(lambda _: images.image("charmed-redis", tmp_path), range(4)))
    assert next(builds) == 1
    assert len({image.root for image in found}) == 1
    assert found[0] == images.Image.from_json(json.loads(json.dumps(found[0].as_json())))
    assert found[0].env == {"A": "b"}


def test_failed_image_build_leaves_no_files(monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    monkeypatch.setenv(images.MIRROR, f"file://{tmp_path}/nowhere")
    with pytest.raises(images.ImageError, match="charmed-redis could not be made"):
        images.image("charmed-redis", tmp_path / "cache")
    assert os.listdir(tmp_path / "cache/images") == ["charmed-redis.lock"]


def test_missing_debian_mirror_error_names_variable(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    (tmp_path / "apt-get").write_text("#!/bin/sh\necho http://mirror.example/ubuntu/\n")
    (tmp_path / "apt-get").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.delenv(images.MIRROR, raising=False)
    with pytest.raises(images.ImageError, match=f"no mirror of Debian: set {images.MIRROR}"):
        images.image("charmed-redis", tmp_path / "cache")
