"""Errors raised by the model."""


class ModelError(Exception):
    """The model rejected a request. The message is shown by the CLI or the hook tool."""


class UnknownError(ModelError):
    """An application, unit, relation or secret that does not exist."""
