# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Secrets shared with related applications.

The leader never reads them, since tracking a revision would keep it from becoming obsolete.

Juju rejects a grant to a dying relation when it commits the hook, and delivers relation-broken
only after a successful hook. To avoid an endless retry, a secret is granted only until its ID is
published, and at most once per ``HOLD_S``.
"""

import time
from collections.abc import Mapping

import ops
from ops import hookcmds

from context.hook import Hook
from context.peers import translate_secret_errors
from errors import SecretError

HOLD_S = 60.0
"""Delay before repeating a grant; long enough for a dying relation to be removed."""


def grant(
    hook: Hook, relation: ops.Relation, contents: Mapping[str, Mapping[str, str]]
) -> dict[str, str]:
    """Write secrets, grant them to a relation and return their IDs, all by label. Leader only.

    The caller publishes the IDs in the application databag of that relation. All secrets are
    written before any is granted. Otherwise a failed write would leave a grant without a published
    ID, which the next attempt would mistake for a grant that Juju rejected.

    Raises:
        SecretError: a recent grant was not committed, so Juju may reject this one too.
        SecretRefusedError: Juju does not accept the content.
    """
    now_s = time.monotonic()
    recent = {label: at_s for label, at_s in hook.memory.granted.items() if now_s < at_s + HOLD_S}
    with translate_secret_errors():
        found = {label: _find(hook.model, label) for label in contents}
        to_grant = [label for label in contents if not _is_published(hook, relation, found[label])]
        if recent.keys() & to_grant:
            raise SecretError("Juju has not kept the last grant: the relation may be about to end")
        ids = {label: _write(hook.model, label, found[label], contents[label]) for label in found}
    for label in to_grant:
        hookcmds.secret_grant(ids[label], relation.id)
    hook.memory.granted = recent | dict.fromkeys(to_grant, now_s)
    return ids


def revoke(hook: Hook, label: str) -> None:
    if secret_id := _find(hook.model, label):
        hookcmds.secret_remove(secret_id)
    hook.memory.granted.pop(label, None)


def _find(model: ops.Model, label: str) -> str | None:
    """Return a secret's ID without reading its content, which ``model.get_secret`` would do."""
    try:
        found = hookcmds.secret_info_get(label=label).id
    except hookcmds.Error as e:
        if "not found" in e.stderr.lower():
            return None
        raise
    # Cross-model relations need the full secret URI.
    return found if found.startswith("secret:") else f"secret://{model.uuid}/{found}"


def _is_published(hook: Hook, relation: ops.Relation, secret_id: str | None) -> bool:
    if secret_id is None:
        return False
    # Compare only the suffix, which the short ID and the full URI share.
    name = secret_id.replace(":", "/").rpartition("/")[2]
    return any(name in text for text in relation.data[hook.model.app].values())


def _write(model: ops.Model, label: str, secret_id: str | None, content: Mapping[str, str]) -> str:
    if secret_id:
        hookcmds.secret_set(secret_id, content=dict(content))
    else:
        secret_id = model.app.add_secret(dict(content), label=label).id
    assert secret_id
    return secret_id
