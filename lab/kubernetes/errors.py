"""How the API refuses."""

from __future__ import annotations


class ApiError(Exception):
    """The API refuses; ``code`` is that of HTTP and ``reason`` one of Kubernetes' words."""

    def __init__(self, code: int, reason: str, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason


class InvalidError(Exception):
    """A field of an object has a value that it may not have; the text names the field."""
