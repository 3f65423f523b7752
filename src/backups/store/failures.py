# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Object store errors, and retries of transient ones."""

import html
import logging
import re
from collections.abc import Callable, Iterable
from typing import Self

import tenacity

from core.values.base import Value
from errors import AdapterError

logger = logging.getLogger(__name__)

SILENCE_S = 20.0
"""The inactivity timeout of a request."""
RETRY_S = 60.0
LONGEST_PAUSE_S = 3.0
_MESSAGE_CHARACTERS = 240
"""The maximum length of a store error in the unit status. A gateway may send a whole HTML page."""
_TRANSIENT_STATUSES = {408, 429, 500, 502, 503, 504}
_TRANSIENT_CODES = {"InternalError", "RequestTimeout", "SlowDown"}
"""S3 may return these error codes with HTTP status 200 or 400."""
_PROTECTION_CODES = {
    "BlobImmutableDueToLegalHold",
    "BlobImmutableDueToPolicy",
    "ObjectLockedByBucketPolicy",
    "ObjectUnderActiveHold",
    "RetentionPolicyNotMet",
}
"""Azure and Cloudflare R2 return these error codes with HTTP status 409, and Google with 403."""


class StoreError(AdapterError):
    """A store setting is invalid, or a request failed."""


class MissingError(StoreError):
    """The store has no such object."""


class DeniedError(StoreError):
    """The key lacks a permission, or the store does not reveal that the object is missing."""


class ProtectedError(StoreError):
    """A retention policy or a hold forbids overwriting or deleting the object."""


class TransientError(StoreError):
    """The same request may succeed later."""


class Refusal(Value):
    """An error response. S3, Azure and GCS use the same XML format."""

    status: int
    code: str
    """The store's error code, such as ``AccessDenied``; empty if the response has no code."""
    message: str

    @classmethod
    def parse(cls, status: int, body: str, secrets: Iterable[str]) -> Self:
        code = element(body, "Code")
        message = element(body, "Message") if code else re.sub("<[^>]*>", " ", body)
        for secret in secrets:
            message = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", "***", message)
        message = " ".join(message.split())[:_MESSAGE_CHARACTERS].rstrip(".")
        return cls(status, code, "" if message == code else message)

    def error(self, address: str, advice: str = "") -> StoreError:
        words = [address, self.code or f"HTTP {self.status}", self.message]
        text = ": ".join(filter(None, words))
        if advice:
            text += f"; {advice}"
        if self.status in _TRANSIENT_STATUSES or self.code in _TRANSIENT_CODES:
            return TransientError(text)
        if self.status == 404 and self.code not in ("NoSuchBucket", "ContainerNotFound"):
            return MissingError(text)
        if self.code in _PROTECTION_CODES:
            return ProtectedError(text)
        return DeniedError(text) if self.code == "AccessDenied" else StoreError(text)


def element(body: str, name: str) -> str:
    """Return the text of an element in an error body, which need not be valid XML."""
    found = re.search(f"<{name}>([^<]*)</{name}>", body)
    return html.unescape(found[1]).strip() if found else ""


class Retries:
    """Retries each request on ``TransientError`` for up to ``limit_s``.

    If a request still fails after ``limit_s``, retries are disabled until some request succeeds.
    A failed job sends several cleanup requests, and retrying each would delay the failure report.
    """

    def __init__(self, limit_s: float):
        self.limit_s = limit_s
        self._is_down = False

    def run[T](self, request: Callable[[], T]) -> T:
        retrying = tenacity.Retrying(
            retry=tenacity.retry_if_exception_type(TransientError),
            stop=tenacity.stop_after_delay(0 if self._is_down else self.limit_s),
            wait=tenacity.wait_exponential(multiplier=0.1, max=LONGEST_PAUSE_S),
            before_sleep=_log_first_failure,
            reraise=True,
        )
        try:
            result = retrying(request)
        except TransientError:
            self._is_down = True
            raise
        self._is_down = False
        return result


def _log_first_failure(state: tenacity.RetryCallState) -> None:
    if state.attempt_number == 1 and state.outcome:
        logger.warning("Retrying a request to the store: %s", state.outcome.exception())
