"""Model entities: applications, units, relations, secrets, storage and actions."""

from collections import deque
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from lab.images import Image
from lab.packing import CharmMeta, Endpoint

ROTATION = {
    "hourly": timedelta(hours=1),
    "daily": timedelta(days=1),
    "weekly": timedelta(weeks=1),
    "monthly": timedelta(days=30),
    "quarterly": timedelta(days=91),
    "yearly": timedelta(days=365),
}


@dataclass
class Status:
    """A status, its message, and the time it was set."""

    current: str
    message: str = ""
    since: datetime = field(default_factory=lambda: datetime.now(UTC))


@dataclass(frozen=True)
class Hook:
    """A hook or action to run, with its event-specific context.

    ``name`` is the full hook name. ``kind`` omits the relation, storage or container prefix
    (``relation-changed``, ``pebble-ready``, ``action``). ``version`` is the databag, config or
    secret version that triggered the hook.
    """

    kind: str
    name: str
    relation_id: int | None = None
    remote_app: str = ""
    remote_unit: str = ""
    departing_unit: str = ""
    workload: str = ""
    notice_id: str = ""
    notice_key: str = ""
    check: str = ""
    secret_id: str = ""
    secret_label: str = ""
    secret_revision: int = 0
    storage_id: str = ""
    action_id: str = ""
    version: int = 0


@dataclass
class Action:
    """A queued action and its outcome."""

    id: str
    name: str
    params: dict[str, Any]
    status: str = "pending"
    message: str = ""
    results: dict[str, Any] = field(default_factory=dict)
    log: list[str] = field(default_factory=list)


@dataclass
class DeliveredRelation:
    """A relation's state as delivered to one unit through hooks.

    ``members`` and ``apps`` have the databag version of the last relation-changed for each unit
    and application. ``is_ordinary`` is set after an agent restart: Juju then treats a peer
    relation like any other, so a departing unit gets relation-broken.
    """

    created: bool = False
    members: dict[str, int] = field(default_factory=dict)
    apps: dict[str, int] = field(default_factory=dict)
    changed_next: str = ""
    broken: bool = False
    is_ordinary: bool = False


@dataclass
class Delivered:
    """State already delivered to a unit's charm through hooks. It survives pod restarts."""

    installed: bool = False
    started: bool = False
    stopped: bool = False
    removed: bool = False
    leader: bool = False
    config_version: int = -1
    relations: dict[int, DeliveredRelation] = field(default_factory=dict)
    storages: set[str] = field(default_factory=set)
    secrets: dict[str, int] = field(default_factory=dict)
    obsolete: set[tuple[str, int]] = field(default_factory=set)


@dataclass
class Unit:
    """A unit. ``life`` is alive, dying or dead; ``address`` is empty while it has no pod."""

    name: str
    app: str
    number: int
    host: str
    life: str = "alive"
    workload: Status = field(default_factory=lambda: Status("waiting", "installing agent"))
    agent: Status = field(default_factory=lambda: Status("allocating"))
    version: str = ""
    charm_dir: str = ""
    """Charm directory of the unit's latest pod."""
    charm_version: int = 0
    """The application's refresh counter in the latest pod's template."""
    address: str = ""
    delivered: Delivered = field(default_factory=Delivered)
    state: dict[str, str] = field(default_factory=dict)
    ports: set[str] = field(default_factory=set)
    actions: deque[Action] = field(default_factory=deque)
    queue: deque[Hook] = field(default_factory=deque)
    failed: Hook | None = None
    retry_at: float = 0.0
    retries: int = 0
    update_status_at: float = float("inf")
    present: bool = False
    in_hook: bool = False
    """Whether a hook is running. A network partition can hide this in the agent status."""

    @property
    def pod(self) -> str:
        """The pod's name, which is also the unit's host name."""
        return self.name.replace("/", "-")

    @property
    def tag(self) -> str:
        """The unit's name in paths and logs, ``unit-app-0``."""
        return f"unit-{self.pod}"


@dataclass
class CharmConfig:
    """The config visible to a unit. A new ``version`` triggers config-changed."""

    settings: dict[str, Any]
    version: int


