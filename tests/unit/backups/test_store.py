# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of object store settings; tests/functional/test_backup_store.py tests requests."""

import base64
import json

import pytest

from backups.store import Store, StoreError, part_bytes, settings
from trials.ca import CertificateAuthority

AZURE = "https://shop.blob.core.windows.net"
PEM, OTHER_PEM = CertificateAuthority("one").pem, CertificateAuthority("other").pem
KEY_FILE = {"private_key": "a\nb", "private_key_id": "1", "client_email": "charm@example.com"}
CLEAN = {
    "s3": {
        "endpoint": "https://s3.example.com",
        "bucket": "backups",
        "path": "redis/prod",
        "region": "RegionOne",
        "access-key": "access",
        "secret-key": "secret",
        "s3-uri-style": "host",
        "tls-ca-chain": json.dumps([PEM, OTHER_PEM]),
    },
    "azure": {
        "endpoint": AZURE,
        "container": "backups",
        "path": "redis/prod",
        "storage-account": "shop",
        "secret-key": "c2VjcmV0",
    },
    "gcs": {"bucket": "backups", "path": "redis/prod", "secret-key": json.dumps(KEY_FILE)},
}


def parsed(kind, changes, proxies=None):
    return settings.parse(kind, CLEAN[kind] | changes, proxies or {})


def in_base64(text):
    return base64.encodebytes(text.encode()).decode()


@pytest.mark.parametrize("kind", CLEAN)
@pytest.mark.parametrize("form", ["{}\n", " {} ", "\t{}\r\n"])
def test_surrounding_whitespace_is_ignored(kind, form):
    typed = {name: form.format(value) for name, value in CLEAN[kind].items()}
    assert parsed(kind, typed) == parsed(kind, {})


@pytest.mark.parametrize(
    ("kind", "setting", "typed"),
    [
        ("s3", "bucket", "backups/"),
        ("s3", "bucket", "S3://backups/"),
        ("s3", "path", "/redis//prod/"),
        ("s3", "path", "./redis/prod"),
        ("s3", "endpoint", "S3.Example.com:443/"),
        ("s3", "endpoint", "https://s3.example.com/backups/"),
        ("s3", "access-key", "\ufeffaccess\u00a0"),
        ("s3", "s3-uri-style", "Virtual"),
        ("s3", "tls-ca-chain", [PEM, OTHER_PEM]),
        ("s3", "tls-ca-chain", json.dumps([in_base64(PEM), OTHER_PEM.strip()])),
        ("s3", "tls-ca-chain", in_base64(PEM + OTHER_PEM)),
        ("s3", "tls-ca-chain", f"# Zürich\n{PEM}{OTHER_PEM}".replace("\n", "\r\n")),
        ("s3", "tls-ca-chain", (PEM + OTHER_PEM).replace("\n", " ")),
        ("azure", "container", "Backups/"),
        ("azure", "storage-account", "Shop"),
        ("azure", "secret-key", "c2Vj\ncmV0"),
        ("azure", "endpoint", None),
        ("azure", "endpoint", "abfss://backups@shop.dfs.core.windows.net/"),
        ("azure", "endpoint", "WASBS://backups@shop.blob.core.windows.net/"),
        ("azure", "endpoint", f"{AZURE}/Backups"),
        ("gcs", "bucket", "gs://Backups/"),
        ("gcs", "secret-key", json.dumps(KEY_FILE, indent=2).replace("\n", "\r\n")),
    ],
    ids=lambda value: str(value)[:24],
)
def test_setting_is_normalised(kind, setting, typed):
    assert parsed(kind, {setting: typed}) == parsed(kind, {})


