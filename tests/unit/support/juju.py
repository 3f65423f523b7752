# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Juju and Pebble know of an application, around ``ops.testing``.

One ``Context`` a unit. What a hook leaves behind (databags, the secret, services) is what the next
one finds; Redis and Sentinel are those of the in-memory cluster.
"""

from __future__ import annotations

import datetime
import json
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ops import hookcmds, testing

import charm
import constants as c
from core.options import Config
from core.pod import ServiceView
from errors import WorkloadError
from loop import reconciler
from model import app_secrets, peers
from tests.fakes import Cluster
from tests.unit.support.secret_tools import SecretTools
from workload import agent
from workload.agent import PodAgent
from workload.agent_commands import AgentCommands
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
CHARM = "0123456789ab"
"""By which all units run."""


def _declared(name: str) -> dict[str, Any]:
    """Return a file of the charm without its prose, which ops.testing would copy in each hook."""

    def bare(found: Any) -> Any:
        if not isinstance(found, dict):
            return found
        return {key: bare(value) for key, value in found.items() if key != "description"}

    return bare(yaml.safe_load((Path(charm.__file__).parents[1] / name).read_text()))


DECLARED = {
    "meta": _declared("metadata.yaml"),
    "config": _declared("config.yaml"),
    "actions": _declared("actions.yaml"),
}


def image_of(
    server: str = "redis-server",
    user: str = "redis",
    memory_bytes: int | None = MEMORY_BYTES,
    missing: tuple[str, ...] = (),
) -> set[testing.Exec]:
    """Return what the pod agent answers to the charm in a container of an image."""
    found = {"server": server, "user": user, "group": user, "missing": missing}
    text = json.dumps({**found, "memory": memory_bytes or 0})
    # On the volume all belongs to the user.
    usable = testing.Exec([c.AGENT, "check-volume"])
    return {usable, testing.Exec([c.AGENT, "inspect"], stdout=text)}


def host(number: int) -> str:
    return f"{APP}-{number}.{APP}-endpoints.{MODEL}.svc.cluster.local"


@dataclass
class Related:
    """A relation with an application that uses Redis."""

    app: str
    units: dict[int, dict[str, str]]
    """What its units say."""
    told: dict[str, str] = field(default_factory=dict)
    said: dict[int, dict[str, str]] = field(default_factory=dict)
    """By the number of a unit of ours."""
    asks: dict[str, str] | None = None
    """What its application asks for by ``valkey-client``; None: it is related by ``redis``."""

    @property
    def endpoint(self) -> str:
        return c.CLIENT_RELATION if self.asks is None else c.VALKEY_RELATION


class _Number(int):
    """The number of a unit that leaves; ``ops.testing`` takes 0 for none."""

    def __bool__(self) -> bool:
        return True


class Juju:
    """An application, from its first hook on."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, size: int):
        self.size = size
        self.leader = 0
        self.dying: set[int] = set()
        self.gone: set[int] = set()
        self.app_data: dict[str, str] = {}
        self.unit_data: dict[int, dict[str, str]] = {n: {} for n in range(size)}
        self.secret: testing.Secret | None = None
        self.client_secrets: tuple[testing.Secret, ...] = ()
        """What clients were given, by relation."""
        self.related: dict[int, Related] = {}
        self.remembers = False
        """Units keep from one hook to the next what is lost with their pods."""
        self._remembered: dict[int, Any] = {}
        self.config: dict[str, Any] = {}
        self.charms: dict[int, str] = {}
        """By unit: by which it runs, if by another."""
        self.containers: dict[tuple[int, str], testing.Container] = {}
        self.cluster = Cluster([host(n) for n in range(size)], APP, down_after_ms=DOWN_AFTER_MS)
        self.cluster.install(monkeypatch)
        self.cluster.tends = True
        self._directory = tmp_path
        self._contexts: dict[int, testing.Context[Any]] = {}
        self._number = 0
        self.asked_again = False
        """The last hook has asked for another one."""
        self._related: set[str] = set()
        for number in range(size):
            self.cluster.add(host(number))
        self.service = ServiceView(error="no service account", forbidden=True)
        """What the pod agent reports of the primary Service."""
        monkeypatch.setattr(PodAgent, "service_report", lambda _: self.service)
        monkeypatch.setattr(reconciler, "time", self.cluster)
        monkeypatch.setattr(peers, "_RESOLV_CONF", tmp_path / "resolv.conf")
        (tmp_path / "resolv.conf").write_text(f"search {MODEL}.svc.cluster.local cluster.local\n")
        (tmp_path / "pod-agent").touch()
        monkeypatch.setattr(agent, "_AGENT", tmp_path / "pod-agent")
        monkeypatch.setattr(PodAgent, "notify_later", self._notify_later)
        monkeypatch.setattr(
            PodAgent, "hand_over", lambda _, *hosts: self.cluster.hand_over(*hosts)
        )
        monkeypatch.setattr(AgentCommands, "write_as_user", lambda _, *f: self._write(File(*f)))
        monkeypatch.setattr(PodAgent, "sentinel_conf", lambda _: self._sentinel_conf())
        self._secret_tools = SecretTools()
        monkeypatch.setattr(app_secrets, "hookcmds", self._secret_tools)
        # ops.testing knows no goal-state.
        monkeypatch.setattr(hookcmds, "goal_state", self._goal_state)
        monkeypatch.setattr(Workload, "start", self._on_start(Workload.start))
        monkeypatch.setattr(Workload, "stop", self._on_stop(Workload.stop))
        monkeypatch.setattr(Workload, "restart", self._on_restart)

    def set_container(self, number: int, name: str, **changes: Any) -> None:
        self.containers[number, name] = replace(self.container(number, name), **changes)

    def form(self) -> Juju:
        """Put the application at rest, as if it had been there for long."""
        self.cluster.form()
        self.cluster.eventually(self.cluster.is_at_rest, "at rest")
        self.app_data = {
            "leader-host": host(0),
            "initialised": "true",
            "units": " ".join(host(n) for n in range(self.size)),
            "charm": CHARM,
        }
        self.secret = testing.Secret(dict(PASSWORDS), label="credentials", owner="app")
        self.cluster.asker = None
        for number in range(self.size):
            self.update_status(number)
        return self

    # Events

    def update_status(self, number: int) -> testing.State:
        return self.run(number, lambda on, _: on.update_status())

    def begin(self, number: int) -> testing.State:
        """Run the first hook of a unit that the charm does not sleep through."""
        leads = number == self.leader
        return self.run(
            number, lambda on, _: on.leader_elected() if leads else on.config_changed()
        )

    def changed(self, number: int, by: int) -> testing.State:
        def event(on: Any, state: testing.State) -> Any:
            return on.relation_changed(self.peers(state), remote_unit=by)

        return self.run(number, event)

    def departed(self, number: int, who: int, **changes: Any) -> testing.State:
        # A unit that leaves sees each of its peers depart, and itself as the one that does.
        seen = who if who != number else next(n for n in range(self.size) if n != number)

        def event(on: Any, state: testing.State) -> Any:
            leaver = _Number(who)
            return on.relation_departed(self.peers(state), remote_unit=seen, departing_unit=leaver)

        return self.run(number, event, **changes)

    def ended(self, number: int) -> testing.State:
        """Run the last hook of the peers in a unit that leaves, and what Juju may make of it.

        Nobody is left in the relation, which ends before ``stop`` if the agent has started anew.
        """
        (relation,) = self.state(number).get_relations(c.PEER_RELATION)
        alone = replace(relation, peers_data={})  # type: ignore[type-var]
        self.departed(number, number, relations={alone, *self._clients(number)})
        return self.run(number, lambda on, _: on.stop(), relations=self._clients(number))

    def client(self, number: int, kind: str, relation_id: int, **more: Any) -> testing.State:
        """Run a hook of a relation with an application that uses Redis."""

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
        """Run one hook and keep what it leaves behind."""
        context, state = self.context(number), self.state(number, **changes)
        (self._charm_dir(number) / "version").write_text(self.charms.get(number, CHARM))
        self._number = number
        self.asked_again = False
        self._related = {each.endpoint for each in state.relations}
        self.cluster.asker = host(number)
        with context(event(context.on, state), state) as manager:
            self._secret_tools.model = manager.charm.model
            after = manager.run()
        self.cluster.asker = None
        self._keep(number, after)
        return after

    # Juju's side

    def context(self, number: int) -> testing.Context[Any]:
        if number not in self._contexts:
            place = self._charm_dir(number)
            place.mkdir(exist_ok=True)
            self._contexts[number] = testing.Context(
                charm.RedisK8sCharm, **DECLARED, app_name=APP, unit_id=number, charm_root=place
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
        whole: dict[str, Any] = {
            "leader": number == self.leader,
            "planned_units": self.size - len(self.gone | self.dying),
            "model": testing.Model(name=MODEL, uuid=MODEL_UUID),
            "relations": {relation, *self._clients(number)},
            "containers": {self.container(number, name) for name in (c.REDIS, c.SENTINEL)},
            "storages": {testing.Storage(c.STORAGE, index=0)},
            "secrets": {*([self.secret] if self.secret else ()), *self.client_secrets},
            "config": self.config,
            "stored_states": self._remembered.get(number, frozenset()),
        }
        return testing.State(**{**whole, **changes})

    def _clients(self, number: int) -> list[testing.Relation]:
        return [
            testing.Relation(
                each.endpoint,
                id=relation_id,
                remote_app_name=each.app,
                remote_app_data=dict(each.asks or {}),
                remote_units_data=dict(each.units),  # type: ignore[arg-type]
                local_app_data=dict(each.told),
                local_unit_data=dict(each.said.get(number, {})),
            )
            for relation_id, each in self.related.items()
        ]

    def container(self, number: int, name: str) -> testing.Container:
        if (number, name) not in self.containers:
            mounts = {}
            for label, location, whose in (
                ("etc", c.CONFIG_DIR, name),
                ("data", c.STORAGE_DIR, "both"),
            ):
                source = self._directory / str(number) / whose / label
                source.mkdir(parents=True, exist_ok=True)
                mounts[label] = testing.Mount(location=location, source=source)
            fresh = testing.Container(name, can_connect=True, execs=image_of(), mounts=mounts)
            self.containers[number, name] = fresh
        return self.containers[number, name]

    @staticmethod
    def peers(state: testing.State) -> Any:
        (relation,) = state.get_relations(c.PEER_RELATION)
        return relation

    def _keep(self, number: int, after: testing.State) -> None:
        relations = after.get_relations(c.PEER_RELATION)
        if relations:
            self.unit_data[number] = dict(relations[0].local_unit_data)
            if number == self.leader:
                self.app_data = dict(relations[0].local_app_data)
        if number == self.leader:
            secrets = {secret.label: secret for secret in after.secrets}
            self.secret = secrets.pop(c.SECRET_LABEL, None)
            self.client_secrets = tuple(secrets.values())
        if self.remembers:
            self._remembered[number] = after.stored_states
        for relation in after.relations:
            if relation.id not in self.related:
                continue
            each = self.related[relation.id]
            each.said[number] = dict(relation.local_unit_data)
            if number == self.leader:
                each.told = dict(relation.local_app_data)
        for name in (c.REDIS, c.SENTINEL):
            self.containers[number, name] = after.get_container(name)
        if self.path(number, c.REDIS, c.CLUSTER_JSON).exists():
            known = self.known(number, c.REDIS)
            self.cluster.redises[host(number)].peers = tuple(known["peers"])

    def _goal_state(self) -> hookcmds.GoalState:
        now = datetime.datetime.now(datetime.timezone.utc)
        units = {
            f"{APP}/{n}": hookcmds.Goal(status="dying" if n in self.dying else "active", since=now)
            for n in range(self.size)
            if n not in self.gone
        }
        return hookcmds.GoalState(units=units, relations=dict.fromkeys(self._related, {}))

    # Pebble's side

    # ops.testing runs no program, so what a process of the container's user would do is done here.

    def _write(self, file: File) -> None:
        path = self.path(self._number, c.SENTINEL, file.path)
        if file.path == c.EMPTY_PRIMARY_PERMIT:
            path = self.path(self._number, c.REDIS, file.path)
        path.parent.mkdir(exist_ok=True)
        path.write_text(file.text)

    def _notify_later(self, units: int | None = None, again: bool = False) -> None:
        active = self.services(self._number, c.SENTINEL) | self.services(self._number, c.REDIS)
        if c.WAKE_SERVICE not in active:
            raise WorkloadError("nobody listens")
        self.asked_again = True

    def _sentinel_conf(self) -> str:
        return self.file(self._number, c.SENTINEL, c.SENTINEL_CONF)

    def _on_start(self, start: Callable[..., None]) -> Callable[..., None]:
        def started(which: Workload, service: str) -> None:
            start(which, service)
            # In the cluster all have one password, which is the one in the files.
            self.cluster.password = self.known(self._number, which.name)["password"]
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
        def stopped(which: Workload, *services: str) -> None:
            stop(which, *services)
            self.cluster.kill(host(self._number), *services)

        return stopped

    @staticmethod
    def _on_restart(which: Workload, *services: str, wait_s: float = 0) -> None:
        if which.name == c.REDIS:
            which.stop(*services)
            which.start(c.REDIS)

    def path(self, number: int, container: str, path: str) -> Path:
        """Return where a file of a container lies."""
        for mount in self.container(number, container).mounts.values():
            if path.startswith(str(mount.location)):
                return Path(mount.source) / Path(path).relative_to(str(mount.location))
        raise ValueError(path)

    def file(self, number: int, container: str, path: str) -> str:
        return self.path(number, container, path).read_text()

    def known(self, number: int, container: str) -> dict[str, Any]:
        """Return what the pod agent of a container knows of the application."""
        return json.loads(self.file(number, container, c.CLUSTER_JSON))

    def services(self, number: int, container: str) -> set[str]:
        statuses = self.container(number, container).service_statuses
        return {name for name, status in statuses.items() if status.value == "active"}
