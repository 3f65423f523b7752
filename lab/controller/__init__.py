"""The controller process, which owns one model's state, pods and unit agents.

Each connection to its socket carries one request, a JSON line ``{"op": NAME, ...}``. The response
is one line, ``{"result": …}`` or ``{"error": TEXT}``.
"""

from lab.controller.server import main

__all__ = ["main"]
