# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A fake Loki and OpenTelemetry collector that prints each log line and span as JSON.

It accepts JSON at ``/loki/api/v1/push`` (from Pebble) and at ``/v1/traces`` (from ops).
"""

import json
import ssl
import sys
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any


def _lines(body: dict[str, Any]) -> Iterator[dict[str, Any]]:
    for stream in body.get("streams", ()):
        for _, line in stream["values"]:
            yield {"labels": stream["stream"], "line": line}


def _spans(body: dict[str, Any]) -> Iterator[dict[str, Any]]:
    for each in body.get("resourceSpans", ()):
        tags = {a["key"]: a["value"].get("stringValue") for a in each["resource"]["attributes"]}
        for scope in each["scopeSpans"]:
            for span in scope["spans"]:
                yield {"labels": tags, "span": span}


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for each in (*_lines(body), *_spans(body)):
            print(json.dumps({"path": self.path, **each}), flush=True)
        self.send_response(204)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        """Suppress the access log, so that the output contains only received data."""


class _Server(HTTPServer):
    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore dropped connections, since senders retry; print all other errors."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


def main(host: str, port: str, *certificate: str) -> None:
    """Serve forever, with TLS if the paths of a certificate and its key are given."""
    with _Server((host, int(port)), _Handler) as server:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
