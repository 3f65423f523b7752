# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Enables and disables TLS, and rolls out new certificates, without breaking connections.

Every unit publishes a ``TlsRecord``, and derives the current ``Phase`` from all records. A new
certificate needs no phases: a node serves it as soon as every unit trusts its CA.
"""

import enum
from collections.abc import Iterator
from itertools import takewhile

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetUnitData, Step
from core.values.access import (
    PLAIN,
    Material,
    Mode,
    ServedCertificate,
    TlsRecord,
    Transport,
    digest,
)
from decisions.health import is_primary
from decisions.security import mutual_tls

WARN_BEFORE_S = 7 * 24 * 3600


class Phase(enum.IntEnum):
    """The phases of enabling or disabling TLS. All units finish one before the next starts."""

    PREPARE = enum.auto()
    """Each unit obtains a certificate if needed, and publishes its CA and whether it wants TLS."""
    SWITCH_REDIS = enum.auto()
    """Each Redis turns TLS on or off once all units trust its CA. Open connections survive."""
    RESTART_SENTINELS = enum.auto()
    """Each Sentinel restarts to turn TLS on or off, without waiting for the others."""
    CLOSE_CONNECTIONS = enum.auto()
    """Each Redis server closes the connections that still use the old mode (plain text or TLS).
    The application stays in this phase once the rollout is complete."""


class KeepMaterial(Step):
    """Save this unit's certificate in a secret, as a fallback for a replacement pod."""

    material: Material


class ForgetMaterial(Step):
    """Remove the secret with this unit's saved certificate and key."""


class SwitchRedis(Step):
    serve: ServedCertificate


class RestartSentinel(Step):
    serve: ServedCertificate


class KillClients(Step):
    """Close the local Redis connections that predate a TLS change."""

    aborts_plan = True
    """Stop the plan on failure. Otherwise a later step would report the connections as closed."""


def wants(state: ClusterState) -> Mode:
    return Mode.TLS if state.tls.wanted else Mode.PLAIN


def phase(state: ClusterState) -> Phase:
    """Return the first phase that some planned unit has not finished."""
    wanted = wants(state)
    records = [state.tls.records.get(host, TlsRecord()) for host in state.planned]
    if any(record.wants is not wanted for record in records):
        return Phase.PREPARE
    if any(_mode(record.redis) is not wanted for record in records):
        return Phase.SWITCH_REDIS
    if any(_mode(record.sentinel) is not wanted for record in records):
        return Phase.RESTART_SENTINELS
    return Phase.CLOSE_CONNECTIONS


def authorities(state: ClusterState) -> tuple[str, ...]:
    found = set(_own_cas(state))
    for host, record in state.tls.records.items():
        if host in state.planned and host != state.host:
            found |= set(record.authorities)
    return tuple(sorted(found))


def bundle(state: ClusterState) -> str:
    return "".join(f"{each.strip()}\n" for each in authorities(state))


def node_bundle(state: ClusterState) -> str:
    """Return the CA bundle with which Redis and Sentinel verify both servers and clients."""
    of_units = bundle(state)
    return of_units + mutual_tls.authorities(state) if of_units else ""


def ca_bundle_of(state: ClusterState, host: str | None) -> str:
    """Return the CAs that clients of a host's Redis need; empty without TLS."""
    record = state.tls.records.get(host or "")
    return bundle(state) if record and _mode(record.redis) is Mode.TLS else ""


def redis_tls(state: ClusterState) -> ServedCertificate | None:
    """Return the desired TLS configuration of Redis, or None if it cannot start yet."""
    now, wanted = state.tls.redis, wants(state)
    if now is None or c.REDIS not in state.pod.redis.running:
        return _at_start(state, c.REDIS)
    if now.mode is wanted:
        return _renewed(state, now)
    may_change = phase(state) >= Phase.SWITCH_REDIS and _is_ca_trusted(state)
    return _latest(state, wanted) if may_change and not _awaits_client_auth(state) else now


def _awaits_client_auth(state: ClusterState) -> bool:
    """Whether to let all units learn of ``tls-auth-clients`` first, which saves a restart each."""
    return state.tls.wanted and not mutual_tls.is_known_to_all(state)


