"""Arguments, output, errors and commit behaviour of each hook tool."""

import json
from pathlib import Path
from typing import Any

import pytest

from lab import resolver
from lab.model import Action, Hook, Model, ModelError, Unit
from lab.packing import read_meta
from lab.tools import TOOLS, CommitError, HookContext

META = read_meta(Path(__file__).parent / "probe-charm")
CONFIG_CHANGED = Hook("config-changed", "config-changed")


class Harness:
    """Two ``probe`` units and one ``other``. Relations 0 and 1 are peers; 2 joins the apps."""

    def __init__(self, tmp_path: Path) -> None:
        self.tmp_path = tmp_path
        self.model = Model("m")
        for app, count in (("probe", 2), ("other", 1)):
            self.model.add_app(app, "/charm", META, {}, {})
            for unit in self.model.add_units(app, count):
                unit.address = f"10.1.0.{unit.number}"
                self.model.leases.set_present(unit, True)
        for storage in self.model.storages.values():
            storage.mounted = True
        self.model.relations.integrate("probe:downstream", "other:upstream")
        self.settle()
        self.caches: dict[str, Any] = {}

    def settle(self) -> None:
        busy = True
        while busy:
            busy = False
            for unit in self.model.units():
                hook = resolver.next_hook(self.model, unit, (), self.model.clock())
                if hook is not None:
                    busy = True
                    resolver.committed(self.model, unit, hook)

    def unit(self, name: str) -> Unit:
        return self.model.unit(name)

    def context(
        self, unit: str = "probe/0", hook: Hook = CONFIG_CHANGED, action: Action | None = None
    ) -> HookContext:
        def resource(name: str) -> str:
            if name != "text":
                raise ModelError(f'resource "{name}" not found')
            return "/path/text.txt"

        return HookContext(
            id="context",
            model=self.model,
            unit=self.unit(unit),
            hook=hook,
            members=self.caches.setdefault(unit, {}),
            path=lambda inside: self.tmp_path / inside.lstrip("/"),
            resource=resource,
            action=action,
        )


@pytest.fixture
def harness(tmp_path: Path) -> Harness:
    return Harness(tmp_path)


def call(context: HookContext, *argv: str, stdin: str | None = None) -> Any:
    """Run a tool, assert success, and return its output, parsed if JSON was requested."""
    reply = context.run(argv, stdin)
    assert (reply.rc, reply.stderr) == (0, ""), reply
    return json.loads(reply.stdout) if "--format=json" in argv else reply.stdout


def call_failing(context: HookContext, *argv: str, stdin: str | None = None) -> tuple[int, str]:
    """Run a tool, assert failure, and return its exit code and error message."""
    reply = context.run(argv, stdin)
    assert reply.rc != 0 and reply.stdout == "" and reply.stderr.startswith("ERROR ")
    return reply.rc, reply.stderr.removeprefix("ERROR ").rstrip("\n")


J = "--format=json"


def test_every_tool_has_a_test():
    text = Path(__file__).read_text(encoding="utf-8")
    assert [name for name in TOOLS if f'"{name}"' not in text] == []


