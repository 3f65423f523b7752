# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses backup schedules and retention limits. Times are Unix times."""

import re
from datetime import UTC, datetime

from core.values.base import Value

_NICKNAMES = {
    "hourly": "0 * * * *",
    "daily": "0 0 * * *",
    "midnight": "0 0 * * *",
    "weekly": "0 0 * * 0",
    "monthly": "0 0 1 * *",
    "yearly": "0 0 1 1 *",
    "annually": "0 0 1 1 *",
}
_LIMIT = re.compile(r"(?P<count>[1-9]\d{0,4}) ?(?P<unit>d|days?|w|weeks?)?", re.ASCII)
_BETWEEN_LIMITS = re.compile(r" ?[,;] ?| (?=\d)")


def parse(text: str) -> str | None:
    """Normalise a schedule to five cron fields; return None if it is invalid or never due."""
    # The @ of @daily is optional, because the Juju CLI reads @NAME as a file.
    fields = _NICKNAMES.get(text.lower().removeprefix("@"), text)
    # cronsim would accept a sixth field for seconds.
    if len(fields.split()) != 5:
        return None
    try:
        next_due_s(fields, 0)
    except ValueError:
        return None
    return fields


def last_due_s(schedule: str, now_s: float) -> int:
    """Return the most recent scheduled time, including the current minute."""
    return _search(schedule, now_s // 60 * 60 + 60, backwards=True)


def next_due_s(schedule: str, after_s: float) -> int:
    return _search(schedule, after_s, backwards=False)


def _search(schedule: str, from_s: float, backwards: bool) -> int:
    # Imported lazily: only applications with a schedule need it.
    from cronsim import CronSim, CronSimError

    start = datetime.fromtimestamp(int(from_s), UTC)
    try:
        return int(next(CronSim(schedule, start, reverse=backwards)).timestamp())
    except (CronSimError, StopIteration) as e:
        raise ValueError(f"{schedule} is not a valid schedule") from e


class Retention(Value):
    """How many backups to keep, and for how long. None means unlimited."""

    number: int | None = None
    days: int | None = None


def parse_retention(text: str) -> Retention | None:
    """Parse a count, an age or both, such as ``7, 30d``; return None if invalid."""
    if not text:
        return Retention()
    number = days = None
    for part in _BETWEEN_LIMITS.split(text.lower()):
        found = _LIMIT.fullmatch(part)
        if found is None:
            return None
        count, unit = int(found["count"]), found["unit"]
        if unit is None and number is None:
            number = count
        elif unit is not None and days is None:
            days = 7 * count if unit.startswith("w") else count
        else:
            return None
    return Retention(number, days)
