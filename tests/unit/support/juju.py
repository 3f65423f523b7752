# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A multi-unit harness that runs the whole charm with ``ops.testing``.

Each unit has its own ``Context``. Databags, secrets and services persist between hooks. Redis and
Sentinel come from the fake cluster.
"""

import copy
import dataclasses
import datetime
import json
import shutil
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from msgspec.structs import replace
from ops import hookcmds, testing

import charm
import constants as c
import messages
from context import app_secrets, peers
from core.parsers.options import Config
from core.values.pod import ServiceView
from errors import WorkloadError
from loop import collect, reconciler
from tests.fakes import Cluster
from tests.unit.support.secret_tools import SecretTools
from workload import agent, parallel
from workload.agent import PodAgent
from workload.agent_commands import AgentCommands, WakeService
from workload.container import File, Workload

APP = "redis-k8s"
MODEL = "demo"
MODEL_UUID = "00000000-0000-4000-8000-000000000000"
DOWN_AFTER_MS = Config().down_after_ms
PASSWORDS = {
    "redis-password": "admin-pw",
    "sentinel-password": "sentinel-admin-pw",
    "operator-password": "operator-pw",
    "replication-password": "replication-pw",
    "watcher-password": "watcher-pw",
    "peers-password": "peers-pw",
    "exporter-password": "exporter-pw",
}
MEMORY_BYTES = 2**30
WITHOUT_SERVICE = messages.POD_HOST.format(reason="no service account")
"""The application's status with a client, since these tests have no Kubernetes API by default."""
CHARM = "10+0123456789ab"
"""The charm version that units run by default."""


def _load_declaration(name: str) -> dict[str, Any]:
    """Load a charm YAML file without its descriptions, which slow down every hook."""

    def strip(found: Any) -> Any:
        if not isinstance(found, dict):
            return found
        return {key: strip(value) for key, value in found.items() if key != "description"}

    return strip(yaml.safe_load((Path(charm.__file__).parents[1] / name).read_text()))


DECLARED = {
    "meta": _load_declaration("metadata.yaml"),
    "config": _load_declaration("config.yaml"),
    "actions": _load_declaration("actions.yaml"),
}


def image_of(
    server: str = "redis-server",
    user: str = "redis",
    memory_bytes: int | None = MEMORY_BYTES,
    missing: tuple[str, ...] = (),
) -> set[testing.Exec]:
    """Return the pod agent's exec results for an image with these properties."""
    found = {"server": server, "user": user, "group": user, "missing": missing}
    text = json.dumps({**found, "memoryBytes": memory_bytes or 0})
    # check-volume succeeds: the image's user owns all files.
    usable = testing.Exec([c.AGENT, "check-volume"])
    return {
        usable,
        testing.Exec([c.AGENT, "restrict"]),
        testing.Exec([c.AGENT, "inspect"], stdout=text),
    }


def host(number: int) -> str:
    return f"{APP}-{number}.{APP}-endpoints.{MODEL}.svc.cluster.local"


@dataclass
class Related:
    """A relation with a client application."""

    app: str
    units: dict[int, dict[str, str]]
    """Remote unit databags."""
    local_app_data: dict[str, str] = field(default_factory=dict)
    local_unit_data: dict[int, dict[str, str]] = field(default_factory=dict)
    """Local unit databags, by unit number."""
    remote_app_data: dict[str, str] | None = None
    """Remote application databag for ``valkey-client``; None for the ``redis`` endpoint."""

    @property
    def endpoint(self) -> str:
        return c.CLIENT_RELATION if self.remote_app_data is None else c.VALKEY_RELATION


class _TruthyInt(int):
    """An always truthy unit number; ``ops.testing`` treats ``departing_unit=0`` as unset."""

    def __bool__(self) -> bool:
        return True


class _InlineThread(threading.Thread):
    """Runs in the calling thread; fake nodes never block, so real threads only cost time."""

    def start(self) -> None:
        self.run()


_HELPERS_STATUS = PodAgent.helpers_status


