# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An S3 bucket. It uses only requests that every S3-compatible store supports.

The obstore library is unsuitable for S3. It rejects self-signed server certificates that are
marked as a CA, fails to list objects if any key contains ``//``, and cannot abort an upload.
"""

import base64
import contextlib
import hashlib
import itertools
import logging
from collections import deque
from collections.abc import Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, NamedTuple

from backups.store.failures import DeniedError, MissingError, Retries, StoreError
from backups.store.s3_client import RangeError, Response, S3Client
from backups.store.settings import PARTS_AT_ONCE, S3Settings

logger = logging.getLogger(__name__)

_SINGLE_REQUEST_BYTES = 32 << 20
"""Content up to this size is uploaded in a single request, which is faster than a multipart
upload. This covers typical segments of continuous backup."""


class _SentPart(NamedTuple):
    etag: str
    size: int


class S3Bucket:
    def __init__(self, settings: S3Settings, retries: Retries):
        self._client = S3Client(settings)
        self._retries = retries
        self._address = settings.route.address
        # Over HTTPS, save CPU time by not computing a SHA-256 of each upload part. TLS and the
        # signed Content-MD5 header already protect the content.
        self._signs_parts = settings.route.url.scheme != "https"

    def keys(self, prefix: str) -> Iterator[str]:
        """Yield the keys that begin with a prefix and have no further slash."""
        query = {"Prefix": prefix, "Delimiter": "/"}
        while True:
            page = self._request("list_objects_v2", **query)
            yield from (each.key for each in page.contents)
            if not page.is_truncated:
                return
            token = page.next_continuation_token
            query["ContinuationToken"] = self._required(token, "NextContinuationToken")

    def read(self, key: str) -> bytes:
        return self._get(key).body

    def read_range(self, key: str, start: int, end: int) -> bytes:
        body = self._get(key, Range=f"bytes={start}-{end - 1}").body
        if len(body) != end - start:
            raise StoreError(f"{self._address}: it sent {len(body)} bytes for {end - start}")
        return body

    def size(self, key: str) -> int:
        try:
            # Use GET, since a HEAD error has no body to explain it.
            response = self._get(key, Range="bytes=0-0")
        except RangeError:
            return 0
        total = response.content_range.rpartition("/")[2]
        return int(total) if total.isdecimal() else len(response.body)

    def delete(self, key: str) -> None:
        self._request("delete_object", Key=key)

    def write(self, key: str, content: bytes | Iterable[bytes], part_bytes: int) -> None:
        if isinstance(content, bytes) and len(content) <= _SINGLE_REQUEST_BYTES:
            self._request("put_object", Key=key, **_body(content))
            return
        parts = _split([content] if isinstance(content, bytes) else content, part_bytes)
        first = next(parts, b"")
        if len(first) < part_bytes:
            self._request("put_object", Key=key, **_body(first))
            return
        created = self._request("create_multipart_upload", Key=key)
        upload = self._required(created.upload_id, "UploadId")
        try:
            sent = self._send_parts(key, upload, itertools.chain([first], parts))
            self._complete(key, upload, sent)
        except BaseException:
            try:
                self._abort(key, upload)
            except StoreError as e:
                logger.warning("Cannot abort the multipart upload of %s: %s", key, e)
            raise

    def abort_uploads(self, key: str) -> None:
        for each in self._request("list_multipart_uploads", Prefix=key).uploads:
            if each.key == key:
                self._abort(key, self._required(each.upload_id, "UploadId"))

    # Multipart uploads

    def _send_parts(self, key: str, upload: str, parts: Iterable[bytes]) -> list[_SentPart]:
        """Upload parts in parallel. To limit memory use, send only a few at a time."""
        sent: list[_SentPart] = []
        sending: deque[Future[_SentPart]] = deque()
        with ThreadPoolExecutor(PARTS_AT_ONCE) as pool:
            for number, part in enumerate(parts, start=1):
                if len(sending) == PARTS_AT_ONCE:
                    sent.append(sending.popleft().result())
                sending.append(pool.submit(self._send_part, key, upload, number, part))
            return sent + [each.result() for each in sending]

    def _send_part(self, key: str, upload: str, number: int, part: bytes) -> _SentPart:
        request = {"Key": key, "UploadId": upload, "PartNumber": number, **_body(part)}
        if not self._signs_parts:
            try:
                response = self._client.call("upload_part", signs_body=False, **request)
                return _SentPart(response.e_tag, len(part))
            except StoreError as e:
                # The store or a bucket policy may require signed payloads.
                logger.info("An unsigned part failed, so all parts are now signed: %s", e)
                self._signs_parts = True
        return _SentPart(self._request("upload_part", **request).e_tag, len(part))

    def _complete(self, key: str, upload: str, sent: list[_SentPart]) -> None:
        parts = [{"PartNumber": n, "ETag": each.etag} for n, each in enumerate(sent, start=1)]
        try:
            self._request(
                "complete_multipart_upload",
                Key=key,
                UploadId=upload,
                MultipartUpload={"Parts": parts},
            )
        except MissingError:
            # An earlier attempt may have completed the upload, although its response was lost.
            # MinIO then answers the retry with NoSuchUpload. Treat that error as success if the
            # object exists and has the expected size.
            with contextlib.suppress(MissingError):
                if self.size(key) == sum(each.size for each in sent):
                    return
            raise

    def _abort(self, key: str, upload: str) -> None:
        with contextlib.suppress(MissingError):
            self._request("abort_multipart_upload", Key=key, UploadId=upload)

    # Requests and responses

    def _get(self, key: str, **parameters: str) -> Response:
        """Request an object. Raises MissingError if it does not exist."""
        try:
            return self._request("get_object", Key=key, **parameters)
        except DeniedError as e:
            # Ceph before April 2026 denies the request for a missing object if the key may list
            # only a prefix. A listing tells that from a missing permission.
            if key in self.keys(key):
                raise
            raise MissingError(f"{self._address}: {key} does not exist") from e

    def _request(self, method: str, **parameters: Any) -> Response:
        return self._retries.run(lambda: self._client.call(method, **parameters))

    def _required(self, text: str, name: str) -> str:
        if text:
            return text
        raise StoreError(f"{self._address}: the response has no {name}")


def _body(content: bytes) -> dict[str, Any]:
    # A bucket with Object Lock requires a checksum, and every store supports MD5.
    digest = hashlib.md5(content, usedforsecurity=False).digest()
    return {"Body": content, "ContentMD5": base64.b64encode(digest).decode()}


def _split(blocks: Iterable[bytes], part_bytes: int) -> Iterator[bytes]:
    """Split a stream into parts of ``part_bytes``. Only the last part may be smaller.

    Some stores require upload parts of equal size.
    """
    # Use memoryviews, so that each byte is copied only once.
    pieces: list[memoryview] = []
    missing_bytes = part_bytes
    for block in map(memoryview, blocks):
        while len(block) >= missing_bytes:
            part = b"".join([*pieces, block[:missing_bytes]])
            pieces, block, missing_bytes = [], block[missing_bytes:], part_bytes
            yield part
        pieces.append(block)
        missing_bytes -= len(block)
    if rest := b"".join(pieces):
        yield rest
