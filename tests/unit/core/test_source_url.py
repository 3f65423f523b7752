# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Seeded fuzzing of pasted URLs: each is either parsed correctly or rejected."""

import random
import string
from collections.abc import Iterator
from urllib.parse import quote

import pytest

from core.parsers import source
from core.values.standby import Source
from errors import SecretError
from tests.unit.support.sweeps import sampled

pytestmark = pytest.mark.parametrize("count", sampled((200, 4000), {200}))
MARK = "s3cret"
"""Part of every generated password; it must not appear in an error message."""
HOSTS = ("old", "old.example", "10.1.2.3", "[fd00::1]", "tls.example", "redis-ssl")
USERS = ("", "default", "redis", "app-tls", "me@example.com")
PLAIN_FORMS = (
    "redis://{user}:{password}@{address}",
    "valkey://{user}:{password}@{address}/0",
)
TLS_FORMS = (
    "rediss://{user}:{password}@{address}",
    "REDISS://{user}:{password}@{address}/0",
    "valkeys://{user}:{password}@{address}",
)
SCHEMES = (
    *("redis+tls://", "redis+ssl://", "redis_tls://", "tls://", "ssl://", "redis://tls://"),
    *("rediss:/", "rediss:", "rediss//", "rediss ://", "rediss:\\/\\/", "rediss%3A//", "tls:/"),
    *("rediss\uff1a//", "redi\u200bss://", "redis://rediss://", "jdbc:rediss://"),
)
ENDINGS = (
    *("?ssl=true", "/0?db=0&TLS=1"),
    *("?ssl", "?tls=", "?tls=required", "?ssl=true;db=0", "?db=0;ssl=true", "?db=0&amp;ssl=true"),
    *("?ssl_cert_reqs=required", "?sslmode=require", "?useSSL=true", "?scheme=tls", "?secure=1"),
    *("?ssl=true#main", "?ssl=true&name=me@example.com", "?ssl=true&ssl=false", "?%73sl=true"),
    *("?ssl_check_hostname=false", "?db=0 (TLS)", "#tls", ",ssl=True", " --tls", " \u2014tls"),
    *(" --tls --user me@example.com", "?ssl=false&tls=on", "?cacert=ca.pem"),
    *("?scheme=tls&name=me@example.com", " (TLS) by me@example.com"),
)
ODD_TLS_FORMS = (
    *(scheme + "{user}:{password}@{address}" for scheme in SCHEMES),
    *("redis://{user}:{password}@{address}" + ending for ending in ENDINGS),
    *("{user}:{password}@{address}" + ending for ending in ENDINGS),
    "{address},password={password},ssl=True,abortConnect=False",
    "{address},ssl=True,password={password}",
    "redis://{user}@{address}?password={password} REDIS_TLS=true",
    '"url": "redis://{user}@{address}?password={password}", "ssl": true',
    '"url":"redis://{user}@{address}?password={password}","ssl":true',
    "redis://{user}:{password}@{address}?ssl=false&db=0 --tls",
    "redis-cli --tls -u redis://{user}:{password}@{address}",
    "redis-cli --tls -h {address} -a {password}",
    "redis://{user}:{password}@{address} rediss://{user}:{password}@{address}",
    "redis://{user}:{password}@{address},rediss://{user}:{password}@{address}",
)
"""Unusual ways to request TLS, which the charm may reject but must not read as plain text."""
KNOWN_WRAPPERS = ("{}", " {}\r\n", '"{}"', "`{}`", "\u201c{}\u201d", "\ufeff{}")
OTHER_WRAPPERS = (
    *("URL={}", "export  URL='{}'", 'REDIS_URL: "{}"', '"url": "{}",', "redis.url = {}"),
    *("redis-cli -u {}", "valkey-cli -u '{}'", "<{}>"),
    *("$ redis-cli -u {}", "redis-cli -u {} ping", "- {}", "URL {}", "Use {}", "({})", "{},"),
    *("[old]({})", "[{0}]({0})", '{{"url": "{}"}}', "--url={}", "set URL={}", '$env:URL="{}"'),
    *("export URL='{}' # prod", "{} # ask ops@example.com", "{}#main", "{};", "# old\n{}"),
    *("{0}\n{0}", "{0}\r{0}", "url:\n  {}", "Redis.from_url('{}')", "URL:\t{}", "A=1 URL={}"),
)


def cases(
    seed: int,
    count: int,
    forms: tuple[str, ...],
    wrappers: tuple[str, ...],
    is_encoded: bool = False,
) -> Iterator[tuple[str, Source]]:
    """Yield strings that a user might paste, each with the ``Source`` it should parse to."""
    rng = random.Random(seed)
    letters = string.ascii_letters + string.digits + string.punctuation.replace("%", "") + " Ü"
    for _ in range(count):
        form, user = rng.choice(forms), rng.choice(USERS)
        address = f"{rng.choice(HOSTS)}:{rng.choice((6379, 6380))}"
        before, after = ("".join(rng.choices(letters, k=rng.randrange(8))) for _ in range(2))
        password = before + MARK + after
        typed = quote(password, safe="") if is_encoded or rng.random() < 0.5 else password
        url = form.format(user=user, password=typed, address=address)
        expected = Source(address, user=user, password=password, tls=form not in PLAIN_FORMS)
        yield rng.choice(wrappers).format(url), expected


def test_url_in_known_wrapper_is_parsed(count: int):
    for text, expected in cases(
        1, count, PLAIN_FORMS + TLS_FORMS, KNOWN_WRAPPERS, is_encoded=True
    ):
        assert source.parse({"url": text}) == expected, text


def test_unusual_text_is_parsed_correctly_or_rejected(count: int):
    forms = PLAIN_FORMS + TLS_FORMS + ODD_TLS_FORMS
    refusals = set()
    for text, expected in cases(2, count, forms, KNOWN_WRAPPERS + OTHER_WRAPPERS):
        try:
            assert source.parse({"url": text}) == expected, text
        except SecretError as refusal:
            refusals.add(str(refusal))
    assert refusals
    for refusal in refusals:
        assert MARK not in refusal


def test_url_in_sentinels_or_replicas_is_rejected(count: int):
    others = {"sentinels": {"primary-name": "main"}, "replicas": {"address": "old"}}
    for text, _ in cases(3, count, TLS_FORMS + ODD_TLS_FORMS, KNOWN_WRAPPERS + OTHER_WRAPPERS):
        for key, content in others.items():
            with pytest.raises(SecretError, match=f"{key} does not accept a URL"):
                source.parse({**content, key: text})
