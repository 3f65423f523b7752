# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Status messages and action checks for a refresh that pauses between units.

The pod agent does the pausing, through the StatefulSet's partition.
"""

import messages
from core.state import ClusterState
from core.values.maintenance import NO_PAUSE, Phase, Refresh
from decisions.cluster import candidates
from decisions.upgrades import upgrade, versions

CHECK_WORKLOAD = "check-workload-container"
CHECK_DATA = "check-compatibility"
CHECK_OTHERS = "run-pre-refresh-checks"
START_CHECKS = (CHECK_WORKLOAD, CHECK_DATA, CHECK_OTHERS)
"""The parameters of ``force-refresh-start``."""


def _old_hosts(state: ClusterState, refresh: Refresh) -> list[str]:
    """Return the hosts that still run what the refresh replaces.

    A change of ``memory`` during a refresh makes all pods outdated, also those with the new charm.
    """
    refreshed = set(map(state.unit, refresh.refreshed))
    outdated = [host for host in state.planned if state.unit(host) not in refreshed]
    with_old_charm = upgrade.hosts_not_refreshed(state)
    return [host for host in outdated if host in with_old_charm] or outdated


def needs_trust(state: ClusterState) -> str | None:
    if state.config.pause_after == NO_PAUSE or not state.maintenance.is_forbidden:
        return None
    return messages.PAUSE_NEEDS_TRUST.format(app=state.app)


def paused(state: ClusterState) -> tuple[str, ...]:
    refresh = state.maintenance.refresh
    return status(state) if refresh and refresh.phase is Phase.PAUSED else ()


def unit_note(state: ClusterState) -> tuple[str, ...]:
    """Return the refresh status if this unit should show it.

    The lowest-numbered unit on the old charm revision shows it, beginning with the rollback
    command. Only old units know that, and they may stop running hooks and actions.

    If they have, the highest-numbered unit (already refreshed) shows it too. The leader may be
    among the stopped units, so the application status may be outdated.
    """
    refresh = state.maintenance.refresh
    if refresh is None:
        return ()
    showing = _old_hosts(state, refresh)[:1]
    if refresh.without_hooks:
        showing += state.planned[-1:]
    if state.host not in showing:
        return ()
    if command := _rollback_command(state, refresh):
        return messages.NOT_REFRESHED.format(command=command), *_progress(state, refresh)
    return progress(state) if refresh.keeps_charm and not paused(state) else status(state)


def progress(state: ClusterState) -> tuple[str, ...]:
    """Return the parts of a refresh's status that do not concern a rollback."""
    refresh = state.maintenance.refresh
    return _progress(state, refresh) if refresh else ()


def status(state: ClusterState) -> tuple[str, ...]:
    """Return the parts of a refresh's status, the most important first."""
    refresh = state.maintenance.refresh
    if refresh is None:
        return ()
    return *_progress(state, refresh), *_rollback(state, refresh)


def failure(state: ClusterState, refresh: Refresh, unit: str, cause: str) -> tuple[str, ...]:
    """Return the parts of the status for a refreshed unit that cannot start.

    The cause may be too long to be shown, but that unit's own status has it.
    """
    failed = messages.REFRESH_FAILED.format(change=_title(refresh), unit=unit)
    hint, *details = _rollback(state, refresh)
    return failed, hint, cause, *_irregularities(state, refresh), *details


def _progress(state: ClusterState, refresh: Refresh) -> tuple[str, ...]:
    template = messages.REFRESH_PAUSED if refresh.phase is Phase.PAUSED else messages.REFRESH_WAITS
    text = template.format(
        change=_title(refresh),
        done=len(refresh.refreshed),
        all=refresh.pods,
        # The message tells the operator where to run resume-refresh. Name the highest-numbered
        # unit, which is already refreshed. A leader on the old revision may stop running hooks,
        # and could then neither run the action nor update this message.
        unit=state.units(state.planned[-1:]),
        reason=_wait_reason(state, refresh),
    )
    return text, *_irregularities(state, refresh)


def _title(refresh: Refresh) -> str:
    if refresh.option:
        return messages.OPTION_CHANGE.format(option=refresh.option)
    return messages.POD_UPDATE if refresh.keeps_charm else messages.REFRESH


def _irregularities(state: ClusterState, refresh: Refresh) -> list[str]:
    found = (
        (messages.REFRESHED_AHEAD, refresh.ahead),
        (messages.HELD_WITHOUT_HOOKS, refresh.without_hooks),
    )
    return [text.format(units=state.units(pods)) for text, pods in found if pods]


def _rollback(state: ClusterState, refresh: Refresh) -> tuple[str, ...]:
    """Return a short hint, followed by the command if this unit knows it."""
    hint, command = _rollback_hint(state, refresh), _rollback_command(state, refresh)
    if command:
        return hint, messages.TO_ROLL_BACK.format(command=command)
    if refresh.old_base and hint == messages.ROLLBACK_IN_YAML:
        # The command that the hint points to is another revision's, which may omit the base.
        return messages.ROLLBACK_NEEDS_BASE.format(base=refresh.old_base), hint
    return (hint,)


