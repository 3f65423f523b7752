"""Requests of the cluster's operator: objects of his own, and the maintenance of nodes."""

from __future__ import annotations

import time

from lab.controller.requests import Requests
from lab.kubernetes.kinds import Object
from lab.kubernetes.patches import MERGE
from lab.model import ModelError

EVICT_AGAIN_S = 1.0


class Kubectl(Requests):
    """What the operator does with kubectl; neither trust nor the webhook is in the way."""

    def op_create_object(self, kind: str, given: Object) -> Object:
        """Make an object in the model's namespace."""
        cluster = self.controller.cluster
        made = cluster.objects.create(kind, cluster.namespace, given)
        cluster.changed()
        return made

    def op_patch_object(self, kind: str, name: str, patch: Object) -> Object:
        """Change an object by a merge patch."""
        cluster = self.controller.cluster
        patched = cluster.objects.patch(kind, name, patch, MERGE)
        cluster.changed()
        return patched

    def op_delete_object(self, kind: str, name: str) -> None:
        """Remove an object."""
        self.controller.cluster.objects.delete(kind, name)
        self.controller.cluster.changed()

    def op_cordon(self, nodes: list[str], cordoned: bool) -> None:
        """Keep new pods off some nodes, or no longer."""
        self.controller.cluster.nodes.cordon(nodes, cordoned)

    def op_drain(self, nodes: list[str], timeout_s: float) -> None:
        """Cordon nodes and evict their pods, again and again, until all are gone."""
        cluster = self.controller.cluster
        deadline_s = time.monotonic() + timeout_s
        cluster.nodes.cordon(nodes, True)
        while staying := cluster.evict(nodes):
            if time.monotonic() >= deadline_s:
                why = "; ".join(f"{pod}: {reason}" for pod, reason in sorted(staying.items()))
                raise ModelError(f"drain did not complete within {timeout_s:g} s: {why}")
            time.sleep(EVICT_AGAIN_S)
