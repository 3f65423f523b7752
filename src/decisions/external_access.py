# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decisions on access from outside the cluster. The pod agent of the leader keeps the Services.

The Services are never open while Redis admits clients without a password. The leader decides both,
and the first stays: it records a type of Services only when every unit asks for a password, and it
admits nobody without one until its pod agent has reported that the Services are gone.
"""

from collections.abc import Iterator
from dataclasses import replace

import constants as c
import messages
from core import exposure
from core.acl import digest
from core.exposure import ExposureRecord, ExternalReport, ExternalServices
from core.state import ClusterState
from core.steps import Requeue, SetAppData, SetUnitData, Step
from decisions import client_access, password_rotation

FORMER_NAMES = 16
"""So many stay in the certificates, which would else be renewed whenever a pod leaves its node."""


def services(state: ClusterState) -> ExternalServices | None:
    """Return what the pod agent of this unit is to keep; None: it leaves the Services alone."""
    record = state.exposure.record
    if not state.is_leader or state.is_leaving:
        return None
    if not (record.may_be_open and state.exposure.is_committed):
        return None
    annotations = {}
    if record.type == "LoadBalancer":
        annotations = exposure.chosen_annotations(state.config.accepted)
    # A report from the time when another pod agent could create Services proves nothing.
    wanted = repr((record.type, annotations, sorted(_other_keepers(state))))
    return ExternalServices(digest(wanted)[:16], record.type, annotations)


def _other_keepers(state: ClusterState) -> frozenset[str]:
    return state.exposure.keepers - {state.host}


def _report(state: ClusterState) -> ExternalReport | None:
    """Return the report of the pod agent, if it answers what is wanted now."""
    wanted, report = services(state), state.service.external
    return report if wanted and report and report.id == wanted.id else None


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish whether the pod agent of this unit may create Services."""
    wanted = services(state)
    is_keeper = state.host in state.exposure.keepers
    if wanted and wanted.type:
        if not is_keeper:
            yield SetUnitData(c.EXPOSURE_KEY, "keeper")
    elif is_keeper and state.pod.sentinel.current:
        yield SetUnitData(c.EXPOSURE_KEY, "")


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_leader or state.is_leaving or state.stopping:
        return
    record = _next_record(state)
    if record != state.exposure.record:
        yield SetAppData(c.EXPOSURE_KEY, record.encode())
    elif record.may_be_open and not state.exposure.is_committed:
        yield Requeue(messages.EXPOSE_OPENING)


def _next_record(state: ClusterState) -> ExposureRecord:
    record, report = state.exposure.record, _report(state)
    chosen = exposure.chosen_type(state.config.accepted)
    if not chosen:
        is_gone = record.is_closing and report and report.is_closed and not _other_keepers(state)
        return ExposureRecord(is_closing=record.may_be_open and not is_gone)
    if not (record.may_be_open or _all_need_passwords(state)):
        return record
    if chosen != record.type:
        return replace(record, type=chosen, is_closing=False)
    if report is None or not report.is_known:
        return record
    names = _names(record.names, (*report.primary, *report.replicas))
    return replace(record, primary=report.primary, replicas=report.replicas, names=names)


def _all_need_passwords(state: ClusterState) -> bool:
    """Whether every Redis refuses clients without a password, and is to go on doing so."""
    credentials, passwords = state.credentials, state.passwords
    if credentials is None or not passwords.are_committed or passwords.written:
        return False
    # A unit of revision 41 may be open.
    if passwords.are_in_databag or state.clients.was_open:
        return False
    if credentials.is_open or client_access.let_in(state):
        return False
    return credentials.anonymous is None or not password_rotation.hosts_behind(state)


def _names(before: tuple[str, ...], addresses: tuple[str, ...]) -> tuple[str, ...]:
    """Return the hosts for certificates, the newest first."""
    hosts = {address.rpartition(":")[0].strip("[]") for address in addresses}
    if hosts <= set(before):
        return before
    former = [name for name in before if name not in hosts]
    return (*sorted(hosts), *former[:FORMER_NAMES])


# What the action ``status`` and the status of the application show


def action_results(state: ClusterState) -> dict[str, str]:
    record = state.exposure.record
    found = {"external-endpoints": record.primary, "external-read-only-endpoints": record.replicas}
    return {key: ",".join(addresses) for key, addresses in found.items() if addresses}


def blocked_status(state: ClusterState) -> str | None:
    apps = ", ".join(client_access.let_in(state))
    if apps and exposure.chosen_type(state.config.accepted):
        return messages.EXPOSE_WHILE_OPEN.format(apps=apps)
    report = _report(state)
    if report and report.needs_trust:
        return messages.EXPOSE_NEEDS_TRUST.format(app=state.app)
    if report and report.is_refused:
        return messages.EXPOSE_REFUSED.format(reason=report.error)
    return None


def waiting_status(state: ClusterState) -> str | None:
    report = _report(state)
    if report and report.error:
        return messages.EXPOSE_FAILED.format(reason=report.error)
    if report and report.pending:
        return messages.EXPOSE_PENDING.format(service=report.pending)
    return None


def progress_status(state: ClusterState) -> str | None:
    # ops would show it in place of a status that waits.
    if waiting_status(state):
        return None
    record = state.exposure.record
    if record.is_closing:
        return messages.EXPOSE_CLOSING
    is_chosen = exposure.chosen_type(state.config.accepted)
    return messages.EXPOSE_OPENING if is_chosen and not record.primary else None


def plain_text_note(state: ClusterState) -> str | None:
    is_plain = state.exposure.record.primary and not state.config.tls
    return messages.EXPOSED_PLAIN if is_plain else None