@pytest.mark.parametrize(
    ("argv", "printed"),
    [
        (("is-leader", J), "true\n"),
        (("is-leader",), "True\n"),
        (("config-get", J), '{"hooks":"{}","flag":false}\n'),
        (("config-get", J, "flag"), "false\n"),
        (("config-get", J, "number"), "null\n"),
        (("config-get", "flag"), "False\n"),
        (("relation-ids", "peers", J), '["peers:0"]\n'),
        (("relation-ids", "downstream", J), '["downstream:2"]\n'),
        (("relation-ids", "nonsense", J), "[]\n"),
        (("relation-list", J, "-r", "peers:0"), '["probe/1"]\n'),
        (("relation-list", J, "--app", "-r", "peers:0"), '"probe"\n'),
        (("relation-list", J, "-r", "downstream:2"), '["other/0"]\n'),
        (("relation-list", J, "--app", "-r", "2"), '"other"\n'),
        (("resource-get", "text"), "/path/text.txt"),
        (("storage-list", J, "data"), '["data/0"]\n'),
        (("storage-list", J, "more"), "[]\n"),
        (
            ("storage-get", J, "-s", "data/0"),
            '{"kind":"filesystem","location":"/srv/data"}\n',
        ),
        (("opened-ports", J), "[]\n"),
        (("secret-ids", J), "null\n"),
        (("state-get", J), "{}\n"),
        (("leader-get", J), "{}\n"),
        (
            ("status-get", "--include-data", J, "--application=false"),
            '{"message":"installing agent","status":"waiting","status-data":{}}\n',
        ),
    ],
)
def test_tool_prints_expected_output(harness: Harness, argv: tuple[str, ...], printed: str):
    assert harness.context().run(argv, None).stdout == printed


def test_storage_get_help_shows_current_storage_id(harness: Harness):
    """Releases of ops that predate JUJU_STORAGE_ID, such as 2.3, parse the ID from the help."""
    attached = Hook("data-storage-attached", "storage", storage_id="data/0")
    lines = call(harness.context(hook=attached), "storage-get", "--help").splitlines()
    assert "-s  (= data/0)" in lines


@pytest.mark.parametrize(
    ("unit", "argv", "rc", "text"),
    [
        ("probe/0", ("nonsense",), 1, "unknown command nonsense"),
        ("probe/0", ("is-leader", "--nonsense"), 2, "option provided but not defined"),
        ("probe/0", ("relation-list", J, "-r"), 2, "option needs an argument: -r"),
        (
            "probe/0",
            ("relation-list", J, "-r", "peers:9"),
            2,
            'invalid value "peers:9" for option -r: relation not found',
        ),
        ("probe/0", ("relation-list", J, "-r", "peers:2"), 2, "relation not found"),
        ("probe/0", ("relation-list", J, "-r", "other:1"), 2, "relation not found"),
        ("probe/0", ("relation-list", J), 2, "no relation id specified"),
        ("probe/0", ("relation-get", J, "-r", "0", "-"), 2, "no unit id specified"),
        ("probe/0", ("relation-get", J, "-r", "0", "-", "x/7"), 1, "permission denied"),
        ("probe/1", ("relation-get", J, "-r", "2", "--app", "-", "probe"), 1, "permission denied"),
        ("probe/1", ("status-set", "--application=True", "active"), 1, "this unit is not the"),
        ("probe/1", ("status-get", "--application=true", J), 1, "this unit is not the leader"),
        ("probe/0", ("status-set", "--application=False", "error"), 1, 'invalid status "error"'),
        ("probe/1", ("leader-set", "k=v"), 1, "cannot write leadership settings"),
        ("probe/0", ("resource-get", "nope"), 1, "could not download resource: "),
        ("probe/0", ("storage-get", J), 2, "no storage instance specified"),
        ("probe/0", ("storage-get", J, "-s", "data/1"), 2, 'invalid value "data/1" for option -s'),
        ("probe/0", ("storage-add", "nope=1"), 1, 'storage "nope" not found'),
        ("probe/0", ("open-port", "x/tcp"), 2, "expected <port>[/<protocol>]"),
        ("probe/0", ("open-port", "70000/tcp"), 1, "between 1 and 65535"),
        ("probe/0", ("network-get", J, "nope"), 1, "no network config found for binding"),
        ("probe/0", ("credential-get", J), 1, "cannot access cloud credentials: "),
        ("probe/0", ("juju-reboot", "--now"), 1, "not supported on Kubernetes"),
        ("probe/0", ("action-get", J), 1, "not running an action"),
        ("probe/0", ("secret-get", J, "nope"), 1, 'secret "nope" not found'),
        ("probe/0", ("secret-get", J, "--label", "x"), 1, 'consumer label "x" not found'),
        ("probe/0", ("secret-get", J), 1, "require either a secret URI or label"),
        ("probe/0", ("secret-info-get", J, "nope"), 1, 'secret "nope" not found'),
        ("probe/1", ("secret-add", "--owner", "application", "key=v"), 1, "not the leader"),
        ("probe/0", ("secret-add", "--owner", "application"), 1, "missing secret value"),
        ("probe/0", ("secret-add", "K=v"), 1, 'key "K" not valid'),
        ("probe/0", ("secret-add", "--rotate", "often", "key=v"), 1, 'rotate policy "often"'),
        ("probe/0", ("secret-add", "--expire", "soon", "key=v"), 1, 'duration "soon" not valid'),
    ],
)
def test_invalid_call_returns_juju_error(
    harness: Harness, unit: str, argv: tuple[str, ...], rc: int, text: str
):
    found = call_failing(harness.context(unit), *argv)
    assert found[0] == rc and text in found[1]


