# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A standby and the Redis it replicates from, with fault injection and data comparison."""

import contextlib
import os
import signal
import time
from collections.abc import Callable, Collection, Iterator

import constants as c
from core.values.standby import Source, SourceReport
from lab.client import cache
from lab.images import image
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.pod_agent import start_single
from tests.functional.helpers.real_cluster import TIMEOUT_S, RealCluster, wait_until
from tests.functional.helpers.source import promote, read_report, set_epoch, wait_for_report
from trials import server_image
from trials.clients import digest
from trials.clients.raw import Connection, Server
from trials.clients.workload import Outcome, Workload
from trials.redis_server import RedisServer

PASSWORD = "of-the-source"
SOURCE = Source(address=f"{EXTERNAL_HOST}:{c.REDIS_PORT}", password=PASSWORD)
REPLICA_PORT = 6390
BACKLOG_BYTES = 1 << 20
OPERATIONS = 300
"""The number of operations that the workload sends between two faults."""
MARKS = "marks"
"""The key of a list that the test only appends to, so a missing entry reveals data loss."""


class RefusedError(Exception):
    """The pod agent refuses the source for a reason that only the operator can fix."""


class UnequalError(AssertionError):
    """The standby differs from its source, and the pod agent has not reported it."""


def call(server: Server, *words):
    with contextlib.closing(Connection(server)) as connection:
        return connection.call(*words)


def info(server: Server) -> dict[str, str]:
    with contextlib.closing(Connection(server)) as connection:
        return connection.info("default")


def permanent_problem(found: SourceReport) -> str:
    """Return the problem that permanently stops replication from the source, or "".

    A transient problem does not count. Nor does diverged data, which the operator can resolve by
    confirming a full sync.
    """
    return found.failure or ("" if found.is_transient or found.has_diverged else found.problem)


