# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The application's units, their DNS names, the peer databags and the credentials secret."""

import contextlib
import enum
import functools
import logging
import pathlib
import re
from collections.abc import Iterator, Sequence

import ops
from ops import hookcmds

import constants as c
import messages
from core import migrations
from core.values.access import TlsRecord
from core.values.base import Value
from core.values.exposure import ExposureView
from core.values.pod import LegacyData
from core.values.server_setup import NEW, Setup, SetupRequest
from errors import CredentialsRefusedError, SecretError, SecretRefusedError

logger = logging.getLogger(__name__)

_RESOLV_CONF = pathlib.Path("/etc/resolv.conf")


def services_domain(resolv_conf: str, model: str) -> str:
    """Return the domain of the model's namespace, such as ``demo.svc.cluster.local``."""
    # Prefer the DNS search path, because the namespace may differ from the model name. For
    # example, the ``controller`` model runs in the namespace ``controller-NAME``.
    for line in resolv_conf.splitlines():
        words = line.split()
        if words[:1] == ["search"]:
            for domain in words[1:]:
                if re.fullmatch(r"[^.]+\.svc\.[^.].*", domain):
                    return domain.rstrip(".")
    return f"{model}.svc.cluster.local"


class Hosts:
    def __init__(self, app: str, model: str):
        try:
            domain = services_domain(_RESOLV_CONF.read_text(), model)
        except OSError:
            domain = services_domain("", model)
        self._app = app
        self._suffix = f"{app}-endpoints.{domain}"

    def of(self, unit: str) -> str:
        return f"{self._app}-{ordinal(unit)}.{self._suffix}"

    def unit(self, host: str) -> str:
        return f"{self._app}/{host.split('.')[0].rsplit('-', 1)[1]}"


def ordinal(unit: str) -> int:
    return int(unit.rsplit("/", 1)[1])


class UnitPlan(Value):
    """The names of the staying and the departing units, each sorted by unit number."""

    staying: Sequence[str]
    leaving: Sequence[str]
    known: bool = True
    """False if goal-state failed, in which case the units come from the peer databag."""
    related: frozenset[str] | None = None
    """The endpoints that have a relation; None if unknown."""


def planned_units() -> UnitPlan:
    """Return the units from goal-state, which lists a new unit even before its pod exists."""
    try:
        found = hookcmds.goal_state()
    except hookcmds.Error:
        import tenacity

        # goal-state can fail briefly while a unit is removed. Waiting would not help with a broken
        # cross-model relation, which makes it fail permanently.
        retry = tenacity.Retrying(stop=tenacity.stop_after_attempt(2), reraise=True)
        found = retry(hookcmds.goal_state)
    names = sorted(found.units, key=ordinal)
    leaving = [name for name in names if found.units[name].status == "dying"]
    staying = [name for name in names if name not in leaving]
    return UnitPlan(staying, leaving, related=frozenset(found.relations))


@contextlib.contextmanager
def translate_secret_errors() -> Iterator[None]:
    """Raise SecretRefusedError when Juju does not accept a secret, such as one too large."""
    try:
        yield
    except ops.SecretNotFoundError:
        raise
    except (ops.ModelError, hookcmds.Error) as e:
        reason = e.stderr if isinstance(e, hookcmds.Error) else str(e)
        if is_owner_dying(reason):
            raise SecretError(reason.strip()) from e
        text = messages.REFUSED_SECRET.format(reason=reason.strip().removeprefix("ERROR "))
        raise SecretRefusedError(text) from e


def is_owner_dying(error: str) -> bool:
    """Whether Juju refused a new secret because this unit's removal began during the hook."""
    return "which is not alive" in error


class Revision(enum.Enum):
    """Which revision of a secret to read."""

    LATEST = "the latest, which the unit then tracks"
    PEEKED = "the latest, without tracking it"
    TRACKED = "the one that the unit tracks"


