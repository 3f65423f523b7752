# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of timestamps."""

import pytest

from core.parsers.options import plain
from core.parsers.timestamps import format_ms, parse_ms

NOON = "2026-07-20T12:30:00.000Z"


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("2026-07-20 12:30:00", NOON),
        ("2026-07-20T12:30:00Z", NOON),
        ("2026-07-20t12:30:00z", NOON),
        (' "2026-07-20  12:30:00 UTC"\n', NOON),
        ("2026-07-20 12:30", NOON),
        ("2026-07-20 14:30:00 +02:00", NOON),
        ("2026-07-20 18:00:00+05:30", NOON),
        ("2026-07-20 09:00:00-03:30", NOON),
        ("2026-07-21 01:30:00+13:00", NOON),
        ("2026-07-20 14:30:00.999999+02:00", "2026-07-20T12:30:00.999Z"),
        ("2026-07-20 14:30:00+02", NOON),
        ("2026-07-20 14:30:00 +0200", NOON),
        ("2026-07-20 12:30:00.5", "2026-07-20T12:30:00.500Z"),
        ("2026-07-20 14:30:00,999999999+02:00", "2026-07-20T12:30:00.999Z"),
    ],
)
def test_common_formats_are_parsed(typed: str, expected: str):
    time_ms = parse_ms(plain(typed))
    assert format_ms(time_ms) == expected
    assert parse_ms(expected) == time_ms


def test_result_is_epoch_milliseconds():
    assert parse_ms("1970-01-01 00:00:01.500") == 1500


@pytest.mark.parametrize(
    "typed",
    [
        "",
        "yesterday",
        "2026-07-20",
        "2026-07-20+02:00",
        "2026-07-20 14:30:00 UTC+2",
        "2026-07-20 07:30:00\N{MINUS SIGN}05:00",
        "12:30:00",
        "1784550600",
        "20.07.2026 12:30:00",
        "2026-02-30 12:30:00",
        "2026-07-20 25:30:00",
        "2026-07-20 12:30:00 CEST",
        "2026-07-20 02:30:00 PM",
        "2026-07-20 12:30:00+24:00",
        "2026-07-20 12:30:00+02:75",
        "0001-01-01 00:00:00+02:00",
    ],
)
def test_ambiguous_or_invalid_time_is_rejected(typed: str):
    assert parse_ms(typed) is None
