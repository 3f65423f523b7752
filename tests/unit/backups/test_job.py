# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Work beside the hooks, with real processes."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import messages
from backups import job
from backups.job import JobError
from core.backups import JobState, Report, Work

BEGIN = """
import json, pathlib, signal, sys, time
from backups import job
from core.backups import Work
request = json.load(sys.stdin)
job.FOLDER = pathlib.Path(request["folder"])
report = job.latest(Work.BACKUP)
"""
BEGUN = Report(Work.BACKUP, "first", 1.0)
Start = Callable[[str], None]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Return what starts the lines of a program."""
    monkeypatch.syspath_prepend(tmp_path)

    def begin(lines: str) -> None:
        (tmp_path / "the_work.py").write_text(BEGIN + lines)
        job.start("the_work", json.dumps({"folder": str(job.FOLDER), "key": "secret"}), BEGUN)

    yield begin
    job.cancel()
    job.wait(10)


def ended() -> Report:
    job.wait(30)
    assert not job.runs()
    return job.latest(Work.BACKUP)


def test_before_the_first_one_there_is_nothing_to_see(start: Start):
    assert job.reports() == ()
    assert not job.cancel()


def test_it_says_how_it_has_ended(start: Start):
    start(
        "while not (job.FOLDER / 'go').exists(): time.sleep(0.01)\n"
        "job.save(job.failed(report, 'no space'))\n"
    )
    assert (job.runs(), job.reports()) == (True, (BEGUN,))
    (job.FOLDER / "go").touch()
    assert (ended().state, ended().text) == (JobState.FAILED, "Backup first failed: no space")


def test_there_is_one_at_a_time(start: Start):
    start("time.sleep(30)")
    with pytest.raises(JobError, match=f"^{messages.JOB_RUNS}$"):
        start("pass")
    assert job.cancel()
    job.wait(10)
    start("job.save(job.done(report))")
    assert ended().state is JobState.DONE


def test_one_that_was_killed_holds_up_nothing(start: Start):
    start("time.sleep(30)")
    os.kill(int((job.FOLDER / "lock").read_text()), signal.SIGKILL)
    assert ended() == BEGUN
    start("job.save(job.done(report))")
    assert ended().state is JobState.DONE


def test_one_that_crashes_leaves_its_traceback_once(start: Start):
    start("import no_such_module")
    ended()
    assert "ModuleNotFoundError" in job.take_output(Work.BACKUP)
    assert job.take_output(Work.BACKUP) == ""


def test_it_is_in_no_group_that_ends_with_the_hook(start: Start):
    start("time.sleep(30)")
    process = int((job.FOLDER / "lock").read_text())
    assert os.getsid(process) == process != os.getsid(0)


def test_no_file_and_no_argument_has_its_keys(start: Start):
    start("time.sleep(30)")
    process = Path("/proc", (job.FOLDER / "lock").read_text())
    texts = [(process / name).read_text() for name in ("cmdline", "environ")]
    texts += [path.read_text() for path in job.FOLDER.iterdir()]
    assert not any("secret" in text for text in texts)
    assert job.FOLDER.stat().st_mode & 0o777 == 0o700


def test_a_short_one_is_waited_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog):
    monkeypatch.syspath_prepend(tmp_path)
    lines = "import json, sys, time\nfound = json.load(sys.stdin)\n"
    (tmp_path / "the_question.py").write_text(f"{lines}print(found['what'])")
    assert job.ask("the_question", '{"what": "this"}', 10) == ("this\n", "")
    (tmp_path / "the_question.py").write_text(f"{lines}sys.exit('no such thing')")
    with pytest.raises(JobError, match="^no such thing$"):
        job.ask("the_question", "{}", 10)
    (tmp_path / "the_question.py").write_text(f"{lines}found['missing']")
    with pytest.raises(JobError, match="^KeyError"):
        job.ask("the_question", "{}", 10)
    assert "Traceback" in caplog.text
    (tmp_path / "the_question.py").write_text(f"{lines}time.sleep(30)")
    with pytest.raises(JobError, match="no answer within"):
        job.ask("the_question", "{}", 0.5)
