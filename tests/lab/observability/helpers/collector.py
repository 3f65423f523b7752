# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Prometheus configured from the ``metrics-endpoint`` databags, as prometheus-k8s does."""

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
from lab.waiting import wait_until_clear
from tests import prometheus
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.prometheus import Prometheus, Running

HERE = Path(__file__).parents[1]
ENDPOINT = "metrics-endpoint"
PORT = 9090
DEFAULT_INTERVAL_S = 60
"""Prometheus' default. A test that asks for less overrides the charm's own interval."""
SCRAPE_S = 1
RELOAD_INTERVAL_S = 0.5
SHORT_DURATIONS = {
    "1m": "2s",
    "2m": "4s",
    "5m": "10s",
    "10m": "4s",
    "15m": "6s",
    "30m": "30s",
    "1h": "15s",
}
"""Shorter replacements for the durations in alert rules, so that alerts fire in seconds."""


def relate(cluster: Cluster) -> None:
    """Deploy the watcher charm, relate it, and wait for the scrape jobs."""
    cluster.model.deploy(HERE / "watcher-charm", app="watcher")
    cluster.model.integrate(f"{APP}:{ENDPOINT}", f"watcher:{ENDPOINT}")
    cluster.until(lambda: unpublished(cluster))


def databags(cluster: Cluster) -> dict[str, dict[str, str]]:
    """Return the metrics relation's databags of the application and its current units."""
    bags = cluster.model.databags(APP)
    found = next((bag for name, bag in bags.items() if name.startswith(ENDPOINT)), {})
    current = {APP, *cluster.units()}
    return {name: bag for name, bag in found.items() if name in current}


def unpublished(cluster: Cluster) -> list[str]:
    """Return a problem for each databag that has no scrape data yet."""
    bags = databags(cluster)
    problems = [u for u in cluster.units() if "prometheus_scrape_unit_name" not in bags.get(u, {})]
    return problems + ([] if "scrape_jobs" in bags.get(APP, {}) else ["no jobs"])


def not_up(found: Prometheus, wanted: int = 3) -> list[str]:
    """Return a problem unless ``wanted`` Redis targets and as many Sentinel targets are up."""
    up = {
        kind: len(found.query(f'up{{kind="{kind}"}} == 1 and redis_up{{kind="{kind}"}} == 1'))
        for kind in ("redis", "sentinel")
    }
    return [f"{up} are up"] if set(up.values()) != {wanted} else []


def config(
    bags: Mapping[str, Mapping[str, str]], folder: Path, interval_s: float
) -> dict[str, Any]:
    """Build a Prometheus config from the relation's databags; write CA files to ``folder``."""
    topology = json.loads(bags[APP]["scrape_metadata"])
    common = {f"juju_{key}": topology[key] for key in ("model", "model_uuid", "application")}
    key = "prometheus_scrape_unit_address"
    addresses = {unit: bag[key] for unit, bag in sorted(bags.items()) if bag.get(key)}
    created = []
    for job in json.loads(bags[APP]["scrape_jobs"]):
        static = []
        for group in job["static_configs"]:
            for unit, address in addresses.items():
                labels = {**common, "juju_unit": unit, **group.get("labels", {})}
                targets = [each.replace("*", address) for each in group["targets"]]
                static.append({"targets": targets, "labels": labels})
        each = {**job, "static_configs": static}
        if interval_s < DEFAULT_INTERVAL_S:
            each.pop("scrape_interval", None)
        if "ca_file" in job.get("tls_config", {}):
            path = folder / f"{job['job_name']}-ca.pem"
            path.write_text(job["tls_config"]["ca_file"])
            each["tls_config"] = {**job["tls_config"], "ca_file": str(path)}
        created.append(each)
    times = {"scrape_interval": f"{interval_s}s", "evaluation_interval": f"{interval_s}s"}
    timeout = f"{min(interval_s, 10)}s"
    return {"global": {**times, "scrape_timeout": timeout}, "scrape_configs": created}


