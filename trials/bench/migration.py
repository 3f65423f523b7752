# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark a live migration from a standalone Redis: ``make bench-migration``.

The baseline is a full sync with a plain REPLICAOF.
"""

import argparse
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from lab import Model
from trials import sides
from trials.clients import table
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


def measure(model: Model, folder: Path, size_mb: int, units: int) -> list[tuple[str, str, bool]]:
    """Migrate as in docs/how-to/standby.md; return rows of (label, value, target met)."""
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
        sync_started_s = time.monotonic()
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
    return [
        ("full sync with a plain REPLICAOF", f"{plain_s:.1f} s", True),
        (
            "from replicate-from until the sync starts",
            f"{sync_started_s - configured_s:.1f} s",
            True,
        ),
        ("until the primary has the data", f"{synced_s - configured_s:.1f} s", True),
        ("  ratio to the plain sync", f"{ratio:.2f}", ratio <= MAX_SYNC_RATIO),
        ("until all units are in sync and idle", f"{ready_s - configured_s:.1f} s", True),
        ("full syncs from the source", str(full_syncs), full_syncs == 1),
        (
            "write gap at the promotion",
            f"{gap_s:.2f} s",
            gap_s <= MAX_WRITE_GAP_S,
        ),
        ("writable sides, in order", ", ".join(writers.order()[:4]), len(turns) == 2),
        ("acknowledged writes lost", "; ".join(lost) or "none", not lost),
        (f"units with the checksum of {wanted.keys} keys", f"{equal} of {units}", equal == units),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mb", type=int, default=500, help="the size of the data")
    parser.add_argument("--units", type=int, default=3)
    arguments = parser.parse_args()
    model = Model("move")
    model.destroy()
    with TemporaryDirectory() as folder:
        try:
            figures = measure(model, Path(folder), arguments.mb, arguments.units)
        finally:
            model.destroy()
    rows = [(name, text, "" if is_good else "MISSED") for name, text, is_good in figures]
    print(table.render((f"{arguments.mb} MB", "", ""), rows))
    return 0 if all(is_good for _, _, is_good in figures) else 1


if __name__ == "__main__":
    sys.exit(main())
