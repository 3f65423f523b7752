"""Base class of the controller's request handlers."""

from collections.abc import Callable, Mapping
from typing import Any

from lab.controller.core import Controller


class Requests:
    """A group of request handlers. The method ``op_NAME`` handles the request ``NAME``."""

    def __init__(self, controller: Controller) -> None:
        self.controller = controller
        self.model = controller.model

    def table(self) -> Mapping[str, Callable[..., Any]]:
        """Return the handlers, keyed by request name."""
        names = (name for name in dir(self) if name.startswith("op_"))
        return {name.removeprefix("op_"): getattr(self, name) for name in names}
