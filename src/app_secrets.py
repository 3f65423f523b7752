# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Secrets that the application shares with related ones.

The leader never reads them: Juju would keep the revision that it read from becoming obsolete.

Juju refuses a grant to a relation that is ending: the hook fails after its last step and repeats
until it succeeds. The event for the end of the relation comes only then. So when a hook comes
twice in a row, the relations to which it granted a secret get none for a while.
"""

import json
import time
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, replace

import ops
from ops import hookcmds

from errors import SecretError
from hook import Hook
from peers import translate_secret_errors

HOLD_S = 60.0
"""How long such a relation gets no secret. By then it has ended, or the hook failed otherwise."""


@dataclass(frozen=True)
class Memory:
    hook: str = ""
    """Identifies the last hook that granted a secret; empty: another one has run since."""
    to: list[int] = field(default_factory=list)
    held: list[int] = field(default_factory=list)
    """Relations that get nothing since ``since_s``, in monotonic time."""
    since_s: float = 0.0


def _find(model: ops.Model, label: str) -> str | None:
    """Return the ID of a secret. ``model.get_secret`` would read its content."""
    try:
        found = hookcmds.secret_info_get(label=label).id
    except hookcmds.Error as e:
        if "not found" in e.stderr.lower():
            return None
        raise
    # An application in another model needs the long form.
    return found if found.startswith("secret:") else f"secret://{model.uuid}/{found}"


def give(hook: Hook, relation: ops.Relation, label: str, content: Mapping[str, str]) -> str:
    """Write a secret, grant it to a relation and return its ID. Leader only.

    Raises:
        SecretError: not now, since Juju may refuse the grant.
        SecretRefusedError: Juju does not accept the content.
    """
    _claim(hook, relation.id)
    with translate_secret_errors():
        if secret_id := _find(hook.model, label):
            hookcmds.secret_set(secret_id, content=dict(content))
        else:
            secret_id = hook.model.app.add_secret(dict(content), label=label).id
    assert secret_id
    hookcmds.secret_grant(secret_id, relation.id)
    return secret_id


def take_back(model: ops.Model, label: str) -> None:
    if secret_id := _find(model, label):
        hookcmds.secret_remove(secret_id)


def _claim(hook: Hook, relation_id: int) -> None:
    """Record to which relation this hook is about to grant a secret."""
    memory, now_s = _read(hook), time.monotonic()
    if not hook.has_granted:
        hook.has_granted = True
        at = hook.context
        about = (at.relation_id, at.remote_unit_name, at.notice_id, at.secret_id, at.action_uuid)
        this = f"{at.dispatch_path} {about}"
        if memory.hook == this:
            memory = replace(memory, held=memory.to, since_s=now_s)
        memory = replace(memory, hook=this, to=[])
    is_held = relation_id in memory.held and 0 <= now_s - memory.since_s < HOLD_S
    if not is_held:
        memory = replace(memory, to=[*memory.to, relation_id])
    hook.memory.grants = json.dumps(asdict(memory))
    if is_held:
        raise SecretError("Juju may have refused it: the relation may be about to end")


def _read(hook: Hook) -> Memory:
    return Memory(**json.loads(hook.memory.grants or "{}"))


def end(hook: Hook) -> None:
    """If this hook granted nothing, record that the last one that did is not being repeated."""
    if _read(hook).hook and not hook.has_granted:
        hook.memory.grants = json.dumps(asdict(replace(_read(hook), hook="")))
