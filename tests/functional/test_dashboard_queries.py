# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The dashboard's queries, evaluated by promtool on the samples of two applications."""

import json
from pathlib import Path

from relations.observability import DASHBOARDS_FOLDER
from tests import prometheus

PANELS = json.loads((DASHBOARDS_FOLDER / "redis.json").read_text())["panels"]


def series(name: str, unit: str, **labels: str) -> str:
    application = unit.partition("/")[0]
    labels = {"juju_model_uuid": "u", "juju_application": application, "juju_unit": unit, **labels}
    return name + selector({"kind": "redis", **labels})


def selector(labels: dict[str, str]) -> str:
    return "{" + ",".join(f'{key}="{text}"' for key, text in labels.items()) + "}"


def assert_shows(
    folder: Path, title: str, samples: dict[str, int], *expected: tuple[dict[str, str], int]
) -> None:
    (query,) = (each["targets"][0]["expr"] for each in PANELS if each["title"] == title)
    shown = [
        {"labels": selector({"juju_model_uuid": "u", **labels}), "value": value}
        for labels, value in expected
    ]
    test = {
        "input_series": [{"series": name, "values": str(v)} for name, v in samples.items()],
        "promql_expr_test": [{"expr": query, "eval_time": "0m", "exp_samples": shown}],
    }
    (folder / "test.json").write_text(json.dumps({"tests": [{"interval": "1m", **test}]}))
    assert prometheus.promtool("test", "rules", folder / "test.json") == ""


def test_primaries_are_counted_for_each_application(tmp_path: Path):
    roles = {"a/0": "master", "a/1": "slave", "b/0": "master", "down/0": "slave"}
    samples = {series("redis_instance_info", unit, role=role): 1 for unit, role in roles.items()}
    samples |= {series("up", unit): 1 for unit in roles}
    counts = {"a": 1, "b": 1, "down": 0}
    expected = (({"juju_application": name}, count) for name, count in counts.items())
    assert_shows(tmp_path, "Primaries", samples, *expected)


def test_sentinels_of_different_applications_do_not_disagree(tmp_path: Path):
    named = {"a/0": "a-0", "a/1": "a-0", "split/0": "split-0", "split/1": "split-1"}
    samples = {
        series("redis_sentinel_master_status", unit, master_address=host): 1
        for unit, host in named.items()
    }
    expected = ({"juju_application": "a"}, 1), ({"juju_application": "split"}, 2)
    assert_shows(tmp_path, "Primaries that the Sentinels name", samples, *expected)


def test_distance_of_a_replica_comes_from_one_scrape_of_its_primary(tmp_path: Path):
    samples = {
        series("redis_master_repl_offset", "a/0"): 5000,
        series("redis_connected_slave_offset_bytes", "a/0", slave_ip="a-1"): 4900,
        # This replica is in a full sync, and has acknowledged nothing.
        series("redis_connected_slave_offset_bytes", "a/0", slave_ip="a-2"): 0,
        # The replica was scraped half a minute earlier.
        series("redis_master_repl_offset", "a/1"): 2000,
        series("redis_slave_repl_offset", "a/1"): 2000,
        series("redis_master_repl_offset", "b/0"): 90_000,
    }
    expected = {"juju_application": "a", "slave_ip": "a-1"}, 100
    assert_shows(tmp_path, "Behind the primary", samples, expected)
