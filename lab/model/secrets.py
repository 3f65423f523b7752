"""Application, unit and user secrets."""

import re
import secrets
from collections.abc import Mapping
from datetime import datetime
from typing import TYPE_CHECKING, Any

from lab.model.entities import Secret, Unit
from lab.model.errors import ModelError, UnknownError

if TYPE_CHECKING:
    from lab.model.model import Model

KEY = re.compile(r"[a-z](-?[a-z0-9]){2,}")
"""Pattern of a valid secret key."""
USER = "user"
"""Owner of the secrets created by ``juju add-secret``."""
NO_RELATION = -1
"""Pseudo relation ID for grants made by ``juju grant-secret``."""


class Secrets(dict[str, Secret]):
    """All secrets of a model, keyed by ID."""

    def __init__(self, model: Model) -> None:
        super().__init__()
        self._model = model

    def find(self, text: str) -> Secret:
        """Look up a secret by ID or URI, or raise ``UnknownError``."""
        short = text.rpartition("/")[2].removeprefix("secret:")
        try:
            return self[short]
        except KeyError:
            raise UnknownError(f'secret "{short}" not found') from None

    @staticmethod
    def new_id() -> str:
        """Generate an ID in Juju's format: 20 base32 characters."""
        alphabet = "0123456789abcdefghijklmnopqrstuv"
        return "".join(secrets.choice(alphabet) for _ in range(20))

    def _find_user_secret(self, text: str) -> Secret:
        """Look up a user secret by name or ID."""
        named = [s for s in self.values() if s.owner == USER and text and s.label == text]
        return named[0] if named else self.find(text)

    @staticmethod
    def _check(content: Mapping[str, str]) -> None:
        for key in content:
            if not KEY.fullmatch(key):
                raise ModelError(f'key "{key}" not valid')

    def add_user_secret(self, content: Mapping[str, str], name: str = "") -> str:
        """Create a user secret without grants and return its ID."""
        self._check(content)
        with self._model.lock:
            if name and any(s.owner == USER and s.label == name for s in self.values()):
                raise ModelError(f'secret with name "{name}" already exists')
            secret = Secret(self.new_id(), USER, {1: dict(content)}, label=name)
            self[secret.id] = secret
            self._model.touch()
            return secret.id

    def update_user_secret(
        self, text: str, content: Mapping[str, str] | None, app: str, granted: bool
    ) -> None:
        """Update a user secret's content, or grant or revoke an application's access."""
        self._check(content or {})
        with self._model.lock:
            secret = self._find_user_secret(text)
            if app:
                self._model.app(app)
            if content is not None and content != secret.revisions[secret.latest]:
                secret.revisions[secret.latest + 1] = dict(content)
            if app:
                names = secret.grants.setdefault(NO_RELATION, set())
                (names.add if granted else names.discard)(app)
            self._model.touch()

    def remove_user_secret(self, text: str) -> None:
        with self._model.lock:
            del self[self._find_user_secret(text).id]
            self._model.touch()

    def may_read(self, secret: Secret, unit: Unit) -> bool:
        """Return whether the unit or its application owns the secret or has a grant."""
        if secret.owner in (unit.name, unit.app):
            return True
        return any({unit.name, unit.app} & granted for granted in secret.grants.values())

    def owns(self, secret: Secret, unit: Unit) -> bool:
        """Return whether a unit may manage a secret. Application secrets need leadership."""
        return secret.owner == unit.name or (
            secret.owner == unit.app and self._model.leases.is_leader(unit)
        )

    def track(self, secret: Secret, unit: Unit, refresh: bool) -> int:
        """Return the unit's tracked revision. A first read or a refresh tracks the latest."""
        with self._model.lock:
            if refresh or unit.name not in secret.consumers:
                before = secret.obsolete
                secret.consumers[unit.name] = secret.latest
                unit.delivered.secrets.setdefault(secret.id, secret.latest)
                if secret.obsolete != before:
                    self._model.touch()
            return secret.consumers[unit.name]

    def due(self, now: datetime) -> datetime | None:
        """Flag secrets that are due to rotate or expire; return the next deadline."""
        with self._model.lock:
            pending: list[datetime] = []
            for secret in self.values():
                if secret.rotates and not secret.rotation_due:
                    if secret.rotates <= now:
                        secret.rotation_due = True
                        self._model.touch()
                    else:
                        pending.append(secret.rotates)
                if secret.expires and not secret.expired_revision:
                    if secret.expires <= now:
                        secret.expired_revision = secret.latest
                        self._model.touch()
                    else:
                        pending.append(secret.expires)
            return min(pending, default=None)

    def drop_owned_by(self, owner: str) -> None:
        """Delete all secrets owned by an application or unit."""
        for secret in [s for s in self.values() if s.owner == owner]:
            del self[secret.id]

    def of_app(self, app_name: str) -> dict[str, Any]:
        """Return the secrets of an application and its units, or with no name all, by ID."""
        with self._model.lock:
            if app_name:
                self._model.app(app_name)
            return {
                secret.id: {
                    "owner": secret.owner,
                    "label": secret.label,
                    "description": secret.description,
                    "latest": secret.latest,
                    "revisions": {str(n): dict(c) for n, c in secret.revisions.items()},
                    "consumers": dict(secret.consumers),
                    "grants": {str(r): sorted(names) for r, names in secret.grants.items()},
                }
                for secret in self.values()
                if app_name in ("", secret.owner.partition("/")[0])
            }
