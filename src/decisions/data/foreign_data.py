# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Keeps data of another deployment from being overwritten, and adopts it.

A unit with foreign data starts no server. To adopt the data, all units stop theirs and report
their volumes; only then does the leader decide. See docs/contribute/design/foreign-data.md.
"""

from collections.abc import Iterator

import constants as c
import messages
from core import steps as s
from core.state import ClusterState
from core.values.base import replace
from core.values.foreign_data import Adoption, VolumeReport
from core.values.pod import Mark
from decisions.security import tls_rollout
from decisions.upgrades import upgrade


def needs_mark(state: ClusterState) -> bool:
    """Whether data on this unit's volume counts as foreign until the unit has written its mark."""
    mark, is_first = state.volume.mark, state.host in state.foreign_data.first_units
    return mark is Mark.OTHER or (mark is Mark.NONE and is_first)


def is_foreign(state: ClusterState) -> bool:
    """Whether this unit's volume has data that this deployment did not write."""
    # A departing unit deletes its own mark.
    return _has_unmarked_data(state) and not state.is_leaving


def _has_unmarked_data(state: ClusterState) -> bool:
    return needs_mark(state) and bool(state.volume.data_time)


def holds_servers(state: ClusterState) -> bool:
    """Whether Redis and Sentinel must not start on this unit."""
    is_adopting = state.foreign_data.adoption.is_stopping or _published(state).stopped_for
    return bool(is_adopting) or _has_unmarked_data(state)


def _published(state: ClusterState) -> VolumeReport:
    return state.foreign_data.reports.get(state.host, VolumeReport())


def _foreign(state: ClusterState) -> dict[str, VolumeReport]:
    """Return the reports of the planned units that have foreign data."""
    reports = ((host, state.foreign_data.reports.get(host)) for host in state.planned)
    return {host: each for host, each in reports if each and each.origin is not None}


def _is_running(state: ClusterState) -> bool:
    return any(name in view.running for name, view in state.containers.items())


# Steps of each unit


def unit_steps(state: ClusterState) -> Iterator[s.Step]:
    if state.credentials is None or not all(view.ready for view in state.containers.values()):
        return
    view, published = state.foreign_data, _published(state)
    if view.adoption.is_stopping:
        yield from _stop_steps(state)
    elif published.stopped_for and not view.is_committed:
        yield s.Requeue(messages.WHY_FIRST_RECORD)
    elif published.stopped_for and _is_claimed(state):
        yield from _claim_steps(state)
    else:
        yield from _publish(state, _report(state) if is_foreign(state) else VolumeReport())
    if is_foreign(state) and state.host in state.empty:
        yield s.SetUnitData(c.EMPTY_KEY, "")


def _report(state: ClusterState) -> VolumeReport:
    origin = state.volume.origin if is_foreign(state) else None
    requested = _published(state).requested
    return VolumeReport(state.volume.data_time or 0.0, origin, requested=requested)


def _publish(state: ClusterState, report: VolumeReport) -> Iterator[s.Step]:
    if report != _published(state):
        yield s.SetUnitData(c.VOLUME_KEY, report.encode())


def _stop_steps(state: ClusterState) -> Iterator[s.Step]:
    number = state.foreign_data.adoption.number
    if state.is_leaving:
        return
    if _is_running(state) and not state.foreign_data.is_committed:
        # Redis takes seconds to stop, and the others hear of the adoption when this hook ends.
        yield s.Requeue(messages.ADOPTING)
        return
    if _is_running(state) or _published(state).stopped_for != number:
        # Also stop a service that is not running, which Pebble may be about to restart.
        defined = (name for name, view in state.containers.items() if name in view.services)
        yield from (s.StopService(name, name) for name in defined)
    if not _is_running(state):
        yield from _publish(state, replace(_report(state), stopped_for=number))


def _is_claimed(state: ClusterState) -> bool:
    """Whether the adoption has succeeded, and applies to this volume as it was reported."""
    adoption, published = state.foreign_data.adoption, _published(state)
    # Juju retries a hook that has failed, perhaps after the servers have started.
    is_rewritten = state.volume.data_time not in (None, 0.0, published.time_s)
    is_unchanged = not (is_rewritten or _is_running(state))
    return bool(adoption.host) and is_unchanged and published.origin in (None, adoption.origin)


def _claim_steps(state: ClusterState) -> Iterator[s.Step]:
    container = state.pod.sentinel
    is_unfit = container.lacks_agent or c.SENTINEL in state.missing
    if is_unfit or tls_rollout.lacks_certificate(state) or state.recorded_primary is None:
        return
    if not container.current:
        yield s.WriteFiles(c.SENTINEL)
    yield s.ClaimVolume(state.recorded_primary, keeps_data=_published(state).origin is not None)
    yield from _publish(state, VolumeReport())


# Steps of the leader


def leader_steps(state: ClusterState) -> Iterator[s.Step]:
    view = state.foreign_data
    if not (state.is_leader and state.units_known and state.recorded_primary and state.planned):
        return
    # A unit that a Sentinel knows has run before, and has only lost its mark.
    known = {host for each in state.sentinels.values() for host in each.others}
    members = known & _foreign(state).keys()
    first = tuple(h for h in view.first_units if h in state.planned and h not in members)
    if first != view.first_units:
        yield s.SetAppData(c.FIRST_UNITS_KEY, " ".join(first))
    elif view.adoption.is_stopping:
        yield from _conclude_steps(state)
    elif not state.leaving and not any(each.stopped_for for each in view.reports.values()):
        if (chosen := _requested(state)) or _may_adopt(state):
            yield _record(Adoption(view.adoption.number + 1, is_stopping=True, host=chosen))


