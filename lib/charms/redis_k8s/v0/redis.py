# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Library for the ``redis`` interface of the redis-k8s charm.

## Use Redis

```python
from charms.redis_k8s.v0.redis import RedisRelationCharmEvents, RedisRequires


class MyCharm(CharmBase):
    on = RedisRelationCharmEvents()

    def __init__(self, *args):
        super().__init__(*args)
        self.redis = RedisRequires(self, "redis")
        self.framework.observe(self.on.redis_relation_updated, self._on_redis_relation_updated)

    def _on_redis_relation_updated(self, event):
        # None until the address and the credentials are available.
        self.redis.url
```

and in metadata.yaml:

```yaml
requires:
  redis:
    interface: redis
```

``url`` contains the user, password, host and port, and uses ``rediss://`` with TLS. The parts are
also available as ``username``, ``password``, ``host``, ``port``, ``tls`` and ``tls_ca``.
``redis_relation_updated`` is emitted whenever any of them may have changed. The handler must
reconnect with the new values: after it returns, the library acknowledges the current password, and
the provider revokes the previous one once all units have done so.

If the password may have leaked, call ``replace_password`` to request a new one.

The host always points to the primary, also after a failover. Sentinel-aware clients can use
``sentinels`` and ``sentinel_name`` instead, with the same user and password.

For several relations with this interface, create one ``RedisRequires`` per endpoint.

## Relation data

| databag | key | meaning |
|---|---|---|
| requirer, every unit | `user-secrets` | `1`: this unit can read credentials from a secret |
| | `user-version` | the credentials version that this unit uses |
| | `user-unwanted` | the credentials version to rotate |
| provider, every unit | `hostname`, `port` | the primary's address |
| | `epoch` | set if the host changes on failover; the highest epoch wins |
| | `user-secrets` | `1`: the provider issues credentials to requirers that support them |
| provider, application | `leader-host`, `port`, `epoch` | as above |
| | `user-secrets` | as above |
| | `user-secret` | id of the secret with `username`, `password` and `version` |
| | `user-version` | the latest credentials version |
| | `tls` | `true` or `false` |
| | `tls-ca` | the CAs to trust, in PEM format |
| | `sentinels` | `HOST:PORT` of each Sentinel, separated by commas |
| | `sentinel-name` | Sentinel's master name |

An older provider publishes only `hostname`, `port` and `leader-host`, so ``url`` has no
credentials. An older requirer publishes nothing, and a current provider rejects it unless the
operator allows it.

Secrets need Juju 3.0.3 and ops 2.0 or newer. With older versions the library does not request
credentials.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import TYPE_CHECKING
from urllib.parse import quote

from ops.charm import CharmBase, CharmEvents, RelationBrokenEvent
from ops.framework import EventBase, EventSource, Object
from ops.jujuversion import JujuVersion
from ops.model import ModelError

if TYPE_CHECKING:
    from ops.charm import RelationEvent, SecretChangedEvent
    from ops.model import Relation, RelationDataContent, Secret

# The unique Charmhub library identifier, never change it.
LIBID = "fe18a608cec5465fa5153e419abcad7b"

# Increment this major API version when introducing breaking changes.
LIBAPI = 0

# Increment this PATCH version before using `charmcraft publish-lib`.
LIBPATCH = 8

logger = logging.getLogger(__name__)

DEFAULT_RELATION_NAME = "redis"

_CAN = "user-secrets"
_FORM = "1"
_TAKEN = "user-version"
_UNWANTED = "user-unwanted"
_EPOCH = "epoch"


class RedisRelationUpdatedEvent(EventBase):
    """The relation data changed, or the relation was removed."""


class RedisRelationCharmEvents(CharmEvents):
    """The events of a charm that uses Redis."""

    redis_relation_updated = EventSource(RedisRelationUpdatedEvent)