def shortened(rule: Mapping[str, Any]) -> dict[str, Any]:
    """Return the rule with shortened durations."""
    periods = re.compile(rf"\b({'|'.join(SHORT_DURATIONS)})\b")
    found = dict(rule)
    for key in ("expr", "for"):
        if key in rule:
            found[key] = periods.sub(lambda each: SHORT_DURATIONS[each[1]], rule[key])
    found["expr"] = found["expr"].replace("< 3600", "< 45")  # The age of a timestamp.
    return found


@contextmanager
def scraping(
    cluster: Cluster, folder: Path, interval_s: float = SCRAPE_S, short: bool = True
) -> Iterator[Prometheus]:
    """Run Prometheus with the charm's scrape jobs and rules; ``short`` makes alerts fire early."""

    def wanted(bags: Mapping[str, Mapping[str, str]]) -> tuple[dict[str, Any], list[Any]]:
        groups = json.loads(bags[APP]["alert_rules"])["groups"]
        if short:
            groups = [{"name": g["name"], "rules": [*map(shortened, g["rules"])]} for g in groups]
        created = config(bags, folder, interval_s)
        # The watcher charm rejects jobs with an inline CA.
        jobs = [job for job in created["scrape_configs"] if "ca" not in job.get("tls_config", {})]
        return {**created, "scrape_configs": jobs}, groups

    with prometheus.running(
        folder, cluster.model.spawn, PORT, *wanted(databags(cluster))
    ) as found:
        with _reloading(cluster, found, wanted):
            yield found


@contextmanager
def _reloading(
    cluster: Cluster,
    found: Running,
    wanted: Callable[[Mapping[str, Mapping[str, str]]], tuple[dict[str, Any], list[Any]]],
) -> Iterator[None]:
    """Reconfigure Prometheus whenever the databags change."""
    ended = threading.Event()

    def follow() -> None:
        before = None
        while not ended.wait(RELOAD_INTERVAL_S):
            try:
                bags = databags(cluster)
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
class AlertTiming:
    """How long an alert takes to become pending, to fire, and to clear once the fault is over."""

    alert: str
    fault: str
    pending_s: float | None = None
    firing_s: float | None = None
    cleared_s: float | None = None

    def row(self) -> str:
        """Format the timings as a Markdown table row."""
        times = (self.pending_s, self.firing_s, self.cleared_s)
        shown = ["–" if each is None else f"{each:.1f}" for each in times]
        return f"| *{self.alert}* | {self.fault} | {' | '.join(shown)} |"


def time_alerts(
    found: Prometheus,
    alerts: tuple[str, ...],
    fault: str,
    inject: Callable[[], object],
    undo: Callable[[], object],
    limit_s: float = 90.0,
) -> list[AlertTiming]:
    """Inject a fault and wait for its alerts to fire, then undo it and wait for them to clear."""
    timings = {alert: AlertTiming(alert, fault) for alert in alerts}
    since_s = time.monotonic()

    def not_firing() -> list[str]:
        states, now_s = found.alerts(), time.monotonic() - since_s
        for alert, each in timings.items():
            if states.get(alert) and each.pending_s is None:
                each.pending_s = now_s
            if "firing" in states.get(alert, ()) and each.firing_s is None:
                each.firing_s = now_s
        return [f"{each} among {states}" for each in timings.values() if each.firing_s is None]

    def not_cleared() -> list[str]:
        states, now_s = found.alerts(), time.monotonic() - since_s
        for alert, each in timings.items():
            if alert not in states and each.cleared_s is None:
                each.cleared_s = now_s
        return [f"{each} among {states}" for each in timings.values() if each.cleared_s is None]

    try:
        # Alerts can fire during a slow injection, which does not count towards the time limit.
        with ThreadPoolExecutor(1) as pool:
            injection = pool.submit(inject)
            wait_until_clear(lambda: [] if injection.done() else not_firing(), float("inf"))
            injection.result()
        wait_until_clear(not_firing, limit_s)
    finally:
        undo()
    since_s = time.monotonic()
    wait_until_clear(not_cleared, limit_s)
    return list(timings.values())
