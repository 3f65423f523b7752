"""Pods: containers that share a network namespace, each workload with a real Pebble.

A container's root is an in-memory overlay on its image (see ``lab.images``), discarded with the
container. The charm container uses the host's root as its image. Mounts, names and arguments match
a Juju sidecar pod. The ``charm-data`` emptyDir lives as long as the pod.

Namespaces are entered in threads (see ``sandbox.in_thread``), so container processes are direct
children of the controller, which can read their exit code and CPU time.
"""

from lab.pods.pod import Pod
from lab.pods.spec import (
    JUJU_UID,
    PATH,
    PYTHON_BIN,
    ContainerSpec,
    Disk,
    Finished,
    Mount,
    PodError,
    PodSpec,
    Volume,
)

__all__ = [
    "JUJU_UID",
    "PATH",
    "PYTHON_BIN",
    "ContainerSpec",
    "Disk",
    "Finished",
    "Mount",
    "Pod",
    "PodError",
    "PodSpec",
    "Volume",
]