# Relations.


def test_relation_set_is_visible_to_others_only_after_commit(harness: Harness):
    writer, reader = harness.context("probe/0"), harness.context("probe/1")
    call(writer, "relation-set", "-r", "peers:0", "--file", "-", stdin='{"k": "v", "n": "1"}')
    call(writer, "relation-set", "-r", "peers:0", "--app", "--file", "-", stdin="{a: b}")
    assert call(writer, "relation-get", J, "-r", "peers:0", "-", "probe/0")["k"] == "v"
    assert call(writer, "relation-get", J, "-r", "peers:0", "--app", "-", "probe") == {"a": "b"}
    assert "k" not in call(reader, "relation-get", J, "-r", "peers:0", "-", "probe/0")
    writer.commit()
    assert harness.model.relations.databags("probe")["peers:0"]["probe"] == {"a": "b"}
    again = harness.context("probe/0")
    call(again, "relation-set", "-r", "peers:0", "--file", "-", stdin='{"k": ""}')
    again.commit()
    bag = harness.model.relations.databags("probe")["peers:0"]["probe/0"]
    assert bag.get("n") == "1" and "k" not in bag


def test_uncommitted_writes_are_discarded(harness: Harness):
    context = harness.context()
    call(context, "relation-set", "-r", "0", "k=v")
    call(context, "secret-add", "key=v")
    call(context, "open-port", "80/tcp")
    call(context, "state-set", "k=v")
    call(context, "status-set", "--application=False", "blocked", "--", "-x")
    fresh = harness.context()
    assert "k" not in call(fresh, "relation-get", J, "-r", "0", "-", "probe/0")
    assert call(fresh, "secret-ids", J) is None
    assert call(fresh, "opened-ports", J) == []
    assert call(fresh, "state-get", J) == {}
    # status-set takes effect immediately, even if the hook fails.
    assert call(fresh, "status-get") == "blocked\n"


def test_only_leader_writes_application_databag(harness: Harness):
    non_leader = harness.context("probe/1")
    found = call_failing(
        non_leader, "relation-set", "-r", "0", "--app", "--file", "-", stdin="{a: b}"
    )
    assert found == (1, "cannot write relation settings")
    leader = harness.context("probe/0")
    call(leader, "relation-set", "-r", "0", "--app", "a=b")
    call(leader, "relation-set", "-r", "0", "c=d")
    harness.model.leases.elect(harness.unit("probe/1"))
    with pytest.raises(CommitError):
        leader.commit()
    assert "c" not in harness.model.relations.databags("probe")["peers:0"]["probe/0"]


def test_remote_unit_databag_is_cached_across_hooks(harness: Harness):
    def seen(hook: Hook = CONFIG_CHANGED) -> Any:
        context = harness.context("probe/0", hook)
        return call(context, "relation-get", J, "-r", "0", "-", "probe/1").get("k")

    relation = harness.model.relations[0]
    assert seen() is None
    harness.model.relations.write_bag(relation, "probe/1", {"k": "new"})
    assert seen() is None
    # The agent evicts this entry before it runs a relation hook for that unit.
    harness.caches["probe/0"].pop((0, "probe/1"))
    assert seen() == "new"


