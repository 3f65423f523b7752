# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Renders the configuration files and Pebble layers of both containers from a state."""

import functools
import json
import pathlib
from collections.abc import Mapping
from typing import TYPE_CHECKING

from msgspec import to_builtins
from msgspec.structs import asdict
from ops.pebble import CheckDict, LayerDict, LogTargetDict, ServiceDict

import constants as c
from core.acl_policy import module_rules
from core.acl_policy.acl import Credentials, keyed_digest
from core.acl_policy.commands import Server
from core.state import ClusterState
from core.values.access import PLAIN, ClientAuth, Mode, ServedCertificate, digest, tls_settings
from core.values.base import replace
from core.values.guarantees import UNKNOWN_VERSION
from core.values.pod import Image
from decisions.data import standby
from decisions.monitoring.logs_and_dashboards import SendLogs
from decisions.security import mutual_tls, tls_rollout
from decisions.settings import redis_config, server_setup
from decisions.settings.redis_config import max_lag_s, min_replicas, pause_ms, start_down_after_ms
from decisions.sizes import sizing
from workload.container import File

if TYPE_CHECKING:
    import jinja2

_TEMPLATES = pathlib.Path(__file__).parents[2] / "templates"
_HELPERS = {
    c.REDIS: f"linger 'wake-charm {c.REDIS} {c.SENTINEL}'",
    c.SENTINEL: f"linger 'wake-charm {c.SENTINEL}' keep-names keep-service",
}
"""The pod agent's commands that run as root. For safety, they read only root-owned files."""


def fingerprint(state: ClusterState) -> str:
    """Return a digest of all values from which the config files and Pebble layers are rendered.

    Those values include password hashes, and the digest is visible in the Pebble plan. An HMAC is
    used so that the digest cannot help to guess a password.
    """
    credentials = _credentials(state)
    # These fields do not affect any file.
    config = replace(
        state.config, more_databases=0, is_recorded=False, accepted={}, recorded={}, problem=None
    )
    topology = (state.master_name, state.host, state.planned, sorted(state.leaving))
    settings = (config, state.setup.recorded, sizing.is_cache_shrinking(state), state.plain_port)
    roles = (state.standby.epoch, standby.agent_source(state), _quorum_activation(state))
    passwords = [
        (entry.name, entry.digests, entry.rights)
        for kind in (c.REDIS, c.SENTINEL)
        for entry in credentials.acl(kind)
    ]
    transport = (
        tls_rollout.redis_tls(state),
        tls_rollout.sentinel_tls(state),
        tls_rollout.bundle(state),
        tls_rollout.transport_mode(state).value,
        state.tls.active,
        state.tls.material and state.tls.material.name,
    )
    if _client_certificate(state):
        transport = (*transport, tls_rollout.node_bundle(state), _client_certificate(state))
    return _seal(state, repr((topology, settings, roles, passwords, transport)))


def owner_mark(state: ClusterState) -> str:
    """Return a token that shows that a ``sentinel.conf`` belongs to this unit and deployment."""
    return _seal(state, state.host)


def _seal(state: ClusterState, text: str) -> str:
    return keyed_digest(_credentials(state).seal, text)[:32]


def redis_files(
    state: ClusterState, image: Image, server: Server | None = None, version: str = UNKNOWN_VERSION
) -> tuple[File, ...]:
    """Return the ``redis`` container's files for a Redis with these commands and this version."""
    served = _served(state)
    has_tls = served.mode is Mode.TLS
    serves = tls_settings(served, state.plain_port) if has_tls else {"port": c.REDIS_PORT}
    modules = server_setup.files_to_load(state, image.modules)
    users = module_rules.acl_file(_credentials(state), bool(modules), server)
    settings = state.setup.settings_for(version)
    conf = _render("redis.conf.j2", state, serves=serves, modules=modules, settings=settings)
    return (
        File(c.REDIS_CONF, conf),
        File(c.USERS_ACL, _render("users.acl.j2", state, users=users)),
        *_tls_files(state),
        # Write cluster.json last, because the pod agent reacts to that file immediately.
        File(c.CLUSTER_JSON, _cluster_json(state, image)),
    )


def sentinel_files(state: ClusterState, image: Image) -> tuple[File, ...]:
    """Return the ``sentinel`` container's files, except the ``sentinel.conf`` on the volume.

    At startup, Sentinel uses a longer ``down-after-milliseconds`` than configured. The primary's
    pod may be starting at the same time, and that must not cause a failover.
    """
    startup = replace(state.config, down_after_ms=start_down_after_ms(state))
    base = sentinel_conf(replace(state, config=startup), state.recorded_primary or state.host)
    return (
        File(c.SENTINEL_BASE, base.text),
        *_tls_files(state),
        File(c.CLUSTER_JSON, _cluster_json(state, image)),
    )


def sentinel_conf(state: ClusterState, primary: str) -> File:
    """Return this unit's initial ``sentinel.conf``."""
    replicas = _likely_replicas(state, primary)
    text = _render("sentinel.conf.j2", state, primary=primary, replicas=replicas)
    return File(c.SENTINEL_CONF, text, mode=0o600)


