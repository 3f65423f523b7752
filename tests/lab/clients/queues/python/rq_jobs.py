# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Prints the result of one RQ job."""

import os
import time

from redis import Redis
from rq import Queue  # pyright: ignore[reportMissingImports]

job = Queue(connection=Redis.from_url(os.environ["REDIS_URL"])).enqueue("operator.add", 2, 3)
while job.return_value(refresh=True) is None:
    time.sleep(0.1)
print(job.return_value())
