# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Workers of Celery, RQ and BullMQ outlive changes of the primary, as their guide says."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.lab.clients.helpers import programs
from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.faults import AWAY_S

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

HERE = Path(__file__).parent / "queues"
SWITCHOVERS = 10
JOB_S = scaled(120.0)
PYTHON = sys.executable
QUEUES = {
    "Celery": (
        "python",
        (PYTHON, "-m", "celery", "-A", "celery_jobs", "worker"),
        (PYTHON, "celery_jobs.py"),
    ),
    "RQ": ("python", (PYTHON, "-m", "rq.cli", "worker"), (PYTHON, "rq_jobs.py")),
    "BullMQ": ("node", ("node", "jobs.js", "work"), ("node", "jobs.js")),
}
"""The language, the worker, and the program that prints the result of one job."""


class JobQueue:
    """A running worker, which nothing restarts."""

    def __init__(self, cluster: Cluster, name: str, env: Mapping[str, str], folder: Path):
        language, worker, self._sender = QUEUES[name]
        self._name, self._cluster, self._log = name, cluster, folder / name
        self._place = programs.installed(HERE / language, programs.LANGUAGES[language].build)
        self._env = {**os.environ, **env, "C_FORCE_ROOT": "1"}
        with self._log.open("w") as log:
            self._worker = self._spawn(worker, stdout=log, start_new_session=True)

    def _spawn(self, argv: Sequence[str], **more) -> subprocess.Popen:
        return self._cluster.model.spawn(
            argv, cwd=self._place, env=self._env, stderr=subprocess.STDOUT, text=True, **more
        )

    def check(self, when: str) -> None:
        sender = self._spawn(self._sender, stdout=subprocess.PIPE)
        try:
            result = sender.communicate(timeout=JOB_S)[0]
        except subprocess.TimeoutExpired:
            sender.kill()
            result = "no result"
        about = f"{self._name} {when}: {result}\n{self._log.read_text()[-3000:]}"
        assert self.is_running, about
        assert result.split()[-1:] == ["5"], about

    @property
    def is_running(self) -> bool:
        return self._worker.poll() is None

    def close(self) -> None:
        if self.is_running:
            os.killpg(self._worker.pid, signal.SIGKILL)
            self._worker.wait()


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    if lacks := programs.missing("node"):
        pytest.skip(f"this machine has no {', '.join(lacks)}")
    made = Cluster("queues", tmp_path, profile="field")
    try:
        made.form(3)
        yield made
    finally:
        made.destroy()


@contextmanager
def workers(cluster: Cluster, folder: Path, **env: str) -> Iterator[Callable[[str], None]]:
    """Run a worker of each queue for a related application; yield a check that all do a job."""
    shop = Shop(cluster, "shop", charm(folder))
    shop.integrate()
    cluster.until(shop.not_served)
    env |= dict.fromkeys(("REDIS_URL", "RQ_REDIS_URL"), shop.given()["url"])
    with ExitStack() as running:
        queues = []
        for name in QUEUES:
            queues.append(JobQueue(cluster, name, env, folder))
            running.callback(queues[-1].close)

        def check(when: str) -> None:
            cluster.settle()
            for queue in queues:
                queue.check(when)
            print(f"All workers do a job {when}", flush=True)

        check("at first")
        yield check


def test_default_workers_survive_switchovers_a_refresh_and_a_forced_deletion(
    cluster: Cluster, tmp_path: Path
):
    with workers(cluster, tmp_path) as check:
        for number in range(1, SWITCHOVERS + 1):
            cluster.switch_to(cluster.replicas()[0])
            check(f"after switchover {number}")
        with cluster.restarting("redis", *cluster.alive()):
            cluster.model.refresh(APP, cluster.charm)
        check("after a refresh")
        # Deleted by force. The node lives, so its kernel closes the connections.
        with cluster.restarting("redis", primary := cluster.primary()):
            cluster.model.kill_pod(primary, graceful=True, grace_s=1, hold_s=AWAY_S)
        check("after a forced deletion of the primary's pod")


def test_workers_with_the_settings_of_the_guide_survive_a_dead_node(
    cluster: Cluster, tmp_path: Path
):
    (tmp_path / "celeryconfig.py").write_text(programs.LANGUAGES["python"].queue_settings)
    (tmp_path / "settings.js").write_text(programs.LANGUAGES["node"].queue_settings)
    settings = {
        "PYTHONPATH": str(tmp_path),
        "CELERY_CONFIG_MODULE": "celeryconfig",
        "BULLMQ_SETTINGS": str(tmp_path / "settings.js"),
    }
    with workers(cluster, tmp_path, **settings) as check:
        cluster.switch_to(cluster.replicas()[0])
        check("after a switchover")
        # The network goes first, so nothing closes the connections.
        with cluster.restarting("redis", primary := cluster.primary()):
            cluster.model.kill_pod(primary, hold_s=AWAY_S)
        check("after the primary's node has died")
