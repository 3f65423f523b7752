# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Connects with redis-py; ``sentinels`` is a list of (host, port) pairs."""

from redis import Redis
from redis.backoff import ConstantBackoff, NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

TIMEOUTS = {"socket_timeout": 1, "socket_connect_timeout": 1}
AGAIN = Retry(ConstantBackoff(0.1), 50)
ONCE = Retry(NoBackoff(), 0)


def by_name(url, ca=None):
    trust = {"ssl_ca_data": ca} if ca else {}
    return Redis.from_url(url, retry=AGAIN, **TIMEOUTS, **trust)


def by_sentinel(sentinels, name, user, password, ca=None):
    login = {"username": user, "password": password, "retry": ONCE, **TIMEOUTS}
    if ca:
        login |= {"ssl": True, "ssl_ca_data": ca}
    return Sentinel(sentinels, sentinel_kwargs=login, **login).master_for(name)
