# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Errors for failures of external systems. Any other exception is a bug."""

import enum


class ErrorKind(enum.Enum):
    """The kind of error reply from a reachable Redis or Sentinel."""

    LOGIN = "the user, the password or a right"
    LOADING = "it loads its data"
    CLIENTS = "it has as many clients as it may have"
    OTHER = "anything else, which may pass"


class MaterialError(Exception):
    """There is no usable certificate or key. The message is empty if issuance is still pending."""


class AdapterError(Exception):
    """A call to an external system failed. The next reconcile pass decides how to recover."""


class WorkloadError(AdapterError):
    """A Pebble request or a pod agent command failed."""


class RedisClientError(AdapterError):
    """A Redis or Sentinel command failed."""


class UnreachableError(RedisClientError):
    """No reply: DNS failure, no route, connection refused, timeout or protocol error."""

    @property
    def is_timeout(self) -> bool:
        """Whether a socket timed out. redis-py raises its own errors while it handles that."""
        return self._is_caused_by(TimeoutError)

    @property
    def is_connection_refused(self) -> bool:
        return self._is_caused_by(ConnectionRefusedError)

    def _is_caused_by(self, kind: type[OSError]) -> bool:
        cause = self.__cause__
        while cause is not None and not isinstance(cause, kind):
            cause = cause.__context__
        return cause is not None


class RefusedError(RedisClientError):
    """The node replied with an error, such as WRONGPASS, NOPERM or LOADING."""

    def __init__(self, text: str, refusal: ErrorKind = ErrorKind.OTHER, reply: str = ""):
        """``text`` is the log message, including the host; ``reply`` is the raw error reply."""
        super().__init__(text)
        self.refusal = refusal
        self.reply = reply


class RewriteError(RedisClientError):
    """A rewrite of the AOF failed, or took too long."""


class JobError(AdapterError):
    """A backup or restore failed, or another one is already running."""


class NameTakenError(JobError):
    """Another backup in the same store has started in the same second."""


class NoRoomError(JobError):
    """The pod has too little memory or disk space for a restore; the backup may be intact."""


class DumpAbortedError(JobError):
    """Redis did not finish a snapshot, as when the pod agent ends its fork to save memory."""


class ActionError(AdapterError):
    """An action failed; the message is shown to the operator."""


class SecretError(AdapterError):
    """A secret cannot be read, granted or removed now."""


class SecretRefusedError(AdapterError):
    """Juju rejected a write to one of the charm's secrets."""


class CredentialsRefusedError(AdapterError):
    """Juju did not return the application's credentials secret."""
