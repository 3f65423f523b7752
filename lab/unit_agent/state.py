"""State shared by the components of a unit agent."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

from lab.kubernetes.namespace import Cluster
from lab.model import Hook, Model, Storage, Unit
from lab.network import Network
from lab.pebble_watcher import Watcher
from lab.pods import Pod, PodError, Volume
from lab.tools import Cache

GRACE_S = 30.0


class Host(Protocol):
    """The controller interface that a unit agent depends on."""

    model: Model
    network: Network
    model_dir: Path
    cluster: Cluster

    def volume(self, storage: Storage) -> Volume:
        """Return a storage instance's volume, creating it on first use."""
        ...

    def pods_changed(self, app: str) -> None:
        """Update an application's DNS records and Service routes after a pod change."""
        ...

    def unit_gone(self, unit: Unit) -> None:
        """Delete a removed unit once its last pod has terminated."""
        ...

    def call_later(self, delay_s: float, work: Callable[[], None]) -> None:
        """Run ``work`` after ``delay_s``."""
        ...


@dataclass(frozen=True)
class Deletion:
    """A request to delete the pod. Its replacement starts after ``hold_s``."""

    graceful: bool
    hold_s: float


@dataclass
class State:
    """State of a unit agent, guarded by the model's lock.

    Attributes:
        ready: the ``start`` hook has succeeded in the current pod.
        end: the pending request to delete the pod, if any.
        lost: the pod was killed without a grace period.
        connected: the pod can reach the controller.
        frozen: the pod, and thus the agent, is frozen.
        is_refused: the pod started after its application began to die, so it has no agent.
        has_exited: no uniter runs, because the pod is refused or predates the last refresh.
        charm_died: the charm container restarted, so the uniter must restart too.
        pause_until: when a restarted uniter resumes, on the model's clock.
        interrupted: the hook that was killed with the previous pod and must be retried.
        events: pending Pebble events, oldest first.
        members: cache of remote unit databags.
        watchers: Pebble watchers by container name.
    """

    unit: Unit
    model: Model
    pod: Pod | None = None
    ready: bool = False
    end: Deletion | None = None
    lost: bool = False
    connected: bool = True
    frozen: bool = False
    is_refused: bool = False
    has_exited: bool = False
    charm_died: bool = False
    pause_until: float = 0.0
    interrupted: Hook | None = None
    events: list[Hook] = field(default_factory=list)
    members: Cache = field(default_factory=dict)
    watchers: dict[str, Watcher] = field(default_factory=dict)

    def begin(self, pod: Pod) -> None:
        """Reset the state for a newly started pod."""
        self.pod, self.end, self.lost, self.charm_died = pod, None, False, False
        self.connected, self.frozen, self.pause_until = True, False, 0.0
        self.members.clear()
        self.events.clear()

    def up(self) -> Pod:
        """Return the current pod, or raise ``PodError`` if there is none."""
        if self.pod is None:
            raise PodError(f"the pod of {self.unit.name} is not up")
        return self.pod

    def log(self, level: str, source: str, text: str) -> None:
        """Write to the debug log."""
        self.model.log.write(self.unit.tag, level, source, text)
