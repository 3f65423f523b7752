# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the ``replicate-from`` secret."""

import base64
import traceback
from urllib.parse import quote

import pytest

from core.parsers import source
from core.values.standby import Source
from errors import SecretError

PASSWORD = "s3cret"
PLAIN = Source("old.example:6379", password=PASSWORD)
SECURE = Source("old.example:6380", user="copy", password=PASSWORD, tls=True)
SENTINELS = {"sentinels": "a", "primary-name": "mymaster"}
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nQUJD\nREVG\n-----END CERTIFICATE-----\n"
KEY = CERTIFICATE.replace("CERTIFICATE", "EC PRIVATE KEY")


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("redis://:s3cret@old.example:6379", PLAIN),
        ("redis://s3cret@old.example", PLAIN),
        ("valkey://:s3cret@old.example/", PLAIN),
        ("REDIS://:s3cret@Old.Example:6379/0", PLAIN),
        ('\ufeff "redis://:s3cret@old.example/0"\r\n', PLAIN),
        ("“redis://:s%33cret@old.example”", PLAIN),
        ("rediss://copy:s3cret@old.example:6380", SECURE),
        ("valkeys://copy:s3cret@old.example:6380/0", SECURE),
        (
            "redis://app-tls:ssl@tls.example",
            Source("tls.example:6379", user="app-tls", password="ssl"),
        ),
        ("tls.example 7000", Source("tls.example:7000")),
        ("old.example", Source("old.example:6379")),
        ("10.1.2.3 7000", Source("10.1.2.3:7000")),
        ("redis://[FD00:0::1]:7000/0", Source("[fd00::1]:7000")),
        ("[fd00::1]", Source("[fd00::1]:6379")),
    ],
)
@pytest.mark.parametrize("key", ["url", "address"])
def test_pasted_url_is_parsed(key: str, url: str, expected: Source):
    assert source.parse({key: url}) == expected


@pytest.mark.parametrize("password", ["a@b", "a:b", "50%", "a+b", "Ü"])
def test_password_needs_no_percent_encoding(password: str):
    expected = Source("old:6379", user="copy", password=password)
    assert source.parse({"url": f"redis://copy:{password}@old/0"}) == expected


@pytest.mark.parametrize("password", ["a#b", "1#b", "a/b", "1/2", "1?c=d", "a b", "x://y", "a[b"])
def test_password_that_url_cannot_hold_is_refused_unless_encoded(password: str):
    with pytest.raises(SecretError, match="password key"):
        source.parse({"url": f"redis://copy:{password}@old/0"})
    encoded = quote(password, safe="")
    assert source.parse({"url": f"redis://copy:{encoded}@old/0"}).password == password


@pytest.mark.parametrize(
    "content",
    [
        {"address": "old.example:6380", "username": "copy", "tls": " Yes"},
        {"url": "rediss://copy@old.example:6380"},
        {"url": "redis://copy:s3cret@old.example:6380", "tls": "true", "replicas": ""},
    ],
)
def test_separate_keys_combine_with_address(content: dict[str, str]):
    assert source.parse({**content, "password": "s3cret\r\n"}) == SECURE


def test_password_key_is_not_decoded():
    assert source.parse({"address": "old", "password": '"%41"'}).password == '"%41"'


def test_sentinel_and_replica_lists_are_parsed():
    found = source.parse(
        {
            "sentinels": "A, b:5000;\r\n[fd00::1] a:26379,",
            "primary-name": '"MyMaster"',
            "sentinel-username": "watch",
            "sentinel-password": PASSWORD,
            "replicas": "r1,r2:7000",
        }
    )
    assert found == Source(
        sentinels=("a:26379", "b:5000", "[fd00::1]:26379"),
        primary_name="MyMaster",
        replicas=("r1:6379", "r2:7000"),
        sentinel_user="watch",
        sentinel_password=PASSWORD,
    )
    assert found.name == "MyMaster at a:26379"


def test_tls_in_hostname_does_not_enable_tls():
    found = source.parse({**SENTINELS, "sentinels": "tls-0, redis-ssl tls.example"})
    assert (found.sentinels, found.tls) == (
        ("tls-0:26379", "redis-ssl:26379", "tls.example:26379"),
        False,
    )


@pytest.mark.parametrize(
    "text",
    [
        CERTIFICATE,
        CERTIFICATE.replace("\n", "\r\n"),
        CERTIFICATE.replace("\n", " "),
        f"subject=CN = old\n{CERTIFICATE}{KEY}",
    ],
)
def test_ca_is_normalised_and_enables_tls(text: str):
    expected = Source("old:6379", tls=True, authorities=CERTIFICATE)
    assert source.parse({"address": "old", "tls-ca": text}) == expected


