# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark a live migration from a standalone Redis: ``make bench-migration``.

The baseline is a full sync with a plain REPLICAOF.
"""

import time
from argparse import ArgumentParser, Namespace
from pathlib import Path

from lab import Model
from trials import sides
from trials.bench import runner
from trials.bench.runner import Figure, Reports
from trials.cluster import APP
from trials.sides import Application, Node, SideWriters

PLAIN_PORT = 7000
MAX_WRITE_GAP_S = 2.0
MAX_SYNC_RATIO = 1.5


def wait_until_synced(replica: Node, keys: int) -> None:
    """Wait until a replica's link is up and it has at least ``keys`` keys."""

    def problems() -> list[str]:
        info = replica.info()
        has = int(info.get("db0", "keys=0").partition(",")[0].removeprefix("keys="))
        is_done = info.get("master_link_status") == "up" and has >= keys
        return [] if is_done else [f"{replica.host} has {has} of {keys} keys"]

    sides.until(problems)


def plain_sync_s(model: Model, folder: Path, source: Node, keys: int) -> float:
    """Return how long a standalone Redis with AOF takes for a full sync from the source."""
    options = ("--appendonly", "yes", "--masterauth", source.password)
    with sides.bare_redis(model, folder, *options, port=PLAIN_PORT) as plain:
        began_s = time.monotonic()
        plain.ask(f"REPLICAOF {source.host} {source.port}")
        wait_until_synced(plain, keys)
        taken_s = time.monotonic() - began_s
        plain.ask("SHUTDOWN NOSAVE FORCE")
    return taken_s


def measure(model: Model, folder: Path, size_mb: int, units: int) -> list[Figure]:
    """Migrate as in docs/how-to/standby.md, and measure each step."""
    app = Application(model, APP).deploy(units)
    app.until_active()
    primary, writers = app.redis(app.primary()), SideWriters(model, folder)
    with sides.bare_redis(model, folder / "source") as source:
        source.fill(size_mb)
        wanted = source.checksum()
        writers.start("old", source)
        writers.until_served("old")
        plain_s = plain_sync_s(model, folder / "plain", source, wanted.keys)

        configured_s = time.monotonic()
        app.set_source(sides.source_secret(source))
        sides.until(lambda: [] if source.info()["sync_full"] != "1" else ["no full sync yet"])
        started_s = time.monotonic()
        wait_until_synced(primary, wanted.keys)
        synced_s = time.monotonic()
        app.until_standby()
        ready_s = time.monotonic()
        full_syncs = int(source.info()["sync_full"]) - 1

        writers.start("new", app.service)
        app.run("promote-to-primary")
        writers.until_served("new")
        app.until_serving()
        writers.stop()
    nodes = [app.redis(unit) for unit in app.units()]
    equal = sum(node.checksum() == wanted for node in nodes)
    lost = [each for node in nodes for each in writers.lost(node)]
    turns = writers.turns()
    gap_s = turns[1].first_s - turns[0].last_s
    ratio = (synced_s - configured_s) / plain_s
    checked = f"units with the checksum of {wanted.keys} keys"
    return [
        Figure("full sync with a plain REPLICAOF", f"{plain_s:.1f} s"),
        Figure("from replicate-from until the sync starts", f"{started_s - configured_s:.1f} s"),
        Figure("until the primary has the data", f"{synced_s - configured_s:.1f} s"),
        Figure("  ratio to the plain sync", f"{ratio:.2f}", is_met=ratio <= MAX_SYNC_RATIO),
        Figure("until all units are in sync and idle", f"{ready_s - configured_s:.1f} s"),
        Figure("full syncs from the source", str(full_syncs), is_met=full_syncs == 1),
        Figure("write gap at the promotion", f"{gap_s:.2f} s", is_met=gap_s <= MAX_WRITE_GAP_S),
        Figure("writable sides, in order", ", ".join(writers.order()[:4]), is_met=len(turns) == 2),
        Figure("acknowledged writes lost", "; ".join(lost) or "none", is_met=not lost),
        Figure(checked, f"{equal} of {units}", is_met=equal == units),
    ]


def benchmark(options: Namespace, folder: Path) -> Reports:
    with runner.destroying(Model("move")) as model:
        model.destroy()
        figures = measure(model, folder, options.mb, options.units)
    yield runner.judge((f"{options.mb} MB", "", ""), figures)


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--mb", type=int, default=500, help="the size of the data")
    parser.add_argument("--units", type=int, default=3)
    runner.main(parser, benchmark)
