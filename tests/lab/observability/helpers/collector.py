# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Prometheus that scrapes what the databags of ``metrics-endpoint`` say, as its charm would."""

from __future__ import annotations

import json
import re
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import LabError
from tests import prometheus
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.prometheus import Prometheus, Running

HERE = Path(__file__).parents[1]
ENDPOINT = "metrics-endpoint"
PORT = 9090
SCRAPE_S = 1
FOLLOW_EVERY_S = 0.5
SHORT = {"1m": "2s", "2m": "4s", "5m": "10s", "10m": "4s", "15m": "6s", "30m": "30s", "1h": "15s"}
"""In the place of the periods of the rules, so that a fault need not last for so long."""


def relate(cluster: Cluster) -> None:
    """Deploy who collects, and relate it."""
    cluster.model.deploy(HERE / "watcher-charm", app="watcher")
    cluster.model.integrate(f"{APP}:{ENDPOINT}", f"watcher:{ENDPOINT}")
    cluster.until(lambda: not_told(cluster))


def told(cluster: Cluster) -> dict[str, dict[str, str]]:
    """Return the databags of the relation, by application and unit; empty: there is none.

    Those of units that have left stay, and nobody reads them.
    """
    bags = cluster.model.databags(APP)
    found = next((bag for name, bag in bags.items() if name.startswith(ENDPOINT)), {})
    there = {APP, *cluster.units()}
    return {name: bag for name, bag in found.items() if name in there}


def not_told(cluster: Cluster) -> list[str]:
    """Say which unit, or the application, has told nothing yet."""
    bags = told(cluster)
    missing = [u for u in cluster.units() if "prometheus_scrape_unit_name" not in bags.get(u, {})]
    return missing + ([] if "scrape_jobs" in bags.get(APP, {}) else ["no jobs"])


def not_up(found: Prometheus, wanted: int = 3) -> list[str]:
    """Say which kind of node is not scraped on all units."""
    up = {
        kind: len(found.query(f'up{{kind="{kind}"}} == 1 and redis_up{{kind="{kind}"}} == 1'))
        for kind in ("redis", "sentinel")
    }
    return [f"{up} are up"] if set(up.values()) != {wanted} else []


def config(
    bags: Mapping[str, Mapping[str, str]], folder: Path, interval_s: float
) -> dict[str, Any]:
    """Return the configuration of Prometheus that follows from the databags.

    Args:
        bags: of the relation, by application and unit.
        folder: for the authorities.
        interval_s: how often it scrapes and looks at its rules.
    """
    topology = json.loads(bags[APP]["scrape_metadata"])
    common = {f"juju_{key}": topology[key] for key in ("model", "model_uuid", "application")}
    key = "prometheus_scrape_unit_address"
    addresses = {unit: bag[key] for unit, bag in sorted(bags.items()) if bag.get(key)}
    made = []
    for job in json.loads(bags[APP]["scrape_jobs"]):
        static = []
        for group in job["static_configs"]:
            for unit, address in addresses.items():
                labels = {**common, "juju_unit": unit, **group.get("labels", {})}
                targets = [each.replace("*", address) for each in group["targets"]]
                static.append({"targets": targets, "labels": labels})
        each = {**job, "static_configs": static}
        if "ca_file" in job.get("tls_config", {}):
            path = folder / f"{job['job_name']}-ca.pem"
            path.write_text(job["tls_config"]["ca_file"])
            each["tls_config"] = {**job["tls_config"], "ca_file": str(path)}
        made.append(each)
    times = {"scrape_interval": f"{interval_s}s", "evaluation_interval": f"{interval_s}s"}
    timeout = f"{min(interval_s, 10)}s"
    return {"global": {**times, "scrape_timeout": timeout}, "scrape_configs": made}


def shortened(rule: Mapping[str, Any]) -> dict[str, Any]:
    """Return a rule whose periods are shorter."""
    periods = re.compile(rf"\b({'|'.join(SHORT)})\b")
    found = dict(rule)
    for key in ("expr", "for"):
        if key in rule:
            found[key] = periods.sub(lambda each: SHORT[each[1]], rule[key])
    return found