class Juju:
    """A deployed application whose hooks the test runs one at a time."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, size: int):
        self.size = size
        self.leader = 0
        self.dying: set[int] = set()
        self.gone: set[int] = set()
        self.app_data: dict[str, str] = {}
        self.unit_data: dict[int, dict[str, str]] = {n: {} for n in range(size)}
        self.secret: testing.Secret | None = None
        self.client_secrets: tuple[testing.Secret, ...] = ()
        """All secrets other than the application's credentials."""
        self.related: dict[int, Related] = {}
        self.keeps_stored_state = False
        """Whether ``StoredState`` persists between hooks."""
        self._stored_states: dict[int, Any] = {}
        self.config: dict[str, Any] = {}
        self.charms: dict[int, str] = {}
        """Charm version overrides, by unit number."""
        self.containers: dict[tuple[int, str], testing.Container] = {}
        self.cluster = Cluster([host(n) for n in range(size)], APP, down_after_ms=DOWN_AFTER_MS)
        self.cluster.install(monkeypatch)
        self._directory = tmp_path
        self._contexts: dict[int, testing.Context[Any]] = {}
        self._number = 0
        self.requeued = False
        """Whether the last hook requested a follow-up hook."""
        self._related: set[str] = set()
        for number in range(size):
            self.cluster.add(host(number))
        self.service = ServiceView(error="no service account", forbidden=True)
        """The pod agent's report on the primary Service."""
        monkeypatch.setattr(
            PodAgent, "helpers_status", lambda a: replace(_HELPERS_STATUS(a), service=self.service)
        )
        monkeypatch.setattr(parallel, "threading", SimpleNamespace(Thread=_InlineThread))
        monkeypatch.setattr(reconciler, "time", self.cluster)
        clock = SimpleNamespace(time=time.time, monotonic=self.cluster.monotonic)
        monkeypatch.setattr(collect, "time", clock)
        monkeypatch.setattr(peers, "_RESOLV_CONF", tmp_path / "resolv.conf")
        (tmp_path / "resolv.conf").write_text(f"search {MODEL}.svc.cluster.local cluster.local\n")
        (tmp_path / "pod-agent").touch()
        monkeypatch.setattr(agent, "_AGENT", tmp_path / "pod-agent")
        monkeypatch.setattr(WakeService, "notify_later", self._notify_later)
        monkeypatch.setattr(
            PodAgent, "hand_over", lambda _, *hosts: self.cluster.hand_over(*hosts)
        )
        monkeypatch.setattr(
            PodAgent, "prepare_failover", lambda _, asked: self.cluster.best(asked["permitted"])
        )
        monkeypatch.setattr(AgentCommands, "write_as_user", lambda _, *f: self._write(File(*f)))
        monkeypatch.setattr(PodAgent, "sentinel_conf", lambda _: self._sentinel_conf())
        self._secret_tools = SecretTools()
        monkeypatch.setattr(app_secrets, "hookcmds", self._secret_tools)
        monkeypatch.setattr(hookcmds, "secret_get", self._secret_tools.secret_get)
        # ops.testing does not mock goal-state.
        monkeypatch.setattr(hookcmds, "goal_state", self._goal_state)
        monkeypatch.setattr(Workload, "start", self._on_start(Workload.start))
        monkeypatch.setattr(Workload, "stop", self._on_stop(Workload.stop))
        monkeypatch.setattr(Workload, "restart", self._on_restart)

    def set_container(self, number: int, name: str, **changes: Any) -> None:
        self.containers[number, name] = dataclasses.replace(
            self.container(number, name), **changes
        )

    def form(self) -> Juju:
        """Put the application in a stable state without running its bootstrap."""
        self.cluster.form()
        self.app_data = {
            "leader-host": host(0),
            "initialised": "true",
            "units": " ".join(host(n) for n in range(self.size)),
            "charm": CHARM,
        }
        self.secret = testing.Secret(dict(PASSWORDS), label="credentials", owner="app")
        self.cluster.client_host = None
        for number in range(self.size):
            self.update_status(number)
        return self

    def copy_from(self, other: Juju) -> Juju:
        """Take over a copy of a formed application's state, which is faster than ``form``."""
        shutil.copytree(other._directory, self._directory, dirs_exist_ok=True)
        state = copy.deepcopy((other.app_data, other.unit_data, other.secret))
        self.app_data, self.unit_data, self.secret = state
        vars(self.cluster).update(vars(copy.deepcopy(other.cluster)))
        for key, container in other.containers.items():
            self.containers[key] = dataclasses.replace(
                container, mounts=self.container(*key).mounts
            )
        return self

    # Events

    def update_status(self, number: int, **changes: Any) -> testing.State:
        return self.run(number, lambda on, _: on.update_status(), **changes)

    def config_changed(self, number: int, **changes: Any) -> testing.State:
        return self.run(number, lambda on, _: on.config_changed(), **changes)

    def first_hook(self, number: int) -> testing.State:
        """Run the first hook that the charm handles on a new unit."""
        is_leader = number == self.leader
        return self.run(
            number, lambda on, _: on.leader_elected() if is_leader else on.config_changed()
        )

    def peers_changed(self, number: int, by: int) -> testing.State:
        def event(on: Any, state: testing.State) -> Any:
            return on.relation_changed(self.peers(state), remote_unit=by)

        return self.run(number, event)

    def departed(self, number: int, departing: int, **changes: Any) -> testing.State:
        # On a departing unit, the remote unit is a peer and the departing unit is itself.
        seen = (
            departing if departing != number else next(n for n in range(self.size) if n != number)
        )

        def event(on: Any, state: testing.State) -> Any:
            leaver = _TruthyInt(departing)
            return on.relation_departed(self.peers(state), remote_unit=seen, departing_unit=leaver)

        return self.run(number, event, **changes)

    def depart_and_stop(self, number: int) -> testing.State:
        """Run a departing unit's last peer-departed hook, then ``stop`` without the relation.

        Juju ends the peer relation before ``stop`` if the unit agent has restarted.
        """
        (relation,) = self.state(number).get_relations(c.PEER_RELATION)
        alone = dataclasses.replace(relation, peers_data={})  # type: ignore[type-var]
        self.departed(number, number, relations={alone, *self._clients(number)})
        return self.run(number, lambda on, _: on.stop(), relations=self._clients(number))

    def client_event(self, number: int, kind: str, relation_id: int, **more: Any) -> testing.State:
        """Run a hook of a client relation."""

        def event(on: Any, state: testing.State) -> Any:
            relation = state.get_relation(relation_id)
            return getattr(on, f"relation_{kind}")(relation, **more)

        return self.run(number, event)

    def stop(self, number: int) -> testing.State:
        return self.run(number, lambda on, _: on.stop())

    def action(self, number: int, name: str, **params: Any) -> dict[str, Any]:
        """Run an action and return its results; raises testing.ActionFailed."""
        self.run(number, lambda on, _: on.action(name, params=params))
        return self.context(number).action_results or {}

    def run(
        self, number: int, event: Callable[[Any, testing.State], Any], **changes: Any
    ) -> testing.State:
        """Run one hook and persist its output state."""
        context, state = self.context(number), self.state(number, **changes)
        (self._charm_dir(number) / "version").write_text(self.charms.get(number, CHARM))
        self._number = number
        self.requeued = False
        self._related = {each.endpoint for each in state.relations}
        self.cluster.client_host = host(number)
        with context(event(context.on, state), state) as manager:
            self._secret_tools.model = manager.charm.model
            after = manager.run()
        self.cluster.client_host = None
        self._persist(number, after)
        return after

    # Juju state

    def context(self, number: int) -> testing.Context[Any]:
        if number not in self._contexts:
            root = self._charm_dir(number)
            root.mkdir(exist_ok=True)
            self._contexts[number] = testing.Context(
                charm.RedisK8sCharm, **DECLARED, app_name=APP, unit_id=number, charm_root=root
            )
        return self._contexts[number]

    def _charm_dir(self, number: int) -> Path:
        return self._directory / f"charm-{number}"

    def state(self, number: int, **changes: Any) -> testing.State:
        others = {n: self.unit_data[n] for n in range(self.size) if n not in {number, *self.gone}}
        relation = testing.PeerRelation(
            c.PEER_RELATION,
            id=0,
            local_app_data=self.app_data,
            local_unit_data=self.unit_data[number],
            peers_data=others,  # type: ignore[arg-type]
        )
        defaults: dict[str, Any] = {
            "leader": number == self.leader,
            "planned_units": self.size - len(self.gone | self.dying),
            "model": testing.Model(name=MODEL, uuid=MODEL_UUID),
            "relations": {relation, *self._clients(number)},
            "containers": {self.container(number, name) for name in (c.REDIS, c.SENTINEL)},
            "storages": {testing.Storage(c.STORAGE, index=0)},
            "secrets": {*([self.secret] if self.secret else ()), *self.client_secrets},
            "config": self.config,
            "stored_states": self._stored_states.get(number, frozenset()),
        }
        return testing.State(**{**defaults, **changes})

    def _clients(self, number: int) -> list[testing.Relation]:
        return [
            testing.Relation(
                each.endpoint,
                id=relation_id,
                remote_app_name=each.app,
                remote_app_data=dict(each.remote_app_data or {}),
                remote_units_data=dict(each.units),  # type: ignore[arg-type]
                local_app_data=dict(each.local_app_data),
                local_unit_data=dict(each.local_unit_data.get(number, {})),
            )
            for relation_id, each in self.related.items()
        ]

    def container(self, number: int, name: str) -> testing.Container:
        if (number, name) not in self.containers:
            mounts = {}
            for label, location, owner in (
                ("etc", c.CONFIG_DIR, name),
                ("data", c.STORAGE_DIR, "both"),
            ):
                source = self._directory / str(number) / owner / label
                source.mkdir(parents=True, exist_ok=True)
                mounts[label] = testing.Mount(location=location, source=source)
            fresh = testing.Container(name, can_connect=True, execs=image_of(), mounts=mounts)
            self.containers[number, name] = fresh
        return self.containers[number, name]

    @staticmethod
    def peers(state: testing.State) -> Any:
        (relation,) = state.get_relations(c.PEER_RELATION)
        return relation

    def _persist(self, number: int, after: testing.State) -> None:
        relations = after.get_relations(c.PEER_RELATION)
        if relations:
            self.unit_data[number] = dict(relations[0].local_unit_data)
            if number == self.leader:
                self.app_data = dict(relations[0].local_app_data)
        if number == self.leader:
            secrets = {secret.label: secret for secret in after.secrets}
            self.secret = secrets.pop(c.SECRET_LABEL, None)
            self.client_secrets = tuple(secrets.values())
        if self.keeps_stored_state:
            self._stored_states[number] = after.stored_states
        for relation in after.relations:
            if relation.id not in self.related:
                continue
            each = self.related[relation.id]
            each.local_unit_data[number] = dict(relation.local_unit_data)
            if number == self.leader:
                each.local_app_data = dict(relation.local_app_data)
        for name in (c.REDIS, c.SENTINEL):
            self.containers[number, name] = after.get_container(name)
        if self.path(number, c.REDIS, c.CLUSTER_JSON).exists():
            known = self.agent_config(number, c.REDIS)
            self.cluster.redises[host(number)].peers = tuple(known["peers"])

    def _goal_state(self) -> hookcmds.GoalState:
        now = datetime.datetime.now(datetime.UTC)
        units = {
            f"{APP}/{n}": hookcmds.Goal(status="dying" if n in self.dying else "active", since=now)
            for n in range(self.size)
            if n not in self.gone
        }
        return hookcmds.GoalState(units=units, relations=dict.fromkeys(self._related, {}))

    # Pebble state

    # ops.testing executes no commands, so the methods below simulate the pod agent.

    def _write(self, file: File) -> None:
        path = self.path(self._number, c.SENTINEL, file.path)
        if file.path == c.EMPTY_PRIMARY_PERMIT:
            path = self.path(self._number, c.REDIS, file.path)
        path.parent.mkdir(exist_ok=True)
        path.write_text(file.text)

    def _notify_later(self, units: int | None = None) -> None:
        active = self.services(self._number, c.SENTINEL) | self.services(self._number, c.REDIS)
        if c.HELPERS_SERVICE not in active:
            raise WorkloadError("the wake service is not running")
        self.requeued = True

    def _sentinel_conf(self) -> str:
        return self.file(self._number, c.SENTINEL, c.SENTINEL_CONF)

    def _on_start(self, start: Callable[..., None]) -> Callable[..., None]:
        def started(workload: Workload, service: str) -> None:
            start(workload, service)
            # The fake cluster has a single operator password; take it from the rendered files.
            self.cluster.password = self.agent_config(self._number, workload.name)["password"]
            if service == c.SENTINEL:
                conf = self.file(self._number, c.SENTINEL, c.SENTINEL_CONF).split("\n")
                words = next(line.split() for line in conf if "sentinel monitor" in line)
                self.cluster.start_sentinel(host(self._number), words[3], int(words[5]))
            elif service == c.REDIS:
                node = self.cluster.redises[host(self._number)]
                permit = self.path(self._number, c.REDIS, c.EMPTY_PRIMARY_PERMIT)
                node.may_start_empty = permit.exists()
                node.peers = tuple(
                    host(n) for n in range(self.size) if n not in self.dying | self.gone
                )
                conf = self.file(self._number, c.REDIS, c.REDIS_CONF).splitlines()
                node.file = {
                    name: value
                    for name, _, value in (line.partition(" ") for line in conf)
                    if name == "databases" or name.startswith("tls-")
                }
                self.cluster.start_redis(host(self._number))

        return started

    def _on_stop(self, stop: Callable[..., None]) -> Callable[..., None]:
        def stopped(workload: Workload, *services: str) -> None:
            stop(workload, *services)
            self.cluster.kill(host(self._number), *services)

        return stopped

    @staticmethod
    def _on_restart(workload: Workload, *services: str, wait_s: float = 0) -> None:
        if workload.name == c.REDIS:
            workload.stop(*services)
            workload.start(c.REDIS)

    def path(self, number: int, container: str, path: str) -> Path:
        """Return the local path of a file in a container."""
        for mount in self.container(number, container).mounts.values():
            if path.startswith(str(mount.location)):
                return Path(mount.source) / Path(path).relative_to(str(mount.location))
        raise ValueError(path)

    def file(self, number: int, container: str, path: str) -> str:
        return self.path(number, container, path).read_text()

    def agent_config(self, number: int, container: str) -> dict[str, Any]:
        """Return the pod agent's configuration (cluster.json) in a container."""
        return json.loads(self.file(number, container, c.CLUSTER_JSON))

    def services(self, number: int, container: str) -> set[str]:
        statuses = self.container(number, container).service_statuses
        return {name for name, status in statuses.items() if status.value == "active"}