def sentinel_tls(state: ClusterState) -> ServedCertificate | None:
    """Return the desired TLS configuration of Sentinel, or None if it cannot start yet."""
    now, wanted = state.tls.sentinel, wants(state)
    may_change = phase(state) >= Phase.RESTART_SENTINELS
    if now is None or c.SENTINEL not in state.pod.sentinel.running:
        possible = wanted is Mode.PLAIN or state.tls.material is not None
        return _latest(state, wanted) if may_change and possible else _at_start(state, c.SENTINEL)
    if now.mode is wanted:
        return _renewed(state, now)
    return _latest(state, wanted) if may_change else now


def lacks_certificate(state: ClusterState) -> bool:
    """Whether Redis or Sentinel must start with TLS but has no certificate."""
    return not (redis_tls(state) and sentinel_tls(state))


def is_changing(state: ClusterState) -> bool:
    return state.tls.active and bool(changing(state))


def is_switching(state: ClusterState) -> bool:
    """Whether TLS is being turned on or off, and some node has not switched yet.

    Units that have never started do not count.
    """
    other = Mode.PLAIN if state.tls.wanted else Mode.TLS
    records = [record for host, record in state.tls.records.items() if host in state.planned]
    modes = {_mode(node) for record in records for node in (record.redis, record.sentinel)}
    return state.tls.active and other in modes


def changing(state: ClusterState) -> frozenset[str]:
    """Return the hosts whose Redis or Sentinel has yet to report turning TLS on or off."""
    wanted = wants(state)

    def is_done(record: TlsRecord) -> bool:
        return _mode(record.redis) is _mode(record.sentinel) is record.wants is wanted

    records = {host: state.tls.records.get(host) for host in (*state.planned, *state.leaving)}
    return frozenset(h for h, record in records.items() if record is None or not is_done(record))


def changing_client_auth(state: ClusterState) -> list[str]:
    """Return the hosts that have yet to apply ``tls-auth-clients`` and ``tls-client-ca``."""
    return mutual_tls.pending(state, digest(node_bundle(state)))


def unit_steps(state: ClusterState) -> Iterator[Step]:
    if not state.tls.active or state.stopping or state.credentials is None:
        return
    yield from _material_steps(state)
    if _awaits_modes(state) and state.host not in state.tls.records:
        # Any record makes the other units publish theirs.
        yield SetUnitData(c.TLS_KEY, TlsRecord().encode())
    if not (state.pod.redis.current and state.pod.sentinel.current):
        # Wait until the config files are written. A restart now would load outdated TLS settings.
        return
    redis, sentinel = state.tls.redis, state.tls.sentinel
    if (redis is None and state.own_redis) or (sentinel is None and state.own_sentinel):
        yield Requeue(messages.WHY_NO_ANSWER)
    if redis and (desired := redis_tls(state)) and redis != desired:
        yield SwitchRedis(desired)
    if _should_close_connections(state):
        yield KillClients()
    yield from _restart_sentinel_steps(state)
    yield from _publish_steps(state)


def _material_steps(state: ClusterState) -> Iterator[Step]:
    if state.is_leaving:
        # Juju gives a dying unit no new secret, and a dying application no resource.
        return
    if state.tls.is_unreadable:
        yield Requeue(messages.WHY_NO_CERTIFICATE_FILES)
    uses_tls = Mode.TLS in (wants(state), _mode(_own_record(state).redis))
    if uses_tls and state.tls.material is not None and not state.tls.kept:
        yield KeepMaterial(state.tls.material)


def _own_record(state: ClusterState) -> TlsRecord:
    return state.tls.records.get(state.host, TlsRecord())


def _needs_restart_lock(state: ClusterState) -> bool:
    """Whether Sentinel must restart, for another reason than turning TLS on or off."""
    now, desired = state.tls.sentinel, sentinel_tls(state)
    return now != desired and _mode(now) is _mode(desired)


