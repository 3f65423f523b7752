"""Selects a unit's next hook and records hook outcomes in the model.

The priority follows Juju's internal/worker/uniter/resolver.go: relation-created, leader-elected,
Pebble events, secrets, actions, storage, lifecycle hooks, config-changed, relations (peers last),
update-status.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from lab.model import (
    ROTATION,
    Action,
    DeliveredRelation,
    Hook,
    Model,
    Relation,
    Unit,
)

RETRY_FIRST_S = 5.0
RETRY_LAST_S = 300.0


def next_hook(model: Model, unit: Unit, events: Sequence[Hook], now: float) -> Hook | None:
    """Return the unit's next hook, or ``None``. The caller must hold the model's lock.

    Args:
        events: pending Pebble events, oldest first.
        now: the model's clock, in seconds.
    """
    delivered = unit.delivered
    alive = unit.life == "alive"
    if unit.failed is not None:
        if unit.actions:
            return _action(unit.actions[0])
        return unit.failed if now >= unit.retry_at else None
    if unit.queue:
        return unit.queue[0]
    if not delivered.installed:
        return Hook("install", "install") if alive else None
    if alive:
        for relation in _relations_of(model, unit):
            if relation.id not in delivered.relations and relation.life == "alive":
                name = f"{relation.ends[unit.app].name}-relation-created"
                remote = relation.remote(unit.app)
                return Hook("relation-created", name, relation.id, remote_app=remote)
        if model.leases.is_leader(unit) and not delivered.leader:
            return Hook("leader-elected", "leader-elected")
    if events:
        return events[0]
    if alive and (hook := next(_secret_hooks(model, unit), None)):
        return hook
    if unit.actions:
        return _action(unit.actions[0])
    if hook := _storage_hook(model, unit):
        return hook
    if alive:
        version = model.apps[unit.app].config_of(unit).version
        if delivered.config_version != version:
            return Hook("config-changed", "config-changed", version=version)
    for relation in _relations_of(model, unit):
        if hook := _relation_hook(model, unit, relation):
            return hook
    if not alive:
        if delivered.started and not delivered.stopped:
            return Hook("stop", "stop")
        return None if delivered.removed else Hook("remove", "remove")
    return Hook("update-status", "update-status") if now >= unit.update_status_at else None


def is_finished(unit: Unit) -> bool:
    """Return whether a dying unit with no due hook has completed its teardown."""
    blocked = unit.failed is not None or bool(unit.queue)
    return (
        unit.life == "dying"
        and not blocked
        and (unit.delivered.removed or not unit.delivered.installed)
    )


def committed(model: Model, unit: Unit, hook: Hook) -> None:
    """Record that a hook succeeded, and queue its follow-up hooks."""
    delivered, app = unit.delivered, model.apps[unit.app]
    if unit.queue and unit.queue[0] == hook:
        unit.queue.popleft()
    if unit.failed == hook:
        unit.failed, unit.retries = None, 0
    if hook.kind == "install":
        delivered.installed = True
    elif hook.kind == "config-changed":
        delivered.config_version = hook.version
        start = Hook("start", "start")
        if not delivered.started and start not in unit.queue:
            unit.queue.appendleft(start)
    elif hook.kind == "upgrade-charm":
        version = app.config_of(unit).version
        unit.queue.appendleft(Hook("config-changed", "config-changed", version=version))
    elif hook.kind == "start":
        delivered.started = True
    elif hook.kind == "stop":
        # For a live unit, ``stop`` only means that its pod is being replaced.
        delivered.stopped = unit.life != "alive"
    elif hook.kind == "remove":
        delivered.removed = True
    elif hook.kind == "leader-elected":
        delivered.leader = model.leases.is_leader(unit)
    elif hook.kind == "update-status":
        unit.update_status_at = model.clock() + model.settings.update_status_s
    elif hook.kind == "storage-attached":
        delivered.storages.add(hook.storage_id)
    elif hook.kind == "storage-detaching":
        delivered.storages.discard(hook.storage_id)
    elif hook.relation_id is not None:
        _relation_committed(model, unit, hook)
    elif hook.kind.startswith("secret-"):
        _secret_committed(model, unit, hook)
    model.touch()


def failed(model: Model, unit: Unit, hook: Hook) -> None:
    """Record that a hook failed, and schedule a retry with exponential backoff."""
    if unit.queue and unit.queue[0] == hook:
        unit.queue.popleft()
    unit.failed = hook
    delay = min(RETRY_FIRST_S * 2**unit.retries, RETRY_LAST_S)
    unit.retries += 1
    unit.retry_at = model.clock() + delay
    model.touch()


def pod_started(model: Model, unit: Unit, interrupted: Hook | None) -> None:
    """Queue the first hooks of a new pod. The caller must hold the model's lock.

    Args:
        interrupted: the hook that was running when the previous pod was killed. It is retried
            after 5 s, instead of upgrade-charm.
    """
    unit.queue = deque()
    unit.update_status_at = model.clock() + model.settings.update_status_s
    if interrupted is not None and unit.failed is None:
        failed(model, unit, interrupted)
    if unit.delivered.installed and unit.failed is None:
        unit.queue.append(Hook("upgrade-charm", "upgrade-charm"))
    queue_start(unit)


def queue_start(unit: Unit) -> None:
    """Queue ``start``, which Juju runs again on a started unit after each agent restart."""
    for relation in unit.delivered.relations.values():
        relation.is_ordinary = True
    start = Hook("start", "start")
    if unit.delivered.started and not unit.delivered.stopped and start not in unit.queue:
        unit.queue.append(start)


def _action(action: Action) -> Hook:
    return Hook("action", action.name, action_id=action.id)


def _relations_of(model: Model, unit: Unit) -> list[Relation]:
    mine = [relation for relation in model.relations.values() if unit.app in relation.ends]
    return sorted(mine, key=lambda relation: (relation.peer, relation.id))


def _storage_hook(model: Model, unit: Unit) -> Hook | None:
    mine = [storage for storage in model.storages.values() if storage.unit == unit.name]
    for storage in sorted(mine, key=lambda storage: storage.id):
        attached = storage.id in unit.delivered.storages
        if unit.life == "alive" and storage.mounted and not attached:
            kind = "storage-attached"
        elif unit.life != "alive" and attached:
            kind = "storage-detaching"
        else:
            continue
        return Hook(kind, f"{storage.name}-{kind}", storage_id=storage.id)
    return None


def _secret_hooks(model: Model, unit: Unit) -> Iterator[Hook]:
    everything = sorted(model.secrets.values(), key=lambda secret: secret.id)
    owned = [secret for secret in everything if model.secrets.owns(secret, unit)]

    def hook(kind: str, secret_id: str, label: str, revision: int = 0, version: int = 0) -> Hook:
        return Hook(
            kind,
            kind,
            secret_id=f"secret:{secret_id}",
            secret_label=label,
            secret_revision=revision,
            version=version,
        )

    for secret in owned:
        if secret.expired_revision:
            yield hook("secret-expired", secret.id, secret.label, secret.expired_revision)
    for secret in owned:
        if secret.rotation_due:
            yield hook("secret-rotate", secret.id, secret.label)
    for secret in everything:
        known = unit.delivered.secrets.get(secret.id)
        if unit.name in secret.consumers and known not in (None, secret.latest):
            mine = secret.owner in (unit.name, unit.app)
            label = secret.label if mine else secret.labels.get(unit.name, "")
            yield hook("secret-changed", secret.id, label, version=secret.latest)
    for secret in owned:
        for revision in secret.obsolete:
            if (secret.id, revision) not in unit.delivered.obsolete:
                yield hook("secret-remove", secret.id, secret.label, revision)


def _secret_committed(model: Model, unit: Unit, hook: Hook) -> None:
    secret = model.secrets.get(hook.secret_id.removeprefix("secret:"))
    if secret is None:
        return
    if hook.kind == "secret-changed":
        unit.delivered.secrets[secret.id] = hook.version
    elif hook.kind == "secret-remove":
        unit.delivered.obsolete.add((secret.id, hook.secret_revision))
    elif hook.kind == "secret-expired":
        secret.expired_revision, secret.expires = 0, None
    elif hook.kind == "secret-rotate":
        secret.rotation_due = False
        if secret.rotate:
            secret.rotates = datetime.now(UTC) + ROTATION[secret.rotate]


def _relation_hook(model: Model, unit: Unit, relation: Relation) -> Hook | None:
    delivered = unit.delivered.relations.get(relation.id)
    if delivered is None or not delivered.created or delivered.broken:
        return None
    remote = relation.remote(unit.app)
    leaving = unit.life != "alive" or relation.life != "alive"

    def hook(kind: str, remote_unit: str = "", departing: str = "", version: int = 0) -> Hook:
        return Hook(
            kind,
            f"{relation.ends[unit.app].name}-{kind}",
            relation.id,
            remote_app=remote,
            remote_unit=remote_unit,
            departing_unit=departing,
            version=version,
        )

    def version(entity: str) -> int:
        return model.relations.bag(relation, entity).version

    if delivered.changed_next:
        return hook(
            "relation-changed", delivered.changed_next, version=version(delivered.changed_next)
        )
    present: set[str] = set()
    if not leaving:
        others = relation.scope - {unit.name}
        present = {name for name in others if name.partition("/")[0] == remote}
    silent = set() if leaving else relation.ghosts
    for name in sorted(delivered.members.keys() - present - silent):
        stays = unit.life == "alive" and not model.apps[unit.app].removed
        departing = name if stays else unit.name
        return hook("relation-departed", name, departing)
    if leaving:
        return None if relation.peer and not delivered.is_ordinary else hook("relation-broken")
    if version(remote) != delivered.apps.get(remote, 0):
        return hook("relation-changed", version=version(remote))
    for name in sorted(present):
        if name not in delivered.members:
            return hook("relation-joined", name, version=version(name))
        if delivered.members[name] != version(name):
            return hook("relation-changed", name, version=version(name))
    return None


def _relation_committed(model: Model, unit: Unit, hook: Hook) -> None:
    assert hook.relation_id is not None
    delivered = unit.delivered.relations.setdefault(hook.relation_id, DeliveredRelation())
    relation = model.relations.get(hook.relation_id)
    if hook.kind == "relation-created":
        delivered.created = True
        if relation is not None and unit.life == "alive":
            relation.scope.add(unit.name)
            relation.ghosts.discard(unit.name)
    elif hook.kind == "relation-joined":
        delivered.members[hook.remote_unit] = hook.version
        delivered.changed_next = hook.remote_unit
    elif hook.kind == "relation-changed":
        if hook.remote_unit:
            delivered.members[hook.remote_unit] = hook.version
            delivered.changed_next = ""
        else:
            delivered.apps[hook.remote_app] = hook.version
    elif hook.kind == "relation-departed":
        delivered.members.pop(hook.remote_unit, None)
    elif hook.kind == "relation-broken":
        delivered.broken = True
        if relation is not None:
            relation.scope.discard(unit.name)
            model.relations.drop_finished()