@pytest.mark.parametrize(
    ("kind", "setting", "typed"),
    [
        ("s3", "bucket", "backups/hidden"),
        ("s3", "bucket", "hidden backups"),
        ("s3", "bucket", "/"),
        ("s3", "bucket", "hidden..backups"),
        ("s3", "path", "hidden/../redis"),
        ("s3", "path", "hidden\nredis"),
        ("s3", "region", "EU (hidden)"),
        ("s3", "endpoint", "ftp://hidden"),
        ("s3", "endpoint", "https://hidden:port"),
        ("s3", "endpoint", "https://hidden host"),
        ("s3", "endpoint", "https://[hidden"),
        ("s3", "endpoint", "https://"),
        ("s3", "access-key", "hidden\nkey"),
        ("s3", "access-key", "“hidden”"),
        ("s3", "secret-key", "\n"),
        ("s3", "tls-ca-chain", "/home/hidden/ca.pem"),
        ("s3", "tls-ca-chain", '["hidden'),
        ("s3", "tls-ca-chain", PEM.replace("\n", "\\n")),
        ("gcs", "secret-key", in_base64(json.dumps(KEY_FILE))),
        ("s3", "tls-ca-chain", PEM[:100] + PEM[164:]),
        ("azure", "storage-account", "hidden.blob.core.windows.net"),
        ("azure", "secret-key", "AccountName=shop;AccountKey=hidden"),
        ("azure", "container", "backups/hidden"),
        ("gcs", "secret-key", "hidden"),
        ("gcs", "secret-key", '["hidden"]'),
        ("gcs", "secret-key", '{"private_key": "hidden"}'),
        ("gcs", "secret-key", json.dumps(KEY_FILE | {"private_key": "hidden"})),
    ],
    ids=lambda value: str(value)[:24],
)
def test_invalid_setting_is_named_without_its_value(kind, setting, typed):
    with pytest.raises(StoreError, match=f"^{setting}: ") as raised:
        Store(kind, CLEAN[kind] | {setting: typed}, {})
    assert "hidden" not in str(raised.value)


@pytest.mark.parametrize(
    ("endpoint", "style", "url"),
    [
        ("HTTP://[::1]:9000", "host", "http://[::1]:9000/backups"),
        ("http://10.0.0.1", "host", "http://10.0.0.1/backups"),
        ("store:9000/s3/", "", "https://store:9000/s3/backups"),
        ("store:9000", "host", "https://backups.store:9000"),
    ],
)
def test_virtual_host_style_needs_dns_endpoint(endpoint, style, url):
    assert str(parsed("s3", {"endpoint": endpoint, "s3-uri-style": style}).route.url) == url


@pytest.mark.parametrize(
    ("endpoint", "region"),
    [
        ("", "eu-west-1"),
        ("https://s3.amazonaws.com", "EU-WEST-1"),
        ("http://s3.amazonaws.com", "eu-west-1"),
        ("s3.eu-west-1.amazonaws.com", ""),
        ("https://backups.s3.eu-west-1.amazonaws.com/", ""),
    ],
)
def test_aws_region_and_endpoint_are_derived_from_each_other(endpoint, region):
    found = parsed("s3", {"endpoint": endpoint, "region": region})
    assert str(found.route.url) == "https://backups.s3.eu-west-1.amazonaws.com"
    assert found.region == "eu-west-1"


@pytest.mark.parametrize(
    ("endpoint", "url"),
    [
        ("abfs://backups@shop.dfs.core.windows.net/", AZURE.replace("https", "http")),
        ("http://store:10000/shop/backups", "http://store:10000/shop"),
    ],
)
def test_azure_endpoint_keeps_scheme_and_account(endpoint, url):
    assert str(parsed("azure", {"endpoint": endpoint}).route.url) == url


@pytest.mark.parametrize(
    ("host", "exceptions", "is_direct"),
    [
        ("s3.example.com", "", False),
        ("s3.example.com", "localhost, .Example.com", True),
        ("s3.example.com", "*.example.com", True),
        ("s3.example.com", "ample.com,10.0.0.0/8", False),
        ("s3.example.com", "*", True),
        ("10.1.2.3:9000", "::1,10.0.0.0/8", True),
        ("10.1.2.3:9000", "10.1.2.3:9000", True),
        ("[::1]:9000", "127.0.0.1,::1", True),
    ],
)
def test_proxy_honours_no_proxy_list(host, exceptions, is_direct):
    found = parsed("s3", {"endpoint": host}, {"https": "squid:3128", "no": exceptions})
    assert (found.route.proxy is None) == is_direct


@pytest.mark.parametrize("kind", CLEAN)
def test_repr_hides_secrets(kind):
    text = repr(parsed(kind, {}, {"https": "http://me:hidden@squid"}))
    assert "squid" in text
    assert [word for word in ("hidden", "secret", "access") if word in text] == []


@pytest.mark.parametrize("size", [0, 10**9, 10**11, 10**12])
def test_part_size_fits_s3_limits(size):
    assert part_bytes(size) >= 5 * 2**20
    assert part_bytes(size) * 10_000 > size


@pytest.mark.parametrize("size", [10**9, 5 * 2**30, 30 * 2**30])
def test_part_size_fits_1000_part_limit_with_margin(size):
    assert part_bytes(size) * 1000 > 2 * size
    assert part_bytes(size) <= 64 * 2**20
