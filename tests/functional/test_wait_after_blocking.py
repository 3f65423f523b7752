# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""After a blocking pop, WAIT and WAITAOF succeed before the pop is replicated.

Sending a SET between the pop and the WAIT works around this.
"""

import os
import re
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import redis

import constants as c
from redis_client import ask, connect
from tests.functional.helpers.images import ACCESS, ALL_IMAGES, HOST, REPLICA_HOST, running
from tests.functional.helpers.real_cluster import wait_until
from trials import server_image

pytestmark = pytest.mark.extended

GUIDE = Path(__file__).parents[2] / "docs/how-to/connect.md"
PUSHES = {
    "BLMOVE jobs running LEFT RIGHT 0": "RPUSH jobs job",
    "BRPOP jobs 0": "RPUSH jobs job",
    "XREADGROUP GROUP workers one BLOCK 0 STREAMS stream >": "XADD stream * job 1",
}
"""For each blocking command, the command that unblocks it."""


@dataclass(frozen=True)
class Servers:
    primary: redis.Redis
    replica_pid: int
    has_waitaof: bool

    @contextmanager
    def frozen_replica(self) -> Iterator[None]:
        os.kill(self.replica_pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.replica_pid, signal.SIGCONT)

    def is_acknowledged(self) -> bool:
        info = ask(self.primary, "INFO")
        return info["slave0"]["offset"] == info["master_repl_offset"]

    def unblock(self, work: Callable[[], Any], push: str) -> Any:
        """Run ``work``, unblock it with the command ``push``, and return its result."""
        with ThreadPoolExecutor() as pool:
            result = pool.submit(work)
            wait_until(
                lambda: ask(self.primary, "INFO")["blocked_clients"] == 1, "the client is blocked"
            )
            ask(self.primary, *push.split())
            return result.result()


@pytest.fixture(scope="module", params=ALL_IMAGES)
def servers(request: pytest.FixtureRequest) -> Iterator[Servers]:
    options = ("--appendonly", "yes", "--appendfsync", "always")
    options += ("--repl-ping-replica-period", "3600", "--repl-timeout", "7200")
    with (
        running(request.param, *options) as primary,
        running(request.param, *options, host=REPLICA_HOST) as replica,
    ):
        replica.replicate(primary)
        primary.client.xgroup_create("stream", "workers", mkstream=True)
        primary.client.xgroup_createconsumer("stream", "workers", "one")
        is_new = server_image.version(request.param).number >= (7, 2)
        yield Servers(primary.client, replica.process.pid, is_new)


@pytest.mark.parametrize("pop", PUSHES)
def test_wait_confirms_unreplicated_blocking_pop_unless_set_follows(servers: Servers, pop: str):
    def confirmations(timeout_ms: int) -> set[int]:
        counts = {ask(worker, "WAIT", 1, timeout_ms)}
        if servers.has_waitaof:
            counts.add(ask(worker, "WAITAOF", 1, 1, timeout_ms)[1])
        return counts

    with connect(HOST, c.REDIS_PORT, ACCESS) as worker:
        worker.set("earlier", "")
        wait_until(lambda: confirmations(100) == {1}, "the replica has all writes")
        # Let the replica acknowledge everything before it is frozen. Otherwise WAIT on Redis 7.0
        # would also wait for the acknowledgement request that the previous WAIT sent.
        wait_until(servers.is_acknowledged, "the replica has acknowledged the whole stream")
        with servers.frozen_replica():
            assert servers.unblock(lambda: ask(worker, *pop.split()), PUSHES[pop])
            assert confirmations(50) == {1}
            worker.set("jobs:confirm", "")
            assert confirmations(50) == {0}
        wait_until(lambda: confirmations(100) == {1}, "the replica has the pop")


def test_documented_example_raises_without_replica(servers: Servers):
    (code,) = re.findall(r"```python\n(def take.*?)```", GUIDE.read_text(), re.DOTALL)
    names: dict[str, Any] = {"redis": redis}
    exec(code, names)
    with (
        connect(HOST, c.REDIS_PORT, ACCESS) as worker,
        servers.frozen_replica(),
        pytest.raises(TimeoutError, match="may put it back"),
    ):
        servers.unblock(lambda: names["take"](worker), "RPUSH jobs job")