class RedisRequires(Object):
    """The requirer side of the ``redis`` relation.

    Args:
        charm: a charm whose ``on`` is a ``RedisRelationCharmEvents``.
        relation_name: the endpoint's name.
    """

    def __init__(self, charm: CharmBase, relation_name: str = DEFAULT_RELATION_NAME):
        super().__init__(charm, relation_name)
        self.charm = charm
        self.relation_name = relation_name
        self._contents: dict[str, Mapping[str, str] | None] = {}
        on, observe = charm.on, self.framework.observe
        observe(on[relation_name].relation_created, self._on_created)
        observe(on[relation_name].relation_joined, self._on_relation_changed)
        observe(on[relation_name].relation_changed, self._on_relation_changed)
        observe(on[relation_name].relation_broken, self._on_relation_broken)
        # A charm that gains this library in an upgrade gets no relation-created event.
        observe(on.upgrade_charm, self._on_start)
        observe(on.config_changed, self._on_start)
        if self._has_secrets:
            observe(on.secret_changed, self._on_secret_changed)

    @property
    def relation_data(self) -> RelationDataContent | None:
        """The databag of a provider unit, or None if there is none yet."""
        relation = self._relation
        if relation is None or not relation.units:
            return None
        units = sorted(relation.units, key=lambda unit: unit.name)
        # A unit that has just joined may not have published anything yet.
        found = [relation.data[unit] for unit in units]
        return next((data for data in found if data.get("hostname")), found[0])

    @property
    def app_data(self) -> RelationDataContent | None:
        """The provider's application databag, or None without a relation."""
        relation = self._relation
        if relation is None or relation.app is None:
            return None
        return relation.data[relation.app]

    @property
    def url(self) -> str | None:
        """The connection URL with credentials, or None until all parts are known."""
        host, port = self.host, self.port
        if not host or not port or (self._has_users and not self.password):
            return None
        login = ""
        if self.password:
            login = f"{quote(self.username or '', safe='')}:{quote(self.password, safe='')}@"
        return f"{'rediss' if self.tls else 'redis'}://{login}{host}:{port}"

    @property
    def host(self) -> str | None:
        """The primary's host, or None if not known yet."""
        return self._latest or self._app_text("leader-host") or self._unit_text("hostname")

    @property
    def port(self) -> str | None:
        """The Redis port, or None if not known yet."""
        if self.relation_data is None:
            # The application databag outlives the provider's last unit, so ignore it.
            return None
        return self._unit_text("port") or self._app_text("port")

    @property
    def username(self) -> str | None:
        """This application's username, or None if none has been issued."""
        return self._user.get("username")

    @property
    def password(self) -> str | None:
        """This application's password, or None if none has been issued."""
        return self._user.get("password")

    @property
    def tls(self) -> bool:
        """Whether Redis requires TLS."""
        return self._app_text("tls") == "true"

    @property
    def tls_ca(self) -> str | None:
        """The CAs to trust, in PEM format; None without TLS."""
        return (self._app_text("tls-ca") or None) if self.tls else None

    @property
    def sentinels(self) -> list[tuple[str, int]]:
        """The host and port of each Sentinel; empty if the provider does not publish them."""
        text = self._app_text("sentinels") or ""
        pairs = (each.rpartition(":") for each in text.split(",") if each)
        return [(host, int(port)) for host, _, port in pairs]

    @property
    def sentinel_name(self) -> str | None:
        """Sentinel's master name, or None if the provider does not publish it."""
        return self._app_text("sentinel-name")

    def replace_password(self) -> None:
        """Request a password rotation.

        The new password arrives with ``redis_relation_updated`` on every unit, and the old one is
        revoked once all units have it. One call on one unit is enough; further calls have no
        effect until the new password has arrived.
        """
        relation, version = self._relation, self._user.get("version")
        if relation is not None and version:
            self._say(relation, _UNWANTED, version)

    # Events

    def _on_created(self, _: EventBase) -> None:
        for relation in self.model.relations[self.relation_name]:
            self._say(relation, _CAN, _FORM if self._has_secrets else "")

    def _on_start(self, event: EventBase) -> None:
        """Catch up on secret changes, which Juju does not deliver to a unit that was down."""
        self._on_created(event)
        if self._catch_up():
            self._tell()

    def _on_relation_changed(self, event: RelationEvent) -> None:
        self._on_created(event)
        self._catch_up()
        self._tell()

    def _on_relation_broken(self, _: RelationBrokenEvent) -> None:
        self.charm.on.redis_relation_updated.emit()  # type: ignore[attr-defined]

    def _on_secret_changed(self, event: SecretChangedEvent) -> None:
        secret_id = self._app_text("user-secret")
        if secret_id and self._is_same(event.secret, secret_id):
            self._read(secret_id, refresh=True)
            self._tell()

    def _catch_up(self) -> bool:
        """Refresh the secret if this unit's version is outdated; return whether it was."""
        relation, secret_id = self._relation, self._app_text("user-secret")
        latest = self._app_text(_TAKEN)
        if relation is None or not secret_id or not latest or not self._has_secrets:
            return False
        if relation.data[self.model.unit].get(_TAKEN) == latest:
            return False
        self._read(secret_id, refresh=True)
        return True

    def _tell(self) -> None:
        """Notify the charm, then acknowledge the credentials version to the provider."""
        self.charm.on.redis_relation_updated.emit()  # type: ignore[attr-defined]
        relation, version = self._relation, self._user.get("version")
        if relation is not None and version:
            self._say(relation, _TAKEN, version)

    def _say(self, relation: Relation, key: str, text: str) -> None:
        data = relation.data[self.model.unit]
        if data.get(key, "") != text:
            data[key] = text

    # Relation state

    @property
    def _relation(self) -> Relation | None:
        relations = self.model.relations[self.relation_name]
        # Skip a broken relation, and prefer the newest: while one Redis replaces another, both are
        # related.
        there = (each for each in relations if getattr(each, "active", True))
        return max(there, key=lambda each: each.id, default=None)

    @property
    def _latest(self) -> str | None:
        """The host published with the highest epoch, or None if the host is a stable Service.

        Any databag may be outdated, even the leader's, which may have failed with the old primary.
        But only the leader decides whether epochs apply, since a dead unit cannot retract its own.
        """
        relation = self._relation
        if relation is None or relation.app is None:
            return None
        if self._app_text("leader-host") and not self._app_text(_EPOCH):
            return None
        bags = [relation.data[each] for each in (relation.app, *relation.units)]
        told = [(int(bag[_EPOCH]), bag) for bag in bags if _EPOCH in bag]
        _, latest = max(told, key=lambda each: each[0], default=(0, {}))
        return latest.get("leader-host") or latest.get("hostname")

    @property
    def _has_secrets(self) -> bool:
        if not hasattr(self.model, "get_secret"):
            return False
        # Model.juju_version exists only in newer releases of ops.
        version = getattr(self.model, "juju_version", None) or JujuVersion.from_environ()
        return version.has_secrets

    @property
    def _has_users(self) -> bool:
        """Whether both the provider and this unit support credentials.

        Provider units advertise support first, but the application databag takes precedence: the
        leader may run an older revision, or may not have created an existing relation's user yet.
        """
        says = self._app_text if self._app_text("leader-host") else self._unit_text
        return self._has_secrets and says(_CAN) == _FORM

    @property
    def _user(self) -> Mapping[str, str]:
        """The credentials secret's content; empty if it is missing or unreadable."""
        secret_id = self._app_text("user-secret")
        if not secret_id or not self._has_secrets:
            return {}
        if secret_id not in self._contents:
            self._read(secret_id)
        return self._contents[secret_id] or {}

    def _read(self, secret_id: str, refresh: bool = False) -> None:
        try:
            content = self.model.get_secret(id=secret_id).get_content(refresh=refresh)
        except ModelError as e:
            # The secret is not granted yet, or was revoked. Either way another event follows.
            logger.debug("The secret with the user of Redis can't be read: %s", e)
            content = None
        self._contents[secret_id] = content

    @staticmethod
    def _is_same(secret: Secret, secret_id: str | None) -> bool:
        """Whether a secret has this ID, in either its short or its URI form."""

        def short(text: str) -> str:
            return text.rpartition("/")[2].rpartition(":")[2]

        return bool(secret_id and secret.id) and short(secret.id or "") == short(secret_id or "")

    def _app_text(self, key: str) -> str | None:
        data = self.app_data
        return data.get(key) if data else None

    def _unit_text(self, key: str) -> str | None:
        data = self.relation_data
        return data.get(key) if data else None


class RedisProvides(Object):
    """The legacy provider side, which publishes an address without credentials.

    The redis-k8s charm does not use this class.

    Args:
        charm: a charm whose ``current_master`` is the primary's host.
        port: the Redis port.
    """

    def __init__(self, charm: CharmBase, port: int):
        super().__init__(charm, DEFAULT_RELATION_NAME)
        self._charm = charm
        self._port = port
        for event in (
            charm.on[DEFAULT_RELATION_NAME].relation_created,
            charm.on[DEFAULT_RELATION_NAME].relation_changed,
        ):
            self.framework.observe(event, self._on_relation_changed)

    def _on_relation_changed(self, event: RelationEvent) -> None:
        host = self._charm.current_master  # type: ignore[attr-defined]
        if host:
            event.relation.data[self.model.unit]["hostname"] = host
            event.relation.data[self.model.unit]["port"] = str(self._port)
