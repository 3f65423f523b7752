# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The databags and secrets of a simulated application, and the clients related to it."""

import copy
import functools
import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from types import SimpleNamespace
from typing import Any
from unittest import mock

import constants as c
from core.acl_policy.acl import Credentials
from core.state import ClientsView, ClusterState
from core.steps import PublishAppData, PublishUnitData, SetAppData, SetUnitData, Step
from core.values import redis_interface, valkey_interface
from core.values.access import Material, TlsRecord
from core.values.redis_interface import Client
from core.values.valkey_interface import ValkeyClient
from decisions.clients import client_access, redis_clients
from decisions.clients.valkey_clients import Reply
from decisions.security import password_rotation, tls_rollout
from relations import valkey_client
from tests.unit.support.states import APP, CREDENTIALS

_decode_tls = functools.cache(TlsRecord.decode)
REMOTE_APP = mock.Mock()
REMOTE_APP.name = "shop"


@dataclass
class RedisRelation:
    """A ``redis`` relation and its client."""

    app: str
    supports_secrets: dict[str, bool]
    confirmed_versions: dict[str, str] = field(default_factory=dict)
    unwanted_versions: frozenset[str] = frozenset()
    unit_data: dict[str, dict[str, str]] = field(default_factory=dict)
    app_data: dict[str, str] = field(default_factory=dict)
    password_in_use: str | None = None


@dataclass
class ValkeyRelation:
    """A ``valkey-client`` relation and its client."""

    id: int
    remote_app_data: dict[str, str] = field(default_factory=dict)
    app_data: dict[str, str] = field(default_factory=dict)
    passwords_in_use: dict[str, str] = field(default_factory=dict)
    """The client's current passwords, by request ID."""

    def as_ops(self) -> Any:
        data = {REMOTE_APP: self.remote_app_data, APP: self.app_data}
        return SimpleNamespace(id=self.id, app=REMOTE_APP, data=data)

    def parse(self) -> ValkeyClient:
        return valkey_client.read(self.as_ops(), APP)

    def user_secret_labels(self) -> dict[str, str]:
        """Return the label of the user secret for each answered request ID."""
        return {
            request_id: valkey_interface.label(self.id, request_id, valkey_interface.USER)
            for request_id in self.parse().answers
        }