class Peers:
    """Access to the peer relation and the credentials secret. ``constants`` lists the keys."""

    def __init__(self, model: ops.Model, hosts: Hosts):
        self._model = model
        self._hosts = hosts
        self._relation = model.get_relation(c.PEER_RELATION)
        self._units = {model.unit, *self._relation.units} if self._relation else set()
        self.relation_id = self._relation.id if self._relation else None
        self._option_secrets: dict[tuple[str, Revision], dict[str, str]] = {}

    def app_data(self, key: str) -> str:
        return self._relation.data[self._model.app].get(key, "") if self._relation else ""

    def set_app_data(self, key: str, text: str) -> None:
        """Set a key in the application databag; an empty value removes it."""
        assert self._relation
        self._relation.data[self._model.app][key] = text

    def unit_data(self, key: str) -> dict[str, str]:
        """Return each unit's value of a key, by host. Units without it are omitted."""
        if self._relation is None:
            return {}
        data = {self._hosts.of(unit.name): self._relation.data[unit] for unit in self._units}
        return {host: text for host, content in data.items() if (text := content.get(key))}

    def set_unit_data(self, key: str, text: str) -> None:
        assert self._relation
        self._relation.data[self._model.unit][key] = text

    @property
    def joined(self) -> frozenset[str]:
        """The hosts of this unit and of all peers that have joined."""
        return frozenset(self._hosts.of(unit.name) for unit in self._units)

    @property
    def primary(self) -> str | None:
        return self.app_data(c.PRIMARY_KEY) or None

    @property
    def primary_name(self) -> str | None:
        """Sentinel's master name.

        Empty if the default name is used. None until the leader has chosen the first primary.
        """
        return None if self.primary is None else self.app_data(c.PRIMARY_NAME_KEY)

    @property
    def databases(self) -> int | None:
        """The Redis ``databases`` setting in the peer databag; None until a primary is chosen."""
        return None if self.primary is None else int(self.app_data(c.DATABASES_KEY) or c.DATABASES)

    @property
    def options(self) -> dict[str, str]:
        """The last accepted value of each config option, as saved in the peer databag."""
        setup = self.app_data(c.SETUP_KEY)
        request = SetupRequest() if setup in ("", NEW) else Setup.decode(setup).request
        return {
            "modules": request.modules,
            "redis-conf": request.conf,
            **migrations.options(self.app_data),
        }

    @property
    def units(self) -> tuple[str, ...]:
        """The hostnames of the planned units, as the leader saved them in the peer databag."""
        return tuple(self.app_data(c.UNITS_KEY).split())

    def legacy_data(self) -> dict[str, LegacyData]:
        """Describe, by host, the Redis data left on the volume by charm revision 41 or older."""
        found = self.unit_data(c.LEGACY_DATA_KEY)
        return {host: LegacyData.decode(text) for host, text in found.items()}

    def exposure(self) -> ExposureView:
        return ExposureView(migrations.exposure(self.app_data))

    def tls_records(self) -> dict[str, TlsRecord]:
        return {host: TlsRecord.decode(text) for host, text in self.unit_data(c.TLS_KEY).items()}

    @property
    def plain_passwords(self) -> dict[str, str]:
        """The plain-text passwords that the legacy charm (revision 41) keeps in the peer databag.

        Units that still run the legacy charm generate new passwords if the databag has none.
        """
        return {key: text for key in c.PLAIN_PASSWORD_KEYS if (text := self.app_data(key))}

    @functools.cached_property
    def _credentials(self) -> ops.Secret:
        return self._model.get_secret(label=c.SECRET_LABEL)

    def secret(self) -> dict[str, str] | None:
        """Return the credentials secret's content, or None if it is not created yet."""
        try:
            content = self._credentials.get_content()
            if int(content.get("serial", "1")) < int(self.app_data(c.SERIAL_KEY) or "1"):
                # Without ``refresh``, Juju returns the revision that this unit tracks.
                content = self._credentials.get_content(refresh=True)
        except ops.SecretNotFoundError as e:
            # The leader creates the secret before it writes the unit list to the peer databag. If
            # the unit list is there, the secret must exist, and Juju's "not found" is wrong.
            if self.units:
                raise CredentialsRefusedError(str(e)) from e
            return None
        except ops.ModelError as e:
            raise CredentialsRefusedError(str(e)) from e
        return content

    def latest_serial(self) -> int:
        """Return the version number of the credentials, as stored in the latest secret revision.

        The copy in the databag can be behind, because Juju reverts the databag when a hook fails.
        """
        return int(self._credentials.peek_content().get("serial", "1"))

    @translate_secret_errors()
    def add_secret(self, content: dict[str, str]) -> None:
        self._model.app.add_secret(content, label=c.SECRET_LABEL)

    @translate_secret_errors()
    def change_secret(self, content: dict[str, str]) -> None:
        self._credentials.set_content(content)
        # Triggers relation-changed on all units.
        self.set_app_data(c.SERIAL_KEY, content["serial"])

    def option_secret(
        self, option: str, secret_id: str, revision: Revision = Revision.LATEST
    ) -> dict[str, str]:
        """Return the content of the Juju secret that a config option refers to.

        Juju is asked once in a hook. A later change of the secret triggers another hook.
        """
        if (secret_id, revision) not in self._option_secrets:
            self._option_secrets[secret_id, revision] = self._read(option, secret_id, revision)
        return self._option_secrets[secret_id, revision]

    def forget_option_secrets(self) -> None:
        self._option_secrets.clear()

    def _read(self, option: str, secret_id: str, revision: Revision) -> dict[str, str]:
        try:
            # ``Model.get_secret`` would first read the tracked revision too.
            if revision is Revision.PEEKED:
                content = hookcmds.secret_get(id=secret_id, peek=True)
            else:
                content = hookcmds.secret_get(id=secret_id, refresh=revision is Revision.LATEST)
        except hookcmds.Error as e:
            if "not found" in e.stderr.lower():
                raise SecretError(messages.SECRET_NOT_THERE.format(option=option)) from e
            logger.info("%s", e.stderr)
            text = messages.SECRET_NOT_GRANTED.format(option=option, app=self._model.app.name)
            raise SecretError(text) from e
        # A value read from a file keeps its trailing newline.
        return {key: text.strip() for key, text in content.items()}
