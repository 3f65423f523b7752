"""Hooks that are forked from a preloaded charm behave like separate processes."""

import signal
from collections.abc import Iterator

import pytest

from lab import Model
from lab.selftests.helpers import probe
from lab.waiting import wait_until

UNIT = "probe/0"


@pytest.fixture(scope="module")
def forked() -> Iterator[Model]:
    with pytest.MonkeyPatch.context() as patch, probe.temporary_model("forked") as model:
        patch.setenv("LAB_FORK_HOOKS", "1")
        model.deploy(probe.PROBE, resources=probe.RESOURCES)
        model.wait_idle(probe.IDLE_S)
        yield model


def test_hooks_share_a_server_but_no_state(forked: Model):
    code = """import os
result = [os.getppid(), os.environ["JUJU_CONTEXT_ID"], hasattr(ops, "mark"), os.getenv("MARK")]
ops.mark = os.environ["MARK"] = "set"
"""
    first, second = (probe.python(forked, UNIT, code) for _ in range(2))
    # The parent of a hook that is not forked is outside the container, and has no PID there.
    assert first[0] == second[0] > 1
    assert first[1] != second[1]
    assert first[2:] == second[2:] == [False, None]


@pytest.mark.parametrize(
    ("code", "rc"), [("raise SystemExit(3)", 3), ("1 / 0", 1), ("os.kill(os.getpid(), 9)", -9)]
)
def test_output_and_exit_code_reach_juju(forked: Model, code: str, rc: int):
    result = forked.run(UNIT, "python", {"code": f"import os; print('hi', flush=True); {code}"})
    assert (forked.hooks()[-1].rc, result.results["stdout"]) == (rc, "hi\n")


def test_signal_from_juju_ends_the_hook_and_its_children(forked: Model):
    def is_sleeping() -> bool:
        names = forked.exec(UNIT, "charm", ["sh", "-c", "cat /proc/[0-9]*/comm"]).stdout
        return "sleep" in names.split()

    # Juju signals the process that it started, which is the client.
    client = "$(grep -l 'client[.]py' /proc/[0-9]*/cmdline | cut -d / -f 3)"
    forked.run(UNIT, "sh", {"command": f"sleep 60 & kill {client}; wait"})
    assert forked.hooks()[-1].rc == -signal.SIGTERM
    wait_until(lambda: not is_sleeping(), "the hook's child has ended", 30)
    assert probe.sh(forked, UNIT, "echo next") == "next\n"
