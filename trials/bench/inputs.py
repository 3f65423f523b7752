# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Large inputs for ``changes``. Each function gives one to a running application."""

import json
import sys
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

from lab.client import cache
from lab.packing import pack
from trials import object_store
from trials.cluster import APP, ROOT, Cluster, ClusterError

STUB_CLIENT = ROOT / "trials/stub-client-charm"
_ENDPOINTS = (("redis", "redis-1"), ("valkey-client", "valkey-1"))


def relate_applications(count: int, cluster: Cluster) -> None:
    """Relate applications of one unit, alternating between the two client endpoints."""
    model, packed = cluster.model, cluster.model.dir / "stub-client"
    pack(STUB_CLIENT, packed, cache())
    for number in range(count):
        model.deploy(packed, f"client{number}")
    model.wait_idle()
    for number in range(count):
        ours, theirs = _ENDPOINTS[number % 2]
        model.integrate(f"{APP}:{ours}", f"client{number}:{theirs}")


def add_users(count: int, cluster: Cluster) -> None:
    lines = (f"user u{n} on >password-of-user-{n} ~u{n}:* +@read +@write" for n in range(count))
    cluster.set_secret("users", {"users": "\n".join(lines)})


def add_databases(count: int, cluster: Cluster) -> None:
    """Raise the number of databases, and write a key into each."""
    cluster.model.config(APP, {"databases": count})
    wanted = ["databases", str(count)]

    def lacking() -> list[str]:
        try:
            ask = cluster.ask
            return [
                u for u in cluster.alive() if ask(u, "redis", "CONFIG GET databases") != wanted
            ]
        except ClusterError as e:  # The units restart in turn.
            return [str(e)]

    cluster.until(lacking, limit_s=900)
    cluster.until_healthy()
    script = f"for n = 0, {count - 1} do redis.call('SELECT', n) redis.call('SET', 'k', n) end"
    if (reply := cluster.ask(str(cluster.primary()), "redis", f'EVAL "{script}" 0')) != [""]:
        raise ClusterError(f"the databases were not filled: {reply}")


def add_backups(count: int, cluster: Cluster) -> None:
    """Copy a new backup, as if one had been scheduled in each of the past hours."""
    name = cluster.run("create-backup")["backup-id"]
    cluster.until(lambda: [] if name in cluster.run("list-backups")["backups"] else [name])
    info = cluster.model.config(object_store.APP)["info"]
    command = [sys.executable, "-m", __name__, info, name, str(count)]
    if cluster.model.spawn(command, cwd=ROOT).wait():
        raise ClusterError("the backup was not copied")


def _copy_backup(info: Mapping[str, str], name: str, count: int) -> None:
    import boto3

    client = boto3.client(
        "s3",
        endpoint_url=info["endpoint"],
        aws_access_key_id=info["access-key"],
        aws_secret_access_key=info["secret-key"],
    )
    bucket, path, now = info["bucket"], info["path"], datetime.now(UTC)
    data, manifest = (
        client.get_object(Bucket=bucket, Key=f"{path}/{each}")["Body"].read()
        for each in (name, f"{name}.json")
    )

    def copy(hours: int) -> None:
        older = f"{now - timedelta(hours=hours):%Y-%m-%dT%H:%M:%SZ}"
        fields = {**json.loads(manifest), "backup-id": older, "made-by": "schedule"}
        client.put_object(Bucket=bucket, Key=f"{path}/{older}", Body=data)
        client.put_object(Bucket=bucket, Key=f"{path}/{older}.json", Body=json.dumps(fields))

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(copy, range(1, count + 1)))


INPUTS: Mapping[str, Callable[[int, Cluster], None]] = {
    "applications": relate_applications,
    "users": add_users,
    "databases": add_databases,
    "backups": add_backups,
    "units": lambda count, cluster: cluster.model.scale_application(APP, count),
}

if __name__ == "__main__":
    # Only a process on the model's network can reach the store.
    _copy_backup(json.loads(sys.argv[1]), sys.argv[2], int(sys.argv[3]))
