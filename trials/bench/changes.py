# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Count the hooks and restarts of each routine change of three units: ``make bench-changes``."""

import argparse
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from tempfile import TemporaryDirectory

from lab import Model
from lab.waiting import wait_until_clear
from trials.ca import CertificateAuthority
from trials.clients import table
from trials.cluster import APP, CONTAINERS, ROOT, Cluster, ClusterError
from trials.logs import LogMarks

UNITS = 3
LIMIT_S = 1800.0
IDLE_S = 10.0
"""A change is complete when all units have been active and idle for this long."""


def _set_tls(is_on: bool) -> Callable[[Model], object]:
    return lambda model: model.config(APP, {"enable-tls": is_on, "tls-auth-clients": is_on})


def _run_action(action: str) -> Callable[[Model], None]:
    def run(model: Model) -> None:
        result = model.run(f"{APP}/0", action)
        if result.status != "completed":
            raise ClusterError(f"{action} failed: {result.message}")

    return run


CHANGES: Mapping[str, Callable[[Model], object]] = {
    "option": lambda model: model.config(APP, {"maxmemory-policy": "allkeys-lru"}),
    "switchover": _run_action("switchover"),
    "rotate": _run_action("rotate-passwords"),
    "tls-on": _set_tls(True),
    "tls-off": _set_tls(False),
    "restart": lambda model: model.config(APP, {"redis-conf": "tcp-backlog 600"}),
    "add-unit": lambda model: model.scale_application(APP, UNITS + 1),
    "remove-unit": lambda model: model.scale_application(APP, UNITS),
}


def _settle(cluster: Cluster, units: int) -> None:
    def problems() -> list[str]:
        busy = [u for u, each in cluster.units().items() if each["agent"]["current"] != "idle"]
        return cluster.not_active(units) + busy

    wait_until_clear(problems, LIMIT_S, hold_s=IDLE_S)


def measure(cluster: Cluster, name: str) -> tuple[str, ...]:
    """Make a change, and return its hooks, notices, starts of each server, and seconds."""
    model = cluster.model
    since, logs, began_s = len(model.hooks()), LogMarks.now(model), time.monotonic()
    CHANGES[name](model)
    _settle(cluster, UNITS + (name == "add-unit"))
    took_s, hooks = time.monotonic() - began_s - IDLE_S, model.hooks(since)
    notices = sum(hook.name.endswith("custom-notice") for hook in hooks)
    starts = [sum(n for path, n in logs.starts().items() if path.stem == c) for c in CONTAINERS]
    return (*map(str, (len(hooks), notices, *starts)), f"{took_s:.0f}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="changes", description=__doc__)
    parser.add_argument("--beside", type=Path, help="another revision of the charm, to compare")
    parser.add_argument("--change", nargs="+", choices=list(CHANGES), default=list(CHANGES))
    parser.add_argument("--profile", default="field", help="the lab's profile for the changes")
    options = parser.parse_args()
    charms = {"this": ROOT, **({"beside": options.beside} if options.beside else {})}
    settings = {"update_status_s": 86_400}
    clusters = {n: Cluster(f"changes-{n}", charm, settings) for n, charm in charms.items()}
    try:
        for cluster in clusters.values():
            with TemporaryDirectory() as folder:
                cluster.form(UNITS, CertificateAuthority("CA").issue("redis").write(Path(folder)))
            cluster.model.elect(f"{APP}/0")
            _settle(cluster, UNITS)
            cluster.model.settings({"profile": options.profile})
        rows = [(c, n, *measure(each, c)) for c in options.change for n, each in clusters.items()]
    finally:
        for cluster in clusters.values():
            cluster.destroy()
    starts = [f"{each} starts" for each in CONTAINERS]
    print(table.render(("change", "charm", "hooks", "notices", *starts, "s"), rows))


if __name__ == "__main__":
    main()
