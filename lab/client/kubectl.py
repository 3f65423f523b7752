"""Equivalents of kubectl commands."""

from collections.abc import Mapping
from typing import Any

from lab.client.connection import Connection

DRAIN_S = 300.0


class Kubectl(Connection):
    """Edits Kubernetes objects and drains nodes. See ``Model.objects`` for the kinds."""

    def create_object(self, kind: str, given: Mapping[str, Any]) -> dict[str, Any]:
        """Create and return a Service or PodDisruptionBudget."""
        return self._request("create_object", kind=kind, given=dict(given))

    def patch_object(self, kind: str, name: str, patch: Mapping[str, Any]) -> dict[str, Any]:
        """Apply a merge patch and return the updated object."""
        return self._request("patch_object", kind=kind, name=name, patch=dict(patch))

    def delete_object(self, kind: str, name: str) -> None:
        """Delete a Service or PodDisruptionBudget."""
        self._request("delete_object", kind=kind, name=name)

    def cordon(self, *nodes: str) -> None:
        """Mark nodes as unschedulable."""
        self._request("cordon", nodes=nodes, cordoned=True)

    def uncordon(self, *nodes: str) -> None:
        """Mark nodes as schedulable."""
        self._request("cordon", nodes=nodes, cordoned=False)

    def drain(self, *nodes: str, timeout_s: float = DRAIN_S) -> None:
        """Cordon nodes, evict their pods concurrently, and wait until the pods are gone.

        Evictions blocked by a PodDisruptionBudget are retried.

        Raises:
            LabError: a node is unknown, or the drain timed out, leaving the nodes cordoned.
        """
        self._request("drain", nodes=nodes, timeout_s=timeout_s, wait_s=timeout_s)
