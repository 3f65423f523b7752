# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An HTTP server that records requests from pods: logs, traces and object store calls."""

import ssl
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote


@dataclass(frozen=True)
class Request:
    path: str
    """The path, including the query string."""
    authorization: str
    body: bytes


@dataclass(frozen=True)
class Recorder:
    url: str
    requests: list[Request]


@contextmanager
def recording(
    host: str, reply: str = "", tls_files: Mapping[str, str] | None = None
) -> Iterator[Recorder]:
    """Listen on an address until the block ends, and give each request the same reply."""
    requests: list[Request] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            authorization = self.headers.get("Authorization", "")
            requests.append(Request(unquote(self.path), authorization, body))
            self.send_response(200)
            self.send_header("Content-Length", str(len(reply)))
            self.end_headers()
            self.wfile.write(reply.encode())

        do_POST = do_GET

    with ThreadingHTTPServer((host, 0), Handler) as server:
        if tls_files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tls_files["cert-file"], tls_files["key-file"])
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            scheme = "https" if tls_files else "http"
            yield Recorder(f"{scheme}://{host}:{server.server_port}", requests)
        finally:
            server.shutdown()