class Pair:
    """A standalone source and a single-unit standby, each running the server of a given image.

    Methods raise ``RefusedError`` when the standby refuses the source permanently.
    """

    def __init__(self, cluster: RealCluster, source: str, standby: str):
        self._cluster = cluster
        self._source_image, self._image_root = source, image(standby, cache()).root
        self._started_s = time.monotonic()
        self._epoch = 1
        self.is_following = False
        self._marks: list[bytes] = []
        self._servers = contextlib.ExitStack()
        (self.node,) = cluster.nodes.values()
        self.standby = Server(self.node.host, self.node.state.credentials["default"])
        self._server_name = f"{server_image.version(standby).product.lower()}-server"
        self.node.set(server=self._server_name)

    @contextlib.contextmanager
    def started(self, seed: int, without: Collection[str] = ()) -> Iterator[None]:
        """Start both sides, with data in the source and no replication yet."""
        with self._servers:
            self.source = self._new_server(c.REDIS_PORT)
            start_single(self._cluster, self._image_root)
            with contextlib.closing(Workload(self.source.address, seed, without)) as self.workload:
                for _ in range(OPERATIONS):
                    self.workload.send()
                yield

    def _new_server(self, port: int) -> RedisServer:
        server = RedisServer(
            *("--repl-backlog-size", str(BACKLOG_BYTES)),
            host=EXTERNAL_HOST,
            port=port,
            image=self._source_image,
            password=PASSWORD,
            saves=True,
        )
        return self._servers.enter_context(server)

    # Operator actions

    def _set_epoch(self, epoch: int, confirmed: str = "") -> str:
        source_id = set_epoch(self._cluster, epoch, SOURCE, confirmed)
        self.node.set(server=self._server_name)
        return source_id

    def follow(self) -> None:
        """Check the source and start replicating under load, as the charm does."""
        source_id = self._set_epoch(0)
        checked = wait_for_report(
            self.node, lambda found: found.id == source_id and not found.is_transient
        )
        if checked.problem:
            raise RefusedError(checked.problem)
        with self.workload.running():
            self._set_epoch(self._epoch, checked.run_id)
            self.is_following = True
            assert self.catches_up(), "an empty standby needs no confirmation"

    def confirm(self) -> None:
        """Agree to replace the standby's data, as ``follow replace-data=true`` does."""
        self._epoch += 2
        self._marks.clear()
        self._set_epoch(self._epoch, read_report(self.node).run_id)
        wait_for_report(self.node, lambda found: found.standby_epoch == self._epoch)
        assert self.catches_up(), "the standby refuses a source that the operator has confirmed"

    def promote(self) -> None:
        """Promote the standby while writes continue, and assert that none is lost."""
        with self.workload.running():
            self.work()
            result = promote(self.node)
            if isinstance(result, str):
                raise RefusedError(result)
            assert (
                result.accepts_writes and result.fence.stops_all_writes and not result.skipped
            ), result
            # A paused source makes each operation wait for its timeout.
            self._wait_for_operations(Outcome.REFUSED, 100, or_unanswered=2)
        assert call(self.standby, "ROLE")[0] == b"master"
        if differences := self.differences():
            raise UnequalError(f"after {result}: {differences}")

    # Checks

    def work(self) -> None:
        """Wait until the running workload has made more changes."""
        self._wait_for_operations(Outcome.DONE, OPERATIONS)

    def _wait_for_operations(
        self, outcome: Outcome, count: int, or_unanswered: float = float("inf")
    ):
        before = self.workload.outcomes.copy()

        def has_more() -> bool:
            more = self.workload.outcomes.copy() - before
            return more[outcome] >= count or more[Outcome.UNANSWERED] >= or_unanswered

        wait_until(has_more, f"{count} more operations are {outcome.value}")

    def catches_up(self) -> bool:
        """Write a marker and wait; return True if it is replicated, False if the standby refuses.

        In both cases the standby must keep all earlier markers.
        """
        mark = str(time.monotonic_ns()).encode()
        self.source.client.rpush(MARKS, mark)
        run_id = info(self.source.address)["run_id"]
        held: list[bytes] = []

        def is_decided() -> bool:
            found = read_report(self.node)
            held[:] = call(self.standby, "LRANGE", MARKS, 0, -1)
            if cause := permanent_problem(found):
                raise RefusedError(cause)
            return mark in held or (found.has_diverged and found.run_id == run_id)

        try:
            wait_until(is_decided, "the standby catches up or refuses")
        except AssertionError as e:
            raise AssertionError(f"{e}: {read_report(self.node)}") from e
        assert set(self._marks) <= set(held), "the standby's data was replaced by older data"
        self._marks = held
        return mark in held

    def differences(self) -> list[str]:
        # Redis 6.2 replicates relative TTLs, which drift by at most the duration of this test.
        elapsed_ms = int((time.monotonic() - self._started_s) * 1000)
        drift_ms = elapsed_ms if self._source_image == "redis-6.2" else 0
        return digest.differences(
            digest.take(self.source.address), digest.take(self.standby), drift_ms
        )

    def check_equal(self) -> None:
        """Assert that standby and source have the same data; raise if replication is refused."""
        assert self.catches_up(), (
            f"the standby refuses an unchanged source: {read_report(self.node)}"
        )
        if differences := self.differences():
            with contextlib.suppress(AssertionError):
                wait_until(
                    lambda: bool(permanent_problem(read_report(self.node))),
                    "the mismatch is reported",
                    20,
                )
            found = read_report(self.node)
            if cause := permanent_problem(found):
                raise RefusedError(cause)
            raise UnequalError(f"with {found}: {differences}")

    def inject(self, fault: Callable[[Pair], None]) -> bool:
        """Inject a fault under load; return whether the standby recovered without the operator."""
        with self.workload.running():
            fault(self)
            self.work()
            if self.catches_up():
                return True
            kept = digest.take(self.standby)
            self.work()
            assert not self.catches_up(), "more writes at the source have ended the refusal"
            assert digest.differences(kept, digest.take(self.standby)) == []
            self.confirm()
            return False

    # Faults

    def kill_link(self) -> None:
        assert self.source.client.client_kill_filter(_type="replica") == 1

    def overrun_backlog(self) -> None:
        """Break the replication link, and write more to the source than its backlog holds."""
        before = self.source.info("sync_full")
        burst = [("SET", "burst", bytes(BACKLOG_BYTES // 64))] * 256
        with self._standby_frozen(), contextlib.closing(Connection(self.source.address)) as source:
            source.pipeline([("CLIENT", "KILL", "TYPE", "replica"), *burst, ("DEL", "burst")])
        if self.catches_up():
            assert self.source.info("sync_full") > before

    def lag_standby(self) -> None:
        """Freeze the standby, so that it applies commands after their short TTLs have expired."""
        with self._standby_frozen():
            self.work()

    @contextlib.contextmanager
    def _standby_frozen(self) -> Iterator[None]:
        pid = self.node.pid("redis")
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def kill_standby(self) -> None:
        with self._standby_down():
            self.work()

    def restart_standby(self) -> None:
        self.node.stop().wait(TIMEOUT_S)
        self.node.start_redis(self._image_root)

    @contextlib.contextmanager
    def _standby_down(self) -> Iterator[None]:
        def is_persisted() -> bool:
            found = info(self.standby)
            return found["aof_rewrite_in_progress"] == found["aof_rewrite_scheduled"] == "0"

        # The volume holds the old data until the AOF rewrite after a full sync ends.
        wait_until(is_persisted, "the standby has written its append-only file")
        self.node.kill("redis")
        yield
        self.node.start_redis(self._image_root)

    def restart_source(self) -> None:
        self.source.shut_down()
        self.source.start()

    def stop_source_for_long(self) -> None:
        """Stop the source until the standby's Redis gives up the link and becomes a primary."""
        self.node.set(linkDownTimeout=0.5)
        self.source.shut_down()
        wait_until(lambda: info(self.standby)["role"] == "master", "the standby gives up the link")
        self.node.set(linkDownTimeout=60)
        self.source.start()

    def crash_source(self) -> None:
        """Crash the source, so that it restarts without some writes that the standby has."""
        self._outdate_dump()
        self.source.kill()
        self.source.start()

    def crash_both(self) -> None:
        self._outdate_dump()
        with self._standby_down():
            self.source.kill()
            self.source.start()
            self.work()

    def _outdate_dump(self) -> None:
        wait_until(self.source.client.save, "the source saves")
        self.work()
        self.catches_up()

    def fail_over_source(self) -> None:
        """Replace the source, at the same address, with a replica that has every write."""
        replica = self._new_replica()
        self.source.client.client_pause(int(TIMEOUT_S * 1000), all=False)
        wait_until(
            lambda: replica.info("master_repl_offset") == self.source.info("master_repl_offset"),
            "the source's replica has every write",
        )
        self._replace_source(replica)

    def fail_over_source_with_loss(self) -> None:
        """Replace the source, at the same address, with a replica that is behind the standby."""
        replica = self._new_replica()
        replica.client.replicaof("NO", "ONE")
        self.work()
        self.catches_up()
        self._replace_source(replica)

    def _new_replica(self) -> RedisServer:
        replica = self._new_server(REPLICA_PORT)
        replica.replicate(self.source)
        self.work()
        return replica

    def _replace_source(self, replica: RedisServer) -> None:
        self.source.kill()
        replica.client.replicaof("NO", "ONE")
        replica.move_to(c.REDIS_PORT)
        self.source = replica
