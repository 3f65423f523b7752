"""A simulated Juju model that runs an unmodified Kubernetes sidecar charm on one machine."""

from lab.client import ActionResult, LabError, LabTimeout, Model
from lab.model import HookRecord

__all__ = ["ActionResult", "HookRecord", "LabError", "LabTimeout", "Model"]
