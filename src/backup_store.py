# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""An object store, by obstore: S3, Azure Blob Storage or Google Cloud Storage."""

import base64
import contextlib
import hashlib
import hmac
import json
import re
import ssl
import time
from collections.abc import Iterable, Iterator, Mapping
from datetime import timedelta
from http.client import HTTPException
from typing import Any
from urllib import parse, request
from xml.etree.ElementTree import ParseError, fromstring

from obstore.exceptions import BaseError
from obstore.store import AzureStore, GCSStore, S3Store

from errors import AdapterError

PART_BYTES = 5 << 20
"""The smallest part that S3 takes. Redis ends a copy that stands still while parts are sent."""
_MOST_PARTS = 10_000
_PARTS_AT_ONCE = 3
_CODE = re.compile(r"<Code>(\w+)</Code>")
_ADDRESS = re.compile(r"https?://[^/\s]+")


class StoreError(AdapterError):
    """The store refused, or gives no answer; the text has its address."""


class MissingError(StoreError):
    """The store has no such object."""


class Store:
    """The objects below the path that the operator has chosen.

    Args:
        kind: ``s3``, ``azure`` or ``gcs``.
        info: what the relation with the integrator says, by its keys.
        proxies: for ``http`` and ``https``; and ``no``, hosts without one.
    """

    def __init__(self, kind: str, info: Mapping[str, Any], proxies: Mapping[str, str]):
        make = {"s3": _s3, "azure": _azure, "gcs": _gcs}[kind]
        self.path = info.get("path", "").strip("/ ")
        with _store_errors():
            address = endpoint(kind, info)
            self._client = _client_options(address, info, proxies)
            options: dict[str, Any] = {
                "prefix": self.path or None,
                "client_options": self._client,
                "retry_config": {"max_retries": 8, "retry_timeout": timedelta(seconds=60)},
            }
            self._store = make(info, {**options, "endpoint": address} if address else options)

    def names(self) -> list[str]:
        with _store_errors():
            return [each["path"] for found in self._store.list() for each in found]

    def read(self, name: str) -> bytes:
        with _store_errors():
            return bytes(self._store.get(name).bytes())

    def size(self, name: str) -> int:
        with _store_errors():
            return self._store.head(name)["size"]

    def stream(self, name: str) -> Iterator[bytes]:
        """Read an object in parts: the time limit and the retries are those of one request."""
        size = self.size(name)
        with _store_errors():
            for at in range(0, size, PART_BYTES):
                yield bytes(self._store.get_range(name, start=at, end=min(at + PART_BYTES, size)))

    def write(self, name: str, content: bytes | Iterable[bytes], expected_bytes: int = 0) -> None:
        """Write an object, whole or not at all. An error that the content raises is passed on."""
        size = part_bytes(expected_bytes)
        with _store_errors():
            self._store.put(name, content, chunk_size=size, max_concurrency=_PARTS_AT_ONCE)

    def delete(self, name: str) -> None:
        # Azure and Google call it an error if there is none.
        with contextlib.suppress(MissingError), _store_errors():
            self._store.delete(name)

    def abort(self, name: str) -> None:
        """Remove the parts of an unfinished upload to S3. obstore cannot; boto3 has 34 MB."""
        if not isinstance(self._store, S3Store):
            return
        key, config = f"{self.path}/{name}".lstrip("/"), self._store.config
        with _store_errors():
            for each in fromstring(self._ask(config, "GET", "", prefix=key, uploads="")):
                if each.findtext("{*}Key") == key:
                    self._ask(config, "DELETE", key, uploadId=each.findtext("{*}UploadId", ""))

    def _ask(self, config: Mapping[str, Any], method: str, key: str, **query: str) -> bytes:
        url = config.get("endpoint", f"https://s3.{config['region']}.amazonaws.com")
        if "endpoint" not in config or config["virtual_hosted_style_request"] == "false":
            url += f"/{config['bucket']}"
        url += f"/{parse.quote(key)}?{parse.urlencode(query, quote_via=parse.quote)}"
        client, context, to = self._client, ssl.create_default_context(), parse.urlsplit(url)
        if "root_certificate" in client:
            context.load_verify_locations(cadata=client["root_certificate"])
        direct = [f".{each.strip(' .*')}" for each in client.get("proxy_excludes", "").split(",")]
        by_proxy = "proxy_url" in client and not f".{to.hostname}".endswith(tuple(direct))
        proxy = request.ProxyHandler({to.scheme: client["proxy_url"]} if by_proxy else {})
        opener = request.build_opener(proxy, request.HTTPSHandler(context=context))
        with opener.open(signed(method, url, config), timeout=30) as answer:
            return answer.read()