def _restart_sentinel_steps(state: ClusterState) -> Iterator[Step]:
    now, desired = state.tls.sentinel, sentinel_tls(state)
    if now is None or desired is None or now == desired:
        return
    if not _needs_restart_lock(state):
        # Until it restarts, this Sentinel cannot open a connection to any Redis. Taking turns
        # would only prolong the time without a working majority.
        yield RestartSentinel(desired)
        return
    if state.tls.sentinel_lock != state.host:
        return
    # The failover or handover may have started after the leader granted the lock.
    is_busy = (state.failing_over or state.handing_over) and not is_switching(state)
    # The leader sees this unit's restart request only after this hook ends, and until then may
    # give the lock to another unit. So restart in a later hook. Requeue, since a unit gets no
    # event for changes to its own databag.
    may_restart = state.tls.is_restart_requested and not is_busy
    yield RestartSentinel(desired) if may_restart else Requeue(messages.WHY_SENTINEL_RESTARTS)


def _should_close_connections(state: ClusterState) -> bool:
    """Whether Redis should now close the connections from before TLS was turned on or off."""
    wanted, redis = wants(state), state.tls.redis
    if redis is None or (_own_record(state).connections or Mode.PLAIN) is wanted:
        return False
    is_due = phase(state) is Phase.CLOSE_CONNECTIONS or _risks_false_failover(state)
    return is_due and (redis_tls(state) or redis).mode is wanted


def _publish_steps(state: ClusterState) -> Iterator[Step]:
    if state.tls.sentinel is None and c.SENTINEL in state.pod.sentinel.running:
        # Sentinel is restarting, so leave its restart request in the unit databag. Without the
        # request, the leader would pass the restart lock to the next unit too early.
        if state.tls.wanted and state.tls.material and state.host not in state.tls.records:
            # Without a record, nothing would undo TLS if the option were taken back. This one
            # trusts no CA, so no unit switches yet.
            yield SetUnitData(c.TLS_KEY, TlsRecord(wants=Mode.TLS).encode())
        return
    old, record = _own_record(state), _next_record(state)
    admitted_anyone = _mode(old.redis) is Mode.TLS and not _requires_certificates(old.redis)
    if admitted_anyone and _requires_certificates(record.redis):
        yield KillClients()
    if record != old:
        had_tls = Mode.TLS in (old.wants, _mode(old.redis), _mode(old.sentinel))
        if had_tls and Mode.TLS not in (wants(state), _mode(record.redis), _mode(record.sentinel)):
            yield ForgetMaterial()
        yield SetUnitData(c.TLS_KEY, record.encode())


def _next_record(state: ClusterState) -> TlsRecord:
    old, wanted = _own_record(state), wants(state)
    redis, sentinel, material = state.tls.redis, state.tls.sentinel, state.tls.material
    if state.tls.has_unrecorded_switch and _mode(redis_tls(state)) is wanted:
        # Keep the recorded mode, to which Redis is about to be switched back. Publishing the other
        # would make all units accept both plain text and TLS.
        redis = None
    trusted = digest(node_bundle(state))
    has_loaded_cas = all(
        each is None or each.mode is Mode.PLAIN or each.authorities == trusted
        for each in (redis, sentinel)
    )
    can_serve_tls = material is not None or Mode.TLS in (_mode(redis), _mode(old.redis))
    trusts = (*map(digest, authorities(state)), *mutual_tls.trusted_digests(state))
    return TlsRecord(
        wants=wanted if can_serve_tls else Mode.PLAIN,
        authorities=_own_cas(state),
        trusts=trusts if has_loaded_cas else old.trusts,
        redis=redis or old.redis,
        sentinel=sentinel or old.sentinel,
        restart=_needs_restart_lock(state),
        connections=_open_connections(state),
        expires=material.expires if material else old.expires,
    )


def _open_connections(state: ClusterState) -> Mode:
    """Return the mode of the connections that Redis may have after this pass."""
    served, before = _mode(state.tls.redis), _own_record(state).connections or Mode.PLAIN
    # Until Redis has switched, clients can still open connections in the old mode.
    if _should_close_connections(state) and served is wants(state):
        return wants(state)
    return before if served in (None, before) else Mode.EITHER


