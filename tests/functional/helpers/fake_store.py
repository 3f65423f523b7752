# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A fake object store on loopback, for injecting errors.

It implements S3 objects with arbitrary keys and checks no signatures. For Azure and GCS it
supports listing and the replies that a test injects.
"""

import base64
import contextlib
import hashlib
import ssl
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote_plus, unquote, urlsplit
from xml.sax.saxutils import escape

BUCKET = "backups"
PAGE_KEYS = 3
_MODIFIED = "Thu, 01 Jan 2026 00:00:00 GMT"


@dataclass(frozen=True)
class HttpRequest:
    method: str
    path: str
    query: dict[str, str]
    headers: Message


@dataclass(frozen=True)
class Reply:
    status: int = 200
    body: str | bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


HANG_UP = Reply(0)
"""Closes the connection without a response."""


def error_reply(status: int, code: str, message: str = "", more: str = "") -> Reply:
    body = f"<Error><Code>{code}</Code><Message>{escape(message)}</Message>{more}</Error>"
    return Reply(status, body)


def batch_reply(status: int, reason: str) -> Reply:
    """Return Azure's response to a batch of one deletion, which has its own status."""
    part = f"Content-Type: application/http\r\nContent-ID: 0\r\n\r\nHTTP/1.1 {status} {reason}\r\n"
    body = f"--batch\r\n{part}x-ms-version: 2018-11-09\r\n\r\n\r\n--batch--\r\n"
    return Reply(202, body, {"Content-Type": "multipart/mixed; boundary=batch"})


class FakeStore(ThreadingHTTPServer):
    """An S3 server that requires checksums, as with Object Lock, and has no bulk delete."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler, bind_and_activate=False)
        self.server_bind()
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        self.uploads: dict[str, dict[int, bytes]] = {}
        self.requests: list[HttpRequest] = []
        self.connections = 0
        self.encodes_keys = True
        self.missing = error_reply(404, "NoSuchKey")
        """The reply to a request for an object that does not exist."""
        self.intercept: Callable[[HttpRequest], Reply | None] = lambda _: None
        """A hook that may override the reply. The request body is then left unread."""
        self._tls: ssl.SSLContext | None = None

    @property
    def info(self) -> dict[str, str]:
        """The ``s3-credentials`` relation data for this store."""
        keys = {"access-key": "who", "secret-key": "the-key"}
        return {"endpoint": self.endpoint, "bucket": BUCKET, **keys}

    def use_tls(self, certificate: Path | str, key: Path | str) -> None:
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(certificate, key)
        self.endpoint = self.endpoint.replace("http:", "https:")

    @contextlib.contextmanager
    def listening(self) -> Iterator[FakeStore]:
        """Serve requests within the block. Before it, the port refuses connections."""
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield self
        finally:
            self.shutdown()

    def get_request(self):
        connection, client = super().get_request()
        self.connections += 1
        if self._tls:
            connection = self._tls.wrap_socket(connection, server_side=True)
        return connection, client

    def reply(self, request: HttpRequest, body: bytes) -> Reply:
        path = request.path.removeprefix(f"/{BUCKET}")
        key, query = path[1:], request.query
        if "delete" in query:
            return error_reply(400, "NotImplemented")
        if not key:
            return self._list_blobs(query) if "restype" in query else self._list(query)
        checksum = base64.b64encode(hashlib.md5(body).digest()).decode()
        if request.method == "PUT" and request.headers["Content-MD5"] != checksum:
            return error_reply(400, "InvalidRequest", "Content-MD5 is required with Object Lock")
        if "uploads" in query or "uploadId" in query:
            return self._upload(request, key, body)
        if request.method == "PUT":
            self.objects[key] = body
            return Reply()
        if request.method == "DELETE":
            self.objects.pop(key, None)
            return Reply(204)
        if key not in self.objects:
            return self.missing
        content, headers = self.objects[key], {"ETag": "1", "Last-Modified": _MODIFIED}
        if "Range" not in request.headers:
            return Reply(200, content, headers)
        first, last = map(int, request.headers["Range"].removeprefix("bytes=").split("-"))
        if first >= len(content):
            return error_reply(416, "InvalidRange")
        headers["Content-Range"] = f"bytes {first}-{last}/{len(content)}"
        return Reply(206, content[first : last + 1], headers)

    def _upload(self, request: HttpRequest, key: str, body: bytes) -> Reply:
        if "uploads" in request.query:
            self.uploads[key] = {}
            return Reply(200, _xml("InitiateMultipartUploadResult", _xml("UploadId", "1")))
        if request.method == "PUT":
            self.uploads[key][int(request.query["partNumber"])] = body
            return Reply(200, headers={"ETag": "1"})
        parts = self.uploads.pop(key)
        if request.method == "DELETE":
            return Reply(204)
        self.objects[key] = b"".join(parts[number] for number in sorted(parts))
        return Reply(200, _xml("CompleteMultipartUploadResult", ""))

    def _level(self, query: dict[str, str]) -> list[tuple[str, bool]]:
        """Return (name, is_folder) for each entry directly below the prefix."""
        prefix, found = query.get("prefix", ""), set()
        for key in list(self.objects):
            if key.startswith(prefix):
                name, slash, _ = key.removeprefix(prefix).partition(query.get("delimiter", "\0"))
                found.add((prefix + name + slash, bool(slash)))
        return sorted(found)

    def _list(self, query: dict[str, str]) -> Reply:
        entries, start = self._level(query), int(query.get("continuation-token", 0))
        is_encoded = self.encodes_keys and "encoding-type" in query
        body = _xml("EncodingType", "url") if is_encoded else ""
        for key, is_folder in entries[start : start + PAGE_KEYS]:
            text = quote_plus(key) if is_encoded else escape(key).replace("\x02", "&#x2;")
            if is_folder:
                body += _xml("CommonPrefixes", _xml("Prefix", text))
            else:
                about = _xml("Size", "1") + _xml("LastModified", "2026-01-01T00:00:00Z")
                body += _xml("Contents", _xml("Key", text) + about)
        if start + PAGE_KEYS < len(entries):
            body += _xml("IsTruncated", "true") + _xml("NextContinuationToken", start + PAGE_KEYS)
        return Reply(200, _xml("ListBucketResult", body))

    def _list_blobs(self, query: dict[str, str]) -> Reply:
        about = _xml("Last-Modified", _MODIFIED) + _xml("Content-Length", 1)
        about = _xml("Properties", about + _xml("Content-Type", "text/plain"))
        body = ""
        for key, is_folder in self._level(query):
            name = _xml("Name", escape(key))
            body += _xml("BlobPrefix", name) if is_folder else _xml("Blob", name + about)
        return Reply(200, _xml("EnumerationResults", _xml("Blobs", body)))


def _xml(name: str, content: object) -> str:
    return f"<{name}>{content}</{name}>"


class _Handler(BaseHTTPRequestHandler):
    server: FakeStore

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        request = HttpRequest(self.command, unquote(url.path), query, self.headers)
        self.server.requests.append(request)
        reply = self.server.intercept(request)
        if reply is None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            reply = self.server.reply(request, body)
        if reply is HANG_UP:
            return
        content = reply.body.encode() if isinstance(reply.body, str) else reply.body
        self.send_response(reply.status)
        for name, value in {"Content-Length": str(len(content)), **reply.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_PUT = do_POST = do_DELETE = do_CONNECT = do_GET

    def log_message(self, *_: object) -> None: ...
