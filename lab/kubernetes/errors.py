"""Kubernetes API errors."""


class ApiError(Exception):
    """An error response, with its HTTP status ``code`` and Kubernetes ``reason``."""

    def __init__(self, code: int, reason: str, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason


class InvalidError(Exception):
    """An object failed validation. The message names the field."""
