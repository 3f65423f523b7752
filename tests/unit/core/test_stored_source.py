# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stored ``replicate-from`` secret names the same source as in the previous charm version."""

import base64

import pytest

from core.parsers import source, stored_source
from errors import SecretError

PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
URLS = [
    ("export REDIS_URL=redis://u:p@old:7000", "u", "p", False),
    ('REDIS_URL="rediss://u:p@old:7000/0"', "u", "p", True),
    ('"url": "rediss://:p@old:7000",', "", "p", True),
    ("redis-cli -u redis://p@old:7000", "", "p", False),
    ("u:p@old:7000", "u", "p", False),
    ("redis://u:a/b#c?d [e]%40@old:7000", "u", "a/b#c?d [e]@", False),
    ("redis://:p@old:7000?ssl=true", "", "p", True),
    ("redis://:p@old:7000?tls=false&ssl=true", "", "p", True),
    ("valkey://:p@old:7000?ssl=false&tls=1", "", "p", True),
    ("rediss://:p@old:7000?ssl=true", "", "p", True),
    (":p@old:7000?SSL=True&ssl=false", "", "p", True),
    ("redis://:p@old:7000?ssl=false&ssl_cert_reqs=none", "", "p", False),
    ("redis://:ssl@old:7000/2?timeout=5", "", "ssl", False),
    ("rediss://old:7000?username=u&password=p@ssl", "u", "p@ssl", True),
]


@pytest.mark.parametrize(("url", "user", "password", "has_tls"), URLS)
def test_refused_url_is_read_as_before(url: str, user: str, password: str, has_tls: bool):
    with pytest.raises(SecretError):
        source.parse({"url": url})
    found = source.parse(stored_source.migrate({"url": url}))
    assert (found.address, found.user, found.password) == ("old:7000", user, password)
    assert found.tls == has_tls


@pytest.mark.parametrize(
    "url",
    [
        "redis-cli -u redis://:p@old --tls",
        "redis-cli --tls -u redis://:p@old",
        "rediss:/u:p@old",
        "redis://:p@old?ssl=true&client=a@b",
        "redis://:p@a,rediss://:p@b",
    ],
)
def test_url_that_may_mean_tls_is_not_read_without_it(url: str):
    with pytest.raises(SecretError):
        source.parse(stored_source.migrate({"url": url}))


def test_switch_that_contradicts_the_key_gives_no_source():
    with pytest.raises(SecretError):
        source.parse(stored_source.migrate({"url": "redis://:p@old?ssl=true", "tls": "false"}))


def test_unclear_switch_beside_a_false_one_means_tls():
    assert source.parse(stored_source.migrate({"url": "redis://old?ssl=0&tls=required"})).tls


@pytest.mark.parametrize(
    "text", [PEM.replace("\n", "\\n"), base64.b64encode(PEM.encode()).decode()]
)
def test_encoded_certificate_is_read_as_before(text: str):
    content = stored_source.migrate({"address": "old", "tls-ca": text})
    assert source.parse(content).authorities == PEM
