"""Real OCI images, made from a stand-in, in archives and in a registry on loopback."""

import io
import json
import shutil
import socket
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import Model, images, oci, server_image
from lab.client import cache
from lab.selftests.helpers.probe import IDLE_S, PEBBLE, PROBE
from lab.waiting import wait_until
from trials import processes
from trials.redis_server import RedisServer
from trials.server_image import version

pytestmark = pytest.mark.extended

ENV = {"PATH": "/usr/local/bin:/usr/bin", "GREETING": "a=b c"}
OWNED = {
    images.Ownership("/data", 999, 998, 0o750),
    images.Ownership("/data/kept", 999, 0, 0o640),
}


def run(*argv: str | Path) -> None:
    subprocess.run(argv, check=True)


def add_layer(image: str, folder: Path, *entries: images.Ownership) -> None:
    """Add empty files, and directories for the modes that let their owner enter."""
    with tarfile.open(folder / "layer.tar", "w") as layer:
        for each in entries:
            entry = tarfile.TarInfo(f".{each.path}")
            entry.uid, entry.gid, entry.mode = each.uid, each.gid, each.mode
            entry.type = tarfile.DIRTYPE if each.mode & 0o100 else tarfile.REGTYPE
            layer.addfile(entry, io.BytesIO())
    run("umoci", "raw", "add-layer", "--image", image, folder / "layer.tar")


def new_image(folder: Path) -> str:
    run("umoci", "init", "--layout", folder / "layout")
    run("umoci", "new", "--image", image := f"{folder}/layout:made")
    return image


def copy(image: str, target: str) -> str:
    run("skopeo", "copy", "--quiet", f"oci:{image}", target)
    return target


@pytest.fixture(scope="module")
def redis_image(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The default stand-in, with layers that delete a file and give another back to root."""
    folder = tmp_path_factory.mktemp("oci")
    image, root = new_image(folder), server_image.root(server_image.stand_in())
    run("tar", "-c", "--owner=0", "--group=0", "-f", folder / "root.tar", "-C", root, ".")
    run("umoci", "raw", "add-layer", "--image", image, folder / "root.tar")
    passing = (images.Ownership(f"/data/{name}", 5, 5, 0o600) for name in ("deleted", "root"))
    add_layer(image, folder, *OWNED, *passing)
    final = (images.Ownership(f"/data/{name}", 0, 0, 0o600) for name in (".wh.deleted", "root"))
    add_layer(image, folder, *final)
    run("umoci", "config", "--image", image, *(f"--config.env={k}={v}" for k, v in ENV.items()))
    return image


@pytest.fixture
def registry(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The address of an empty registry, which skopeo may use without TLS."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        host, port = free.getsockname()
    address, storage = f"{host}:{port}", {"filesystem": {"rootdirectory": f"{tmp_path}/blobs"}}
    config = tmp_path / "registry.json"
    config.write_text(
        json.dumps({"version": "0.1", "http": {"addr": address}, "storage": storage})
    )
    trusted = tmp_path / ".config/containers/registries.conf"
    trusted.parent.mkdir(parents=True)
    trusted.write_text(f'[[registry]]\nlocation = "{address}"\ninsecure = true\n')
    command = [*server_image.command("docker-registry", "registry"), "serve", str(config)]
    process = processes.start(command)
    monkeypatch.setenv("HOME", str(tmp_path))

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((host, port)) == 0

    try:
        wait_until(listens, "the registry listens")
        yield address
    finally:
        processes.kill(process)


@pytest.mark.parametrize("transport", ["docker-archive", "oci-archive"])
def test_redis_starts_from_archive(
    redis_image: str, transport: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setenv("LAB_CACHE", str(tmp_path))
    monkeypatch.setenv("IMAGE", copy(redis_image, f"{transport}:{tmp_path}/redis.tar"))
    found = images.image(server_image.selected(), tmp_path)
    assert (found.env, set(found.owned)) == (ENV, OWNED)
    assert sorted(path.name for path in Path(found.root, "data").iterdir()) == ["kept", "root"]
    with RedisServer() as server:
        assert server.info("executable").startswith(found.root)
        assert str(version()) == f"Redis {server.info('redis_version')}"


def test_image_from_registry_replaces_default_image_in_pods(
    redis_image: str, registry: str, model: Model, monkeypatch: pytest.MonkeyPatch
):
    # In a resource, this reference would mean a stand-in.
    copy(redis_image, f"docker://{registry}/library/redis:8")
    monkeypatch.setenv("IMAGE", f"{registry}/library/redis:8")
    root = Path(images.image(server_image.selected(), cache()).root)
    try:
        model.deploy(PROBE, resources={"one-image": server_image.default_reference()})
        model.wait_idle(IDLE_S)
        script = """
            echo "$GREETING"; stat -c '%u %g %a' /data /data/kept /data/root
            setpriv --reuid 999 redis-server --dir /data --daemonize yes >/dev/null
            timeout 60 sh -c 'until redis-cli PING 2>/dev/null; do sleep 0.1; done'
        """
        argv = [PEBBLE, "exec", "--", "sh", "-c", script]
        lines = model.exec("probe/0", "one", argv).stdout.splitlines()
        assert lines == ["a=b c", "999 998 750", "999 0 640", "0 0 600", "PONG"]
    finally:
        model.destroy()
        shutil.rmtree(root.parent)


def test_images_are_cached_by_digest(registry: str, tmp_path: Path):
    image, tag = new_image(tmp_path), f"docker://{registry}/small:1"
    add_layer(image, tmp_path, images.Ownership("/first", 0, 0, 0o644))
    first = images.image(copy(image, tag), tmp_path)
    pinned = oci.pinned(tag)
    assert images.image(copy(image, f"docker://{registry}/other:2"), tmp_path) == first

    add_layer(image, tmp_path, images.Ownership("/second", 0, 0, 0o644))
    moved = images.image(copy(image, tag), tmp_path)
    assert Path(moved.root, "second").exists()
    assert not Path(images.image(pinned, tmp_path / "empty").root, "second").exists()

    shutil.rmtree(tmp_path / "blobs")
    assert images.image(pinned, tmp_path) == first


def test_missing_real_image_gets_no_stand_in(
    registry: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    reference = f"{registry}/{server_image.default_reference()}"
    assert images.standing_for(reference) == server_image.stand_in()
    for given in (reference, f"docker://{reference}", f"oci-archive:{tmp_path}/none.tar"):
        monkeypatch.setenv("IMAGE", given)
        with pytest.raises(images.ImageError, match="could not be fetched"):
            server_image.for_resource(server_image.default_reference())


@pytest.mark.parametrize(
    ("given", "meant"),
    [
        ("", "redis-7.0"),
        ("valkey-9", "valkey-9"),
        (".", str(Path.cwd())),
        ("redis:8", "docker://redis:8"),
        ("upstream-source", f"docker://{server_image.default_reference()}"),
    ],
    ids=["unset", "recipe", "directory", "reference", "upstream-source"],
)
def test_variable_selects_image(given: str, meant: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("IMAGE", given)
    assert server_image.selected() == meant


@pytest.mark.parametrize("given", ["redis-7.9", "./none", "canonical/charmed-redis"])
def test_unknown_image_is_refused(given: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("IMAGE", given)
    with pytest.raises(images.ImageError, match="is neither a directory"):
        server_image.selected()
