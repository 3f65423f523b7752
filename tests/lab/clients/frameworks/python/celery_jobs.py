# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Celery application. When run as a script, it enqueues tasks."""

import os

from celery import Celery
from report import send_each, work

app = Celery("jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])
if "DEAD_NODE_SETTINGS" in os.environ:
    # With retry_on_timeout here, the worker can hang once Redis has closed its connections.
    app.conf.broker_transport_options = {"socket_timeout": 5}
    # Without the retry, the result backend fails on a dead connection of its pool.
    app.conf.redis_socket_timeout = 5
    app.conf.redis_retry_on_timeout = True

task = app.task(work, name="work")

if __name__ == "__main__":
    send_each(task.delay)
