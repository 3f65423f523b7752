# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm's side of the backup protocol; the pod agent's tests read the same contract file."""

import contextlib
import json
import socket
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.backup_format.timelines import Flush, Segment
from errors import JobError
from workload.agent_commands import Exchange
from workload.backup_agent import BackupAgent, CutSegment, StreamStatus

SHARED = json.loads((Path(__file__).parents[2] / "contract/segments.json").read_text())
SEGMENT = Segment.named("t", SHARED["path"].rpartition("/")[2])


def test_incomplete_frame_is_dropped():
    ours, theirs = socket.socketpair()
    frame = json.dumps({"segment": SHARED["frame"], "bytes": 3}).encode() + b"\n\n{\n"

    def killed() -> str:
        raise JobError("it was killed")

    exchange = contextlib.nullcontext(Exchange(ours, killed))
    agent = BackupAgent(SimpleNamespace(exchange=lambda *_: exchange))
    frames = []
    with ours, theirs:
        theirs.sendall(frame + b'{"waitReason": "why"}\n' + frame[:-1])
        theirs.shutdown(socket.SHUT_WR)
        with pytest.raises(JobError, match="killed"):
            frames.extend(agent.record("", [SEGMENT]))
        order = theirs.recv(1000)

    flush = Flush("FLUSHDB", 523, 1050, database=3)
    assert frames == [CutSegment(SEGMENT, (flush,), b"\n{\n"), StreamStatus("why", "")]
    assert (SEGMENT.path, json.loads(order)) == (SHARED["path"], SHARED["next-order"])
