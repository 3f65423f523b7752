# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The input and output of a test program: see helpers/frameworks.py."""

import os
import sys
import time


def report(line):
    # Celery redirects sys.stdout to its log.
    os.write(1, f"{line}\n".encode())


def work(number):
    time.sleep(0.2)
    report(f"received {number}")


def send_each(send):
    for number in map(int, sys.stdin):
        try:
            send(number)
            report(f"sent {number}")
        except Exception as error:
            report(f"failed {number} {error!r}")
