# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions for status, passwords, switchover and data recovery."""

import json
import time

import ops

import constants as c
import messages
from actions import overview
from context.hook import Hook
from core.acl_policy import acl, passwords
from core.parsers.options import plain
from core.state import ClusterState
from core.steps import PermitRepair, SetAppData, SetUnitData
from core.triggers import Overview, Routine, Switchover
from decisions import advice, plan
from decisions.clients import external_access
from decisions.cluster import failover_quorum, placement
from decisions.data import foreign_data, restore_tests, standby
from decisions.data.recovery import START_EMPTY, has_lost_all, why_no_repair, why_not_all_lost
from decisions.security import password_rotation, plain_port
from decisions.settings import server_setup
from decisions.sizes import disk_space
from decisions.upgrades import refresh_hold, upgrade, versions
from errors import ActionError, CredentialsRefusedError
from loop import status
from loop.collect import collect
from loop.reconciler import execute, reconcile, schedule_hook
from workload.exporter import fence_reasons
from workload.parallel import query_all
from workload.redis_node import formats


def check_service(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    return overview.service_results(collect(hook))


def show_status(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    state = collect(hook, Overview())
    rows = overview.status_rows(state)
    primary = state.unit(state.agreed_primary)
    results = {"primary": primary, "table": overview.status_table(rows), "json": json.dumps(rows)}
    results["charm-version"] = hook.version
    if note := placement.note(state):
        results["nodes"] = note
    if note := disk_space.too_small_for_maxmemory(state):
        results["volume"] = note
    primaries = overview.possible_primaries(state)
    replies = query_all(primaries, lambda host: fence_reasons(host, state.transport))
    results |= overview.refusal_results(state, replies) | overview.sync_results(state)
    results |= password_rotation.action_results(state)
    results |= restore_tests.action_results(state)
    results |= failover_quorum.action_results(state)
    results |= standby.action_results(state, time.time())
    results |= refresh_hold.action_results(state)
    endpoints = (c.CLIENT_RELATION, c.VALKEY_RELATION)
    related = {r.app.name for name in endpoints for r in hook.relations(name) if r.app}
    results |= plain_port.action_results(state, related)
    results |= advice.action_results(state, has_store=bool(hook.stores))
    return results | external_access.action_results(state) | _full_statuses(hook, state)


def _full_statuses(hook: Hook, state: ClusterState) -> dict[str, str]:
    """Return the statuses with all their messages. Only the leader may read both."""
    model = hook.model
    results = {"unit-status": status.unit_rules(state).in_full(model.unit.status, state)}
    if model.unit.is_leader():
        results["app-status"] = status.app_rules(state).in_full(model.app.status, state)
    return results


# Passwords


def get_initial_admin_password(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    credentials = _credentials(hook)
    name = credentials.administrator(c.REDIS)
    return {"redis-password": credentials[acl.ADMIN], "username": name}


def get_sentinel_password(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    return {"sentinel-password": _credentials(hook)[acl.SENTINEL_ADMIN]}


def _credentials(hook: Hook) -> acl.Credentials:
    try:
        content = hook.peers.secret()
    except CredentialsRefusedError as e:
        raise ActionError(messages.PASSWORDS_REFUSED) from e
    if content is None:
        raise ActionError(messages.PASSWORDS_NOT_MADE)
    return passwords.parse(content)


def rotate_passwords(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state, user = collect(hook), plain(event.params.get("user", ""))
    credentials, chosen = state.credentials, state.passwords.wanted
    if event.params.get("revoke") and not acl.is_relation_user(user):
        raise ActionError(messages.REVOKE_NEEDS_RELATION_USER)
    if event.params.get("client-certificate"):
        return _replace_client_certificate(hook, state, user)
    if acl.is_relation_user(user):
        users = sorted(each.name for each in credentials.relation_users) if credentials else []
        if user not in users:
            existing = ", ".join(users) or "none"
            raise ActionError(messages.NO_SUCH_RELATION.format(user=user, users=existing))
        if event.params.get("revoke"):
            return _revoke_passwords(hook, state, user)
    elif user and user not in acl.NAMES:
        names = ", ".join(acl.NAMES)
        raise ActionError(messages.NO_SUCH_USER.format(user=user, users=names))
    elif problem := state.passwords.problem:
        raise ActionError(messages.CHOSEN_UNKNOWN.format(problem=problem))
    elif user in chosen:
        raise ActionError(messages.CHOSEN_ELSEWHERE.format(user=user))
    # Refuse to rotate again until the client acknowledges its current password. Otherwise a
    # client that still uses the previous password would be locked out. Skip this check for the
    # valkey-client relation, which has no explicit acknowledgement.
    is_taken = not credentials or user not in credentials.previous or acl.is_valkey_user(user)
    if not (is_taken and password_rotation.is_settled(state)):
        apps = (each.app for each in state.clients.related if each.user == user)
        on = state.units(password_rotation.hosts_behind(state)) or ", ".join(apps) or state.app
        raise ActionError(messages.STILL_ROTATING.format(units=on))
    names = [user] if user else [name for name in acl.NAMES if name not in chosen]
    execute(hook, password_rotation.RenewPasswords(tuple(names)), state)
    schedule_hook(hook, (messages.WHY_ROTATING,), state)
    return {"users": ", ".join(names)}


def _revoke_passwords(hook: Hook, state: ClusterState, user: str) -> dict[str, str]:
    schedule_hook(hook, (messages.WHY_ROTATING,), state)
    execute(hook, password_rotation.RevokePasswords(user), state)
    silent = {*state.planned} - (state.redis.keys() & state.sentinels.keys())
    return {"users": user} | ({"unreachable": state.units(silent)} if silent else {})


def _replace_client_certificate(hook: Hook, state: ClusterState, user: str) -> dict[str, str]:
    if user:
        raise ActionError(messages.CERTIFICATE_OR_USER)
    if not password_rotation.is_settled(state):
        on = state.units(password_rotation.hosts_behind(state)) or state.app
        raise ActionError(messages.STILL_ROTATING.format(units=on))
    execute(hook, password_rotation.RenewCertificate(), state)
    schedule_hook(hook, (messages.WHY_ROTATING,), state)
    return {"client-certificate": messages.CERTIFICATE_REPLACED}


# The primary and its data


def switchover(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    unit, hosts = plain(event.params.get("unit", "")), hook.hosts
    state = collect(hook)
    targets = [hosts.unit(h) for h in state.planned if h != state.agreed_primary]
    if unit and unit not in (*targets, hosts.unit(state.agreed_primary or state.host)):
        raise ActionError(messages.NO_SUCH_UNIT.format(unit=unit, units=", ".join(targets)))
    after = _switch(hook, state, hosts.of(unit) if unit else None)
    return {"primary": hosts.unit(str(after.agreed_primary))}


def _switch(hook: Hook, state: ClusterState, target: str | None = None) -> ClusterState:
    """Switch over to ``target``, or to any eligible replica."""
    after = reconcile(hook, Switchover(target))
    primary = after.agreed_primary
    if primary is None or (primary != target if target else primary == state.agreed_primary):
        reason = after.with_unit_names(_why_not_switched(after))
        raise ActionError(messages.NOT_SWITCHED.format(reason=reason))
    return after


def pre_refresh_check(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    state = collect(hook)
    reason = upgrade.why_not_now(state)
    if reason is not None:
        raise ActionError(messages.NOT_NOW.format(reason=state.with_unit_names(reason)))
    # Make the lowest-numbered unit the primary. A refresh replaces that unit's pod last, so
    # the primary then has to move only once during the refresh.
    last = state.planned[0]
    if state.agreed_primary != last:
        state = _switch(hook, state, last)
    results = versions.refresh_check_results(state, formats([last], state).get(last))
    return results | refresh_hold.check_results(state)


def start_empty(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    app = hook.model.app.name
    if plain(event.params["application"]) != app:
        raise ActionError(messages.NOT_CONFIRMED.format(app=app))
    state = collect(hook)
    if not has_lost_all(state):
        raise ActionError(messages.NOT_ALL_LOST.format(reason=why_not_all_lost(state)))
    execute(hook, SetAppData(c.STARTED_EMPTY_KEY, str(int(time.time() * 1000))), state)
    execute(hook, START_EMPTY, state)
    reconcile(hook, Routine())
    return {"primary": state.unit(state.recorded_primary)}


def repair_data(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    confirmed, state = event.params["bytes"], collect(hook)
    reason = why_no_repair(state, confirmed)
    if reason is not None:
        raise ActionError(reason)
    assert state.volume.damage
    total = state.volume.damage.total
    execute(hook, PermitRepair(confirmed), state)
    if state.volume.damage.is_whole:
        # From now on the files show whether this unit is empty.
        execute(hook, SetUnitData(c.DATA_TIME_KEY, ""), state)
    return {"before": str(total), "after": str(total - confirmed)}


def choose_data(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    kept, state = event.params["keep"], collect(hook, Overview())
    keeps_volume, is_confirmed = kept == "volume", event.params.get("confirm", False)
    if reason := foreign_data.why_no_choice(state, keeps_volume, is_confirmed):
        raise ActionError(reason)
    if keeps_volume:
        _require_loadable_volume(hook, state)
        execute(hook, foreign_data.request_step(state), state)
    else:
        hook.redis.drop_data()
    reconcile(hook, Routine())
    return {"kept": kept}


def _require_loadable_volume(hook: Hook, state: ClusterState) -> None:
    """Load this volume's data in a temporary Redis, since an adoption deletes all other."""
    agent = hook.redis_agent
    image = agent.image()
    agent.chown_storage(image.user, image.group)
    modules = server_setup.files_to_load(state, image.modules)
    settings = state.setup.in_use.settings
    if reason := agent.check_data(image, modules, settings, state.config.databases):
        raise ActionError(messages.NOT_LOADABLE.format(reason=reason))


def _why_not_switched(state: ClusterState) -> str:
    if state.handover_problem:
        return state.handover_problem
    if obstacles := plan.handover_obstacles(state):
        return obstacles[0]
    if state.agreed_primary and state.agreed_primary not in state.redis:
        return messages.WHY_SILENT.format(unit=state.unit(state.agreed_primary))
    return messages.WHY_OUT_OF_TIME
