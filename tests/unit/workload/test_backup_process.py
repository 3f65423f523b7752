# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Supervision of background processes, tested with real ones."""

import contextlib
import json
import logging
import os
import signal
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import messages
from core.values.backups import JobState, Report, Work
from errors import JobError
from lab.waiting import wait_until
from workload import backup_process
from workload.backup_process import LogEntry, Process

pytestmark = pytest.mark.hooks

PRELUDE = """
import json, logging, pathlib, signal, sys, time
from core.values.backups import Work
from workload import backup_process
from workload.backup_process import save_report
backup_process.FOLDER = folder = pathlib.Path(json.load(sys.stdin)["folder"])
report = backup_process.latest_report(Work.BACKUP)
logging.basicConfig(level=logging.INFO)
logging.root.handlers[0].setFormatter(backup_process.LogFormatter())
"""
BEGUN = Report(Work.BACKUP, "first", 1.0)
WORK = Process("work", "the_work")
type Start = Callable[[str], None]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Return a function that runs Python code as the background process."""
    monkeypatch.syspath_prepend(tmp_path)

    def begin(lines: str) -> None:
        (tmp_path / "the_work.py").write_text(PRELUDE + lines)
        backup_process.save_report(BEGUN)
        WORK.start(json.dumps({"folder": str(backup_process.FOLDER), "key": "secret"}))

    yield begin
    WORK.send_signal(signal.SIGKILL)
    WORK.wait(10)


def wait_for_report() -> Report:
    WORK.wait(30)
    assert not WORK.runs()
    return backup_process.latest_report(Work.BACKUP)


def process_id() -> int:
    return int((backup_process.FOLDER / "work.lock").read_text())


def test_no_reports_or_logs_before_first_job():
    assert (backup_process.reports(), WORK.take_log()) == ((), [])
    assert not WORK.send_signal(signal.SIGTERM)


def test_job_reports_outcome(start: Start):
    start(
        "while not (folder / 'go').exists(): time.sleep(0.01)\n"
        "save_report(report.failed('no space', 2))\n"
    )
    assert (WORK.runs(), backup_process.reports()) == (True, (BEGUN,))
    (backup_process.FOLDER / "go").touch()
    assert (wait_for_report().state, wait_for_report().text) == (
        JobState.FAILED,
        "Backup first failed: no space",
    )


def test_only_one_job_runs_at_a_time(start: Start):
    start("time.sleep(30)")
    with pytest.raises(JobError, match=f"^{messages.JOB_RUNS}$"):
        start("pass")
    assert WORK.send_signal(signal.SIGTERM)
    WORK.wait(10)
    start("save_report(report.done(2))")
    assert wait_for_report().state is JobState.DONE


def test_killed_job_releases_lock(start: Start):
    start("time.sleep(30)")
    os.kill(process_id(), signal.SIGKILL)
    assert wait_for_report() == BEGUN
    start("save_report(report.done(2))")
    assert wait_for_report().state is JobState.DONE


def test_log_is_read_once_with_levels_and_crash_as_error(start: Start):
    start("logging.info('Traceback\\nis only a word')\nimport no_such_module")
    wait_for_report()
    note, crash = WORK.take_log()
    assert note == LogEntry(logging.INFO, "Traceback\nis only a word")
    assert crash.level == logging.ERROR and "ModuleNotFoundError" in crash.text
    assert WORK.take_log() == []


def test_long_log_is_cut_to_its_tail(start: Start):
    start("for number in range(1000): logging.info('%100d', number)")
    wait_for_report()
    assert [int(each.text) for each in WORK.take_log()] == [*range(800, 1000)]


def test_running_job_receives_request(start: Start):
    with pytest.raises(JobError, match="is starting"):
        WORK.send("early")
    start("logging.info(next(backup_process.Process('work', '').requests()).strip())")

    def has_received() -> bool:
        with contextlib.suppress(JobError):
            WORK.send("later")
        return not WORK.runs()

    wait_until(has_received, "the job reads the request and exits", 30, interval_s=0.01)
    assert WORK.take_log() == [LogEntry(logging.INFO, "later")]


def test_job_runs_in_own_session(start: Start):
    start("time.sleep(30)")
    assert os.getsid(process_id()) == process_id() != os.getsid(0)


def test_keys_stay_out_of_files_arguments_and_environment(start: Start):
    start("time.sleep(30)")
    texts = [Path(f"/proc/{process_id()}/{name}").read_text() for name in ("cmdline", "environ")]
    texts += [path.read_text() for path in backup_process.FOLDER.iterdir()]
    assert not any("secret" in text for text in texts)
    assert backup_process.FOLDER.stat().st_mode & 0o777 == 0o700


def test_synchronous_call_returns_output_or_raises(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog
):
    monkeypatch.syspath_prepend(tmp_path)
    question = Process("question", "the_question")
    lines = "import json, sys, time\nfound = json.load(sys.stdin)\n"
    (tmp_path / "the_question.py").write_text(f"{lines}print(found['what'])")
    assert question.ask('{"what": "this"}', 10) == ("this\n", [])
    (tmp_path / "the_question.py").write_text(f"{lines}sys.exit('no such thing')")
    with pytest.raises(JobError, match="^no such thing$"):
        question.ask("{}", 10)
    (tmp_path / "the_question.py").write_text(f"{lines}found['missing']")
    with pytest.raises(JobError, match="^KeyError"):
        question.ask("{}", 10)
    assert "Traceback" in caplog.text
    (tmp_path / "the_question.py").write_text(f"{lines}time.sleep(30)")
    with pytest.raises(JobError, match="no answer within"):
        question.ask("{}", 0.5)
