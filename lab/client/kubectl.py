"""What the operator of the cluster does with kubectl."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from lab.client.link import Link

DRAIN_S = 300.0


class Kubectl(Link):
    """Makes and changes objects of Kubernetes, and drains nodes; kinds are as for ``objects``."""

    def create_object(self, kind: str, given: Mapping[str, Any]) -> dict[str, Any]:
        """Make a Service or a budget from its ``metadata`` and ``spec``, and return it."""
        return self._ask("create_object", kind=kind, given=dict(given))

    def patch_object(self, kind: str, name: str, patch: Mapping[str, Any]) -> dict[str, Any]:
        """Change an object by a merge patch, and return it."""
        return self._ask("patch_object", kind=kind, name=name, patch=dict(patch))

    def delete_object(self, kind: str, name: str) -> None:
        """Remove a Service or a budget."""
        self._ask("delete_object", kind=kind, name=name)

    def cordon(self, *nodes: str) -> None:
        """Keep new pods off some nodes."""
        self._ask("cordon", nodes=nodes, cordoned=True)

    def uncordon(self, *nodes: str) -> None:
        """Let some nodes take new pods again."""
        self._ask("cordon", nodes=nodes, cordoned=False)

    def drain(self, *nodes: str, timeout_s: float = DRAIN_S) -> None:
        """Cordon nodes and evict all their pods at once; return when these are gone.

        An eviction that a budget refuses is tried again.

        Raises:
            LabError: there is no such node, or pods are left after ``timeout_s``; the text says
                why, and the nodes stay cordoned.
        """
        self._ask("drain", nodes=nodes, timeout_s=timeout_s, wait_s=timeout_s)
