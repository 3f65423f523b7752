"""Python API of the lab.

``Model("demo")`` is only a handle. The first ``deploy`` starts the model's controller, which
outlives the caller. ``destroy`` removes all its processes and files.
"""

from lab.client.errors import ActionResult, LabError, LabTimeout
from lab.client.model import Model
from lab.client.paths import cache, home

__all__ = ["ActionResult", "LabError", "LabTimeout", "Model", "cache", "home"]
