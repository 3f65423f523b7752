# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Validation and normalisation of config options."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

import constants as c
import messages
from core.parsers import options
from core.parsers.options import Config

ROOT = Path(__file__).parents[3]
OPTIONS = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
DEFAULTS = {name: option.get("default") for name, option in OPTIONS.items()}
REDIS = {
    "maxmemory-policy": "noeviction",
    "appendfsync": "no",
    "maxclients": "11000",
    "notify-keyspace-events": "",
    "client-output-buffer-limit pubsub": "33554432 8388608 60",
    "timeout": "0",
    "tcp-keepalive": "300",
    "slowlog-log-slower-than": "10000",
}


def config(**changed: Any) -> Config:
    accepted, problem = options.accept({**DEFAULTS, **changed})
    assert problem is None
    return options.config(accepted, None)


def test_oversized_value_gets_short_error():
    huge = {"loadbalancer-extra-annotations": '{"a": "%s"}' % ("b" * 10**5)}
    _, problem = options.accept({**DEFAULTS, **huge}, DEFAULTS)
    assert problem and len(problem) < 500 and "up to 8000 characters" in problem


def test_defaults_give_expected_redis_settings():
    found = config()
    assert dict(found.settings) == REDIS
    assert (found.memory_percent, found.persistence, found.databases) == (60, "fast", 16)
    assert found.memory_percent == c.DEFAULT_MEMORY_PERCENT
    assert found.problem is None


def test_down_after_default_matches_config_yaml():
    assert DEFAULTS["down-after"] == Config().down_after_ms


def test_every_option_is_validated():
    by_juju = {name for name, option in OPTIONS.items() if option["type"] in ("boolean", "secret")}
    by_server = {"modules", "redis-conf"}
    assert options.OPTIONS.keys() == OPTIONS.keys()
    unchecked = {name for name, option in options.OPTIONS.items() if option.check is None}
    assert unchecked == by_juju | by_server


@pytest.mark.parametrize(
    ("option", "typed", "expected"),
    [
        ("maxmemory", "0", "0"),
        ("maxmemory", "4M", "4194304"),
        ("maxmemory", "8388608", "8388608"),
        *(
            ("maxmemory", typed, "2147483648")
            for typed in ("2G", "2g", "2gb", "2GB", "2 GB", " 2G", "2G\n", "2GiB", "2Gi", '"2G"')
        ),
        ("maxmemory", "\ufeff2\u00a0GB\r\n", "2147483648"),
        ("maxmemory", "\u201c2G\u201d", "2147483648"),
        ("maxmemory", "1,5G", "1610612736"),
        ("maxmemory", "1.5 GB", "1610612736"),
        ("maxmemory", "60 %", "60%"),
        ("maxmemory-policy", "AllKeys-LRU", "allkeys-lru"),
        ("maxmemory-policy", "allkeys_lru", "allkeys-lru"),
        ("persistence", "Durable", "durable"),
        ("persistence", "None", "none"),
        ("notify-keyspace-events", '""', ""),
        ("notify-keyspace-events", "K E A", "KEA"),
        ("client-output-buffer-limit-pubsub", "0", "0 0 0"),
        ("client-output-buffer-limit-pubsub", "0mb", "0 0 0"),
        ("client-output-buffer-limit-pubsub", "0 1K 007", "0 1024 7"),
        ("client-output-buffer-limit-pubsub", "pubsub 32mb 8mb 60", "33554432 8388608 60"),
        ("client-output-buffer-limit-pubsub", "32 MB, 8 MB, 60s", "33554432 8388608 60"),
        ("backup-schedule", "@Daily\n", "0 0 * * *"),
        ("backup-schedule", " 0  2 * * MON-FRI\n", "0 2 * * MON-FRI"),
        ("backup-schedule", "\u201c*/5 * * * *\u201d", "*/5 * * * *"),
        *(
            ("backup-retention", typed, typed)
            for typed in ("", "7", "30d", "7, 30d", "7 30d", "30 days; 7", "4 weeks", "1w,2")
        ),
        ("applications-without-password", "None", "none"),
        ("applications-without-password", "shop; blog", "shop,blog"),
        ("certificate-extra-sans", "a.example.com, *.example.com.", "a.example.com,*.example.com"),
        ("certificate-extra-sans", "Redis-0 10.0.0.1", "Redis-0,10.0.0.1"),
        ("certificate-extra-sans", "[2001:DB8:0::1]", "2001:db8::1"),
    ],
)
def test_value_is_normalised(option: str, typed: str, expected: str):
    accepted, problem = options.accept({**DEFAULTS, option: typed})
    assert (accepted[option], problem) == (expected, None)
    assert options.accept(accepted)[0] == accepted, "recorded values must parse unchanged"


@pytest.mark.parametrize(
    ("option", "value", "setting", "expected"),
    [
        ("maxmemory", "2G", "maxmemory", "2147483648"),
        ("persistence", "durable", "appendfsync", "always"),
        ("persistence", "none", "appendfsync", "no"),
        ("notify-keyspace-events", "Ex", "notify-keyspace-events", "Ex"),
        (
            "client-output-buffer-limit-pubsub",
            "0 1K 7",
            "client-output-buffer-limit pubsub",
            "0 1024 7",
        ),
    ],
)
def test_option_maps_to_redis_setting(option: str, value: str, setting: str, expected: str):
    assert dict(config(**{option: value}).settings) == {**REDIS, setting: expected}