def test_app_databag_is_cached_within_hook(harness: Harness):
    relation = harness.model.relations[2]
    context = harness.context()
    assert call(context, "relation-get", J, "-r", "2", "--app", "-", "other") == {}
    harness.model.relations.write_bag(relation, "other", {"k": "v"})
    assert call(context, "relation-get", J, "-r", "2", "--app", "-", "other") == {}
    assert call(harness.context(), "relation-get", J, "-r", "2", "--app", "k", "other") == "v"


def test_relation_list_reflects_delivered_hooks(harness: Harness):
    def listed(kind: str) -> list[str]:
        hook = Hook(kind, f"peers-{kind}", 0, "probe", "probe/1")
        return call(harness.context("probe/0", hook), "relation-list", J)

    assert listed("relation-departed") == []
    harness.unit("probe/0").delivered.relations[0].members.clear()
    assert call(harness.context(), "relation-list", J, "-r", "0") == []
    assert listed("relation-joined") == ["probe/1"]


def test_tools_default_to_current_relation_and_remote_unit(harness: Harness):
    harness.model.relations.write_bag(harness.model.relations[2], "other/0", {"k": "v"})
    hook = Hook("relation-changed", "downstream-relation-changed", 2, "other", "other/0")
    context = harness.context("probe/0", hook)
    assert call(context, "relation-get", "k") == "v\n"
    assert call(context, "relation-ids", J) == ["downstream:2"]
    call(context, "juju-log", "--log-level", "WARNING", "--", "-hello")
    lines, _ = harness.model.log.since(0)
    assert "WARNING unit.probe/0.juju-log downstream:2: -hello" in lines[-1]


def test_broken_relation_is_unlisted_but_readable(harness: Harness):
    hook = Hook("relation-broken", "downstream-relation-broken", 2, "other")
    context = harness.context("probe/0", hook)
    assert call(context, "relation-ids", "downstream", J) == []
    assert call(context, "relation-get", J, "-r", "2", "-", "probe/0")


def test_relation_is_usable_during_relation_created(harness: Harness):
    harness.model.relations.integrate("other:downstream", "probe:upstream")
    hook = Hook("relation-created", "upstream-relation-created", 3, "other")
    context = harness.context("probe/0", hook)
    assert call(context, "relation-ids", "upstream", J) == ["upstream:3"]
    assert call(context, "relation-list", J, "-r", "3") == []
    assert call(context, "relation-list", J, "--app", "-r", "3") == "other"
    call(context, "relation-set", "-r", "3", "k=v")
    context.commit()
    assert harness.model.relations[3].bags["probe/0"].data["k"] == "v"
    # A unit that has not run relation-created does not see the relation.
    assert call(harness.context("probe/1"), "relation-ids", "upstream", J) == []


def test_no_relation_is_visible_during_install(harness: Harness):
    unit = harness.model.add_units("probe", 1)[0]
    context = harness.context(unit.name, Hook("install", "install"))
    assert call(context, "relation-ids", "peers", J) == []
    assert call_failing(context, "relation-get", J, "-r", "0", "-", unit.name)[0] == 2


def test_relation_model_get_and_network_get(harness: Harness):
    context = harness.context()
    assert call(context, "relation-model-get", J, "-r", "2") == {"uuid": harness.model.uuid}
    found = call(context, "network-get", J, "peers")
    assert found["bind-addresses"][0]["addresses"][0]["value"] == "10.1.0.0"
    assert found["ingress-addresses"] == [harness.model.apps["probe"].service_ip]
    assert call(context, "network-get", "--bind-address", "peers") == "10.1.0.0\n"
    assert call(context, "network-get", J, "-r", "0", "peers") == found


