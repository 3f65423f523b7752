# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Where backups go, by the relation with one integrator of object stores; and what hooks see.

Source: https://github.com/canonical/object-storage-integrator
"""

import logging
import os
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass

import ops

import constants as c
import job
import messages
from backup_request import RESTORE_STATE as RESTORE_STATE
from backup_request import Origin, Request, StoreSettings
from errors import AdapterError
from hook import Hook
from job import JobError, JobState, Report, Work
from state import ClusterState
from steps import SetUnitData, Step

logger = logging.getLogger(__name__)

KINDS = {"s3-credentials": "s3", "azure-credentials": "azure", "gcs-credentials": "gcs"}
"""The kind of store by relation."""
NEEDED = {
    "s3": {"bucket", "access-key", "secret-key"},
    "azure": {"container", "storage-account", "secret-key"},
    "gcs": {"bucket", "secret-key"},
}
RESTORED_SHOWN_S, NOT_RESTORED_SHOWN_S = 120.0, 3600.0
"""For how long the status shows how a restore has ended. The data move on; the log keeps it."""
_KEY = re.compile("AGE-SECRET-KEY-1[0-9A-Z]{58}")


class StoreAwaitedError(JobError):
    """The related integrator has not answered yet."""


@dataclass(frozen=True)
class BackupsView:
    is_wanted: bool = False
    """A store is related, or there is a schedule."""
    problem: str | None = None
    """Why nothing can be stored until the operator acts."""
    is_store_awaited: bool = False
    reports: tuple[Report, ...] = ()
    """Of this pod, the oldest first."""
    restoring: frozenset[str] = frozenset()
    """The hosts that have published that Redis loads their backup."""
    now_s: float = 0.0


def observe(hook: Hook) -> None:
    """Have the libraries ask the related integrators, and observe their events."""
    related = [name for name in KINDS if hook.relations(name)]
    if not related:
        return
    # Only an application with a store needs it.
    import object_storage

    make = {
        "s3": object_storage.S3Requirer,
        "azure": object_storage.AzureStorageRequirer,
        "gcs": object_storage.GCSRequirer,
    }
    hook.stores = {KINDS[name]: make[KINDS[name]](hook.charm, name) for name in related}


def now_s() -> float:
    return time.time()


def collect(hook: Hook, state: ClusterState) -> ClusterState:
    is_wanted = bool(hook.stores or state.config.accepted["backup-schedule"])
    problem, is_store_awaited = None, False
    # Only the leader shows it, and reading secrets takes time.
    if is_wanted and state.is_leader:
        try:
            request(hook, Work.BACKUP)
        except StoreAwaitedError:
            is_store_awaited = True
        except AdapterError as e:
            problem = str(e)
    restoring = frozenset(hook.peers.unit_data(c.RESTORING_KEY))
    view = BackupsView(is_wanted, problem, is_store_awaited, job.reports(), restoring, now_s())
    return state.having(view)


def request(hook: Hook, work: Work) -> Request:
    """Return a request for the process ``backups`` with the store and the keys of backups.

    Raises:
        AdapterError: nothing can be stored; the text says what to do.
    """
    model = hook.model
    origin = Origin(
        application=model.app.name,
        model=model.name,
        unit=model.unit.name,
        revision=hook.version,
        # An application that is deployed again has the same names, and another peer relation.
        deployment=f"{model.uuid}/{hook.peers.relation_id}",
    )
    return Request(work, _store(hook), origin, _keys(hook))


def _store(hook: Hook) -> StoreSettings:
    if not hook.stores:
        raise JobError(messages.NO_STORE)
    if len(hook.stores) > 1:
        raise JobError(messages.MANY_STORES)
    ((kind, library),) = hook.stores.items()
    try:
        # Not get_storage_connection_info, which makes numbers of a key 12345678 or a path 1.10.
        info = next(iter(library.fetch_relation_data().values()), {})
    except ops.ModelError as e:
        logger.warning("Juju does not return the keys of the store: %s", e)
        info = {}
    given = {key for key in NEEDED[kind] if info.get(key)}
    if not given:
        raise StoreAwaitedError(messages.STORE_AWAITED)
    if given != NEEDED[kind]:
        raise JobError(messages.BAD_STORE)
    names = {each: f"JUJU_CHARM_{each.upper()}_PROXY" for each in ("http", "https", "no")}
    proxies = {each: url for each, name in names.items() if (url := os.environ.get(name))}
    return StoreSettings(kind, dict(info), proxies)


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


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Tell the other units that Redis loads a backup: clients are refused there too."""
    loads = _loads_own_backup(state)
    if loads != (state.host in state.part(BackupsView).restoring):
        yield SetUnitData(c.RESTORING_KEY, "true" if loads else "")


def _loads_own_backup(state: ClusterState) -> bool:
    return any(each.state is JobState.LOADS for each in state.part(BackupsView).reports)


# What the statuses show


def problem(state: ClusterState) -> str | None:
    return state.part(BackupsView).problem


def store_awaited(state: ClusterState) -> str | None:
    return messages.STORE_AWAITED if state.part(BackupsView).is_store_awaited else None


def loading(state: ClusterState) -> str | None:
    """Show a restore of any unit, from when it concerns clients."""
    replicas = state.own_sentinel.replicas if state.own_sentinel else ()
    # A unit that is down cannot publish that its restore has ended.
    others = set(state.planned) - {state.host} - {each.host for each in replicas if each.down}
    is_elsewhere = not others.isdisjoint(state.part(BackupsView).restoring)
    return messages.RESTORE_LOADS if is_elsewhere or _loads_own_backup(state) else None


def running(state: ClusterState) -> str | None:
    """Show what this unit stores or fetches."""
    for report in state.part(BackupsView).reports:
        if report.state is JobState.RUNS:
            return progress(report)
    return None


def progress(report: Report) -> str:
    begins = messages.RESTORE_BEGINS if report.work is Work.RESTORE else messages.BACKUP_BEGINS
    return report.text or begins


def shown_until_s(report: Report) -> float:
    """Return until when the status shows the end of a job. That of a backup stays."""
    if report.work is not Work.RESTORE:
        return float("inf")
    is_restored = report.state is JobState.DONE
    return report.ended_s + (RESTORED_SHOWN_S if is_restored else NOT_RESTORED_SHOWN_S)


def ended(state: ClusterState) -> str | None:
    """Show why the latest backup or restore has failed, or what was just restored."""
    view = state.part(BackupsView)
    if not view.is_wanted:
        return None
    is_empty = state.own_redis is not None and not state.own_redis.has_keys
    for report in reversed(view.reports):
        is_routine = report.work is Work.SCHEDULE and not report.text
        was_flushed = report.state is JobState.DONE and report.restores_keys and is_empty
        is_current = report.has_ended and view.now_s < shown_until_s(report)
        if is_current and not (is_routine or was_flushed):
            return report.text or None
    return None
