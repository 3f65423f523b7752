# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The object store of backups: S3, Azure Blob Storage or Google Cloud Storage.

docs/reference/object-stores.md has the settings, and each failure with its remedy.
"""

import contextlib
from collections.abc import Iterable, Iterator, Mapping

from backups.store import settings
from backups.store.azure_gcs import AzureOrGcsBucket
from backups.store.failures import RETRY_S, MissingError, Retries, StoreError
from backups.store.s3 import S3Bucket

__all__ = ["PART_BYTES", "MissingError", "Store", "StoreError", "part_bytes"]

PART_BYTES = 5 << 20
"""The smallest part that S3 takes. Redis ends a copy that stands still while parts are sent."""
_MOST_PARTS_ANYWHERE, _MOST_PARTS = 1000, 10_000
"""Scaleway and Swift allow the first number, and S3 the second."""
_LARGE_PART_BYTES = 64 << 20
"""Five parts are in memory at a time, and the charm container has 1 GiB."""
_PARTS_AT_ONCE = 3


class Store:
    """The objects at the path that the operator has chosen. All failures are ``StoreError``.

    Args:
        kind: ``s3``, ``azure`` or ``gcs``.
        info: what the relation with the integrator says, by its keys.
        proxies: for ``http`` and ``https``; and ``no``, hosts without one.
        retry_s: for how long a request is repeated after failures that may pass.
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
        if isinstance(parsed, settings.S3Settings):
            self._bucket = S3Bucket(parsed, Retries(retry_s))
        else:
            self._bucket = AzureOrGcsBucket(parsed, Retries(retry_s))

    def names(self, folder: str = "") -> list[str]:
        """Return the objects at the path itself, or in a folder of it; not those further down."""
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
        """Read an object in parts: the time limit and the retries are those of one request."""
        size = self.size(name)
        for start in range(0, size, PART_BYTES):
            end = min(start + PART_BYTES, size)
            yield self._bucket.read_range(self._prefix + name, start, end)

    def write(self, name: str, content: bytes | Iterable[bytes], expected_bytes: int = 0) -> None:
        """Write an object, whole or not at all. An error that the content raises is passed on."""
        self._bucket.write(
            self._prefix + name, content, part_bytes(expected_bytes), _PARTS_AT_ONCE
        )

    def delete(self, name: str) -> None:
        # Azure and Google call it an error if there is none.
        with contextlib.suppress(MissingError):
            self._bucket.delete(self._prefix + name)

    def abort(self, name: str) -> None:
        """Remove the parts of an unfinished upload to S3; obstore cannot for the other stores."""
        if isinstance(self._bucket, S3Bucket):
            self._bucket.abort_uploads(self._prefix + name)


def part_bytes(expected_bytes: int) -> int:
    """Return a size of parts with which an object may be twice as large as expected."""
    anywhere = min(2 * expected_bytes // _MOST_PARTS_ANYWHERE + 1, _LARGE_PART_BYTES)
    return max(PART_BYTES, anywhere, 2 * expected_bytes // _MOST_PARTS + 1)
