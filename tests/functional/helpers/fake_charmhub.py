# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A fake of the Charmhub API endpoints that a release uses."""

import base64
import collections
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

RESOURCE = {
    **dict.fromkeys(("name", "sha256", "sha3-384", "sha384", "sha512"), "x"),
    "bases": [{"name": "all", "channel": "all", "architectures": ["all"]}],
    "created-at": "2026-01-01T00:00:00",
    "revision": 1,
    "size": 1,
    "type": "file",
}


class FakeCharmhub(HTTPServer):
    """A server that numbers the uploads of a new charm, and refuses a file that it has."""

    def __init__(self, library: dict):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.library = library
        self.files: dict[str, list[bytes]] = collections.defaultdict(list)
        self.upload, self.review, self.was_asked_as_docker = b"", {}, False
        self.releases: list[dict] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def environment(self) -> dict[str, str]:
        """Return the environment variables that point charmcraft at this server."""
        address = f"127.0.0.1:{self.server_port}"
        names = ("STORE_API", "UPLOAD", "REGISTRY", "STORE_SSO")
        return {
            **{f"CHARMCRAFT_{name}_URL": f"http://{address}" for name in names},
            "CHARMCRAFT_AUTH": base64.b64encode(b"test").decode(),
            # charmcraft looks for the image in Docker first.
            "DOCKER_HOST": f"tcp://{address}",
            "no_proxy": "127.0.0.1",
        }

    def answer(self, method: str, path: str, body: bytes) -> dict | None:
        match method, path.strip("/").split("/"):
            case "GET", [*_, "whoami"]:
                account = {"display-name": "Test", "username": "test", "id": "1"}
                return {"account": account, "packages": None, "channels": None, "permissions": []}
            case "POST", ["unscanned-upload"]:
                self.upload = body.partition(b"\r\n\r\n")[2].rpartition(b"\r\n--")[0]
                return {"successful": True, "upload_id": "1"}
            case "POST", ["v1", "charm", *_, name, "revisions"]:
                self.review = self._add(self.files[name])
                return {"status-url": "/review"}
            case "GET", ["review"]:
                return {"revisions": [self.review]}
            case "GET", [*_, "resources", name, "revisions"]:
                return {"revisions": [RESOURCE] if self.files[name] else []}
            case "GET", [*_, "redis-k8s", "revisions"]:
                return {"revisions": []}
            case "GET", ["version"]:
                self.was_asked_as_docker = True
            case "GET", [*_, "upload-credentials"]:
                return {"image-name": "registry/image", "username": "u", "password": "p"}
            case "POST", [*_, "blob"]:
                return {}
            case "POST", [*_, "releases"]:
                self.releases += json.loads(body)
                return {}
            case "POST", [*_, "libraries", "bulk"]:
                return {"libraries": [self.library]}
            case "POST", [*_, "libraries", "redis-k8s", _]:
                self.library |= json.loads(body)
                return self.library
        return None

    def _add(self, files: list[bytes]) -> dict:
        if self.upload in files:
            message = f"Revision of the existing package is: {files.index(self.upload) + 1}"
            errors = [{"code": "review-error", "message": message}]
            return {"status": "rejected", "revision": None, "errors": errors}
        files.append(self.upload)
        return {"status": "approved", "revision": len(files), "errors": []}


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answer = self.server.answer(self.command, self.path, body)
        self.send_response(404 if answer is None else 200)
        self.end_headers()
        self.wfile.write(json.dumps(answer or {}).encode())

    def do_POST(self):
        self.do_GET()
