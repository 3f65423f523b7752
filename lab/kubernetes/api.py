"""The API of Kubernetes, as far as a charm's service account sees it, over HTTPS.

Whoever shows the token of an application may do what the Role that Juju gives it says: without
trust get, list and patch pods and Services of the namespace, and nothing else; with trust all.

Source: Juju, internal/provider/kubernetes/application (role of an untrusted application);
"Kubernetes API Concepts", https://kubernetes.io/docs/reference/using-api/api-concepts/
"""

from __future__ import annotations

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
    """The parts of a request's path; those that it does not have are empty."""

    group: str
    version: str
    namespace: str
    resource: str
    name: str
    rest: str

    def is_served(self, namespace: str) -> bool:
        """Tell whether it leads to objects that the lab has, in a model of this namespace."""
        kind = KINDS.get(self.resource)
        if kind is None or self.rest:
            return False
        is_in_place = self.namespace == (namespace if kind.is_namespaced else "")
        return is_in_place and kind.api_version == f"{self.group}/{self.version}".lstrip("/")


class Api:
    """Answers at its addresses until the process ends.

    Args:
        objects: what there is.
        address: where to listen first.
        certificate: a file with certificate and key.
        namespace: gives that of the model.
        account: gives the application that a token is of; None: of none.
        is_trusted: tells whether an application is trusted; None: nobody may do anything.
        changed: is called after each change.
        webhook: is asked before each change; None: there is none.
        port: at the address; 0 takes any that is free.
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
        webhook: Webhook | None = None,
        port: int = PORT,
    ) -> None:
        self.objects = objects
        self.namespace = namespace
        self.account = account
        self.is_trusted = is_trusted
        self.changed = changed
        self._webhook = webhook or Webhook(lambda: "ok")
        self.requests: list[str] = []
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(certificate)
        self.port = port
        self.addresses: list[str] = []
        self.listen(address)

    def listen(self, address: str) -> None:
        """Answer at one more address, at the same port."""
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
        has_hung_up: Callable[[], bool] = lambda: False,
    ) -> Object:
        """Return what a request is answered with.

        Raises:
            ApiError: it is refused, or its client has hung up while the webhook was asked.
        """
        account = self.account(token)
        if account is None:
            raise ApiError(401, "Unauthorized", "Unauthorized")
        url = urllib.parse.urlsplit(target)
        query = dict(urllib.parse.parse_qsl(url.query))
        path, verb = self._authorized(account, method, url.path)
        resource, name = path.resource, path.name
        if set(query) - {"labelSelector", "limit", "fieldManager", "timeout"} or "watch" in query:
            raise ApiError(400, "BadRequest", f"the lab does not know {url.query}")
        if verb == "get":
            return self.objects.get(resource, name)
        if verb == "list":
            return self.objects.list(resource, query.get("labelSelector", ""))
        if verb == "delete":
            self._webhook.admit(self.objects.get(resource, name), has_hung_up=has_hung_up)
            uid = _object(body or b"{}").get("preconditions", {}).get("uid")
            done = self.objects.delete(resource, name, uid)
        elif verb == "create":
            new = _object(body)
            self._webhook.admit(new, has_hung_up=has_hung_up)
            done = self.objects.create(resource, path.namespace, new)
        elif verb == "patch":
            if kind not in (MERGE, STRATEGIC):
                raise ApiError(415, "UnsupportedMediaType", f"the lab patches by {MERGE}")
            old, patch = self.objects.get(resource, name), _object(body)
            self._webhook.admit(old, merged(old, patch, kind), has_hung_up=has_hung_up)
            done = self.objects.patch(resource, name, patch, kind)
        else:
            raise ApiError(405, "MethodNotAllowed", "the lab changes objects by patches")
        self.changed()
        return done

    def _authorized(self, account: str, method: str, text: str) -> tuple[_Path, str]:
        """Return what a request is about and its verb, if the account may do that."""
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
        if not is_served:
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
        # That of HTTPServer asks for the name of the address, which nobody may answer.
        self.socket.bind(self.server_address)
        self.server_name, self.server_port = self.socket.getsockname()[:2]

    def finish_request(self, request: Any, client_address: Any) -> None:
        # In the thread of the request, so that nobody who says nothing holds up the others.
        request.settimeout(_LIMIT_S)
        try:
            with self._context.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        except OSError:
            # It does not speak TLS, does not like the certificate, or has gone.
            return


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Head and body go out apart: else the body would wait for what acknowledges the head.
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
            answer = api.answer(self.command, self.path, token, kind, body, self._has_hung_up)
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

    def _has_hung_up(self) -> bool:
        poll = select.poll()
        poll.register(self.connection, select.POLLRDHUP)
        return bool(poll.poll(0))

    do_GET = do_PATCH = do_POST = do_PUT = do_DELETE = _answer  # noqa: N815

    def log_message(self, format: str, *args: Any) -> None:
        """Say nothing: who asks can see what was answered."""
