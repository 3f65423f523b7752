"""HTTPS server for the subset of the Kubernetes API that charms use.

An application's token has the permissions of the Role that Juju creates: get, list and patch on
the namespace's pods and Services, or everything if the application is trusted.

Source: Juju, internal/provider/kubernetes/application (role of an untrusted application);
"Kubernetes API Concepts", https://kubernetes.io/docs/reference/using-api/api-concepts/
"""

import json
import re
import select
import ssl
import threading
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from lab.families import socket_family
from lab.kubernetes.errors import ApiError
from lab.kubernetes.kinds import KINDS, Object
from lab.kubernetes.objects import Objects
from lab.kubernetes.patches import MERGE, STRATEGIC, merged
from lab.kubernetes.webhook import Webhook

PORT = 443
_VERBS = {"POST": "create", "PATCH": "patch", "PUT": "update", "DELETE": "delete"}
_UNTRUSTED_VERBS = ("get", "list", "patch")
_UNTRUSTED_KINDS = ("pods", "services")
_LIMIT_S = 10.0
_PATH = re.compile(
    r"/(?:api/|apis/(?P<group>[^/]+)/)(?P<version>v[^/]+)(?:/namespaces/(?P<namespace>[^/]+))?"
    r"/(?P<resource>[^/]+)(?:/(?P<name>[^/]+))?(?P<rest>/.+)?/?"
)


@dataclass(frozen=True)
class _Path:
    """A parsed request path. Missing parts are empty strings."""

    group: str
    version: str
    namespace: str
    resource: str
    name: str
    rest: str

    def is_served(self, namespace: str) -> bool:
        """Return whether the path names a supported resource in the right namespace."""
        kind = KINDS.get(self.resource)
        if kind is None or self.rest:
            return False
        is_in_place = self.namespace == (namespace if kind.is_namespaced else "")
        return is_in_place and kind.api_version == f"{self.group}/{self.version}".lstrip("/")


class Api:
    """The API server. It serves in background threads until the process exits.

    Args:
        address: initial listen address.
        certificate: PEM file with the server's certificate and key.
        namespace: returns the model's namespace.
        account: maps a token to its application, or to None if it is invalid.
        is_trusted: returns whether an application is trusted, or None to deny all access.
        changed: called after each write.
        before_list: called before a namespace's objects are listed.
        webhook: optional admission webhook, called before each write.
        port: listen port; 0 picks a free one.
    """

    def __init__(
        self,
        objects: Objects,
        address: str,
        certificate: Path,
        *,
        namespace: Callable[[], str],
        account: Callable[[str], str | None],
        is_trusted: Callable[[str], bool | None],
        changed: Callable[[], None],
        before_list: Callable[[], object] = lambda: None,
        webhook: Webhook | None = None,
        port: int = PORT,
    ) -> None:
        self.objects = objects
        self.namespace = namespace
        self.account = account
        self.is_trusted = is_trusted
        self.changed = changed
        self.before_list = before_list
        self._webhook = webhook or Webhook(lambda: "ok")
        self.requests: list[str] = []
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(certificate)
        self.port = port
        self.addresses: list[str] = []
        self.listen(address)

    def listen(self, address: str) -> None:
        """Listen on an additional address, on the same port."""
        server = _Server((address, self.port), self, self._context)
        self.port = server.server_port
        self.addresses.append(address)
        threading.Thread(
            target=server.serve_forever, kwargs={"poll_interval": 60}, daemon=True
        ).start()

    def answer(
        self,
        method: str,
        target: str,
        token: str,
        kind: str,
        body: bytes,
        is_disconnected: Callable[[], bool] = lambda: False,
    ) -> Object:
        """Handle a request and return the response body.

        Raises:
            ApiError: the request was rejected, or the client disconnected during admission.
        """
        account = self.account(token)
        if account is None:
            raise ApiError(401, "Unauthorized", "Unauthorized")
        url = urllib.parse.urlsplit(target)
        query = dict(urllib.parse.parse_qsl(url.query))
        path, verb = self._authorized(account, method, url.path)
        resource, name = path.resource, path.name
        if node := re.fullmatch(r"fieldSelector=spec\.nodeName(?:=|%3D)([\w.-]+)", url.query):
            found = self.objects.list(resource)
            items = [each for each in found["items"] if each["spec"].get("nodeName") == node[1]]
            return {**found, "items": items}
        if resource == "events":
            query.pop("fieldSelector", None)  # The lab records none.
        if set(query) - {"labelSelector", "limit", "fieldManager", "timeout"} or "watch" in query:
            raise ApiError(400, "BadRequest", f"the lab does not know {url.query}")
        if verb == "get":
            return self.objects.get(resource, name)
        if verb == "list":
            self.before_list()
            return self.objects.list(resource, query.get("labelSelector", ""))
        if verb == "delete":
            self._webhook.admit(self.objects.get(resource, name), is_disconnected=is_disconnected)
            options = _object(body or b"{}")
            uid = options.get("preconditions", {}).get("uid")
            done = self.objects.delete(resource, name, uid, options.get("gracePeriodSeconds"))
        elif verb == "create":
            new = _object(body)
            self._webhook.admit(new, is_disconnected=is_disconnected)
            done = self.objects.create(resource, path.namespace, new)
        elif verb == "patch":
            if kind not in (MERGE, STRATEGIC):
                raise ApiError(415, "UnsupportedMediaType", f"the lab patches by {MERGE}")
            old, patch = self.objects.get(resource, name), _object(body)
            self._webhook.admit(old, merged(old, patch, kind), is_disconnected=is_disconnected)
            done = self.objects.patch(resource, name, patch, kind)
        else:
            raise ApiError(405, "MethodNotAllowed", "the lab changes objects by patches")
        self.changed()
        return done

    def _authorized(self, account: str, method: str, text: str) -> tuple[_Path, str]:
        """Authorize a request and return its parsed path and verb."""
        user = f'User "system:serviceaccount:{self.namespace()}:{account}"'
        match = _PATH.fullmatch(text)
        if match is None:
            why = f'{user} cannot {method.lower()} path "{text}"'
            raise ApiError(403, "Forbidden", f"forbidden: {why}")
        path = _Path(**match.groupdict(""))
        verb = _VERBS.get(method) or ("get" if path.name else "list")
        is_served = path.is_served(self.namespace())
        in_role = is_served and path.resource in _UNTRUSTED_KINDS and verb in _UNTRUSTED_VERBS
        trusted = self.is_trusted(account)
        if trusted is None or not (trusted or in_role):
            raise _forbidden(user, verb, path)
        lists_all_pods = (method, text) == ("GET", "/api/v1/pods")
        if not (is_served or lists_all_pods):
            raise ApiError(404, "NotFound", "the server could not find the requested resource")
        return path, verb


