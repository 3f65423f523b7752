"""Runs a test function as the controller of a new sandbox."""

import functools
import importlib
import os
import select
import sys
import tempfile
import traceback
from collections.abc import Callable
from pathlib import Path

import pytest

from lab import sandbox
from lab.timeouts import scaled

ROOT = Path(__file__).resolve().parents[3]
_LIMIT_S = scaled(120)


def sandboxed(test: Callable[[], None]) -> Callable[[], None]:
    """Run the decorated test in a new sandbox, and check that the sandbox leaks nothing."""
    if os.environ.get("LAB_MODEL_DIR"):
        return test

    @pytest.mark.extended
    @functools.wraps(test)
    def outside() -> None:
        with tempfile.TemporaryDirectory(prefix="lab-test-") as directory:
            model_dir = Path(directory).resolve() / "model"
            argv = [sys.executable, "-m", __name__, test.__module__, test.__name__]
            os.chdir(ROOT)
            pid = sandbox.start_controller(model_dir, argv)
            try:
                _wait_for_end(pid)
                verdict = model_dir / "verdict"
                log = (model_dir / "controller.log").read_text()
                assert verdict.exists(), log
                assert verdict.read_text() == "passed", log
                assert sandbox.leftovers(model_dir) == [f"directory {model_dir}"]
            finally:
                sandbox.destroy(model_dir)
            assert sandbox.leftovers(model_dir) == []

    return outside


def _wait_for_end(pid: int) -> None:
    try:
        handle = os.pidfd_open(pid)
    except ProcessLookupError:
        return
    poll = select.poll()
    poll.register(handle, select.POLLIN)
    ended = poll.poll(_LIMIT_S * 1000)
    os.close(handle)
    assert ended, f"the sandboxed test did not end within {_LIMIT_S:g} s"


def main(module: str, name: str) -> None:
    """Run one test inside the sandbox and write the result to a file."""
    try:
        sandbox.prepare()
        getattr(importlib.import_module(module), name)()
        verdict = "passed"
    except BaseException:
        traceback.print_exc()
        verdict = "failed"
    Path(os.environ["LAB_MODEL_DIR"], "verdict").write_text(verdict)
    sys.stderr.flush()
    # Exit without joining threads that still wait for pod processes.
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
