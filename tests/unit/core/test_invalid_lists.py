# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The status for an invalid list names the entry to correct."""

from pathlib import Path

import pytest
import yaml

from core.parsers import metrics_keys, options

CONFIG = yaml.safe_load((Path(__file__).parents[3] / "config.yaml").read_text())
DEFAULTS = {name: option.get("default") for name, option in CONFIG["options"].items()}
KEYS = [f"queue:{number}" for number in range(metrics_keys.MAX_KEYS + 2)]


@pytest.mark.parametrize(
    ("name", "value", "entry"),
    [
        ("metrics-keys", "celery, db1 = queue:default, queue:urgent, jobs:*, mail", "jobs:*"),
        ("metrics-keys", ",".join(KEYS), KEYS[metrics_keys.MAX_KEYS]),
        ("applications-without-tls", "superset, indico, discourse-k8s, flask/0", "flask/0"),
        ("applications-without-password", "1st forum 2nd", "1st"),
        (
            "certificate-extra-sans",
            "redis.example.com, 10.0.0.1; sessions.production.example.com:6379",
            "sessions.produc...xample.com:6379",
        ),
        (
            "loadbalancer-extra-annotations",
            "example.com/internal=true, idle timeout",
            "idle timeout",
        ),
    ],
)
def test_status_names_the_faulty_entry(name: str, value: str, entry: str):
    accepted, problem = options.accept({**DEFAULTS, name: value}, DEFAULTS)
    assert str(problem).startswith(f'{name} cannot have "{entry}": set it to ')
    assert accepted[name] == options.accept(DEFAULTS)[0][name]
