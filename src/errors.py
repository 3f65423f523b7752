# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What adapters raise when something outside fails; any other exception is a bug."""

import enum


class ErrorKind(enum.Enum):
    """Why a node that is there refuses to answer."""

    LOGIN = "the user, the password or a right"
    LOADING = "it loads its data"
    CLIENTS = "it has as many clients as it may have"
    OTHER = "anything else, which may pass"


class AdapterError(Exception):
    """Something outside did not do what it was asked; the next pass decides what follows."""


class WorkloadError(AdapterError):
    """Pebble did not answer, or refused."""


class RedisClientError(AdapterError):
    """A Redis or a Sentinel did not do what it was asked."""


class UnreachableError(RedisClientError):
    """No answer: no such name, no route, refused connection, time-out, broken reply."""


class RefusedError(RedisClientError):
    """The node answered with an error: a wrong password, a missing right, a wrong moment."""

    def __init__(self, text: str, refusal: ErrorKind = ErrorKind.OTHER, reply: str = ""):
        """Take the text for the log, with the host, and the error as the node gave it."""
        super().__init__(text)
        self.refusal = refusal
        self.reply = reply


class JobError(AdapterError):
    """A backup or a restore has failed, or another one runs; the text says why."""


class NoRoomError(JobError):
    """The pod has too little memory or disk space for a restore; the backup may be intact."""


class ActionError(AdapterError):
    """An action cannot be done."""


class SecretError(AdapterError):
    """A secret cannot be read, granted or removed now."""


class SecretRefusedError(AdapterError):
    """Juju does not keep a secret of the charm."""


class CredentialsRefusedError(AdapterError):
    """Juju does not give this unit the passwords of the application."""