@dataclass
class Application:
    """An application and its units.

    ``resources`` has the attached resource values, and ``images`` the images built for them. A
    container without an image uses the host's root file system.

    Attributes:
        base: selects the charm's Python; empty for the lab's own interpreter.
        python: that Python's environment, see ``lab.bases.python_home``.
        opened_ports: the ports of all units, as last applied to the Service.
        former_configs: config still seen by units on an older charm, by charm directory. Juju 3.6
            stores config per charm (``Unit.ConfigSettings`` in state/unit.go); 4.0 does not.
        start_ordinal: the lowest number that a unit may get. Juju 4.1 raises it in a scale-down.
        trusted: whether it has full access to the Kubernetes API.
        rolling: whether a rollout is in progress; false while the partition pauses it.
    """

    name: str
    charm_dir: str
    meta: CharmMeta
    config: dict[str, Any] = field(default_factory=dict)
    resources: dict[str, str] = field(default_factory=dict)
    images: dict[str, Image] = field(default_factory=dict)
    units: dict[str, Unit] = field(default_factory=dict)
    status: Status = field(default_factory=lambda: Status("unset"))
    scale: int = 0
    start_ordinal: int = 0
    config_version: int = 0
    former_configs: dict[str, CharmConfig] = field(default_factory=dict)
    charm_version: int = 0
    leader: str = ""
    leader_until: float = float("inf")
    leader_since: float = 0.0
    leader_settings: dict[str, str] = field(default_factory=dict)
    service_ip: str = ""
    opened_ports: set[str] = field(default_factory=set)
    trusted: bool = False
    removed: bool = False
    rolling: bool = False
    base: str = ""
    python: str = ""

    def settings(self) -> dict[str, Any]:
        """Return the options that are set or have a default."""
        defaults = {
            name: spec["default"]
            for name, spec in self.meta.config.items()
            if spec.get("default") is not None
        }
        return {**defaults, **self.config}

    def config_of(self, unit: Unit) -> CharmConfig:
        """Return the options as a unit sees them."""
        former = self.former_configs.get(unit.charm_dir)
        return former or CharmConfig(self.settings(), self.config_version)


@dataclass
class Bag:
    """A databag. ``version`` is incremented on every change."""

    data: dict[str, str] = field(default_factory=dict)
    version: int = 0


@dataclass
class Relation:
    """A relation, with endpoints by application (``ends``) and databags by owner (``bags``).

    A unit enters ``scope`` when its relation-created hook commits. Its databag stays readable
    after it departs. ``ghosts`` are units removed without relation-departed (``departed=never``).
    """

    id: int
    ends: dict[str, Endpoint]
    scope: set[str] = field(default_factory=set)
    ghosts: set[str] = field(default_factory=set)
    bags: dict[str, Bag] = field(default_factory=dict)
    life: str = "alive"

    @property
    def peer(self) -> bool:
        """Whether this is a peer relation."""
        return len(self.ends) == 1

    def endpoint(self, app: str) -> Endpoint:
        return self.ends[app]

    def remote(self, app: str) -> str:
        """Return the remote application, which for a peer relation is ``app`` itself."""
        return next((name for name in self.ends if name != app), app)


@dataclass
class Secret:
    """A secret with its revisions; ``owner`` is an application's or a unit's name.

    ``consumers`` maps a unit to the revision it tracks, ``labels`` a unit to its own label;
    ``grants`` maps a relation's id to the applications and units that may read.
    """

    id: str
    owner: str
    revisions: dict[int, dict[str, str]]
    label: str = ""
    description: str = ""
    rotate: str = ""
    rotates: datetime | None = None
    expires: datetime | None = None
    consumers: dict[str, int] = field(default_factory=dict)
    labels: dict[str, str] = field(default_factory=dict)
    grants: dict[int, set[str]] = field(default_factory=dict)
    rotation_due: bool = False
    expired_revision: int = 0

    @property
    def latest(self) -> int:
        """The number of the newest revision."""
        return max(self.revisions)

    @property
    def obsolete(self) -> list[int]:
        """Old revisions that no consumer tracks."""
        used = set(self.consumers.values())
        return [n for n in sorted(self.revisions) if n != self.latest and n not in used]


@dataclass
class Storage:
    """One storage instance of a unit; it outlives the unit's pods and the unit itself."""

    id: str
    name: str
    unit: str
    location: str
    mounted: bool = False


@dataclass(frozen=True)
class HookRecord:
    """Record of one hook or action run.

    ``rc`` is the exit code, negative for a signal. ``started`` is Unix time. ``cpu_s`` is user and
    system time, including reaped children. ``tools`` counts calls per hook tool. ``cut_off`` means
    that the controller was unreachable during a tool call or at the end of the hook.
    """

    index: int
    unit: str
    name: str
    rc: int
    started: float
    wall_s: float
    cpu_s: float
    tools: dict[str, int]
    cut_off: bool = False
