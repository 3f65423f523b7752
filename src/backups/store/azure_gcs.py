# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Azure Blob Storage and Google Cloud Storage client, based on obstore."""

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator
from datetime import timedelta
from typing import TYPE_CHECKING

from obstore.exceptions import BaseError
from obstore.store import AzureStore, GCSStore

from backups.store import failures
from backups.store.failures import LONGEST_PAUSE_S, Refusal, Retries, StoreError, TransientError
from backups.store.settings import PARTS_AT_ONCE, AzureSettings, GcsSettings

if TYPE_CHECKING:
    from obstore.store import ClientConfig, RetryConfig

_PART_LIMIT = timedelta(minutes=5)
_STATUS = re.compile(r"status code: (\d{3})[^:]*:?(.*)", re.DOTALL)
_BATCH_STATUS = re.compile(r"Bulk delete request failed.*: (.*) \(code: (\d{3})\)")
"""Azure deletes are batches. The response is 202, and contains the status of each deletion."""
_SYSTEM_MESSAGE = re.compile(r'(?:message|error): "([^"]+)"')
_TLS_PROBLEM = re.compile(r"(InvalidCertificate|InvalidMessage|AlertReceived)\(([\w\s(]+)")


class AzureOrGcsBucket:
    def __init__(self, settings: AzureSettings | GcsSettings, retries: Retries):
        self._settings = settings
        self._retries = retries
        self._address = settings.route.address
        # The caller cannot resend the parts of a streamed upload, so let obstore retry them. For
        # other requests, disable obstore's retries: it would retry even on certificate errors.
        part_retries: RetryConfig = {
            "max_retries": 10_000,
            "retry_timeout": timedelta(seconds=retries.limit_s),
            "backoff": {
                "init_backoff": timedelta(seconds=0.1),
                "max_backoff": timedelta(seconds=LONGEST_PAUSE_S),
                "base": 2,
            },
        }
        try:
            self._client = _client(settings, {"max_retries": 0}, has_large_requests=False)
            self._uploader = _client(settings, part_retries, has_large_requests=True)
        except (BaseError, ValueError) as e:
            if "No CA certificates were loaded" in str(e):
                raise StoreError("the charm container has no CA certificates") from None
            # All other settings are already validated, so the key must be at fault. Hide obstore's
            # error, which may quote the key.
            raise StoreError("secret-key: the key in it is incomplete or damaged") from None

    def keys(self, prefix: str) -> Iterator[str]:
        found = self._request(lambda: self._client.list_with_delimiter(prefix or None))
        # Skip the placeholder object for the folder itself. The obstore library strips the
        # placeholder's trailing slash, so its path does not start with ``prefix``.
        return (each["path"] for each in found["objects"] if each["path"].startswith(prefix))

    def read(self, key: str) -> bytes:
        return self._request(lambda: bytes(self._client.get(key).bytes()))

    def read_range(self, key: str, start: int, end: int) -> bytes:
        return self._request(lambda: bytes(self._client.get_range(key, start=start, end=end)))

    def size(self, key: str) -> int:
        # Use GET but do not download the content. A failed HEAD would carry no error message.
        return self._request(lambda: self._client.get(key).meta["size"])

    def delete(self, key: str) -> None:
        self._request(lambda: self._client.delete(key))

    def write(self, key: str, content: bytes | Iterable[bytes], part_bytes: int) -> None:
        if isinstance(content, bytes):
            self._request(lambda: self._client.put(key, content))
            return
        with self._store_errors():
            self._uploader.put(key, content, chunk_size=part_bytes, max_concurrency=PARTS_AT_ONCE)

    def abort_uploads(self, key: str) -> None:
        """Do nothing: obstore cannot abort an upload."""

    def _request[T](self, call: Callable[[], T]) -> T:
        def attempt() -> T:
            with self._store_errors():
                return call()

        return self._retries.run(attempt)

    @contextlib.contextmanager
    def _store_errors(self) -> Iterator[None]:
        try:
            yield
        except (BaseError, ValueError, OSError) as e:
            raise self._error(str(e)) from e

    def _error(self, text: str) -> StoreError:
        """Convert an obstore error to a StoreError. Only the error's text reveals the cause."""
        summary, _, details = text.partition("\n\nDebug source")
        if refused := _STATUS.search(summary):
            refusal = Refusal.parse(int(refused[1]), refused[2], [self._settings.secret_key])
            return refusal.error(self._address)
        if refused := _BATCH_STATUS.search(summary):
            return Refusal(int(refused[2]), "", refused[1].rstrip(".")).error(self._address)
        if tls := _TLS_PROBLEM.search(details):
            problem = " ".join(re.findall(r"\w+", tls[2]))
            if tls[1] == "InvalidCertificate":
                return StoreError(f"{self._address}: its certificate is not accepted: {problem}")
            return StoreError(f"{self._address}: TLS failed: {problem}")
        if "invalid path" in summary:
            problem = " ".join(summary.split())
            return StoreError(f"{self._address}: {problem}; rename it, or choose another path")
        cause = " ".join(summary.rpartition(" - ")[2].split())
        if "HttpError" not in details:
            return StoreError(f"{self._address}: {cause}")
        if "kind: Timeout" in details:
            cause = "timed out"
        elif messages := _SYSTEM_MESSAGE.findall(details):
            cause = messages[-1]
        elif "IncompleteMessage" in details:
            cause = "the connection closed before the response was complete"
        return TransientError(f"{self._address}: {cause}")


def _client(
    settings: AzureSettings | GcsSettings, retries: RetryConfig, has_large_requests: bool
) -> AzureStore | GCSStore:
    options: ClientConfig = {"allow_http": True, "timeout": _PART_LIMIT}
    if settings.route.certificates:
        options["root_certificate"] = settings.route.certificates
    if settings.route.proxy:
        options["proxy_url"] = settings.route.proxy_with_login
    if not has_large_requests:
        # Set a read timeout only for small requests. The timeout includes the time spent sending,
        # so it would abort large uploads.
        options["read_timeout"] = timedelta(seconds=failures.SILENCE_S)
    if isinstance(settings, GcsSettings):
        return GCSStore(
            settings.bucket,
            service_account_key=settings.secret_key,
            client_options=options,
            retry_config=retries,
        )
    return AzureStore(
        settings.container,
        endpoint=str(settings.route.url),
        account_name=settings.account,
        account_key=settings.secret_key,
        client_options=options,
        retry_config=retries,
    )
