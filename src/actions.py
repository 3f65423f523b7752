# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The actions but those of backups, and the table that the action ``status`` returns."""

import functools
import json
import time
from collections.abc import Callable, Mapping, Sequence

import ops

import acl
import constants as c
import messages
import passwords
import plan
from collect import collect
from decisions import health, password_rotation, upgrade
from decisions.health import is_serving, sentinel_is_right
from decisions.recovery import START_EMPTY, has_lost_all, what_is_left, why_no_repair
from errors import ActionError, AdapterError, CredentialsRefusedError, SecretRefusedError
from hook import Hook
from options import plain
from reconciler import ask_again, execute, reconcile
from redis_node import formats
from state import ClusterState, Overview, RedisView, Routine, Switchover
from steps import PermitRepair


def action(act: Callable[..., dict[str, str]]) -> Callable[..., None]:
    """Have an action return its results, or fail with the text of an ``AdapterError``."""

    @functools.wraps(act)
    def handle(self: ops.Object, event: ops.ActionEvent) -> None:
        try:
            event.set_results(act(self, event))
        except AdapterError as e:
            event.fail(str(e))

    return handle


def must_lead(hook: Hook) -> None:
    if not hook.model.unit.is_leader():
        raise ActionError(messages.NOT_ON_LEADER)