# Unit and application tools.


def test_status_set_updates_unit_and_application(harness: Harness):
    leader = harness.context()
    call(leader, "status-set", "--application=False", "maintenance", "--", "working")
    call(leader, "status-set", "--application=True", "blocked", "--", "no -- really")
    found = call(leader, "status-get", "--include-data", J, "--application=true")
    status = found["application-status"]
    assert (status["status"], status["message"]) == ("blocked", "no -- really")
    assert status["units"]["probe/0"]["status"] == "maintenance"
    shown = harness.model.statuses.snapshot()["applications"]
    assert shown["probe"]["status"]["current"] == "blocked"
    assert shown["other"]["status"]["current"] == "waiting"


def test_goal_state_shows_dying_units_and_related_applications(harness: Harness):
    harness.model.scale_down("probe", 1)
    found = call(harness.context(), "goal-state", J)
    assert {name: goal["status"] for name, goal in found["units"].items()} == {
        "probe/0": "waiting",
        "probe/1": "dying",
    }
    assert set(found["relations"]["downstream"]) == {"other", "other/0"}


def test_version_ports_state_storage_and_leader_settings_persist(harness: Harness):
    context = harness.context()
    call(context, "application-version-set", "--", "-7.2")
    assert harness.unit("probe/0").version == "-7.2"
    for argv in (
        ("open-port", "6379/tcp"),
        ("open-port", "53/udp"),
        ("open-port", "80"),
        ("close-port", "80/tcp"),
        ("state-set", "a=1"),
        ("storage-add", "more=1"),
        ("leader-set", "k=v"),
    ):
        call(context, *argv)
    call(context, "state-set", "--file", "-", stdin="b: '2'")
    assert call(context, "leader-get", "k") == "v\n"
    context.commit()
    after = harness.context()
    assert call(after, "opened-ports", J) == ["53/udp", "6379/tcp"]
    assert call(after, "state-get", J) == {"a": "1", "b": "2"}
    call(after, "state-delete", "a")
    assert call(after, "state-get", "a") == "\n"
    after.commit()
    assert harness.unit("probe/0").state == {"b": "2"}
    assert [s.name for s in harness.model.storages.values() if s.unit == "probe/0"] == [
        "data",
        "more",
    ]
    assert call(harness.context("probe/1"), "leader-get", J) == {"k": "v"}


# Actions.


def test_action_tools_read_params_and_record_results(harness: Harness):
    action = Action("id", "sh", {"command": "x", "deep": {"er": [1]}})
    context = harness.context(hook=Hook("action", "sh", action_id="id"), action=action)
    assert call(context, "action-get", J) == action.params
    assert call(context, "action-get", J, "deep.er") == [1]
    assert call(context, "action-get", J, "nope") is None
    call(context, "action-set", "a.b=1", "a.c=x=y", "d=")
    call(context, "action-log", "--", "-at work")
    assert action.results == {"a": {"b": "1", "c": "x=y"}, "d": ""}
    assert action.log == ["-at work"]
    assert 'key "A" must' in call_failing(context, "action-set", "A=1")[1]
    assert "reserved" in call_failing(context, "action-set", "stdout=1")[1]
    assert "juju-reboot is not supported when" in call_failing(context, "juju-reboot")[1]
    call(context, "action-fail", "--", "broken")
    assert context.action_failed and action.message == "broken"


def test_action_parameters_are_validated(harness: Harness):
    for params, text in (
        ({}, "property is missing"),
        ({"command": 1}, "must be of type string"),
        ({"command": "x", "more": 1}, "not allowed"),
    ):
        with pytest.raises(ModelError, match=text):
            harness.model.add_action("probe/0", "sh", params)
    with pytest.raises(ModelError, match="not defined on unit"):
        harness.model.add_action("probe/0", "nope", {})


# Secrets.