def _requires_certificates(serves: ServedCertificate | None) -> bool:
    return serves is not None and serves.requires_client_cert


def _risks_false_failover(state: ClusterState) -> bool:
    """Whether Sentinels might promote the local replica although the primary is healthy.

    This can happen while TLS is being turned on or off. After a failover, each Sentinel opens a
    new connection to the primary. The connection fails if the primary has switched TLS mode and
    the Sentinel has not. The Sentinel then flags the primary as down, and could promote this
    replica over an older connection that is still open.
    """
    redis = state.own_redis
    is_replica = redis is not None and not redis.is_primary
    return is_replica and any(_cannot_reach_primary(state, host) for host in state.sentinels)


def _cannot_reach_primary(state: ClusterState, host: str) -> bool:
    sentinel = state.sentinels[host]
    named = sentinel.primary_host or ""
    own, other = state.tls.records.get(host), state.tls.records.get(named)
    alike = own is None or other is None or _mode(own.sentinel) is _mode(other.redis)
    return is_primary(state, named) and not sentinel.reaches_primary and not alike


def restart_requests(state: ClusterState) -> list[str]:
    """Return the planned hosts that request the restart lock for their Sentinel."""
    return [h for h in state.planned if state.tls.records.get(h, TlsRecord()).restart]


def is_changing_trust(state: ClusterState) -> bool:
    """Whether some Sentinel has yet to load the current CAs or mutual TLS settings."""
    trusted = digest(node_bundle(state))
    sentinels = (state.tls.records[host].sentinel for host in restart_requests(state))
    has_other_cas = any(each and each.authorities != trusted for each in sentinels)
    return has_other_cas or bool(changing_client_auth(state))


def expiry(state: ClusterState) -> float:
    """Return the Unix time at which this unit's certificate expires, or 0 without TLS."""
    record = _own_record(state)
    serves = state.tls.active and Mode.TLS in (_mode(record.redis), _mode(record.sentinel))
    return record.expires if serves else 0.0


def _mode(serves: ServedCertificate | None) -> Mode | None:
    return serves.mode if serves else None


def _own_cas(state: ClusterState) -> tuple[str, ...]:
    """Return the CAs of this unit's current and next certificates."""
    old = _own_record(state)
    material = state.tls.material
    served = {_mode(each) for each in (state.tls.redis, state.tls.sentinel)}
    # If the local Redis or Sentinel was not queried, use the TLS state from the unit databag.
    served |= {_mode(each) for each in (old.redis, old.sentinel) if None in served}
    if material is None:
        return old.authorities if Mode.TLS in (*served, wants(state)) else ()
    certs = {
        node.cert
        for node in (state.tls.redis or old.redis, state.tls.sentinel or old.sentinel)
        if node is not None and node.mode is Mode.TLS
    }
    if certs <= {material.name}:
        return (material.ca,)
    return tuple(sorted({material.ca, *old.authorities}))


def _is_ca_trusted(state: ClusterState) -> bool:
    """Whether every unit trusts the CA of this unit's next certificate."""
    if not state.tls.wanted:
        return True
    material = state.tls.material
    return material is not None and all(
        (r := state.tls.records.get(h)) and digest(material.ca) in r.trusts for h in state.planned
    )


def _latest(state: ClusterState, wanted: Mode) -> ServedCertificate:
    material = state.tls.material
    if wanted is Mode.PLAIN or material is None:
        return PLAIN
    return ServedCertificate(material.name, digest(node_bundle(state)), mutual_tls.stage(state))


def _renewed(state: ClusterState, now: ServedCertificate) -> ServedCertificate:
    """Return a node's TLS configuration with the latest CAs and mutual TLS settings.

    The certificate is replaced only once every unit trusts the new certificate's CA.
    """
    if now.mode is Mode.PLAIN or not bundle(state):
        return now
    material = state.tls.material
    return ServedCertificate(
        cert=material.name if material and _is_ca_trusted(state) else now.cert,
        authorities=digest(node_bundle(state)),
        client_auth=mutual_tls.stage(state),
    )


