# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Error handling and logging of calls to the pod agent."""

import logging
import traceback
from collections.abc import Callable
from typing import Any
from unittest.mock import MagicMock

import pytest
from ops import pebble

import constants as c
from core.values.promotion import PromotionRequest
from errors import RefusedError, WorkloadError
from tests.unit.support.broken_pebble import FAILURES, BrokenContainer
from tests.unit.support.states import IMAGE
from workload.agent import PodAgent
from workload.container import File

REQUEST = PromotionRequest(primary="a", permitted=["b"], redis=["b"], sentinels=[], dataTimes={})
CALLS: dict[str, Callable[[PodAgent], Any]] = {
    "image": lambda agent: agent.image(),
    "check_settings": lambda agent: agent.check_settings(IMAGE, (), ()),
    "check_modules_off": lambda agent: agent.check_modules_off(IMAGE, "a", (), ()),
    "list_commands": lambda agent: agent.list_commands(IMAGE, (), ()),
    "helpers_status": lambda agent: agent.helpers_status(),
    "redis_status": lambda agent: agent.redis_status(),
    "show_refresh": lambda agent: agent.show_refresh(),
    "release_pod": lambda agent: agent.release_pod(ends_pause=True),
    "signal_trust": lambda agent: agent.signal_trust(),
    "allow_promotion": lambda agent: agent.allow_promotion(REQUEST),
    "prepare_failover": lambda agent: agent.prepare_failover(REQUEST),
    "restrict": lambda agent: agent.restrict(),
    "chown_storage": lambda agent: agent.chown_storage("redis", "redis"),
    "shutdown_position": lambda agent: agent.shutdown_position(1.0),
    "owner_mark": lambda agent: agent.owner_mark(),
    "volume_origin": lambda agent: agent.volume_origin(),
    "chown_to_server": lambda agent: agent.chown_to_server(),
    "unusable": lambda agent: agent.unusable(),
    "permit_repair": lambda agent: agent.permit_repair(512),
    "permit_empty_primary": lambda agent: agent.permit_empty_primary(),
    "has_sentinel_conf": lambda agent: agent.has_sentinel_conf("mark"),
    "write_sentinel_conf": lambda agent: agent.write_sentinel_conf(File("/x", "text"), "mark"),
    "sentinel_conf": lambda agent: agent.sentinel_conf(),
    "sentinel_status": lambda agent: agent.sentinel_status(),
    "set_alarm": lambda agent: agent.set_alarm(1),
    "start_lag_metric": lambda agent: agent.start_lag_metric(1),
    "alarm": lambda agent: agent.alarm(),
    "restore_status": lambda agent: agent.restore_status(),
    "is_installed": lambda agent: agent.is_installed(),
    "install": lambda agent: agent.install(),
    "hand_over": lambda agent: agent.hand_over("a", "b"),
    "show_quorum": lambda agent: agent.show_quorum("a"),
    "force_failover": lambda agent: agent.force_failover("a", "b", is_confirmed=True),
    "promote": lambda agent: agent.promote_standby(is_forced=False),
    "source_report": lambda agent: agent.source_report(),
}


@pytest.mark.parametrize("error", FAILURES, ids=lambda error: type(error).__name__)
@pytest.mark.parametrize("name", CALLS)
def test_pebble_errors_become_workload_error(name, error):
    with pytest.raises(WorkloadError, match="Pebble of redis"):
        CALLS[name](PodAgent(BrokenContainer(error)))  # type: ignore[arg-type]


def stub_agent(out: str, err: str = "", error: Exception | None = None) -> PodAgent:
    """Return a pod agent whose commands all give this output and error."""

    def start(_: list[str], stdout: Any, stderr: Any, **__: Any) -> MagicMock:
        stdout.write(out)
        stderr.write(err)
        return MagicMock(wait=MagicMock(side_effect=error))

    container = MagicMock(exec=start)
    container.name = "redis"
    return PodAgent(container)


EXIT_1 = pebble.ExecError([c.AGENT], 1, None, None)
LINES = "handover started\nwrites paused"


@pytest.fixture(autouse=True)
def _log_all(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG)


def test_handover_output_is_logged(caplog: pytest.LogCaptureFixture):
    stub_agent(f"{LINES}\n").hand_over("a", "b")
    assert caplog.messages == [f"pod-agent hand-over: {LINES}"]


def test_failed_handover_logs_output_and_raises_reason(caplog: pytest.LogCaptureFixture):
    with pytest.raises(RefusedError, match="^b does not catch up$"):
        stub_agent(LINES, "b does not catch up\n", EXIT_1).hand_over("a", "b")
    assert caplog.messages == [f"pod-agent hand-over: {LINES}"]


def test_timed_out_handover_logs_partial_output(caplog: pytest.LogCaptureFixture):
    with pytest.raises(WorkloadError, match="too slow"):
        stub_agent(LINES, error=pebble.TimeoutError("too slow")).hand_over("a", "b")
    assert caplog.messages == [f"pod-agent hand-over: {LINES}"]


@pytest.mark.parametrize("name", ["force_failover", "promote"])
def test_killed_promotion_reports_unknown_outcome(name: str):
    with pytest.raises(RefusedError, match="^no$"):
        CALLS[name](stub_agent("", "no", EXIT_1))
    with pytest.raises(WorkloadError, match="may have happened.* it exited with 137"):
        CALLS[name](stub_agent("", error=pebble.ExecError([c.AGENT], 137, None, None)))


def test_killed_dry_run_counts_as_refused():
    agent = stub_agent("", error=pebble.ExecError([c.AGENT], 137, None, None))
    with pytest.raises(RefusedError, match="it exited with 137"):
        agent.force_failover("a", "b", is_confirmed=False)


def test_prepared_failover_logs_ranking_and_returns_sentinel(caplog: pytest.LogCaptureFixture):
    assert stub_agent(f'{LINES}\n{{"sentinel": "c"}}\n').prepare_failover(REQUEST) == "c"
    assert LINES in caplog.text
    with pytest.raises(RefusedError, match="^not yet$"):
        stub_agent(LINES, "not yet", EXIT_1).prepare_failover(REQUEST)


def test_silent_failure_reports_exit_code():
    with pytest.raises(
        WorkloadError, match="allow-promotion in container redis: it exited with 1"
    ):
        stub_agent("", error=EXIT_1).allow_promotion(REQUEST)


def test_command_result_stays_out_of_logs_and_errors(caplog: pytest.LogCaptureFixture):
    secret = "sentinel auth-pass watcher-pw"
    assert stub_agent(secret, "a warning").sentinel_conf() == secret
    assert caplog.messages == ["pod-agent read: a warning"]
    with pytest.raises(WorkloadError, match="cut off") as caught:
        stub_agent(secret, "cut off", EXIT_1).sentinel_conf()
    assert secret not in caplog.text + "".join(traceback.format_exception(caught.value))
