# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A rotation of the passwords, while clients write and log in all the time."""

from __future__ import annotations

import threading
import time
from pathlib import Path

from tests.lab.helpers.lab_cluster import cli
from tests.lab.security.helpers.checks import longest_gap_s, refused, secret
from tests.lab.security.helpers.rounds import bar, disturb
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.clients.login import LoginLog
from trials.clients.process import ClientProcess

CLIENTS = 4
USERS = {
    "default": "redis-password",
    "sentinel-default": "sentinel-password",
    "operator": "operator-password",
    "replication": "replication-password",
    "sentinel": "watcher-password",
    "peers": "peers-password",
    "exporter": "exporter-password",
}


def passwords(cluster: TlsCluster) -> dict[str, str]:
    content = secret(cluster)
    return {user: content[key] for user, key in USERS.items()}


def not_settled(cluster: TlsCluster, serial: int) -> list[str]:
    """Return what is still to happen before the state of that serial holds everywhere."""
    content = secret(cluster)
    if content["next"] != "{}" or content["previous"] != "{}":
        return ["two passwords are valid"]
    if int(content["serial"]) < serial:
        return [f"the serial is {content['serial']}, not yet {serial}"]
    found = {name: cluster.bags()[name].get("credentials-serial", "1") for name in cluster.units()}
    return [f"{n} has {s}" for n, s in found.items() if s != content["serial"]]


class Logins:
    """Clients that log in to every node all the time, with the passwords of the secret."""

    def __init__(self, cluster: TlsCluster, folder: Path):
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
            for number in range(CLIENTS)
        ]
        self._thread = threading.Thread(target=self._follow)
        self._thread.start()

    def _follow(self) -> None:
        told = None
        while not self._ended.wait(0.05):
            content = secret(self._cluster)
            now = (content["redis-password"], content["sentinel-password"])
            if now != told:
                told = now
                for client in self._clients:
                    client.tell(redis_password=now[0], sentinel_password=now[1])

    def end(self) -> None:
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


def rotate(cluster: TlsCluster, **params: str) -> int:
    """Start a rotation and return the serial at which it is over."""
    serial = int(secret(cluster)["serial"])
    result = cluster.model.run(cluster.leader(), "rotate-passwords", params)
    assert result.status == "completed", result
    return serial + 3


def accepts(cluster: TlsCluster, unit: str, kind: str, user: str, password: str) -> bool:
    text = f"AUTH {user} {password}\n"
    done = cluster.model.exec(unit, kind, cli(kind), stdin=text)
    return done.stdout.startswith("OK")


def all_change_and_nobody_is_refused(cluster: TlsCluster, folder: Path, number: int = 0) -> str:
    """Rotate all passwords in the round of that number, and return what the action said."""
    before, serial = passwords(cluster), int(secret(cluster)["serial"])
    logins = Logins(cluster, folder)
    try:
        started_s = time.monotonic()
        result = cluster.model.run(cluster.leader(), "rotate-passwords")
        assert result.status == "completed", result
        killed = disturb(cluster, number)
        cluster.until(lambda: not_settled(cluster, serial + 3))
        gap_s = longest_gap_s(cluster, started_s)
    finally:
        logins.end()
    after = passwords(cluster)
    assert all(before[user] != after[user] for user in USERS)
    cluster.follow_passwords()
    wrong = logins.failed()
    if killed:
        # A pod that is not there refuses connections; no node may refuse a password.
        wrong = [each for each in wrong if "WRONGPASS" in each or "NOAUTH" in each]
    assert wrong == []
    assert refused(cluster) == []
    print(f"rotation {number}: longest gap {gap_s:.3f} s, killed: {killed}")
    assert killed or gap_s < bar(strict_s=0.2, loose_s=4.0)
    for unit in cluster.units():
        assert not accepts(cluster, unit, "redis", "default", before["default"])
        assert not accepts(cluster, unit, "sentinel", "default", before["sentinel-default"])
        cluster.ask(unit, "redis", "ACL LOG RESET")
        cluster.ask(unit, "sentinel", "ACL LOG RESET")
    return repr(result)