def needs_certificate(state: ClusterState) -> bool:
    """Whether TLS is enabled, or a local node would start with TLS."""
    at_start = (_mode_at_start(state, node) for node in (c.REDIS, c.SENTINEL))
    return Mode.TLS in (wants(state), *at_start)


def _mode_at_start(state: ClusterState, node: str) -> Mode:
    return _known_mode(state, node) or wants(state)


def _awaits_modes(state: ClusterState) -> bool:
    """Whether to learn before the start if units of another revision use TLS.

    On Juju 3.6 they do not see an ``enable-tls`` that was set with the refresh, or after it. A
    Redis that started with TLS could not sync, and the refresh would wait for it forever.
    """
    is_unknown = _known_mode(state, c.REDIS) is None
    # A new unit sees no record of the earlier ones until they have joined.
    earlier = takewhile(lambda h: h != state.host, state.planned)
    hosts = (set(state.planned) - state.not_joined - {state.host}).union(earlier)
    others = (host for host in hosts if state.rollout.of(host) not in ("", state.rollout.own))
    # Units that want TLS may never have started Redis, and need this refresh to do so.
    records = (state.tls.records.get(h, TlsRecord()) for h in others)
    return state.tls.wanted and is_unknown and any(r.wants is not Mode.TLS for r in records)


def _known_mode(state: ClusterState, node: str) -> Mode | None:
    """Return whether a node starts with TLS or in plain text, or None if nothing tells.

    A node that has run before keeps its last mode. Before TLS is first enabled, no mode is
    recorded. A node without one uses that of the primary's unit, the other local node or any other
    unit.
    """
    own = state.tls.records.get(state.host)
    primary = state.tls.records.get(state.recorded_primary or "")
    modes = [_mode(getattr(record, node)) for record in (own, primary) if record]
    modes += map(_mode, (state.tls.sentinel, state.tls.redis, own.sentinel if own else None))
    modes += (_mode(getattr(state.tls.records.get(h, TlsRecord()), node)) for h in state.planned)
    return next(filter(None, modes), None)


def _at_start(state: ClusterState, node: str) -> ServedCertificate | None:
    """Return a node's TLS configuration at startup, or None if it cannot start yet."""
    if _awaits_modes(state):
        return None
    if _mode_at_start(state, node) is Mode.PLAIN:
        return PLAIN
    if state.tls.material is None:
        # If TLS is being disabled anyway, start in plain text rather than wait for a certificate.
        return PLAIN if wants(state) is Mode.PLAIN else None
    return _latest(state, Mode.TLS)


def transport_mode(state: ClusterState) -> Mode:
    return Mode.EITHER if is_changing(state) else wants(state)


def transport(state: ClusterState) -> Transport:
    covers_hostnames = state.tls.material is not None and state.tls.material.covers_hostnames
    return Transport(
        transport_mode(state),
        bundle(state),
        covers_hostnames,
        state.host,
        certificate=state.tls.clients.internal,
        probes_own_redis=state.tls.has_unrecorded_switch,
    )


# Status messages


def no_certificate(state: ClusterState) -> str | None:
    if state.tls.is_unreadable:
        return messages.NO_CERTIFICATE_FILES
    if state.tls.awaits_issue:
        return messages.NO_CERTIFICATE.format(unit=state.unit(state.host))
    return None


def cannot_start(state: ClusterState) -> str | None:
    """Return a status if Redis cannot start without a certificate, or the others' TLS mode."""
    if _awaits_modes(state):
        return messages.OLD_UNITS_SILENT
    return None if state.own_redis or state.tls.material else no_certificate(state)


def changes(state: ClusterState) -> str | None:
    """Return a status naming the units that are still turning TLS or mutual TLS on or off."""
    late = changing(state).intersection(state.planned)
    if not state.tls.active or not late:
        units = state.units(changing_client_auth(state))
        return messages.CLIENT_AUTH_CHANGES.format(units=units) if units else None
    on_or_off, units = "on" if state.tls.wanted else "off", state.units(late)
    return messages.TLS_CHANGES.format(on_or_off=on_or_off, units=units)
