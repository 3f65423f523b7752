# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Validates and normalises the store settings from an integrator.

An invalid value raises ``StoreError``. The message names the setting but never the value, which
may be a misplaced key.
"""

import base64
import ipaddress
import json
import re
import ssl
import string
from collections.abc import Mapping
from urllib.parse import quote, unquote, urlsplit

from backups.store.failures import StoreError
from core.parsers import pem
from core.values.access import is_ip_address
from core.values.base import Hidden, Value
from errors import MaterialError

DEFAULT_REGION = "us-east-1"
PARTS_AT_ONCE = 3
_BLANKS = f"{string.whitespace}\u00a0\u200b\ufeff"
"""Whitespace, including invisible characters from copy and paste."""
_DEFAULT_PORTS = {"http": 80, "https": 443}
_AZURE_SCHEMES = {"abfs": "http", "wasb": "http", "abfss": "https", "wasbs": "https"}
_HOST_STYLES = {"host", "virtual", "virtual-host", "virtual-hosted"}
_AWS_REGION = r"[a-z]{2}(?:-[a-z]+)+-\d+"

type Info = Mapping[str, object]
type Proxies = Mapping[str, str]


class Url(Value):
    scheme: str
    host: str
    port: int
    path: str = ""
    """The URL-encoded path, without a trailing slash."""

    @property
    def netloc(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port == _DEFAULT_PORTS[self.scheme] else f"{host}:{self.port}"

    @property
    def origin(self) -> str:
        return f"{self.scheme}://{self.netloc}"

    def __str__(self) -> str:
        return self.origin + self.path


_AWS = Url("https", "s3.amazonaws.com", 443)


class Route(Value):
    """The URL, CAs and proxy for reaching a store."""

    url: Url
    certificates: str
    """PEM certificates to trust in addition to the system CAs."""
    proxy: Url | None
    proxy_with_login: Hidden[str]
    """The proxy's URL with any ``USER:PASSWORD@``; empty without a proxy."""
    has_bucket_in_host: bool

    @property
    def address(self) -> str:
        """The destination, formatted for error messages."""
        address = self.url.origin
        if self.has_bucket_in_host:
            address += " (s3-uri-style=host)"
        if self.proxy:
            # With an unescaped "/" in the password, even the host and port are credentials.
            address += f" by juju-{self.url.scheme}-proxy"
        return address


class S3Settings(Value):
    route: Route
    """The bucket's URL, with the CAs and proxy needed to reach it."""
    endpoint: Url
    """The URL without the bucket."""
    bucket: str
    path: str
    region: str
    """The S3 region; empty if not configured."""
    access_key: Hidden[str]
    secret_key: Hidden[str]


class AzureSettings(Value):
    route: Route
    path: str
    container: str
    account: str
    secret_key: Hidden[str]


class GcsSettings(Value):
    route: Route
    path: str
    bucket: str
    secret_key: Hidden[str]
    """The key file of a service account."""


def parse(kind: str, info: Info, proxies: Proxies) -> S3Settings | AzureSettings | GcsSettings:
    return {"s3": _s3, "azure": _azure, "gcs": _gcs}[kind](info, proxies)


# S3, Azure and GCS


