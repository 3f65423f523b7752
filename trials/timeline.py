# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Print the timeline of a trial from its saved logs: ``python -m trials.timeline FOLDER``.

It shows when Pebble and its services started, how the pod agent chose each Redis's role, when
Redis was ready and in sync, and Sentinel's events. Logs are saved for failed trials, or with
``--keep``.
"""

import argparse
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from trials.clients.table import render

UP = "Pebble is up"
EVENT_PATTERNS = (
    (UP, r"\[pebble\] Started daemon"),
    ("{0} starts", r'\[pebble\] Service "(\w+)" starting'),
    ("guarded start: {0}", r"guarded start: (.*)"),
    ("Redis serves", r"Ready to accept connections"),
    ("sync started", r"MASTER <-> REPLICA sync started"),
    ("is in sync", r"MASTER <-> REPLICA sync: Finished with success"),
    ("{0} does not resolve", r"Failed to resolve hostname '([^.']*)"),
    ("{0}", r"\[sentinel\] .* ([+-](?:[so]down|try-failover|switch-master|failover-)\S* \S+)"),
)
"""Pairs of an event label and the pattern of its log line."""


@dataclass(frozen=True, order=True)
class Event:
    """A log event, with its Unix time and its pod and container."""

    at_s: float
    container: str
    label: str


def read_events(folder: Path) -> Iterator[Event]:
    """Yield the events in a folder's container logs, unsorted."""
    for path in folder.glob("*-*.log"):
        for line in path.read_text(errors="replace").splitlines():
            stamp, _, text = line.partition(" ")
            for label, pattern in EVENT_PATTERNS:
                if found := re.search(pattern, text):
                    at_s = datetime.fromisoformat(stamp).timestamp()
                    yield Event(at_s, path.stem, _short(label.format(*found.groups())))
                    break


def _short(text: str) -> str:
    """Replace cluster FQDNs with pod names."""
    return re.sub(r"([\w-]+)(?:\.[\w-]+)+\.svc\.[\w.-]+", r"\1", text)


def rows(folder: Path) -> list[tuple[str, str, str]]:
    """Return rows of (seconds since the first event, container, label), without repeats."""
    found: list[tuple[str, str, str]] = []
    seen: set[tuple[str, str]] = set()
    ordered = sorted(read_events(folder))
    for event in ordered:
        if event.label == UP:
            # The container has restarted, so its events no longer count as repeats.
            seen = {each for each in seen if each[0] != event.container}
        if (event.container, event.label) not in seen:
            seen.add((event.container, event.label))
            seconds = event.at_s - ordered[0].at_s
            found.append((f"{seconds:.2f}", event.container, event.label))
    return found


def main() -> None:
    parser = argparse.ArgumentParser(prog="timeline", description=__doc__)
    parser.add_argument("folder", type=Path, help="the saved logs of one trial")
    folder = parser.parse_args().folder
    trial = json.loads((folder / "trial.json").read_text())
    print(f"{trial['name']}, {trial['units']} units: gap {trial['gap_s']:.2f} s")
    print("\n".join(trial["story"]))
    print(render(("s", "container", "event"), rows(folder)))


if __name__ == "__main__":
    main()