def add_secret(harness: Harness, owner: str = "application", unit: str = "probe/0") -> str:
    context = harness.context(unit)
    (harness.tmp_path / "key").write_text("one\n", encoding="utf-8")
    argv = ("--label", "mine", "--description", "D", "--owner", owner, "key#file=/key")
    text = call(context, "secret-add", *argv)
    assert call(context, "secret-get", J, text.strip()) == {"key": "one\n"}
    assert call(context, "secret-get", J, "--label", "mine") == {"key": "one\n"}
    context.commit()
    assert text.startswith("secret:") and len(text.strip()) == len("secret:") + 20
    return text.strip().removeprefix("secret:")


def set_secret(harness: Harness, secret: str, value: str) -> None:
    context = harness.context()
    call(context, "secret-set", "--owner", "application", secret, f"key={value}")
    context.commit()


def test_leader_manages_application_secret_and_peers_read_it(harness: Harness):
    secret = add_secret(harness)
    non_leader = harness.context("probe/1")
    assert call(non_leader, "secret-get", J, "--label", "mine") == {"key": "one\n"}
    assert call(non_leader, "secret-get", f"secret:{secret}", "key") == "one\n\n"
    assert (
        call_failing(non_leader, "secret-info-get", J, secret)[1] == f'secret "{secret}" not found'
    )
    assert (
        call_failing(non_leader, "secret-set", secret, "key=2")[1]
        == f'secret "{secret}" not found'
    )
    assert call(non_leader, "secret-ids", J) is None
    assert call(harness.context(), "secret-ids", J) == [secret]
    info = call(harness.context(), "secret-info-get", J, "--label", "mine")
    assert info == {
        secret: {
            "revision": 1,
            "label": "mine",
            "owner": "application",
            "description": "D",
            "rotation": "never",
        }
    }
    again = call_failing(harness.context(), "secret-add", "--label", "mine", "key=v")
    assert again[1] == 'secret with label "mine" already exists'
    harness.model.settings.update({"secret_bytes": 8192})
    large = call_failing(harness.context(), "secret-add", f"key={'x' * 6145}")
    assert large[1] == 'secret content for key "key" too large: 8196 bytes'


def test_consumer_tracks_revision_until_refresh(harness: Harness):
    secret = add_secret(harness)
    reader = harness.context("probe/1")
    assert call(reader, "secret-get", J, secret) == {"key": "one\n"}
    set_secret(harness, secret, "two")
    assert call(reader, "secret-get", J, secret) == {"key": "one\n"}
    assert call(reader, "secret-get", J, secret, "--peek") == {"key": "two"}
    assert call(reader, "secret-get", J, secret) == {"key": "one\n"}
    assert call(reader, "secret-get", J, secret, "--refresh") == {"key": "two"}
    assert call(reader, "secret-get", J, secret) == {"key": "two"}


def test_uncommitted_secret_content_is_visible_with_peek(harness: Harness):
    secret = add_secret(harness)
    context = harness.context()
    assert call(context, "secret-get", J, secret) == {"key": "one\n"}
    call(context, "secret-set", "--label", "new", secret, "key=two")
    assert call(context, "secret-get", J, secret) == {"key": "one\n"}
    assert call(context, "secret-get", J, secret, "--peek") == {"key": "two"}
    assert call(context, "secret-info-get", J, secret)[secret]["revision"] == 2
    assert call(context, "secret-get", J, "--label", "new") == {"key": "one\n"}
    context.commit()
    assert harness.model.secrets[secret].latest == 2


def test_unchanged_content_creates_no_revision(harness: Harness):
    secret = add_secret(harness)
    set_secret(harness, secret, "one\n")
    assert harness.model.secrets[secret].latest == 1


def test_secret_get_label_applies_immediately(harness: Harness):
    secret = add_secret(harness)
    call(harness.context("probe/1"), "secret-get", J, secret, "--label", "ours")
    assert call(harness.context(), "secret-get", J, "--label", "ours") == {"key": "one\n"}


