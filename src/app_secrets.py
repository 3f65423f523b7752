# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Secrets that the application shares with related ones.

The leader never reads them: Juju would keep the revision that it read from becoming obsolete.

Juju refuses a grant to a relation that is ending: the hook fails after its last step and repeats
until it succeeds. The event for the end of the relation comes only then. So when a hook comes
twice in a row, the relations to which it granted a secret get none for a while.
"""

from __future__ import annotations

import contextlib
import json
import os
import time
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import TYPE_CHECKING

import ops
from ops import hookcmds

from errors import GrantError, SecretRefusedError

if TYPE_CHECKING:
    from hook import Hook

_TELL_APART = (
    "JUJU_DISPATCH_PATH",
    "JUJU_RELATION_ID",
    "JUJU_REMOTE_UNIT",
    "JUJU_NOTICE_ID",
    "JUJU_SECRET_ID",
    "JUJU_ACTION_UUID",
)
HOLD_S = 60.0
"""How long such a relation gets no secret. By then it has ended, or the hook failed otherwise."""


@dataclass
class HookGrants:
    has_begun: bool = False


@dataclass(frozen=True)
class Memory:
    hook: str = ""
    """Identifies the last hook that granted a secret; empty: another one has run since."""
    to: list[int] = field(default_factory=list)
    held: list[int] = field(default_factory=list)
    """Relations that get nothing since ``since_s``, in monotonic time."""
    since_s: float = 0.0


@contextlib.contextmanager
def translate_errors() -> Iterator[None]:
    """Raise SecretRefusedError when Juju does not accept a secret, such as one too large."""
    try:
        yield
    except ops.SecretNotFoundError:
        raise
    except (ops.ModelError, hookcmds.Error) as e:
        reason = e.stderr if isinstance(e, hookcmds.Error) else str(e)
        raise SecretRefusedError(reason.strip().removeprefix("ERROR ")) from e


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
        GrantError: not now, since Juju may refuse the grant.
        SecretRefusedError: Juju does not accept the content.
    """
    _claim(hook, relation.id)
    with translate_errors():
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
    grants, memory = hook.note(HookGrants), _read(hook)
    now_s = time.monotonic()
    if not grants.has_begun:
        grants.has_begun = True
        this = " ".join(os.environ.get(name, "") for name in _TELL_APART)
        if memory.hook == this:
            memory = replace(memory, held=memory.to, since_s=now_s)
        memory = replace(memory, hook=this, to=[])
    is_held = relation_id in memory.held and 0 <= now_s - memory.since_s < HOLD_S
    if not is_held:
        memory = replace(memory, to=[*memory.to, relation_id])
    hook.memory.grants = json.dumps(asdict(memory))
    if is_held:
        raise GrantError("Juju may have refused it: the relation may be about to end")


def _read(hook: Hook) -> Memory:
    return Memory(**json.loads(hook.memory.grants or "{}"))


def end(hook: Hook) -> None:
    """If this hook granted nothing, record that the last one that did is not being repeated."""
    if hook.memory.grants and not hook.note(HookGrants).has_begun:
        memory = _read(hook)
        if memory.hook:
            hook.memory.grants = json.dumps(asdict(replace(memory, hook="")))
