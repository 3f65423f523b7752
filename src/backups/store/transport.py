# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Sends HTTP requests to a store with ``http.client``, and classifies their failures."""

import base64
import contextlib
import io
import socket
import ssl
from collections.abc import Mapping
from email.message import Message
from http.client import HTTPConnection, HTTPException, HTTPSConnection, IncompleteRead
from urllib.parse import unquote_to_bytes

from backups.store.failures import StoreError, TransientError
from backups.store.settings import Route
from core.values.base import Value

SILENCE_S = 20.0
"""The inactivity timeout of a request."""
_BLOCK_BYTES = 1 << 16


class Response(Value):
    status: int
    headers: Message
    body: bytes


class Transport:
    """An HTTP client that does not follow redirects.

    Each request opens its own connection, so the client is thread-safe.
    """

    def __init__(self, route: Route):
        self._url, self._proxy = route.url, route.proxy
        self._tls = _tls_context(route.certificates) if route.url.scheme == "https" else None
        self._address = route.address
        if route.proxy and route.proxy.url.scheme != "http":
            raise StoreError(f"juju-{route.url.scheme}-proxy: expected an http:// address")

    def send(
        self, method: str, target: str, headers: Mapping[str, str], body: bytes, silence_s: float
    ) -> Response:
        """Return the response, whatever its status; ``target`` is the path with the query."""
        headers = dict(headers)
        if body or method in ("PUT", "POST"):
            headers["content-length"] = str(len(body))
        if self._proxy and not self._tls:
            target = self._url.origin + target
            headers |= self._proxy_headers()
        try:
            with contextlib.closing(self._connection(silence_s)) as connection:
                connection.connect()
                # A store may reject a request and close early; still read its error response.
                with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                    # A file object is sent in blocks. The timeout then applies to each block
                    # instead of the whole body.
                    connection.request(method, target, io.BytesIO(body) if body else None, headers)
                response = connection.getresponse()
                return Response(response.status, response.headers, response.read())
        except (OSError, HTTPException) as e:
            raise self._error(e, silence_s) from e

    def _connection(self, silence_s: float) -> HTTPConnection:
        peer = self._proxy.url if self._proxy else self._url
        if not self._tls:
            return HTTPConnection(peer.host, peer.port, timeout=silence_s, blocksize=_BLOCK_BYTES)
        connection = HTTPSConnection(
            peer.host, peer.port, timeout=silence_s, blocksize=_BLOCK_BYTES, context=self._tls
        )
        if self._proxy:
            connection.set_tunnel(self._url.host, self._url.port, self._proxy_headers())
        return connection

    def _proxy_headers(self) -> dict[str, str]:
        if not (self._proxy and self._proxy.login):
            return {}
        login = base64.b64encode(unquote_to_bytes(self._proxy.login)).decode()
        return {"proxy-authorization": f"Basic {login}"}

    def _error(self, error: OSError | HTTPException, silence_s: float) -> StoreError:
        match error:
            case ssl.SSLCertVerificationError():
                return StoreError(
                    f"{self._address}: its certificate is not accepted: "
                    f"{error.verify_message.rstrip('.')}; check tls-ca-chain and endpoint"
                )
            case ssl.SSLEOFError() | ssl.SSLZeroReturnError() | IncompleteRead():
                cause = "the connection closed before the response was complete"
            case ssl.SSLError(reason="WRONG_VERSION_NUMBER" | "RECORD_LAYER_FAILURE"):
                return StoreError(
                    f"{self._address}: it does not use TLS; start endpoint with http://"
                )
            case ssl.SSLError():
                return StoreError(f"{self._address}: TLS failed: {error.reason}")
            case TimeoutError():
                cause = f"timed out, no answer for {silence_s:g} s"
            case socket.gaierror():
                cause = f"the host name does not resolve: {error.strerror}"
            case OSError() if str(error).startswith("Tunnel connection failed: 4"):
                return StoreError(f"{self._address}: {error}")
            case OSError():
                cause = error.strerror or str(error)
            case _:
                return StoreError(f"{self._address}: the response is not HTTP; check endpoint")
        return TransientError(f"{self._address}: {cause}")


def _tls_context(certificates: str) -> ssl.SSLContext:
    context = ssl.create_default_context()
    # Trust every configured certificate, whether root, intermediate or leaf.
    context.verify_flags = ssl.VERIFY_X509_TRUSTED_FIRST | ssl.VERIFY_X509_PARTIAL_CHAIN
    if certificates:
        context.load_verify_locations(cadata=certificates)
    return context
