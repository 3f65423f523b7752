# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Opens a port without TLS for the applications that ``applications-without-tls`` names.

The leader decides, each unit listens and publishes that it does, and then clients get the port.
Redis has one plain listener, so it serves this port only while 6379 has TLS.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import SetAppData, SetRedis, SetUnitData, Step
from core.values.access import Mode
from decisions.clients import exposure_gate
from decisions.health import primary_of
from decisions.security import tls_rollout


class ClosePlainPort(Step):
    """Stop listening on the plain port, and close its connections."""

    aborts_plan = True


def _has_tls(state: ClusterState) -> bool:
    """Whether TLS is on, or some Redis has yet to turn it off."""
    return state.config.tls or any(tls_rollout.ca_bundle_of(state, h) for h in state.planned)


def _obstacle(state: ClusterState) -> str | None:
    if state.tls.clients.wanted.is_on:
        return messages.PLAIN_PORT_CONFLICTS
    return messages.PLAIN_PORT_EXTERNAL.format(app=state.app) if state.service.is_public else None


def serves(state: ClusterState, app: str) -> bool:
    """Whether an application gets no TLS although others do."""
    return app in state.clients.without_tls and _has_tls(state) and not _obstacle(state)


def _related(state: ClusterState) -> set[str]:
    return {each.app for each in (*state.clients.related, *state.clients.valkey)}


def _served(state: ClusterState) -> str:
    return ", ".join(sorted(app for app in _related(state) if serves(state, app)))


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_active_leader:
        return
    is_wanted, is_open = bool(_served(state)), state.clients.has_plain_port
    if is_open and not is_wanted:
        yield SetAppData(c.PLAIN_PORT_KEY, "")
    elif is_wanted and not is_open and _may_open(state):
        yield SetAppData(c.PLAIN_PORT_KEY, "true")


def _may_open(state: ClusterState) -> bool:
    """Whether the Service's type is known, and no invalid option can widen access.

    While the primary has no TLS yet, the port only keeps what the named clients already have.
    """
    if _plain_listener(state, primary_of(state)) == c.REDIS_PORT:
        return True
    is_service_known = bool(state.service.leads_to or state.service.forbidden)
    return is_service_known and not exposure_gate.has_invalid_option(state)


def _plain_listener(state: ClusterState, host: str | None) -> int | None:
    redis = state.redis.get(host or "")
    return int(redis.settings["port"]) if redis and "port" in redis.settings else None


def unit_steps(state: ClusterState) -> Iterator[Step]:
    served, port = state.tls.redis, _plain_listener(state, state.host)
    # Until the files are current, a restart would undo the change.
    if served is None or port is None or state.stopping or not state.pod.redis.current:
        return
    if served != tls_rollout.redis_tls(state):
        return  # ``SwitchRedis`` sets the port too.
    has_tls, is_published = served.mode is Mode.TLS, state.host in state.clients.plain_listeners
    if has_tls and state.plain_port:
        if port != c.PLAIN_PORT:
            yield SetRedis(state.host, "port", str(c.PLAIN_PORT))
        elif not is_published:
            yield SetUnitData(c.PLAIN_PORT_KEY, "true")
        return
    # Turning TLS off closes the old connections itself, once the clients have moved.
    if has_tls and (is_published or port == c.PLAIN_PORT):
        yield ClosePlainPort()
    if is_published:
        yield SetUnitData(c.PLAIN_PORT_KEY, "")


def _not_listening(state: ClusterState) -> set[str]:
    return set(state.planned) - state.clients.plain_listeners


def client_port(state: ClusterState, has_port: bool) -> int | None:
    """Return the port for an application without TLS, or None to keep what it has.

    Waiting for all units moves it only once, whichever of them becomes the primary. A client that
    already ``has_port`` does not wait, so that a new unit delays no other change of its data.
    """
    port = _plain_listener(state, primary_of(state))
    is_ready = state.clients.has_plain_port and (has_port or not _not_listening(state))
    return port if port == c.REDIS_PORT or (port == c.PLAIN_PORT and is_ready) else None


# Statuses and action results


def blocked_status(state: ClusterState) -> str | None:
    is_asked = state.config.tls and state.clients.without_tls & _related(state)
    return _obstacle(state) if is_asked else None


def progress_status(state: ClusterState) -> str | None:
    late = _not_listening(state)
    if not (late and state.config.tls and state.clients.has_plain_port):
        return None
    return messages.PLAIN_PORT_OPENS.format(port=c.PLAIN_PORT, units=state.units(late))


def note(state: ClusterState) -> str | None:
    apps = state.clients.has_plain_port and state.config.tls and _served(state)
    return messages.PLAIN_PORT_OPEN.format(port=c.PLAIN_PORT, apps=apps) if apps else None


def advice(state: ClusterState) -> Iterator[str]:
    """Return the advice. Other units than the leader know only the option."""
    if state.plain_port and state.clients.plain_listeners:
        apps = _served(state) if state.is_leader else ", ".join(sorted(state.clients.without_tls))
        yield messages.ADVISE_PLAIN_PORT.format(port=c.PLAIN_PORT, apps=apps, app=state.app)


def action_results(state: ClusterState, related: set[str]) -> dict[str, str]:
    """Return the names in the option that are not among the ``related`` applications."""
    apps = ", ".join(sorted(state.clients.without_tls - related))
    return {"without-tls": messages.PLAIN_PORT_UNRELATED.format(apps=apps)} if apps else {}
