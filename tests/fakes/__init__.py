# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An in-memory Redis and Sentinel cluster that replaces redis-py's ``Redis`` class.

It implements the Redis 7.0 commands that the adapters use, on a simulated clock.
``tests/functional/test_adapters.py`` runs the same tests against it and against real processes.
"""

from tests.fakes.clients import FakeClient, FakeWriter
from tests.fakes.cluster import Cluster
from tests.fakes.nodes import FakeRedis, FakeSentinel, write_guard_of

__all__ = ["Cluster", "FakeClient", "FakeRedis", "FakeSentinel", "FakeWriter", "write_guard_of"]
