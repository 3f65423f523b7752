# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure the hooks of each action and routine change: ``make bench-changes``.

It deploys three units. With ``--input``, it then makes the same changes again with large inputs.
"""

import os
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median

from lab.model import HookRecord
from lab.waiting import wait_until_clear
from trials import object_store, server_image
from trials.bench import runner
from trials.bench.hook_cost import update_status
from trials.bench.inputs import INPUTS
from trials.bench.runner import Report, Reports
from trials.ca import CertificateAuthority
from trials.cluster import APP, CONTAINERS, ROOT, Cluster
from trials.logs import LogMarks

UNITS = 3
LIMIT_S = 1800.0
IDLE_S = 6.0
"""A change is complete when all units have been active and idle for this long."""
ROUNDS = 7
"""How often ``update-status`` runs on the leader. Its row has the median."""
SIZES = {"memory": "1G", "cpu": "500m"}
"""The options of the README's deployment."""
HEAD = ("change", "hooks", "notices", "tools", "CPU s", *(f"{c} starts" for c in CONTAINERS), "s")


def _configure(config: Mapping[str, object]) -> Callable[[Cluster], object]:
    return lambda cluster: cluster.model.config(APP, config)


def _alternate(option: str, first: str, second: str) -> Callable[[Cluster], object]:
    def change(cluster: Cluster) -> None:
        is_first = cluster.model.config(APP).get(option) == first
        cluster.model.config(APP, {option: second if is_first else first})

    return change


def _action(name: str) -> Callable[[Cluster], object]:
    return lambda cluster: cluster.run(name)


def _scale(by: int) -> Callable[[Cluster], object]:
    return lambda cluster: cluster.model.scale_application(APP, cluster.status()["scale"] + by)


def _delete_primary(cluster: Cluster) -> None:
    model, unit, since = cluster.model, str(cluster.primary()), len(cluster.model.hooks())
    model.kill_pod(unit, graceful=True)
    # Until then, the unit may show the status from its old pod.
    cluster.until(lambda: [] if "start" in (h.name for h in model.hooks(since)) else [unit])


def _restore(cluster: Cluster) -> None:
    newest = cluster.run("list-backups")["backups"].splitlines()[2].split()[0]
    cluster.run("restore", {"backup-id": newest, "skip-backup": True})


_STORE_CHANGES: Mapping[str, Callable[[Cluster], object]] = {
    "create-backup": _action("create-backup"),
    "list-backups": _action("list-backups"),
    "restore": _restore,
}
CHANGES: Mapping[str, Callable[[Cluster], object]] = {
    "update-status": lambda cluster: [
        update_status(cluster.model, cluster.leader()) for _ in range(ROUNDS)
    ],
    "status": _action("status"),
    "check-service": _action("check-service"),
    **_STORE_CHANGES,
    "option": _alternate("maxmemory-policy", "allkeys-lru", "noeviction"),
    "switchover": _action("switchover"),
    "pre-refresh-check": _action("pre-refresh-check"),
    "rotate": _action("rotate-passwords"),
    "tls-on": _configure({"enable-tls": True, "tls-auth-clients": True}),
    "tls-off": _configure({"enable-tls": False, "tls-auth-clients": False}),
    "restart": _alternate("redis-conf", "tcp-backlog 600", "tcp-backlog 700"),
    "delete-primary": _delete_primary,
    "add-units": _scale(2),
    "remove-units": _scale(-2),
}


def _settle(cluster: Cluster) -> None:
    def problems() -> list[str]:
        busy = [u for u, each in cluster.units().items() if each["agent"]["current"] != "idle"]
        return cluster.not_active(cluster.status()["scale"]) + cluster.rolling() + busy

    wait_until_clear(problems, LIMIT_S, hold_s=IDLE_S)


def _timeline(name: str, hooks: Sequence[HookRecord]) -> Report:
    rows = [
        (
            f"{each.started - hooks[0].started:.1f}",
            each.unit,
            each.name,
            f"{each.wall_s:.1f}",
            f"{each.cpu_s:.2f}",
            " ".join(f"{tool}={n}" for tool, n in Counter(each.tools).most_common(3)),
        )
        for each in hooks
    ]
    return runner.tabulate((name, "unit", "hook", "s", "CPU s", "most used tools"), rows)


