# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses and formats timestamps, represented as Unix time in milliseconds."""

import re
from datetime import datetime, timedelta, timezone

LATEST = "latest"
"""The restore target that means the latest restorable time."""
_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_MILLISECOND = timedelta(milliseconds=1)
_TIME = re.compile(
    r"(?P<year>\d{4})-(?P<month>\d\d?)-(?P<day>\d\d?)[T _]"
    r"(?P<hour>\d\d?):(?P<minute>\d\d)(:(?P<second>\d\d)([.,](?P<fraction>\d+))?)?"
    r" ?(Z|UTC|GMT|(UTC|GMT)?(?P<sign>[+-])(?P<hours>\d\d?)(:?(?P<minutes>[0-5]\d))?( UTC)?)?",
    re.ASCII | re.IGNORECASE,
)


def parse_ms(text: str) -> int | None:
    """Parse a timestamp such as ``2026-07-20 12:30:00``; return None if it is invalid.

    The default zone is UTC. Fractions are truncated to milliseconds, so the result is never later
    than the input.
    """
    found = _TIME.fullmatch(text.replace("\N{MINUS SIGN}", "-"))
    if not found:
        return None
    offset = timedelta(hours=int(found["hours"] or 0), minutes=int(found["minutes"] or 0))
    try:
        moment = datetime(
            int(found["year"]),
            int(found["month"]),
            int(found["day"]),
            int(found["hour"]),
            int(found["minute"]),
            int(found["second"] or 0),
            tzinfo=timezone(-offset if found["sign"] == "-" else offset),
        ).astimezone(timezone.utc)
    except (ValueError, OverflowError):
        return None
    return (moment - _EPOCH) // _MILLISECOND + int((found["fraction"] or "")[:3].ljust(3, "0"))


def format_ms(time_ms: int) -> str:
    """Format a time as ISO 8601 in UTC, which needs no shell quoting."""
    moment = _EPOCH + time_ms * _MILLISECOND
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
