# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers that rotate passwords while clients continuously write and log in."""

import threading
import time
from pathlib import Path

from tests.lab.helpers.lab_cluster import Cluster, cli
from tests.lab.security.helpers.checks import acl_denials, credentials, longest_gap_s
from tests.lab.security.helpers.rounds import gap_limit, maybe_kill_leader
from trials.clients.login import LoginLog
from trials.clients.process import ClientProcess

USERS = {
    "default": "redis-password",
    "sentinel-default": "sentinel-password",
    "operator": "operator-password",
    "replication": "replication-password",
    "sentinel": "watcher-password",
    "peers": "peers-password",
    "exporter": "exporter-password",
}


def passwords(cluster: Cluster) -> dict[str, str]:
    content = credentials(cluster)
    return {user: content[key] for user, key in USERS.items()}


def rotation_pending(cluster: Cluster, serial: int) -> list[str]:
    """Return a problem until all units have finished rotating to secret version ``serial``."""
    content = credentials(cluster)
    if content["next"] != "{}" or content["previous"] != "{}":
        return ["two passwords are valid"]
    if int(content["serial"]) < serial:
        return [f"the serial is {content['serial']}, not yet {serial}"]
    found = {
        name: cluster.peer_databags()[name].get("credentials-serial", "1")
        for name in cluster.units()
    }
    return [f"{n} has {s}" for n, s in found.items() if s != content["serial"]]


class LoginClients:
    """Clients that repeatedly log in to every node with the secret's current passwords."""

    def __init__(self, cluster: Cluster, folder: Path, count: int):
        self._cluster = cluster
        self._ended = threading.Event()
        units = len(cluster.units())
        settings = {"hosts": cluster.access.hosts[:units], "period_s": 0.02}
        self._clients = [
            ClientProcess(
                cluster.model.spawn,
                "trials.clients.login",
                cluster.access,
                log=folder / f"logins-{number}",
                settings=settings,
            )
            for number in range(count)
        ]
        self._thread = threading.Thread(target=self._track_passwords)
        self._thread.start()

    def _track_passwords(self) -> None:
        current = None
        while not self._ended.wait(0.05):
            content = credentials(self._cluster)
            now = (content["redis-password"], content["sentinel-password"])
            if now != current:
                current = now
                for client in self._clients:
                    client.reconfigure(redis_password=now[0], sentinel_password=now[1])

    def stop(self) -> None:
        self._ended.set()
        self._thread.join()
        for client in self._clients:
            client.stop()

    def failed(self) -> list[str]:
        found = []
        for client in self._clients:
            logins = LoginLog(client.log).read()
            assert len(logins) > 10, "this client hardly ever logged in"
            found += [f"{each.node}: {each.error}" for each in logins if each.error]
        return found


def rotate(cluster: Cluster, **params: str) -> int:
    """Start a rotation, and return the version number that the secret will have at its end."""
    serial = int(credentials(cluster)["serial"])
    cluster.run("rotate-passwords", params)
    return serial + 3


def accepts(cluster: Cluster, unit: str, kind: str, user: str, password: str) -> bool:
    text = f"AUTH {user} {password}\n"
    result = cluster.model.exec(unit, kind, cli(kind), stdin=text)
    return result.stdout.startswith("OK")


def rotate_all_and_check(cluster: Cluster, folder: Path, number: int = 0, clients: int = 4) -> str:
    """Rotate all passwords, assert that no login is rejected, and return the action result."""
    before, serial = passwords(cluster), int(credentials(cluster)["serial"])
    logins = LoginClients(cluster, folder, clients)
    try:
        started_s = time.monotonic()
        result = cluster.model.run(cluster.leader(), "rotate-passwords")
        assert result.status == "completed", result
        killed = maybe_kill_leader(cluster, number)
        cluster.until(lambda: rotation_pending(cluster, serial + 3))
        gap_s = longest_gap_s(cluster, started_s)
    finally:
        logins.stop()
    after = passwords(cluster)
    assert all(before[user] != after[user] for user in USERS)
    cluster.refresh_credentials()
    failures = logins.failed()
    if killed:
        # Connection errors are expected after a pod kill; authentication errors are not.
        failures = [each for each in failures if "WRONGPASS" in each or "NOAUTH" in each]
    assert failures == []
    assert acl_denials(cluster) == []
    print(f"rotation {number}: longest gap {gap_s:.3f} s, killed: {killed}")
    assert killed or gap_s < gap_limit(strict_s=0.2, loose_s=4.0)
    for unit in cluster.units():
        assert not accepts(cluster, unit, "redis", "default", before["default"])
        assert not accepts(cluster, unit, "sentinel", "default", before["sentinel-default"])
        cluster.ask(unit, "redis", "ACL LOG RESET")
        cluster.ask(unit, "sentinel", "ACL LOG RESET")
    return repr(result)
