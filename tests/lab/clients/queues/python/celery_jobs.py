# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Celery application. As a program it prints the result of one task."""

import os

from celery import Celery  # pyright: ignore[reportMissingImports]

app = Celery("jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task(name="add")
def add(a: int, b: int) -> int:
    return a + b


if __name__ == "__main__":
    print(add.delay(2, 3).get())
