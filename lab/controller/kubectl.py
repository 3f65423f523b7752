"""Request handlers for kubectl operations: editing objects and draining nodes."""

import time

from lab.controller.requests import Requests
from lab.kubernetes.kinds import Object
from lab.kubernetes.patches import MERGE
from lab.model import ModelError

EVICTION_RETRY_S = 1.0


class Kubectl(Requests):
    """Cluster admin operations, which bypass RBAC and the admission webhook."""

    def op_create_object(self, kind: str, given: Object) -> Object:
        cluster = self.controller.cluster
        made = cluster.objects.create(kind, cluster.namespace, given)
        cluster.changed()
        return made

    def op_patch_object(self, kind: str, name: str, patch: Object) -> Object:
        """Apply a merge patch."""
        cluster = self.controller.cluster
        patched = cluster.objects.patch(kind, name, patch, MERGE)
        cluster.changed()
        return patched

    def op_delete_object(self, kind: str, name: str) -> None:
        self.controller.cluster.objects.delete(kind, name)
        self.controller.cluster.changed()

    def op_cordon(self, nodes: list[str], cordoned: bool) -> None:
        """Cordon or uncordon nodes."""
        self.controller.cluster.nodes.cordon(nodes, cordoned)

    def op_drain(self, nodes: list[str], timeout_s: float) -> None:
        """Cordon nodes and retry evictions until all their pods are gone."""
        cluster = self.controller.cluster
        deadline_s = time.monotonic() + timeout_s
        cluster.nodes.cordon(nodes, True)
        while staying := cluster.evict(nodes):
            if time.monotonic() >= deadline_s:
                why = "; ".join(f"{pod}: {reason}" for pod, reason in sorted(staying.items()))
                raise ModelError(f"drain did not complete within {timeout_s:g} s: {why}")
            time.sleep(EVICTION_RETRY_S)