def signed(method: str, address: str, config: Mapping[str, Any]) -> request.Request:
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


@contextlib.contextmanager
def _store_errors() -> Iterator[None]:
    try:
        yield
    except FileNotFoundError as e:
        raise MissingError(_reason(e)) from None
    except (BaseError, ValueError, OSError, HTTPException, ParseError) as e:
        raise StoreError(_reason(e)) from None


def _reason(error: Exception) -> str:
    """Return what the store said in a few words, with its address."""
    text = str(error).partition("\n\nDebug source")[0]
    code, address = _CODE.search(text), _ADDRESS.search(text)
    reason = code[1] if code else " ".join(text.rpartition(" - ")[2].split())
    return f"{address[0]}: {reason}" if address else reason


def endpoint(kind: str, info: Mapping[str, Any]) -> str:
    """Return the URL of a store as obstore takes it; empty: that of its provider."""
    text = (info.get("endpoint") or "").strip()
    url = parse.urlsplit(text if "://" in text else f"https://{text}")
    host, path = url.netloc.rpartition("@")[2].lower(), url.path.rstrip("/")
    # The default of s3-integrator serves one region only.
    if host in ("", "s3.amazonaws.com") or kind == "gcs":
        return ""
    if kind == "azure":
        # The integrator names the container too, by default in the form that Hadoop reads:
        # abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/
        host, path = host.replace(".dfs.", ".blob."), path.removesuffix(f"/{info['container']}")
    scheme = "http" if url.scheme in ("http", "abfs", "wasb") else "https"
    return f"{scheme}://{host}{path}"


def part_bytes(expected_bytes: int) -> int:
    """Return a size of parts with which an object may be twice as large as expected."""
    return max(PART_BYTES, 2 * expected_bytes // _MOST_PARTS + 1)


def _client_options(
    address: str, info: Mapping[str, Any], proxies: Mapping[str, str]
) -> dict[str, Any]:
    options: dict[str, Any] = {"allow_http": True, "timeout": "5 minutes"}
    if chain := info.get("tls-ca-chain"):
        parts = json.loads(chain) if chain.startswith("[") else [chain]
        options["root_certificate"] = "\n".join(_pem(part) for part in parts)
    if proxy := proxies.get("http" if address.startswith("http:") else "https"):
        options |= {"proxy_url": proxy, "proxy_excludes": proxies.get("no", "")}
    return options


def _pem(text: str) -> str:
    return text if "-----BEGIN" in text else base64.b64decode(text).decode()


def _s3(info: Mapping[str, Any], options: dict[str, Any]) -> Any:
    bucket = info["bucket"]
    by_host = info.get("s3-uri-style") in ("host", "virtual")
    if by_host and "endpoint" in options:
        scheme, _, host = options["endpoint"].partition("://")
        options["endpoint"] = f"{scheme}://{bucket}.{host}"
    return S3Store(
        bucket,
        region=info.get("region") or "us-east-1",
        access_key_id=info["access-key"],
        secret_access_key=info["secret-key"],
        virtual_hosted_style_request=by_host,
        **options,
    )


def _azure(info: Mapping[str, Any], options: dict[str, Any]) -> Any:
    return AzureStore(
        info["container"],
        account_name=info["storage-account"],
        account_key=info["secret-key"],
        **options,
    )


def _gcs(info: Mapping[str, Any], options: dict[str, Any]) -> Any:
    return GCSStore(info["bucket"], service_account_key=info["secret-key"], **options)
