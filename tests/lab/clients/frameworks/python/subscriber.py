# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Publishes and subscribes with redis-py."""

import os
import threading

from redis import Redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry
from report import report, send_each

redis = Redis.from_url(os.environ["REDIS_URL"], retry=Retry(ConstantBackoff(0.5), -1))
channel = os.environ["CHANNEL"]
subscriber = redis.pubsub(ignore_subscribe_messages=True)
subscriber.subscribe(channel)
threading.Thread(
    target=send_each, args=[lambda number: redis.publish(channel, number)], daemon=True
).start()
for message in subscriber.listen():
    report(f"received {int(message['data'])}")
