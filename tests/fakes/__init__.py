# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An in-memory cluster of Redis and Sentinel nodes that stands behind redis-py's ``Redis`` class.

It answers the commands that the adapters use, as Redis 7.0 does, and has a clock of its own that
only a sleep moves. ``tests/functional/test_adapters.py`` runs the same tests on it and on real
processes, so what it says can be believed.
"""

from tests.fakes.clients import FakeClient, FakeWriter
from tests.fakes.cluster import Cluster
from tests.fakes.nodes import FakeRedis, FakeSentinel, write_guard_of

__all__ = ["Cluster", "FakeClient", "FakeRedis", "FakeSentinel", "FakeWriter", "write_guard_of"]
