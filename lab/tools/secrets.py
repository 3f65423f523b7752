"""Hook tools for secrets."""

from base64 import b64encode
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from lab.model import ROTATION, Secret
from lab.model.secrets import KEY
from lab.tools.args import Flags, ToolError, parse, show
from lab.tools.scope import CommitError, Scope, ToolGroup
from lab.tools.times import parse_time, rfc3339


@dataclass
class SecretChange:
    """A pending update to a secret. ``None`` leaves a field unchanged."""

    content: dict[str, str] | None = None
    label: str | None = None
    description: str | None = None
    rotate: str | None = None
    expires: datetime | None = None


class SecretTools(ToolGroup):
    """The secret-* tools. Only labels and tracked revisions change before the commit."""

    NAMES = (
        "secret-add",
        "secret-get",
        "secret-grant",
        "secret-ids",
        "secret-info-get",
        "secret-remove",
        "secret-revoke",
        "secret-set",
    )

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope)
        self._added: dict[str, Secret] = {}
        self._changed: dict[str, SecretChange] = {}
        self._grants: list[tuple[str, int, str, bool]] = []
        self._removed: list[tuple[str, int | None]] = []

    def _content(self, args: Sequence[str]) -> dict[str, str]:
        content: dict[str, str] = {}
        for arg in args:
            key, equals, value = arg.partition("=")
            if not equals:
                raise ToolError(f'key value pair "{arg}" not valid')
            if key.endswith("#file"):
                key = key.removesuffix("#file")
                value = self.scope.path(value).read_text(encoding="utf-8")
            if not KEY.fullmatch(key):
                raise ToolError(f'key "{key}" not valid')
            limit, size = self.model.settings.secret_bytes, len(b64encode(value.encode()))
            if limit and size > limit:
                raise ToolError(f'secret content for key "{key}" too large: {size} bytes')
            content[key] = value
        return content

    def _secret_change(self, flags: Flags, args: Sequence[str]) -> SecretChange:
        rotate = flags.get("rotate")
        if rotate is not None and rotate != "never" and rotate not in ROTATION:
            raise ToolError(f'rotate policy "{rotate}" not valid')
        return SecretChange(
            content=self._content(args) or None,
            label=flags.get("label"),
            description=flags.get("description"),
            rotate=rotate,
            expires=parse_time(flags.get("expire")),
        )

    def _find(self, text: str | None, label: str | None) -> Secret:
        if text:
            short = text.rpartition("/")[2].removeprefix("secret:")
            return self._added.get(short) or self.model.secrets.find(text)
        known = [*self._added.values(), *self.model.secrets.values()]
        for secret in known:
            if secret.owner in (self.unit.name, self.unit.app) and self._label(secret) == label:
                return secret
        for secret in known:
            if secret.labels.get(self.unit.name) == label:
                return secret
        raise ToolError(f'consumer label "{label}" not found')

    def _label(self, secret: Secret) -> str:
        change = self._changed.get(secret.id)
        return change.label if change and change.label is not None else secret.label

    def _owned(self, text: str | None, label: str | None = None) -> Secret:
        secret = self._find(text, label)
        if not self.model.secrets.owns(secret, self.unit):
            raise ToolError(f'secret "{secret.id}" not found')
        return secret

    def secret_add(self, argv: list[str], _: str) -> str:
        """Return the URI of a new secret, which is stored when the hook commits."""
        flags = parse(argv, "label description expire rotate owner file")
        change = self._secret_change(flags, flags.args)
        if not change.content:
            raise ToolError("missing secret value")
        owner = self.unit.name if flags.get("owner") == "unit" else self.unit.app
        if owner == self.unit.app:
            self.scope.require_leader()
        if self.scope.refuses(self.unit.name):
            # The unit reserves the ID, whoever the owner is: ``ReserveSecret``, state/secrets.go.
            raise ToolError(
                f'cannot reserve secret for owner "{self.unit.tag}" which is not alive'
            )
        taken = {
            self._label(secret)
            for secret in (*self.model.secrets.values(), *self._added.values())
            if secret.owner == owner
        }
        if change.label and change.label in taken:
            raise ToolError(f'secret with label "{change.label}" already exists')
        secret = Secret(self.model.secrets.new_id(), owner, {1: change.content})
        _apply(
            secret,
            SecretChange(None, change.label, change.description, change.rotate, change.expires),
        )
        self._added[secret.id] = secret
        return f"secret:{secret.id}\n"

    def secret_set(self, argv: list[str], _: str) -> str:
        """Update a secret when the hook commits."""
        flags = parse(argv, "label description expire rotate owner file")
        secret = self._owned(flags.arg(0, "missing secret URI"))
        change = self._secret_change(flags, flags.args[1:])
        pending = self._changed.setdefault(secret.id, SecretChange())
        for name, value in vars(change).items():
            if value is not None:
                setattr(pending, name, value)
        return ""

    def secret_get(self, argv: list[str], _: str) -> str:
        """Return the tracked revision's content, or the latest with --refresh or --peek."""
        flags = parse(argv, "label", "refresh peek")
        text, key = flags.arg(0) or None, flags.arg(1) or None
        label = flags.get("label")
        if text is None and label is None:
            raise ToolError("require either a secret URI or label")
        secret = self._find(text, label)
        if not self.model.secrets.may_read(secret, self.unit) and secret.id not in self._added:
            raise ToolError("permission denied")
        if text is not None and label is not None:
            # All units of the owning application share the owner's label.
            if secret.owner in (self.unit.name, self.unit.app):
                secret.label = label
            else:
                secret.labels[self.unit.name] = label
        newest = flags.on("refresh") or flags.on("peek")
        pending = self._changed.get(secret.id)
        if secret.id in self._added:
            content = secret.revisions[secret.latest]
            if pending and pending.content is not None:
                content = pending.content
        else:
            tracked = self.model.secrets.track(secret, self.unit, flags.on("refresh"))
            content = secret.revisions.get(secret.latest if newest else tracked)
            if newest and pending and pending.content is not None:
                content = pending.content
        if content is None:
            raise ToolError(f'secret revision "{secret.id}" not found')
        if key is not None:
            if key not in content:
                raise ToolError(f'secret key value for "{key}" not found')
            return show(content[key], flags)
        return show(dict(sorted(content.items())), flags)

    def secret_info_get(self, argv: list[str], _: str) -> str:
        """Return a secret's metadata. Only the owner may call this."""
        flags = parse(argv, "label")
        if not flags.args and flags.get("label") is None:
            raise ToolError("require either a secret URI or label")
        secret = self._owned(flags.arg(0) or None, flags.get("label"))
        pending = self._changed.get(secret.id, SecretChange())
        fresh = pending.content is not None and pending.content != secret.revisions[secret.latest]
        rotation = pending.rotate or secret.rotate
        expiry = pending.expires or secret.expires
        info: dict[str, Any] = {
            "revision": secret.latest + (1 if fresh else 0),
            "label": self._label(secret),
            "owner": "unit" if "/" in secret.owner else "application",
        }
        if description := pending.description or secret.description:
            info["description"] = description
        info["rotation"] = rotation or "never"
        if expiry:
            info["expiry"] = rfc3339(expiry)
        if secret.rotates:
            info["rotates"] = rfc3339(secret.rotates)
        access = [
            {
                "target": _tag(name),
                "scope": f"relation-{relation}",
                "role": "view",
            }
            for relation, names in sorted(secret.grants.items())
            for name in sorted(names)
        ]
        if access:
            info["access"] = access
        return show({secret.id: info}, flags)

    def _grant(self, argv: list[str], is_grant: bool) -> str:
        flags = parse(argv, "relation unit app")
        secret = self._owned(flags.arg(0, "missing secret URI"))
        if flags.get("relation") is None:
            if is_grant:
                raise ToolError("missing relation id", rc=2)
            name = flags.get("unit") or flags.get("app") or ""
            for relation_id in secret.grants:
                self._grants.append((secret.id, relation_id, name, False))
            return ""
        relation, _ = self.scope.relation(flags)
        name = flags.get("unit") or relation.remote(self.app.name)
        if name.partition("/")[0] != relation.remote(self.app.name):
            raise ToolError(f'"{name}" is not in relation {relation.id}')
        self._grants.append((secret.id, relation.id, name, is_grant))
        return ""

    def secret_grant(self, argv: list[str], _: str) -> str:
        """Grant access over a relation when the hook commits."""
        return self._grant(argv, True)

    def secret_revoke(self, argv: list[str], _: str) -> str:
        """Revoke a grant when the hook commits."""
        return self._grant(argv, False)

    def secret_remove(self, argv: list[str], _: str) -> str:
        """Remove a secret or one revision when the hook commits."""
        flags = parse(argv, "revision")
        secret = self._owned(flags.arg(0, "missing secret URI"))
        revision = flags.get("revision")
        if revision is not None and not revision.isdigit():
            raise ToolError(f'invalid value "{revision}" for option --revision', rc=2)
        self._removed.append((secret.id, int(revision) if revision else None))
        return ""

    def secret_ids(self, argv: list[str], _: str) -> str:
        """List the secrets this unit manages. Like Juju, print null if there are none."""
        owned = [
            s.id for s in self.model.secrets.values() if self.model.secrets.owns(s, self.unit)
        ]
        return show(sorted(owned) or None, parse(argv))

    def needs_leader(self) -> bool:
        """Return whether the hook modified an application-owned secret."""
        touched = {
            *self._changed,
            *(secret_id for secret_id, *_ in self._grants),
            *(secret_id for secret_id, _ in self._removed),
        }
        existing = (self._added.get(each) or self.model.secrets.get(each) for each in touched)
        return any(
            secret is not None and secret.owner == self.app.name
            for secret in (*self._added.values(), *existing)
        )

    def check(self) -> None:
        """Reject what a dying owner or relation cannot get, and removals of missing revisions."""
        for secret in self._added.values():
            if self.scope.refuses(secret.owner):
                raise CommitError(
                    f'cannot create secret for owner "{_tag(secret.owner)}" which is not alive'
                )
        is_juju_3 = self.model.settings.is_juju_3
        for secret_id, relation_id, name, is_grant in self._grants:
            relation = self.model.relations.get(relation_id)
            is_gone = relation is None or (relation.life != "alive" and is_juju_3)
            if is_grant and is_gone:
                secret = self.model.secrets.get(secret_id)
                if secret is None or name not in secret.grants.get(relation_id, ()):
                    # Juju reports this only at commit; secret-grant itself succeeds.
                    raise CommitError(
                        "cannot grant access to secret in scope of "
                        f'"relation-{relation_id}" which is not alive'
                    )
        for secret_id, revision in self._removed:
            secret = self.model.secrets.get(secret_id) or self._added.get(secret_id)
            if secret is None or (revision is not None and revision not in secret.revisions):
                # Juju detects this only at commit, so the hook fails on every retry.
                raise CommitError(f'secret revision "{secret_id}/{revision}" not found')

    def commit_partial(self) -> None:
        """Store new and updated secrets."""
        for secret in self._added.values():
            if not self.scope.refuses(secret.owner):
                self.model.secrets[secret.id] = secret
        for secret_id, change in self._changed.items():
            if secret_id in self.model.secrets:
                _apply(self.model.secrets[secret_id], change)
        if self._added or self._changed:
            self.model.touch()

    def commit(self) -> None:
        """Apply all buffered secret changes, including grants and removals."""
        self.commit_partial()
        model = self.model
        for secret_id, relation_id, name, is_grant in self._grants:
            if secret_id in model.secrets:
                granted = model.secrets[secret_id].grants.setdefault(relation_id, set())
                (granted.add if is_grant else granted.discard)(name)
        for secret_id, revision in self._removed:
            secret = model.secrets.get(secret_id)
            if secret is None:
                continue
            if revision is not None:
                secret.revisions.pop(revision, None)
            if revision is None or not secret.revisions:
                del model.secrets[secret_id]
        if self._removed or self._grants:
            model.touch()


def _tag(name: str) -> str:
    """Return Juju's tag for a unit or an application."""
    return f"{'unit' if '/' in name else 'application'}-{name.replace('/', '-')}"


def _apply(secret: Secret, change: SecretChange) -> None:
    now = datetime.now(UTC)
    if change.label is not None:
        secret.label = change.label
    if change.description is not None:
        secret.description = change.description
    if change.rotate is not None:
        secret.rotate = "" if change.rotate == "never" else change.rotate
        secret.rotates = now + ROTATION[secret.rotate] if secret.rotate else None
    if change.expires is not None:
        secret.expires = change.expires
    if change.content is not None and change.content != secret.revisions[secret.latest]:
        secret.revisions[secret.latest + 1] = change.content