def _object(body: bytes) -> Object:
    try:
        found = json.loads(body)
    except ValueError as e:
        raise ApiError(400, "BadRequest", f"error decoding patch: {e}") from e
    if not isinstance(found, dict):
        raise ApiError(400, "BadRequest", "expected an object")
    return found


def _forbidden(user: str, verb: str, path: _Path) -> ApiError:
    what = f'resource "{path.resource}" in API group "{path.group}"'
    where = f'in the namespace "{path.namespace}"' if path.namespace else "at the cluster scope"
    text = f"{path.resource} is forbidden: {user} cannot {verb} {what} {where}"
    return ApiError(403, "Forbidden", text)


class _Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, at: tuple[str, int], api: Api, context: ssl.SSLContext) -> None:
        self.address_family = socket_family(at[0])
        super().__init__(at, _Handler)
        self.api = api
        self._context = context

    def server_bind(self) -> None:
        # HTTPServer.server_bind does a reverse DNS lookup, which may hang.
        self.socket.bind(self.server_address)
        self.server_name, self.server_port = self.socket.getsockname()[:2]

    def finish_request(self, request: Any, client_address: Any) -> None:
        # Do the TLS handshake in the request's thread, so that a silent client blocks no others.
        request.settimeout(_LIMIT_S)
        try:
            with self._context.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        except OSError:
            # The TLS handshake failed, or the client disconnected.
            return


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Headers and body are sent separately; Nagle's algorithm would delay the body.
    disable_nagle_algorithm = True

    def _answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        scheme, _, token = self.headers.get("Authorization", "").partition(" ")
        kind = self.headers.get("Content-Type", "").partition(";")[0]
        assert isinstance(self.server, _Server)
        api = self.server.api
        code = 201 if self.command == "POST" else 200
        try:
            token = token if scheme == "Bearer" else ""
            answer = api.answer(self.command, self.path, token, kind, body, self._is_disconnected)
        except ApiError as e:
            code = e.code
            answer = {
                "kind": "Status",
                "apiVersion": "v1",
                "metadata": {},
                "status": "Failure",
                "message": str(e),
                "reason": e.reason,
                "code": code,
            }
        api.requests.append(f"{self.command} {self.path} {code} {self.client_address[0]}")
        text = json.dumps(answer).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def _is_disconnected(self) -> bool:
        poll = select.poll()
        poll.register(self.connection, select.POLLRDHUP)
        return bool(poll.poll(0))

    do_GET = do_PATCH = do_POST = do_PUT = do_DELETE = _answer  # noqa: N815

    def log_message(self, format: str, *args: Any) -> None:
        """Suppress logging; requests are recorded in ``Api.requests``."""