def _likely_replicas(state: ClusterState, primary: str) -> list[str]:
    """Return the hosts to preconfigure as known replicas in a new Sentinel.

    Sentinel normally discovers replicas by asking the primary. If the primary is down, a new
    Sentinel would know no replica to promote. Its failover attempt would fail, and would delay the
    attempts of the other Sentinels.
    """
    if not state.initialised:
        return []
    return [h for h in state.planned if h != primary and h not in state.not_joined]


def redis_layer(state: ClusterState, image: Image) -> LayerDict:
    services: dict[str, ServiceDict] = {
        c.REDIS: _service("Redis", "run-redis", image.user, image.group),
        c.EXPORTER_SERVICE: _service("Metrics", "serve-metrics", image.user, image.group),
    }
    checks: dict[str, CheckDict] = {
        c.DATA_CHECK: {
            "override": "replace",
            # An "alive" check would kill the container while Redis loads a large dataset.
            "level": "ready",
            "period": "2s",
            "timeout": "3s",
            # Tolerate one failure, so that a quick restart does not drop the pod from Services.
            "threshold": 2,
            "http": {"url": f"http://127.0.0.1:{c.READINESS_PORT}/readyz"},
        }
    }
    return {**_layer(state, c.REDIS, image, services), "checks": checks}


def sentinel_layer(state: ClusterState, image: Image) -> LayerDict:
    services = {c.SENTINEL: _service("Sentinel", "run-sentinel", image.user, image.group)}
    return _layer(state, c.SENTINEL, image, services)


def log_layer(state: ClusterState, step: SendLogs) -> LayerDict:
    """Return the Pebble layer that sends the logs of a container to Loki."""
    topology = {**state.topology, "unit": state.unit(state.host), "charm": state.charm}
    labels = {
        "product": "Juju",
        "charm": state.charm,
        "job": f"juju_{state.instance}",
        **{f"juju_{key}": text for key, text in topology.items()},
    }
    # Pebble cannot remove a log target, so disable the existing targets with "-all" instead.
    loki: LogTargetDict = {"override": "replace", "type": "loki"}
    targets: dict[str, LogTargetDict] = {}
    for name, url in state.containers[step.container].log_targets.items():
        targets[name] = {**loki, "location": url, "services": ["-all"]}
    for name, url in step.targets:
        targets[name] = {**loki, "location": url, "services": ["all"], "labels": labels}
    return {"log-targets": targets}


def _layer(
    state: ClusterState, container: str, image: Image, services: dict[str, ServiceDict]
) -> LayerDict:
    helpers: ServiceDict = {
        # Store a digest of the configuration in the service's summary field, so that later hooks
        # can tell whether this container's files are up to date.
        **_service(fingerprint(state), f"run-helpers {_HELPERS[container]}"),
        "environment": {c.MEMORY_MARK: str(image.memory_bytes or "")},
    }
    return {"summary": "redis-k8s", "services": {**services, c.HELPERS_SERVICE: helpers}}


def _service(summary: str, command: str, user: str = "root", group: str = "root") -> ServiceDict:
    return {
        "override": "replace",
        "summary": summary,
        "command": f"{c.AGENT} {command}",
        "startup": "enabled",
        "user": user,
        "group": group,
        "on-success": "restart",
        "on-failure": "restart",
        # Restart quickly to limit downtime. This is safe because the pod agent checks whether
        # Redis should be a primary or a replica before starting it.
        "backoff-delay": "100ms",
        "backoff-limit": "5s",
        "kill-delay": f"{c.PEBBLE_KILL_DELAY_S}s",
    }


