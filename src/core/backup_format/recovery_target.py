# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Chooses the recovery window and the base backup for a point-in-time restore."""

import math
from collections.abc import Sequence

import messages
from core.backup_format import timelines
from core.backup_format.damage import Damage
from core.backup_format.timelines import Base, RecoveryWindow, Timeline
from core.parsers.timestamps import format_ms
from core.values.base import Value
from errors import AdapterError

AFTER_LOSS_MS = 24 * timelines.HOUR_MS
"""A grace period after the ``start-empty`` action. During this period, a restore to ``latest``
recovers the data from before the action instead of the new, empty dataset."""


class NoPointError(AdapterError):
    """The requested time cannot be restored."""


class Target(Value):
    """The requested time and application of a point-in-time restore."""

    time_ms: int | None
    """The Unix time to restore to, in milliseconds; None for the latest restorable time."""
    application: str
    model: str
    timeline: str = ""
    base: str = ""
    """The name of the base backup, if the operator chose one."""
    lost_ms: int | None = None
    """The time of the ``start-empty`` action, if it ran less than ``AFTER_LOSS_MS`` ago."""


class Point(Value):
    period: RecoveryWindow
    base: Base
    time_ms: int


def choose(
    periods: Sequence[RecoveryWindow], target: Target, damages: Sequence[Damage] = ()
) -> Point:
    """Resolve a target to a recovery window, base backup and time. Raises NoPointError."""
    candidates: Sequence[RecoveryWindow] = ()
    try:
        candidates = sorted(_candidates(periods, target), key=lambda each: each.from_ms)
        if target.time_ms is None:
            period = _latest(candidates, target.lost_ms)
            time_ms = period.until_ms
        else:
            period, time_ms = _containing(candidates, target.time_ms), target.time_ms
    except NoPointError as e:
        if damage := _damage_in_the_way(damages, candidates, target):
            raise NoPointError(f"{damage.text}; {e}") from e
        raise
    # The operator expects the latest writes. Restore older data only if they name its time.
    if target.time_ms is None and (damage := _damage_in_the_way(damages, [period], target)):
        latest = messages.AFTER_PERIODS.format(last=format_ms(time_ms))
        raise NoPointError(f"{damage.text}; {latest}")
    base = next((b for b in period.bases if b.name == target.base), period.base_for(time_ms))
    has_later_flush = any(f.time_ms >= time_ms and f.offset < base.offset for f in period.flushes)
    if base.time_ms > time_ms or has_later_flush:
        raise NoPointError(messages.BASE_TOO_NEW.format(name=base.name))
    return Point(period, base, time_ms)


def _candidates(periods: Sequence[RecoveryWindow], target: Target) -> Sequence[RecoveryWindow]:
    """Return one application's recovery windows that match the target, or raise NoPointError."""
    if not periods:
        raise NoPointError(messages.NO_PERIOD)
    if target.timeline:
        periods = [
            each for each in periods if each.timeline.name.lower() == target.timeline.lower()
        ]
        if not periods:
            raise NoPointError(messages.NO_SUCH_TIMELINE)
    if target.base:
        periods = [each for each in periods if any(b.name == target.base for b in each.bases)]
        if not periods:
            raise NoPointError(messages.NOT_A_BASE.format(name=target.base))
    # Match by name, so that a redeployed application finds its earlier backups.
    own = [each for each in periods if _owner(each.timeline) == (target.model, target.application)]
    if not own and len({_owner(each.timeline) for each in periods}) > 1:
        raise NoPointError(messages.MANY_SOURCES)
    return own or periods


def _owner(timeline: Timeline) -> tuple[str, str]:
    return timeline.model, timeline.application


def _damage_in_the_way(
    damages: Sequence[Damage], periods: Sequence[RecoveryWindow], target: Target
) -> Damage | None:
    """Return the first damage between the target time and the last recovery window before it."""
    time_ms = math.inf if target.time_ms is None else target.time_ms
    since_ms = max((each.until_ms for each in periods if each.until_ms < time_ms), default=0)
    owner = _owner(periods[0].timeline) if periods else (target.model, target.application)

    def is_meant(timeline: Timeline) -> bool:
        if target.timeline:
            return timeline.name.lower() == target.timeline.lower()
        if target.base:
            return any(each.timeline == timeline for each in periods)
        return _owner(timeline) == owner

    found = [d for d in damages if is_meant(d.timeline) and since_ms <= d.from_ms < time_ms]
    return min(found, key=lambda each: each.from_ms, default=None)


def _latest(periods: Sequence[RecoveryWindow], lost_ms: int | None) -> RecoveryWindow:
    # At ``lost_ms``, the application lost all data and restarted empty. That restart opened a new
    # recovery window without the old data, so prefer the earlier windows. The exception is when a
    # second window has opened since then: the data has probably been restored already.
    earlier = [each for each in periods if lost_ms is not None and each.from_ms < lost_ms]
    if earlier and len(periods) - len(earlier) == 1:
        periods = earlier
    return max(periods, key=lambda each: each.until_ms)


def _containing(periods: Sequence[RecoveryWindow], time_ms: int) -> RecoveryWindow:
    if found := [each for each in periods if each.from_ms <= time_ms <= each.until_ms]:
        # Recovery windows overlap if two primaries were archived at once. Prefer a window with a
        # FLUSHALL or FLUSHDB at exactly this time, since the restore is likely meant to undo it.
        flushed = [each for each in found if any(f.time_ms == time_ms for f in each.flushes)]
        return (flushed or found)[-1]
    ends = [each.until_ms for each in periods if each.until_ms < time_ms]
    begins = [each.from_ms for each in periods if each.from_ms > time_ms]
    if not ends:
        raise NoPointError(messages.BEFORE_PERIODS.format(first=format_ms(min(begins))))
    if not begins:
        raise NoPointError(messages.AFTER_PERIODS.format(last=format_ms(max(ends))))
    raise NoPointError(
        messages.IN_GAP.format(last=format_ms(max(ends)), first=format_ms(min(begins)))
    )