def test_other_application_needs_grant_to_read_secret(harness: Harness):
    secret = add_secret(harness)
    foreign = harness.context("other/0")
    assert call_failing(foreign, "secret-get", J, secret)[1] == "permission denied"
    owner = harness.context()
    call(owner, "secret-grant", "--relation", "2", secret)
    assert call_failing(foreign, "secret-get", J, secret)[1] == "permission denied"
    owner.commit()
    assert call(foreign, "secret-get", J, secret, "--label", "theirs") == {"key": "one\n"}
    assert call(harness.context("other/0"), "secret-get", J, "--label", "theirs")
    info = call(harness.context(), "secret-info-get", J, secret)[secret]
    assert info["access"] == [
        {"target": "application-other", "scope": "relation-2", "role": "view"}
    ]
    owner = harness.context()
    call(owner, "secret-revoke", "--relation", "2", secret)
    owner.commit()
    assert call_failing(foreign, "secret-get", J, secret)[1] == "permission denied"


def test_relation_removal_revokes_unit_grant(harness: Harness):
    secret = add_secret(harness)
    owner = harness.context()
    call(owner, "secret-grant", "--relation", "2", "--unit", "other/0", secret)
    owner.commit()
    assert call(harness.context("other/0"), "secret-get", J, secret)
    harness.model.relations.end("probe", "other")
    harness.settle()
    assert (
        call_failing(harness.context("other/0"), "secret-get", J, secret)[1] == "permission denied"
    )


def test_new_grant_on_dying_relation_fails_at_commit(harness: Harness):
    secret = add_secret(harness)
    owner = harness.context()
    call(owner, "secret-grant", "--relation", "2", secret)
    owner.commit()
    harness.model.relations.end("probe", "other")
    again = harness.context()
    # Repeating an existing grant is allowed.
    call(again, "secret-grant", "--relation", "2", secret)
    again.commit()
    late = harness.context()
    other = call(late, "secret-add", "key=two").strip()
    call(late, "secret-grant", "--relation", "2", other)
    call(late, "relation-set", "-r", "2", "key=two")
    with pytest.raises(CommitError, match="which is not alive"):
        late.commit()
    # Juju writes secrets first and does not roll them back.
    assert call(harness.context(), "secret-get", J, other) == {"key": "two"}
    assert "key" not in call(harness.context(), "relation-get", J, "-r", "2", "-", "probe/0")


def remove_probe(harness: Harness) -> None:
    harness.model.remove_app("probe")
    for unit in harness.model.app("probe").units.values():
        harness.model.set_dying(unit)


def test_dying_application_has_no_resources_but_a_dying_unit_has(harness: Harness):
    harness.model.scale_down("probe", 1)
    assert call(harness.context("probe/1"), "resource-get", "text") == "/path/text.txt"
    harness.model.remove_app("probe")
    for name in ("text", "never-attached"):
        _, text = call_failing(harness.context(), "resource-get", name)
        assert text == 'could not download resource: application "probe" dying or dead'


@pytest.mark.parametrize("owner", ["unit", "application"])
def test_dying_unit_cannot_add_secret(harness: Harness, owner: str):
    harness.model.set_dying(harness.unit("probe/0"))
    _, text = call_failing(harness.context(), "secret-add", "--owner", owner, "key=v")
    assert text == 'cannot reserve secret for owner "unit-probe-0" which is not alive'


@pytest.mark.parametrize(
    "argv",
    [
        ("secret-add", "--owner", "unit", "key=v"),
        ("secret-add", "--owner", "application", "key=v"),
        ("open-port", "80/tcp"),
    ],
)
def test_new_secret_or_port_fails_at_commit_once_removal_has_begun(
    harness: Harness, argv: tuple[str, ...]
):
    context = harness.context()
    call(context, *argv)
    remove_probe(harness)
    with pytest.raises(CommitError, match="not alive"):
        context.commit()
    assert not harness.model.secrets and not harness.unit("probe/0").ports