@contextmanager
def watching(
    cluster: Cluster, folder: Path, interval_s: float = SCRAPE_S, short: bool = True
) -> Iterator[Prometheus]:
    """Run a Prometheus with the jobs and the rules that the charm has told.

    Args:
        cluster: which is related.
        folder: for its files.
        interval_s: how often it scrapes.
        short: whether the periods of the rules are shortened.
    """

    def wanted(bags: Mapping[str, Mapping[str, str]]) -> tuple[dict[str, Any], list[Any]]:
        groups = json.loads(bags[APP]["alert_rules"])["groups"]
        if short:
            groups = [{**each, "rules": [shortened(r) for r in each["rules"]]} for each in groups]
        made = config(bags, folder, interval_s)
        # The watcher charm rejects the other jobs.
        jobs = [job for job in made["scrape_configs"] if "ca" not in job.get("tls_config", {})]
        return {**made, "scrape_configs": jobs}, groups

    with prometheus.running(folder, cluster.model.spawn, PORT, *wanted(told(cluster))) as found:
        with _following(cluster, found, wanted):
            yield found


@contextmanager
def _following(
    cluster: Cluster,
    found: Running,
    wanted: Callable[[Mapping[str, Mapping[str, str]]], tuple[dict[str, Any], list[Any]]],
) -> Iterator[None]:
    """Have it do what the databags say, whenever they change: pods, jobs and rules do."""
    ended = threading.Event()

    def follow() -> None:
        before = None
        while not ended.wait(FOLLOW_EVERY_S):
            try:
                bags = told(cluster)
            except LabError:
                continue
            if bags != before and "scrape_jobs" in bags.get(APP, {}):
                found.follow(*wanted(bags))
                before = bags

    thread = threading.Thread(target=follow)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@dataclass
class Course:
    """When an alert did what, in seconds after its fault was done, and after it was ended."""

    alert: str
    fault: str
    pending_s: float | None = None
    firing_s: float | None = None
    cleared_s: float | None = None

    def row(self) -> str:
        """Return a row of a table."""
        times = (self.pending_s, self.firing_s, self.cleared_s)
        shown = ["–" if each is None else f"{each:.1f}" for each in times]
        return f"| *{self.alert}* | {self.fault} | {' | '.join(shown)} |"


def follow(
    found: Prometheus,
    alerts: tuple[str, ...],
    fault: str,
    do: Callable[[], object],
    undo: Callable[[], object],
    limit_s: float = 90.0,
) -> list[Course]:
    """Do a fault until all its alerts have fired, and end it until none does; fail if not so."""
    courses = {alert: Course(alert, fault) for alert in alerts}
    since_s = time.monotonic()
    # What is done may take its time, and what it raises may fire meanwhile.
    pool = ThreadPoolExecutor(1)
    doing, done_s = pool.submit(do), 0.0
    try:
        while any(each.firing_s is None for each in courses.values()):
            states, now_s = found.alerts(), time.monotonic() - since_s
            if doing.done():
                doing.result()
            else:
                done_s = now_s
            for alert, each in courses.items():
                if states.get(alert) and each.pending_s is None:
                    each.pending_s = now_s
                if "firing" in states.get(alert, ()) and each.firing_s is None:
                    each.firing_s = now_s
            assert now_s - done_s < limit_s, f"{fault}: {courses.values()} among {states}"
            time.sleep(0.2)
    finally:
        pool.shutdown()
        undo()
    since_s = time.monotonic()
    while any(each.cleared_s is None for each in courses.values()):
        states, now_s = found.alerts(), time.monotonic() - since_s
        for alert, each in courses.items():
            if alert not in states and each.cleared_s is None:
                each.cleared_s = now_s
        assert now_s < limit_s, f"{fault} has ended: {courses.values()} among {states}"
        time.sleep(0.2)
    return list(courses.values())
