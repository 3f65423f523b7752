"""The unit agent interface that the Kubernetes simulation depends on."""

from typing import Protocol

from lab.kubernetes.objects import Object
from lab.model import Unit


class Runner(Protocol):
    """Runs the pods of one unit."""

    unit: Unit

    @property
    def ready(self) -> bool:
        """Whether the ``start`` hook has succeeded in the current pod."""
        ...

    @property
    def is_up(self) -> bool:
        """Whether the pod exists and is not terminating."""
        ...

    def container_statuses(self) -> list[Object]:
        """Return the ``containerStatuses`` of the current pod."""
        ...

    def is_pod_ready(self) -> bool:
        """Return whether every container of the pod passes its readiness probe."""
        ...

    def delete_pod(self, graceful: bool, hold_s: float, grace_s: float = ...) -> None:
        """Delete the pod; a new one comes up after ``hold_s`` seconds."""
        ...
