# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans access from outside the cluster. ``kubernetes.services`` manages the Services.

External access and anonymous access are mutually exclusive: whichever is enabled first blocks the
other. The leader enables external access only when every unit requires a password. It enables
anonymous access only after it has seen that the external Services are gone.

The Service type, the annotations and whether replicas are exposed are stored as one value in the
peer databag. They change together, once ``exposure_gate`` allows it. Closing a Service does not
wait for that.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from core.values import exposure
from core.values.base import replace
from core.values.exposure import ExposureRecord, ExternalReport
from decisions.clients import exposure_gate, redis_clients
from decisions.security import tls_rollout

FORMER_NAMES = 16
"""How many former external addresses stay in the TLS certificates. A pod that returns to one of
these addresses then needs no new certificate."""


def services(state: ClusterState) -> ExposureRecord | None:
    """Return the Services for this unit to manage, or None if it manages none."""
    view, is_in_charge = state.exposure, state.is_leader and not state.is_leaving
    return view.record if is_in_charge and view.record.may_be_open and view.is_committed else None


def _if_current(state: ClusterState, report: ExternalReport | None) -> ExternalReport | None:
    wanted = services(state)
    return report if wanted and report and report.id == wanted.id else None


def _report(state: ClusterState) -> ExternalReport | None:
    """Return what this hook has seen of the Services, if that is about the desired ones."""
    return _if_current(state, state.exposure.report)


def lacks_report(state: ClusterState) -> bool:
    return services(state) is not None and _report(state) is None


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_active_leader:
        return
    record = _next_record(state)
    if record != state.exposure.record:
        yield SetAppData(c.EXPOSURE_KEY, record.encode())
    elif record.may_be_open and not state.exposure.is_committed:
        yield Requeue(messages.EXPOSE_CLOSING if record.is_closing else messages.EXPOSE_OPENING)


def _next_record(state: ClusterState) -> ExposureRecord:
    record = state.exposure.record
    if _needs_update(state) and _may_widen(state):
        record = _as_configured(state)
    elif not (record.type and exposure.configured_type(state.config.accepted)):
        return _closed(state)
    elif not (state.config.expose_replicas or record.is_primary_only):
        record = replace(record, is_primary_only=True, replicas=())
    elif (report := _report(state)) and report.is_known:
        names = _names(record.names, (*report.primary, *report.replicas))
        record = replace(record, primary=report.primary, replicas=report.replicas, names=names)
    return replace(record, needs_tls=_needs_tls(state))


def _as_configured(state: ClusterState) -> ExposureRecord:
    """Return the stored ``ExposureRecord``, updated to match the current options."""
    config, record = state.config, state.exposure.record
    chosen = exposure.configured_type(config.accepted)
    annotations = exposure.configured_annotations(config.accepted)
    return replace(
        record,
        type=chosen,
        is_closing=False,
        annotations=annotations if chosen == "LoadBalancer" else {},
        is_primary_only=not config.expose_replicas,
        replicas=record.replicas if config.expose_replicas else (),
    )


def _needs_update(state: ClusterState) -> bool:
    """Whether external access is enabled and its options differ from the stored settings."""
    chosen = _as_configured(state)
    return bool(chosen.type) and chosen != state.exposure.record


def _closed(state: ClusterState) -> ExposureRecord:
    """Return the next ``ExposureRecord`` while external access is off.

    The record keeps ``is_closing`` set until all external Services are deleted, including any left
    by an earlier deployment.
    """
    record, report = state.exposure.record, _report(state)
    is_gone = record.is_closing and report and report.is_closed
    if is_gone or not record.may_be_open:
        return ExposureRecord(is_closing=state.service.has_external)
    return ExposureRecord(is_closing=True, needs_tls=record.needs_tls)


def _needs_tls(state: ClusterState) -> bool:
    """Whether TLS must stay on to protect the external Services.

    If the operator disables TLS, the change waits until those Services match the charm options.
    """
    if state.config.is_tls_kept:
        report = _report(state)
        is_confirmed = report and not report.error
        return not is_confirmed or _needs_update(state) or exposure_gate.has_invalid_option(state)
    has_tls = state.config.tls and not tls_rollout.changing(state)
    return state.exposure.record.needs_tls or has_tls


def matches_options(state: ClusterState) -> bool:
    """Whether there are no Services, or this hook has seen that they match the options."""
    record, report = state.exposure.record, _report(state)
    is_confirmed = report is not None and not report.error and _as_configured(state) == record
    return is_confirmed or not record.may_be_open


def _may_widen(state: ClusterState) -> bool:
    if exposure_gate.has_invalid_option(state) or exposure_gate.pending_option(state):
        return False
    return bool(state.exposure.record.type) or _all_need_passwords(state)


def _all_need_passwords(state: ClusterState) -> bool:
    """Whether anonymous access is off and not about to be enabled."""
    # A unit still on the legacy charm (revision 41) may allow anonymous access.
    if state.credentials is None or state.passwords.are_in_databag or state.clients.was_open:
        return False
    return not (state.credentials.is_open or redis_clients.anonymous_apps(state))


def _names(before: tuple[str, ...], addresses: tuple[str, ...]) -> tuple[str, ...]:
    """Return the external hosts to list in certificates: current ones, then recent former ones."""
    hosts = {address.rpartition(":")[0].strip("[]") for address in addresses}
    if hosts <= set(before):
        return before
    former = [name for name in before if name not in hosts]
    return (*sorted(hosts), *former[:FORMER_NAMES])


# Action results and status messages


def action_results(state: ClusterState) -> dict[str, str]:
    record = state.exposure.record
    found = {"external-endpoints": record.primary, "external-read-only-endpoints": record.replicas}
    return {key: ",".join(addresses) for key, addresses in found.items() if addresses}


def blocked_status(state: ClusterState) -> str | None:
    apps = ", ".join(redis_clients.anonymous_apps(state))
    if apps and exposure.configured_type(state.config.accepted):
        return messages.EXPOSE_WHILE_OPEN.format(apps=apps)
    report = _if_current(state, state.objects.external)
    if report and report.needs_trust:
        return messages.EXPOSE_NEEDS_TRUST.format(app=state.app)
    if report and report.is_refused:
        return messages.EXPOSE_REFUSED.format(reason=report.error)
    return None


def waiting_status(state: ClusterState) -> str | None:
    report = _if_current(state, state.objects.external)
    if report and report.error:
        return messages.EXPOSE_FAILED.format(reason=report.error)
    if report and report.pending:
        return messages.EXPOSE_PENDING.format(service=report.pending)
    return None


def progress_status(state: ClusterState) -> str | None:
    # ops ranks maintenance above waiting, so this status would hide the waiting one.
    if waiting_status(state):
        return None
    record = state.exposure.record
    if record.is_closing:
        return messages.EXPOSE_CLOSING
    if _needs_update(state) and (option := exposure_gate.pending_option(state)):
        return messages.EXPOSE_WAITS.format(option=option)
    if state.config.is_tls_kept:
        return messages.EXPOSE_KEEPS_TLS
    is_chosen = exposure.configured_type(state.config.accepted)
    return messages.EXPOSE_OPENING if is_chosen and not record.primary else None


def plain_text_note(state: ClusterState) -> str | None:
    is_plain = state.exposure.record.primary and not state.config.tls
    return messages.EXPOSED_PLAIN if is_plain else None