def _s3(info: Info, proxies: Proxies) -> S3Settings:
    bucket, region = _bucket(info, "bucket"), _text(info, "region")
    if not re.fullmatch(r"[\w.:-]*", region, re.ASCII):
        raise StoreError(f"region: expected a name such as {DEFAULT_REGION}")
    url = _url("endpoint", _text(info, "endpoint") or _AWS.host)
    if url.host == _AWS.host:
        url = _AWS
    host, path = url.host, url.path.removesuffix(f"/{bucket}")
    if host.endswith(".amazonaws.com"):
        host, region = _aws_host_and_region(host, bucket, region.lower())

    endpoint = Url(url.scheme, host, url.port, path)
    wants_host_style = _text(info, "s3-uri-style").lower() in _HOST_STYLES
    has_bucket_in_host = wants_host_style and not is_ip_address(host)
    if has_bucket_in_host:
        host = _url("bucket", f"{bucket}.{host}").host
    else:
        path += f"/{quote(bucket)}"

    access_key = _required(info, "access-key")
    if not re.fullmatch("[!-~]+", access_key):
        raise StoreError("access-key: it has a space, a line break or a character outside ASCII")
    return S3Settings(
        route=_route(Url(url.scheme, host, url.port, path), info, proxies, has_bucket_in_host),
        endpoint=endpoint,
        bucket=bucket,
        path=_path(info),
        region=region,
        access_key=access_key,
        secret_key=_required(info, "secret-key"),
    )


def _aws_host_and_region(host: str, bucket: str, region: str) -> tuple[str, str]:
    if host.startswith(f"{bucket}.s3"):
        host = host.removeprefix(f"{bucket}.")
    if host == _AWS.host:
        # s3-integrator defaults to AWS's global endpoint, which serves only one region. Use the
        # endpoint of the configured region instead.
        return f"s3.{region or DEFAULT_REGION}.amazonaws.com", region
    in_host = re.search(rf"[.-]({_AWS_REGION})\.", host)
    return host, region or (in_host[1] if in_host else "")


def _azure(info: Info, proxies: Proxies) -> AzureSettings:
    container = _bucket(info, "container").lower()
    account = _required(info, "storage-account").lower()
    if not re.fullmatch("[a-z0-9]+", account):
        raise StoreError("storage-account: expected the name alone, in letters and digits")
    secret_key = "".join(_required(info, "secret-key").split())
    if not _from_base64(secret_key):
        raise StoreError("secret-key: expected an access key of the storage account, in base64")

    # The integrator's endpoint includes the container, by default in Hadoop's format:
    # abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/
    endpoint = _text(info, "endpoint") or f"{account}.blob.core.windows.net"
    scheme, _, rest = endpoint.partition("://")
    if scheme.lower() in _AZURE_SCHEMES:
        endpoint = f"{_AZURE_SCHEMES[scheme.lower()]}://{rest}"
    url = _url("endpoint", endpoint)
    host = url.host.replace(".dfs.", ".blob.")
    path = re.sub(f"/{re.escape(container)}$", "", url.path, flags=re.IGNORECASE)
    route = _route(Url(url.scheme, host, url.port, path), info, proxies)
    return AzureSettings(route, _path(info), container, account, secret_key)


def _gcs(info: Info, proxies: Proxies) -> GcsSettings:
    try:
        key_file = json.loads(_required(info, "secret-key"))
    except ValueError:
        key_file = None
    if not isinstance(key_file, dict) or "private_key" not in key_file:
        raise StoreError("secret-key: expected the JSON key file of a service account")
    url = _url("secret-key", str(key_file.get("gcs_base_url", "storage.googleapis.com")))
    bucket = _bucket(info, "bucket").lower()
    return GcsSettings(_route(url, info, proxies), _path(info), bucket, json.dumps(key_file))


# Single values


def _text(info: Info, setting: str) -> str:
    return str(info.get(setting) or "").strip(_BLANKS)


def _required(info: Info, setting: str) -> str:
    if text := _text(info, setting):
        return text
    raise StoreError(f"{setting}: it is empty")


def _from_base64(text: str) -> bytes:
    """Decode base64; return empty bytes if the text is invalid."""
    try:
        return base64.b64decode("".join(text.split()), validate=True)
    except ValueError:
        return b""


def _bucket(info: Info, setting: str) -> str:
    name = re.sub("(?i)^(s3a?|gs|az)://", "", _required(info, setting)).strip(f"/{_BLANKS}")
    if "/" in name:
        raise StoreError(f"{setting}: expected the name alone; folders belong in path")
    # Allow ":" for Ceph's TENANT:BUCKET names, and "$" for Azure's $root container.
    if not re.fullmatch(r"[\w$:][\w.:-]*", name, re.ASCII):
        raise StoreError(f"{setting}: expected a name of letters, digits, dots and hyphens")
    return name


