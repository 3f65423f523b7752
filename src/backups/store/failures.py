# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""How a store fails: the errors, their texts, and the retries of those that may pass."""

import html
import logging
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TypeVar

import tenacity

from errors import AdapterError

logger = logging.getLogger(__name__)

RETRY_S = 60.0
LONGEST_PAUSE_S = 3.0
_MESSAGE_CHARACTERS = 240
"""The text ends up in a status, and a gateway may send a whole page."""
_TRANSIENT_STATUSES = {408, 429, 500, 502, 503, 504}
_TRANSIENT_CODES = {"InternalError", "RequestTimeout", "SlowDown"}
"""S3 sends these with the status 200 or 400 too."""

T = TypeVar("T")


class StoreError(AdapterError):
    """A setting is wrong, or the store refuses or gives no answer; the text has the cause."""


class MissingError(StoreError):
    """The store has no such object."""


class TransientError(StoreError):
    """The same request may succeed later."""


@dataclass(frozen=True)
class Refusal:
    """What a store says of a request that failed. All three kinds use the same XML for it."""

    status: int
    code: str
    """Such as ``AccessDenied``; empty: the body is not that XML."""
    message: str

    @classmethod
    def parse(cls, status: int, body: str, secrets: Iterable[str]) -> "Refusal":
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
        return StoreError(text)


def element(body: str, name: str) -> str:
    """Return the text of an element in the body of a refusal, which need not be valid XML."""
    found = re.search(f"<{name}>([^<]*)</{name}>", body)
    return html.unescape(found[1]).strip() if found else ""


class Retries:
    """Repeats requests after a ``TransientError``, each for ``limit_s``.

    Once one has used up that time, the next ones get a single try until one succeeds. Otherwise
    each step that cleans up after the failure would delay its report by as much again.
    """

    def __init__(self, limit_s: float):
        self.limit_s = limit_s
        self._is_down = False

    def run(self, request: Callable[[], T]) -> T:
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
