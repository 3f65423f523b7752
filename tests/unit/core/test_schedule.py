# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of backup schedules and retention."""

import pytest

from core.parsers import schedule
from core.parsers.schedule import Retention
from core.values.backups import name_at, time_of


@pytest.mark.parametrize(
    ("text", "last", "coming"),
    [
        ("0 2 * * *", "2026-07-20T02:00", "2026-07-21T02:00"),
        ("30 12 * * *", "2026-07-20T12:30", "2026-07-21T12:30"),
        ("31 12 * * *", "2026-07-19T12:31", "2026-07-20T12:31"),
        ("0 0 * * sun", "2026-07-19T00:00", "2026-07-26T00:00"),
        ("0 0 29 2 *", "2024-02-29T00:00", "2028-02-29T00:00"),
        ("@hourly", "2026-07-20T12:00", "2026-07-20T13:00"),
        ("@daily", "2026-07-20T00:00", "2026-07-21T00:00"),
        ("@midnight", "2026-07-20T00:00", "2026-07-21T00:00"),
        ("@weekly", "2026-07-19T00:00", "2026-07-26T00:00"),
        ("@monthly", "2026-07-01T00:00", "2026-08-01T00:00"),
        ("@yearly", "2026-01-01T00:00", "2027-01-01T00:00"),
        ("@annually", "2026-01-01T00:00", "2027-01-01T00:00"),
    ],
)
@pytest.mark.parametrize("second", ["00", "59"])
def test_last_and_next_due_times_are_computed(text: str, last: str, coming: str, second: str):
    now_s, fields = time_of(f"2026-07-20T12:30:{second}Z") + 0.7, schedule.parse(text)
    assert name_at(schedule.last_due_s(fields, now_s)) == f"{last}:00Z"
    assert name_at(schedule.next_due_s(fields, now_s)) == f"{coming}:00Z"


@pytest.mark.parametrize("word", "hourly Daily midnight WEEKLY monthly yearly annually".split())
def test_nickname_without_at_sign_expands_to_cron(word: str):
    fields = schedule.parse(word)
    assert fields == schedule.parse(f"@{word}")
    assert fields and len(fields.split()) == 5


@pytest.mark.parametrize(
    ("text", "retention"),
    [
        ("", Retention()),
        ("7", Retention(number=7)),
        ("7, 30d", Retention(7, 30)),
        ("4 Weeks 10", Retention(10, 28)),
        ("7 8", None),
        ("1w 2d", None),
    ],
)
def test_retention_parses_count_and_age(text: str, retention: Retention | None):
    assert schedule.parse_retention(text) == retention