def _path(info: Info) -> str:
    # Do not strip invisible Unicode characters. Existing backups may be stored under a path that
    # ends in such a character, and would no longer be found.
    text = str(info.get("path") or "").strip(f"/{string.whitespace}")
    folders = [each for each in text.split("/") if each not in ("", ".")]
    if ".." in folders or re.search("[\x00-\x1f\x7f]", text):
        raise StoreError("path: it has .., a line break or another control character")
    return "/".join(folders)


def _url(setting: str, text: str, default_scheme: str = "https") -> Url:
    problem = StoreError(f"{setting}: expected an address such as {default_scheme}://HOST:PORT")
    try:
        parts = urlsplit(text if "://" in text else f"{default_scheme}://{text}")
        host, port = (parts.hostname or "").encode("idna").decode(), parts.port
    except ValueError:
        raise problem from None
    is_host = re.fullmatch(r"[\w.-]+", host) or is_ip_address(host)
    if parts.scheme not in _DEFAULT_PORTS or not is_host:
        raise problem
    path = quote(unquote(parts.path.rstrip("/")))
    return Url(parts.scheme, host, port or _DEFAULT_PORTS[parts.scheme], path)


# CAs and proxies


def _certificates(info: Info) -> str:
    """Return ``tls-ca-chain`` as PEM. Providers send a JSON list of PEM or base64-encoded PEM."""
    name = "tls-ca-chain"
    chain = info.get(name) or []
    not_pem = StoreError(f"{name}: expected certificates in PEM, optionally base64-encoded")
    if isinstance(chain, str) and chain.lstrip().startswith("["):
        try:
            chain = json.loads(chain)
        except ValueError:
            raise not_pem from None
    texts = [str(each).strip(_BLANKS) for each in (chain if isinstance(chain, list) else [chain])]
    text = "".join(_from_base64(each).decode(errors="replace") or each for each in texts)
    try:
        certificates = pem.blocks(text, pem.CERTIFICATE, f"{name}: it")
    except MaterialError as e:
        raise StoreError(str(e)) from None
    if text and not certificates:
        raise not_pem
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    for number, certificate in enumerate(certificates, 1):
        try:
            context.load_verify_locations(cadata=certificate)
        except TypeError, ValueError, ssl.SSLError:
            raise StoreError(f"{name}: certificate number {number} is damaged") from None
    return "".join(certificates)


def _route(url: Url, info: Info, proxies: Proxies, has_bucket_in_host: bool = False) -> Route:
    certificates, text = _certificates(info), _text(proxies, url.scheme)
    exceptions = re.findall(r"[^,\s]+", _text(proxies, "no").lower())
    if not text or any(_bypasses_proxy(url, each) for each in exceptions):
        return Route(url, certificates, None, "", has_bucket_in_host)
    proxy = _url(f"juju-{url.scheme}-proxy", text, default_scheme="http")
    login, _, _ = text.rpartition("://")[2].rpartition("@")
    with_login = f"{proxy.scheme}://{login}@{proxy.netloc}" if login else proxy.origin
    return Route(url, certificates, proxy, with_login, has_bucket_in_host)


def _bypasses_proxy(url: Url, entry: str) -> bool:
    """Return whether an entry of ``juju-no-proxy`` covers a URL."""
    if entry in ("*", url.netloc, f"{url.host}:{url.port}"):
        return True
    try:
        network = ipaddress.ip_network(entry.strip("[]"), strict=False)
    except ValueError:
        return f".{url.host}".endswith(f".{entry.lstrip('*.')}")
    return is_ip_address(url.host) and ipaddress.ip_address(url.host) in network