WRONG = [
    ("down-after", 999),
    ("down-after", 60001),
    ("maxmemory", "1K"),
    ("maxmemory", "2X"),
    ("maxmemory", "-1"),
    ("maxmemory", "0%"),
    ("maxmemory", "91%"),
    ("maxmemory", "7.5%"),
    ("maxmemory", "4,096M"),
    ("maxmemory", "2 4G"),
    ("maxmemory", "999999999999999T"),
    ("maxmemory", ""),
    ("maxmemory-policy", "lru"),
    ("backup-retention", "0"),
    ("backup-retention", "7, 8"),
    ("backup-retention", "30d 4w"),
    ("backup-retention", "7 months"),
    ("backup-retention", "seven"),
    ("backup-schedule", "nightly"),
    ("backup-schedule", "@reboot"),
    ("backup-schedule", "0 2 * *"),
    ("backup-schedule", "0 0 2 * * *"),
    ("backup-schedule", "0 25 * * *"),
    ("backup-schedule", "0 2 30 2 *"),
    ("maxmemory-policy", "noeviction\nsave 1 1"),
    ("persistence", "always"),
    ("databases", 0),
    ("databases", 10001),
    ("maxclients", 99),
    ("maxclients", 10**6 + 1),
    ("notify-keyspace-events", "K"),
    ("notify-keyspace-events", "gx"),
    ("client-output-buffer-limit-pubsub", "32M 8M"),
    ("client-output-buffer-limit-pubsub", "32 8 60"),
    ("client-output-buffer-limit-pubsub", "8M 32M 60"),
    ("maxmemory", "\uff12\uff27"),
    ("maxmemory", "2G\u200b"),
    ("maxmemory-policy", "allkeys\u2013lru"),
    ("timeout", -1),
    ("tcp-keepalive", 2**31),
    ("slowlog-log-slower-than", -2),
    ("applications-without-password", "shop/0"),
    ("certificate-extra-sans", "b\u00fccher.example.com"),
    ("certificate-extra-sans", "https://redis.example.com"),
    ("certificate-extra-sans", "10.0.0.256"),
    ("certificate-extra-sans", "10.0.0.0/24"),
    ("certificate-extra-sans", f"{'a' * 64}.example.com"),
]


@pytest.mark.parametrize(("option", "value"), WRONG)
def test_invalid_value_is_reported_and_last_valid_one_kept(option: str, value: Any):
    good = {**DEFAULTS, "maxmemory": "3G", "maxmemory-policy": "allkeys-lru", "timeout": 7}
    record, _ = options.accept(good)
    accepted, problem = options.accept({**good, "maxclients": 500, option: value}, record)
    assert accepted == record | ({} if option == "maxclients" else {"maxclients": "500"})
    text = str(value)
    text = text if len(text) <= 30 else f"{text[:15]}...{text[-15:]}"
    shown = json.dumps(text, ensure_ascii=False)
    shown = shown.replace("\u200b", "\\u200b").replace("\u2013", "\\u2013")
    assert problem is not None
    assert problem.startswith(f"{option} cannot be {shown}: set it to ")


def test_invalid_value_falls_back_to_default_without_earlier_valid_value():
    wrong = {**DEFAULTS, "maxmemory": "lots", "persistence": "nonne"}
    accepted, problem = options.accept(wrong, {}, DEFAULTS)
    assert accepted == options.accept(DEFAULTS)[0]
    assert problem is not None


def test_primary_name_is_immutable():
    def named(option: str, kept: str | None) -> tuple[str | None, str | None]:
        return options.primary_name({"primary-name": option}, "cache", kept)

    assert named("", None) == ("", None)
    assert named("primary", None) == named(" primary ", None) == ("primary", None)
    for wrong in ("my primary", "größe", "a;b", ".a", "a" * 101):
        assert named(wrong, None) == (None, None), "an invalid name must prevent bootstrap"
        problem = options.accept({**DEFAULTS, "primary-name": wrong}, DEFAULTS)[1]
        shown = wrong if len(wrong) <= 30 else f"{wrong[:15]}...{wrong[-15:]}"
        assert problem and problem.startswith(
            f'primary-name cannot be "{shown}": set it to letters'
        )
    # The name is fixed after the first start, even if none is recorded.
    assert named("primary", "primary") == named("", "primary") == ("primary", None)
    assert named("cache", "") == named("", "") == ("", None)
    for option, kept, name in (("other", "primary", "primary"), ("primary", "", "cache")):
        assert named(option, kept) == (kept, messages.NAME_STAYS.format(name=name))


def test_databases_can_only_increase():
    accepted, _ = options.accept({**DEFAULTS, "databases": 32})
    assert options.config(accepted, None).databases == 32
    found = options.config(accepted, 16)
    assert (found.databases, found.more_databases, found.problem) == (16, 32, None)
    found = options.config({**accepted, "databases": "8"}, 16)
    assert (found.databases, found.more_databases) == (16, 0)
    assert found.problem == (
        'databases cannot be "8": set it to 16 or more, since there may be data in all of them'
    )
