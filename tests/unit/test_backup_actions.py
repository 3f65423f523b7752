# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The charm with integrators of object stores: what it asks for, shows and orders."""

from __future__ import annotations

import json
import signal
from contextlib import nullcontext
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
from ops import testing

import constants as c
import job
import messages
from job import JobError, JobState, JobView
from relations import backup_storage
from relations.backup_storage import RESTORE_STATE
from tests.unit.charmed import Deploy
from tests.unit.juju import CHARM, Juju, Related, host

S3 = {"bucket": "backups", "endpoint": "http://store:9000", "path": "redis"}
KEYS = {"access-key": "who", "secret-key": "the key"}
"""Integrators of the first version publish them with the rest."""
STORE = 31
NAMES = ["2026-07-20T12:30:00Z", "2026-07-19T12:30:00Z"]


@pytest.fixture(autouse=True)
def _own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(job, "FOLDER", tmp_path / "job")


@dataclass
class Integrator(Related):
    endpoint: str = ""  # type: ignore[assignment]


def relate(juju: Juju, name: str = "s3-credentials", number: int = STORE, /, **says: str) -> None:
    units: dict[int, dict[str, str]] = {0: {}}
    juju.related[number] = Integrator(f"store-{number}", units, asks=says, endpoint=name)


@pytest.fixture
def stored(juju: Juju) -> Juju:
    relate(juju, **S3, **KEYS)
    return juju


def app_status(juju: Juju) -> Any:
    return juju.update_status(0).app_status


def test_the_charm_asks_an_integrator_for_keys(juju: Juju):
    relate(juju)
    juju.client(0, "created", STORE)
    asked = json.loads(juju.related[STORE].told["requested-secrets"])
    assert {"access-key", "secret-key"} <= set(asked)


def test_without_an_integrator_or_with_one_that_is_ready_nothing_is_wrong(juju: Juju):
    assert app_status(juju) == testing.ActiveStatus()
    relate(juju, **S3, **KEYS)
    assert app_status(juju) == testing.ActiveStatus()


def test_missing_keys_and_two_integrators_are_shown(juju: Juju):
    relate(juju, **S3)
    assert app_status(juju) == testing.BlockedStatus(messages.BAD_STORE)
    relate(juju, "gcs-credentials", STORE + 1, bucket="b", **KEYS)
    assert app_status(juju) == testing.BlockedStatus(messages.MANY_STORES)


def test_the_unit_shows_a_backup_and_why_one_has_failed(stored: Juju, monkeypatch: Any):
    def shows(state: JobState, text: str) -> Any:
        monkeypatch.setattr(job, "view", lambda: JobView(state, text))
        return stored.update_status(1).unit_status

    begun = testing.MaintenanceStatus("Creating database backup...")
    assert shows(JobState.RUNS, "") == begun
    assert shows(JobState.RUNS, "5 MB") == testing.MaintenanceStatus("5 MB")
    assert shows(JobState.FAILED, "no rights") == testing.ActiveStatus("no rights")
    assert shows(JobState.DONE, "") == testing.ActiveStatus()


DIED = JobView(JobState.FAILED, messages.JOB_DIED)
NO_PEBBLE = JobView(JobState.FAILED, "Backup a.rdb was not restored: no Pebble")


@pytest.mark.parametrize(
    ("process", "noted", "shown"),
    [
        (None, "a.rdb", "Backup a.rdb was not restored: it did not finish"),
        (None, "a.rdb\nserves", "Backup a.rdb was restored"),
        (DIED, "a.rdb\nloads", messages.RESTORE_LOADS),
        (DIED, "a.rdb\nno memory", "Backup a.rdb was not restored: no memory"),
        # The schedule has found that no backup is due.
        (JobView(JobState.DONE, ""), "a.rdb\nserves", "Backup a.rdb was restored"),
        (DIED, "", messages.JOB_DIED),
        (NO_PEBBLE, "a.rdb", NO_PEBBLE.text),
        (NO_PEBBLE, "a.rdb\nserves", "Backup a.rdb was restored"),
        (NO_PEBBLE, "earlier\nserves", NO_PEBBLE.text),
    ],
)
def test_a_restore_that_lost_its_process_shows_which_data_serve(
    stored: Juju, monkeypatch, process, noted, shown
):
    monkeypatch.setattr(job, "view", lambda: process)
    stored.path(1, c.REDIS, RESTORE_STATE).write_text(noted and f"{NAMES[1]} {noted}")
    monkeypatch.setattr(backup_storage, "now", lambda: NOW)
    assert stored.update_status(1).unit_status.message == shown
    monkeypatch.setattr(backup_storage, "now", lambda: NOW.replace(day=21))
    assert stored.update_status(1).unit_status.message == (process.text if process else "")