class Actions(ops.Object):
    """Observes the actions."""

    def __init__(self, charm: ops.CharmBase, hook: Hook):
        super().__init__(charm, "actions")
        self._hook = hook
        framework = self.framework
        framework.observe(charm.on.check_service_action, self._on_check_service)
        framework.observe(charm.on.status_action, self._on_status)
        framework.observe(charm.on.get_initial_admin_password_action, self._on_get_admin_password)
        framework.observe(charm.on.get_sentinel_password_action, self._on_get_sentinel_password)
        framework.observe(charm.on.rotate_passwords_action, self._on_rotate_passwords)
        framework.observe(charm.on.switchover_action, self._on_switchover)
        framework.observe(charm.on.pre_refresh_check_action, self._on_pre_refresh_check)
        framework.observe(charm.on.start_empty_action, self._on_start_empty)
        framework.observe(charm.on.repair_data_action, self._on_repair_data)

    @action
    def _on_check_service(self, _: ops.ActionEvent) -> dict[str, str]:
        return _results(collect(self._hook))

    @action
    def _on_status(self, _: ops.ActionEvent) -> dict[str, str]:
        state = collect(self._hook, Overview())
        rows = status_rows(state)
        primary = state.unit(state.agreed_primary)
        return {"primary": primary, "table": status_table(rows), "json": json.dumps(rows)}

    # Passwords

    @action
    def _on_get_admin_password(self, _: ops.ActionEvent) -> dict[str, str]:
        credentials = self._credentials()
        name = credentials.administrator(c.REDIS)
        return {"redis-password": credentials[acl.ADMIN], "username": name}

    @action
    def _on_get_sentinel_password(self, _: ops.ActionEvent) -> dict[str, str]:
        return {"sentinel-password": self._credentials()[acl.SENTINEL_ADMIN]}

    def _credentials(self) -> acl.Credentials:
        try:
            content = self._hook.peers.secret()
        except CredentialsRefusedError as e:
            raise ActionError(messages.PASSWORDS_REFUSED) from e
        if content is None:
            raise ActionError(messages.PASSWORDS_NOT_MADE)
        return passwords.parse(content)

    @action
    def _on_rotate_passwords(self, event: ops.ActionEvent) -> dict[str, str]:
        must_lead(self._hook)
        state, user = collect(self._hook), plain(event.params.get("user", ""))
        credentials, chosen = state.credentials, state.wanted_passwords
        if acl.is_relation_user(user):
            users = sorted(each.name for each in credentials.relation_users) if credentials else []
            if user not in users:
                there = ", ".join(users) or "none"
                raise ActionError(messages.NO_SUCH_RELATION.format(user=user, users=there))
        elif user and user not in acl.NAMES:
            names = ", ".join(acl.NAMES)
            raise ActionError(messages.NO_SUCH_USER.format(user=user, users=names))
        elif user in chosen:
            raise ActionError(messages.CHOSEN_ELSEWHERE.format(user=user))
        # An application that has not taken the last one would be shut out. By the interface
        # valkey-client nobody says that it has, so there is nothing to wait for.
        is_taken = not credentials or user not in credentials.previous or acl.is_valkey_user(user)
        if not (is_taken and password_rotation.is_settled(state)):
            apps = (each.app for each in state.clients.related if each.user == user)
            on = state.units(password_rotation.awaited(state)) or ", ".join(apps) or state.app
            raise ActionError(messages.STILL_ROTATING.format(units=on))
        names = [user] if user else [name for name in acl.NAMES if name not in chosen]
        try:
            execute(self._hook, password_rotation.RenewPasswords(tuple(names)), state)
        except SecretRefusedError as e:
            raise ActionError(messages.REFUSED_SECRET.format(reason=e)) from e
        ask_again(self._hook, (messages.WHY_ROTATING,), state)
        return {"users": ", ".join(names)}

    # The primary and its data

    @action
    def _on_switchover(self, event: ops.ActionEvent) -> dict[str, str]:
        must_lead(self._hook)
        unit, hosts = plain(event.params.get("unit", "")), self._hook.hosts
        state = collect(self._hook)
        targets = [hosts.unit(h) for h in state.planned if h != state.agreed_primary]
        if unit and unit not in (*targets, hosts.unit(state.agreed_primary or state.host)):
            raise ActionError(messages.NO_SUCH_UNIT.format(unit=unit, units=", ".join(targets)))
        after = self._switch(state, hosts.of(unit) if unit else None)
        return {"primary": hosts.unit(str(after.agreed_primary))}

    def _switch(self, state: ClusterState, target: str | None = None) -> ClusterState:
        """Move the primary role, to a host or to anybody fit."""
        after = reconcile(self._hook, Switchover(target))
        primary = after.agreed_primary
        if primary is None or (primary != target if target else primary == state.agreed_primary):
            reason = after.handover_problem or plan.awaited(after) or messages.WHY_OUT_OF_TIME
            raise ActionError(messages.NOT_SWITCHED.format(reason=after.in_units(reason)))
        return after

    @action
    def _on_pre_refresh_check(self, _: ops.ActionEvent) -> dict[str, str]:
        must_lead(self._hook)
        state = collect(self._hook)
        reason = upgrade.why_not_now(state)
        if reason is not None:
            raise ActionError(messages.NOT_NOW.format(reason=state.in_units(reason)))
        # Pods are replaced from the highest number down.
        last = state.planned[0]
        if state.agreed_primary != last:
            state = self._switch(state, last)
        return upgrade.outlook(state, formats([last], state).get(last))

    @action
    def _on_start_empty(self, event: ops.ActionEvent) -> dict[str, str]:
        must_lead(self._hook)
        app = self._hook.model.app.name
        if plain(event.params["application"]) != app:
            raise ActionError(messages.NOT_CONFIRMED.format(app=app))
        state = collect(self._hook)
        if not has_lost_all(state):
            raise ActionError(messages.NOT_ALL_LOST.format(reason=what_is_left(state)))
        execute(self._hook, START_EMPTY, state)
        reconcile(self._hook, Routine())
        return {"primary": state.unit(state.recorded_primary)}

    @action
    def _on_repair_data(self, event: ops.ActionEvent) -> dict[str, str]:
        confirmed, state = event.params["bytes"], collect(self._hook)
        reason = why_no_repair(state, confirmed)
        if reason is not None:
            raise ActionError(reason)
        assert state.own_damage
        total = state.own_damage.total
        execute(self._hook, PermitRepair(confirmed), state)
        return {"before": str(total), "after": str(total - confirmed)}


