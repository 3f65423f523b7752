# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs the job queues and subscribers in ``frameworks``.

Each program reads numbers from its standard input, sends each as a job or a message, and prints
``sent NUMBER`` or ``failed NUMBER ERROR``. Its worker or subscriber prints ``received NUMBER``.
With DEAD_NODE_SETTINGS in the environment it uses the settings of the guide, else the defaults.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from lab import images
from lab.client import paths
from tests.lab.clients.helpers import programs

HERE = Path(__file__).parents[1] / "frameworks"


@dataclass(frozen=True)
class Framework:
    """The command-line arguments of a test program, and of its worker process if it has one."""

    language: str
    program: str
    worker: str = ""
    env: Mapping[str, str] = field(default_factory=dict)


SIDEKIQ = "/usr/bin/sidekiq -r ./jobs.rb"
FRAMEWORKS = {
    "sidekiq": Framework("ruby", "jobs.rb", SIDEKIQ),
    "sidekiq-sentinel": Framework("ruby", "jobs.rb", SIDEKIQ, {"WAY": "sentinel"}),
    "action-cable": Framework("ruby", "cable.rb"),
    "celery": Framework(
        "python", "celery_jobs.py", "-m celery -A celery_jobs worker", {"C_FORCE_ROOT": "1"}
    ),
    "rq": Framework("python", "rq_jobs.py", "-m rq.cli worker"),
    "redis-py-subscriber": Framework("python", "subscriber.py"),
    "bullmq": Framework("node", "jobs.js"),
    "socket.io": Framework("node", "socketio.js"),
    "asynq": Framework("go", ""),
    "spring": Framework("java", "Main"),
}
COMMANDS = {
    "python": (sys.executable,),
    "node": ("node",),
    "go": ("./client",),
    "java": ("java", "-XX:TieredStopAtLevel=1", "-cp", ".:lib/*"),
}


def install(language: str) -> tuple[Path, Sequence[str]]:
    """Return the directory of a language's programs, and the command that runs one."""
    if language == "ruby":
        # Debian's Ruby looks for its gems in /usr.
        script = 'mount --bind "$0/usr" /usr && exec /usr/bin/ruby "$@"'
        root = images.image("ruby", paths.cache()).root
        return HERE / language, ("unshare", "--mount", "sh", "-c", script, root)
    build = programs.LANGUAGES[language].build
    return programs.build_cached(HERE / language, build), COMMANDS[language]


class Client:
    """The running processes of one framework. They are not restarted if they exit."""

    def __init__(
        self,
        name: str,
        spawn: Callable[..., subprocess.Popen],
        env: Mapping[str, str],
        folder: Path,
    ):
        self.name, self._log = name, folder / f"{name}.log"
        self.last = 0
        """The last number passed to the program."""
        framework = FRAMEWORKS[name]
        directory, command = install(framework.language)
        url = f"{env['REDIS_URL']}/{list(FRAMEWORKS).index(name)}"
        own = {"REDIS_URL": url, "RQ_REDIS_URL": url, "CHANNEL": str(self._log)}
        with self._log.open("a") as log:
            self._processes = [
                spawn(
                    [*command, *arguments.split()],
                    cwd=directory,
                    env={**env, **framework.env, **own},
                    stdin=subprocess.PIPE,
                    stdout=log,
                    stderr=log,
                    bufsize=0,
                    start_new_session=True,
                )
                for arguments in (framework.program, *filter(None, [framework.worker]))
            ]

    def send(self) -> None:
        """Send the next number, unless the program is still busy with the last one."""
        if len(self.numbers("sent") | self.numbers("failed")) == self.last:
            self.last += 1
            # Ignore a program that has exited; ``not_served`` reports that.
            with contextlib.suppress(BrokenPipeError):
                self._processes[0].stdin.write(b"%d\n" % self.last)

    def numbers(self, outcome: str) -> set[int]:
        """Return the numbers that were ``sent``, ``failed`` or ``received``."""
        return set(map(int, re.findall(rf"\b{outcome} (\d+)\s", self._log.read_text())))

    def errors(self) -> list[str]:
        """Return the errors raised while sending."""
        return re.findall(r"\bfailed \d+ .*", self._log.read_text())

    def pending(self) -> set[int]:
        """Return the numbers that were sent without an error and have not been received."""
        return self.numbers("sent") - self.numbers("received")

    def not_served(self, after: int) -> list[str]:
        """Return a problem until a number above ``after`` arrives; fail if a process exited."""
        tail = self._log.read_text()[-3000:]
        assert all(each.poll() is None for each in self._processes), f"{self.name} exited: {tail}"
        if max(self.numbers("received"), default=0) > after:
            return []
        return [f"{self.name} has received nothing after {after}: {tail}"]

    def close(self) -> None:
        for process in self._processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.communicate()
