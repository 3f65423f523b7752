# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A minimal S3 client. It uses only requests that every S3-compatible store supports.

The existing libraries are unsuitable. The obstore library rejects self-signed server certificates
that are marked as a CA. It also fails to list objects if any key contains ``//``, and it cannot
abort an upload. The botocore and minio libraries would add hundreds of files to the charm, and
Juju writes every charm file to disk whenever a pod starts.
"""

import base64
import contextlib
import hashlib
import itertools
import logging
import re
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime, timezone
from typing import NamedTuple
from urllib.parse import quote, unquote_plus
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from backups.store import transport
from backups.store.failures import DeniedError, MissingError, Refusal, Retries, StoreError, element
from backups.store.settings import DEFAULT_REGION, S3Settings
from backups.store.signature import HttpRequest, signed_headers
from backups.store.transport import Response, Transport

logger = logging.getLogger(__name__)

_SINGLE_REQUEST_BYTES = 32 << 20
"""Content up to this size is uploaded in a single request, which is faster than a multipart
upload. This covers typical segments of continuous backup."""
_COMPLETION_SILENCE_S = 300.0
"""Timeout for completing a multipart upload. Some stores respond only after they have assembled
all parts."""
_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]|&#(?:x([0-9a-fA-F]+)|([0-9]+));")
_REGION_CODES = {
    "AuthorizationHeaderMalformed",
    "IllegalLocationConstraintException",
    "InvalidRegion",
    "InvalidRegionName",
    "PermanentRedirect",
}
_ADVICE = {
    "InvalidAccessKeyId": "check access-key",
    "NoSuchBucket": "create it, or check bucket",
    "RequestTimeTooSkewed": "set the clock of the Kubernetes node or of the store",
    "SignatureDoesNotMatch": "check secret-key and region",
}


class _SentPart(NamedTuple):
    etag: str
    size: int


class S3Bucket:
    def __init__(self, settings: S3Settings, retries: Retries):
        self._settings = settings
        self._region = settings.region or DEFAULT_REGION
        self._retries = retries
        self._transport = Transport(settings.route)
        self._address = settings.route.address
        # Over HTTPS, save CPU time by not computing a SHA-256 of each upload part. TLS and the
        # signed Content-MD5 header already protect the content.
        self._signs_parts = settings.route.url.scheme != "https"

    def keys(self, prefix: str) -> Iterator[str]:
        """Yield the keys that begin with a prefix and have no further slash."""
        query = {"list-type": "2", "prefix": prefix, "delimiter": "/", "encoding-type": "url"}
        while True:
            page = self._document(self._request("GET", query=query), "ListBucketResult")
            is_encoded = page.findtext("{*}EncodingType") == "url"
            for each in page.iterfind("{*}Contents/{*}Key"):
                yield unquote_plus(each.text or "") if is_encoded else each.text or ""
            if page.findtext("{*}IsTruncated") != "true":
                return
            query["continuation-token"] = self._field(page, "NextContinuationToken")

    def read(self, key: str) -> bytes:
        return self._get(key).body

    def read_range(self, key: str, start: int, end: int) -> bytes:
        body = self._get(key, {"range": f"bytes={start}-{end - 1}"}).body
        if len(body) != end - start:
            raise StoreError(f"{self._address}: it sent {len(body)} bytes for {end - start}")
        return body

    def size(self, key: str) -> int:
        # Use GET, since a HEAD error has no body to explain it.
        response = self._get(key, {"range": "bytes=0-0"}, accepted=416)
        if response.status == 416:
            return 0
        total = response.headers.get("content-range", "").rpartition("/")[2]
        return int(total) if total.isdecimal() else len(response.body)

    def delete(self, key: str) -> None:
        self._request("DELETE", key)

    def write(
        self, key: str, content: bytes | Iterable[bytes], part_bytes: int, parts_at_once: int
    ) -> None:
        if isinstance(content, bytes) and len(content) <= _SINGLE_REQUEST_BYTES:
            self._request("PUT", key, body=content)
            return
        parts = _split([content] if isinstance(content, bytes) else content, part_bytes)
        first = next(parts, b"")
        if len(first) < part_bytes:
            self._request("PUT", key, body=first)
            return
        response = self._request("POST", key, {"uploads": ""})
        upload = self._field(self._document(response, "InitiateMultipartUploadResult"), "UploadId")
        try:
            sent = self._send_parts(key, upload, itertools.chain([first], parts), parts_at_once)
            self._complete(key, upload, sent)
        except BaseException:
            try:
                self._abort(key, upload)
            except StoreError as e:
                logger.warning("Cannot abort the multipart upload of %s: %s", key, e)
            raise

    def abort_uploads(self, key: str) -> None:
        response = self._request("GET", query={"uploads": "", "prefix": key})
        for each in self._document(response, "ListMultipartUploadsResult").iterfind("{*}Upload"):
            if each.findtext("{*}Key") == key:
                self._abort(key, self._field(each, "UploadId"))

    # Multipart uploads

    def _send_parts(
        self, key: str, upload: str, parts: Iterable[bytes], at_once: int
    ) -> list[_SentPart]:
        """Upload parts in parallel. To limit memory use, send at most ``at_once`` at a time."""
        sent: list[_SentPart] = []
        sending: deque[Future[_SentPart]] = deque()
        with ThreadPoolExecutor(at_once) as pool:
            for number, part in enumerate(parts, start=1):
                if len(sending) == at_once:
                    sent.append(sending.popleft().result())
                sending.append(pool.submit(self._send_part, key, upload, number, part))
            return sent + [each.result() for each in sending]

    def _send_part(self, key: str, upload: str, number: int, part: bytes) -> _SentPart:
        query = {"partNumber": str(number), "uploadId": upload}
        response = self._request("PUT", key, query, body=part)
        return _SentPart(response.headers.get("etag", ""), len(part))

    def _complete(self, key: str, upload: str, sent: list[_SentPart]) -> None:
        root = Element("CompleteMultipartUpload", xmlns="http://s3.amazonaws.com/doc/2006-03-01/")
        for number, each in enumerate(sent, start=1):
            part = ElementTree.SubElement(root, "Part")
            ElementTree.SubElement(part, "PartNumber").text = str(number)
            ElementTree.SubElement(part, "ETag").text = each.etag
        body = ElementTree.tostring(root)
        try:
            response = self._request(
                "POST", key, {"uploadId": upload}, body=body, silence_s=_COMPLETION_SILENCE_S
            )
        except MissingError:
            # An earlier attempt may have completed the upload, although its response was lost.
            # MinIO then answers the retry with NoSuchUpload. Treat that error as success if the
            # object exists and has the expected size.
            with contextlib.suppress(MissingError):
                if self.size(key) == sum(each.size for each in sent):
                    return
            raise
        self._document(response, "CompleteMultipartUploadResult")

    def _abort(self, key: str, upload: str) -> None:
        with contextlib.suppress(MissingError):
            self._request("DELETE", key, {"uploadId": upload})

    # Requests and responses

    def _get(
        self, key: str, headers: Mapping[str, str] | None = None, accepted: int | None = None
    ) -> Response:
        """Request an object. Raises MissingError if it does not exist."""
        try:
            return self._request("GET", key, headers=headers, accepted=accepted)
        except DeniedError as e:
            # Ceph before April 2026 denies the request for a missing object if the key may list
            # only a prefix. A listing tells that from a missing permission.
            if key in self.keys(key):
                raise
            raise MissingError(f"{self._address}: {key} does not exist") from e

    def _request(
        self,
        method: str,
        key: str = "",
        query: Mapping[str, str] | None = None,
        *,
        headers: Mapping[str, str] | None = None,
        body: bytes = b"",
        accepted: int | None = None,
        silence_s: float | None = None,
    ) -> Response:
        """Send a signed request with retries. Raise on HTTP errors other than ``accepted``."""
        settings, url = self._settings, self._settings.route.url
        headers = {**(headers or {}), "host": url.netloc}
        if method == "PUT":
            # A bucket with Object Lock requires a checksum, and every store supports MD5.
            digest = hashlib.md5(body, usedforsecurity=False).digest()
            headers["content-md5"] = base64.b64encode(digest).decode()
        path = f"{url.path}/{quote(key)}" if key else url.path or "/"
        request = HttpRequest(method, path, query or {}, headers, body)

        def attempt(signs_body: bool = True) -> Response:
            now = datetime.now(timezone.utc)
            signed = signed_headers(
                request, settings.access_key, settings.secret_key, self._region, now, signs_body
            )
            response = self._transport.send(
                method, request.target, signed, body, silence_s or transport.SILENCE_S
            )
            # S3 sends the status 200 before it knows whether it can complete an upload.
            has_failed_late = method == "POST" and b"<Error>" in response.body
            if has_failed_late or (response.status >= 300 and response.status != accepted):
                raise self._error(response)
            return response

        if "partNumber" in request.query and not self._signs_parts:
            try:
                return attempt(signs_body=False)
            except StoreError as e:
                # The store or a bucket policy may require signed payloads.
                logger.info("An unsigned part failed, so all parts are now signed: %s", e)
                self._signs_parts = True
        return self._retries.run(attempt)

    def _error(self, response: Response) -> StoreError:
        body = response.body.decode(errors="replace")
        keys = [self._settings.access_key, self._settings.secret_key]
        refusal = Refusal.parse(response.status, body, keys)
        region = response.headers.get("x-amz-bucket-region") or element(body, "Region")
        has_other_region = region not in ("", self._region)
        if refusal.code in _REGION_CODES or (has_other_region and refusal.code not in _ADVICE):
            advice = f"set region={region}" if has_other_region else "check region"
        elif not refusal.code and response.status < 500:
            advice = "check endpoint"
        else:
            advice = _ADVICE.get(refusal.code, "")
        if "region" in advice and not self._settings.region:
            advice += f" (no region is set, so {DEFAULT_REGION} was used)"
        return refusal.error(self._address, advice)

    def _document(self, response: Response, name: str) -> Element:
        """Parse an XML response whose root element must be ``name``."""
        text = _NOT_XML.sub(_xml_character, response.body.decode(errors="replace"))
        with contextlib.suppress(ElementTree.ParseError):
            root = ElementTree.fromstring(text.strip())
            if root.tag.rpartition("}")[2] == name:
                return root
        raise StoreError(f"{self._address}: the response is not an S3 {name}; check endpoint")

    def _field(self, parent: Element, name: str) -> str:
        if text := parent.findtext(f"{{*}}{name}"):
            return text
        raise StoreError(f"{self._address}: the response has no {name}")


def _xml_character(found: re.Match[str]) -> str:
    """Return U+FFFD if the matched character is invalid in XML; otherwise keep the character.

    Object keys may contain such characters, and some stores include them in XML responses.
    """
    number = int(found[1], 16) if found[1] else int(found[2] or 0)
    is_allowed = 0x20 <= number < 0xD800 or 0xE000 <= number < 0xFFFE or 0xFFFF < number < 0x110000
    return found[0] if is_allowed else "\ufffd"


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
