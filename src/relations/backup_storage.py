# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Where backups go, by the relation with one integrator of object stores; and when they are due.

Source: https://github.com/canonical/object-storage-integrator
"""

import contextlib
import logging
import os
import re
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any

import object_storage
import ops

import constants as c
import job
import messages
import options
from errors import AdapterError
from hook import Hook
from job import JobError, JobState, JobView
from state import ClusterState

logger = logging.getLogger(__name__)

KINDS = {"s3-credentials": "s3", "azure-credentials": "azure", "gcs-credentials": "gcs"}
"""The kind of store by relation."""
NEEDED = {
    "s3": {"bucket", "access-key", "secret-key"},
    "azure": {"container", "storage-account", "secret-key"},
    "gcs": {"bucket", "secret-key"},
}

RESTORE_STATE = f"{c.STORAGE_DIR}/restore-state"
"""When which backup began to be restored, and how that went: see agent/restore_outcome.go."""
RETRY_S = 3600.0
"""After a backup that failed the schedule waits for so long."""
_KEY = re.compile("AGE-SECRET-KEY-1[0-9A-Z]{58}")


@dataclass(frozen=True)
class BackupsView:
    problem: str | None = None
    """Why nothing can be stored; None also where nobody wants that."""
    job: JobView | None = None


def observe(hook: Hook) -> None:
    """Have the libraries ask the related integrators, and observe their events."""
    related = [name for name in KINDS if hook.relations(name)]
    make = {
        "s3": object_storage.S3Requirer,
        "azure": object_storage.AzureStorageRequirer,
        "gcs": object_storage.GCSRequirer,
    }
    hook.stores = {KINDS[name]: make[KINDS[name]](hook.charm, name) for name in related}


def collect(hook: Hook, state: ClusterState) -> ClusterState:
    problem = None
    if hook.stores or state.config.accepted["backup-schedule"]:
        try:
            request(hook)
        except AdapterError as e:
            problem = str(e)
    return state.having(BackupsView(problem, _latest_work(hook)))


def _latest_work(hook: Hook) -> JobView | None:
    """The pod agent ends a restore also without our process or its pod, and notes how."""
    view, noted = job.view(), ""
    if hook.stores and (view is None or view.state is not JobState.RUNS):
        with contextlib.suppress(AdapterError):
            noted = hook.redis.report(RESTORE_STATE)
    line, _, end = noted[:500].partition("\n")
    begun, _, name = line.partition(" ")
    is_old = begun < name_at(now() - timedelta(days=1))
    reported = view.text if view and view.text != messages.JOB_DIED else ""
    if is_old or (reported and name not in reported):
        return view
    if end == "loads":
        return JobView(JobState.RUNS, messages.RESTORE_LOADS)
    if end == "serves":
        return JobView(JobState.DONE, messages.RESTORED.format(name=name))
    if not reported:
        reason = end or messages.JOB_UNFINISHED
        return JobView(JobState.FAILED, messages.RESTORE_FAILED.format(name=name, reason=reason))
    return view


def request(hook: Hook, **work: Any) -> dict[str, Any]:
    """Return what the process ``backups`` reads: its work, the store, and the keys of backups.

    Raises:
        AdapterError: nothing can be stored; the text says what to do.
    """
    if not hook.stores:
        raise JobError(messages.NO_STORE)
    if len(hook.stores) > 1:
        raise JobError(messages.MANY_STORES)
    ((kind, library),) = hook.stores.items()
    try:
        # Not get_storage_connection_info, which makes numbers of a key 12345678 or a path 1.10.
        info = next(iter(library.fetch_relation_data().values()), {})
    except ops.ModelError as e:
        logger.info("Juju does not return the keys of the store: %s", e)
        info = {}
    if not all(info.get(key) for key in NEEDED[kind]):
        raise JobError(messages.BAD_STORE)
    names = {each: f"JUJU_CHARM_{each.upper()}_PROXY" for each in ("http", "https", "no")}
    proxies = {each: url for each, name in names.items() if (url := os.environ.get(name))}
    store = {"kind": kind, "info": dict(info), "proxies": proxies}
    model = hook.model
    about = {
        "application": model.app.name,
        "model": model.name,
        "unit": model.unit.name,
        "revision": hook.version,
        # An application that is deployed again has the same names, and another peer relation.
        "deployment": f"{model.uuid}/{hook.peers.relation_id}",
    }
    socket = f"/charm/containers/{c.REDIS}/pebble.socket"
    agent = {"socket": socket, "keys": _keys(hook), "restore_state": RESTORE_STATE}
    return {"store": store, "agent": agent, "about": about, **work}


def _keys(hook: Hook) -> str:
    """Return the keys of the operator, the one for new backups first; empty: there are none."""
    secret_id = str(hook.config.get("backup-key", ""))
    if not secret_id:
        return ""
    content = hook.peers.operators_secret("backup-key", secret_id)
    keys = _KEY.findall(re.sub("#.*\n", "", "\n".join(content.values())))
    if not keys:
        raise JobError(messages.NO_KEY)
    return "\n".join(keys)


def now() -> datetime:
    return datetime.now(timezone.utc)


def name_at(time: datetime) -> str:
    """Return the name of a backup that begins at a time."""
    return f"{time:%Y-%m-%dT%H:%M:%SZ}"


def start_due(hook: Hook) -> None:
    """Have the leader start a process that makes a backup, if the store has none since it was due.

    The process asks the store, since a hook does not wait for it.
    """
    state, time = hook.state, now()
    if state is None or not (state.is_leader and state.config.accepted["backup-schedule"]):
        return
    due = options.last_due(state.config.accepted["backup-schedule"], time)
    latest = job.view()
    if running(state):
        return
    if latest is not None:
        failed = latest.state is JobState.FAILED
        if latest.since_s >= (time.timestamp() - RETRY_S if failed else due.timestamp()):
            return
    keep: dict[str, Any] = options.kept(state.config.accepted["backup-retention"]) or {}
    if "days" in keep:
        keep["since"] = name_at(time - timedelta(days=keep["days"]))
    work = {"work": "schedule", "name": name_at(time), "due": name_at(due), "keep": keep}
    # Another one runs, or the status shows why nothing can be stored.
    with contextlib.suppress(AdapterError):
        job.start("backups", request(hook, **work))


# What the statuses show


def problem(state: ClusterState) -> str | None:
    return state.part(BackupsView).problem


def running(state: ClusterState) -> str | None:
    """Return what is stored now."""
    view = state.part(BackupsView).job
    if view is None or view.state is not JobState.RUNS:
        return None
    return view.text or messages.BACKUP_BEGINS


def ended(state: ClusterState) -> str | None:
    """Return why the latest backup has failed, or what was restored."""
    view = state.part(BackupsView).job
    return view.text or None if view and view.state is not JobState.RUNS else None
