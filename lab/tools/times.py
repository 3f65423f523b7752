"""Time parsing and formatting for hook tools."""

import re
from datetime import UTC, datetime, timedelta

from lab.tools.args import ToolError

DURATION = re.compile(r"(?:\d+(?:\.\d+)?(?:h|ms|m|s))+")


def utc(moment: datetime) -> str:
    """Format a UTC time as Juju does."""
    return moment.strftime("%Y-%m-%d %H:%M:%SZ")


def rfc3339(moment: datetime) -> str:
    return moment.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def parse_time(text: str | None) -> datetime | None:
    """Parse an RFC 3339 time, or a duration from now such as ``1h30m``."""
    if text is None:
        return None
    if DURATION.fullmatch(text):
        sizes = {"h": 3600.0, "m": 60.0, "s": 1.0, "ms": 0.001}
        parts = re.findall(r"(\d+(?:\.\d+)?)(h|ms|m|s)", text)
        seconds = sum(float(number) * sizes[size] for number, size in parts)
        return datetime.now(UTC) + timedelta(seconds=seconds)
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        raise ToolError(f'expire time or duration "{text}" not valid') from None
    return moment if moment.tzinfo else moment.replace(tzinfo=UTC)
