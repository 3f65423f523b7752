# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Count the hooks and restarts of each routine change of three units: ``make bench-changes``."""

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path

from lab.waiting import wait_until_clear
from trials.bench import runner
from trials.bench.runner import Reports
from trials.ca import CertificateAuthority
from trials.cluster import APP, CONTAINERS, ROOT, Cluster
from trials.logs import LogMarks

UNITS = 3
LIMIT_S = 1800.0
IDLE_S = 10.0
"""A change is complete when all units have been active and idle for this long."""


def _configure(config: Mapping[str, object]) -> Callable[[Cluster], object]:
    return lambda cluster: cluster.model.config(APP, config)


CHANGES: Mapping[str, Callable[[Cluster], object]] = {
    "option": _configure({"maxmemory-policy": "allkeys-lru"}),
    "switchover": lambda cluster: runner.run_action(cluster, "switchover"),
    "rotate": lambda cluster: runner.run_action(cluster, "rotate-passwords"),
    "tls-on": _configure({"enable-tls": True, "tls-auth-clients": True}),
    "tls-off": _configure({"enable-tls": False, "tls-auth-clients": False}),
    "restart": _configure({"redis-conf": "tcp-backlog 600"}),
    "add-unit": lambda cluster: cluster.model.scale_application(APP, UNITS + 1),
    "remove-unit": lambda cluster: cluster.model.scale_application(APP, UNITS),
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
    CHANGES[name](cluster)
    _settle(cluster, UNITS + (name == "add-unit"))
    took_s, hooks = time.monotonic() - began_s - IDLE_S, model.hooks(since)
    notices = sum(hook.name.endswith("custom-notice") for hook in hooks)
    starts = [sum(n for path, n in logs.starts().items() if path.stem == c) for c in CONTAINERS]
    return (*map(str, (len(hooks), notices, *starts)), f"{took_s:.0f}")


def benchmark(options: Namespace, folder: Path) -> Reports:
    charms = {"this": ROOT, **({"beside": options.beside} if options.beside else {})}
    files = CertificateAuthority("CA").issue("redis").write(folder)
    settings = {"update_status_s": 86_400}
    clusters: dict[str, Cluster] = {}
    with ExitStack() as stack:
        for name, charm in charms.items():
            model = f"changes-{name}"
            deployed = runner.deployed(model, UNITS, files, charm=charm, settings=settings)
            cluster = clusters[name] = stack.enter_context(deployed)
            cluster.model.elect(f"{APP}/0")
            _settle(cluster, UNITS)
            cluster.model.settings({"profile": options.profile})
        rows = [(c, n, *measure(each, c)) for c in options.change for n, each in clusters.items()]
    starts = [f"{each} starts" for each in CONTAINERS]
    yield runner.tabulate(("change", "charm", "hooks", "notices", *starts, "s"), rows)


if __name__ == "__main__":
    parser = ArgumentParser(prog="changes", description=__doc__)
    parser.add_argument("--beside", type=Path, help="another revision of the charm, to compare")
    parser.add_argument("--change", nargs="+", choices=list(CHANGES), default=list(CHANGES))
    parser.add_argument("--profile", default="field", help="the lab's profile for the changes")
    runner.main(parser, benchmark)
