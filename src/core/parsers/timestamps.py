# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses and formats timestamps, represented as Unix time in milliseconds."""

import re
from datetime import UTC, datetime, timedelta

LATEST = "latest"
"""The restore target that means the latest restorable time."""
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(?:Z|UTC|([+-]\d\d(?::?[0-5]\d)?))?"
)
"""Requires a time of day, since ``fromisoformat`` would read a date alone as midnight."""


def parse_ms(text: str) -> int | None:
    """Parse a timestamp such as ``2026-07-20 12:30:00``; return None if it is invalid.

    The default zone is UTC. Fractions are truncated to milliseconds, so the result is never later
    than the input.
    """
    found = _TIME.fullmatch(text.upper())
    if not found:
        return None
    try:
        moment = datetime.fromisoformat(found[1] + (found[2] or "+00:00")).astimezone(UTC)
    except ValueError, OverflowError:
        return None
    return (moment - _EPOCH) // _MILLISECOND


def format_ms(time_ms: int) -> str:
    """Format a time as ISO 8601 in UTC, which needs no shell quoting."""
    moment = _EPOCH + time_ms * _MILLISECOND
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