class Bench:
    """Measures changes of one application, and keeps a row for each."""

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self.rows: list[tuple[str, ...]] = []

    def measure(self, name: str, change: Callable[[Cluster], object]) -> Report:
        """Make a change, and return its timeline. The time is from its first hook to its last."""
        model = self._cluster.model
        since, logs = len(model.hooks()), LogMarks.now(model)
        change(self._cluster)
        _settle(self._cluster)
        hooks = [each for each in model.hooks(since) if each.unit.startswith(f"{APP}/")]
        hooks.sort(key=lambda each: each.started)
        if name == "update-status":
            ticks = [each for each in hooks if each.name == name]
            hooks = [each for each in ticks if each.cpu_s == median(t.cpu_s for t in ticks)][:1]
        notices = sum(each.name.endswith("custom-notice") for each in hooks)
        tools = sum(sum(each.tools.values()) for each in hooks)
        starts = [sum(n for f, n in logs.starts().items() if f.stem == c) for c in CONTAINERS]
        took_s = max(each.started + each.wall_s for each in hooks) - hooks[0].started
        cpu = f"{sum(each.cpu_s for each in hooks):.2f}"
        counts = map(str, (len(hooks), notices, tools, cpu, *starts))
        self.rows.append((name, *counts, f"{took_s:.1f}"))
        return _timeline(name, hooks)


def _measure_all(bench: Bench, cluster: Cluster, options: Namespace, folder: Path) -> Reports:
    files = CertificateAuthority("CA").issue("redis").write(folder)
    config = SIZES if options.sized else {}

    def deploy(_: Cluster) -> None:
        resources = {**files, **server_image.resources(cluster.charm)}
        cluster.model.deploy(cluster.charm, APP, UNITS, config, resources, trust=options.sized)

    def changes() -> Iterator[Report]:
        for name in options.change:
            yield bench.measure(name, CHANGES[name])
            if name == "rotate":
                # Fetch the new passwords.
                cluster.close()
                cluster.until_formed(cluster.status()["scale"])

    cluster.model.start({"update_status_s": 86_400, "profile": options.profile})
    yield bench.measure("deploy", deploy)
    cluster.until_formed(UNITS)
    cluster.model.elect(f"{APP}/0")
    with ExitStack() as stack:
        if {*options.change, *dict(options.input)} & {*_STORE_CHANGES, "backups"}:
            stack.enter_context(object_store.related(cluster.model, APP, folder))
            cluster.model.wait_idle()
        _settle(cluster)
        yield from changes()
        for name, count in options.input:
            yield bench.measure(f"{count} {name}", partial(INPUTS[name], count))
        if options.input:
            yield from changes()


def benchmark(options: Namespace, folder: Path) -> Reports:
    for number, charm in enumerate(filter(None, (options.charm, options.beside))):
        (own_folder := folder / str(number)).mkdir()
        with runner.destroying(Cluster(f"changes-{os.getpid()}", charm)) as cluster:
            bench = Bench(cluster)
            for timeline in _measure_all(bench, cluster, options, own_folder):
                if options.timeline:
                    yield timeline
        yield Report(f"\n{charm}")
        yield runner.tabulate(HEAD, bench.rows)


def _input(text: str) -> tuple[str, int]:
    name, _, count = text.partition("=")
    if name not in INPUTS or not count.isdecimal():
        raise ArgumentTypeError(f"expected NAME=COUNT, with one of {', '.join(INPUTS)}")
    return name, int(count)


if __name__ == "__main__":
    parser = ArgumentParser(prog="changes", description=__doc__)
    parser.add_argument("--charm", type=Path, default=ROOT, help="the charm's directory")
    parser.add_argument("--beside", type=Path, help="another revision of the charm, to compare")
    parser.add_argument("--change", nargs="*", choices=list(CHANGES), default=list(CHANGES))
    parser.add_argument("--input", nargs="+", type=_input, default=[], metavar="NAME=COUNT")
    parser.add_argument("--sized", action="store_true", help="deploy with trust, memory and cpu")
    parser.add_argument("--timeline", action="store_true", help="also print each hook")
    parser.add_argument("--profile", default="field", help="the lab's profile")
    runner.main(parser, benchmark)
