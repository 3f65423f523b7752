"""The nodes of the cluster, and the scheduler that puts pods on them."""

import uuid
from collections import Counter, defaultdict

from lab.families import in_family
from lab.kubernetes.objects import NAME_LABEL, Objects
from lab.kubernetes.quantities import requested_mb
from lab.model import Model, Unit
from lab.network import NODES

_FIRST_ADDRESS = 10
_ZONES = 3


class Nodes:
    """Simulated nodes. A node is only a name, an address and a boot ID, and runs nothing."""

    def __init__(self, model: Model, objects: Objects) -> None:
        self._model = model
        self._objects = objects
        self._boot_ids: dict[str, str] = defaultdict(lambda: str(uuid.uuid4()))
        self._last_boots: dict[str, tuple[str, str]] = {}
        """The node and the boot ID of each unit's latest pod."""
        self.apply_settings()

    @property
    def addresses(self) -> dict[str, str]:
        """Node addresses in the primary address family, by node name."""
        settings = self._model.settings
        return {
            f"node-{number}": in_family(str(NODES[_FIRST_ADDRESS + number]), settings.families[0])
            for number in range(settings.nodes)
        }

    def apply_settings(self) -> None:
        """Create or delete nodes to match the ``nodes`` setting."""
        with self._model.lock:
            nodes = self._objects.of_kind("nodes")
            for name in nodes.keys() - self.addresses.keys():
                self._objects.drop("nodes", name)
            for number, (name, address) in enumerate(self.addresses.items()):
                if name not in nodes:
                    labels = {
                        "kubernetes.io/hostname": name,
                        "kubernetes.io/os": "linux",
                        "topology.kubernetes.io/zone": f"zone-{number % _ZONES}",
                    }
                    self._objects.make("nodes", "", name, labels, spec={})
                status = {
                    "addresses": [
                        {"type": "InternalIP", "address": address},
                        {"type": "Hostname", "address": name},
                    ],
                    "conditions": [{"type": "Ready", "status": "True"}],
                    "allocatable": {
                        "cpu": "64",
                        "memory": f"{self._model.settings.node_memory_mb}Mi",
                    },
                }
                self._objects.set_part("nodes", name, "status", status)
            self._model.touch()

    def cordon(self, names: list[str], cordoned: bool) -> None:
        """Cordon or uncordon nodes.

        Raises:
            ApiError: a node does not exist; no node is changed.
        """
        with self._model.lock:
            for name in names:
                self._objects.get("nodes", name)
            for name in names:
                spec = {"unschedulable": True} if cordoned else {}
                self._objects.set_part("nodes", name, "spec", spec)
            self._model.touch()

    def boot_id(self, unit: Unit) -> str:
        """Return the boot ID for a unit's pod, which has just been scheduled."""
        with self._model.lock:
            node = self._objects.get("pods", unit.pod)["spec"]["nodeName"]
            last_node, boot_id = self._last_boots.get(unit.name, ("", ""))
            if node != last_node:
                boot_id = self._boot_ids[node]
                self._last_boots[unit.name] = node, boot_id
            return boot_id

    def reboot(self, units: list[str]) -> None:
        """Give the units' nodes new boot IDs.

        Other units on these nodes have not lost power, so they keep their ID until they move.
        """
        with self._model.lock:
            for unit in set(units):
                node, _ = self._last_boots.pop(unit, ("", ""))
                self._boot_ids.pop(node, None)

    def why_unschedulable(self) -> str:
        """Return the scheduler's message for a pod that ``choose`` finds no node for."""
        nodes = self._objects.of_kind("nodes").values()
        causes = Counter(
            "node(s) were unschedulable"
            if each["spec"].get("unschedulable")
            else "Insufficient memory"
            for each in nodes
        )
        text = ", ".join(sorted(f"{count} {cause}" for cause, count in causes.items()))
        return f"0/{len(nodes)} nodes are available: {text}."

    def _unrequested_mb(self, node: str) -> int:
        specs = [pod["spec"] for pod in self._objects.of_kind("pods").values()]
        requested = sum(requested_mb(spec) for spec in specs if spec.get("nodeName") == node)
        return self._model.settings.node_memory_mb - requested

    def choose(self, unit: Unit, memory_mb: int) -> str | None:
        """Return the node for a unit's next pod; None if all are cordoned or lack the memory."""
        with self._model.lock:
            nodes = self._objects.of_kind("nodes")
            free = [name for name, node in nodes.items() if not node["spec"].get("unschedulable")]
            free = [name for name in free if self._unrequested_mb(name) >= memory_mb]
            if not free:
                return None
            if self._model.settings.scheduler == "pack":
                return free[0]
            pods = self._objects.of_kind("pods")
            siblings = self._objects.selected({NAME_LABEL: unit.app})
            load = Counter(pods[name]["spec"].get("nodeName") for name in siblings)
            # Break ties by ordinal, so that placement does not depend on start order.
            first = unit.number % len(free)
            return min(free[first:] + free[:first], key=lambda name: load[name])
