# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The option ``metrics-keys``."""

import pytest

from core.parsers import options
from core.parsers.metrics_keys import Key
from tests.unit.support.juju import DECLARED

DEFAULTS = {name: each.get("default") for name, each in DECLARED["config"]["options"].items()}
QUEUES = (Key(0, "celery"), Key(1, "queue:default"))


def read(text: str, databases: int = 16, recorded: str = "") -> tuple[tuple[Key, ...], str | None]:
    given = DEFAULTS | {"metrics-keys": text, "databases": databases}
    accepted, problem = options.accept(given, {"metrics-keys": recorded}, DEFAULTS)
    config = options.config(accepted, 16)
    return config.metrics_keys, problem or config.problem


@pytest.mark.parametrize(
    "text",
    [
        "celery,db1=queue:default",
        "\ufeffcelery\r\ndb1=queue:default\r\n",
        "db0=celery; DB1 = queue:default, celery,",
        "'celery', \u201c1=queue:default\u201d",
        'celery db01="queue:default"',
    ],
)
def test_equivalent_spellings_give_same_keys(text: str):
    assert read(text) == (QUEUES, None)


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("bull:{Mail}:wait", "bull:{Mail}:wait"),
        ("celery%06%163", "celery\x06\x163"),
        ("a%20b%2C%2A%2520", "a b,*%20"),
        ("db0=db1=a+b", "db1=a+b"),
        ("\u00e9%E2%80%93100%", "\u00e9\u2013100%"),
    ],
)
def test_name_is_exact_also_when_read_from_the_record(text: str, name: str):
    assert read(text) == ((Key(0, name),), None)
    recorded = options.OPTIONS["metrics-keys"].read(text)
    assert recorded and read("*", recorded=recorded)[0] == (Key(0, name),)


@pytest.mark.parametrize(
    "text",
    ["bull:*", "q?", "q[12]", "db1=", "%FF", "k" * 257, " ".join(map(str, range(101)))],
    ids=lambda text: text[:10],
)
def test_invalid_value_keeps_the_last_valid_keys(text: str):
    keys, problem = read(text, recorded="celery,db1=queue:default")
    assert keys == QUEUES
    assert problem and "set it to exact key names" in problem


def test_hundred_keys_are_accepted():
    assert len(read(" ".join(map(str, range(100))))[0]) == 100


def test_key_in_missing_database_is_named_and_left_out():
    problem = 'metrics-keys cannot be "db16=a": set it to keys in db0 to db15'
    assert read("celery db16=a") == (QUEUES[:1], problem)
    assert read("celery db16=a", databases=32) == (QUEUES[:1], None), "until Redis has restarted"
