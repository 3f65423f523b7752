# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A move from a bare Redis under writes, beside a plain REPLICAOF: ``make move``."""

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
LONGEST_STANDSTILL_S = 2.0
MOST_TIMES_PLAIN = 1.5


def until_copied(replica: Node, keys: int) -> None:
    """Wait until a Redis has its link and so many keys."""

    def missing() -> list[str]:
        info = replica.info()
        has = int(info.get("db0", "keys=0").partition(",")[0].removeprefix("keys="))
        is_done = info.get("master_link_status") == "up" and has >= keys
        return [] if is_done else [f"{replica.host} has {has} of {keys} keys"]

    sides.until(missing)


def plain_copy_s(model: Model, folder: Path, source: Node, keys: int) -> float:
    """Return how long a bare Redis with an append-only file takes to copy the source."""
    options = ("--appendonly", "yes", "--masterauth", source.password)
    with sides.bare_redis(model, folder, *options, port=PLAIN_PORT) as plain:
        began_s = time.monotonic()
        plain.ask(f"REPLICAOF {source.host} {source.port}")
        until_copied(plain, keys)
        taken_s = time.monotonic() - began_s
        plain.ask("SHUTDOWN NOSAVE FORCE")
    return taken_s


def measure(model: Model, folder: Path, size_mb: int, units: int) -> list[tuple[str, str, bool]]:
    """Move in as docs/how-to/move-in.md says; return each figure, and whether it is good."""
    app = Application(model, APP).deploy(units)
    app.until_active()
    primary, writers = app.redis(app.primary()), SideWriters(model, folder)
    with sides.bare_redis(model, folder / "source") as source:
        source.fill(size_mb)
        wanted = source.checksum()
        writers.start("old", source)
        writers.until_served("old")
        plain_s = plain_copy_s(model, folder / "plain", source, wanted.keys)

        named_s = time.monotonic()
        app.name_source(sides.secret_of(source))
        sides.until(lambda: [] if source.info()["sync_full"] != "1" else ["no copy has begun"])
        checked_s = time.monotonic()
        until_copied(primary, wanted.keys)
        copied_s = time.monotonic()
        app.until_following()
        following_s = time.monotonic()
        copies = int(source.info()["sync_full"]) - 1

        writers.start("new", app.service)
        app.run("promote-to-primary")
        writers.until_served("new")
        app.until_serving()
        writers.stop()
    nodes = [app.redis(unit) for unit in app.units()]
    equal = sum(node.checksum() == wanted for node in nodes)
    lost = [each for node in nodes for each in writers.lost(node)]
    turns = writers.turns()
    still_s = turns[1].first_s - turns[0].last_s
    times = (copied_s - named_s) / plain_s
    return [
        ("first copy by a plain REPLICAOF", f"{plain_s:.1f} s", True),
        ("from the option until the copy begins", f"{checked_s - named_s:.1f} s", True),
        ("until the primary has the data", f"{copied_s - named_s:.1f} s", True),
        ("  times the plain copy", f"{times:.2f}", times <= MOST_TIMES_PLAIN),
        ("until all units have them, at rest", f"{following_s - named_s:.1f} s", True),
        ("full copies that the source sent", str(copies), copies == 1),
        (
            "writes stand still at the promotion",
            f"{still_s:.2f} s",
            still_s <= LONGEST_STANDSTILL_S,
        ),
        ("who acknowledged writes", ", ".join(writers.order()[:4]), len(turns) == 2),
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