def test_name_and_repr_hide_secrets():
    both = CERTIFICATE + KEY
    found = source.parse({"url": "redis://:s3cret@old", "tls-cert": both, "tls-key": both})
    assert (found.name, found.cert, found.key) == ("old:6379", CERTIFICATE, KEY)
    assert PASSWORD not in repr(found)
    assert "QUJD" not in repr(found)


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ({"password": PASSWORD}, "needs url, address or sentinels"),
        ({"address": "old", "pass": PASSWORD}, "unknown key pass;"),
        ({"address": "old", "url": "old"}, "url conflicts with address"),
        ({"url": "old", **SENTINELS}, "url conflicts with sentinels"),
        ({"url": "redis://:s3cret@old", "password": "other"}, "url conflicts with password"),
        ({"url": "redis://a:s3cret@old", "username": "b"}, "url conflicts with username"),
        ({"url": "rediss://old", "tls": "false"}, "url conflicts with tls"),
        ({"url": "old", "tls": "no", "tls-ca": CERTIFICATE}, "tls conflicts with tls-ca"),
        ({"url": "old", "tls": "maybe"}, "tls must be true or false"),
        ({"sentinels": "a"}, "sentinels needs the key primary-name"),
        ({"url": "old", "primary-name": "a"}, "primary-name needs the key sentinels"),
        ({"url": "old", "sentinel-password": PASSWORD}, "needs the key sentinels"),
        ({"url": "old", "username": "copy"}, "username needs the key password"),
        ({"url": "old", "tls-cert": CERTIFICATE}, "tls-cert needs the key tls-key"),
        ({"url": "redis+sentinel://:s3cret@old"}, "url has an unknown scheme"),
        ({"url": "redis://copy:s3cret"}, "url has no valid host"),
        ({"url": "redis://:s3cret@"}, "url has no valid host"),
        ({"url": "redis://:s3cret@old/zero"}, "url has text besides the URL"),
        ({"url": "old:6380,password=s3cret,ssl=True"}, "url has text besides the URL"),
        ({"url": "old:6380,ssl=True,password=s3cret@x"}, "url has text besides the URL"),
        ({"url": "redis-cli --tls -u redis://:s3cret@old"}, "url has text besides the URL"),
        ({"url": "[old](rediss://copy:s3cret@old)"}, "url has text besides the URL"),
        ({"url": "X='rediss://:s3cret@old' # prod"}, "url has text besides the URL"),
        ({"url": "rediss://:s3cret@old.example by ops@example.com"}, "text besides the URL"),
        ({"url": "redis://:s3cret@a,rediss://:s3cret@b"}, "url has text besides the URL"),
        ({"url": "rediss://:s3cret@a\nrediss://:s3cret@b"}, "url has text besides the URL"),
        ({"url": "rediss:/copy:s3cret@old"}, "url has text besides the URL"),
        ({"url": "redis+tls://:s3cret@old"}, "url has an unknown scheme"),
        ({"url": "redis://:s3cret@old?ssl_cert_reqs=required"}, "use rediss://"),
        ({"url": "redis://:s3cret@old?ssl=true"}, "use rediss://"),
        ({"url": "export URL='rediss://:s3cret@old'"}, "url has text besides the URL"),
        ({"url": "redis://:s3cret@old,ssl=true,name=me@example.com"}, "text besides the URL"),
        ({"url": "copy:s3cret@old"}, "url has text besides the URL"),
        ({"url": "old", "tls-ca": base64.b64encode(CERTIFICATE.encode()).decode()}, "in PEM"),
        ({"url": "old", "tls-ca": CERTIFICATE.replace("\n", "\\n")}, "tls-ca has escapes"),
        (
            {**SENTINELS, "sentinels": "rediss://:s3cret@a"},
            "sentinels does not accept a URL or options",
        ),
        (
            {**SENTINELS, "sentinels": "a:26379 --tls"},
            "sentinels does not accept a URL or options",
        ),
        (
            {**SENTINELS, "primary-name": "a,ssl=true"},
            "primary-name does not accept a URL or options",
        ),
        (
            {"address": "old", "replicas": "copy:s3cret@a"},
            "replicas does not accept a URL or options",
        ),
        ({"url": "redis://:s3cret%ff@old"}, "invalid percent-encoding"),
        ({"address": "old:65536"}, "address has no valid host"),
        ({"address": "10.1.2.300"}, "address has no valid host"),
        ({"address": "fd00::1:6379"}, "address has no valid host"),
        ({**SENTINELS, "sentinels": "a 26379"}, "sentinels has no valid host"),
        ({**SENTINELS, "sentinels": ","}, "sentinels has no valid host"),
        ({**SENTINELS, "sentinels": "a " * 17}, "more than 16 addresses"),
        ({"url": "redis://localhost:6379"}, "url points to the pod itself"),
        ({"address": "old", "replicas": "[::1]"}, "replicas points to the pod itself"),
        ({"url": "old", "tls-ca": "\n"}, "tls-ca is not a certificate"),
        ({"url": "old", "tls-ca": "/etc/ssl/ca.pem"}, "tls-ca is not a certificate"),
        (
            {"url": "old", "tls-cert": CERTIFICATE, "tls-key": KEY.replace("EC", "ENCRYPTED")},
            "tls-key is not an unencrypted private key",
        ),
        ({"url": "o\0l\0d\0"}, "url must be UTF-8"),
        ({"url": "old", "password": "x" * 2049}, "at most 2048 characters"),
        ({"url": "old", "tls-ca": CERTIFICATE * 10000}, "larger than 512 KiB"),
    ],
    ids=lambda each: each if isinstance(each, str) else "",
)
def test_error_gives_reason_without_password(content: dict[str, str], cause: str):
    with pytest.raises(SecretError, match=cause) as refusal:
        source.parse(content)
    assert PASSWORD not in "".join(traceback.format_exception(refusal.value))
