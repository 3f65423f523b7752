# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Signs S3 requests with AWS Signature Version 4."""

import hashlib
import hmac
from collections.abc import Mapping
from datetime import datetime
from urllib.parse import quote, urlencode

from core.values.base import Hidden, Value

_ALGORITHM = "AWS4-HMAC-SHA256"


class HttpRequest(Value):
    method: str
    path: str
    """The URL-encoded path."""
    query: Mapping[str, str]
    headers: Mapping[str, str]
    """Must include ``host``, and use lowercase names."""
    body: Hidden[bytes] = b""

    @property
    def query_string(self) -> str:
        return urlencode(sorted(self.query.items()), quote_via=quote)

    @property
    def target(self) -> str:
        return f"{self.path}?{self.query_string}" if self.query else self.path


def signed_headers(
    request: HttpRequest,
    access_key: str,
    secret_key: str,
    region: str,
    now_utc: datetime,
    signs_body: bool = True,
) -> dict[str, str]:
    """Return the request's headers with the signature headers added."""
    time = f"{now_utc:%Y%m%dT%H%M%SZ}"
    body_digest = hashlib.sha256(request.body).hexdigest() if signs_body else "UNSIGNED-PAYLOAD"
    headers = {**request.headers, "x-amz-content-sha256": body_digest, "x-amz-date": time}

    names = ";".join(sorted(headers))
    lines = "".join(f"{name}:{headers[name]}\n" for name in sorted(headers))
    canonical = [request.method, request.path, request.query_string, lines, names, body_digest]
    request_digest = hashlib.sha256("\n".join(canonical).encode()).hexdigest()

    scope_parts = [f"{now_utc:%Y%m%d}", region, "s3", "aws4_request"]
    key = f"AWS4{secret_key}".encode()
    for part in scope_parts:
        key = hmac.digest(key, part.encode(), "sha256")

    scope = "/".join(scope_parts)
    text = "\n".join([_ALGORITHM, time, scope, request_digest])
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    headers["authorization"] = (
        f"{_ALGORITHM} Credential={access_key}/{scope}, "
        f"SignedHeaders={names}, Signature={signature}"
    )
    return headers