@dataclass
class JujuState:
    """The data in Juju; a hook changes a copy, which is committed if the hook succeeds."""

    secret: Credentials | None
    app_data: dict[str, str] = field(default_factory=dict)
    unit_data: dict[str, dict[str, str]] = field(default_factory=dict)
    """Peer databags, by host."""
    saved_certificates: dict[str, Material] = field(default_factory=dict)
    redis_relations: dict[int, RedisRelation] = field(default_factory=dict)
    valkey_relations: dict[int, ValkeyRelation] = field(default_factory=dict)
    client_secrets: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """The password in each revision of a shared secret, by label."""
    tracked_revisions: dict[str, int] = field(default_factory=dict)
    """The revision that a valkey client last read, by label."""
    removed_revisions: set[tuple[str, int]] = field(default_factory=set)

    def copy(self) -> JujuState:
        """Copy the state; plain databags are shared, since steps replace and never mutate them."""
        clone = JujuState(**{name: copy.copy(value) for name, value in vars(self).items()})
        clone.secret = self.secret
        clone.redis_relations = {n: replace(r) for n, r in self.redis_relations.items()}
        clone.valkey_relations = {
            n: replace(r, app_data=dict(r.app_data)) for n, r in self.valkey_relations.items()
        }
        return clone

    # Reading

    def unit_values(self, key: str) -> dict[str, str]:
        """Return each unit's value for a peer databag key, by host."""
        return {host: data[key] for host, data in self.unit_data.items() if key in data}

    def secret_serials(self) -> dict[str, int]:
        return {host: int(text) for host, text in self.unit_values(c.SERIAL_KEY).items()}

    def tls_records(self) -> dict[str, TlsRecord]:
        return {host: _decode_tls(text) for host, text in self.unit_values(c.TLS_KEY).items()}

    def clients_view(self, host: str, is_leader: bool, credentials: Credentials) -> ClientsView:
        """Return a unit's view of the clients; only the leader reads their databags."""
        redis = tuple(
            Client(
                number,
                each.app,
                each.supports_secrets if is_leader else {},
                each.confirmed_versions if is_leader else {},
                each.unwanted_versions if is_leader else frozenset(),
                unit_data=each.unit_data.get(host, {}),
                app_data=each.app_data if is_leader else {},
            )
            for number, each in self.redis_relations.items()
        )
        valkey = tuple(each.parse() for each in self.valkey_relations.values() if is_leader)
        latest = {user.name: user.version for user in credentials.relation_users}
        up_to_date = {
            e.user for e in redis if e.user in latest and e.has_acknowledged(latest[e.user])
        }
        up_to_date |= {
            client.user(request_id)
            for client in valkey
            for request_id, version in client.confirmed.items()
            if version == latest.get(client.user(request_id))
        }
        name = self.app_data.get(c.SERVICE_HOST_KEY, "")
        return ClientsView(redis, valkey=valkey, name=name, taken=frozenset(up_to_date))

    def client_logins(self) -> Iterator[tuple[str, str]]:
        """Yield each user and password that a client is using or could read now."""
        for number, relation in self.redis_relations.items():
            user = f"relation-{number}"
            if relation.password_in_use:
                yield user, relation.password_in_use
            if redis_interface.USER in relation.app_data:
                yield user, self.client_secrets[user][-1]
        for number, relation in self.valkey_relations.items():
            for request_id, label in relation.user_secret_labels().items():
                user = f"relation-{number}-{request_id or 'v0'}"
                yield user, self.client_secrets[label][-1]
                if request_id in relation.passwords_in_use:
                    yield user, relation.passwords_in_use[request_id]

    # Clients

    def relate(self, app: str, supports_secrets: bool = True) -> int:
        """Add a ``redis`` relation with a one-unit client, and return its ID."""
        number = max(self.redis_relations, default=0) + 1
        self.redis_relations[number] = RedisRelation(app, {f"{app}/0": supports_secrets})
        return number

    def request_users(self, number: int, *request_ids: str, version: str = "v1") -> None:
        """Set the requests on a ``valkey-client`` relation, creating it if necessary."""
        entries = [{"resource": f"{i}:*", "request-id": i, "salt": "s"} for i in request_ids]
        relation = self.valkey_relations.setdefault(number, ValkeyRelation(number))
        relation.remote_app_data = {"version": "v1", "requests": json.dumps(entries)}
        if version == "v0":
            relation.remote_app_data = {"database": request_ids[0]}

    def run_client_hook(self, number: int) -> None:
        """Make a relation's client read its latest credentials and start using them."""
        if valkey := self.valkey_relations.get(number):
            labels = valkey.user_secret_labels()
            valkey.passwords_in_use = {i: self.client_secrets[labels[i]][-1] for i in labels}
            self.tracked_revisions |= {e: len(self.client_secrets[e]) for e in labels.values()}
        elif redis_interface.USER in (redis := self.redis_relations[number]).app_data:
            redis.password_in_use = self.client_secrets[f"relation-{number}"][-1]
            units = filter(redis.supports_secrets.get, redis.supports_secrets)
            redis.confirmed_versions = dict.fromkeys(
                units, redis.app_data[redis_interface.USER_VERSION]
            )

    def deliver_secret_remove(self) -> None:
        """Run the leader's secret-remove handler for one obsolete valkey password, if any."""
        obsolete = [
            (label, revision)
            for label, revisions in self.client_secrets.items()
            for revision in range(1, len(revisions))
            if label.endswith(".user.secret")
            and self.tracked_revisions.get(label) != revision
            and (label, revision) not in self.removed_revisions
        ]
        if not obsolete:
            return
        label, revision = obsolete[0]
        info = SimpleNamespace(revision=len(self.client_secrets[label]))
        secret = SimpleNamespace(label=label, get_info=lambda: info)
        ops_relations = [each.as_ops() for each in self.valkey_relations.values()]
        ops_model = SimpleNamespace(app=APP, relations={c.VALKEY_RELATION: ops_relations})
        valkey_client.confirm_password(
            ops_model, SimpleNamespace(secret=secret, revision=revision)
        )
        self.removed_revisions.add((label, revision))

    # Steps

    def execute(self, step: Step, state: ClusterState, new_password: Callable[[], str]) -> None:
        """Execute a step that writes a databag or a secret."""
        host, credentials = state.host, state.credentials
        match step:
            case SetAppData(key, text):
                self.app_data = _updated(self.app_data, [(key, text)])
            case SetUnitData(key, text):
                self.unit_data[host] = _updated(self.unit_data.get(host, {}), [(key, text)])
            case PublishAppData(_, number, values):
                relation = self.redis_relations[number]
                relation.app_data = _updated(relation.app_data, values)
            case PublishUnitData(_, number, values):
                relation = self.redis_relations[number]
                data = _updated(relation.unit_data.get(host, {}), values)
                relation.unit_data = {**relation.unit_data, host: data}
            case tls_rollout.KeepMaterial(material):
                self.saved_certificates[host] = material
            case tls_rollout.ForgetMaterial():
                self.saved_certificates.pop(host, None)
            case password_rotation.CreateCredentials():
                self.secret = CREDENTIALS
            case password_rotation.ChangeSecret(changed):
                self.secret = changed
            case password_rotation.ChangeRelationUsers(added, removed, anonymous):
                new = {user: new_password() for user in added}
                self.secret = password_rotation.with_relation_users(
                    credentials, new, removed, anonymous
                )
            case password_rotation.RenewPasswords(names):
                new = {name: new_password() for name in names}
                self.secret = password_rotation.begin(credentials, new).credentials
            case redis_clients.ShareCredentials(number, user, version):
                self._add_revision(user, user, state)
                relation = self.redis_relations[number]
                keys = {
                    redis_interface.USER: "secret:id",
                    redis_interface.USER_VERSION: str(version),
                }
                relation.app_data = relation.app_data | keys
            case client_access.RevokeSecret(label):
                self.client_secrets.pop(label, None)
            case Reply(number, answers, secrets):
                secret_ids = {}
                for request_id, key in secrets:
                    label = valkey_interface.label(number, request_id, key)
                    self._add_revision(label, valkey_interface.user_of(number, request_id), state)
                    secret_ids[request_id, key] = f"secret:{label}"
                valkey_client.reply(
                    self.valkey_relations[number].as_ops(), APP, answers, secret_ids
                )
            case _:
                raise AssertionError(f"step is not simulated: {step}")

    def _add_revision(self, label: str, user: str, state: ClusterState) -> None:
        password = password_rotation.for_clients(state)[user]
        self.client_secrets[label] = (*self.client_secrets.get(label, ()), password)


def _updated(databag: Mapping[str, str], values: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return a databag with new values; as in Juju, an empty value removes its key."""
    return {key: text for key, text in {**databag, **dict(values)}.items() if text}