def _cluster_json(state: ClusterState, image: Image) -> str:
    """Return the pod agent's configuration. The Go type ``config.Cluster`` describes the keys."""
    bundle = tls_rollout.bundle(state)
    authorities = f"{c.TLS_DIR}/ca-{digest(bundle)}.pem" if bundle else ""
    address = _local_url(state, c.REDIS_PORT, _served(state).mode is Mode.TLS)
    # Allow both schemes for Sentinel, because it turns TLS on or off later than Redis.
    sentinels = [_local_url(state, c.SENTINEL_PORT, has_tls=False)]
    if state.tls.material:
        sentinels.append(_local_url(state, c.SENTINEL_PORT, has_tls=True))
    exporter = {
        "listen": f":{c.EXPORTER_PORT}",
        "address": address,
        "user": c.EXPORTER_USER,
        "password": _credentials(state)[c.EXPORTER_USER],
        "sentinels": sentinels,
        "certificate": _files_of(_served(state)) | {"caFile": authorities},
        # Skip hostname verification on loopback, where traffic never leaves the pod. A certificate
        # supplied by the operator may not include this host's name.
        "skipVerify": address.startswith("rediss://127"),
        "keys": [asdict(each) for each in state.config.metrics_keys] or None,
    }
    cluster = {
        "app": state.app,
        "server": image.server,
        "host": state.host,
        "peers": state.planned,
        "leaving": tuple(sorted(state.leaving)),
        "masterName": state.master_name,
        "local": "127.0.0.1",
        "redisPort": c.REDIS_PORT,
        "sentinelPort": c.SENTINEL_PORT,
        "plainPort": state.plain_port or None,
        "user": c.OPERATOR_USER,
        "password": _credentials(state)[c.OPERATOR_USER],
        "sentinelUser": c.SENTINEL_USER,
        "peersUser": c.PEERS_USER,
        "systemUsers": c.OWN_USERS,
        "reservedClients": c.CLIENTS_ROOM,
        "tls": tls_rollout.transport_mode(state).value if state.tls.active else "never",
        "caFile": authorities,
        "persistence": state.config.persistence,
        "continuousBackup": state.config.continuous_backup or None,
        "minReplicas": min_replicas(state),
        "maxLag": max_lag_s(state),
        "pauseMS": pause_ms(state),
        "pauseAfter": state.config.pause_after,
        "downAfterMS": state.config.down_after_ms,
        "sentinel": _files_of(tls_rollout.sentinel_tls(state) or PLAIN),
        "metrics": _without_none(exporter),
        "maxMemory": {
            "bytes": sizing.maxmemory_bytes(state, image.memory_bytes),
            "percent": state.config.memory_percent or 0,
        },
        "standbyEpoch": state.standby.epoch or None,
        "source": to_builtins(standby.agent_source(state)),
        "failoverQuorum": _quorum_activation(state),
        "clientCert": c.CLIENT_CERT if _client_certificate(state) else None,
        "clientMemoryOverrides": redis_config.client_memory_overrides(state) or None,
        "memoryBytes": state.config.memory_bytes or None,
        "millicores": state.config.millicores or None,
    }
    return json.dumps(_without_none(cluster), indent=2)


def _without_none(fields: Mapping[str, object]) -> dict[str, object]:
    return {key: value for key, value in fields.items() if value is not None}


def _quorum_activation(state: ClusterState) -> str | None:
    """Return an ID that is new each time ``failover-quorum`` is enabled; None if disabled.

    The ID also differs between applications, because another application may reuse the volume.
    """
    number = state.failover_quorum.activation
    return _seal(state, f"failover-quorum {number}")[:8] if number else None


def _files_of(served: ServedCertificate) -> dict[str, object]:
    if served.mode is Mode.PLAIN:
        return {"text": str(served)}
    files = {
        "text": str(served),
        "cert": f"{served.cert_dir}/cert.pem",
        "key": f"{served.cert_dir}/key.pem",
        "caFile": f"{c.TLS_DIR}/ca-{served.authorities}.pem",
        "clientCert": None if served.client_auth is ClientAuth.OFF else c.CLIENT_CERT,
        "requiresClientCert": served.requires_client_cert or None,
    }
    return _without_none(files)


def _served(state: ClusterState) -> ServedCertificate:
    """Return the desired TLS configuration of Redis, which the exporter shares."""
    return tls_rollout.redis_tls(state) or PLAIN


def _local_url(state: ClusterState, port: int, has_tls: bool) -> str:
    """Return the exporter's address for a local server; by name, if the certificate has it."""
    is_named = has_tls and state.tls.material and state.tls.material.covers_hostnames
    return f"{'rediss' if has_tls else 'redis'}://{state.host if is_named else '127.0.0.1'}:{port}"


def _client_certificate(state: ClusterState) -> str:
    """Return this pod's client certificate and key; empty without mutual TLS.

    The pod agent presents the first certificate in the file, and accepts each of them.
    """
    internal = state.tls.clients.internal
    is_on = internal and mutual_tls.stage(state) is not ClientAuth.OFF
    return internal.accepted + internal.key if internal and is_on else ""


def _tls_files(state: ClusterState) -> tuple[File, ...]:
    """Return the TLS files to write: the CA bundles and this unit's certificates and keys."""
    bundles = dict.fromkeys((tls_rollout.node_bundle(state), tls_rollout.bundle(state)))
    files = [File(f"{c.TLS_DIR}/ca-{digest(each)}.pem", each) for each in bundles if each]
    if client := _client_certificate(state):
        files.append(File(c.CLIENT_CERT, client))
    material = state.tls.material
    if material is not None:
        directory = f"{c.TLS_DIR}/{material.name}"
        files += [
            File(f"{directory}/cert.pem", material.cert),
            File(f"{directory}/key.pem", material.key),
        ]
    return tuple(files)


@functools.cache
def _template(name: str) -> jinja2.Template:
    # Imported lazily: few hooks write files.
    import jinja2

    return jinja2.Environment(
        loader=jinja2.FileSystemLoader(_TEMPLATES),
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        keep_trailing_newline=True,
    ).get_template(name)


def _render(name: str, state: ClusterState, **values: object) -> str:
    values |= {"state": state, "credentials": _credentials(state)}
    return _template(name).render(c=c, redis_config=redis_config, **values)


def _credentials(state: ClusterState) -> Credentials:
    if state.credentials is None:
        raise ValueError("nothing is rendered before there are passwords")
    return state.credentials
