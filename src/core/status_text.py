# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fits the parts of a status message into the width that ``juju status`` shows."""

import re
from collections.abc import Iterator, Sequence

import messages
from constants import STATUS_WIDTH

SEPARATOR = "; "
_MORE = re.compile(re.escape(messages.MORE).replace(r"\{count\}", r"\d+") + "$")


def compose(parts: Sequence[str], app: str, risks: Sequence[str] = ()) -> str:
    """Join as many whole parts as fit, and count the others. The most important comes first.

    ``risks`` are wordings of a risk that precedes all parts, the longest first. If the first part
    is too long by itself, as with a long error, Juju cuts it anyway, and all parts stay.
    """
    if parts and _fits(_with_short_names(parts[0], app)):
        for text in _wordings(parts, risks):
            for spelling in filter(_fits, (text, _with_short_names(text, app))):
                return spelling
    return _with_short_names(SEPARATOR.join((*risks[-1:], *parts)), app)


def _wordings(parts: Sequence[str], risks: Sequence[str]) -> Iterator[str]:
    """Yield the possible messages, the most complete first."""
    leads = [(risk,) for risk in risks] or [()]
    for count in range(len(parts), 0, -1):
        # A message is worth more than the count of the others.
        for more in (_more(len(parts) - count), ""):
            yield from (SEPARATOR.join((*lead, *parts[:count])) + more for lead in leads)
    # The risk leaves room for the cause, but not for the remedy.
    cause = parts[0].rsplit(": ", 1)[0]
    yield SEPARATOR.join((*leads[-1], cause)) + _more(len(parts))


def _fits(text: str) -> bool:
    return len(text) <= STATUS_WIDTH


def in_full(message: str, parts: Sequence[str], app: str) -> str:
    """Return a message of ``compose`` together with those of ``parts`` that it lacks."""
    shown = _MORE.sub("", message)
    short = _with_short_names(shown, app)
    lacking = [part for part in parts if _with_short_names(part, app) not in short]
    return SEPARATOR.join(filter(None, (shown, *lacking)))


def _more(count: int) -> str:
    return messages.MORE.format(count=count) if count else ""


def _with_short_names(text: str, app: str) -> str:
    """Write ``APP/1, APP/2`` as ``units 1, 2``, except in a command."""

    def short(found: re.Match[str]) -> str:
        numbers = re.findall(r"/(\d+)", found[0])
        return f"{'units' if numbers[1:] else 'unit'} {', '.join(numbers)}"

    name = rf"{re.escape(app)}/\d+\b"
    return re.sub(rf"(?<!juju run )(?<![\w./-]){name}(, {name})*", short, text)
