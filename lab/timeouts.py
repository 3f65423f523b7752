"""Scales all wait timeouts, for slow machines."""

import os

_MULTIPLIER = float(os.environ.get("LAB_TIMEOUT_MULTIPLIER") or 1)


def scaled(limit_s: float) -> float:
    """Return a time limit multiplied by ``$LAB_TIMEOUT_MULTIPLIER``, which defaults to 1."""
    return limit_s * _MULTIPLIER