def test_other_tools_work_during_removal(harness: Harness):
    changed, removed = add_secret(harness), add_secret(harness, "unit")
    harness.unit("probe/0").ports.add("80/tcp")
    remove_probe(harness)
    context = harness.context()
    assert call(context, "is-leader", J) is True
    assert call(context, "relation-ids", "peers", J) == ["peers:0"]
    for argv in (
        ("secret-get", changed),
        ("secret-set", changed, "key=new"),
        ("secret-remove", removed),
        ("relation-get", "-r", "2", "--app", "-", "other"),
        ("relation-set", "-r", "0", "--app", "key=v"),
        ("status-set", "--application=True", "maintenance"),
        ("application-version-set", "7"),
        ("open-port", "80/tcp"),
        ("state-set", "key=v"),
    ):
        call(context, *argv)
    context.commit()
    assert [secret.latest for secret in harness.model.secrets.values()] == [2]


def test_juju_4_refuses_nothing_during_removal(harness: Harness):
    harness.model.settings.juju_version = "4.0.18"
    remove_probe(harness)
    context = harness.context()
    call(context, "resource-get", "text")
    call(context, "open-port", "80/tcp")
    call(context, "secret-grant", "--relation", "2", call(context, "secret-add", "key=v").strip())
    context.commit()
    assert len(harness.model.secrets) == 1 and harness.unit("probe/0").ports == {"80/tcp"}


def test_unit_secret_is_private_to_its_unit(harness: Harness):
    secret = add_secret(harness, "unit", "probe/1")
    assert (
        call(harness.context("probe/1"), "secret-info-get", J, secret)[secret]["owner"] == "unit"
    )
    assert (
        call_failing(harness.context("probe/0"), "secret-get", J, secret)[1] == "permission denied"
    )


def test_revisions_and_secrets_are_removed(harness: Harness):
    secret = add_secret(harness)
    set_secret(harness, secret, "two")
    context = harness.context()
    call(context, "secret-remove", secret, "--revision", "1")
    context.commit()
    assert list(harness.model.secrets[secret].revisions) == [2]
    context = harness.context()
    call(context, "secret-remove", secret)
    context.commit()
    assert harness.model.secrets == {}


def test_secret_expiry_and_rotation_can_be_updated(harness: Harness):
    context = harness.context()
    call(context, "secret-add", "--expire", "1h30m", "--rotate", "daily", "--label", "x", "key=v")
    context.commit()
    (secret,) = harness.model.secrets.values()
    info = call(harness.context(), "secret-info-get", J, secret.id)[secret.id]
    assert info["rotation"] == "daily" and info["expiry"] < info["rotates"]
    context = harness.context()
    call(context, "secret-set", "--expire", "2031-01-02T03:04:05Z", "--rotate", "never", secret.id)
    context.commit()
    info = call(harness.context(), "secret-info-get", J, secret.id)[secret.id]
    assert info["expiry"] == "2031-01-02T03:04:05Z" and "rotates" not in info


def test_calls_are_counted(harness: Harness):
    context = harness.context()
    for _ in range(3):
        call(context, "is-leader", J)
    assert dict(context.calls) == {"is-leader": 3}


def test_removing_missing_revision_fails_at_commit(harness: Harness):
    context = harness.context()
    (tmp := harness.tmp_path / "value").write_text("x" * 8)
    secret_id = call(context, "secret-add", "--owner", "application", f"key#file=/{tmp.name}")
    context.commit()
    tmp.write_text("y" * 8)
    context = harness.context()
    call(context, "secret-set", secret_id.strip(), "--owner", "application", "key#file=/value")
    context.commit()
    for error in (None, "not found"):
        context = harness.context()
        call(context, "secret-remove", secret_id.strip(), "--revision", "1")
        if error is None:
            context.commit()
        else:
            with pytest.raises(CommitError, match=error):
                context.commit()
