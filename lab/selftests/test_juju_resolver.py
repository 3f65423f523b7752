"""Hook ordering, tested on the in-memory model with a fake clock."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from lab import resolver
from lab.model import Hook, Model, ModelError, Secret, Settings, Unit
from lab.packing import read_meta

META = read_meta(Path(__file__).parent / "probe-charm")
FIRST_START = [
    "install",
    "peers-relation-created",
    "data-storage-attached",
    "config-changed",
    "start",
]


@dataclass
class Harness:
    """A model that runs due hooks synchronously, without processes."""

    settings: Settings = field(default_factory=Settings)
    now: float = 1000.0
    ran: list[tuple[str, str]] = field(default_factory=list)
    details: list[Hook] = field(default_factory=list)
    on_hook: Callable[[Unit, Hook], None] = lambda unit, hook: None

    def __post_init__(self) -> None:
        self.model = Model("m", self.settings, lambda: self.now)

    def deploy(self, units: int, app: str = "probe") -> None:
        self.model.add_app(app, "/charm", META, {}, {})
        self.add(units, app)

    def add(self, units: int, app: str = "probe") -> None:
        for unit in self.model.add_units(app, units):
            self.start_pod(unit)
        self.settle()

    def start_pod(self, unit: Unit, interrupted: Hook | None = None) -> None:
        for storage in self.model.storages.values():
            storage.mounted = storage.mounted or storage.unit == unit.name
        resolver.pod_started(self.model, unit, interrupted)
        self.model.leases.set_present(unit, True)

    def unit(self, number: int, app: str = "probe") -> Unit:
        return self.model.unit(f"{app}/{number}")

    def step(self, unit: Unit) -> bool:
        hook = resolver.next_hook(self.model, unit, (), self.now)
        if hook is None:
            if resolver.is_finished(unit) and unit.life == "dying":
                unit.life = "dead"
            return False
        self.ran.append((unit.name, hook.name))
        self.details.append(hook)
        self.on_hook(unit, hook)
        resolver.committed(self.model, unit, hook)
        return True

    def settle(self) -> None:
        for _ in range(1000):
            if not any([self.step(unit) for unit in list(self.model.units())]):
                return
        raise AssertionError(f"hooks never settled: {self.ran[-10:]}")

    def take_hooks(self, unit: str = "") -> list[str]:
        """Return the recorded hook names, optionally for one unit, and clear the record."""
        names = [name for unit_name, name in self.ran if unit in ("", unit_name)]
        self.ran.clear()
        return names


def test_first_unit_runs_setup_hooks_in_order():
    harness = Harness()
    harness.deploy(1)
    assert harness.take_hooks() == [*FIRST_START[:2], "leader-elected", *FIRST_START[2:]]


def test_second_unit_triggers_joined_and_changed_on_both_units():
    harness = Harness()
    harness.deploy(1)
    harness.take_hooks()
    harness.add(1)
    assert [name for unit_name, name in harness.ran if unit_name == "probe/0"] == [
        "peers-relation-joined",
        "peers-relation-changed",
    ]
    assert harness.take_hooks("probe/1") == [
        *FIRST_START,
        "peers-relation-joined",
        "peers-relation-changed",
    ]


def test_app_databag_change_precedes_relation_joined():
    harness = Harness()
    harness.deploy(1)
    relation = harness.model.relations[0]
    harness.model.relations.write_bag(relation, "probe", {"primary": "probe/0"})
    harness.settle()
    harness.take_hooks()
    harness.add(1)
    events = [name for name in harness.take_hooks("probe/1") if "relation-" in name]
    assert events == [
        "peers-relation-created",
        "peers-relation-changed",
        "peers-relation-joined",
        "peers-relation-changed",
    ]


def test_peer_app_databag_change_also_notifies_leader():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.model.relations.write_bag(harness.model.relations[0], "probe", {"k": "1"})
    harness.settle()
    assert harness.ran == [(f"probe/{n}", "peers-relation-changed") for n in (0, 1)]


def test_unit_databag_changes_are_coalesced_and_skip_writer():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    for value in ("1", "2", "2"):
        harness.model.relations.write_bag(harness.model.relations[0], "probe/0", {"k": value})
    harness.settle()
    assert harness.ran == [("probe/1", "peers-relation-changed")]
    harness.take_hooks()
    harness.model.relations.write_bag(harness.model.relations[0], "probe/0", {"k": "2"})
    harness.settle()
    assert harness.ran == []


def test_databag_change_during_hook_triggers_another_hook():
    harness = Harness()
    harness.deploy(2)
    relation = harness.model.relations[0]
    harness.take_hooks()

    def write_once_more(unit: Unit, hook: Hook) -> None:
        if len(harness.ran) == 1:
            harness.model.relations.write_bag(relation, "probe/0", {"k": "2"})

    harness.on_hook = write_once_more
    harness.model.relations.write_bag(relation, "probe/0", {"k": "1"})
    harness.settle()
    assert harness.ran == [("probe/1", "peers-relation-changed")] * 2


def test_config_changed_runs_only_if_value_changes():
    harness = Harness()
    harness.deploy(1)
    harness.take_hooks()
    harness.model.set_config("probe", {"flag": "false"})
    harness.settle()
    assert harness.take_hooks() == []
    harness.model.set_config("probe", {"flag": "true", "number": "3"})
    harness.settle()
    assert harness.take_hooks() == ["config-changed"]
    with pytest.raises(ModelError, match="expected int"):
        harness.model.set_config("probe", {"number": "three"})


def test_update_status_runs_on_schedule_after_other_hooks():
    harness = Harness()
    harness.deploy(1)
    harness.take_hooks()
    harness.now += harness.settings.update_status_s - 1
    harness.settle()
    assert harness.take_hooks() == []
    harness.now += 1
    harness.model.set_config("probe", {"number": 1})
    harness.settle()
    assert harness.take_hooks() == ["config-changed", "update-status"]


# Unit removal.


def test_departing_unit_runs_teardown_hooks_in_order():
    harness = Harness()
    harness.deploy(3)
    harness.take_hooks()
    assert [u.name for u in harness.model.scale_down("probe", 1)] == ["probe/2"]
    harness.settle()
    assert [name for unit_name, name in harness.ran if unit_name == "probe/2"] == [
        "data-storage-detaching",
        "peers-relation-departed",
        "peers-relation-departed",
        "stop",
        "remove",
    ]
    assert harness.unit(2).life == "dead"
    own = [
        hook.departing_unit
        for (unit_name, _), hook in zip(
            harness.ran, harness.details[-len(harness.ran) :], strict=True
        )
        if unit_name == "probe/2" and hook.kind == "relation-departed"
    ]
    assert own == ["probe/2", "probe/2"]


@pytest.mark.parametrize(
    ("departed", "while_dying", "after_death"),
    [("early", 1, 0), ("late", 0, 1), ("never", 0, 0)],
)
def test_remaining_units_get_relation_departed(departed: str, while_dying: int, after_death: int):
    harness = Harness(Settings(departed=departed))
    harness.deploy(2)
    harness.take_hooks()
    (leaver,) = harness.model.scale_down("probe", 1)
    harness.settle()
    assert harness.take_hooks("probe/0").count("peers-relation-departed") == while_dying
    if departed == "late":
        harness.model.relations.leave_scopes(leaver)
    harness.model.drop_unit(leaver)
    harness.settle()
    assert harness.take_hooks("probe/0").count("peers-relation-departed") == after_death
    delivered = harness.unit(0).delivered.relations[0]
    assert (set(delivered.members) == {"probe/1"}) == (departed == "never")


def test_new_unit_does_not_see_silently_removed_unit():
    harness = Harness(Settings(departed="never"))
    harness.deploy(3)
    (leaver,) = harness.model.scale_down("probe", 1)
    harness.settle()
    harness.model.drop_unit(leaver)
    harness.settings.juju_version = "4.1.0"
    harness.take_hooks()
    (lowest,) = harness.model.scale_down("probe", 1)
    harness.settle()
    harness.model.drop_unit(lowest)
    harness.add(1)
    assert set(harness.unit(2).delivered.relations[0].members) == {"probe/1"}


@pytest.mark.parametrize(
    ("version", "removed", "added"),
    [
        ("3.6.25", [1, 2], [1, 2]),
        ("4.0.18", [1, 2], [1, 2]),
        *((version, [0, 1], [3, 4]) for version in ("4.1.0", "4.1-beta1", "4.10.2", "5.0.0")),
    ],
)
def test_juju_version_decides_which_ordinals_leave_and_return(
    version: str, removed: list[int], added: list[int]
):
    harness = Harness(Settings(juju_version=version))
    harness.deploy(3)
    leavers = harness.model.scale_down("probe", 2)
    assert [unit.number for unit in leavers] == removed
    with pytest.raises(ModelError):
        harness.model.scale_down("probe", 2)
    harness.settle()
    for unit in leavers:
        harness.model.drop_unit(unit)
    assert [unit.number for unit in harness.model.add_units("probe", 2)] == added


def test_juju_4_1_reuses_no_ordinal_or_storage_after_scale_to_zero():
    harness = Harness(Settings(juju_version="4.1.0"))
    harness.deploy(2)
    leavers = harness.model.scale_down("probe", 2)
    harness.settle()
    for unit in leavers:
        harness.model.drop_unit(unit)
    assert not harness.model.storages
    assert [unit.number for unit in harness.model.add_units("probe", 2)] == [2, 3]


def test_set_dying_ignores_dead_unit():
    harness = Harness()
    harness.deploy(2)
    (leaver,) = harness.model.scale_down("probe", 1)
    harness.settle()
    harness.model.set_dying(leaver)
    assert leaver.life == "dead"


def test_dying_application_rejects_new_units():
    harness = Harness()
    harness.deploy(1)
    harness.model.app("probe").removed = True
    with pytest.raises(ModelError, match="being removed"):
        harness.model.add_units("probe", 1)


def test_failed_hook_blocks_unit_removal():
    harness = Harness()
    harness.deploy(2)
    (leaver,) = harness.model.scale_down("probe", 1)
    hook = resolver.next_hook(harness.model, leaver, (), harness.now)
    assert hook is not None
    resolver.failed(harness.model, leaver, hook)
    harness.settle()
    assert leaver.life == "dying"
    harness.now += resolver.RETRY_FIRST_S
    harness.settle()
    assert leaver.life == "dead"


def test_uninstalled_unit_is_removed_without_hooks():
    harness = Harness()
    harness.deploy(1)
    harness.take_hooks()
    harness.model.add_units("probe", 1)
    harness.model.scale_down("probe", 1)
    harness.settle()
    assert harness.take_hooks("probe/1") == []
    assert harness.unit(1).life == "dead"


def test_reused_ordinal_gets_new_storage_with_new_volumes():
    harness = Harness(Settings(new_volumes=True))
    harness.deploy(2)
    before = {s.id for s in harness.model.storages.values() if s.unit == "probe/1"}
    leaver = harness.unit(1)
    harness.model.scale_down("probe", 1)
    harness.settle()
    assert {s.id for s in harness.model.drop_unit(leaver)} == before
    harness.add(1)
    after = {s.id for s in harness.model.storages.values() if s.unit == "probe/1"}
    assert len(after) == len(before) == 1 and after != before


def test_reused_ordinal_keeps_storage_but_not_databag():
    harness = Harness()
    harness.deploy(2)
    before = [s.id for s in harness.model.storages.values()]
    harness.model.relations.write_bag(harness.model.relations[0], "probe/1", {"old": "value"})
    (leaver,) = harness.model.scale_down("probe", 1)
    harness.settle()
    harness.model.drop_unit(leaver)
    harness.take_hooks()
    harness.add(1)
    assert harness.take_hooks("probe/1")[: len(FIRST_START)] == FIRST_START
    assert [s.id for s in harness.model.storages.values()] == before
    assert "old" not in harness.model.relations.databags("probe")["peers:0"]["probe/1"]


# Pods and agents.


def test_new_pod_runs_only_upgrade_config_and_start():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.start_pod(harness.unit(1))
    harness.settle()
    assert harness.ran == [
        ("probe/1", name) for name in ("upgrade-charm", "config-changed", "start")
    ]


def test_interrupted_hook_is_retried_instead_of_upgrade_charm():
    harness = Harness()
    harness.deploy(1)
    harness.take_hooks()
    harness.start_pod(harness.unit(0), Hook("update-status", "update-status"))
    harness.settle()
    assert harness.take_hooks() == []
    harness.now += resolver.RETRY_FIRST_S
    harness.settle()
    assert harness.take_hooks() == ["update-status", "start"]


def test_hook_retries_back_off_exponentially():
    harness = Harness()
    harness.deploy(1)
    unit = harness.unit(0)
    hook = Hook("config-changed", "config-changed")
    waits = []
    for _ in range(8):
        resolver.failed(harness.model, unit, hook)
        waits.append(unit.retry_at - harness.now)
    assert waits == [5, 10, 20, 40, 80, 160, 300, 300]


def test_unit_in_error_runs_only_actions():
    harness = Harness()
    harness.deploy(1)
    unit = harness.unit(0)
    resolver.failed(harness.model, unit, Hook("config-changed", "config-changed", version=9))
    harness.model.relations.write_bag(harness.model.relations[0], "probe", {"k": "v"})
    assert resolver.next_hook(harness.model, unit, (), harness.now) is None
    action = harness.model.add_action("probe/0", "sh", {"command": "true"})
    hook = resolver.next_hook(harness.model, unit, (), harness.now)
    assert hook is not None and hook.action_id == action.id


def test_pebble_events_take_priority_over_actions():
    harness = Harness()
    harness.deploy(1)
    unit = harness.unit(0)
    harness.model.add_action("probe/0", "sh", {"command": "true"})
    event = Hook("pebble-ready", "one-pebble-ready", workload="one")
    assert resolver.next_hook(harness.model, unit, [event], harness.now) == event


# Leadership.


def test_disconnected_leader_is_replaced_when_lease_expires():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.now += 45
    harness.model.leases.set_present(harness.unit(0), False)
    assert harness.model.leases.expire() == pytest.approx(1000 + 30 + 60)
    harness.now = 1089.9
    harness.model.leases.expire()
    assert harness.model.leases.is_leader(harness.unit(0))
    harness.now = 1090
    harness.model.leases.expire()
    harness.settle()
    assert harness.ran == [("probe/1", "leader-elected")]
    harness.take_hooks()
    harness.model.leases.set_present(harness.unit(0), True)
    harness.settle()
    assert harness.ran == [] and not harness.model.leases.is_leader(harness.unit(0))


def test_leader_reconnecting_within_lease_stays_leader():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.model.leases.set_present(harness.unit(0), False)
    harness.now += 50
    harness.model.leases.set_present(harness.unit(0), True)
    harness.now += 500
    harness.model.leases.expire()
    assert harness.model.leases.is_leader(harness.unit(0))


def test_departing_leader_keeps_lease_until_deleted():
    harness = Harness(Settings(juju_version="4.1.0"))
    harness.deploy(2)
    (leaver,) = harness.model.scale_down("probe", 1)
    harness.settle()
    assert harness.model.leases.is_leader(leaver)
    harness.take_hooks()
    harness.model.drop_unit(leaver)
    harness.settle()
    assert "leader-elected" in harness.take_hooks("probe/1")


def test_elect_notifies_only_new_leader():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.model.leases.elect(harness.unit(1))
    harness.settle()
    assert harness.ran == [("probe/1", "leader-elected")]


# Relations between applications.


def test_relations_are_created_joined_departed_and_broken():
    harness = Harness()
    harness.deploy(1)
    harness.deploy(1, "other")
    harness.take_hooks()
    harness.model.relations.integrate("probe:downstream", "other")
    harness.settle()
    assert harness.take_hooks("probe/0") == [
        f"downstream-relation-{event}" for event in ("created", "joined", "changed")
    ]
    with pytest.raises(ModelError, match="already exists"):
        harness.model.relations.integrate("probe:downstream", "other")
    harness.model.relations.end("probe", "other:upstream")
    harness.settle()
    assert {name for _, name in harness.ran} == {
        f"{end}-relation-{event}"
        for end in ("downstream", "upstream")
        for event in ("departed", "broken")
    }
    assert list(harness.model.relations) == [0, 1]


def test_departing_unit_gets_peer_relation_broken_after_agent_restart():
    harness = Harness()
    harness.deploy(3)
    resolver.pod_started(harness.model, harness.unit(2), None)
    harness.settle()
    harness.take_hooks()
    for number in (1, 2):
        harness.unit(number).life = "dying"
    harness.settle()
    last = {unit: name for unit, name in harness.ran if name not in ("stop", "remove")}
    assert last["probe/1"] == "peers-relation-departed"
    assert last["probe/2"] == "peers-relation-broken"


def test_ambiguous_relation_is_rejected():
    harness = Harness()
    harness.deploy(1)
    harness.deploy(1, "other")
    with pytest.raises(ModelError, match="ambiguous"):
        harness.model.relations.integrate("probe", "other")


# Secrets.


def _secret(harness: Harness, owner: str = "probe") -> Secret:
    secret = Secret("a" * 20, owner, {1: {"key": "one"}})
    harness.model.secrets[secret.id] = secret
    return secret


def test_each_consumer_gets_one_secret_changed():
    harness = Harness()
    harness.deploy(3)
    secret = _secret(harness)
    for number in (0, 1):
        harness.model.secrets.track(secret, harness.unit(number), refresh=False)
    harness.take_hooks()
    secret.revisions[2] = {"key": "two"}
    secret.revisions[3] = {"key": "three"}
    harness.settle()
    changed = [unit_name for unit_name, name in harness.ran if name == "secret-changed"]
    assert sorted(changed) == ["probe/0", "probe/1"]


def test_untracked_revision_triggers_secret_remove():
    harness = Harness()
    harness.deploy(2)
    secret = _secret(harness)
    harness.model.secrets.track(secret, harness.unit(1), refresh=False)
    secret.revisions[2] = {"key": "two"}
    harness.settle()
    assert "secret-remove" not in harness.take_hooks()
    harness.model.secrets.track(secret, harness.unit(1), refresh=True)
    harness.settle()
    assert harness.ran == [("probe/0", "secret-remove")]
    assert harness.details[-1].secret_revision == 1


def test_owner_gets_rotate_and_expired_hooks_when_due():
    harness = Harness()
    harness.deploy(2)
    secret = _secret(harness)
    start = datetime.now(UTC)
    secret.rotate, secret.rotates = "hourly", start + timedelta(hours=1)
    secret.expires = start + timedelta(hours=2)
    harness.take_hooks()
    assert harness.model.secrets.due(start) == secret.rotates
    harness.settle()
    assert harness.take_hooks() == []
    assert harness.model.secrets.due(start + timedelta(hours=3)) is None
    harness.settle()
    assert harness.ran == [("probe/0", "secret-expired"), ("probe/0", "secret-rotate")]
    assert secret.rotates is not None and secret.rotates > start
    assert harness.details[-2].secret_revision == 1


def test_invalid_settings_are_rejected():
    for wrong in ({"departed": "soon"}, {"nonsense": 1}, {"lease_s": "x"}):
        with pytest.raises(ModelError):
            Settings().update(wrong)


def test_living_unit_of_dying_application_departs_from_its_peers():
    harness = Harness()
    harness.deploy(2)
    harness.take_hooks()
    harness.model.remove_app("probe")
    assert harness.step(harness.unit(0))
    assert harness.details[-1].departing_unit == "probe/0"
    harness.settle()
    harness.model.set_dying(harness.unit(0))
    harness.settle()
    hooks = ["peers-relation-departed", "data-storage-detaching", "stop", "remove"]
    assert harness.take_hooks("probe/0") == hooks
