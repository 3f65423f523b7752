# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Appends 1, 2, 3, ... to a list, and prints the outcome of each write."""

import os
import time

import connect  # pyright: ignore[reportMissingImports]
from redis.exceptions import RedisError

url, ca = os.environ["REDIS_URL"], os.environ.get("REDIS_CA")
if os.environ["WAY"] == "name":
    redis = connect.by_name(url, ca)
else:
    user, _, password = url.partition("//")[2].partition("@")[0].partition(":")
    pairs = (each.rsplit(":", 1) for each in os.environ["SENTINELS"].split(","))
    sentinels = [(host, int(port)) for host, port in pairs]
    redis = connect.by_sentinel(sentinels, os.environ["SENTINEL_NAME"], user, password, ca)
number = 0
while True:
    number += 1
    start_s, error = time.time(), ""
    try:
        redis.rpush(os.environ["KEY"], number)
    except RedisError as e:
        error = " ".join(f"{type(e).__name__}: {e}".split())
    print(number, start_s, time.time(), error, sep="\t", flush=True)
    time.sleep(0.01)
