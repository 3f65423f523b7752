# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Sends RQ jobs."""

import os

from redis import Redis
from report import send_each, work
from rq import Queue

queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"]))
send_each(lambda number: queue.enqueue(work, number))
