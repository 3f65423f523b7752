# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Asking a pod's exporter why its Redis refuses writes."""

import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

import constants as c
from core.values.access import Mode, Transport
from errors import RefusedError, UnreachableError
from trials.ca import CertificateAuthority
from workload.exporter import fence_reasons

REPORT = b'{"reasons":[{"name":"volume","text":"Redis cannot write to its volume"}]}'
REASONS = ("volume (Redis cannot write to its volume)",)


@contextmanager
def exporter(status: int, body: bytes, tls: ssl.SSLContext | None = None) -> Iterator[None]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(status if self.path == c.FENCE_PATH else 404)
            self.end_headers()
            self.wfile.write(body)

    with HTTPServer(("127.0.0.1", 0), Handler) as server, pytest.MonkeyPatch.context() as patch:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        patch.setattr(c, "EXPORTER_PORT", server.server_port)
        patch.setattr(c, "SOCKET_TIMEOUT_S", 10.0)
        threading.Thread(target=server.handle_request, daemon=True).start()
        yield


@pytest.mark.parametrize(("body", "reasons"), [(REPORT, REASONS), (b'{"reasons":[]}', ())])
def test_reasons_are_read(body: bytes, reasons: tuple[str, ...]):
    with exporter(200, body):
        assert fence_reasons("127.0.0.1", Transport()) == reasons


@pytest.mark.parametrize("status", [403, 404, 500])
def test_error_of_exporter_is_reported(status: int):
    with exporter(status, b"failed"), pytest.raises(RefusedError, match=f"HTTP status {status}"):
        fence_reasons("127.0.0.1", Transport())


@pytest.mark.parametrize(
    "body", [b"", b"\xff", b'{"reasons":[1]}', REPORT.replace(b"Redis", rb"\u001b[2J")]
)
def test_invalid_reply_is_rejected(body: bytes):
    with exporter(200, body), pytest.raises(UnreachableError):
        fence_reasons("127.0.0.1", Transport())


def test_certificate_is_verified_like_that_of_redis(tmp_path: Path):
    ca, other = CertificateAuthority("ca"), CertificateAuthority("other")
    files = ca.issue("another.name").write(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files["cert-file"], files["key-file"])
    for accepts in (
        Transport(Mode.TLS, ca.pem),
        Transport(Mode.TLS, other.pem, True, "127.0.0.1"),
    ):
        with exporter(200, REPORT, tls):
            assert fence_reasons("127.0.0.1", accepts) == REASONS
    for rejects in (Transport(Mode.TLS, other.pem), Transport(Mode.TLS, ca.pem, True)):
        with exporter(200, REPORT, tls), pytest.raises(UnreachableError, match="VERIFY_FAILED"):
            fence_reasons("127.0.0.1", rejects)
