# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Client for the object store that holds backups: S3, Azure Blob Storage or Google Cloud Storage.

See docs/reference/object-stores.md for the settings and for troubleshooting.
"""

import contextlib
from collections.abc import Iterable, Iterator, Mapping

from backups.store import settings
from backups.store.failures import RETRY_S, MissingError, ProtectedError, Retries, StoreError

__all__ = ["PART_BYTES", "MissingError", "ProtectedError", "Store", "StoreError", "part_bytes"]

PART_BYTES = 5 << 20
"""The default size of an upload part. This is the smallest size that S3 allows.

Reading the snapshot pauses while parts upload. With larger parts, Redis could time out.
"""
_MOST_PARTS_ANYWHERE, _MOST_PARTS = 1000, 10_000
"""The maximum parts per upload: 1,000 on Scaleway and Swift, and 10,000 on Amazon S3."""
_LARGE_PART_BYTES = 64 << 20
"""The preferred maximum part size. Five parts are in memory at a time, and the charm container has
1 GiB."""


class Store:
    """The objects under the configured path. All failures raise ``StoreError``.

    Args:
        kind: ``s3``, ``azure`` or ``gcs``.
        info: the integrator's relation data.
        proxies: the ``http`` and ``https`` proxy URLs, and the ``no`` proxy list.
        retry_s: how long to retry a request after transient failures.
    """

    def __init__(
        self,
        kind: str,
        info: Mapping[str, object],
        proxies: Mapping[str, str],
        retry_s: float = RETRY_S,
    ):
        parsed = settings.parse(kind, info, proxies)
        self.path = parsed.path
        self._prefix = f"{self.path}/" if self.path else ""
        # Each library takes tens of megabytes, so import only the one in use.
        if isinstance(parsed, settings.S3Settings):
            from backups.store.s3 import S3Bucket

            self._bucket = S3Bucket(parsed, Retries(retry_s))
        else:
            from backups.store.azure_gcs import AzureOrGcsBucket

            self._bucket = AzureOrGcsBucket(parsed, Retries(retry_s))

    def names(self, folder: str = "") -> list[str]:
        """List the objects directly in ``folder``, which is relative to the configured path."""
        prefix = f"{self._prefix}{folder}/" if folder else self._prefix
        names = [key.removeprefix(prefix) for key in self._bucket.keys(prefix)]
        return [name for name in names if name and "/" not in name]

    def read(self, name: str) -> bytes:
        return self._bucket.read(self._prefix + name)

    def size(self, name: str) -> int:
        return self._bucket.size(self._prefix + name)

    def read_start(self, name: str, most_bytes: int) -> bytes:
        size = min(self.size(name), most_bytes)
        return self._bucket.read_range(self._prefix + name, 0, size) if size else b""

    def stream(self, name: str) -> Iterator[bytes]:
        """Read an object in ranges, each with its own timeout and retries."""
        size = self.size(name)
        for start in range(0, size, PART_BYTES):
            end = min(start + PART_BYTES, size)
            yield self._bucket.read_range(self._prefix + name, start, end)

    def write(self, name: str, content: bytes | Iterable[bytes], expected_bytes: int = 0) -> None:
        """Write an object atomically. Errors raised by ``content`` propagate."""
        self._bucket.write(self._prefix + name, content, part_bytes(expected_bytes))

    def delete(self, name: str) -> None:
        # Azure and GCS return an error for a missing object.
        with contextlib.suppress(MissingError):
            self._bucket.delete(self._prefix + name)

    def abort(self, name: str) -> None:
        """Abort an unfinished S3 upload. The Azure and GCS client cannot abort uploads."""
        self._bucket.abort_uploads(self._prefix + name)


def part_bytes(expected_bytes: int) -> int:
    """Return the part size for a multipart upload.

    Stores limit the number of parts. The returned size allows for twice ``expected_bytes``.
    """
    anywhere = min(2 * expected_bytes // _MOST_PARTS_ANYWHERE + 1, _LARGE_PART_BYTES)
    return max(PART_BYTES, anywhere, 2 * expected_bytes // _MOST_PARTS + 1)