def _results(state: ClusterState) -> dict[str, str]:
    """Return what check-service says of this unit."""
    redis, sentinel = state.own_redis, state.own_sentinel
    results = {"result": "Service is not running", "sentinel": "no answer"}
    for kind in (c.REDIS, c.SENTINEL):
        if reply := health.error_reply(state, kind, state.host):
            results[f"{kind}-error"] = reply
    if redis is not None:
        results["role"] = redis.role
        if is_serving(redis):
            results["result"] = "Service is running"
        if not redis.is_primary:
            results["primary"] = str(redis.primary_host)
            results["primary-unit"] = state.unit(redis.primary_host)
            results["link"] = "up" if redis.link_up else "down"
        else:
            outside = sum(not state.is_unit(host) for host in redis.replicas)
            results["replicas-in-sync"] = str(max(0, redis.connected_replicas - outside))
            # The name that older scripts read.
            results["replicas-in-step"] = results["replicas-in-sync"]
    if sentinel is not None:
        results["sentinel"] = "running"
        results["sentinel-primary"] = sentinel.primary_host or "none"
        if sentinel.primary_host:
            results["sentinel-primary-unit"] = state.unit(sentinel.primary_host)
        results["sentinel-quorum"] = str(sentinel.quorum)
        results["sentinel-majority"] = "yes" if sentinel.has_majority else "no"
        results["sentinel-replicas"] = str(len(sentinel.replicas))
        results["sentinel-others"] = str(len(sentinel.others))
    return results


COLUMNS = {
    "unit": "unit",
    "role": "role",
    "link": "link",
    "behind": "behind-bytes",
    "offset": "offset-bytes",
    "memory": "memory-bytes",
    "version": "version",
    "up": "up-seconds",
    "sentinel": "sentinel",
    "sentinel-primary": "sentinel-primary",
    "certificate-end": "certificate-end",
}
"""By key of a row: its head in the table."""

Row = Mapping[str, str | int | None]
"""By column; None: not known."""


def status_rows(state: ClusterState) -> list[Row]:
    """Return one row for each unit, those that leave last."""
    primaries = [view for view in state.redis.values() if view.is_primary]
    reached = max((view.offset_bytes for view in primaries), default=None)
    hosts = [*state.planned, *sorted(state.leaving)]
    return [_row(state, host, reached) for host in hosts]


def _row(state: ClusterState, host: str, reached: int | None) -> Row:
    redis, sentinel = state.redis.get(host), state.sentinels.get(host)
    row: dict[str, str | int | None] = dict.fromkeys(COLUMNS)
    row["unit"] = state.unit(host)
    if (record := state.tls.records.get(host)) and record.redis_expires:
        row["certificate-end"] = time.strftime("%Y-%m-%d", time.gmtime(record.redis_expires))
    if redis is None:
        row["role"] = "loading" if state.is_loading(host) else _missed(state, c.REDIS, host)
    else:
        row["role"] = redis.role
        row["link"] = _link(redis)
        row["offset"], row["memory"] = redis.offset_bytes, redis.memory_bytes
        row["version"], row["up"] = redis.version, redis.uptime_s
        if not redis.is_primary and reached is not None:
            row["behind"] = max(0, reached - redis.offset_bytes)
    if sentinel is None:
        row["sentinel"] = _missed(state, c.SENTINEL, host)
    elif not sentinel.has_majority:
        row["sentinel"] = "no majority"
    else:
        row["sentinel"] = "ok" if sentinel_is_right(state, sentinel, host) else "settling"
    row["sentinel-primary"] = sentinel and state.unit(sentinel.primary_host)
    return row


def _missed(state: ClusterState, kind: str, host: str) -> str:
    return "refuses" if (kind, host) in state.replies else "no answer"


def _link(redis: RedisView) -> str:
    if redis.is_primary:
        return "refuses writes" if redis.refuses_writes else "-"
    return "up" if redis.link_up else "down"


def status_table(found: Sequence[Row]) -> str:
    """Return rows as text, a line each below the names of the columns; ``-`` is not known."""
    texts = (["-" if row[key] is None else str(row[key]) for key in COLUMNS] for row in found)
    lines = [list(COLUMNS.values()), *texts]
    widths = [max(len(line[number]) for line in lines) for number in range(len(COLUMNS))]
    return "\n".join(
        "  ".join(text.ljust(width) for text, width in zip(line, widths, strict=True)).rstrip()
        for line in lines
    )