def _record(adoption: Adoption) -> s.Step:
    return s.SetAppData(c.ADOPTION_KEY, adoption.encode())


def _requested(state: ClusterState) -> str:
    number = state.foreign_data.adoption.number
    return next((host for host, each in _foreign(state).items() if each.requested > number), "")


def _may_adopt(state: ClusterState) -> bool:
    """Whether there is foreign data, and the application seems to have none of its own."""
    foreign = _foreign(state).keys()
    is_claiming = any(each.stopped_for for each in state.foreign_data.reports.values())
    if not foreign or is_claiming or _has_source(state):
        return False
    if foreign >= set(state.planned) - state.empty:
        return True
    if state.foreign_data.adoption.number:
        return False  # Each attempt stops Redis.
    primary = state.redis.get(state.recorded_primary or "")
    if not state.config.persists:
        # No file would show a write that arrives before Redis has stopped.
        return state.recorded_primary in foreign and not state.initialised
    if primary is None or not primary.is_primary:
        return not state.initialised
    return not primary.has_keys and primary.aof_bytes <= c.EMPTY_AOF_BYTES


def _has_source(state: ClusterState) -> bool:
    """Whether the application is a standby, whose source would replace adopted data."""
    return state.suspends_failover and bool(state.standby.secret)


def _conclude_steps(state: ClusterState) -> Iterator[s.Step]:
    view, foreign = state.foreign_data, _foreign(state)
    adoption = view.adoption
    stopped = [each for each in view.reports.values() if each.stopped_for == adoption.number]
    has_writes = any(each.origin is None and each.time_s for each in stopped)
    is_wanted = adoption.host in foreign if adoption.host else foreign and not has_writes
    # A departing unit needs the others to hand over to.
    if state.leaving or not is_wanted:
        yield _record(Adoption(adoption.number))
    elif not _not_stopped(state):
        host = adoption.host or max(foreign, key=lambda host: foreign[host].time_s)
        yield _record(Adoption(adoption.number, host=host, origin=foreign[host].origin or ""))
        yield s.SetAppData(c.PRIMARY_KEY, host)
        yield s.SetAppData(c.INITIALISED_KEY, "true")


def _not_stopped(state: ClusterState) -> list[str]:
    view = state.foreign_data
    stopped = {h for h, each in view.reports.items() if each.stopped_for == view.adoption.number}
    return [host for host in state.planned if host not in stopped]


# The action choose-data


def why_no_choice(state: ClusterState, keeps_volume: bool, is_confirmed: bool) -> str | None:
    if not (is_foreign(state) and state.pod.redis.ready):
        return messages.NOT_FOREIGN
    if state.foreign_data.adoption.is_stopping or _published(state).stopped_for:
        return messages.ADOPTION_RUNS
    if keeps_volume and _has_source(state):
        return messages.STANDBY_CANNOT_ADOPT
    if keeps_volume and (absent := _cannot_take_part(state)):
        return messages.ADOPTION_NEEDS_UNITS.format(units=state.units(absent))
    if is_confirmed:
        return None
    text = messages.CONFIRM_ADOPTION if keeps_volume else messages.CONFIRM_DISCARD
    origin = state.volume.origin or messages.UNKNOWN_ORIGIN
    return text.format(app=state.app, unit=state.unit(state.host), origin=origin)


def _cannot_take_part(state: ClusterState) -> set[str]:
    """Return the hosts for which an adoption would wait, with every other server stopped."""
    present = {state.host, *state.redis, *state.sentinels, *_foreign(state)}
    return set(state.planned) - present | set(upgrade.hosts_not_refreshed(state))


def request_step(state: ClusterState) -> s.Step:
    """Return the step that asks the leader to adopt this unit's data, whatever it replaces."""
    report = replace(_report(state), requested=state.foreign_data.adoption.number + 1)
    return s.SetUnitData(c.VOLUME_KEY, report.encode())


# Status messages


def _is_adopting(state: ClusterState) -> bool:
    return state.foreign_data.adoption.is_stopping or bool(_requested(state)) or _may_adopt(state)


def unit_status(state: ClusterState) -> str | None:
    return _choice(state, [state.host] if is_foreign(state) and not state.is_leaving else [])


def app_status(state: ClusterState) -> str | None:
    return _choice(state, list(_foreign(state)))


def _choice(state: ClusterState, hosts: list[str]) -> str | None:
    reports = state.foreign_data.reports
    hosts = [host for host in hosts if not reports.get(host, VolumeReport()).stopped_for]
    if not hosts or _is_adopting(state):
        return None
    return messages.FOREIGN_DATA.format(unit=state.unit(hosts[0]))


def waiting_status(state: ClusterState) -> str | None:
    if state.foreign_data.adoption.is_stopping and (hosts := _not_stopped(state)):
        return messages.ADOPTION_WAITS.format(units=state.units(hosts))
    is_adopting = _published(state).stopped_for or _is_adopting(state)
    return messages.ADOPTING if holds_servers(state) and is_adopting else None
