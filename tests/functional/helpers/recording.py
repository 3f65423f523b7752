# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Archives the replication stream of a real Redis in test-defined segments, and restores it."""

import contextlib
import gzip
import json
import shlex
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

import constants as c
from backups import archive, restore, restore_plan, snapshot
from backups.job import Job, Reporter
from backups.request import JobRequest, StoreSettings
from backups.store import Store
from core.backup_format.timelines import Segment, Timeline
from core.parsers.timestamps import format_ms
from core.values.backups import Origin, Report, Work
from tests.functional.helpers.pod_agent import peak_memory_bytes
from tests.functional.helpers.real_cluster import CREDENTIALS, TIMEOUT_S, Node
from workload.agent_commands import Exchange, exchange_error
from workload.backup_agent import ArchiveProgress, BackupAgent, Measurement

ORIGIN = Origin("redis-k8s", "prod", "redis-k8s/0", deployment="prod/1")


class NodeAgent(BackupAgent):
    """Runs the real pod agent of a node, without Pebble."""

    def __init__(self, node: Node, image_root: str = ""):
        super().__init__(self)
        self._node, self._image_root = node, image_root
        self._processes: list[subprocess.Popen[bytes]] = []
        self.before = "true"
        """A shell command to run in the node's chroot before the agent."""
        self.progress = ArchiveProgress(0)
        self.peak_bytes = 0
        """The highest memory use observed for any agent command."""

    @contextlib.contextmanager
    def exchange(self, command: str, environment: Mapping[str, str]) -> Iterator[Exchange]:
        node, log = self._node, f"{command}-{time.monotonic_ns()}"
        exports = " ".join(f"{name}={shlex.quote(text)}" for name, text in environment.items())
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(TIMEOUT_S)
            words = f"{c.AGENT} {command} {server.getsockname()[1]}"
            script = f"export {exports}; {self.before} && exec {words} >/dev/null"
            process = node.spawn("sh", "-c", script, log=log, image_root=self._image_root)
            self._processes.append(process)
            connection = server.accept()[0]
        threading.Thread(target=self._watch_memory, args=[process.pid], daemon=True).start()

        def wait() -> str:
            if process.wait(timeout=TIMEOUT_S):
                raise exchange_error(process.returncode, node.log(log))
            return node.log(log)

        with connection:
            yield Exchange(connection, wait)

    def _watch_memory(self, pid: int) -> None:
        with contextlib.suppress(OSError):
            while peak_bytes := peak_memory_bytes(pid):
                self.peak_bytes = max(self.peak_bytes, peak_bytes)
                time.sleep(0.1)

    def kill(self) -> None:
        for each in self._processes:
            each.kill()
            each.wait()

    def measure(self) -> Measurement:
        return Measurement(0, 0)

    def redis_conf(self) -> str:
        return self._node.host_path(c.REDIS_CONF).read_text()

    def publish(self, progress: ArchiveProgress) -> None:
        self.progress = progress

    def notify(self) -> None: ...


class Recording:
    """A continuous backup of a node: a base backup plus stream segments, on a simulated clock."""

    def __init__(self, node: Node, store: Store, image_root: str = ""):
        self.node, self.store, self.agent = node, store, NodeAgent(node, image_root)
        self.segments: list[Segment] = []
        request = self._request(Work.BACKUP)
        snapshot.create(Job(request, store, self.agent, Reporter(request)))
        self.base = archive.read_manifests(store, [request.name])[0].base
        self._now_ms, self._marks = self.base.time_ms, []
        self._from = self._position(self.base.offset)
        times = (self._now_ms, self._now_ms)
        self.timeline = Timeline("one", "redis-k8s", "prod", "prod/1", self.base.offset, *times)

    def _request(self, work: Work) -> JobRequest:
        return JobRequest(work, StoreSettings("s3", {}, {}), ORIGIN, began_s=time.time())

    def _position(self, offset: int) -> dict[str, object]:
        return {"history": self.base.history, "offset": offset, "time-ms": self._now_ms}

    def mark(self, before: bytes = b"") -> str:
        """Add a restore point at the current replication offset, and return its timestamp.

        If ``before`` is given, the point is placed just before the last occurrence of those bytes
        in the replication stream.
        """
        offset = self.node.client().info("replication")["master_repl_offset"]
        if before:
            # The bytes may not be at the end of the stream, because Sentinel's hello messages are
            # replicated too. Search for them.
            first = self._from["offset"]
            offset = first + self._stream(first, offset).rindex(before)
        self._now_ms += 100
        self._marks.append({"offset": offset, "time-ms": self._now_ms})
        return format_ms(self._now_ms)

    def cut(self) -> str:
        """Store a segment with the writes since the last one; return its time."""
        moment = self.mark()
        first, last = self._from["offset"], self._marks[-1]["offset"]
        to = self._position(last)
        header = {"format": 1, "timeline": "one", "from": self._from, "to": to}
        line = json.dumps({**header, "marks": self._marks}) + "\n"
        segment = Segment("one", first, last, self._now_ms, self.base.history)
        self.timeline = self.timeline.with_segment(segment)
        self.store.write(self.timeline.path, self.timeline.encode().encode())
        self.store.write(segment.path, gzip.compress(line.encode() + self._stream(first, last)))
        self.segments.append(segment)
        self._from, self._marks = to, []
        return moment

    def _stream(self, first: int, last: int) -> bytes:
        with socket.create_connection((self.node.host, c.REDIS_PORT), TIMEOUT_S) as link:
            replies = link.makefile("rb")
            for command in (
                f"AUTH {c.REPLICATION_USER} {CREDENTIALS[c.REPLICATION_USER]}",
                "REPLCONF listening-port 65536",
                f"PSYNC {self.base.history} {first + 1}",
            ):
                link.sendall(f"{command}\r\n".encode())
                assert replies.readline().startswith((b"+OK", b"+CONTINUE"))
            return replies.read(last - first)

    def restore(self, moment: str, **more: object) -> Report:
        """Restore to a point in time. Raises AdapterError on failure."""
        request = replace(self._request(Work.RESTORE), to_time=moment, saves=False, **more)
        reporter, handler = Reporter(request), signal.getsignal(signal.SIGTERM)
        try:
            job = Job(request, self.store, self.agent, reporter)
            restore.run_plan(job, restore_plan.make(self.store, request))
        finally:
            signal.signal(signal.SIGTERM, handler)
        return reporter.report
