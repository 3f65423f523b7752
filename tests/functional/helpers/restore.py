# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups made and restored by the pod agent, and the keys that encrypt them."""

import hashlib
import re
import subprocess

import constants as c
from lab import server_image
from tests.functional.helpers.pod_agent import KEYS, ClusterFactory, fill, start_single
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from workload.backup_agent import RestoreOrder

_RESULT = re.compile(r"^\{.*\}\n\Z", re.MULTILINE)
BACKUP = "backup.rdb"
KEY = "AGE-SECRET-KEY-13WRYN8R0Z9GSEZS3NUJZSYA858RLZC2HV7N6W3U628LJ82V80VMQ4KFPKA"
OTHER_KEY = "AGE-SECRET-KEY-1NXDYPTLNELC56GD0HAJTSVWJQAXVYJXS7C6RHQFS3HMXXFE06SJQJJ8NP5"


def start_on_image(make_cluster: ClusterFactory, name: str) -> tuple[Node, str]:
    """Start a single node with the server of a lab image; return it and the image's root."""
    cluster, image_root = make_cluster(1), str(server_image.root(name))
    return start_single(cluster, image_root), image_root


def fill_cluster(cluster: RealCluster) -> None:
    """Write ``KEYS`` keys to an empty cluster, and wait until all its nodes have them."""
    fill(cluster.primary_node)
    clients = [node.client() for node in cluster.nodes.values()]
    wait_until(lambda: all(each.dbsize() == KEYS for each in clients), "the data is replicated")


def take_backup(node: Node, image_root: str = "", keys: str = "") -> None:
    """Dump the dataset to the file that ``start_restore`` reads."""
    command = f"BACKUP_KEYS='{keys}' {c.AGENT} dump >{c.CONFIG_DIR}/{BACKUP}"
    process = node.spawn("sh", "-c", command, log="dump", image_root=image_root)
    assert process.wait(timeout=TIMEOUT_S) == 0, node.log("dump")


def restore_header(size: int, digest: str = "", **more: object) -> str:
    """Return the header line of the restore command's input."""
    return f"{RestoreOrder('name', 1, size, digest, **more).encode()}\n"


def start_restore(
    node: Node,
    size: int | None = None,
    digest: str = "",
    image_root: str = "",
    keys: str = "",
    before: str = "true",
    **more: object,
) -> subprocess.Popen[bytes]:
    """Start restoring the file written by ``take_backup``. ``before`` is a shell command."""
    backup, stdin = (node.directory / "etc" / BACKUP).read_bytes(), f"{c.CONFIG_DIR}/given"
    (node.directory / "restore.log").unlink(missing_ok=True)
    line = restore_header(
        size or len(backup), digest or hashlib.sha256(backup).hexdigest(), **more
    )
    node.host_path(stdin).unlink(missing_ok=True)
    node.host_path(stdin).write_bytes(line.encode() + backup)
    script = f"export BACKUP_KEYS='{keys}'; {before} && exec {c.AGENT} restore <{stdin}"
    return node.spawn("sh", "-c", script, log="restore", image_root=image_root)


def run_restore(node: Node) -> tuple[int, str]:
    """Run a restore, and return its exit code and its output without the result line."""
    code = start_restore(node).wait(timeout=TIMEOUT_S)
    return code, _RESULT.sub("", node.log("restore"))


def restore_leftovers(node: Node) -> set[str]:
    """Return the temporary restore files that exist on the volume."""
    names = {path.name for path in node.host_path(c.STORAGE_DIR).iterdir()}
    return {name for name in names if name in ("restore-mark", "restore-incoming")}


def delay_load(node: Node) -> None:
    """Make the node's Redis take 20 s to load the backup."""
    node.client().config_set("key-load-delay", 5000, "loading-process-events-interval-bytes", 1024)


def wait_for_loading(node: Node) -> None:
    wait_until(lambda: node.client().info("persistence")["loading"], "Redis is loading the backup")


def can_restore(node: Node, keys: str = "", size: int = 1) -> tuple[int, str]:
    """Run can-restore on the first megabyte of the backup; return the exit code and output."""
    (node.directory / "can.log").unlink(missing_ok=True)
    stdin = f"{{ printf '{restore_header(size)}'; head -c 1000000 {c.CONFIG_DIR}/{BACKUP}; }}"
    command = f"{stdin} | BACKUP_KEYS='{keys}' {c.AGENT} can-restore"
    code = node.spawn("sh", "-c", command, log="can").wait(timeout=TIMEOUT_S)
    return code, _RESULT.sub("", node.log("can"))
