# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Aborts the S3 uploads of a killed process. obstore cannot, and boto3 has 2,000 files."""

import hashlib
import hmac
import ssl
import time
from collections.abc import Mapping
from typing import Any
from urllib import parse, request
from xml.etree import ElementTree


def abort(url: str, key: str, config: Mapping[str, Any], client: Mapping[str, Any]) -> None:
    """Abort those of one key in the bucket at ``url``; the options are those of obstore."""
    context = ssl.create_default_context()
    if "root_certificate" in client:
        context.load_verify_locations(cadata=client["root_certificate"])
    bucket = parse.urlsplit(url)
    direct = [f".{each.strip(' .*')}" for each in client.get("proxy_excludes", "").split(",")]
    by_proxy = "proxy_url" in client and not f".{bucket.hostname}".endswith(tuple(direct))
    proxy = request.ProxyHandler({bucket.scheme: client["proxy_url"]} if by_proxy else {})
    opener = request.build_opener(proxy, request.HTTPSHandler(context=context))

    def ask(method: str, name: str, **query: str) -> bytes:
        address = f"{url}/{parse.quote(name)}?{parse.urlencode(query, quote_via=parse.quote)}"
        with opener.open(_signed(method, address, config), timeout=30) as answer:
            return answer.read()

    for each in ElementTree.fromstring(ask("GET", "", prefix=key, uploads="")):
        if each.findtext("{*}Key") == key:
            ask("DELETE", key, uploadId=each.findtext("{*}UploadId", ""))


def _signed(method: str, address: str, config: Mapping[str, Any]) -> request.Request:
    """Return a request without a body, by AWS Signature Version 4. Its query has to be sorted."""
    url, now = parse.urlsplit(address), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    body = hashlib.sha256().hexdigest()
    headers = {"host": url.netloc, "x-amz-content-sha256": body, "x-amz-date": now}
    names, lines = ";".join(headers), "".join(f"{k}:{v}\n" for k, v in headers.items())
    digest = hashlib.sha256("\n".join([method, url.path, url.query, lines, names, body]).encode())
    scope = f"{now[:8]}/{config['region']}/s3/aws4_request"
    key = f"AWS4{config['secret_access_key']}".encode()
    for text in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest.hexdigest()}"):
        key = hmac.digest(key, text.encode(), "sha256")
    who = f"AWS4-HMAC-SHA256 Credential={config['access_key_id']}/{scope}"
    headers["authorization"] = f"{who}, SignedHeaders={names}, Signature={key.hex()}"
    return request.Request(address, headers=headers, method=method)
