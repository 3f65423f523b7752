# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Creates, grants and removes the Juju secrets that this charm shares with related applications.

A unit that reads such a secret tracks that revision, and Juju does not report a tracked revision
as obsolete. So the charm avoids reading them. The TLS library and operators do read them, and
``release_awaited`` then moves the unit on.

Granting a secret to a dying relation makes the hook fail. If every retry of the hook repeated the
grant, the unit would never get to relation-broken. Two rules prevent that loop. A secret is not
granted again once its ID is in the relation databag. A failed grant is not repeated for ``HOLD_S``
seconds.
"""

import logging
import time
from collections.abc import Mapping

import ops
from ops import hookcmds

from context.hook import Hook
from context.peers import translate_secret_errors
from core.acl_policy.acl import Credentials, is_valkey_user
from core.values import valkey_interface
from errors import SecretError

logger = logging.getLogger(__name__)

HOLD_S = 60.0
"""The minimum time between two attempts to grant the same secret.

A grant to a dying relation fails the hook. This delay gives Juju time to remove the relation.
"""


def grant(
    hook: Hook, relation: ops.Relation, contents: Mapping[str, Mapping[str, str]]
) -> dict[str, str]:
    """Write secrets and grant them to a relation. Leader only.

    ``contents`` and the returned secret IDs are keyed by secret label. The caller must publish the
    IDs in the relation's application databag: if an ID is missing there, the next call assumes
    that Juju rejected the grant.

    All writes happen before the first grant. Otherwise a write could fail after a grant, and the
    caller would never publish the ID of the granted secret.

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


def release_awaited(credentials: Credentials) -> None:
    """Stop tracking the secret revisions whose end a rotation waits for. Any unit may do this."""
    for user in filter(is_valkey_user, credentials.previous):
        label = valkey_interface.label_of(user, valkey_interface.USER)
        try:
            hookcmds.secret_get(label=label, refresh=True)
        except hookcmds.Error as e:
            logger.warning("Cannot release the earlier revision of %s: %s", label, e.stderr)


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