class Jobs:
    """In place of processes: what was started, and how it goes."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch):
        self.started: list[dict[str, Any]] = []
        self.goes = JobView(JobState.DONE, "")
        monkeypatch.setattr(job, "start", lambda _, request: self.started.append(request))
        monkeypatch.setattr(job, "wait", lambda _: self.goes)


@pytest.fixture
def jobs(monkeypatch: pytest.MonkeyPatch) -> Jobs:
    return Jobs(monkeypatch)


def test_a_backup_is_made_beside_the_hooks(stored: Juju, jobs: Jobs, monkeypatch: Any):
    monkeypatch.setenv("JUJU_CHARM_HTTP_PROXY", "http://proxy:3128")
    results = stored.action(1, "create-backup")
    (request,) = jobs.started
    assert results == {"backup-id": request["name"], "backup-status": "finished"}
    assert request["store"] == {
        "kind": "s3",
        "info": {**S3, **KEYS},
        "proxies": {"http": "http://proxy:3128"},
    }
    assert request["about"]["unit"] == "redis-k8s/1"
    assert request["about"]["revision"] == CHARM
    jobs.goes = JobView(JobState.RUNS, "")
    assert stored.action(1, "create-backup")["backup-status"] == "running"


def test_a_backup_that_fails_at_once_fails_the_action(stored: Juju, jobs: Jobs, monkeypatch: Any):
    jobs.goes = JobView(JobState.FAILED, "Backup X failed: no such bucket")
    with pytest.raises(testing.ActionFailed, match="no such bucket"):
        stored.action(1, "create-backup")

    def refuse(*_: object) -> None:
        raise JobError(messages.JOB_RUNS)

    monkeypatch.setattr(job, "start", refuse)
    with pytest.raises(testing.ActionFailed, match=messages.JOB_RUNS):
        stored.action(1, "create-backup")


@pytest.mark.parametrize("action", ["create-backup", "list-backups"])
def test_without_a_store_the_actions_say_what_to_do(juju: Juju, jobs: Jobs, action: str):
    with pytest.raises(testing.ActionFailed, match="integrate s3-integrator"):
        juju.action(0, action)
    relate(juju, **S3)
    with pytest.raises(testing.ActionFailed, match=messages.BAD_STORE):
        juju.action(0, action)
    assert jobs.started == []


NOW = datetime(2026, 7, 20, 2, 3, 4, tzinfo=timezone.utc)


@pytest.fixture
def at_two(stored: Juju, monkeypatch: pytest.MonkeyPatch) -> Juju:
    """Return the application at NOW, with a schedule that was due then."""
    monkeypatch.setattr(backup_storage, "now", lambda: NOW)
    stored.config["backup-schedule"] = "0 2 * * *"
    return stored


def test_the_leader_starts_a_backup_that_is_due(at_two: Juju, jobs: Jobs):
    at_two.config["backup-retention"] = "7, 30d"
    at_two.update_status(1)
    assert jobs.started == []
    at_two.update_status(0)
    (request,) = jobs.started
    assert request["work"] == "schedule"
    assert (request["due"], request["name"]) == ("2026-07-20T02:00:00Z", "2026-07-20T02:03:04Z")
    assert request["keep"] == {"number": 7, "days": 30, "since": "2026-06-20T02:03:04Z"}


@pytest.mark.parametrize(
    ("state", "minutes", "starts"),
    [
        (JobState.DONE, 2, False),
        (JobState.RUNS, 2, False),
        (JobState.DONE, 4, True),
        (JobState.FAILED, 59, False),
        (JobState.FAILED, 61, True),
    ],
)
def test_a_backup_is_started_once_and_after_a_failure_hourly(
    at_two: Juju, jobs: Jobs, monkeypatch: Any, state: JobState, minutes: int, starts: bool
):
    since_s = NOW.timestamp() - 60 * minutes
    monkeypatch.setattr(job, "view", lambda: JobView(state, "", since_s))
    at_two.update_status(0)
    assert bool(jobs.started) == starts


def test_a_schedule_without_a_store_is_shown(juju: Juju, jobs: Jobs):
    juju.config["backup-schedule"] = "0 2 * * *"
    assert app_status(juju) == testing.BlockedStatus(messages.NO_STORE)
    assert jobs.started == []


RETIRED, *AGE_KEYS = ["AGE-SECRET-KEY-1" + letter * 58 for letter in "RAB"]


def give_key(juju: Juju, content: str, **grants: Any) -> None:
    secret = testing.Secret({"key": content}, **grants)
    juju.client_secrets = (secret,)
    juju.config["backup-key"] = secret.id


def test_the_keys_of_the_operator_go_to_the_process(stored: Juju, jobs: Jobs):
    stored.action(1, "create-backup")
    give_key(stored, "# created: today\n# {}\n{}\n{}\n".format(RETIRED, *AGE_KEYS))
    stored.action(1, "create-backup")
    assert [request["agent"]["keys"] for request in jobs.started] == ["", "\n".join(AGE_KEYS)]


def test_without_its_key_nothing_is_stored(stored: Juju, jobs: Jobs):
    give_key(stored, "a password")
    assert app_status(stored) == testing.BlockedStatus(messages.NO_KEY)
    with pytest.raises(testing.ActionFailed, match=messages.NO_KEY):
        stored.action(1, "create-backup")
    stored.client_secrets = ()
    text = messages.SECRET_NOT_THERE.format(option="backup-key")
    assert app_status(stored) == testing.BlockedStatus(text)
    with pytest.raises(testing.ActionFailed, match=text):
        stored.action(1, "create-backup")
    assert jobs.started == []


def test_nothing_is_cancelled_where_nothing_runs(juju: Juju):
    with pytest.raises(testing.ActionFailed, match=messages.NO_JOB):
        juju.action(0, "cancel-backup")


@pytest.mark.parametrize(
    ("goes", "is_late"),
    [
        (JobView(JobState.FAILED, "it was cancelled"), False),
        (JobView(JobState.RUNS, "it waits for the store"), False),
        (JobView(JobState.RUNS, messages.RESTORE_LOADS), True),
        (JobView(JobState.DONE, ""), True),
    ],
)
def test_a_cancellation_ends_the_process_or_fails(stored, jobs, monkeypatch, goes, is_late):
    sent = []
    monkeypatch.setattr(job, "cancel", lambda by=signal.SIGTERM: sent.append(by) or True)
    jobs.goes = goes
    with pytest.raises(testing.ActionFailed, match="Too late") if is_late else nullcontext():
        stored.action(0, "cancel-backup")
    assert (signal.SIGKILL in sent) != is_late


def test_what_looks_like_a_number_stays_text(juju: Juju, jobs: Jobs):
    info = {"bucket": "2026", "path": "1.10", "access-key": "true", "secret-key": "12345678"}
    relate(juju, **info)
    juju.action(0, "create-backup")
    assert jobs.started[0]["store"]["info"] == info


def test_the_list_is_a_table_or_json(stored: Juju, monkeypatch: Any):
    found = list(NAMES)
    monkeypatch.setattr(job, "ask", lambda *_: json.dumps(found))
    assert stored.action(2, "list-backups")["backups"].splitlines() == [
        "backup-id            | backup-status",
        "------------------------------------",
        "2026-07-20T12:30:00Z | finished",
        "2026-07-19T12:30:00Z | finished",
    ]
    as_json = json.loads(stored.action(2, "list-backups", output="json")["backups"])
    assert as_json == [{"backup-id": name, "backup-status": "finished"} for name in NAMES]
    found.clear()
    assert stored.action(2, "list-backups") == {"backups": "No backups found."}


def test_a_list_that_cannot_be_had_fails(stored: Juju, monkeypatch: Any):
    def fail(*_: object) -> None:
        raise JobError("http://store:9000: AccessDenied")

    monkeypatch.setattr(job, "ask", fail)
    with pytest.raises(testing.ActionFailed, match="AccessDenied"):
        stored.action(0, "list-backups")


def test_a_restore_runs_on_the_leader_and_leaves_the_primary_where_it_is(stored: Juju, jobs: Jobs):
    with pytest.raises(testing.ActionFailed, match=messages.NOT_ON_LEADER):
        stored.action(1, "restore", **{"backup-id": NAMES[0]})
    results = stored.action(0, "restore", **{"backup-id": NAMES[0]})
    (request,) = jobs.started
    assert results == {"restore": f"initiated for {NAMES[0]}", "saved-as": request["saved_as"]}
    assert (request["work"], request["name"]) == ("restore", NAMES[0])
    assert stored.cluster.primary == host(0)


def test_one_alone_restores_as_the_primary(deploy: Deploy, jobs: Jobs):
    juju = deploy(1).form()
    relate(juju, **S3, **KEYS)
    juju.action(0, "restore", **{"backup-id": NAMES[0]})
    assert len(jobs.started) == 1


def test_a_restore_may_leave_the_present_data_unsaved(stored: Juju, jobs: Jobs):
    results = stored.action(0, "restore", **{"backup-id": NAMES[0], "skip-backup": True})
    assert (results["saved-as"], jobs.started[0]["saves"]) == ("none", False)


def test_nothing_is_restored_during_a_refresh(stored: Juju, jobs: Jobs):
    stored.charms[0] = "newer"
    stored.update_status(0)
    with pytest.raises(testing.ActionFailed, match="not restored: a refresh is in progress"):
        stored.action(0, "restore", **{"backup-id": NAMES[0]})
    assert jobs.started == []
