"""What the cluster needs of a unit's agent."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol

from lab.model import Unit


class Runner(Protocol):
    """Runs the pods of one unit."""

    unit: Unit

    @property
    def ready(self) -> bool:
        """True from the commit of ``start`` in this pod until the pod ends."""
        ...

    @property
    def is_up(self) -> bool:
        """Whether there is a pod, and nobody has asked for its end."""
        ...

    @property
    def started(self) -> Mapping[str, str]:
        """When each container of the pod was last started, as the API writes it."""
        ...

    def is_pod_ready(self) -> bool:
        """Return whether every container of the pod passes its readiness probe."""
        ...

    def end_pod(self, graceful: bool, hold_s: float) -> None:
        """Delete the pod; a new one comes up after ``hold_s`` seconds."""
        ...