def _wait_reason(state: ClusterState, refresh: Refresh) -> str:
    texts = {Phase.STARTING: messages.WHY_NOT_STARTED, Phase.COPYING: messages.WHY_NOT_JOINED}
    return texts.get(refresh.phase, messages.WHY_REPLACED).format(unit=state.unit(refresh.pod))


def _rollback_hint(state: ClusterState, refresh: Refresh) -> str:
    if versions.hosts_behind_primary(state):
        return messages.NO_ROLLBACK
    if refresh.option:
        return messages.TO_UNDO_OPTION.format(option=refresh.option)
    if refresh.keeps_charm:
        return messages.TO_UNDO
    if state.host in _old_hosts(state, refresh):
        return messages.ROLLBACK_IN_ACTION.format(unit=state.unit(state.host))
    # The old units may run no actions, but the status of the lowest one has the command.
    return messages.ROLLBACK_IN_YAML


def _rollback_command(state: ClusterState, refresh: Refresh) -> str | None:
    """Return the command that rolls the refresh back, if there is one.

    Only a unit that is not refreshed yet knows the old revision, and whether the old server can
    read the primary's data.
    """
    is_old = state.host in _old_hosts(state, refresh)
    if not is_old or refresh.keeps_charm or versions.hosts_behind_primary(state):
        return None
    revision = state.maintenance.charmhub_revision
    charm = "--path OLD_FILE" if revision is None else f"--revision {revision}"
    # Juju keeps the application's base unless it is named. Juju 4 then also needs --force-base.
    base = f" --base {refresh.old_base} --force-base" if refresh.old_base else ""
    image = f" --resource redis-image={refresh.old_image}" if refresh.old_image else ""
    return f"juju refresh {state.app} {charm}{base}{image}"


def action_results(state: ClusterState) -> dict[str, str]:
    """Return the ``rollback`` result of the ``status`` action, during a refresh."""
    refresh = state.maintenance.refresh
    if refresh is None:
        return {}
    return {"rollback": _rollback_command(state, refresh) or "; ".join(_rollback(state, refresh))}


def check_results(state: ClusterState) -> dict[str, str]:
    """Return the ``warning`` of ``pre-refresh-check`` if a refresh puts the data at risk."""
    if len(state.planned) == 1 and not state.config.persists:
        return {"warning": messages.REFRESH_LOSES_DATA}
    is_at_risk = state.maintenance.is_forbidden and len(state.planned) > 1
    return {"warning": messages.REFRESH_WITHOUT_TRUST.format(app=state.app)} if is_at_risk else {}


# Action preconditions


def why_not_resume(state: ClusterState, check_health: bool) -> str | None:
    """Return why ``resume-refresh`` fails."""
    refresh = state.maintenance.refresh
    if refresh is None or refresh.phase is Phase.REPLACING:
        return _not_paused_message(state)
    if check_health and refresh.phase is not Phase.PAUSED:
        return _failed(_wait_reason(state, refresh), "check-health-of-refreshed-units")
    return None


def why_not_force(state: ClusterState, checks: frozenset[str]) -> str | None:
    """Return why ``force-refresh-start`` fails, given the enabled ``checks``."""
    refresh = state.maintenance.refresh
    if checks == frozenset(START_CHECKS):
        return messages.NOTHING_FORCED.format(checks=", ".join(START_CHECKS))
    if refresh is None or refresh.phase is Phase.REPLACING:
        return _not_paused_message(state)
    if len(refresh.refreshed) > 1:
        return messages.REFRESH_STARTED
    if CHECK_WORKLOAD in checks and refresh.phase is Phase.STARTING:
        return _failed(_wait_reason(state, refresh), CHECK_WORKLOAD)
    if CHECK_DATA in checks and refresh.phase is not Phase.PAUSED:
        return _failed(messages.WHY_NOT_JOINED.format(unit=state.unit(refresh.pod)), CHECK_DATA)
    if CHECK_OTHERS in checks and (reason := _why_others_are_unfit(state, refresh)):
        return _failed(reason, CHECK_OTHERS)
    return None


def _why_others_are_unfit(state: ClusterState, refresh: Refresh) -> str | None:
    primary = state.agreed_primary
    if primary is None:
        return messages.WHY_NO_MAJORITY
    skipped = {state.unit(primary), *map(state.unit, refresh.refreshed)}
    replicas = [host for host in state.planned if state.unit(host) not in skipped]
    verdicts = {host: candidates.verdict(state, primary, host) for host in replicas}
    unfit = [host for host, verdict in verdicts.items() if verdict != candidates.Verdict.FIT]
    return messages.WHY_NOT_ALL_FIT.format(units=state.units(unfit)) if unfit else None


def _not_paused_message(state: ClusterState) -> str:
    if state.maintenance.is_forbidden:
        return messages.HOLD_NEEDS_TRUST.format(app=state.app)
    return messages.NOTHING_HELD


def _failed(reason: str, check: str) -> str:
    return messages.REFRESH_STAYS.format(reason=reason, check=check)
