"""Errors and result types of the client API."""

from dataclasses import dataclass
from typing import Any


class LabError(Exception):
    """A request to the lab failed."""


class LabTimeout(LabError):
    """A wait timed out. The message includes the model status and the log tail."""


@dataclass(frozen=True)
class ActionResult:
    """Outcome of an action; ``status`` is ``apply_defaults`` or ``failed``."""

    status: str
    results: dict[str, Any]
    message: str
    log: list[str]
