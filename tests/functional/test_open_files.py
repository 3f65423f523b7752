# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""``maxclients`` on a real Redis with a limit of open files."""

import re
import resource

import pytest
import redis

import messages
from core.parsers import options
from core.steps import SetRedis
from decisions.settings.redis_config import refusal_status
from errors import RefusedError
from redis_client import failure
from tests.functional.helpers.charm_options import DEFAULTS
from trials.redis_server import RedisServer


def status_after(server: RedisServer, files: int, maxclients: int) -> str | None:
    resource.prlimit(server.client.info()["process_id"], resource.RLIMIT_NOFILE, (files, files))
    accepted, _ = options.accept({**DEFAULTS, "maxclients": maxclients})
    step = SetRedis(
        "host", "maxclients", dict(options.config(accepted, None).settings)["maxclients"]
    )
    try:
        server.client.config_set(step.name, step.value)
    except redis.ResponseError as e:
        error = failure(step.host, 6379, e)
        assert isinstance(error, RefusedError)
        return refusal_status(step, error)
    return None


@pytest.fixture
def server():
    with RedisServer("--maxclients", "100") as server:
        yield server


def test_status_advises_a_maxclients_that_redis_accepts(server: RedisServer):
    shown = status_after(server, 2000, 1900)
    advice = re.fullmatch(r"maxclients cannot be 1900 .*: set it to (\d+) or less", str(shown))
    assert advice, shown
    assert status_after(server, 2000, int(advice[1])) is None


def test_status_advises_no_maxclients_that_the_option_refuses(server: RedisServer):
    assert status_after(server, 1024, 100) == messages.TOO_FEW_FILES
